//! Finds mistakes that only the chain shows: addresses without a contract, an ordinary wallet as the account, and
//! chains that the network's operators do not read.

use alloy::primitives::utils::format_units;
use alloy::primitives::{Address, Bytes, U256};
use ditto_chain::{ContractsConfig, Request, Rpc, RpcError, at};
use ditto_evaluator::{Code, Diagnostic, Join};
use ditto_workflow::registry::triggers::Trigger;
use serde_json::Value;

use crate::chain::block::Block;
use crate::chain::locate::announced_chains;
use crate::chain::{cost, rehearsal, wallet};
use crate::lint::{interval, payments, written};
use crate::model::amount::Amount;
use crate::model::manifest::{Manifest, PolicyTable};
use crate::model::project::Project;
use crate::model::tokens::LOGGED_ETHER;
use crate::model::{due, limits, publication, urgency};
use crate::system::PROGRAM;

/// A fee cap above this multiple of the current fee is a mistake.
const TOO_HIGH: u128 = 100;
const GWEI: u128 = 1_000_000_000;
/// No cap up to this one is a mistake: a crash has raised Ethereum's fee from a few gwei to over 700.
const CRASH_FEE: u128 = 1_000 * GWEI;

/// Precompiled contracts have no code. Their addresses are below this one, on all chains that we know.
const PRECOMPILED: u32 = 0x1_0000;

/// [`check_network`] for a workflow's directory.
pub(crate) async fn check_project(project: &Project, rpc: &Rpc, block: &Block) -> Vec<Diagnostic> {
    let announced = match project.manifest.contracts() {
        Some(contracts) => announced_chains(rpc, &contracts, block).await.ok(),
        None => None,
    };
    let written = written::read_file(&project.manifest_path);
    check_network(&project.manifest, &written, rpc, block, announced.as_deref()).await
}

/// Finds values that do not suit the network's fees and tokens, and chains other than the `announced` ones.
pub(crate) async fn check_network(
    manifest: &Manifest,
    written: &Value,
    rpc: &Rpc,
    block: &Block,
    announced: Option<&[u64]>,
) -> Vec<Diagnostic> {
    let mut messages = Code::FeeLimit.warnings(fee_cap(&manifest.policy, block));
    messages.extend(urgency::warnings(manifest, block.rules.terms.priority_fee_wei));
    messages.extend(Code::FeeLimit.warnings(daily_fees(manifest, block)));
    messages.extend(Code::Schedule.warnings(interval::warning(manifest, block.timestamp)));
    messages.extend(Code::WrongUnit.warnings(budget_units(manifest, written, rpc, block).await));
    let list_warnings = payments::check(manifest, rpc, block.hash).await;
    messages.extend(list_warnings.unwrap_or_else(|error| vec![Code::ManifestMistake.warning(format!("{error:#}"))]));
    let Some(announced) = announced.filter(|chains| !chains.is_empty()) else { return messages };
    let mut wanted: Vec<u64> = manifest.chain_ids().into_iter().collect();
    let triggers = publication::triggers(manifest).unwrap_or_default();
    wanted.extend(triggers.iter().filter_map(|trigger| match Trigger::parse(trigger.kind, &trigger.data).ok()? {
        Trigger::Event(event) => Some(event.chain_id),
        Trigger::Condition(condition) => Some(condition.chain_id),
        _ => None,
    }));
    wanted.retain(|chain| !announced.contains(chain));
    wanted.sort_unstable();
    wanted.dedup();
    messages.extend(wanted.into_iter().map(|chain| not_followed(chain, announced)));
    messages
}

/// Reports a chain that a script has asked for, if the network's announcement names only others.
pub(crate) async fn check_read(
    rpc: &Rpc,
    contracts: &ContractsConfig,
    block: &Block,
    chain: u64,
) -> Option<Diagnostic> {
    let announced = announced_chains(rpc, contracts, block).await.ok()?;
    (!announced.is_empty() && !announced.contains(&chain)).then(|| not_followed(chain, &announced))
}

fn not_followed(chain: u64, announced: &[u64]) -> Diagnostic {
    let followed = announced.iter().map(u64::to_string).collect::<Vec<_>>().join(", ");
    let message = format!(
        "chain {chain} is not one that the network follows: its announcement names {followed}. A run that reads it ends with \
         `unsupported_chain`, and a trigger there never fires"
    );
    let remedy = "Remove that chain from the workflow, or publish on a network that follows it";
    Code::ChainNotFollowed.warning(message).with("chain", chain).remedy(Join::Sentence, remedy)
}

