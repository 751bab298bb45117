//! Converts the manifest into the bytes that are published.

use std::collections::BTreeSet;

use alloy::primitives::{Address, FixedBytes};
use alloy::sol_types::SolValue;
use ditto_protocol::paymaster::{MAX_PAYMASTER_DATA, Paymaster};
use ditto_protocol::task::WorkflowId;
use ditto_workflow::policy::{PER_FOLLOWER, Policy, Rule, rule_of_paymaster};
use ditto_workflow::registry::crossing::CrossingOption;
use ditto_workflow::registry::options;
use ditto_workflow::registry::triggers::{
    EventFilter, KIND_INTERVAL, KIND_LIMIT, MAX_TRIGGERS, PublishedTrigger, Trigger,
};

use crate::model::declared::call_with_account;
use crate::model::document::{self, MILLISECONDS, TriggerKind};
use crate::model::manifest::{AllowTable, Manifest, ManifestError, OnFailure, TriggerTable, selector};
use crate::model::{calendar, crossing, limits, schedule, urgency};

/// The registry's limit on a policy, in bytes.
pub(crate) const MAX_POLICY: usize = 24 * 1024;
/// The registry's limit on the arguments, in bytes.
pub(crate) const MAX_ARGS: usize = 8 * 1024;

/// The published triggers, the limits last. Operators must be able to read each of them.
///
/// # Errors
/// Names the trigger.
pub(crate) fn triggers(manifest: &Manifest) -> Result<Vec<PublishedTrigger>, ManifestError> {
    if manifest.triggers.is_empty() {
        let problem = "there is none, so it would never run: add a `triggers` entry with `cron` or `every`";
        return Err(ManifestError::new("triggers", problem));
    }
    let mut published = Vec::with_capacity(manifest.triggers.len() + 1);
    for (index, table) in manifest.triggers.iter().enumerate() {
        let trigger = trigger(index, table, manifest.account.unwrap_or_default())?;
        check_chain_is_listed(index, &trigger, manifest)?;
        published.push(trigger);
    }
    let count = manifest.count.unwrap_or(0);
    let interval = manifest.interval.unwrap_or(0);
    if count != 0 || interval != 0 {
        published.push(PublishedTrigger { kind: KIND_LIMIT, data: (count, interval).abi_encode() });
    }
    if published.len() > MAX_TRIGGERS {
        let problem =
            format!("with `count` and `interval` they come to {}, the registry takes {MAX_TRIGGERS}", published.len());
        return Err(ManifestError::new("triggers", problem));
    }
    Trigger::parse_all(published.iter().map(|trigger| (trigger.kind, trigger.data.as_slice())))
        .map_err(|error| ManifestError::new("triggers", error.to_string()))?;
    match schedule::never_together(published.iter().map(|one| (one.kind, one.data.as_slice()))) {
        Some(problem) => Err(ManifestError::new("triggers", problem)),
        None => Ok(published),
    }
}

/// Checks that the manifest contains the chain that a trigger reads, because a mistyped chain id would never be
/// due.
fn check_chain_is_listed(index: usize, published: &PublishedTrigger, manifest: &Manifest) -> Result<(), ManifestError> {
    let (kind, chain) = match Trigger::parse(published.kind, &published.data) {
        Ok(Trigger::Event(event)) => ("event", event.chain_id),
        Ok(Trigger::Condition(condition)) => ("onchain", condition.chain_id),
        _ => return Ok(()),
    };
    if manifest.chain_ids().contains(&chain) {
        return Ok(());
    }
    let problem = format!(
        "there is no table [chains.{chain}], so chain {chain} is assumed to be a mistake: add the table, with `rpc`, if the network's \
         operators read that chain"
    );
    Err(ManifestError::new(format!("triggers[{index}].{kind}.chainId"), problem))
}

