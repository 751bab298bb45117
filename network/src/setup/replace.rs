//! Checks the `[revisions]` table against the chain, and says what a replacement changes.

use ditto_stake::rewards::{Epochs, RewardsState};
use tokio::runtime::Handle;

use super::deploy::Setup;
use crate::bindings::{OBLS, Rewards};
use crate::contracts::{Contract, Kind};
use crate::deployment::read_address;
use crate::error::{Result, require};
use crate::plan::Loss;
use crate::units::{date, duration};

pub fn check(setup: &mut Setup) -> Result<()> {
    let spec = setup.spec;
    let has_stake = spec.stake.is_some();
    for (kind, is_in_file) in [
        (Kind::Slasher, has_stake),
        (Kind::Handler, has_stake),
        (Kind::Rewards, spec.rewards.is_some()),
        (Kind::Challenges, spec.challenges.is_some()),
    ] {
        let Some((key, number)) = spec.revisions.get(kind) else { continue };
        if !is_in_file {
            require!(number == 1, key, "the file has no table for the {}; remove this key", kind.name());
            continue;
        }
        let deployed = crate::deployment::revisions(setup.planner, setup.layout, kind)?;
        let newest = deployed.len();
        let next = newest + 1;
        require!(newest > 0 || number == 1, key, "the first {} is not deployed yet; remove this key", kind.name());
        // An outdated copy of the file must not bring back a contract that was replaced for a fault.
        require!(
            [newest, next].contains(&number.into()),
            key,
            "revision {newest} is the newest on the chain; write {newest} to keep it, or {next} to replace it"
        );
        if kind == Kind::Rewards
            && let Some(&replaced) = deployed.iter().take(usize::from(number) - 1).next_back()
        {
            note_lost_earnings(setup, replaced)?;
        }
        let Some(&last) = deployed.last() else { continue };
        if usize::from(number) == next {
            explain(setup, last)?;
        } else if let Some(handler) = read_address(setup.planner, last, "handler")? {
            let is_current = handler == setup.layout.address(Kind::Handler);
            require!(is_current, key, "this {} works only with the earlier handler; write {next}", kind.name());
        }
    }
    Ok(())
}

/// Operators certify earnings only for the Rewards that the handler names, so the uncertified ones end with it.
fn note_lost_earnings(setup: &mut Setup, old: Contract) -> Result<()> {
    let planner = &mut *setup.planner;
    let named = read_address(planner, setup.layout.contract(Kind::Handler), "rewards")?;
    if named == Some(setup.layout.address(Kind::Rewards)) {
        return Ok(());
    }
    let begin = planner.read(old, Rewards::epochEndCall { epoch: 0 })?;
    let epochs = Epochs { begin, seconds: planner.read(old, Rewards::epochSecondsCall {})?.into() };
    let last = planner.read(old, Rewards::lastCertifiedCall {})?;
    let certified = RewardsState { epoch: last.epoch, last_block: last.lastBlock, ..RewardsState::default() };
    let remote = planner.fork(old.chain)?.remote();
    let complete = Handle::current().block_on(certified.complete_epoch(&remote.rpc, epochs))?;
    let now = remote.head.timestamp;
    let running = epochs.at(now);
    let began = epochs.end(running.saturating_sub(1));
    if complete + 1 < running {
        let note = format!(
            "operators lose what is not certified of their earnings from {} to {}",
            date(epochs.end(complete)),
            date(began)
        );
        planner.note_loss(Loss::UncertifiedEpochs, note);
    }
    let note = format!(
        "operators lose all that they earn in the running epoch {running} until this is mined: so far, the work of {} since {}",
        duration(now.saturating_sub(began)),
        date(began)
    );
    planner.note_loss(Loss::RunningEpoch, note);
    Ok(())
}

fn explain(setup: &mut Setup, old: Contract) -> Result<()> {
    let address = old.address;
    setup.planner.note(match old.kind {
        Kind::Slasher => format!("the Slasher at {address} stays in force until the new one's delay has passed"),
        Kind::Rewards => format!(
            "the Rewards at {address} pays only what is certified by now: operators claim that with `rewards claim --rewards \
             {address}`. Recover its other ether with `call {address}.announceWithdrawal`"
        ),
        Kind::Challenges => {
            format!("operators relay the convictions of the ChallengeManager at {address} to L1 only until it is replaced")
        }
        _ => format!("the new handler has none of the suspensions, convictions or rescues of the one at {address}"),
    });
    if old.kind != Kind::Handler {
        return Ok(());
    }
    let obls = setup.layout.contract(Kind::Obls);
    for OBLS::Member { controller, .. } in crate::operators::set_in_force(setup.planner, obls)? {
        if setup.planner.read(obls, OBLS::operatorOfCall { controller })?.jailed {
            setup.planner.note(format!("{controller} stays jailed until L1 has barred and then released it"));
        }
    }
    Ok(())
}
