//! The manifest's `[policy]` table, and the functions that it names.

use alloy::json_abi::Function;
use alloy::primitives::{Address, FixedBytes, U256};
use serde::{Deserialize, Serialize};

use crate::model::amount::Amount;
use crate::model::document::signature::{self, Structs};

/// The `[policy]` table.
#[derive(Clone, Debug, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PolicyTable {
    /// Maximum wei that one run may send in all.
    #[serde(default)]
    pub max_value: Amount,
    /// Maximum gas of one operation's calls.
    #[serde(default = "PolicyTable::default_call_gas")]
    pub max_call_gas: u64,
    /// Highest price of a unit of gas, such as `100 gwei`. Needed to publish.
    #[serde(default)]
    pub max_fee_per_gas: Amount,
    /// Maximum ether that operations may offer for gas in a day (UTC), or `"unlimited"`. The chain enforces it. A script
    /// needs it; for steps and payrolls a schedule, `interval` or `count` gives it.
    #[serde(default, deserialize_with = "daily_limit", skip_serializing_if = "Option::is_none")]
    pub max_fees_per_day: Option<Amount>,
    /// Maximum ether that the calls without a `budget` may send in a day (UTC), or `"unlimited"`. The chain enforces it. A
    /// script that sends ether needs it; for steps a schedule, `interval` or `count` gives it.
    #[serde(default, deserialize_with = "daily_limit", skip_serializing_if = "Option::is_none")]
    pub max_value_per_day: Option<Amount>,
    /// Whether the chain enforces the policy, besides the operators. Default: true.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub enforce_on_chain: Option<bool>,
    /// The calls that are allowed.
    #[serde(default)]
    pub allow: Vec<AllowTable>,
    /// Whether `allow` is that of a curator's present version, because its follower lists no calls.
    #[serde(skip)]
    pub(crate) is_curators: bool,
}

/// A `[[policy.allow]]` table.
#[derive(Clone, Debug, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct AllowTable {
    /// The contract that may be called, or `"$args.NAME"` for an address in `[args]`.
    #[schemars(with = "String")]
    pub target: Address,
    /// The function: `transfer(address to, uint256 amount)`, its item of a JSON ABI, or a selector in hexadecimal.
    /// Without it, only plain transfers are allowed.
    #[serde(default, deserialize_with = "signature")]
    #[schemars(extend("type" = ["string", "object", "array"]))]
    pub call: Option<String>,
    /// Maximum wei that one call may send.
    #[serde(default)]
    pub max_value: Amount,
    /// Limits on its arguments, by name or index: a value, a list of values, or `{ min = …, max = … }`. The chain enforces
    /// them.
    #[serde(default, rename = "where", skip_serializing_if = "serde_json::Map::is_empty")]
    pub bounds: serde_json::Map<String, serde_json::Value>,
    /// Maximum amount that all such calls may spend. The chain enforces it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub budget: Option<BudgetTable>,
    /// For `curate`: allows the function on the contracts that each follower's own entries name for it. `target` then
    /// serves only the curator's dry runs.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub per_follower: bool,
}

/// The `budget` of an allowed call, in the smallest unit of its token.
#[derive(Clone, Debug, Default, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct BudgetTable {
    /// The argument with the amount, by name or index. A plain transfer needs none, because it spends the ether
    /// that it sends.
    #[serde(default, deserialize_with = "argument", skip_serializing_if = "Option::is_none")]
    #[schemars(extend("type" = ["string", "integer"]))]
    pub amount: Option<String>,
    /// Maximum amount that one run may spend.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub per_run: Option<Amount>,
    /// Maximum amount that the runs of one day (UTC) may spend, or `"unlimited"`. A script needs it in every budget, and for a
    /// token's `transfer`, `transferFrom` and `approve`; for steps and payrolls a schedule, `interval` or `count` gives it.
    #[serde(default, deserialize_with = "daily_limit", skip_serializing_if = "Option::is_none")]
    pub per_day: Option<Amount>,
}

/// An amount, or `"unlimited"`.
fn daily_limit<'de, D: serde::Deserializer<'de>>(deserializer: D) -> Result<Option<Amount>, D::Error> {
    let written = serde_json::Value::deserialize(deserializer)?;
    if written == "unlimited" {
        return Ok(Some(Amount::UNLIMITED));
    }
    Option::deserialize(written).map_err(serde::de::Error::custom)
}