fn trigger(index: usize, table: &TriggerTable, account: Address) -> Result<PublishedTrigger, ManifestError> {
    let wrong = |problem: String| ManifestError::new(format!("triggers[{index}]"), problem);
    let from_params = |kind: TriggerKind, name: &str, params: &serde_json::Value| {
        let path = format!("triggers[{index}].{name}");
        document::single_trigger(kind, params, &path).map_err(|error| ManifestError::new(error.path, error.problem))
    };
    if table.time_zone.is_some() && table.cron.is_none() {
        return Err(wrong("only a schedule has a `time_zone`: move it next to `cron`".into()));
    }
    match table {
        TriggerTable { published: Some(published), .. } => Ok(published.clone()),
        // Operators look for a new value in every slot. The options name the feed.
        TriggerTable { feed: Some(_), cron: None, every: None, phase: None, event: None, onchain: None, .. } => {
            Ok(PublishedTrigger { kind: KIND_INTERVAL, data: (1u64, 0u64).abi_encode() })
        }
        TriggerTable { feed: Some(_), .. } => Err(wrong("`feed` needs a `triggers` entry of its own".into())),
        TriggerTable { cron: Some(schedule), every: None, phase: None, event: None, onchain: None, .. } => {
            calendar::trigger(schedule, table.time_zone.as_deref())
                .map_err(|(key, problem)| ManifestError::new(format!("triggers[{index}].{key}"), problem))
        }
        TriggerTable { cron: None, every: Some(0), event: None, onchain: None, .. } => Err(ManifestError::new(
            format!("triggers[{index}].every"),
            "`every` is 0, and no slot comes after 0 slots: write `every = 1` for each slot, and `count = 1` at the top of the file \
             for what happens once",
        )),
        TriggerTable { cron: None, every: Some(every), phase, event: None, onchain: None, .. } => {
            let data = (*every, phase.unwrap_or(0)).abi_encode();
            Trigger::parse(KIND_INTERVAL, &data)
                .map_err(|error| ManifestError::new(format!("triggers[{index}].phase"), error.to_string()))?;
            Ok(PublishedTrigger { kind: KIND_INTERVAL, data })
        }
        TriggerTable { cron: None, every: None, phase: None, event: Some(params), onchain: None, .. } => {
            from_params(TriggerKind::Event, "event", params)
        }
        TriggerTable { cron: None, every: None, phase: None, event: None, onchain: Some(params), .. } => {
            from_params(TriggerKind::Onchain, "onchain", &call_with_account(params, account))
        }
        _ => {
            Err(wrong("write one of `cron`, `every` (with `phase`, if you like), `feed`, `event` and `onchain`".into()))
        }
    }
}

/// The published policy. A workflow that follows a curator may leave the allowed calls to the curator's policy.
///
/// # Errors
/// Names the rule.
pub(crate) fn policy(manifest: &Manifest) -> Result<Policy, ManifestError> {
    let table = &manifest.policy;
    let allowed = manifest.allowed();
    if allowed.is_empty() && manifest.follow.is_none() {
        let problem = "nothing is allowed, so every run would be refused: add a `policy.allow` entry";
        return Err(ManifestError::new("policy.allow", problem));
    }
    let mut rules: Vec<Rule> = Vec::with_capacity(table.allow.len());
    for (index, allow) in allowed.iter().enumerate() {
        let key = format!("policy.allow[{index}]");
        let selector = selector(allow).map_err(|problem| ManifestError::new(format!("{key}.call"), problem))?;
        if allow.call.is_some() && selector == FixedBytes::ZERO {
            let problem =
                "its selector is 0x00000000, which stands for a plain transfer: no policy can allow the function";
            return Err(ManifestError::new(format!("{key}.call"), problem));
        }
        if let Some(privileged) = privileged(manifest).into_iter().find(|address| *address == allow.target) {
            let problem = format!("{privileged} decides who may act for the account, so operators never call it");
            return Err(ManifestError::new(format!("{key}.target"), problem));
        }
        if allow.max_value > table.max_value {
            let problem = format!(
                "{} is more than `policy.max_value` ({}), which caps the whole operation",
                allow.max_value, table.max_value
            );
            return Err(ManifestError::new(format!("{key}.max_value"), problem));
        }
        // Operators do not look at arguments, which only the chain's limits tell apart.
        match rules.iter_mut().find(|rule| rule.target == allow.target && rule.selector == selector) {
            Some(rule) => rule.maxValue = rule.maxValue.max(allow.max_value.0),
            None => rules.push(Rule { target: allow.target, selector, maxValue: allow.max_value.0 }),
        }
    }
    if let Some(paymaster) = &manifest.paymaster {
        if Paymaster::decode(&paymaster.encode()).is_none() {
            let problem = format!("write the contract's address, and at most {MAX_PAYMASTER_DATA} bytes of data");
            return Err(ManifestError::new("paymaster", problem));
        }
        let named = rule_of_paymaster(paymaster.address);
        if !rules.contains(&named) {
            rules.push(named);
        }
    }
    if table.max_call_gas == 0 {
        return Err(ManifestError::new("policy.max_call_gas", "every call needs gas"));
    }
    let max_fee = u128::try_from(table.max_fee_per_gas.0).ok().filter(|fee| *fee > 0);
    let max_fee = max_fee.ok_or_else(|| {
        ManifestError::new(
            "policy.max_fee_per_gas",
            "write the highest gas price at which a run is worth its cost, such as \"20 gwei\"",
        )
    })?;
    let policy = Policy {
        rules,
        maxValuePerOp: table.max_value.0,
        maxCallGas: table.max_call_gas.into(),
        maxFeePerGas: max_fee,
    };
    limits::explicit(manifest)?;
    limits::check_distinct(manifest)?;
    let size = policy.abi_encode().len();
    if size > MAX_POLICY {
        let problem = format!("the policy has {size} bytes, the registry takes {MAX_POLICY}: allow fewer calls");
        return Err(ManifestError::new("policy.allow", problem));
    }
    Ok(policy)
}

