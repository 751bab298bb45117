//! `workflow.toml`: the settings with which a workflow is published, and its author's access to the chains.

mod error;
#[cfg(test)]
mod examples;
mod followed;
pub(crate) mod periods;
mod policy;
pub(crate) mod shorthands;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use alloy::primitives::{Address, keccak256};
use alloy::sol_types::SolCall;
use chrono::DateTime;
use ditto_chain::bindings::registry::WorkflowRegistry::saveStateCall;
use ditto_chain::{ChainConfig, ContractsConfig};
use ditto_config::{ConfigError, Layers, Loaded};
use ditto_protocol::clock::SlotSchedule;
use ditto_protocol::paymaster::Paymaster;
use ditto_workflow::feeds::Source;
use ditto_workflow::registry::triggers::PublishedTrigger;
use ditto_workflow::state::Store;
use serde::{Deserialize, Serialize};

pub(crate) use self::error::{KeyError, ManifestError};
pub(crate) use self::followed::{Demand, FollowedPolicy, Refuser};
pub(crate) use self::policy::{AllowTable, BudgetTable, PolicyTable, function, selector, selector_of};
use crate::model::amount::Amount;
use crate::model::document::schema;
use crate::model::grant::{Grant, GrantTable};
use crate::model::payments::PaymentsTable;
use crate::system;

/// Variables with this prefix override the file. RPC URLs with passwords belong there.
const PREFIX: &str = "WORKFLOW_";
/// Stands for the workflow's account, in the arguments of steps and conditions, and in `where`.
pub(crate) const ACCOUNT: &str = "$account";

