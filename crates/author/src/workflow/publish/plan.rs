//! Plans the transactions by comparing the wanted state with the chain.

use alloy::primitives::{Address, B256, Bytes, U256, Uint, keccak256};
use alloy::sol_types::{SolCall, SolValue};
use anyhow::{Context, bail};
use ditto_chain::bindings::registry::WorkflowRegistry;
use ditto_chain::bindings::validator_module::DittoValidatorModule::revokeSessionCall;
use ditto_chain::{RpcError, StoragePrice};
use ditto_protocol::task::WorkflowId;
use ditto_sandbox::Call;
use serde_json::json;

use super::onchain::{Earlier, OnChain, Wanted};
use super::wallet::Wallet;
use super::{PublishOptions, gas, operation, room, session, succession};
use crate::workflow::amount::Amount;
use crate::workflow::build::build;
use crate::workflow::curators::following::Following;
use crate::workflow::decoder::Decoder;
use crate::workflow::limits;
use crate::workflow::limits::enforced::Enforced;
use crate::workflow::limits::numbering;
use crate::workflow::manifest::Manifest;
use crate::workflow::project::Project;
use crate::workflow::publication::{self, Beside};
use crate::workflow::repeated;
use crate::workflow::units::{bytes, grouped};
use crate::workflow::watch::network::Network;
use ditto_tx::Fees;
use ditto_tx::sender::{Intent, Payer, TRANSACTION_GAS};
use ditto_workflow::curated::Follow;
use ditto_workflow::registry::options::{MAX_REPLACES, Options, Successes, for_script};

/// Validation gas that the default limits leave for an account that pays from its balance.
const PREFUND_GAS: u64 = 35_000;
/// The same for a Safe or a Nexus, which take more than a DittoAccount.
const WALLET_VALIDATION_GAS: u64 = 60_000;

/// The wanted state on the chain.
#[derive(Debug)]
pub(crate) struct Target {
    pub account: Address,
    pub code: Bytes,
    /// keccak256 of the code.
    pub code_hash: B256,
    /// abi.encode(Policy).
    pub policy: Bytes,
    /// keccak256 of the policy.
    pub policy_hash: B256,
    /// Identifies the session.
    pub session_key: Address,
    /// The limits that the chain enforces for the session, as text.
    pub limits: Vec<String>,
    /// The workflow to publish.
    pub workflow: WorkflowRegistry::Workflow,
    /// The curator whose code and policy it follows.
    pub follows: Option<Following>,
    /// The kind of account.
    pub wallet: Wallet,
    first_block: u64,
}

impl Target {
    #[cfg(test)]
    pub(super) fn of_session(session_key: Address, policy_hash: B256, workflow: WorkflowRegistry::Workflow) -> Self {
        let (code, policy) = (Bytes::new(), Bytes::new());
        let (account, code_hash, limits, first_block) = (Address::ZERO, B256::ZERO, Vec::new(), 0);
        let (follows, wallet) = (None, Wallet::default());
        Self {
            account,
            code,
            code_hash,
            policy,
            policy_hash,
            session_key,
            limits,
            workflow,
            follows,
            wallet,
            first_block,
        }
    }

    /// The items to look up on the chain.
    #[must_use]
    pub(crate) fn look_for(&self) -> Wanted {
        Wanted {
            code: self.code_hash,
            policy: self.policy_hash,
            account: self.account,
            session_key: self.session_key,
            first_block: self.first_block,
        }
    }
}

/// The state that the project describes. A follower's project has the curator's code, and its owner signs the terms of
/// following instead.
///
/// # Errors
/// When it cannot be published.
pub(crate) fn wanted(
    project: &Project,
    followed: Option<(Follow, Following)>,
    wallet: Wallet,
) -> anyhow::Result<Target> {
    let manifest = &project.manifest;
    let account =
        manifest.account.context("`account` is not set in workflow.toml: which smart account does it act for?")?;
    let built = build(project)?;
    let policy = Bytes::from(publication::policy(manifest)?.abi_encode());
    let signed = followed.as_ref().map(|(follow, _)| follow.encode());
    let (code, code_hash, policy_hash) = match signed {
        Some(signed) => {
            let hash = keccak256(&signed);
            (signed, hash, hash)
        }
        None => (built.code, built.hash, keccak256(&policy)),
    };
    let (after, until) = publication::window(manifest)?;
    let session_key = manifest.session_key(account);
    let triggers = publication::triggers(manifest)?.into_iter();
    let triggers =
        triggers.map(|trigger| WorkflowRegistry::Trigger { kind: trigger.kind, data: trigger.data.into() }).collect();
    let workflow = WorkflowRegistry::Workflow {
        account,
        codeHash: code_hash,
        sessionKey: session_key,
        triggers,
        args: publication::published_args(manifest, Beside::default())?.into_bytes().into(),
        validAfter: Uint::from(after),
        validUntil: Uint::from(until),
    };
    Ok(Target {
        account,
        code_hash,
        code: code.into(),
        policy_hash,
        policy,
        session_key,
        limits: limits::of(manifest)?.map(|limits| limits.in_words()).unwrap_or_default(),
        workflow,
        follows: followed.map(|(_, following)| following),
        wallet,
        first_block: manifest.registry_first_block,
    })
}