/// The policy that a curator announces.
///
/// # Errors
/// As [`policy`].
pub(crate) fn curated_policy(manifest: &Manifest) -> Result<Policy, ManifestError> {
    let mut policy = policy(manifest)?;
    let mut functions = Vec::new();
    for allow in manifest.policy.allow.iter().filter(|allow| allow.per_follower) {
        let function = selector(allow);
        if functions.contains(&function) {
            let problem =
                "two entries with `per_follower` allow the same function: one serves all of a follower's contracts";
            return Err(ManifestError::new("policy.allow", problem));
        }
        let is_named = |rule: &&mut Rule| rule.target == allow.target && function == Ok(rule.selector);
        for rule in policy.rules.iter_mut().filter(is_named) {
            rule.target = PER_FOLLOWER;
        }
        functions.push(function);
    }
    Ok(policy)
}

/// The policy as far as it is written. A run without rules, or without a fee cap, reports what it needs.
///
/// # Errors
/// As [`policy`], for the parts that are written and wrong.
pub(crate) fn policy_so_far(manifest: &Manifest) -> Result<Policy, ManifestError> {
    let table = &manifest.policy;
    if table.allow.is_empty() || table.max_fee_per_gas.0.is_zero() {
        let rule = |allow: &AllowTable| {
            Some(Rule { target: allow.target, selector: selector(allow).ok()?, maxValue: allow.max_value.0 })
        };
        return Ok(Policy {
            rules: manifest.allowed().iter().filter_map(rule).collect(),
            maxValuePerOp: table.max_value.0,
            maxCallGas: table.max_call_gas.into(),
            maxFeePerGas: u128::try_from(table.max_fee_per_gas.0).unwrap_or(u128::MAX),
        });
    }
    policy(manifest)
}

/// The policy that operators would apply, as far as it is written. For a follower, that is the curator's within its own.
pub(crate) fn policy_in_force(manifest: &Manifest) -> Result<Policy, ManifestError> {
    match &manifest.followed_policy {
        Some(followed) => Ok(followed.in_force()),
        None => policy_so_far(manifest),
    }
}

/// Addresses that decide who may act for the account. Zero is one of them, because accounts interpret it as
/// themselves.
#[must_use]
pub(crate) fn privileged(manifest: &Manifest) -> Vec<Address> {
    let contracts = manifest.contracts();
    let ditto_contracts =
        contracts.map(|contracts| [contracts.entry_point, contracts.validator_module, contracts.hook]);
    std::iter::once(Address::ZERO).chain(manifest.account).chain(ditto_contracts.into_iter().flatten()).collect()
}

/// The arguments as a script receives them.
///
/// # Errors
/// When the registry would refuse them.
pub(crate) fn args(manifest: &Manifest) -> Result<String, ManifestError> {
    if manifest.args.contains_key(options::KEY) {
        let problem = "this key is the operators': `overlap` and `late_hours` belong at the top of the file";
        return Err(ManifestError::new(format!("args.{}", options::KEY), problem));
    }
    check_args_size(manifest.args_json())
}