#[derive(Clone, Debug, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Manifest {
    /// The workflow's name, which is also part of the default session key.
    pub name: String,
    /// The TypeScript, relative to the file. Default: `workflow.ts`.
    #[serde(default)]
    pub code: Option<PathBuf>,
    /// Instead of TypeScript: the calls to make whenever the workflow is due, each `{ target, abi, args, value }`
    /// as in Ditto's workflow documents.
    #[serde(default)]
    #[schemars(schema_with = "schema::steps")]
    pub steps: Vec<serde_json::Value>,
    /// Instead of TypeScript: a CSV file with the payments to make whenever the workflow is due.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub payments: Option<PaymentsTable>,
    /// Whether to publish the TypeScript as written, or the compiled code.
    #[serde(default)]
    pub publish: Form,
    /// The smart account that the workflow acts for. Needed to publish.
    #[serde(default)]
    #[schemars(with = "Option<String>")]
    pub account: Option<Address>,
    /// Identifies the account's session. Default: derived from account and name.
    #[serde(default)]
    #[schemars(with = "Option<String>")]
    pub session_key: Option<Address>,
    /// The chain on which its calls are made.
    pub target_chain: u64,
    /// First time at which it may run: Unix seconds or `2026-01-31T12:00:00Z`. Default: immediately.
    #[serde(default)]
    pub valid_after: Option<Instant>,
    /// Last time at which it may run. Default: unlimited.
    #[serde(default)]
    pub valid_until: Option<Instant>,
    /// The triggers, which must all hold.
    #[serde(default)]
    pub triggers: Vec<TriggerTable>,
    /// For each trigger with `every`, in order: its seconds, if it was written as a duration.
    #[serde(skip)]
    pub every_seconds: Vec<Option<u64>>,
    /// Maximum number of executions. Default: unlimited.
    #[serde(default)]
    pub count: Option<u64>,
    /// Minimum seconds between two executions.
    #[serde(default)]
    pub interval: Option<u64>,
    /// Whether several of its operations may be in flight at once, and every missed time is made up for. Default:
    /// one after the other.
    #[serde(default)]
    pub overlap: bool,
    /// Whether one of the event triggers is enough. Default: all triggers must be due.
    #[serde(default)]
    pub any_event: bool,
    /// Its events and conditions count only in finalized blocks that are at least this many seconds old. Default:
    /// no wait on the target chain, and each other chain's time to finality. With 0, no trigger waits.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "finality")]
    pub finality_seconds: Option<u16>,
    /// Its events and conditions count only in blocks that are at least this many seconds old, finalized or not.
    /// With 0, no trigger waits, unless `finality_seconds` says so.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "finality")]
    pub confirmation_seconds: Option<u16>,
    /// Whether runs can save a value that later runs read as `ctx.state`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub state: bool,
    /// For how many hours a missed run is still made. Default: 24.
    #[serde(default)]
    pub late_hours: Option<u64>,
    /// Whether an item or event whose calls fail is skipped, or makes the run wait. Default: `wait`.
    #[serde(default, skip_serializing_if = "is_default")]
    pub on_failure: OnFailure,
    /// Only for a network whose validator module is from 1.0.0-rc.3 or earlier, where a revert spends the daily budget too:
    /// how many attempts at each run a derived budget allows there. Default: 5. On a later module, it lowers a payroll's
    /// written `per_day` of exactly that many totals to one, so lower that `per_day` before you remove this key.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "attempts")]
    pub attempts: Option<std::num::NonZero<u8>>,
    /// The tip for each unit of gas, such as `3 gwei`. Every run of a new publication pays it. Default: the network's.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tip: Option<Amount>,
    /// Gas for the calls beyond the usual margin, within `policy.max_call_gas`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub spare_call_gas: Option<u64>,
    /// What follows five reverts in a row. `pause` needs `policy.max_fees_per_day`. Default: `suspend`.
    #[serde(default, skip_serializing_if = "is_default")]
    pub after_reverts: AfterReverts,
    /// Lets events that a run leaves at `per_run` or `max_value` begin the next run. Needs `interval`, or `per_day` in every budget.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub drain_events: bool,
    /// Successes in an earlier deployment of the contracts, which count for `count` and `interval`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub earlier: Option<EarlierTable>,
    /// The value of `ctx.args`.
    #[serde(default)]
    pub args: serde_json::Map<String, serde_json::Value>,
    /// Its sources of signed values from outside the chain, by name.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub feeds: BTreeMap<String, Source>,
    /// The workflow's permissions. Needed to publish; `run` reports the required rules.
    #[serde(default)]
    pub policy: PolicyTable,
    /// The curator whose code and policy it follows, instead of code of its own.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub follow: Option<FollowTable>,
    /// A follower's two policies, once the curator's has been read from the chain.
    #[serde(skip)]
    pub followed_policy: Option<FollowedPolicy>,
    /// The contract that pays for the operations' gas. Default: the account pays.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub paymaster: Option<Paymaster>,
    /// A wallet's permission (ERC-7715), from which each run takes its funds. Default: the account has them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub grant: Option<GrantTable>,
    /// The network's slots, which determine `ctx.slot` and the meaning of `--slot`.
    #[serde(default)]
    pub network: Option<SlotSchedule>,
    /// The first block that can hold a publication, on the target chain.
    #[serde(default)]
    pub registry_first_block: u64,
    /// The endpoints of the chains that it reads or acts on, by chain id. They are not published.
    #[serde(default)]
    pub chains: BTreeMap<u64, ChainConfig>,
}

/// Whether an item or event whose calls fail is skipped, or makes the run wait.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum OnFailure {
    /// The run waits until the calls succeed.
    #[default]
    Wait,
    /// The run continues without it.
    Skip,
}

/// What follows five reverts in a row.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum AfterReverts {
    /// The workflow stops until it is published again.
    #[default]
    Suspend,
    /// The workflow pauses, twice as long after each further revert.
    Pause,
}

/// The `earlier` table: successes that the registry does not know.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct EarlierTable {
    /// Number of successes.
    pub count: u64,
    /// Time of the last one.
    pub last: Instant,
}

/// The `[follow]` table.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct FollowTable {
    /// The address that announces versions.
    #[schemars(with = "String")]
    pub curator: Address,
    /// The name under which the versions are announced.
    pub name: String,
    /// Seconds between an announcement and the time from which the account runs the new version. The owner can leave
    /// until then.
    pub notice: u64,
    /// The version that the account runs at once, without waiting. Default: the newest one when the account begins to
    /// follow, and afterwards the one that it runs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub version: Option<u64>,
}

