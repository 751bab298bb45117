//! Finds what works for a curator's own account, but not for followers.

use alloy::primitives::{Address, hex};
use ditto_sandbox_api::Call;

use crate::model::curated_steps::calls_for;
use crate::model::manifest::ManifestError;
use crate::model::project::Project;

/// A version is only code and a policy.
pub(super) const NOT_PUBLISHED: &str = "followers get only the code, and the policy's calls and caps. They never get your \
    [args], triggers, `where` or `budget`, nor changes of them: each follower has to publish its own";

pub(super) const NOT_FOR_VAULTS: &str = "the steps name \"$account\", so they are published as a generated script. Vaults at \
    the DittoEntryPoint cannot follow it, because they follow only declared steps";

/// Reports the steps and lines of code that contain the curator's account, or the address of its key.
pub(super) fn own_addresses(project: &Project, curator: Option<Address>) -> Result<Vec<String>, ManifestError> {
    let account = project.manifest.account;
    // The placeholder becomes the zero address, so that it is not reported.
    let calls = calls_for(&project.manifest, Address::ZERO)?;
    let mut warnings = Vec::new();
    let key = if curator == account { None } else { curator };
    for (address, what) in [(account, "your account"), (key, "your key's address")] {
        let Some(address) = address.filter(|address| !address.is_zero()) else { continue };
        let mut places = Vec::from_iter(in_steps(&calls, address).map(|index| format!("`steps[{index}]`")));
        places.extend(in_code(&project.code, address).map(|line| project.place(line)));
        let Some(first) = places.first() else { continue };
        let others = if places.len() > 1 { format!(" (and {} more)", places.len() - 1) } else { String::new() };
        let placeholder = if calls.is_empty() { "`ctx.account`" } else { "\"$account\"" };
        warnings.push(format!(
            "{first}{others} contains {what}, {address}. Every follower's calls get this address, so it may receive what \
             they pay for. For each follower's own account, write {placeholder}"
        ));
    }
    Ok(warnings)
}

/// The indexes of the calls that contain the address. It may be at any offset, as in a nested call or a packed path.
fn in_steps(calls: &[Call], address: Address) -> impl Iterator<Item = usize> {
    let contains = move |call: &Call| {
        address == Address::from(call.to) || call.data.windows(20).any(|bytes| bytes == address.as_slice())
    };
    calls.iter().enumerate().filter(move |(_, call)| contains(call)).map(|(index, _)| index)
}

fn in_code(code: &str, address: Address) -> impl Iterator<Item = u32> {
    let digits = hex::encode(address);
    (1..).zip(code.lines()).filter(move |(_, text)| text.to_lowercase().contains(&digits)).map(|(line, _)| line)
}

#[cfg(test)]
mod tests {
    use super::*;

    const ACCOUNT: Address = Address::repeat_byte(0xab);
    const CURATOR: Address = Address::repeat_byte(0xcd);

    fn warnings(steps: &str, code: &str) -> Vec<String> {
        let dir = tempfile::tempdir().unwrap();
        let manifest = format!("name = 'a'\ntarget_chain = 1\naccount = '{ACCOUNT}'\n{steps}");
        std::fs::write(dir.path().join("workflow.toml"), manifest).unwrap();
        std::fs::write(dir.path().join("workflow.ts"), code).unwrap();
        own_addresses(&Project::open(dir.path(), &[]).unwrap(), Some(CURATOR)).unwrap()
    }

    fn step(abi: &str, argument: &str) -> String {
        format!("[[steps]]\ntarget = '{}'\nabi = '{abi}'\nargs = ['{argument}']\n", Address::repeat_byte(1))
    }

    #[test]
    fn the_curator_s_addresses_are_found_and_the_placeholder_is_not() {
        let placeholder = step("claim(address)", "$account");
        assert_eq!(warnings(&placeholder, ""), [""; 0]);
        let nested = step("relay(bytes)", &format!("0x010203{}", hex::encode(ACCOUNT)));
        let found = warnings(&format!("{placeholder}{nested}{}", step("claim(address)", &CURATOR.to_string())), "");
        assert!(found[0].starts_with("`steps[1]` contains your account"), "{found:?}");
        assert!(found[1].starts_with("`steps[2]` contains your key's address"), "{found:?}");
        let found = warnings("", &format!("export default {{ run() {{}} }};\nconst to = '{ACCOUNT}';\n"));
        assert!(
            found[0].contains("workflow.ts:2 contains your account") && found[0].ends_with("`ctx.account`"),
            "{found:?}"
        );
    }
}