/// Checks a manifest's feeds, and returns those that are triggers.
pub(crate) fn feed_triggers(manifest: &Manifest) -> Result<BTreeSet<String>, ManifestError> {
    let names: BTreeSet<_> = manifest.triggers.iter().filter_map(|table| table.feed.clone()).collect();
    if let Some(name) = names.iter().find(|name| !manifest.feeds.contains_key(*name)) {
        let problem = format!("a trigger names this feed: declare it in a table [feeds.{name}]");
        return Err(ManifestError::new(format!("feeds.{name}"), problem));
    }
    let checked = ditto_workflow::feeds::check(&manifest.feeds, &names, manifest.overlap);
    checked.map(|()| names).map_err(|error| ManifestError::new("feeds", error.to_string()))
}

/// The option for the trigger that fires once for each crossing.
pub(crate) fn crossing_option(manifest: &Manifest) -> Result<Option<CrossingOption>, ManifestError> {
    if !manifest.triggers.iter().any(TriggerTable::is_crossing) {
        return Ok(None);
    }
    crossing::option(&manifest.triggers, &triggers(manifest)?)
}

/// Values of a publication that the manifest does not contain.
#[derive(Clone, Debug, Default)]
pub(crate) struct Beside {
    /// The earlier publications that it continues, newest first.
    pub replaces: Vec<WorkflowId>,
    /// Their successes in an earlier deployment. The manifest's `earlier` takes precedence.
    pub counted: options::Successes,
    /// Whether the options include the workflow's name. A publication has it, but versions are compared without it.
    pub named: bool,
}

/// The published arguments, including the options for operators.
///
/// # Errors
/// When the registry or the operators would refuse them.
pub(crate) fn published_args(manifest: &Manifest, beside: Beside) -> Result<String, ManifestError> {
    let Beside { mut replaces, counted, named } = beside;
    let args = args(manifest)?;
    replaces.truncate(options::MAX_REPLACES);
    let earlier = match manifest.earlier {
        Some(table) if table.count == 0 => {
            let problem = "`count` is 0: leave the line out where nothing was executed before";
            return Err(ManifestError::new("earlier", problem));
        }
        Some(table) if table.last.0 >= MILLISECONDS => return Err(milliseconds_error("earlier.last", table.last.0)),
        Some(table) => options::Successes { count: table.count, last: table.last.0 },
        None => counted,
    };
    if manifest.any_event && manifest.overlap {
        let problem = "`overlap` requires all events in one slot, so it excludes `any_event`: leave one of them out";
        return Err(ManifestError::new("any_event", problem));
    }
    let overlap = manifest.overlap;
    if let Some(hours) = manifest.late_hours
        && hours > options::MAX_LATE_HOURS
    {
        let problem = format!("{hours} hours; operators remember what is due for {} at most", options::MAX_LATE_HOURS);
        return Err(ManifestError::new("late_hours", problem));
    }
    let feed_triggers = feed_triggers(manifest)?;
    let state = manifest.state;
    let crossing = crossing_option(manifest)?;
    if overlap && (state || crossing.is_some()) {
        let problem = "with `state` or `once_per_crossing`, each run must see the result of the last one: remove it";
        return Err(ManifestError::new("overlap", problem));
    }
    if overlap && let Some(key) = manifest.waiting_key() {
        return Err(ManifestError::new(key, "triggers cannot wait with `overlap`: write 0, or remove `overlap`"));
    }
    let skip_failures = manifest.on_failure == OnFailure::Skip;
    if overlap && (skip_failures || manifest.payments.is_some()) {
        return Err(ManifestError::new(
            "overlap",
            "it cannot be combined with `on_failure` or `[payments]`: remove it",
        ));
    }
    let urgent = urgency::options(manifest)?;
    let without_name = options::Options {
        replaces,
        earlier,
        overlap,
        any_event: manifest.any_event,
        paymaster: manifest.paymaster.clone(),
        late_hours: manifest.late_hours.unwrap_or(urgent.late_hours),
        feeds: manifest.feeds.clone(),
        feed_triggers,
        state,
        crossing: crossing.map(Box::new),
        finality_seconds: manifest.finality_seconds,
        confirmation_seconds: manifest.confirmation_seconds,
        skip_failures,
        ..urgent
    };
    let with_name = options::Options { name: manifest.name.clone(), ..without_name.clone() };
    // Leaves the name out if there is no room for it.
    if named
        && let Some(written) = with_name.write(&args)
        && written.len() <= MAX_ARGS
    {
        return Ok(written);
    }
    let written = without_name.write(&args);
    check_args_size(
        written.ok_or_else(|| ManifestError::new("args", "they are not a JSON object, so no options can be added"))?,
    )
}

