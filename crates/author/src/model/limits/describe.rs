//! Describes limits as text, and finds those that a run's calls exceed.

use alloy::dyn_abi::DynSolType;
use alloy::primitives::{Address, B256, I256, U256};
use ditto_host::counted;
use ditto_sandbox_api::Call;

use crate::model::amount::Amount;
use crate::model::decoder::bytes;
use crate::model::limits::onchain::{are_within, word};
use crate::model::limits::{Allowed, Argument, Bound, Budget, Entry, SessionLimits};

impl SessionLimits {
    /// One line for each call with a limit, and one each for ether and gas; none if everything that the policy allows is possible.
    #[must_use]
    pub(crate) fn in_words(&self) -> Vec<String> {
        let limited = self.entries.iter().filter(|entry| entry.is_limited());
        let words = |entry: &Entry| {
            let mut parts = entry.bounds_in_words();
            parts.extend(entry.budget.as_ref().map(|budget| entry.spending(budget)));
            format!("{}: {}", entry.called(), parts.join("; "))
        };
        let fees = self.fees.map(|most| format!("gas: in all {} a day, by the operations' gas limits", Amount(most)));
        let ether = self.ether.map(|most| format!("ether: in all {} a day", Amount(most)));
        limited.map(words).chain(ether).chain(fees).collect()
    }

    /// How often the daily budgets allow a run that spends all of `per_run`; `None` without such a budget.
    #[must_use]
    pub(crate) fn runs_in_a_day(&self) -> Option<u32> {
        self.entries.iter().filter_map(|entry| entry.budget.as_ref()?.runs_in_a_day()).min()
    }

    /// One line for each daily budget: how many runs or attempts (`noun`) it allows, and what it leaves to a dishonest quorum.
    #[must_use]
    pub(crate) fn days_in_words(&self, noun: &str) -> Vec<String> {
        let words = |entry: &Entry| {
            let budget = entry.budget.as_ref()?;
            Some(format!(
                "{}: {} a day, each spending up to {}. A dishonest quorum could take {} a day through this call",
                entry.called(),
                counted(budget.runs_in_a_day()? as usize, noun),
                entry.amount(budget, budget.per_run),
                entry.amount(budget, budget.per_day?)
            ))
        };
        self.entries.iter().filter_map(words).collect()
    }

    /// The reasons for which the module would refuse these calls in one operation. Earlier spending on the same day
    /// is unknown here, and the policy refuses calls that no entry allows.
    #[must_use]
    pub(crate) fn breaches(&self, calls: &[Call]) -> Vec<String> {
        let mut breaches = Vec::new();
        let mut spent = vec![U256::ZERO; self.entries.len()];
        for (index, call) in calls.iter().enumerate() {
            let entries = self.entries.iter().zip(&mut spent).filter(|(entry, _)| entry.is_for(call));
            let entry = entries.min_by_key(|(entry, _)| entry.bounds.iter().filter(|bound| !bound.fits(call)).count());
            let Some((entry, spent)) = entry else { continue };
            for Bound { argument, allowed } in entry.bounds.iter().filter(|bound| !bound.fits(call)) {
                match argument.read(call) {
                    Some(_) if matches!(allowed, Allowed::Call { .. }) => breaches.push(format!(
                        "call {index}: by the session's limits `{}` {}, in the standard encoding, and this one is not",
                        argument.name,
                        entry.in_words(&argument.kind, allowed)
                    )),
                    Some(word) => breaches.push(format!(
                        "call {index}: `{}` is {}, and by the session's limits it {}",
                        argument.name,
                        entry.shown(&argument.kind, word),
                        entry.in_words(&argument.kind, allowed)
                    )),
                    None => breaches.push(format!("call {index}: its data ends before `{}`", argument.name)),
                }
            }
            if let Some(budget) = &entry.budget {
                let amount = match &budget.amount {
                    Some(argument) => argument.read(call),
                    None => Some(U256::from_be_bytes(call.value)),
                };
                match amount {
                    Some(amount) => *spent = spent.saturating_add(amount),
                    None => breaches.push(format!("call {index}: its data ends before the amount that it spends")),
                }
            }
        }
        for (entry, spent) in self.entries.iter().zip(spent) {
            let Some(budget) = entry.budget.as_ref().filter(|budget| spent > budget.per_run) else { continue };
            let spent = entry.amount(budget, spent);
            let most = entry.amount(budget, budget.per_run);
            breaches.push(format!("{}: this run spends {spent}, and the budget of a run is {most}", entry.called()));
        }
        breaches
    }
}

