//! The limits that providers and clients document, or that their users report.

use serde::{Deserialize, Serialize};

use super::RateRefusal;
use super::vendor::Vendor;

/// The blocks whose state and logs `reth --full` keeps.
const RETH_FULL_BLOCKS: u64 = 10_064;
/// The blocks whose state geth keeps.
const GETH_STATES: u64 = 128;

/// A provider's plan, or a client's defaults.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Preset {
    #[default]
    Unlimited,
    AlchemyFree,
    AlchemyPaid,
    InfuraFree,
    InfuraDeveloper,
    InfuraTeam,
    QuicknodeFree,
    QuicknodeBuild,
    DrpcFree,
    BasePublic,
    Publicnode,
    Geth,
    RethArchive,
    RethFull,
}

/// The fields are those of [`super::Provider`]. `None` is no limit.
#[derive(Clone, Copy, Debug)]
pub(super) struct Limits {
    pub vendor: Vendor,
    pub log_blocks: Option<u64>,
    pub log_results: Option<u64>,
    pub rate: Option<u64>,
    pub burst_seconds: u64,
    pub rate_refuses: RateRefusal,
    pub batch: Option<u64>,
    pub state_depth: Option<u64>,
    pub log_depth: Option<u64>,
    pub pruned_logs: Option<u64>,
}

impl Limits {
    fn none(vendor: Vendor) -> Self {
        Self {
            vendor,
            log_blocks: None,
            log_results: None,
            rate: None,
            burst_seconds: 1,
            rate_refuses: RateRefusal::Batch,
            batch: None,
            state_depth: None,
            log_depth: None,
            pruned_logs: None,
        }
    }
}

impl Preset {
    /// What a request counts towards the rate.
    #[must_use]
    pub fn units(self, method: &str) -> u64 {
        self.limits().vendor.units(method)
    }

    pub(super) fn limits(self) -> Limits {
        match self {
            Self::Unlimited => Limits::none(Vendor::Geth),
            Self::AlchemyFree => Limits { log_blocks: Some(10), rate: Some(500), ..Self::AlchemyPaid.limits() },
            Self::AlchemyPaid => Limits {
                rate: Some(10_000),
                burst_seconds: 10,
                rate_refuses: RateRefusal::Request,
                batch: Some(1_000),
                ..Limits::none(Vendor::Alchemy)
            },
            Self::InfuraFree => Limits {
                log_blocks: Some(10_000),
                log_results: Some(10_000),
                rate: Some(500),
                ..Limits::none(Vendor::Infura)
            },
            Self::InfuraDeveloper => Limits { rate: Some(4_000), ..Self::InfuraFree.limits() },
            Self::InfuraTeam => Limits { rate: Some(40_000), ..Self::InfuraFree.limits() },
            Self::QuicknodeFree => Limits { log_blocks: Some(5), rate: Some(15), ..Limits::none(Vendor::Quicknode) },
            Self::QuicknodeBuild => {
                Limits { log_blocks: Some(10_000), rate: Some(50), ..Limits::none(Vendor::Quicknode) }
            }
            Self::DrpcFree => Limits {
                log_blocks: Some(10_000),
                log_results: Some(10_000),
                rate: Some(100),
                burst_seconds: 60,
                batch: Some(3),
                ..Limits::none(Vendor::Drpc)
            },
            // Its rate is not published.
            Self::BasePublic => Limits {
                log_blocks: Some(2_000),
                rate_refuses: RateRefusal::Request,
                batch: Some(10),
                ..Limits::none(Vendor::Base)
            },
            Self::Publicnode => Limits {
                state_depth: Some(GETH_STATES),
                log_depth: Some(GETH_STATES),
                ..Limits::none(Vendor::Publicnode)
            },
            Self::Geth => Limits { state_depth: Some(GETH_STATES), ..Limits::none(Vendor::Geth) },
            Self::RethArchive => {
                Limits { log_blocks: Some(100_000), log_results: Some(20_000), ..Limits::none(Vendor::Reth) }
            }
            Self::RethFull => Limits {
                state_depth: Some(RETH_FULL_BLOCKS),
                pruned_logs: Some(RETH_FULL_BLOCKS),
                ..Self::RethArchive.limits()
            },
        }
    }
}
