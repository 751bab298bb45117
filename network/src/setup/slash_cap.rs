//! The cap on slashing, which AvsGovernance fixes at its deployment.

use super::deploy::Setup;
use super::incentives::wad;
use crate::bindings::AvsGovernance;
use crate::contracts::Kind;
use crate::error::{Result, require};
use crate::spec::Challenges;

const KEY: &str = "challenges.max_slash_bps";
/// Twice the template's penalty.
const DEFAULT_BPS: u16 = 2_000;

/// Checks the file's cap and penalty against each other and against the chain. Returns the constructor's argument.
///
/// The optional penalties need no check, because the file must keep them below `slash_bps`.
pub fn check(setup: &mut Setup, challenges: &Challenges) -> Result<u64> {
    let bps = challenges.max_slash_bps.unwrap_or(DEFAULT_BPS);
    require!((1..=10_000).contains(&bps), KEY, "use 1 to 10000");
    let avs = setup.layout.contract(Kind::Avs);
    let is_deployed = setup.planner.exists(avs)?;
    if is_deployed {
        let Some(cap) = setup.planner.try_read(avs, AvsGovernance::slashCapCall {})? else {
            require!(
                challenges.max_slash_bps.is_none(),
                KEY,
                "the AvsGovernance of an earlier release has no cap; remove the key, or found a successor"
            );
            return Ok(wad(bps));
        };
        require!(cap == wad(bps), KEY, "it cannot change; restore {}, or found a successor", cap / wad(1));
    }
    let remedy = if is_deployed { "only a successor can raise" } else { "you can raise before the first `apply`" };
    require!(challenges.slash_bps <= bps, "challenges.slash_bps", "keep it within `{KEY}`, {bps}, which {remedy}");
    Ok(wad(bps))
}