/// The form in which code is published.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Form {
    /// The TypeScript: everybody can read what runs, and errors show the author's lines.
    #[default]
    Source,
    /// The compiled JavaScript, without types and comments: smaller, and so cheaper to publish.
    Compiled,
}

/// A `[[triggers]]` table: exactly one kind.
#[derive(Clone, Debug, Default, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct TriggerTable {
    /// Cron schedule with five fields.
    pub cron: Option<String>,
    /// Only with `cron`: an IANA name such as `Europe/Berlin`, optionally with `=` and newer rules as a POSIX `TZ` string.
    /// Default: UTC.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub time_zone: Option<String>,
    /// The time between two runs: a duration such as `"90s"`, `"5m"`, `"2h"` or `"7d"`, which is rounded up to whole slots,
    /// or a number of slots.
    #[schemars(extend("type" = ["integer", "string"], "pattern" = "^[0-9]+ *[a-z]+$"))]
    pub every: Option<u64>,
    /// Only with `every` as a number of slots: runs in the slots whose number has this remainder.
    pub phase: Option<u64>,
    /// The name of a feed that must have a new value.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub feed: Option<String>,
    /// A log of a contract: `signature`, `contractAddress`, `chainId`, `filter`.
    #[schemars(schema_with = "schema::event")]
    pub event: Option<serde_json::Value>,
    /// A condition on the result of a view function: `target`, `abi`, `args`, `chainId`, `result`,
    /// `onchainCondition`.
    #[schemars(schema_with = "schema::condition")]
    pub onchain: Option<serde_json::Value>,
    /// Only with `onchain`: after a success, the condition must become false before it fires again.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub once_per_crossing: Option<bool>,
    /// The value that the result must reach before it fires again. Implies `once_per_crossing`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rearm_at: Option<serde_json::Value>,
    /// The triggers from the registry, which replace the ones above. Only manifests that are created from a published
    /// workflow have them.
    #[serde(skip)]
    pub published: Option<PublishedTrigger>,
}

/// A point in time, in Unix seconds; written as a number or as RFC 3339.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, schemars::JsonSchema)]
#[serde(transparent)]
#[schemars(!transparent, with = "String", inline, extend("type" = ["string", "integer"]))]
pub struct Instant(pub u64);

impl<'de> Deserialize<'de> for Instant {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        use serde::de::Error;
        #[derive(Deserialize)]
        #[serde(untagged, expecting = "Unix seconds, or a time such as 2026-01-31T12:00:00Z")]
        enum Written {
            Seconds(u64),
            Text(String),
        }
        let text = match Written::deserialize(deserializer)? {
            Written::Seconds(seconds) => return Ok(Self(seconds)),
            Written::Text(text) => text,
        };
        let wrong = || D::Error::custom(format!("{text:?} is not a time such as 2026-01-31T12:00:00Z"));
        let parsed = DateTime::parse_from_rfc3339(&text).map_err(|_| wrong())?;
        u64::try_from(parsed.timestamp()).map(Self).map_err(|_| wrong())
    }
}

impl TriggerTable {
    /// Whether it fires once for each crossing.
    pub(crate) fn is_crossing(&self) -> bool {
        self.once_per_crossing == Some(true) || self.rearm_at.is_some()
    }
}

impl Manifest {
    /// Where its state is stored, if it has any and the contracts are known.
    pub(crate) fn store(&self) -> Option<Store> {
        let registry = self.contracts()?.registry;
        let session_key = self.session_key(self.account.unwrap_or_default());
        self.state.then_some(Store { registry, session_key })
    }

    /// The calls that the author allows, with the account in the place of `"$account"`.
    pub(crate) fn allowed_by_author(&self) -> Vec<AllowTable> {
        let mut allowed = self.policy.allow.clone();
        for bound in allowed.iter_mut().flat_map(|allow| allow.bounds.values_mut()) {
            insert_account(bound, self.account.unwrap_or_default());
        }
        allowed
    }

