//! Limits that the chain itself enforces for a session: bounds on the arguments of allowed calls, and budgets.
//!
//! Operators check calls against the policy, which knows only targets and functions. The account's module also
//! checks arguments and refuses whatever exceeds the limits, even when all operators approved it. It compares
//! single words of a call's data, so it cannot bound an argument without a fixed position. The exception is the
//! function that a `bytes` argument calls.

pub(crate) mod daily;
mod describe;
pub(crate) mod encoded;
pub(crate) mod enforced;
pub(crate) mod inner_call;
pub(crate) mod new_session;
pub(crate) mod onchain;
pub(crate) mod permitted;
pub(crate) mod phrase;
pub(crate) mod steps;

use std::collections::BTreeMap;

use alloy::dyn_abi::DynSolType;
use alloy::json_abi::Param;
use alloy::primitives::{Address, FixedBytes, U256};
use ditto_chain::bindings::validator_module::DittoValidatorModule::{self, Limits};
use serde_json::Value;

use crate::model::amount::Amount;
use crate::model::document::{self, head_words};
use crate::model::limits::inner_call::InnerCall;
use crate::model::manifest::{AllowTable, BudgetTable, Manifest, ManifestError};
use crate::model::tokens::{Unit, counts_token};

/// The argument index that stands for the ether that a call sends.
pub(crate) const ETHER: u16 = u16::MAX;
/// The module counts a day's spending in so many bits.
const DAY_BITS: usize = 224;

/// The limits of a workflow's session.
#[derive(Clone, Debug)]
pub(crate) struct SessionLimits {
    /// The limits in the contract's encoding.
    pub encoded: Limits,
    /// The daily limit on gas fees.
    fees: Option<U256>,
    /// The daily limit on the ether of the calls without a budget.
    ether: Option<U256>,
    entries: Vec<Entry>,
}

/// An allowed call, and the bounds of its arguments.
#[derive(Clone, Debug)]
pub(crate) struct Entry {
    target: Address,
    selector: FixedBytes<4>,
    /// Name of the function; `None` for a plain transfer.
    name: Option<String>,
    max_value: U256,
    bounds: Vec<Bound>,
    budget: Option<Budget>,
    /// The unit of its amounts, if it is a token's function and the unit was fetched.
    unit: Option<Unit>,
}

/// An argument with a fixed position in a call's data.
#[derive(Clone, Debug)]
struct Argument {
    /// Name that the author wrote.
    name: String,
    kind: DynSolType,
    /// Index of its 32-byte word after the selector.
    word: u16,
}

#[derive(Clone, Debug)]
struct Bound {
    argument: Argument,
    allowed: Allowed,
}

#[derive(Clone, Debug)]
enum Allowed {
    OneOf(Vec<U256>),
    /// The least and the greatest value.
    Range(U256, U256),
    /// Bytes that call one function.
    Call {
        call: InnerCall,
        signature: String,
    },
}

/// The total that the calls may spend.
#[derive(Clone, Debug)]
struct Budget {
    /// The argument that holds the amount; `None` for the ether that is sent.
    amount: Option<Argument>,
    per_run: U256,
    per_day: Option<U256>,
}

impl SessionLimits {
    /// The tokens whose amounts are limited. Other contracts' functions may count another token than the contract
    /// itself.
    #[must_use]
    pub(crate) fn tokens(&self) -> Vec<Address> {
        self.entries
            .iter()
            .filter(|entry| entry.counts_token() && entry.is_limited())
            .map(|entry| entry.target)
            .collect()
    }

    /// The same limits, with these tokens' amounts in their units.
    #[must_use]
    pub(crate) fn in_units(mut self, units: &BTreeMap<Address, Unit>) -> Self {
        for entry in self.entries.iter_mut().filter(|entry| entry.counts_token()) {
            entry.unit = units.get(&entry.target).cloned();
        }
        self
    }
}

impl Budget {
    /// The module's `amountArgument`.
    fn word(&self) -> u16 {
        self.amount.as_ref().map_or(ETHER, |argument| argument.word)
    }
}

impl Allowed {
    fn fits(&self, word: U256) -> bool {
        match self {
            Self::OneOf(words) => words.contains(&word),
            Self::Range(least, most) => (*least..=*most).contains(&word),
            // No single word decides that.
            Self::Call { .. } => false,
        }
    }