/// Reports a daily limit on fees that even the smallest operation exceeds, or that is too low for a day's scheduled
/// steps. A script may have nothing to do in most of its runs.
fn daily_fees(manifest: &Manifest, block: &Block) -> Option<String> {
    let limit = manifest.policy.daily_fees()?;
    let cap = manifest.policy.max_fee_per_gas.0;
    let offered =
        cost::offered(&cost::tipped(block, manifest), cost::LEAST_CALL_GAS, &[], manifest.paymaster.as_ref(), cap);
    let covered: u64 = limit.0.checked_div(offered)?.saturating_to();
    let consequence = if covered == 0 {
        "none can execute".to_owned()
    } else if manifest.steps.is_empty() {
        return None;
    } else {
        // The number of runs in a day is known only if the clock alone makes them due.
        due::next(manifest, &publication::triggers(manifest).ok()?, block.timestamp, 0)?;
        let runs = due::in_a_day(manifest, block.timestamp).filter(|runs| *runs > covered)?;
        format!("at most {covered} of a day's {runs} runs can execute")
    };
    let offered = Amount(offered).rounded();
    Some(format!(
        "`policy.max_fees_per_day` is {limit}, and one operation offers at least {offered} now, so {consequence}"
    ))
}

/// Reports a fee cap that is too high to be effective.
fn fee_cap(policy: &PolicyTable, block: &Block) -> Option<String> {
    let cap = policy.max_fee_per_gas.0.saturating_to::<u128>();
    let current_fee = cost::least_fee(block);
    let most = cost::max_run_cost(block, policy.max_call_gas, cap, None, None);
    let gwei = |fee: u128| {
        // The fee changes with each block, and the warning should not.
        let rounded = Amount(U256::from(fee)).rounded().0;
        let text = format_units(rounded, "gwei").unwrap_or_else(|_| fee.to_string());
        format!("{} gwei", text.trim_end_matches('0').trim_end_matches('.'))
    };
    (cap > current_fee.saturating_mul(TOO_HIGH).max(CRASH_FEE)).then(|| {
        format!(
            "`policy.max_fee_per_gas` is {}, and the chain asks {} for a unit of gas now. At the cap, one run may cost the account {}: \
             write the most that you are ready to pay. Runs wait while the fee is higher, and it has exceeded 700 gwei in a crash",
            gwei(cap),
            gwei(current_fee),
            Amount(most).rounded(),
        )
    })
}

/// Reports targets without a contract under this `code`: a call to them succeeds and does nothing.
pub(crate) async fn check_targets(
    rpc: &Rpc,
    block: &Block,
    code: Code,
    targets: impl IntoIterator<Item = Address>,
) -> Result<Vec<Diagnostic>, RpcError> {
    let logs_ether = |target: Address| target == LOGGED_ETHER && block.rules.storage.is_dear();
    let needs_code = |target: &Address| !is_precompiled(*target) && !logs_ether(*target);
    let mut targets: Vec<Address> = targets.into_iter().filter(needs_code).collect();
    targets.sort_unstable();
    targets.dedup();
    let requests = targets.iter().map(|target| Request::code(*target, at(block.hash))).collect();
    let answers = rpc.ask_all(requests).await;
    let chain = rpc.chain();
    let mut empty = Vec::new();
    for (target, answer) in targets.iter().zip(answers) {
        let bytecode: Bytes = serde_json::from_str(answer?.get())
            .map_err(|error| RpcError::shape(chain, format!("the code of {target} is invalid: {error}")))?;
        if bytecode.is_empty() {
            empty.push(target);
        }
    }
    let messages = empty.into_iter().map(|target| {
        let message = format!(
            "there is no contract at {target} on chain {chain}: calling it costs gas and does nothing, and it emits no events"
        );
        let remedy = "Check the address, and that it is the one for this chain";
        code.warning(message).with("target", target.to_string()).remedy(Join::Sentence, remedy)
    });
    Ok(messages.collect())
}

