//! What a published workflow does, and whether its account can afford the next payment. It runs no script, so visitors
//! of the web page can ask for it.

use std::collections::BTreeMap;

use alloy::primitives::{Address, keccak256};
use alloy::sol_types::SolCall;
use ditto_chain::RpcError;
use ditto_sandbox_api::Call;
use ditto_workflow::registry::Workflow;
use ditto_workflow::state::Store;

use crate::chain::executions::Ended;
use crate::chain::grant::{GrantState, GrantStatus};
use crate::chain::inspect::WorkflowStatus;
use crate::chain::network::Network;
use crate::chain::session_id::SessionId;
use crate::chain::{moved, published};
use crate::dry_run::payer::Payer;
use crate::model::decoder::Decoder;
use crate::model::erc20::transferFromCall;
use crate::model::restored::text_or_calls;
use crate::model::sentence::{self, Payments};
use crate::model::session::Opening;
use crate::model::state::State;
use crate::model::tokens::{self, Units};

/// A script that paid the same this many times in a row is expected to pay it again.
pub(crate) const REPEATED: usize = 2;

alloy::sol! {
    function description() returns (string);
}

/// A published workflow in plain words, with the facts behind them.
#[derive(Clone, Debug, Default)]
pub(crate) struct Summary {
    /// What it does, and when.
    pub sentence: String,
    /// What its wallet has granted, what is left of that, and the wallet's balance.
    pub grant: Option<String>,
    /// What its last success moved.
    pub last: Option<String>,
    /// The next scheduled time.
    pub next: Option<String>,
    /// Whether its crossing has fired.
    pub is_disarmed: bool,
    /// The account lacks the funds for the next scheduled payment.
    pub shortfall: Option<String>,
    /// Why the endpoint did not return the balances for that check.
    pub funds_error: Option<RpcError>,
    /// Whether the endpoint did not return the earlier payments that predict a script's next one.
    pub lacks_payments: bool,
    /// Whether its calls are known in advance. A script may pay less, or wait for funds.
    pub is_certain: bool,
    /// Whether its code is a curator's.
    pub is_curated: bool,
    /// The end of its pause, in Unix seconds.
    pub resumes: Option<u64>,
    /// Its declared calls, or else those of its last success.
    pub calls: Vec<Call>,
    /// The workflow's functions and tokens.
    pub decoder: Decoder,
}

impl Summary {
    /// Describes a workflow that has ended. It leaves out what the endpoint does not return.
    pub(crate) async fn read(network: &Network, status: &WorkflowStatus, decoder: &Decoder) -> Self {
        let code = published::code(network, &status.found).await.unwrap_or_default();
        Self::with_code(network, status, decoder, &code, false).await
    }

