//! The SDK with which operators run a script: that of the edition in which its workflow was published.

use ditto_protocol::network::Edition;
use ditto_protocol::task::WorkflowId;
use ditto_sandbox_api::Edition as Sdk;
use ditto_sandbox_api::limits::Limits;
pub(crate) use ditto_workflow::slot::sdk as for_edition;

use crate::chain::network::Network;
use crate::chain::publication_time;
use crate::chain::read_error::ReadError;
use crate::model::project::EDITION;
use crate::system::{PROGRAM, compile_module_of};

/// Members that a script can use without an import, each with the first SDK that has it.
const MEMBERS: [(&str, Sdk); 6] = [
    ("ctx.state", Sdk::Three),
    ("ctx.events", Sdk::Two),
    (".moreEvents", Sdk::Two),
    (".multicall", Sdk::Two),
    (".simulateContract", Sdk::Two),
    (".getGasPrice", Sdk::Two),
];

/// The SDK of a published workflow. Fails if the endpoint does not show when it was published.
pub(crate) async fn for_workflow(network: &Network, id: WorkflowId) -> Result<Sdk, ReadError> {
    let rules = network.block.rules;
    if for_edition(rules.edition_at(0)) == for_edition(rules.edition) {
        return Ok(for_edition(rules.edition));
    }
    Ok(for_edition(rules.edition_at(publication_time::exact(network, id).await?)))
}

/// Names something that the code appears to use, and that only a later SDK has.
pub(crate) fn missing(code: &str, sdk: Sdk) -> Option<String> {
    if sdk == EDITION {
        return None;
    }
    if let Some((member, _)) = MEMBERS.iter().find(|(member, since)| sdk < *since && code.contains(member)) {
        return Some(format!("`{}`", member.trim_start_matches('.')));
    }
    let compiles = |sdk| compile_module_of(sdk, code, Limits::default().code_nesting).is_ok();
    (!compiles(sdk) && compiles(EDITION)).then(|| "an import".to_owned())
}

/// Warns about code that needs a later SDK than the one it runs with, on a network in this edition.
pub(crate) fn warning(code: &str, sdk: Sdk, edition: Edition) -> Option<String> {
    let missing = missing(code, sdk)?;
    let remedy = if sdk == for_edition(edition) {
        "the network does not follow that edition yet. Do without it, or publish after the network has switched"
    } else {
        &format!("the workflow keeps the SDK of its publication. `{PROGRAM} publish` renews it")
    };
    Some(format!("the code uses {missing} of a later edition's SDK, and {remedy}"))
}

/// Whether the code contains the result that discards events.
pub(crate) fn may_discard(code: &str) -> bool {
    ["\"discard\"", "'discard'"].iter().any(|result| code.contains(result))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn later_members_and_imports_are_named_with_the_remedy() {
        let member = "export default { run: (ctx) => ctx.chain(1).getGasPrice() };";
        let import = "import { mainnet } from 'viem/chains'; export default { run: () => mainnet };";
        for code in [member, import] {
            assert!(warning(code, Sdk::One, Edition::One).is_some_and(|text| text.contains("does not follow")));
            assert!(warning(code, Sdk::One, Edition::Two).is_some_and(|text| text.contains("renews it")));
            assert_eq!(missing(code, Sdk::Two), None);
        }
        assert_eq!(missing("export default { run: () => [] };", Sdk::One), None);
    }
}