    fn overlaps(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Call { call, .. }, Self::Call { call: other, .. }) => call == other,
            (Self::Call { .. }, _) | (_, Self::Call { .. }) => true,
            (Self::OneOf(words), other) | (other, Self::OneOf(words)) => words.iter().any(|word| other.fits(*word)),
            (Self::Range(least, _), Self::Range(other_least, _)) => other.fits(*least) || self.fits(*other_least),
        }
    }
}

impl Entry {
    fn is_limited(&self) -> bool {
        self.budget.is_some() || !self.bounds.is_empty()
    }

    fn counts_token(&self) -> bool {
        self.name.as_deref().is_some_and(counts_token)
    }
}

/// The limits that the manifest's policy sets; `None` when it has neither `where` nor `budget` nor a daily limit.
///
/// # Errors
/// Names the key that the contract cannot express.
pub(crate) fn explicit(manifest: &Manifest) -> Result<Option<SessionLimits>, ManifestError> {
    let policy = &manifest.policy;
    let limited = policy.allow.iter().any(|allow| !allow.bounds.is_empty() || allow.limiting_budget().is_some());
    if !limited && policy.daily_fees().is_none() && policy.daily_value().is_none() {
        return Ok(None);
    }
    if policy.enforce_on_chain == Some(false) {
        let problem = "only the chain enforces `where`, `budget` and the daily limits: remove them, or this key";
        return Err(ManifestError::new("policy.enforce_on_chain", problem));
    }
    from_policy(manifest).map(Some)
}

/// Like [`explicit`], but a manifest without limits gives limits that allow everything that the policy allows.
///
/// # Errors
/// As [`explicit`].
pub(crate) fn from_policy(manifest: &Manifest) -> Result<SessionLimits, ManifestError> {
    let entries = entries(&manifest.allowed())?;
    let policy = &manifest.policy;
    let fees = policy.daily_fees().map(|most| most.0);
    let ether = policy.daily_value().map(|most| most.0);
    if ether.is_some_and(|most| most.is_zero()) {
        return Err(ManifestError::new(
            "policy.max_value_per_day",
            "no ether could be sent: remove it and `max_value`",
        ));
    }
    let budget =
        ether.map(|day| DittoValidatorModule::Budget { maxPerOperation: day.min(policy.max_value.0), maxPerDay: day });
    Ok(SessionLimits { encoded: encoded::encode(&entries, fees, budget)?, fees, ether, entries })
}

/// Refuses two entries that one call can match, because only the first would count.
pub(crate) fn check_distinct(manifest: &Manifest) -> Result<(), ManifestError> {
    let mut earlier: BTreeMap<_, Vec<Entry>> = BTreeMap::new();
    for (index, allow) in manifest.allowed().iter().enumerate() {
        let key = format!("policy.allow[{index}]");
        let entry = entry(&key, allow)?;
        let same = earlier.entry((entry.target, entry.selector)).or_default();
        let excludes = |bound: &Bound, other: &Entry| {
            let mut others = other.bounds.iter().filter(|other| other.argument.word == bound.argument.word);
            others.any(|other| !bound.allowed.overlaps(&other.allowed))
        };
        if same.iter().any(|other| !entry.bounds.iter().any(|bound| excludes(bound, other))) {
            let problem = "the same call is allowed twice, and only the first would count. For separate budgets, give \
                           the entries different values in `where`, such as `where.to`";
            return Err(ManifestError::new(key, problem));
        }
        same.push(entry);
    }
    Ok(())
}

fn entries(allowed: &[AllowTable]) -> Result<Vec<Entry>, ManifestError> {
    allowed.iter().enumerate().map(|(at, allow)| entry(&format!("policy.allow[{at}]"), allow)).collect()
}

