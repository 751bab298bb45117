//! Projects which upcoming payments a vault can make. All its workflows pay from the same ether and tokens, so they are
//! projected together, in order of due time.

use std::collections::{BTreeMap, BTreeSet};

use alloy::primitives::{Address, U256};
use serde::Serialize;

use crate::model::decoder::Decoder;
use crate::model::units::digits;
use crate::vaults::VaultWorkflow;

/// Maximum number of projected payments per vault. At one per hour, this covers eleven years.
const MAX_PAYMENTS: u64 = 100_000;

/// An amount of a token.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Tokens {
    pub token: Address,
    /// In the token's smallest unit.
    #[serde(serialize_with = "digits")]
    pub amount: U256,
    /// The same, human-readable.
    #[serde(skip)]
    pub in_words: String,
}

impl Tokens {
    #[must_use]
    pub(crate) fn new(token: Address, amount: U256) -> Self {
        Self { token, amount, in_words: format!("{amount} of the token {token}") }
    }

    /// Writes it in the token's unit, if `known` has that.
    pub(crate) fn put_into_words(&mut self, decoder: &Decoder) {
        if let Some(unit) = decoder.units.here(self.token) {
            self.in_words = unit.in_words(self.amount);
        }
    }
}

/// A vault's funds.
#[derive(Clone, Debug, Default)]
pub(crate) struct Funds {
    /// In wei.
    pub ether: U256,
    /// Its balances of the tokens that its workflows pay. Tokens that are not listed are ignored.
    pub tokens: BTreeMap<Address, U256>,
}

impl From<U256> for Funds {
    fn from(ether: U256) -> Self {
        Self { ether, tokens: BTreeMap::new() }
    }
}

/// The first payment that a vault cannot make unless it is topped up.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Unpaid {
    /// The vault's number for the workflow.
    #[serde(serialize_with = "digits")]
    pub workflow: U256,
    /// When it is due, in Unix seconds.
    pub due: u64,
    /// The balance that the vault needs then, in wei.
    #[serde(serialize_with = "digits")]
    pub needs_wei: U256,
    /// Its projected balance, in wei.
    #[serde(serialize_with = "digits")]
    pub has_wei: U256,
    /// The tokens that it pays, if these are missing and not ether.
    pub needs_tokens: Option<Tokens>,
    /// The vault's projected balance of that token.
    pub has_tokens: Option<Tokens>,
}

/// The payments that a vault's ether and tokens cover.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub(crate) struct Projection {
    /// How many consecutive upcoming payments the vault can make, across all its workflows. `None` if it exposes no
    /// schedule.
    pub payments_left: Option<u64>,
    /// The payment after these, if there is one.
    pub first_unpaid: Option<Unpaid>,
}

/// Records for each workflow how many of its payments the vault's tokens cover, ignoring other workflows.
pub(crate) fn count_tokens(workflows: &mut [VaultWorkflow], tokens: &BTreeMap<Address, U256>) {
    for workflow in workflows {
        let pays = workflow.next.as_ref().and_then(|next| next.pays.as_ref());
        let runs = pays.and_then(|pays| tokens.get(&pays.token)?.checked_div(pays.amount));
        let Some(runs) = runs else { continue };
        workflow.runs_left = match workflow.runs_left {
            // A run without the tokens fails, so nothing was known of its cost.
            None => runs.is_zero().then_some(runs),
            Some(left) => Some(left.min(runs)),
        };
    }
}

