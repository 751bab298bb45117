//! A congested chain: small blocks, other people's traffic, a fee spike and a limited pool.
//!
//! anvil's pool is unlimited, and drops transactions that do not fit a block. So nodes send theirs to a [`pool`] in front
//! of it, from which a [`builder`] makes the blocks of the counted slots.

mod builder;
mod pool;

use clap::Args;

pub use builder::{Builder, Submissions};
pub use pool::Pool;

/// The flags for a congested chain.
#[derive(Clone, Copy, Debug, Args)]
pub struct CongestionOptions {
    /// Limit the blocks of the counted slots to this much gas. The run then passes if at most 5% of the transactions
    /// are wasted, submitters lose no money and nothing is lost or executes twice, even if occurrences are deferred.
    #[arg(long, value_name = "GAS", value_parser = clap::value_parser!(u64).range(3_000_000..=1_000_000_000))]
    #[arg(conflicts_with_all = ["late_blocks", "rest_at", "find_limit", "overload", "keep", "vaults"])]
    pub full_chain: Option<u64>,
    /// Fill this share of each such block with transactions that outbid the network's.
    #[arg(long, default_value_t = 0, value_name = "PERCENT", requires = "full_chain")]
    #[arg(value_parser = clap::value_parser!(u64).range(..=90))]
    pub higher_tips: u64,
    /// Fill the rest of each such block with transactions that pay a lower tip.
    #[arg(long, requires = "full_chain")]
    pub lower_tips: bool,
    /// Raise the base fee twentyfold at this counted slot, from 0.
    #[arg(long, value_name = "SLOT", requires = "full_chain")]
    pub fee_spike_at: Option<u64>,
    /// Most transactions of one sender in the pool.
    #[arg(long, default_value_t = 16, value_name = "N", requires = "full_chain")]
    pub pool_limit: usize,
}