fn entry(key: &str, allow: &AllowTable) -> Result<Entry, ManifestError> {
    let wrong = |at: &str, problem: String| ManifestError::new(format!("{key}.{at}"), problem);
    let selector = crate::model::manifest::selector(allow).map_err(|problem| wrong("call", problem))?;
    let function = allow.function();
    let inputs = function.as_ref().map(|function| function.inputs.as_slice());
    let mut bounds = Vec::new();
    for (name, value) in &allow.bounds {
        let inputs = inputs.ok_or_else(|| wrong("where", no_arguments_message(allow)))?;
        bound(inputs, name, value, &mut bounds).map_err(|(path, problem)| wrong(&format!("where.{path}"), problem))?;
    }
    // The same limits must give the same bytes, in whatever order they are written.
    bounds.sort_by_key(|bound: &Bound| bound.argument.word);
    let budget = allow.limiting_budget().map(|table| budget(allow, inputs, table)).transpose();
    let budget = budget.map_err(|(at, problem)| wrong(&format!("budget{at}"), problem))?;
    let name = function.map(|function| function.name).or_else(|| allow.call.clone());
    Ok(Entry { target: allow.target, selector, name, max_value: allow.max_value.0, bounds, budget, unit: None })
}

fn no_arguments_message(allow: &AllowTable) -> String {
    match &allow.call {
        None => {
            "a plain transfer has no arguments: `max_value` limits the amount, and `target` is the recipient".into()
        }
        Some(selector) => format!(
            "{selector} does not say which arguments there are: write `call` as a signature, such as \"transfer(address to, uint256 \
             amount)\""
        ),
    }
}

/// Reads the bound of one argument, or of a struct's fields. An error comes with its path.
fn bound(inputs: &[Param], path: &str, value: &Value, found: &mut Vec<Bound>) -> Result<(), (String, String)> {
    let wrong = |problem: String| (path.to_owned(), problem);
    if let Some(at) = index_of(inputs, path).ok().filter(|at| inputs[*at].ty == "bytes") {
        found.push(inner_call::bound(inputs, at, path, value).map_err(wrong)?);
        return Ok(());
    }
    let argument = argument(inputs, path).map_err(wrong)?;
    let word = |json: &Value| match document::word(&argument.kind, json) {
        Ok(Some(word)) => Ok(U256::from_be_bytes(word.0)),
        Ok(None) => Err(wrong(not_a_word_message(path, &argument.kind))),
        Err(problem) => Err(wrong(problem)),
    };
    let allowed = match (value, &argument.kind) {
        (Value::Object(fields), DynSolType::Tuple(_)) => {
            return fields.iter().try_for_each(|(name, value)| bound(inputs, &format!("{path}.{name}"), value, found));
        }
        (_, DynSolType::Tuple(_) | DynSolType::FixedArray(..)) => {
            return Err(wrong(not_a_word_message(path, &argument.kind)));
        }
        (Value::Object(table), _) if table.is_empty() || table.keys().any(|key| key != "min" && key != "max") => {
            return Err(wrong("write a value, a list of values, { min = \"1\" }, { max = \"1000\" } or both".into()));
        }
        (Value::Object(table), DynSolType::Uint(_)) => {
            let least = table.get("min").map_or(Ok(U256::ZERO), word)?;
            let most = table.get("max").map_or(Ok(U256::MAX), word)?;
            if least > most {
                return Err(wrong(format!("no call could pass: lower `min` ({least}) or raise `max` ({most})")));
            }
            Allowed::Range(least, most)
        }
        // The contract compares unsigned numbers, where -1 is the largest of all.
        (Value::Object(_), kind) => {
            let kind = kind.sol_type_name();
            return Err(wrong(format!(
                "only a uint has a `min` or `max`, and this is a {kind}: list the values that it may have"
            )));
        }
        (Value::Array(values), _) if values.is_empty() => {
            return Err(wrong("an empty list lets no call pass: write the values, or leave the line out".into()));
        }
        (Value::Array(values), _) => {
            let mut words = values.iter().map(word).collect::<Result<Vec<_>, _>>()?;
            words.sort_unstable();
            words.dedup();
            Allowed::OneOf(words)
        }
        (value, _) => Allowed::OneOf(vec![word(value)?]),
    };
    found.push(Bound { argument, allowed });
    Ok(())
}

fn not_a_word_message(name: &str, kind: &DynSolType) -> String {
    format!("`{name}` is a {}, and the contract compares single values only", kind.sol_type_name())
}

