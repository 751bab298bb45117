//! Finds the account's workflows that do the same as the published one under another name. Without a warning, an
//! author who copies a directory or renames a workflow would pay twice.

use alloy::primitives::{Address, U256};
use ditto_evaluator::{Code, Diagnostic, Join};
use ditto_workflow::registry::declared_calls;
use ditto_workflow::registry::options::for_script;
use serde_json::Value;

use crate::chain::index::Publication;
use crate::chain::inspect;
use crate::chain::local_names::LocalNames;
use crate::chain::network::Network;
use crate::chain::published::{self, Registered};
use crate::send::onchain;
use crate::send::plan::Target;
use crate::system::PROGRAM;

/// Maximum number of candidates whose state is read: an account may have hundreds, for example one for each salary.
pub(crate) const MAX_CANDIDATES: usize = 20;

/// The similarity of two workflows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Alike {
    /// The same code with the same arguments.
    Wholly,
    /// The same code, addresses and contracts, but other amounts.
    InParties,
}

/// Describes the ones that continue to run next to the published workflow, with their numbers.
pub(crate) async fn warnings(
    network: &Network,
    wanted: &Target,
    others: &[Publication],
    names: &LocalNames,
) -> Vec<(u64, Diagnostic)> {
    let parties = parties_of_calls(&wanted.code);
    let candidates = others.iter().rev().filter_map(|other| {
        let same_code = other.workflow.codeHash == wanted.code_hash;
        // Whether different scripts do the same cannot be decided. For declared calls it can.
        let how = if same_code {
            alike(&other.workflow.args, &wanted.workflow.args)?
        } else if parties.is_some() {
            Alike::InParties
        } else {
            return None;
        };
        Some((other, same_code, how))
    });
    let warning = async |(other, same_code, how)| {
        // `list` reports workflows that cannot be read.
        let found = onchain::with_session(network, other).await.ok()?;
        // Code that cannot be read has no declared calls to compare.
        let is_alike =
            same_code || parties_of_calls(&published::code(network, &found).await.unwrap_or_default()) == parties;
        (is_alike && inspect::may_run(network, &found).await).then(|| (found.id, describe(network, names, &found, how)))
    };
    let warnings = futures::future::join_all(candidates.take(MAX_CANDIDATES).map(warning)).await;
    warnings.into_iter().flatten().collect()
}

/// The similarity of the same code with these arguments.
fn alike(one: &[u8], other: &[u8]) -> Option<Alike> {
    let read = |args: &[u8]| -> Value {
        let text = for_script(std::str::from_utf8(args).unwrap_or_default());
        serde_json::from_str(&text).unwrap_or_default()
    };
    let one = read(one);
    let other = read(other);
    if one == other {
        Some(Alike::Wholly)
    } else if parties(&one) == parties(&other) {
        Some(Alike::InParties)
    } else {
        None
    }
}

/// The addresses in the arguments, in order.
fn parties(args: &Value) -> Vec<Address> {
    match args {
        Value::String(text) => text.parse().into_iter().collect(),
        Value::Array(items) => items.iter().flat_map(parties).collect(),
        Value::Object(fields) => fields.values().flat_map(parties).collect(),
        _ => Vec::new(),
    }
}

/// The targets of declared calls, and the addresses in their arguments; `None` for a script.
fn parties_of_calls(code: &[u8]) -> Option<Vec<(Address, Vec<u8>)>> {
    // Amounts are smaller than this, and addresses are larger, except for deliberately chosen ones.
    let is_amount = |word: &&[u8]| U256::from_be_slice(word) < U256::ONE << 128;
    let calls = declared_calls(code)?.ok()?;
    let reduced = calls.iter().map(|call| {
        let (selector, words) = call.data.split_at(call.data.len().min(4));
        let named = words.chunks(32).filter(|word| !is_amount(word)).flatten();
        (Address::from(call.to), selector.iter().chain(named).copied().collect())
    });
    Some(reduced.collect())
}

fn describe(network: &Network, names: &LocalNames, found: &Registered, how: Alike) -> Diagnostic {
    let id = found.id;
    let flags = &network.flags;
    let name = names.name(found).map_or_else(String::new, |name| format!(" ({name})"));
    let same = match how {
        Alike::Wholly => "does the same",
        Alike::InParties => "does the same with other amounts",
    };
    let command = format!("To replace it, run `{PROGRAM} cancel {id}{flags}`, or publish under its name");
    Code::Duplicate
        .warning(format!("workflow {id}{name} of this account {same}, and still runs: both will act"))
        .with("workflow", id)
        .command(Join::Sentence, command)
        .without_commands(Join::Sentence, "To replace it, cancel it, or publish under its name")
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use serde_json::json;

    use super::*;
    use crate::model::document::declared_steps;

    #[test]
    fn the_same_code_for_another_recipient_is_not_a_twin() {
        let args = |to: u8, amount: &str| {
            let args = json!({ "to": Address::repeat_byte(to), "amount": amount, "$ditto": { "name": amount } });
            args.to_string().into_bytes()
        };
        assert_eq!(alike(&args(1, "5"), &args(1, "5")), Some(Alike::Wholly));
        assert_eq!(alike(&args(1, "5"), &args(1, "6")), Some(Alike::InParties));
        assert_eq!(alike(&args(1, "5"), &args(2, "5")), None);
    }

    #[test]
    fn declared_calls_are_compared_without_their_amounts() {
        let pays = |to: u8, amount: &str| {
            let steps = json!([{
                "target": Address::repeat_byte(9), "abi": "transfer(address,uint256)", "value": "0",
                "args": [Address::repeat_byte(to), amount],
            }]);
            parties_of_calls(&declared_steps(&steps, "steps").unwrap().1).unwrap()
        };
        assert_eq!(pays(1, "1000000000000000000"), pays(1, "2000000000000000000"));
        assert_ne!(pays(1, "5"), pays(2, "5"));
        assert_eq!(parties_of_calls(b"export default {}"), None);
    }
}
