//! Packages that scripts commonly import on other platforms, and their replacements in Ditto.

/// Packages (by name, or by a scope that ends with a slash), and advice on replacing them.
const REPLACEMENTS: [(&[&str], &str); 6] = [
    (
        &["@gelatonetwork/"],
        "Ditto has no SDK of Gelato: docs/workflows/migrate.md shows how to change a Web3 Function into a workflow.",
    ),
    (
        &["ethers", "@ethersproject/", "web3", "viem/accounts", "@openzeppelin/defender-sdk", "defender-relay-client"],
        "There is no provider, no wallet and no key: `await ctx.chain(id).readContract({ address, abi, functionName, args })` reads, and \
         what `run` returns is sent by your account: `[{ to, data: encodeFunctionData({ abi, functionName, args }) }]`, with viem. \
         docs/workflows/migrate.md has an example.",
    ),
    (
        &["node-cron", "cron", "node-schedule", "croner"],
        "The schedule is set in the manifest: `cron = \"0 9 * * *\"` under [[triggers]]. The code is what one run does.",
    ),
    (
        &["axios", "node-fetch", "got", "ky", "undici", "http", "https", "node:http", "node:https"],
        "A run reads chains and nothing else, so that all operators see the same. Prices come from feeds and pools: docs/workflows/policy.md.",
    ),
    (
        &["dotenv"],
        "Published code is public, and so are its arguments: values are set under [args] in the manifest, and there are no secrets.",
    ),
    (
        &["fs", "node:fs", "path", "node:path"],
        "A run has no files. `import data from \"./data.json\"` puts a file of yours into the published code.",
    ),
];

/// Advice on replacing a package, if it is a commonly used one.
#[must_use]
pub(crate) fn instead_of(package: &str) -> Option<&'static str> {
    let is_match = |name: &&str| {
        let rest = package.strip_prefix(*name);
        rest.is_some_and(|rest| rest.is_empty() || name.ends_with('/') || rest.starts_with('/'))
    };
    REPLACEMENTS.iter().find(|(packages, _)| packages.iter().any(is_match)).map(|(_, advice)| *advice)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn packages_are_known_by_name_and_scope() {
        let result_of = |package: &str| instead_of(package).unwrap_or_default();
        assert!(
            result_of("ethers").contains("readContract")
                && result_of("@ethersproject/contracts").contains("readContract")
        );
        assert!(
            result_of("ethers/lib/utils").contains("readContract") && result_of("node-cron").contains("[[triggers]]")
        );
        assert_eq!([result_of("ethers-multicall"), result_of("./cron"), result_of("lodash")], [""; 3]);
    }
}