    /// If a run `is_expected`, this also checks the funds for its payments.
    pub(super) async fn with_code(
        network: &Network,
        status: &WorkflowStatus,
        decoder: &Decoder,
        code: &[u8],
        is_expected: bool,
    ) -> Self {
        let Network { rpc, block, contracts, .. } = network;
        let found = &status.found;
        let workflow = found.for_operators();
        let session = SessionId::from(&found.workflow);
        let is_curated = !code.is_empty() && keccak256(code) != found.workflow.codeHash;
        let (script, declared) = text_or_calls(code).unwrap_or_default();
        let steps = declared.as_ref().map(|declared| &declared.calls[..]);
        let mut runs = Vec::new();
        let successes = status.executions.iter().filter(|execution| execution.ended == Ended::Succeeded);
        for execution in successes.take(if steps.is_some() { 1 } else { REPEATED }) {
            runs.extend(moved::read_run(network, session, execution, &status.continued).await);
        }
        let store = Store { registry: contracts.registry, session_key: found.workflow.sessionKey };
        let paid = |calls: &[Call]| Payments::from_calls(store.split(calls).0);
        let expected = match (steps, &runs[..]) {
            (Some(steps), _) => paid(steps),
            (None, [last, before]) => paid(&last.calls).filter(|last| Some(last) == paid(&before.calls).as_ref()),
            (None, _) => None,
        };
        let is_checked = is_expected && (steps.is_some() || status.follows_clock());
        let unreverted = status.executions.iter().filter(|execution| execution.ended != Ended::Reverted).count();
        // The dry run checks the funds of a list with several operations.
        let may_repeat = steps.is_none() && unreverted >= REPEATED && status.continued.is_empty();
        let lacks_payments = may_repeat && runs.len() < REPEATED && runs.iter().all(|run| paid(&run.calls).is_some());

        let mut decoder = decoder.clone();
        decoder.learn_code(&script);
        decoder.units = Units::on(rpc.chain());
        let moved = runs.iter().take(1).flat_map(|last| last.changes.0.keys());
        let tokens = expected.iter().flat_map(|payments| payments.sums.keys()).chain(moved).flatten().copied();
        let read = workflow
            .conditions()
            .filter(|(_, condition)| condition.chain_id == rpc.chain())
            .map(|(_, condition)| condition.target);
        let calls = steps.into_iter().flatten().chain(runs.iter().take(1).flat_map(|last| &last.calls));
        let taken = calls.filter(|call| call.data.starts_with(&transferFromCall::SELECTOR)).map(|call| call.to.into());
        let granted = status.grant.as_ref().and_then(|grant| grant.token);
        decoder.units.learn(rpc, block.hash, tokens.chain(taken).chain(read).chain(granted).collect::<Vec<_>>()).await;

        // An earlier payment must not pass for the latest one.
        let is_unconfirmed = status.latest().is_some_and(|latest| latest.ended == Ended::Unconfirmed);
        let latest_run = if is_unconfirmed { None } else { runs.first() };
        let last = latest_run.and_then(|last| match sentence::paid(store.split(&last.calls).0, &decoder.units) {
            Some(payments) => Some(format!("paid {payments}")),
            None => {
                let changes = last.changes.in_words(&decoder.units).into_iter().map(|(amount, _)| amount);
                changes.reduce(|one, other| format!("{one}, {other}")).map(|changes| format!("moved {changes}"))
            }
        });
        let shortfall = match expected {
            Some(payments) if is_checked => Payer::new(network, status).shortfall(&payments, &decoder.units).await,
            _ => Ok(None),
        };
        let describe_shortfall = |lack: String| match steps {
            Some(_) => format!("its next payment needs {lack}"),
            None => format!("each of its last payments needed {lack}"),
        };
        let slot_seconds = network.schedule.map_or(1, |schedule| schedule.slot_seconds);
        let prices = price_names(network, &workflow).await;
        Self {
            sentence: sentence::plain(&workflow, steps, slot_seconds, &decoder, &prices),
            calls: steps.or(runs.first().map(|last| &last.calls[..])).unwrap_or_default().to_vec(),
            decoder: decoder.clone(),
            grant: status.grant.as_ref().map(|grant| describe_grant(grant, &decoder.units)),
            last,
            next: status.next(network, 1).first().map(|next| found.due_dates().in_words(next.at)),
            is_disarmed: status.is_armed() == Some(false),
            funds_error: shortfall.as_ref().err().cloned(),
            lacks_payments: is_checked && lacks_payments,
            shortfall: shortfall.unwrap_or_default().map(describe_shortfall),
            is_certain: steps.is_some(),
            is_curated,
            resumes: match found.opening(block.timestamp) {
                Some(Opening::Paused(end)) if status.state == State::Paused => end,
                _ => None,
            },
        }
    }
}

/// Gives only the terms of a grant that is not active: a period's allowance is usually used up, and problems have their own
/// diagnostics.
fn describe_grant(status: &GrantStatus, units: &Units) -> String {
    let terms = if status.state == GrantState::Active {
        status.in_words.clone()
    } else {
        sentence::grant(&status.grant, units)
    };
    format!("{terms}. The wallet holds {}", sentence::amount(status.token, status.balance, units))
}

/// The names of the price feeds that its conditions read on the target chain, such as `ETH/USD`.
async fn price_names(Network { rpc, block, .. }: &Network, workflow: &Workflow) -> BTreeMap<Address, String> {
    let mut names = BTreeMap::new();
    for (_, condition) in workflow.conditions() {
        if condition.chain_id == rpc.chain() && sentence::reads_price(condition) {
            // Without a name, the sentence refers to the feed by its address.
            let name = rpc.call(condition.target, &descriptionCall {}, block.hash).await.unwrap_or_default();
            // Some feeds describe their maker instead of their pair.
            let pair = tokens::plain(&name).filter(|pair| pair.contains('/'));
            names.extend(pair.map(|name| (condition.target, name)));
        }
    }
    names
}
