//! Names an operator's next step on L1.

use crate::membership::{NoSeat, Position, Seat};

/// An admin that registered would become a second operator, and take the consensus key for good.
const REGISTER: &str = "`stake register` joins. Only the operator's own address may send it: an admin adds \
                        `--operator ADDRESS` to the other commands instead.";

/// `seat` is `None` if it could not be read.
pub(super) fn next_step(position: &Position, seat: Option<Seat>) -> String {
    if position.is_member() {
        return for_member(position, seat);
    }
    if position.is_candidate() {
        return for_candidate(position, seat);
    }
    let step = for_outsider(position);
    if position.counted { step + " Keep the operator running: a set on L1 still counts its vote." } else { step }
}

fn for_member(position: &Position, seat: Option<Seat>) -> String {
    if position.key.is_none() {
        return format!("the key is deregistered: `stake leave` leaves, and {REGISTER}");
    }
    if let Some(unallocated) = position.unallocated().first() {
        return format!("{unallocated}.");
    }
    if position.power == 0 {
        return "the stake gives no power: deposit or allocate more, unless `doctor` says that it is barred.".into();
    }
    match seat.map(|seat| seat.check()) {
        Some(Err(no_seat @ NoSeat::TooSmall { .. })) => format!("add stake, or run `stake leave`: {no_seat}."),
        Some(Err(no_seat @ NoSeat::Full { .. })) => format!("wait for a free seat, or run `stake leave`: {no_seat}."),
        Some(Ok(())) | None => "nothing on L1. `ditto-operator doctor` checks the target chain.".into(),
    }
}

/// For an operator that has registered, and has not joined.
fn for_candidate(position: &Position, seat: Option<Seat>) -> String {
    if let Some(Err(no_seat @ NoSeat::Full { .. })) = seat.map(|seat| seat.check()) {
        return format!("wait for a free seat before `stake join`: {no_seat}.");
    }
    let needs = seat.map_or_default(|seat| format!(" A seat needs power {}.", seat.needed));
    if position.holdings.iter().all(|holding| holding.shares.is_zero()) {
        return format!("`stake deposit --amount TOKENS`, or find delegators.{needs}");
    }
    if !is_allocated(position) {
        return format!("`stake allocate --percent PERCENT`.{needs}");
    }
    if let Some(Err(no_seat)) = seat.map(|seat| seat.check()) {
        return format!("deposit or allocate more before `stake join`: {no_seat}.");
    }
    format!(
        "{}`stake join`. If the network has a whitelist, governance must admit it first.",
        wait_for_allocation(position)
    )
}

/// For an operator that has left, or has never registered.
fn for_outsider(position: &Position) -> String {
    if is_allocated(position) {
        return format!("{}`stake leave` deallocates the rest; {REGISTER}", wait_for_allocation(position));
    }
    if let Some(due) = position.withdrawals.iter().map(|(_, due)| due).min() {
        return format!("`stake withdraw` receives the tokens from block {due} on.");
    }
    if position.key.is_some() && position.slashable {
        return "it has left, and cannot join until its stake is no longer slashable. From the operator's own address, \
                `stake leave` deregisters the consensus key."
            .into();
    }
    if position.holdings.iter().any(|holding| holding.token.is_some() && !holding.own_shares.is_zero()) {
        return format!("`stake withdraw` takes the controller's tokens out; {REGISTER}");
    }
    REGISTER.into()
}

fn is_allocated(position: &Position) -> bool {
    position.holdings.iter().any(|holding| holding.future_magnitude() > 0)
}

/// The instruction to wait for pending increases of allocations; empty if there are none.
fn wait_for_allocation(position: &Position) -> String {
    let rising = position.holdings.iter().filter(|holding| holding.allocation.pending > 0);
    let block = rising.map(|holding| holding.allocation.effectBlock).max();
    block.map_or_default(|block| format!("wait for the allocation to apply in block {block}, then "))
}
