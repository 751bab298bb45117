//! Draws vaults that behave differently in the search, in the last simulation and on the chain, against a model of the
//! entry point's gas and pay.
#![allow(clippy::unwrap_used)]

use alloy::primitives::U256;
use futures::FutureExt;
use proptest::prelude::*;

use super::*;
use crate::packing::MOST_GAS;

/// The shortest turn, in blocks.
const TURN: u64 = 8;
const BLOCKS: u64 = 3_000;
/// The gas of a run besides the workflow, and the entry point's reserve.
const OVERHEAD: u64 = 40_000;
const RESERVE: u64 = 300_000;
const USUAL_GAS: u64 = OVERHEAD + 30_000;
/// The fixed fee, in gas: 10,000 gwei at a price of 1 gwei.
const FEE: i64 = 10_000;
/// Without caps, a vault can raise its limit on the chain, succeed, and leave no gas for the attempts behind it. A receipt
/// does not show which vault did that. It must pay for this much gas to waste one unit of the executor's.
const RAISED_PER_WASTED: u64 = 20;
const MOST_LIMIT: u64 = 10_000_000;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Act {
    Works,
    Refuses,
    /// Uses its whole limit, and succeeds or fails.
    Burns {
        succeeds: bool,
    },
    /// The same with the highest limit that the transaction has gas for.
    Grows {
        succeeds: bool,
    },
}

#[derive(Clone, Copy, Debug)]
struct Vault {
    workflows: u64,
    limit: u64,
    in_check: Act,
    on_chain: Act,
}

impl Vault {
    fn is_honest(&self) -> bool {
        self.in_check == Act::Works && self.on_chain == Act::Works
    }
}

fn limit() -> impl Strategy<Value = u64> {
    prop_oneof![4 => 60_000u64..400_000, 1 => 400_000..=MOST_LIMIT]
}

fn act() -> impl Strategy<Value = Act> {
    prop_oneof![
        Just(Act::Works),
        Just(Act::Refuses),
        any::<bool>().prop_map(|succeeds| Act::Burns { succeeds }),
        any::<bool>().prop_map(|succeeds| Act::Grows { succeeds }),
    ]
}

fn vaults() -> impl Strategy<Value = Vec<Vault>> {
    let honest = limit().prop_map(|limit| Vault { workflows: 1, limit, in_check: Act::Works, on_chain: Act::Works });
    let hostile = (1u64..5, prop_oneof![limit(), Just(MOST_LIMIT)], act(), act())
        .prop_map(|(workflows, limit, in_check, on_chain)| Vault { workflows, limit, in_check, on_chain });
    (prop::collection::vec(honest, 8..16), prop::collection::vec(hostile, 1..4))
        .prop_map(|(honest, hostile)| [honest, hostile].concat())
}

fn index(workflow: &Workflow) -> usize {
    usize::from(workflow.vaultAddress[19])
}

/// Executes a batch. Also returns the executor's gain, and the gas that vaults paid for above their simulated limits.
fn execute(vaults: &[Vault], batch: &Batch, act: impl Fn(&Vault) -> Act) -> (Mined, i64, u64) {
    let mut mined = Mined::default();
    let mut gain = 0;
    let mut raised = 0;
    let mut gas = batch.gas - 30_000;
    for run in &batch.runs {
        let vault = &vaults[index(&run.workflow)];
        let Some(room) = ((gas.saturating_sub(OVERHEAD)) * 63 / 64).checked_sub(RESERVE) else { break };
        let act = act(vault);
        let limit = if matches!(act, Act::Grows { .. }) { room.clamp(vault.limit, MOST_LIMIT) } else { vault.limit };
        let is_refused = act == Act::Refuses || (batch.method != Method::Uncapped && limit > run.gas_limit);
        if is_refused || limit > room {
            gas -= OVERHEAD;
            gain -= OVERHEAD as i64;
            mined.incidents.extend(is_refused.then_some((run.workflow.vaultAddress, 0)));
            continue;
        }
        let (used, succeeds) = match act {
            Act::Burns { succeeds } | Act::Grows { succeeds } => (OVERHEAD + limit, succeeds),
            _ => (USUAL_GAS, true),
        };
        gas -= used;
        if succeeds {
            gain += FEE;
            raised += limit - vault.limit;
            mined.succeeded.push(run.workflow.clone());
        } else {
            gain -= used as i64 / 5;
            *mined.incidents.entry(run.workflow.vaultAddress).or_default() += used;
        }
    }
    (mined, gain, raised)
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(24))]

    /// Honest vaults are due once in a turn, and the others in every block.
    #[test]
    fn honest_vaults_are_at_most_a_turn_late_and_the_executor_gains(vaults in vaults(), is_capped in any::<bool>()) {
        let records = RefusalBackoff::default();
        let method = if is_capped { Method::Capped } else { Method::Uncapped };
        let mut due_at: Vec<u64> = (0..vaults.len() as u64).map(|index| index % TURN).collect();
        let mut gain = 0;
        let mut raised = 0;
        for block in 0..BLOCKS {
            let mut found = Vec::new();
            for (number, vault) in (0..).zip(&vaults) {
                let late = block.checked_sub(due_at[usize::from(number)]);
                prop_assert!(!vault.is_honest() || late <= Some(TURN), "vault {number} at block {block}");
                for id in (0..vault.workflows).filter(|_| late.is_some()) {
                    let workflow = Workflow { vaultAddress: Address::with_last_byte(number), workflowId: U256::from(id) };
                    found.push(Success { workflow, gas_used: USUAL_GAS, gas_limit: vault.limit });
                }
            }
            found.retain(|run| !records.waits(&run.workflow, block));
            let first = block as usize % found.len().max(1);
            found.rotate_left(first);
            let check = |batch: Batch| {
                let (mined, ..) = execute(&vaults, &batch, |vault| vault.in_check);
                std::future::ready(Ok(batch.runs.iter().map(|run| mined.succeeded.contains(&run.workflow)).collect()))
            };
            let selection = Selection { backoff: &records, block, method, gas: MOST_GAS };
            let Some(batch) = selection.select(found, check).now_or_never().unwrap().unwrap() else { continue };
            let (mined, gained, paid_above_limits) = execute(&vaults, &batch, |vault| vault.on_chain);
            gain += gained;
            raised += paid_above_limits;
            let sent: Vec<Workflow> = batch.runs.into_iter().map(|run| run.workflow).collect();
            mined.record(&records, &sent, block);
            for served in mined.succeeded.iter().map(index).filter(|served| vaults[*served].is_honest()) {
                due_at[served] = block + TURN;
            }
        }
        prop_assert!(gain + (raised / RAISED_PER_WASTED) as i64 > 0, "the executor's gain is {gain} gas");
    }
}
