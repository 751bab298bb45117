//! Makes a Safe's batch revert if it would announce a change too late, or overwrite a newer announcement.
//!
//! Owners may sign for days, and the AttestationCenter accepts any text. Nodes would apply a late change to slots that
//! they have already worked on: a longer pin lag would then deliver some events twice.

use alloy::primitives::keccak256;
use alloy::sol_types::{SolCall, SolValue};
use ditto_announcement::{Announced, NOTICE_SLOTS, validate};
use ditto_protocol::clock::{Slot, SlotSchedule};

use crate::bindings::{AnnouncementGuard, NetworkDeployer};
use crate::contracts::Contract;
use crate::error::Result;
use crate::fork::Message;
use crate::planner::Planner;
use crate::units::date;
use crate::{editions, timing};

/// The step's purpose. It must be in the same batch as the next step.
pub const GUARD: &str = "refuse an outdated announcement";
/// Nodes still poll at least once in this time.
const LAST_SLOTS: u64 = NOTICE_SLOTS / 2;

/// The first slot whose rules differ between two announcements.
pub fn first_difference(old: &Announced, new: &Announced) -> Option<Slot> {
    let slots = old.changes.keys().chain(new.changes.keys()).copied();
    let changed = slots.filter(|slot| old.changes.get(slot) != new.changes.get(slot));
    let editions = editions::changes(old.network.editions(), new.network.editions());
    let starts = editions.flat_map(|edition| [edition.before, edition.after]).flatten();
    changed.chain(starts).min()
}

/// The Unix time by which `new` must be on chain: the start of the slot `last`, or earlier if a fork needs its notice.
pub fn deadline(old: &Announced, new: &Announced, last: Slot, gives_notice: bool) -> u64 {
    let slots = new.network.schedule();
    let latest = slots.start_seconds(last);
    match editions::notice_deadline(old.network.editions(), new.network.editions(), slots) {
        Some(for_notice) if gives_notice => latest.min(for_notice),
        _ => latest,
    }
}

/// Plans the guard, if the owner is a contract. A key sends at once, and needs none.
pub fn guard(
    planner: &mut Planner,
    center: Contract,
    deployer: Option<Contract>,
    slots: SlotSchedule,
    current: &str,
    text: &str,
) -> Result<()> {
    let [Ok(old), Ok(new)] = [current, text].map(|text| validate(text, center.chain, slots)) else { return Ok(()) };
    let from = planner.owner(center)?;
    if !planner.has_code(center.chain, from)? {
        return Ok(());
    }
    // Through the public CREATE2 proxy, anybody could take the address first, and so block the batch.
    let deployer = match deployer {
        Some(deployer) if planner.owner(deployer)? == from => deployer,
        _ => {
            planner
                .note("the owner has no NetworkDeployer, so nothing stops this announcement if it is late or outdated");
            return Ok(());
        }
    };
    let gives_notice = timing::gives_notice(planner, center)?;
    let deadline =
        first_difference(&old, &new).map(|slot| deadline(&old, &new, slot.saturating_sub(LAST_SLOTS), gives_notice));
    let arguments = (center.address, keccak256(current), deadline.unwrap_or(u64::MAX)).abi_encode_params().into();
    let unique = keccak256([planner.head(center.chain)?.hash.as_slice(), text.as_bytes()].concat());
    let call =
        NetworkDeployer::deployCall { name: unique.to_string(), code: AnnouncementGuard::BYTECODE.clone(), arguments };
    let message = Message { from, to: deployer.address, data: call.abi_encode().into(), ..Message::default() };
    let late = deadline.map_or_default(|deadline| format!(", or after {}", date(deadline)));
    let shown = format!("create an AnnouncementGuard, which reverts after another announcement{late}");
    planner.transact(GUARD, center.chain, shown, message)
}