/// The earlier versions that a publication continues: those that it replaces, and those that they replaced, the
/// newest first. So `count` and `interval` continue.
fn continued<'a>(replaced: impl DoubleEndedIterator<Item = &'a Earlier> + Clone) -> Vec<WorkflowId> {
    let before = replaced.clone().rev().flat_map(|old| options(&old.workflow.args).replaces);
    let mut ids: Vec<WorkflowId> = replaced.rev().map(|old| old.id).collect();
    for id in before {
        if !ids.contains(&id) {
            ids.push(id);
        }
    }
    ids
}

/// The operators' options in published arguments. Invalid ones have nothing that could be continued.
fn options(args: &[u8]) -> Options {
    std::str::from_utf8(args).ok().and_then(|args| Options::read(args).ok()).unwrap_or_default()
}

/// Whether the same workflow is already published, whatever it continued. Successes in an earlier deployment are
/// passed on, unless the manifest contains them.
pub(super) fn is_same(published: &WorkflowRegistry::Workflow, wanted: &WorkflowRegistry::Workflow) -> bool {
    let args = std::str::from_utf8(&published.args).unwrap_or_default();
    let there = options(&published.args);
    let stated = options(&wanted.args).earlier;
    // With a full list of versions, `earlier` also has the successes of those that no longer fit.
    let is_inherited =
        stated == Successes::default() || (there.replaces.len() == MAX_REPLACES && there.earlier.count >= stated.count);
    let earlier = if is_inherited { stated } else { there.earlier };
    let alone = Options { replaces: Vec::new(), earlier, name: String::new(), takes_over: None, ..there };
    let args = alone.write(&for_script(args)).unwrap_or_else(|| args.to_owned());
    let published = WorkflowRegistry::Workflow { args: args.into_bytes().into(), ..published.clone() };
    published == *wanted
}

/// One transaction.
#[derive(Debug)]
pub(crate) enum Step {
    /// A transaction of the owner's own account.
    Transaction { intent: Intent, gas: u64 },
    /// An operation of the smart account.
    Operation {
        /// Purpose, for messages.
        what: String,
        /// The account's calls.
        calls: Vec<Call>,
        gas: u64,
    },
}

impl Step {
    /// Purpose, for messages.
    #[must_use]
    pub(crate) fn what(&self) -> &str {
        match self {
            Self::Transaction { intent, .. } => &intent.what,
            Self::Operation { what, .. } => what,
        }
    }

    /// Estimated gas.
    #[must_use]
    pub(crate) fn gas(&self) -> u64 {
        match self {
            Self::Transaction { gas, .. } | Self::Operation { gas, .. } => *gas,
        }
    }

    /// The account's calls, for owners who execute them with another tool.
    pub(crate) fn account_calls(&self) -> Vec<serde_json::Value> {
        let Self::Operation { calls, .. } = self else { return Vec::new() };
        calls
            .iter()
            .map(|call| {
                let (to, value) = (Address::from(call.to), U256::from_be_bytes(call.value));
                json!({ "to": to, "value": value.to_string(), "data": Bytes::from(call.data.clone()) })
            })
            .collect()
    }
}

/// The inputs of planning.
#[derive(Clone, Copy)]
pub(crate) struct Inputs<'a> {
    pub network: &'a Network,
    pub manifest: &'a Manifest,
    pub options: &'a PublishOptions,
    pub found: &'a OnChain,
    pub payer: &'a Payer,
    pub known: &'a Decoder,
}

