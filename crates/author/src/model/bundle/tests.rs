//! Bundles must behave like their separate files. The tests compare the compiled code.

#![allow(clippy::unwrap_used)]

use ditto_sandbox::{Limits, compile_module};

use super::*;

/// Writes the files and bundles the first one.
fn bundled(files: &[(&str, &str)]) -> anyhow::Result<Bundle> {
    let directory = tempfile::tempdir().unwrap();
    for (name, text) in files {
        let path = directory.path().join(name);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(path, text).unwrap();
    }
    let read = |path: &Path| Ok(std::fs::read_to_string(path)?);
    bundle(&directory.path().join(files[0].0), files[0].1.to_owned(), &read)
}

fn code(files: &[(&str, &str)]) -> String {
    let code = bundled(files).unwrap().code;
    if let Err(outcome) = compile_module(&code, Limits::default().code_nesting) {
        panic!("{outcome:?}: {code}");
    }
    code
}

#[test]
fn a_single_file_is_published_as_it_is() {
    let text = "import { parseAbi } from 'viem';\r\nexport default { run() { return parseAbi([]) } }";
    let bundle = bundled(&[("workflow.ts", text)]).unwrap();
    assert_eq!(bundle.code, text);
    assert!(bundle.pieces.is_empty());
}

#[test]
fn imported_files_come_first_and_keep_their_lines() {
    let entry = "import { defineWorkflow, parseEther } from \"viem\";\nimport {\n  rate,\n  type Fee,\n} from \"./lib\";\n\n\
                 export default { run: (fee: Fee) => rate(fee) };\n";
    let lib = "import { parseEther } from \"viem\";\nexport interface Fee { share: number }\nexport const rate = (fee: Fee) => \
               parseEther(`${fee.share}`);";
    let bundle = bundled(&[("workflow.ts", entry), ("lib.ts", lib)]).unwrap();
    let lines: Vec<&str> = bundle.code.lines().collect();
    let first = |index: usize| bundle.pieces[index].first_line as usize - 1;
    assert_eq!(lines[0], "import { defineWorkflow, parseEther } from \"viem\";", "each name is imported once");
    assert_eq!(lines[first(0) + 1], "interface Fee { share: number }");
    assert_eq!(lines[first(1) + 6], "export default { run: (fee: Fee) => rate(fee) };");
}

#[test]
fn colliding_names_are_renamed() {
    let code = code(&[
        (
            "workflow.ts",
            "import { rate as other, fees } from './lib.js';\nconst abi = 1, rate = 2;\nexport default { run() { const { x } = fees; \
             return { abi, rate, other: other(abi), x }; } };",
        ),
        (
            "lib.ts",
            "const abi = 7;\nexport function rate(x: number) { return { abi, x }; }\nexport const fees = { x: rate(1) };",
        ),
    ]);
    assert!(code.contains("const abi_lib = 7") && code.contains("return { abi: abi_lib, x }"), "{code}");
    assert!(code.contains("other: rate_lib(abi)") && code.contains("return { abi, rate, "), "{code}");
}

#[test]
fn local_names_do_not_shadow_imports() {
    let code = code(&[
        (
            "workflow.ts",
            "import { amount as total } from './lib';\nexport default { run(amount) { return total + amount; } };",
        ),
        ("lib.ts", "export const amount = 1;"),
    ]);
    assert!(code.contains("return amount_lib + amount"), "{code}");
    // A file's own name does not hide a global of the language either.
    let code = self::code(&[
        ("workflow.ts", "import { a } from './lib';\nexport default { run: () => new Map([[a, 1]]) };"),
        ("lib.ts", "class Map {}\nexport const a = new Map();"),
    ]);
    assert!(code.contains("class Map_lib {}") && code.contains("new Map([["), "{code}");
}

#[test]
fn json_defaults_namespaces_and_reexports_are_resolved() {
    let code = code(&[
        (
            "workflow.ts",
            "import abi from './abi.json' with { type: 'json' };\nimport scale, * as all from './lib';\nimport { deep } from './lib';\n\
             export default { run: () => [abi, scale(2), all.two, deep] };",
        ),
        ("abi.json", "[\n  { \"type\": \"function\", \"name\": \"f \\\" g\" }\n]\n"),
        (
            "lib/index.ts",
            "export * from './deep';\nexport default (x: number) => x * two\nexport const two = 2;\nexport type T = 1;",
        ),
        ("lib/deep.ts", "export { inner as deep };\nconst inner = 3;"),
    ]);
    assert!(code.contains("const abi_default = [{\"type\":\"function\",\"name\":\"f \\\" g\"}];"), "{code}");
    assert!(code.contains("const index_all = { deep: inner, default: index_default, two: two };"), "{code}");
    assert!(code.contains("[abi_default, index_default(2), index_all.two, inner]"), "{code}");
}

const ARTIFACT: &str = r#"{ "abi": [{ "type": "receive", "n": 1.0 }], "bytecode": "0x6080", "method-ids": {} }"#;

