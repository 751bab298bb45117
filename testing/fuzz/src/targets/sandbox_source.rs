//! Measures how deep a source nests without parsing it: any text has a result, and brackets are counted correctly.
use ditto_sandbox::fuzz_api;

pub(super) fn examples() -> Vec<Vec<u8>> {
    let texts = [
        "export default { async run(ctx) { return [{ to: ctx.account, data: `0x${1 + /[(]/.test(\"(\")}` }]; } };",
        "type A<T> = T extends (infer U)[] ? A<U> : never; // (((( \n/* [[[ */ const a = b / c / (d);",
        "`a${`b${`c`}`}` + 'x\\'(' + !!!x ? y : z",
    ];
    texts.iter().map(|text| text.as_bytes().to_vec()).collect()
}

pub(super) fn run(data: &[u8]) {
    let Ok(source) = std::str::from_utf8(data) else { return };
    let shallow = fuzz_api::too_deep(source, 16);
    let deep = fuzz_api::too_deep(source, 256);
    assert!(shallow || !deep, "source that is too deep for 256 levels was accepted with 16");
    if source.bytes().all(|byte| b"([{".contains(&byte)) {
        assert_eq!(fuzz_api::too_deep(source, 64), source.len() > 64);
    }
}