/// The planned steps.
#[derive(Debug)]
pub(crate) struct Plan {
    /// The wanted state on the chain.
    pub wanted: Target,
    /// Descriptions of the items that already exist.
    pub already: Vec<String>,
    /// The steps to send, in order.
    pub steps: Vec<Step>,
    /// The workflow's id, if exactly this one is already published.
    pub published: Option<u64>,
    /// Otherwise, the publication, with the ones that it continues.
    pub publishes: Option<WorkflowRegistry::Workflow>,
    /// The earlier versions that it cancels.
    pub replaced: Vec<Earlier>,
    /// The version that was cancelled before, and that it continues.
    pub resumed: Option<Earlier>,
    /// When the session will end, in Unix seconds; zero if it does not end by itself.
    pub session_until: u64,
    /// The session's limits.
    pub enforced: Enforced,
    /// Consequences that the author may not expect.
    pub warnings: Vec<String>,
    /// Whether the account's calls are sent as an operation, and not by a wallet.
    pub sends_operation: bool,
    storage: StoragePrice,
    fees: Fees,
    value: U256,
}

impl Plan {
    /// Compares the wanted state with the chain.
    ///
    /// # Errors
    /// When something is impossible.
    pub(crate) async fn make(inputs: Inputs<'_>, wanted: Target) -> anyhow::Result<Self> {
        let Inputs { network, manifest, options, found, payer, .. } = inputs;
        let reserve = if wanted.wallet.signs_here() { PREFUND_GAS } else { WALLET_VALIDATION_GAS };
        let verification_gas = network.block.rules.terms.verification_gas.saturating_sub(reserve);
        let mut plan = Self {
            enforced: Enforced::of(manifest, found.limits.as_ref(), verification_gas)?,
            warnings: Vec::new(),
            sends_operation: wanted.wallet.signs_here() && options.signing.file().is_none(),
            storage: network.block.rules.storage,
            already: Vec::new(),
            steps: Vec::new(),
            published: None,
            publishes: None,
            replaced: Vec::new(),
            resumed: None,
            session_until: 0,
            fees: payer.fees(),
            value: U256::ZERO,
            wanted,
        };
        plan.content(inputs).await?;
        plan.operation(inputs).await?;
        plan.pay(inputs).await?;
        Ok(plan)
    }

    async fn content(&mut self, inputs: Inputs<'_>) -> anyhow::Result<()> {
        let Inputs { network: Network { contracts, .. }, found, payer, known, .. } = inputs;
        let code = WorkflowRegistry::publishCodeCall { code: self.wanted.code.clone() }.abi_encode();
        let policy = WorkflowRegistry::publishPolicyCall { policy: self.wanted.policy.clone() }.abi_encode();
        let sizes = (bytes(self.wanted.code.len() as u64), bytes(self.wanted.policy.len() as u64));
        let contents = match &self.wanted.follows {
            Some(_) => vec![(found.code, "the terms for following the curator".to_owned(), code)],
            None => vec![
                (found.code, format!("the code, {}", sizes.0), code),
                (found.policy, format!("the policy, {}", sizes.1), policy),
            ],
        };
        for (there, what, data) in contents {
            if there {
                self.already.push(what);
                continue;
            }
            let estimate = gas::content(self.storage, data.len());
            // Under Glamsterdam, gas for state does not count towards the cap.
            if estimate > TRANSACTION_GAS && !self.storage.is_dear() {
                bail!(
                    "{what}: storing it takes about {} gas, and a transaction may use at most {} (EIP-7825). \
                     `publish = \"compiled\"` leaves types and comments out",
                    grouped(estimate),
                    grouped(TRANSACTION_GAS)
                );
            }
            let intent = Intent {
                what: format!("publish {what}"),
                to: contracts.registry,
                value: U256::ZERO,
                data: data.into(),
            };
            let gas = payer.estimate(&intent).await.map_err(|error| {
                let error = would_fail(&intent.what, error, known);
                if estimate <= TRANSACTION_GAS {
                    return error;
                }
                error.context(format!(
                    "storing {what} takes about {} gas, more than the endpoint or a block allows. `publish = \
                     \"compiled\"` leaves types and comments out",
                    grouped(estimate)
                ))
            })?;
            self.steps.push(Step::Transaction { intent, gas });
        }
        Ok(())
    }

