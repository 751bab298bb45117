//! Makes a Safe's batch revert if it would announce a change too late.
//!
//! Owners may sign for days, and the AttestationCenter accepts any text. Nodes would apply a late change to slots that
//! they have already worked on: a longer pin lag would then deliver some events twice.

use alloy::primitives::{Bytes, keccak256};
use alloy::sol_types::SolCall;
use ditto_core::onchain_config::{Announced, NOTICE_SLOTS, validate};
use ditto_protocol::clock::{Slot, SlotSchedule};
use revm::bytecode::opcode::{GT, JUMPDEST, JUMPI, PUSH0, PUSH1, PUSH8, REVERT, STOP, TIMESTAMP};

use crate::bindings::NetworkDeployer;
use crate::contracts::Contract;
use crate::error::Result;
use crate::fork::Message;
use crate::planner::Planner;
use crate::units::date;

/// The step's purpose. It must be in the same batch as the next step.
pub const GUARD: &str = "refuse a late announcement";
/// Nodes still poll at least once in this time.
const LAST_SLOTS: u64 = NOTICE_SLOTS / 2;

/// The first slot whose rules differ between two announcements.
pub fn first_difference(old: &Announced, new: &Announced) -> Option<Slot> {
    let slots = old.changes.keys().chain(new.changes.keys()).copied();
    let changed = slots.filter(|slot| old.changes.get(slot) != new.changes.get(slot));
    let (before, after) = (old.network.later(), new.network.later());
    let editions = [[before.edition_2_from, after.edition_2_from], [before.edition_3_from, after.edition_3_from]];
    changed.chain(editions.into_iter().filter(|[before, after]| before != after).flatten().flatten()).min()
}

/// Plans the guard, if the owner is a contract and the new text changes rules. A key sends at once, and needs none.
pub fn guard(
    planner: &mut Planner,
    center: Contract,
    deployer: Option<Contract>,
    slots: SlotSchedule,
    current: &str,
    text: &str,
) -> Result<()> {
    let [Ok(old), Ok(new)] = [current, text].map(|text| validate(text, center.chain, slots)) else { return Ok(()) };
    let Some(slot) = first_difference(&old, &new) else { return Ok(()) };
    let from = planner.owner(center)?;
    if !planner.has_code(center.chain, from)? {
        return Ok(());
    }
    // Through the public CREATE2 proxy, anybody could take the address first, and so block the batch.
    let deployer = match deployer {
        Some(deployer) if planner.owner(deployer)? == from => deployer,
        _ => {
            planner.note("the owner has no NetworkDeployer, so nothing enforces the announcement's deadline");
            return Ok(());
        }
    };
    // The constructor of an empty contract: `require(block.timestamp <= deadline)`.
    let deadline = slots.start_seconds(slot.saturating_sub(LAST_SLOTS));
    let check = [TIMESTAMP, GT, PUSH1, 15, JUMPI, STOP, JUMPDEST, PUSH0, PUSH0, REVERT];
    let code = [&[PUSH8][..], &deadline.to_be_bytes(), &check].concat();
    let unique = keccak256([planner.head(center.chain)?.hash.as_slice(), text.as_bytes()].concat());
    let call = NetworkDeployer::deployCall { name: unique.to_string(), code: code.into(), arguments: Bytes::new() };
    let message = Message { from, to: deployer.address, data: call.abi_encode().into(), ..Message::default() };
    let shown = format!("create an empty contract, whose constructor reverts after {}", date(deadline));
    planner.transact(GUARD, center.chain, shown, message)
}