/// Projects a vault's payments from a time in Unix seconds, assuming no top-ups and a constant gas price. Records for
/// each workflow which of its runs are covered.
pub(crate) fn project_payments(funds: impl Into<Funds>, workflows: &mut [VaultWorkflow], now: u64) -> Projection {
    let Funds { ether, mut tokens } = funds.into();
    let mut queue = BTreeSet::new();
    for (index, workflow) in workflows.iter_mut().enumerate() {
        let due = workflow.next.as_ref().filter(|next| next.left > 0).map(|next| next.next.max(now));
        if let Some(due) = due {
            workflow.payments_left = Some(0);
            queue.insert((due, index));
        }
    }
    if queue.is_empty() {
        return Projection::default();
    }
    let mut has = ether;
    let mut made = 0;
    let mut first_unpaid = None;
    while made < MAX_PAYMENTS {
        let Some((due, index)) = queue.pop_first() else { break };
        let workflow = &mut workflows[index];
        let Some(next) = &workflow.next else { continue };
        let needs = workflow.needs_wei;
        let left = next.pays.as_ref().and_then(|pays| Some((pays, *tokens.get(&pays.token)?)));
        let missing = left.filter(|(pays, left)| has >= needs && *left < pays.amount);
        if has < needs || missing.is_some() {
            // It stays due and spends nothing. Smaller payments continue.
            workflow.unpaid_from = Some(due);
            workflow.unpaid_token = missing.map(|(pays, _)| pays.token);
            let unpaid = Unpaid {
                workflow: workflow.workflow,
                due,
                needs_wei: needs,
                has_wei: has,
                needs_tokens: missing.map(|(pays, _)| pays.clone()),
                has_tokens: missing.map(|(pays, left)| Tokens::new(pays.token, left)),
            };
            first_unpaid = first_unpaid.or(Some((made, unpaid)));
            continue;
        }
        if let Some((pays, left)) = left {
            tokens.insert(pays.token, left - pays.amount);
        }
        // If the dry run gave no cost, assume that a run spends all that it needs.
        has = has.saturating_sub(workflow.run_wei.map_or(needs, |cost| cost.saturating_add(next.value_wei)));
        made += 1;
        let runs = workflow.payments_left.unwrap_or_default() + 1;
        workflow.payments_left = Some(runs);
        if runs < u64::from(next.left) {
            // As in the contract, missed due times are skipped. Without a period, it is due in every block.
            let every = u64::from(next.every_seconds).max(1);
            let passed = due.saturating_sub(next.next) / every;
            queue.insert((next.next.saturating_add((passed + 1).saturating_mul(every)), index));
        }
    }
    match first_unpaid {
        Some((before, unpaid)) => Projection { payments_left: Some(before), first_unpaid: Some(unpaid) },
        None => Projection { payments_left: Some(made), first_unpaid: None },
    }
}

#[cfg(test)]
pub(crate) mod tests {
    use alloy::primitives::Bytes;

    use super::*;
    use crate::vaults::State;
    use crate::vaults::next::Next;
    use crate::vaults::runs::{Paid, Runs};

    const DAY: u32 = 86_400;

    /// A workflow that pays so many wei, `left` times. Its runs cost 1 wei, and need 3 at the beginning.
    pub(crate) fn payment(id: u64, wei: u64, (due, every, left): (u64, u32, u32)) -> VaultWorkflow {
        let next = Next {
            call: String::new(),
            target: Address::ZERO,
            value_wei: U256::from(wei),
            data: Bytes::new(),
            payee: None,
            pays: None,
            next: due,
            every_seconds: every,
            left,
            gas_limit: 1,
            module: None,
        };
        VaultWorkflow {
            workflow: U256::from(id),
            state: State::Active,
            next: Some(next),
            runs: Runs::default(),
            paid: Paid::default(),
            run_wei: Some(U256::ONE),
            runs_left: None,
            payments_left: None,
            unpaid_from: None,
            unpaid_token: None,
            scheduled: None,
            warnings: Vec::new(),
            diagnostics: Vec::new(),
            needs_wei: U256::from(wei + 3),
            hindrance: None,
        }
    }

    fn each(workflows: &[VaultWorkflow]) -> Vec<(Option<u64>, Option<u64>)> {
        workflows.iter().map(|one| (one.payments_left, one.unpaid_from)).collect()
    }

    #[test]
    fn the_same_money_is_counted_once() {
        let day = u64::from(DAY);
        // Alone, the rent could be paid once, and the purchases twice.
        let balance = U256::from(550);
        let all = |rent: u64| [payment(1, 300, (rent, 30 * DAY, 12)), payment(2, 200, (day, DAY, 100))];

        let mut together = all(2 * day);
        let foreseen = project_payments(balance, &mut together, 0);
        let unpaid = |id: u64, due, needs: u64, has: u64| {
            let (workflow, needs_wei, has_wei) = (U256::from(id), U256::from(needs), U256::from(has));
            Some(Unpaid { workflow, due, needs_wei, has_wei, needs_tokens: None, has_tokens: None })
        };
        assert_eq!(foreseen, Projection { payments_left: Some(2), first_unpaid: unpaid(2, 2 * day, 203, 48) });
        assert_eq!(each(&together), [(Some(1), Some(32 * day)), (Some(1), Some(2 * day))]);

        let mut later = all(3 * day);
        let foreseen = project_payments(balance, &mut later, 0);
        assert_eq!(foreseen, Projection { payments_left: Some(2), first_unpaid: unpaid(1, 3 * day, 303, 148) });
        assert_eq!(
            each(&later),
            [(Some(0), Some(3 * day)), (Some(2), Some(3 * day))],
            "purchases take the rent's money"
        );
    }