    /// The calls that open or change the session, and their purposes.
    async fn session(&mut self, inputs: Inputs<'_>) -> anyhow::Result<(Vec<Call>, Vec<String>)> {
        let Inputs { network, found, known, .. } = inputs;
        let (wanted, module, keep_earlier) =
            (&self.wanted, network.contracts.validator_module, inputs.options.keep_earlier);
        let (mut calls, mut parts) = (Vec::new(), Vec::new());
        if let (Enforced::Limited(limits), Some(current)) = (&mut self.enforced, &found.limits) {
            self.warnings
                .extend(numbering::keep(network, (wanted.account, wanted.session_key), current, limits).await?);
        }
        let revoke = |key| call_to(module, revokeSessionCall { sessionKey: key }.abi_encode());
        if found.session.is_none()
            && let Some(key) = room::session_to_remove(network, wanted.account, known).await?
        {
            calls.push(revoke(key));
            parts.push(format!("remove the unused session {key}"));
        }
        if session::loses_limits(self.enforced.limits(), found) {
            calls.push(revoke(wanted.session_key));
        }
        // Earlier versions that stay need the session, too.
        let stay = found.earlier.iter().filter(|_| keep_earlier).map(|earlier| &earlier.workflow);
        let all = stay.chain([&wanted.workflow]).map(|workflow| workflow.validUntil.to::<u64>());
        self.session_until = session::end(all);
        match session::opening(self.enforced.limits(), found, wanted, self.session_until) {
            None => self.already.push("the session".into()),
            Some((call, what)) => {
                calls.push(call_to(module, call));
                parts.push(what.to_owned());
            }
        }
        Ok((calls, parts))
    }

    async fn operation(&mut self, inputs: Inputs<'_>) -> anyhow::Result<()> {
        let Inputs { network: Network { rpc, contracts, .. }, found, known, .. } = inputs;
        let (mut calls, mut parts) = self.session(inputs).await?;
        let (wanted, keep_earlier) = (&self.wanted, inputs.options.keep_earlier);
        // Only a new version ends a suspension, or changes the SDK.
        let is_stale = |old: &Earlier| found.resting.contains(&old.id) || found.outdated.contains(&old.id);
        let mut running = found.earlier.iter().rev().filter(|earlier| !is_stale(earlier));
        let same = running.find(|earlier| is_same(&earlier.workflow, &wanted.workflow));
        self.published = same.map(|same| same.id);
        let published = self.published;
        let replaced = found.earlier.iter().filter(|old| (!keep_earlier || is_stale(old)) && Some(old.id) != published);
        for old in replaced.clone() {
            calls.push(call_to(contracts.registry, WorkflowRegistry::cancelCall { id: old.id }.abi_encode()));
            let state = match old.id {
                id if found.resting.contains(&id) => "which is suspended, and which",
                id if found.outdated.contains(&id) => "which has an earlier edition's SDK, and which",
                _ => "which",
            };
            parts.push(format!("cancel workflow {}, {state} this replaces", old.id));
        }
        self.replaced = replaced.clone().cloned().collect();
        match self.published {
            Some(id) => self.already.push(format!("the workflow: it is number {id}")),
            None => {
                // People also edit a workflow by cancelling it and publishing a new one. The old one may still have
                // an operation in flight.
                let cancelled = found.cancelled.as_ref().filter(|_| !keep_earlier && found.earlier.is_empty());
                if let Some(cancelled) = cancelled {
                    parts.push(format!(
                        "continue counting where workflow {}, which was cancelled, stopped",
                        cancelled.id
                    ));
                }
                self.resumed = cancelled.cloned();
                let replaced: Vec<&Earlier> = replaced.chain(cancelled).collect();
                // Successes in an earlier deployment of the contracts are unknown to this registry, so they are
                // passed on.
                let counted = replaced.last().map_or(found.before, |old| options(&old.workflow.args).earlier);
                if counted != Successes::default() && replaced.is_empty() {
                    parts
                        .push(format!("continue the count after {} successes in an earlier deployment", counted.count));
                }
                let workflow = self.publication(inputs, continued(replaced.into_iter()), counted).await?;
                self.publishes = Some(workflow.clone());
                let publish = WorkflowRegistry::publishCall { workflow };
                calls.push(call_to(contracts.registry, publish.abi_encode()));
                parts.push("publish the workflow".into());
            }
        }
        if calls.is_empty() {
            return Ok(());
        }
        let what = format!("have the account {}", parts.join(", "));
        let data = operation::call_data(&calls);
        // The registry accepts a workflow only if it has the code. Until then the gas can only be estimated.
        let gas = if found.code {
            operation::estimate(rpc, contracts, self.wanted.account, &data)
                .await
                .map_err(|error| would_fail(&what, error, known))?
        } else {
            gas::operation(self.storage, data.len())
        };
        self.steps.push(Step::Operation { what, calls, gas });
        Ok(())
    }