fn check_args_size(json: String) -> Result<String, ManifestError> {
    if json.len() > MAX_ARGS {
        let problem = format!("they have {} bytes as JSON, the registry takes {MAX_ARGS}", json.len());
        return Err(ManifestError::new("args", problem));
    }
    Ok(json)
}

fn milliseconds_error(key: &str, number: u64) -> ManifestError {
    ManifestError::new(key, format!("are these milliseconds? Unix seconds are asked for: {}", number / 1_000))
}

/// The time of validity: first and last second, zero if there is none.
///
/// # Errors
/// When it is empty, or so far in the future that it must be in milliseconds.
pub(crate) fn window(manifest: &Manifest) -> Result<(u64, u64), ManifestError> {
    let Validity { after, until } = Validity::of(manifest);
    for (key, seconds) in [("valid_after", after), ("valid_until", until)] {
        if seconds >= MILLISECONDS {
            return Err(milliseconds_error(key, seconds));
        }
    }
    if until != 0 && after > until {
        return Err(ManifestError::new("valid_until", "it lies before `valid_after`, so the workflow would never run"));
    }
    Ok((after, until))
}

/// The workflow's event triggers.
pub(crate) fn event_filters(manifest: &Manifest) -> impl Iterator<Item = EventFilter> {
    let published = triggers(manifest).unwrap_or_default();
    published.into_iter().filter_map(|one| match Trigger::parse(one.kind, &one.data) {
        Ok(Trigger::Event(event)) => Some(*event),
        _ => None,
    })
}

/// The first and last second in which a workflow is valid. Zero is unbounded.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Validity {
    pub after: u64,
    pub until: u64,
}

impl Validity {
    pub(crate) fn of(manifest: &Manifest) -> Self {
        Self { after: manifest.valid_after.map_or(0, |at| at.0), until: manifest.valid_until.map_or(0, |at| at.0) }
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use alloy::primitives::{U256, hex};
    use ditto_workflow::registry::triggers::KIND_CRON;

    use super::*;
    use crate::fixtures::{GOOD, load};

    #[test]
    fn a_policy_names_calls_and_transfers() {
        let policy = policy(&load(GOOD).unwrap()).unwrap();
        assert_eq!(policy.rules[0].selector, FixedBytes::ZERO);
        assert_eq!(policy.rules[0].maxValue, U256::from(100_000_000_000_000_000_u128));
        assert_eq!(policy.rules[1].selector, FixedBytes(hex!("a9059cbb")));
        assert_eq!(policy.maxFeePerGas, 100_000_000_000);
        assert_eq!(policy.maxCallGas, 500_000);
        assert_eq!(ditto_workflow::policy::read(&policy.abi_encode()).unwrap(), policy);
    }

    #[test]
    fn triggers_are_encoded_as_the_registry_takes_them() {
        let manifest = load(GOOD).unwrap();
        assert_eq!(triggers(&manifest).unwrap(), [PublishedTrigger { kind: KIND_CRON, data: b"0 * * * *".to_vec() }]);
        let monthly = load(&GOOD.replace("0 * * * *", "@monthly")).unwrap();
        assert_eq!(triggers(&monthly).unwrap()[0].data, b"0 0 1 * *");
        let manifest = load(&GOOD.replace("cron = \"0 * * * *\"", "every = 30\nphase = 4")).unwrap();
        let published = triggers(&manifest).unwrap();
        assert_eq!(published[0].data, (U256::from(30), U256::from(4)).abi_encode());
        let limited = GOOD.replace("target_chain = 31337", "target_chain = 31337\ncount = 5\ninterval = 60");
        let published = triggers(&load(&limited).unwrap()).unwrap();
        assert_eq!(published[1], PublishedTrigger { kind: KIND_LIMIT, data: (5_u64, 60_u64).abi_encode() });
        let event = r#"event = { signature = "Transfer(address indexed from, address indexed to, uint256 value)",
            contractAddress = "0x0000000000000000000000000000000000000002", chainId = 31337 }"#;
        let manifest = load(&GOOD.replace("cron = \"0 * * * *\"", &event.replace('\n', " "))).unwrap();
        assert_eq!(triggers(&manifest).unwrap()[0].kind, ditto_workflow::registry::triggers::KIND_EVENT);
        let elsewhere = load(&GOOD.replace("cron = \"0 * * * *\"", &event.replace('\n', " ").replace("31337", "10")));
        assert!(triggers(&elsewhere.unwrap()).unwrap_err().problem.contains("chain 10"));
    }