impl Budget {
    fn runs_in_a_day(&self) -> Option<u32> {
        Some(self.per_day?.checked_div(self.per_run)?.saturating_to())
    }
}

impl Entry {
    pub(super) fn called(&self) -> String {
        match &self.name {
            Some(name) => format!("{name} on {}", self.target),
            None => format!("a transfer to {}", self.target),
        }
    }

    fn is_for(&self, call: &Call) -> bool {
        let selector = call.data.first_chunk::<4>().copied().unwrap_or_default();
        Address::from(call.to) == self.target && selector == self.selector.0
    }

    pub(super) fn allows(&self, call: &Call) -> bool {
        self.is_for(call) && self.bounds.iter().all(|bound| bound.fits(call))
    }

    pub(super) fn bounds_in_words(&self) -> Vec<String> {
        let words = |Bound { argument, allowed }: &Bound| {
            format!("`{}` {}", argument.name, self.in_words(&argument.kind, allowed))
        };
        self.bounds.iter().map(words).collect()
    }

    fn in_words(&self, kind: &DynSolType, allowed: &Allowed) -> String {
        match allowed {
            Allowed::Range(least, most) if least.is_zero() => format!("is {} at most", self.shown(kind, *most)),
            Allowed::Range(least, most) if *most == U256::MAX => format!("is {} at least", self.shown(kind, *least)),
            Allowed::Range(least, most) => {
                format!("is from {} to {}", self.shown(kind, *least), self.shown(kind, *most))
            }
            Allowed::OneOf(words) => {
                let words: Vec<String> = words.iter().map(|word| self.shown(kind, *word)).collect();
                format!("is {}", words.join(" or "))
            }
            Allowed::Call { signature, .. } => format!("is a call of {signature}"),
        }
    }

    fn spending(&self, budget: &Budget) -> String {
        let of_argument =
            budget.amount.as_ref().map_or_else(String::new, |argument| format!(" of `{}`", argument.name));
        let run = self.amount(budget, budget.per_run);
        match budget.per_day {
            Some(day) if day == budget.per_run => format!("in all {run}{of_argument} a day"),
            Some(day) => format!("in all {run}{of_argument} a run and {} a day", self.amount(budget, day)),
            None => format!("in all {run}{of_argument} a run"),
        }
    }

    /// Formats a spent amount, with its unit if known.
    fn amount(&self, budget: &Budget, amount: U256) -> String {
        match &budget.amount {
            None => Amount(amount).to_string(),
            Some(argument) => self.shown(&argument.kind, amount),
        }
    }

    fn shown(&self, kind: &DynSolType, word: U256) -> String {
        match (kind, &self.unit) {
            // A word that is too large for an address is shown completely.
            (DynSolType::Address, _) if word.bit_len() <= 160 => Address::from_word(word.into()).to_string(),
            (DynSolType::Bool, _) if word <= U256::ONE => (word == U256::ONE).to_string(),
            (DynSolType::Int(_), _) => I256::from_raw(word).to_string(),
            (DynSolType::Uint(_), Some(unit)) => unit.in_words(word),
            (DynSolType::Uint(_), None) => word.to_string(),
            (DynSolType::FixedBytes(size), _) => bytes(B256::from(word).get(..*size).unwrap_or_default()),
            _ => bytes(B256::from(word).as_slice()),
        }
    }
}

impl Bound {
    fn fits(&self, call: &Call) -> bool {
        match &self.allowed {
            Allowed::Call { call: inner, .. } => are_within(&inner.rules(), &call.data),
            allowed => self.argument.read(call).is_some_and(|word| allowed.fits(word)),
        }
    }
}

impl Argument {
    fn read(&self, call: &Call) -> Option<U256> {
        word(&call.data, self.word)
    }
}