    /// The workflow with everything that it inherits from the versions in `replaces`.
    async fn publication(
        &mut self,
        inputs: Inputs<'_>,
        replaces: Vec<WorkflowId>,
        counted: Successes,
    ) -> anyhow::Result<WorkflowRegistry::Workflow> {
        let Inputs { network, manifest, known, .. } = inputs;
        let unlisted = replaces.get(MAX_REPLACES).copied();
        let args =
            publication::published_args(manifest, Beside { replaces, counted, named: network.is_in_second_edition() })?;
        let mut options = options(args.as_bytes());
        if let Some(id) = unlisted {
            let Successes { count, last } = succession::successes_until(network, id, known).await?;
            options.earlier = Successes {
                count: count.max(options.earlier.count),
                last: last.max(options.earlier.last).max(counted.last),
            };
        }
        if let Some(old) = self.replaced.last() {
            let (takeover, warning) = succession::takeover(network, old, &self.wanted.workflow, known).await?;
            options.takes_over = takeover;
            self.warnings.extend(warning);
        }
        let args = options.write(&args).filter(|args| args.len() <= publication::MAX_ARGS);
        let args = args.context("`args` leave no room for the references to earlier versions: shorten them")?;
        Ok(WorkflowRegistry::Workflow { args: args.into_bytes().into(), ..self.wanted.workflow.clone() })
    }

    /// The requested deposit, unless an earlier run of this command has made it.
    async fn deposit(&mut self, Inputs { network, options, .. }: Inputs<'_>) -> anyhow::Result<Option<Intent>> {
        let Some(amount) = options.deposit.filter(|amount| !amount.0.is_zero()) else { return Ok(None) };
        let intent =
            repeated::deposit(network.contracts.entry_point, self.wanted.account, amount, self.wanted.session_key);
        if !options.again
            && let Some(hash) = repeated::earlier_deposit(network, self.wanted.account, &intent).await?
        {
            self.already.push(format!("the deposit of {amount}, from transaction {hash}; `--again` makes another one"));
            return Ok(None);
        }
        Ok(Some(intent))
    }

    /// Checks that the account can pay for its operation.
    async fn pay(&mut self, inputs: Inputs<'_>) -> anyhow::Result<()> {
        let Inputs { found, payer, .. } = inputs;
        let deposit = self.deposit(inputs).await?;
        let needed = self.steps.iter().find_map(|step| match step {
            Step::Operation { calls, gas, .. } if self.sends_operation => {
                Some(operation::prefund(self.storage, *gas, &operation::call_data(calls), payer.fees()))
            }
            Step::Operation { .. } | Step::Transaction { .. } => None,
        });
        let given = deposit.as_ref().map_or(U256::ZERO, |intent| intent.value);
        let has = found.deposit.saturating_add(found.balance);
        if let Some(needed) = needed.filter(|needed| has.saturating_add(given) < *needed) {
            // Without a key, and if the account does not expose its owner, the address is the account's own.
            let from = Some(payer.address()).filter(|address| *address != self.wanted.account);
            bail!(
                "account {} pays the gas of its operation, at most {}; it has {} and a deposit of {} at the EntryPoint. \
                 `--deposit \"{}\"` deposits from {}",
                self.wanted.account,
                Amount(needed),
                Amount(found.balance),
                Amount(found.deposit),
                Amount(round_up(needed - has)),
                from.map_or_else(|| "the owner's own address".to_owned(), |address| address.to_string())
            );
        }
        if let Some(intent) = deposit {
            self.value = given;
            self.steps.insert(0, Step::Transaction { intent, gas: gas::deposit(self.storage) });
        }
        Ok(())
    }

    /// Maximum wei that the sender needs. It gets the gas of the account's operation back.
    #[must_use]
    pub(crate) fn cost(&self) -> U256 {
        let gas = self.steps.iter().map(|step| match step {
            Step::Transaction { gas, .. } => *gas,
            Step::Operation { .. } if !self.sends_operation => 0,
            Step::Operation { calls, gas, .. } => {
                operation::submission_gas(self.storage, *gas, &operation::call_data(calls))
            }
        });
        self.price(gas.fold(0, u64::saturating_add)).saturating_add(self.value)
    }

