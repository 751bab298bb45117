//! Compares the roots of a network with any funding with a model that pays each certificate by itself.

use std::collections::{BTreeMap, BTreeSet};

use alloy::primitives::{B256, Bytes, U256};
use ditto_fixtures::{controller, operator_set};
use ditto_protocol::consent::Proposal;
use proptest::collection::{btree_set, vec};
use proptest::prelude::*;

use super::*;
use crate::rewards::{Certified, Rates};

const MEMBERS: usize = 4;
const BLOCKS: u64 = 20;
const RATE: u64 = 1_000;

/// An epoch: each block's performer and number of operations, the idle operators, and the wei that arrive after it.
#[derive(Clone, Debug)]
struct History {
    blocks: Vec<(usize, u32)>,
    idle: BTreeSet<usize>,
    funding: u128,
}

fn history() -> impl Strategy<Value = History> {
    let blocks = vec((0..MEMBERS, 0..30u32), BLOCKS as usize);
    let funding = prop_oneof![Just(0), 0..600 * u128::from(RATE)];
    (blocks, btree_set(0..MEMBERS, 0..2), funding).prop_map(|(blocks, idle, funding)| History { blocks, idle, funding })
}

fn certificate(performer: Address, executed: u32) -> Certified {
    let proposal = Proposal {
        slot: 0,
        setId: 1,
        taskDefinitionId: 0,
        performer,
        aggregator: Address::ZERO,
        pins: B256::ZERO,
        tasks: B256::ZERO,
        targetChainId: U256::ZERO,
    };
    Certified { proposal, executed, signers: Bytes::new(), sender: Address::ZERO }
}

/// The candidates after `certified`, as an operator builds them from the epochs that are over.
fn roots(over: &[History], certified: &RewardsState) -> Roots {
    let set = operator_set(&[1; MEMBERS]);
    let rates = Rates { performer: RATE, ..Rates::default() };
    let mut roots = Roots::after(Address::ZERO, certified.clone());
    for (epoch, history) in (1..).zip(over).filter(|(epoch, _)| epoch * BLOCKS > certified.last_block) {
        let mut earnings = Epoch::without(history.idle.iter().map(|idle| controller(*idle)).collect());
        let blocks = ((epoch - 1) * BLOCKS + 1..).zip(&history.blocks);
        for (block, (performer, executed)) in blocks.filter(|(block, _)| *block > certified.last_block) {
            earnings.add(&certificate(set.members[*performer].signer, *executed), &set, &rates);
            roots.offer(epoch, block, &earnings);
        }
        roots.close(epoch, epoch * BLOCKS, earnings);
    }
    roots
}

/// What each account has earned up to a block.
fn model(epochs: &[History], last_block: u64) -> BTreeMap<Address, u128> {
    let blocks = epochs.iter().flat_map(|epoch| epoch.blocks.iter().map(move |block| (epoch, block)));
    let mut earned = BTreeMap::new();
    for (epoch, (performer, executed)) in blocks.take(last_block as usize) {
        if *executed > 0 && !epoch.idle.contains(performer) {
            *earned.entry(controller(*performer)).or_default() += u128::from(*executed) * u128::from(RATE);
        }
    }
    earned
}

proptest! {
    #[test]
    fn every_certificate_is_paid_once_and_in_order(mut epochs in vec(history(), 1..8)) {
        epochs.last_mut().unwrap().funding = u64::MAX.into();
        let total = |last_block| model(&epochs, last_block).values().sum::<u128>();
        let mut certified = RewardsState::default();
        let mut funded = 0;
        for over in 1..=epochs.len() as u64 {
            funded += epochs[over as usize - 1].funding;
            while certified.epoch < over {
                let free = funded - certified.sums.total();
                let Some(next) = roots(&epochs[..over as usize], &certified).within(free, 0) else {
                    prop_assert!(total(certified.last_block + BLOCKS) > funded, "the funds would cover an epoch");
                    break;
                };
                // The contract's conditions.
                prop_assert!(next.root.epoch > certified.epoch && next.root.epoch <= over);
                prop_assert!(next.root.lastBlock > certified.last_block);
                prop_assert!(total(next.root.lastBlock) <= funded);

                let earned: BTreeMap<_, _> = next.earned.iter().map(|one| (one.account, one.total())).collect();
                prop_assert_eq!(earned, model(&epochs, next.root.lastBlock));
                if next.root.lastBlock < over * BLOCKS {
                    let unused = funded - total(next.root.lastBlock);
                    prop_assert!(unused <= free / STEP_DIVISOR + 30 * u128::from(RATE), "{} of {} wei", unused, free);
                }
                let sums = next.earned.into_iter().collect();
                certified = RewardsState { epoch: next.root.epoch, last_block: next.root.lastBlock, sums };
            }
        }
        prop_assert_eq!(certified.last_block, epochs.len() as u64 * BLOCKS, "nothing stays owed once it is funded");
    }
}

#[test]
fn the_candidates_stay_few() {
    let busy = History { blocks: vec![(0, 1); 100_000], idle: BTreeSet::new(), funding: 0 };
    let roots = roots(&[busy], &RewardsState::default());
    assert_eq!(roots.cost(), 100_000 * u128::from(RATE));
    assert!(roots.candidates.len() < 200, "{}", roots.candidates.len());
}
