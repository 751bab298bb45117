//! A file's further target chains. Each has its own contracts and settings, and shares the stake.

use std::borrow::Cow;

use crate::error::{Error, Result, require};
use crate::spec::{Spec, Stake};

impl Spec {
    /// The network on this chain, or else on the first target chain. Its `targets` are all the others.
    pub(crate) fn on(&self, chain: u64) -> Cow<'_, Self> {
        let mut first = self.clone();
        let mut targets = std::mem::take(&mut first.targets);
        let Some(target) = targets.remove(&chain) else { return Cow::Borrowed(self) };
        let stake = first.stake.take();
        let challenges = first.challenges.take();
        let stakers = first.stakers.take();
        let stake = stake.map(|stake| Stake { rescuer: target.rescuer.unwrap_or_default(), ..stake });
        let revisions = target.revisions.sharing(first.revisions);
        targets.insert(first.network.target_chain, first);
        Cow::Owned(Self { stake, challenges, stakers, revisions, targets, ..target })
    }

    /// Names the table of a further target in an error about one of its keys.
    pub(crate) fn locate(&self, chain: u64, error: Error) -> Error {
        let is_shared = |key: &str| {
            ["stake", "challenges", "revisions.slasher", "targets", "--"].iter().any(|start| key.starts_with(start))
        };
        match error {
            Error::Invalid { key, problem } if self.targets.contains_key(&chain) && !is_shared(&key) => {
                Error::invalid(format!("targets.{chain}.{key}"), problem)
            }
            Error::Config(error) if self.targets.contains_key(&chain) => {
                Error::invalid(format!("targets.{chain}"), error)
            }
            error => error,
        }
    }

    /// This target chain, and the others.
    pub(crate) fn all_targets(&self) -> impl Iterator<Item = &Self> {
        std::iter::once(self).chain(self.targets.values())
    }
}

pub(crate) fn check(spec: &Spec) -> Result<()> {
    require!(spec.rescuer.is_none(), "rescuer", "write `stake.rescuer` for the first target chain");
    for (&chain, target) in &spec.targets {
        let key = format!("targets.{chain}");
        require!(chain != spec.network.target_chain, key, "this is the file's first target chain; remove the table");
        require!(target.network.target_chain == chain, format!("{key}.network.target_chain"), "write {chain}");
        require!(
            (target.founder, &target.network.name) == (spec.founder, &spec.network.name),
            key,
            "write the first chain's `founder` and `network.name`, from which the stake's addresses derive"
        );
        require!(
            target.revisions == target.revisions.sharing(Default::default()),
            format!("{key}.revisions.slasher"),
            "all chains share the slasher; write `revisions.slasher` at the top of the file"
        );
        require!(
            target.stake.is_none()
                && target.challenges.is_none()
                && target.stakers.is_none()
                && target.targets.is_empty(),
            key,
            "[stake], [challenges], [stakers] and [targets] belong at the top of the file"
        );
    }
    Ok(())
}