    /// The allowed calls: the author's, and the one that saves this workflow's state. A follower without calls of its
    /// own leaves that one to its curator, too.
    pub fn allowed(&self) -> Vec<AllowTable> {
        let mut allowed = self.allowed_by_author();
        let leaves_calls_to_curator = self.follow.is_some() && allowed.is_empty();
        if let Some(store) = self.store()
            && !leaves_calls_to_curator
        {
            // A policy that was read from the chain has it already, by its selector.
            let selector = Some(alloy::hex::encode_prefixed(saveStateCall::SELECTOR));
            allowed.retain(|allow| allow.target != store.registry || allow.call != selector);
            let mut save = AllowTable::new(store.registry, "saveState(address sessionKey, bytes state)");
            save.bounds.insert("sessionKey".to_owned(), store.session_key.to_string().into());
            allowed.push(save);
        }
        allowed
    }

    /// Its wallet's permission, if it has a valid one.
    pub fn granted(&self) -> Option<Grant> {
        Grant::read(&self.grant.as_ref()?.context).ok()
    }

    /// Path of the TypeScript, relative to the file.
    #[must_use]
    pub fn code(&self) -> &Path {
        self.code.as_deref().unwrap_or(Path::new("workflow.ts"))
    }

    /// Reads the file at `path`, overridden by variables `WORKFLOW_…`, overridden by `overrides` (dotted key and
    /// value).
    ///
    /// # Errors
    /// Names the key, its source and the fix.
    pub fn load(path: &Path, overrides: &[(String, String)]) -> Result<Loaded<Self>, ConfigError> {
        let mut layers = Self::layers(path, overrides)?;
        let values = layers.values_mut();
        let durations = shorthands::expand(values).and_then(|()| periods::take(values));
        let durations = durations.map_err(|error| layers.refuse(&error.key, error.problem))?;
        let mut loaded: Loaded<Self> = layers.load()?;
        loaded.value.every_seconds = durations;
        loaded.value.set_network(loaded.value.network);
        Ok(loaded)
    }

    /// The sources that [`Self::load`] reads.
    pub fn layers(path: &Path, overrides: &[(String, String)]) -> Result<Layers, ConfigError> {
        let mut layers = system::layers(path)?;
        layers.overrides(overrides)?;
        layers.environment(PREFIX, system::variables())?;
        Ok(layers)
    }

    /// Ditto's contracts on the target chain, if they are set.
    #[must_use]
    pub fn contracts(&self) -> Option<ContractsConfig> {
        self.chains.get(&self.target_chain).and_then(|chain| chain.contracts)
    }

    /// The chains that a run may read. The target chain is always included.
    #[must_use]
    pub fn chain_ids(&self) -> BTreeSet<u64> {
        self.chains.keys().copied().chain([self.target_chain]).collect()
    }

    /// The session's identifier: the configured one, or one derived from the account and the workflow's name, so
    /// that publishing again finds the same session. No private key exists for it, and nothing is signed with it.
    #[must_use]
    pub fn session_key(&self, account: Address) -> Address {
        self.session_key.unwrap_or_else(|| session_of(account, &self.name))
    }

    /// Its `count`, unless that is missing or zero, which both mean no limit.
    pub(crate) fn limiting_count(&self) -> Option<u64> {
        self.count.filter(|count| *count > 0)
    }

    /// The key that makes its triggers wait for older blocks, if it has one.
    pub(crate) fn waiting_key(&self) -> Option<&'static str> {
        if self.finality_seconds > Some(0) {
            Some("finality_seconds")
        } else if self.confirmation_seconds > Some(0) {
            Some("confirmation_seconds")
        } else {
            None
        }
    }

    /// The arguments as JSON, for publishing.
    #[must_use]
    pub fn args_json(&self) -> String {
        serde_json::Value::Object(self.args.clone()).to_string()
    }
}

/// The identifier of an account's session for the workflow with this name, unless its manifest sets another one.
#[must_use]
pub(crate) fn session_of(account: Address, name: &str) -> Address {
    let named = [b"ditto workflow session".as_slice(), account.as_slice(), name.as_bytes()].concat();
    Address::from_slice(&keccak256(named)[12..])
}