    #[test]
    fn tokens_run_out_like_ether() {
        let (token, other) = (Address::repeat_byte(7), Address::repeat_byte(8));
        let pays = |id: u64, token, amount: u64, plan| {
            let mut workflow = payment(id, 0, plan);
            workflow.runs_left = Some(U256::from(90));
            let pays = Some(Tokens::new(token, U256::from(amount)));
            workflow.next = workflow.next.map(|next| Next { pays, ..next });
            workflow
        };
        // A salary of 50 and a purchase of 20 from 75 tokens. The other token's balance is unknown.
        let mut all = [pays(1, token, 50, (20, 10, 9)), pays(2, token, 20, (10, 20, 9)), pays(3, other, 5, (5, 5, 2))];
        let funds = Funds { ether: U256::from(1_000), tokens: [(token, U256::from(75))].into() };
        count_tokens(&mut all, &funds.tokens);
        assert_eq!(all.each_ref().map(|one| one.runs_left), [1, 3, 90].map(|left| Some(U256::from(left))));
        let foreseen = project_payments(funds, &mut all, 0);
        let unpaid = foreseen.first_unpaid.unwrap();
        assert_eq!((foreseen.payments_left, unpaid.due), (Some(4), 30));
        let [needs, has] = [unpaid.needs_tokens, unpaid.has_tokens].map(|tokens| tokens.unwrap().amount);
        assert_eq!((needs, has), (U256::from(50), U256::from(5)));
        assert_eq!(each(&all), [(Some(1), Some(30)), (Some(1), Some(30)), (Some(2), None)]);
        assert_eq!((all[0].unpaid_token, all[2].unpaid_token), (Some(token), None));

        let mut broke = [VaultWorkflow { runs_left: None, ..pays(1, token, 80, (20, 10, 9)) }];
        count_tokens(&mut broke, &[(token, U256::from(75))].into());
        assert_eq!(broke[0].runs_left, Some(U256::ZERO), "its trial failed for that");
        broke[0].hindrance = Some("the run reverts".into());
        broke[0].name_missing_tokens(&[Tokens { in_words: "75 DEMO".into(), ..Tokens::new(token, U256::from(75)) }]);
        let text = broke[0].hindrance.as_deref().unwrap();
        assert!(text.starts_with("the run reverts. The vault has 75 DEMO, and a payment takes 80 of"), "{text}");
    }

    #[test]
    fn small_payments_go_on_when_a_large_one_cannot_be_made() {
        let mut all = [payment(1, 1_000, (10, 10, 1)), payment(2, 1, (10, 10, 3))];
        let foreseen = project_payments(U256::from(100), &mut all, 0);
        assert_eq!(foreseen.payments_left, Some(0));
        assert_eq!(each(&all), [(Some(0), Some(10)), (Some(3), None)], "three are all that are planned");
    }

    #[test]
    fn missed_payments_are_not_made_up_for() {
        // Due since 10, every 10 seconds: one is made at once, and the next at 110.
        let mut all = [payment(1, 100, (10, 10, 5))];
        project_payments(U256::from(150), &mut all, 105);
        assert_eq!(each(&all), [(Some(1), Some(110))]);
    }

    #[test]
    fn no_payments_are_projected_without_a_schedule() {
        let mut all = [VaultWorkflow { next: None, ..payment(1, 0, (0, 0, 1)) }];
        assert_eq!(project_payments(U256::from(9), &mut all, 0), Projection::default());
        let mut endless = [payment(1, 0, (0, 0, u32::MAX))];
        assert_eq!(project_payments(U256::MAX, &mut endless, 0).payments_left, Some(MAX_PAYMENTS));
    }
}