/// Bundles a script with an artifact, and a file that may pass on its keys.
fn with_artifact(script: &str, lib: &str) -> String {
    code(&[("workflow.ts", script), ("lib.ts", lib), ("out/X.sol/X.json", ARTIFACT)])
}

#[test]
fn a_named_import_of_json_publishes_only_its_key() {
    let code = with_artifact("import { abi } from './out/X.sol/X.json';\nexport default { run: () => abi };\n", "");
    let expected = "// X.json\nconst abi = [{\"type\":\"receive\",\"n\":1.0}];\n// workflow.ts\n\nexport default { run: () => abi };\n";
    assert_eq!(code, expected);
}

#[test]
fn a_default_import_of_json_keeps_its_published_text() {
    let json = r#"{"abi":[{"type":"receive","n":1.0}],"bytecode":"0x6080","method-ids":{}}"#;
    let expected = format!("// X.json\nconst X_default = {json};\n// workflow.ts\n\nexport default X_default.abi;\n");
    for clause in ["artifact", "* as artifact"] {
        let script = format!("import {clause} from './out/X.sol/X.json';\nexport default artifact.abi;\n");
        assert_eq!(with_artifact(&script, ""), expected);
    }
    let lib = "export * from './out/X.sol/X.json';\nexport const one = 1;";
    let code = with_artifact("import * as lib from './lib';\nexport default lib;", lib);
    assert!(code.contains(json) && code.contains("const lib_all = { one: one };"), "{code}");
}

#[test]
fn keys_of_json_can_be_renamed_and_passed_on() {
    let both =
        with_artifact("import all, { 'method-ids' as ids } from './out/X.sol/X.json';\nexport default [all, ids];", "");
    assert!(both.contains("const ids = X_default[\"method-ids\"];"), "{both}");
    let lib = "export { abi } from './out/X.sol/X.json';";
    let passed_on = with_artifact("import * as lib from './lib';\nexport default lib.abi;", lib);
    assert!(passed_on.contains("const X_1 = [") && passed_on.contains("{ abi: X_1 }"), "{passed_on}");
    assert!(!passed_on.contains("0x6080"));
    let script = "import { abi as a } from './a.json';\nimport { abi } from './b.json';\nexport default [a, abi];";
    let two = code(&[("workflow.ts", script), ("a.json", r#"{"abi":1}"#), ("b.json", r#"{"abi":2}"#)]);
    assert!(two.contains("const a = 1;") && two.contains("const abi = 2;"), "{two}");
}

#[test]
fn the_package_s_own_esbuild_is_found_in_the_layout_of_pnpm() {
    use std::os::unix::fs::symlink;

    let directory = tempfile::tempdir().unwrap();
    let modules = directory.path().join("node_modules");
    let store = modules.join(".pnpm/workflow/node_modules");
    for path in [store.join("@ditto/workflow"), modules.join("@ditto"), modules.join("units")] {
        std::fs::create_dir_all(path).unwrap();
    }
    std::fs::write(store.join("@ditto/workflow/package.json"), "{}").unwrap();
    std::fs::write(modules.join("units/index.js"), "export const one = 123456;").unwrap();
    symlink(store.join("@ditto/workflow"), modules.join("@ditto/workflow")).unwrap();
    symlink(concat!(env!("CARGO_MANIFEST_DIR"), "/../../node_modules/esbuild"), store.join("esbuild")).unwrap();
    let script = directory.path().join("workflow.ts");
    std::fs::write(&script, "import { one } from 'units';\nexport default one;").unwrap();
    assert!(crate::model::project::source_of(&script).unwrap().code.contains("123456"));
}

#[test]
fn unsupported_imports_are_rejected_by_name() {
    for (files, words) in [
        (&[("workflow.ts", "import { a } from './lib';\nexport default a;")][..], "there is no such file"),
        (
            &[("workflow.ts", "import { b } from './lib';\nexport default b;"), ("lib.ts", "export const a = 1;")],
            "imports `b` of lib.ts, which exports a",
        ),
        (
            &[
                ("workflow.ts", "import { a } from './lib';\nexport default a;"),
                ("lib.ts", "import { b } from './more';\nexport const a = b;"),
                ("more.ts", "import { a } from './lib';\nexport const b = a;"),
            ],
            "imports it in turn",
        ),
        (
            &[("workflow.ts", "import a from './a.json';\nexport default a;"), ("a.json", "{ \"__proto__\": 1 }")],
            "__proto__",
        ),
        (
            &[("workflow.ts", "import { abl } from './a.json';\nexport default abl;"), ("a.json", ARTIFACT)],
            "imports `abl` of a.json, which exports default, abi, bytecode",
        ),
    ] {
        let error = format!("{:#}", bundled(files).unwrap_err());
        assert!(error.contains(words), "{words}: {error}");
    }
}

#[test]
fn a_namespace_shows_later_assignments() {
    let code = code(&[
        ("workflow.ts", "import * as rates from './rates';\nrates.set(5);\nexport default { run: () => rates.rate };"),
        ("rates.ts", "export let rate = 1;\nexport const set = (to: number) => { rate = to; };"),
    ]);
    assert!(code.contains("{ get rate() { return rate; }, get set() { return set; } }"), "{code}");
}