/// Replaces the placeholder in a value of `where`.
fn insert_account(bound: &mut serde_json::Value, account: Address) {
    use serde_json::Value;
    match bound {
        Value::String(text) if text == ACCOUNT => *text = account.to_string(),
        Value::Array(values) => {
            for value in values {
                insert_account(value, account);
            }
        }
        Value::Object(fields) => {
            for value in fields.values_mut() {
                insert_account(value, account);
            }
        }
        _ => {}
    }
}

fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

fn finality<'de, D: serde::Deserializer<'de>>(value: D) -> Result<Option<u16>, D::Error> {
    Deserialize::deserialize(value).map_err(|_| serde::de::Error::custom("write 0 to 65535 seconds, or leave it out"))
}

fn attempts<'de, D: serde::Deserializer<'de>>(value: D) -> Result<Option<std::num::NonZero<u8>>, D::Error> {
    Deserialize::deserialize(value).map_err(|_| serde::de::Error::custom("write 1 to 255, or leave it out"))
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;
    use crate::fixtures::{GOOD, load};

    #[test]
    fn a_manifest_is_read() {
        let manifest = load(GOOD).unwrap();
        assert_eq!(manifest.code(), Path::new("workflow.ts"));
        assert_eq!(manifest.valid_until, Some(Instant(1_896_091_200)));
        assert_eq!(manifest.args_json(), r#"{"amount":"5"}"#);
        let account = manifest.account.unwrap();
        let mut renamed = manifest.clone();
        renamed.name = "other".into();
        assert_eq!(manifest.session_key(account), manifest.session_key(account));
        assert_ne!(
            manifest.session_key(account),
            renamed.session_key(account),
            "each workflow has its own session key"
        );
        assert_ne!(manifest.session_key(account), manifest.session_key(Address::ZERO));
    }

    #[test]
    fn failures_wait_unless_the_author_chooses_skipping() {
        let written = |top: &str| serde_json::to_value(load(&format!("{top}\n{GOOD}")).unwrap()).unwrap();
        assert_eq!(load(GOOD).unwrap().on_failure, OnFailure::Wait);
        assert_eq!(written("on_failure = 'wait'").get("on_failure"), None);
        assert_eq!(written("on_failure = 'skip'")["on_failure"], "skip");
        assert!(load(&format!("on_failure = 'ignore'\n{GOOD}")).unwrap_err().contains("on_failure"));
    }

    #[test]
    fn a_bound_can_name_the_account() {
        let limits = |to: &str| {
            let manifest = load(&GOOD.replace("[network]", &format!("where.to = ['{to}']\n[network]"))).unwrap();
            crate::model::limits::explicit(&manifest).unwrap().unwrap().encoded
        };
        assert_eq!(limits(ACCOUNT), limits("0x00000000000000000000000000000000000000aa"));
    }

    #[test]
    fn a_flag_reaches_one_entry_of_the_policy() {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(file.path(), GOOD).unwrap();
        // TOML reads this address as a number.
        let target = Address::with_last_byte(9);
        let flags = [("policy.allow.1.target".to_owned(), target.to_string())];
        let allow = Manifest::load(file.path(), &flags).unwrap().value.policy.allow;
        assert_eq!([allow[0].target, allow[1].target], [Address::with_last_byte(1), target]);
        assert!(allow[1].call.is_some());
    }

    #[test]
    fn errors_name_their_key() {
        for (from, to, named) in [
            ("name =", "nmae =", "did you mean `name`"),
            ("cron =", "corn =", "cron"),
            ("\"0.1 ether\"\n    max_fee", "\"a lot\"\n    max_fee", "policy.max_value"),
            ("2030-01-31T12:00:00Z", "\"tomorrow\"", "valid_until"),
            ("target_chain = 31337", "", "target_chain"),
            ("0x0000000000000000000000000000000000000002", "0x02", "target"),
            ("max_fee_per_gas", "max_fee_per_gsa", "max_fee_per_gas"),
        ] {
            let changed = GOOD.replace(from, to);
            assert_ne!(changed, GOOD, "{from}");
            let error = load(&changed).unwrap_err();
            assert!(error.contains(named), "{to}: {error}");
        }
    }
}