    const BELOW: &str = "onchain = { target = \"0x0000000000000000000000000000000000000002\", abi = \"f() returns (int256)\", \
                         args = [], chainId = 31337, onchainCondition = { condition = \"LESS_THAN\", value = -5 } }";

    fn with(top: &str, trigger: &str) -> Manifest {
        load(&format!("{top}\n{}", GOOD.replace("cron = \"0 * * * *\"", trigger))).unwrap()
    }

    #[test]
    fn a_condition_can_name_the_account() {
        let published = |owner: &str| {
            let condition = BELOW.replace("f()", "f(address)").replace("[]", &format!("['{owner}']"));
            let manifest = with("", &format!("{condition}\nrearm_at = -1"));
            (triggers(&manifest).unwrap()[0].data.clone(), published_args(&manifest, Beside::default()).unwrap())
        };
        assert_eq!(published("$account"), published("0x00000000000000000000000000000000000000aa"));
    }

    #[test]
    fn a_crossing_names_its_trigger_and_level() {
        let manifest = with("", &format!("every = 2\n[[triggers]]\n{BELOW}\nrearm_at = -1"));
        let options = options::Options::read(&published_args(&manifest, Beside::default()).unwrap()).unwrap();
        assert_eq!(options.crossing, Some(CrossingOption { trigger: 1, rearm_at: Some(U256::MAX.into()) }.into()));
        for (top, trigger, expected) in [
            ("", format!("{BELOW}\nrearm_at = -6"), "`triggers[0].rearm_at`: the condition still holds"),
            ("", format!("{BELOW}\nrearm_at = \"5%\""), "`triggers[0].rearm_at`"),
            ("", format!("{BELOW}\nrearm_at = 1\nonce_per_crossing = false"), "remove one"),
            ("", format!("{BELOW}\nrearm_at = 1\n[[triggers]]\n{BELOW}\nrearm_at = 1"), "only one"),
            ("", "every = 1\nonce_per_crossing = true".into(), "only an `onchain` trigger"),
            ("overlap = true", format!("{BELOW}\nonce_per_crossing = true"), "`overlap`"),
            ("overlap = true\nstate = true", "every = 1".into(), "`overlap`"),
        ] {
            let error = published_args(&with(top, &trigger), Beside::default()).unwrap_err().to_string();
            assert!(error.contains(expected), "{trigger}: {error}");
        }
    }

    #[test]
    fn options_are_added_to_the_arguments_only_if_set() {
        let manifest = load(GOOD).unwrap();
        assert_eq!(published_args(&manifest, Beside::default()).unwrap(), args(&manifest).unwrap());
        let request =
            load(&GOOD.replace("target_chain = 31337", "target_chain = 31337\noverlap = true\nlate_hours = 48"));
        let replaces = (1..40).rev().collect();
        let published = published_args(&request.unwrap(), Beside { replaces, ..Beside::default() }).unwrap();
        let read = options::Options::read(&published).unwrap();
        assert_eq!((read.overlap, read.late_hours), (true, 48));
        assert_eq!((read.replaces.len(), read.replaces[0]), (options::MAX_REPLACES, 39), "the newest ones are kept");
    }