    /// Maximum wei that the owner pays in the end: for its own transactions, and the deposit.
    #[must_use]
    pub(crate) fn owner_pays(&self) -> U256 {
        let gas = self.steps.iter().map(|step| match step {
            Step::Transaction { gas, .. } => *gas,
            Step::Operation { .. } => 0,
        });
        self.price(gas.fold(0, u64::saturating_add)).saturating_add(self.value)
    }

    /// Maximum wei that the account pays for its operation.
    #[must_use]
    pub(crate) fn account_pays(&self) -> U256 {
        let costs = self.steps.iter().map(|step| match step {
            Step::Transaction { .. } => U256::ZERO,
            Step::Operation { .. } if !self.sends_operation => U256::ZERO,
            Step::Operation { calls, gas, .. } => {
                operation::prefund(self.storage, *gas, &operation::call_data(calls), self.fees)
            }
        });
        costs.fold(U256::ZERO, U256::saturating_add)
    }

    fn price(&self, gas: u64) -> U256 {
        U256::from(gas).saturating_mul(U256::from(self.fees.max))
    }

    /// Checks whether a balance is enough.
    ///
    /// # Errors
    /// When it is not.
    pub(crate) fn affordable(&self, balance: U256) -> anyhow::Result<()> {
        let cost = self.cost();
        if cost > balance {
            bail!(
                "the sender has {}, and needs at most {} to send this: give it the difference",
                Amount(balance),
                Amount(cost)
            );
        }
        Ok(())
    }
}

/// Explains an endpoint's refusal to estimate gas.
pub(crate) fn would_fail(what: &str, error: RpcError, known: &Decoder) -> anyhow::Error {
    match error {
        RpcError::Reverted(data) => anyhow::anyhow!("{what}: it would revert: {}", known.revert(&data)),
        error => anyhow::Error::new(error).context(format!("{what}: the endpoint does not estimate it")),
    }
}

fn call_to(to: Address, data: Vec<u8>) -> Call {
    Call { to: to.into(), value: [0; 32], data }
}

/// Rounds up to two digits, so that the amount is easy to read and type.
fn round_up(wei: U256) -> U256 {
    let digits = wei.to_string().len();
    let grain = U256::from(10).pow(U256::from(digits.saturating_sub(2)));
    wei.div_ceil(grain).saturating_mul(grain)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn earlier(id: u64, args: &str) -> Earlier {
        let workflow = WorkflowRegistry::Workflow {
            account: Address::ZERO,
            codeHash: B256::ZERO,
            sessionKey: Address::ZERO,
            triggers: Vec::new(),
            args: args.as_bytes().to_vec().into(),
            validAfter: Uint::ZERO,
            validUntil: Uint::ZERO,
        };
        Earlier { id, workflow }
    }

    #[test]
    fn an_edit_continues_the_replaced_versions() {
        let old = [earlier(4, r#"{"$ditto":{"replaces":[2,1]}}"#), earlier(7, r#"{"$ditto":{"replaces":[4,3]}}"#)];
        assert_eq!(continued(old.iter()), [7, 4, 3, 2, 1]);
        assert!(continued([].iter()).is_empty());
    }

    #[test]
    fn an_identical_workflow_is_published_once_regardless_of_its_history() {
        let wanted = |args| earlier(0, args).workflow;
        let of = |args| earlier(9, args).workflow;
        assert!(is_same(&of(r#"{"a":1}"#), &wanted(r#"{"a":1}"#)));
        assert!(is_same(&of(r#"{"$ditto":{"late_hours":24,"replaces":[4]},"a":1}"#), &wanted(r#"{"a":1}"#)));
        assert!(
            is_same(&of(r#"{"$ditto":{"earlier":{"count":3,"last":9}}}"#), &wanted("{}")),
            "the counts of an earlier deployment do not matter"
        );
        let text = r#"{"$ditto":{"earlier":{"count":3,"last":9},"late_hours":24}}"#;
        assert!(
            is_same(&of(text), &wanted(text)) && !is_same(&of("{}"), &wanted(text)),
            "a count in the manifest matters"
        );
        assert!(!is_same(&of(r#"{"$ditto":{"late_hours":24,"overlap":true}}"#), &wanted("{}")));
        assert!(!is_same(&of(r#"{"a":2}"#), &wanted(r#"{"a":1}"#)));
    }

    #[test]
    fn amounts_are_rounded_up_to_two_digits() {
        let rounded = |wei: u64| round_up(U256::from(wei)).to_string();
        assert_eq!([0, 7, 99, 101, 12_345].map(rounded), ["0", "7", "99", "110", "13000"]);
    }
}