/// Finds an argument by name or by index (from 0), and a struct's field after a dot.
fn argument(inputs: &[Param], path: &str) -> Result<Argument, String> {
    let mut inputs = inputs;
    let mut before = 0_usize;
    let mut names = path.split('.').peekable();
    while let Some(name) = names.next() {
        let at = index_of(inputs, name)?;
        let kinds = kinds_of(&inputs[..=at])?;
        let Some((kind, earlier)) = kinds.split_last() else { break };
        before = earlier.iter().map(head_words).fold(before, usize::saturating_add);
        if kind.is_dynamic() {
            let kind = kind.sol_type_name();
            return Err(format!("`{name}` is a {kind}, which has no fixed length: the contract cannot look into it"));
        }
        if names.peek().is_none() {
            let word = u16::try_from(before).ok().filter(|word| *word != ETHER);
            let word = word.ok_or("there is too much before it: the contract counts up to 65,534 words")?;
            return Ok(Argument { name: path.to_owned(), kind: kind.clone(), word });
        }
        if !matches!(kind, DynSolType::Tuple(_)) {
            return Err(format!("`{name}` is a {}, which has no fields", kind.sol_type_name()));
        }
        inputs = inputs.get(at).map_or(&[][..], |input| input.components.as_slice());
    }
    Err("name an argument".into())
}

fn kinds_of(inputs: &[Param]) -> Result<Vec<DynSolType>, String> {
    inputs.iter().map(|input| DynSolType::parse(&input.selector_type()).map_err(|error| error.to_string())).collect()
}

fn index_of(inputs: &[Param], name: &str) -> Result<usize, String> {
    let mut named = inputs.iter().enumerate().filter(|(_, input)| !name.is_empty() && input.name == name);
    match (named.next(), named.next()) {
        (Some((at, _)), None) => return Ok(at),
        (Some(_), Some(_)) => {
            return Err(format!("several arguments are called {name:?}: name the one you mean by its index, from 0"));
        }
        _ => {}
    }
    name.parse::<usize>().ok().filter(|at| *at < inputs.len()).ok_or_else(|| {
        let available = inputs.iter().enumerate();
        let available =
            available.map(|(at, input)| if input.name.is_empty() { at.to_string() } else { input.name.clone() });
        let available: Vec<String> = available.collect();
        let available = if available.is_empty() { "none".into() } else { available.join(", ") };
        format!("there is no argument {name:?}; there is {available}")
    })
}

/// Reads a budget. An error comes with the suffix of the offending key, such as `.per_day`.
fn budget(allow: &AllowTable, inputs: Option<&[Param]>, table: &BudgetTable) -> Result<Budget, (&'static str, String)> {
    let amount = match (&table.amount, inputs) {
        (None, _) if allow.call.is_none() => None,
        (None, _) => {
            return Err((
                ".amount",
                "`amount` is missing: the name of the argument that says how much is spent".into(),
            ));
        }
        (Some(_), None) => return Err((".amount", no_arguments_message(allow))),
        (Some(name), Some(inputs)) => {
            let argument = argument(inputs, name).map_err(|problem| (".amount", problem))?;
            if !matches!(argument.kind, DynSolType::Uint(_)) {
                return Err((
                    ".amount",
                    format!("`{name}` is a {}, which is not an amount", argument.kind.sol_type_name()),
                ));
            }
            Some(argument)
        }
    };
    let per_run = table.per_run.map(|amount| amount.0);
    let per_day = table.per_day.and_then(Amount::bounded).map(|amount| amount.0);
    match (per_run, per_day) {
        (None, None) => return Err((".per_run", "write `per_run`, `per_day` or both".into())),
        // The contract treats a daily budget of zero as no budget.
        (_, Some(day)) if day.is_zero() => {
            return Err((".per_day", "nothing could be spent: leave the call out of the policy".into()));
        }
        (_, Some(day)) if day.bit_len() > DAY_BITS => {
            return Err((
                ".per_day",
                "the contract counts up to 2^224 a day: write \"unlimited\" where there is no bound".into(),
            ));
        }
        (Some(run), Some(day)) if run > day => {
            return Err((".per_run", format!("{run} is more than `per_day`, {day}")));
        }
        _ => {}
    }
    Ok(Budget { amount, per_run: per_run.or(per_day).unwrap_or(U256::MAX), per_day })
}

#[cfg(test)]
mod tests;