    #[test]
    fn a_name_is_published_if_it_fits_and_is_hidden_from_scripts() {
        let named = |text: &str, named| {
            let args = published_args(&load(text).unwrap(), Beside { named, ..Beside::default() }).unwrap();
            options::Options::read(&args).unwrap().name
        };
        assert_eq!((named(GOOD, true).as_str(), named(GOOD, false).as_str()), ("top-up", ""));
        let full = GOOD.replace("amount = \"5\"", &format!("amount = \"{}\"", "5".repeat(MAX_ARGS - 20)));
        assert_eq!(named(&full, true), "");
    }

    #[test]
    fn counts_of_an_earlier_deployment_are_published() {
        let handed_on = options::Successes { count: 9, last: 5 };
        let published = |text: &str| {
            let args =
                published_args(&load(text).unwrap(), Beside { counted: handed_on, ..Beside::default() }).unwrap();
            options::Options::read(&args).unwrap().earlier
        };
        assert_eq!(published(GOOD), handed_on);
        let written = "target_chain = 31337\nearlier = { count = 3, last = 2026-12-01T09:00:00Z }";
        let message = published(&GOOD.replace("target_chain = 31337", written));
        assert_eq!(
            message,
            options::Successes { count: 3, last: 1_796_115_600 },
            "the value in the manifest takes precedence"
        );
    }

    #[test]
    fn a_workflow_that_would_never_run_is_rejected_with_the_fix() {
        for (from, to, key, fix) in [
            ("cron = \"0 * * * *\"", "cron = \"61 * * * *\"", "triggers[0].cron", "61"),
            ("cron = \"0 * * * *\"", "every = 0", "triggers[0].every", "`count = 1`"),
            ("cron = \"0 * * * *\"", "every = 3\nphase = 3", "triggers[0].phase", "everySlots > phase"),
            ("cron = \"0 * * * *\"", "cron = \"0 * * * *\"\nevery = 3", "triggers[0]", "one of"),
            ("[[triggers]]\n    cron = \"0 * * * *\"", "", "triggers", "a `triggers` entry"),
            ("transfer(address to,", "transfer(adress to,", "policy.allow[1].call", "transfer(address to"),
            ("\"transfer(address to, uint256 amount)\"", "\"0xa9059c\"", "policy.allow[1].call", "eight"),
            ("\"transfer(address to, uint256 amount)\"", "\"0x00000000\"", "policy.allow[1].call", "plain transfer"),
            ("000000000002\"", "0000000000aa\"", "policy.allow[1].target", "never call"),
            ("000000000002\"", "000000000000\"", "policy.allow[1].target", "never call"),
            ("max_fee_per_gas = \"100 gwei\"", "max_fee_per_gas = 0", "policy.max_fee_per_gas", "gwei"),
            (
                "max_value = \"0.1 ether\"\n    max_fee",
                "max_value = 1\n    max_fee",
                "policy.allow[0].max_value",
                "caps",
            ),
            ("valid_until = 2030-01-31T12:00:00Z", "valid_until = 1\nvalid_after = 2", "valid_until", "before"),
            ("2030-01-31T12:00:00Z", "1900000000000000", "valid_until", "milliseconds"),
            ("amount = \"5\"", "\"$ditto\" = 1", "args.$ditto", "operators"),
            ("name = \"top-up\"", "name = \"top-up\"\nlate_hours = 73", "late_hours", "72 at most"),
            ("name = \"top-up\"", "name = \"top-up\"\nany_event = true\noverlap = true", "any_event", "leave one"),
            ("name = \"top-up\"", "name = \"top-up\"\nearlier = { count = 0, last = 1 }", "earlier", "leave"),
            (
                "name = \"top-up\"",
                "name = \"top-up\"\nearlier = { count = 1, last = 1796115600000 }",
                "earlier.last",
                "milliseconds",
            ),
            ("amount = \"5\"", &format!("amount = \"{}\"", "5".repeat(9_000)), "args", "8192"),
        ] {
            let changed = GOOD.replace(from, to);
            assert_ne!(changed, GOOD, "{from}");
            let manifest = load(&changed).unwrap();
            let error = triggers(&manifest)
                .err()
                .or_else(|| policy(&manifest).err())
                .or_else(|| published_args(&manifest, Beside::default()).err())
                .or_else(|| window(&manifest).err())
                .unwrap_or_else(|| panic!("{to} passes"));
            assert_eq!(error.key, key, "{error}");
            assert!(error.problem.contains(fix), "{error}");
        }
    }
}