/// The name of an argument, or its index as a number.
fn argument<'de, D: serde::Deserializer<'de>>(deserializer: D) -> Result<Option<String>, D::Error> {
    use serde::de::Error;
    match serde_json::Value::deserialize(deserializer)? {
        serde_json::Value::Null => Ok(None),
        serde_json::Value::String(name) => Ok(Some(name)),
        serde_json::Value::Number(index) if index.is_u64() => Ok(Some(index.to_string())),
        other => Err(D::Error::custom(format!("{other} names no argument: write its name, or its index from 0"))),
    }
}

/// A signature as text, or a JSON ABI item as a table, which is stored as JSON.
fn signature<'de, D: serde::Deserializer<'de>>(deserializer: D) -> Result<Option<String>, D::Error> {
    use serde::de::Error;
    Ok(match serde_json::Value::deserialize(deserializer)? {
        serde_json::Value::Null => None,
        serde_json::Value::String(text) => Some(text),
        item @ (serde_json::Value::Object(_) | serde_json::Value::Array(_)) => Some(item.to_string()),
        other => {
            return Err(D::Error::custom(format!(
                "{other} is not a function: write for example \"transfer(address to, uint256 amount)\""
            )));
        }
    })
}

impl PolicyTable {
    fn default_call_gas() -> u64 {
        500_000
    }

    /// Fills in a missing fee cap where nothing is published on a network.
    pub(crate) fn assume_fee_cap(&mut self) {
        const ASSUMED_WEI: u64 = 100_000_000_000;
        if self.max_fee_per_gas.0.is_zero() {
            self.max_fee_per_gas = Amount(U256::from(ASSUMED_WEI));
        }
    }

    /// The daily limit on fees, unless it is missing or unlimited.
    pub(crate) fn daily_fees(&self) -> Option<Amount> {
        self.max_fees_per_day?.bounded()
    }

    /// The daily limit on ether, unless it is missing or unlimited.
    pub(crate) fn daily_value(&self) -> Option<Amount> {
        self.max_value_per_day?.bounded()
    }
}

impl AllowTable {
    /// Allows a call with any arguments, and without ether.
    pub(crate) fn new(target: Address, call: &str) -> Self {
        let bounds = serde_json::Map::new();
        Self {
            target,
            call: Some(call.into()),
            max_value: Amount::default(),
            bounds,
            budget: None,
            per_follower: false,
        }
    }

    /// The function that it allows, if it names one by its signature.
    pub(crate) fn function(&self) -> Option<Function> {
        function(self.call.as_deref()?)
    }

    /// Its budget, unless that only says that a day is unlimited.
    pub(crate) fn limiting_budget(&self) -> Option<&BudgetTable> {
        self.budget.as_ref().filter(|budget| budget.per_run.is_some() || budget.per_day != Some(Amount::UNLIMITED))
    }
}

impl Default for PolicyTable {
    fn default() -> Self {
        Self {
            max_value: Amount::default(),
            max_call_gas: Self::default_call_gas(),
            max_fee_per_gas: Amount::default(),
            max_fees_per_day: None,
            max_value_per_day: None,
            enforce_on_chain: None,
            allow: Vec::new(),
            is_curators: false,
        }
    }
}

/// The selector of an allowed call; zero for a plain transfer.
pub(crate) fn selector(allow: &AllowTable) -> Result<FixedBytes<4>, String> {
    allow.call.as_deref().map_or(Ok(FixedBytes::ZERO), selector_of)
}

/// The selector of a function that is written as a signature, or as a selector in hexadecimal.
pub(crate) fn selector_of(call: &str) -> Result<FixedBytes<4>, String> {
    if let Some(digits) = call.strip_prefix("0x") {
        let mut selector = [0; 4];
        alloy::hex::decode_to_slice(digits, &mut selector)
            .map_err(|_| format!("{call:?} is not a selector: write 0x and eight hexadecimal digits"))?;
        return Ok(selector.into());
    }
    signature::function(call, &Structs::default()).map(|function| function.selector()).map_err(|cause| {
        let shown: String = call.chars().take(160).collect();
        format!("{shown:?} is not a function ({cause}): write for example \"transfer(address to, uint256 amount)\"")
    })
}

/// Parses a function signature; `None` if it is not one.
#[must_use]
pub(crate) fn function(signature: &str) -> Option<Function> {
    signature::function(signature, &Structs::default()).ok()
}