/// Warns unless the account is a smart account: only a contract can act for its owner.
pub(crate) async fn check_account(rpc: &Rpc, block: &Block, account: Address) -> Option<Diagnostic> {
    // `publish` checks the account again, and stops if it cannot.
    let wallet = wallet::Wallet::read(rpc, account, block.hash).await.ok()?;
    let problem = match wallet.delegate {
        _ if !wallet.has_code => format!("there is no smart account at {account} on chain {}", rpc.chain()),
        _ if wallet.is_modular => return None,
        Some(_) => format!("{account} is a wallet that delegates (EIP-7702) to code that is no ERC-7579 account"),
        None if wallet.maker == wallet::Maker::Safe => format!("{account} is a Safe without the ERC-7579 adapter"),
        None => return None,
    };
    let message = format!("`account`: {problem}, so operators could do nothing for it, and `publish` refuses it");
    let remedy = format!(
        "`{PROGRAM} account prepare` prepares an ordinary wallet or a Safe, and `workflow account new` \
                  creates a smart account"
    );
    Some(Code::AccountUnusable.warning(message).command(Join::Sentence, remedy))
}

fn is_precompiled(address: Address) -> bool {
    address < Address::from_word(alloy::primitives::B256::from(alloy::primitives::U256::from(PRECOMPILED)))
}

/// Finds budgets that are written in `ether` for a token that does not have 18 decimals.
async fn budget_units(manifest: &Manifest, written: &Value, rpc: &Rpc, block: &Block) -> Vec<String> {
    let tokens = limits::explicit(manifest).ok().flatten().map_or_default(|limits| limits.tokens());
    let mut warnings = Vec::new();
    for (key, token, amount) in
        written::budgets_in_ether(written).into_iter().filter(|(_, token, _)| tokens.contains(token))
    {
        let unit = rehearsal::units(rpc, block.hash, &[token]).await.remove(&token);
        if let Some(unit) = unit
            && unit.decimals != 18
        {
            warnings.push(format!(
                "`{key}`: \"{amount}\" allows {}, because the token has {} decimals. Write it in the token's smallest unit",
                unit.in_words(amount.0),
                unit.decimals
            ));
        }
    }
    warnings
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use alloy::primitives::B256;
    use ditto_chain::bindings::attestation_center::AttestationCenter::announcementCall;

    use super::*;
    use crate::fixtures::{endpoint, network, returned};

    /// The finding about a read of this chain, on a network on chain 1 with this announcement.
    async fn read_of(chain: u64, announcement: &str) -> Option<Diagnostic> {
        let answer = returned::<announcementCall>(&announcement.to_owned());
        let network = network(endpoint(move |_, _| answer.clone()));
        check_read(&network.rpc, &network.contracts, &network.block, chain).await
    }

    #[tokio::test]
    async fn only_an_announcement_shows_that_a_chain_is_not_followed() {
        let announcement = "[chains.1]\npin_lag_seconds = 16\n[chains.10]\npin_lag_seconds = 2\n";
        assert_eq!(read_of(10, announcement).await, None);
        assert_eq!(read_of(5, announcement).await.unwrap().code, Code::ChainNotFollowed);
        for without_chains in ["", "{"] {
            assert_eq!(read_of(5, without_chains).await, None);
        }
    }

    #[test]
    fn an_excessive_fee_cap_is_reported_with_its_maximum_cost() {
        let block = |base_fee: u128| {
            let rules = crate::chain::block::Rules::default();
            Block { number: 1, hash: B256::ZERO, timestamp: 1, base_fee_per_gas: Some(base_fee), rules }
        };
        let result_of = |cap: &str, base_fee| {
            let policy = PolicyTable { max_fee_per_gas: cap.parse().unwrap(), ..PolicyTable::default() };
            fee_cap(&policy, &block(base_fee))
        };
        assert_eq!(
            [result_of("1000 gwei", 5), result_of("100 gwei", 20 * GWEI), result_of("3000 gwei", 30 * GWEI)],
            [None, None, None]
        );
        let high = result_of("100000 gwei", 20 * GWEI).unwrap();
        assert!(high.contains("100000 gwei") && high.contains("102 ether") && !high.contains("such as"), "{high}");
    }

    #[test]
    fn precompiled_contracts_need_no_code() {
        assert!(is_precompiled(Address::with_last_byte(1)) && is_precompiled(Address::left_padding_from(&[1, 0])));
        assert!(!is_precompiled(Address::left_padding_from(&[1, 0, 0])) && !is_precompiled(Address::repeat_byte(1)));
    }
}
