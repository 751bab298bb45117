//! The contracts of a network, and this release's code for them.

use std::sync::LazyLock;

use alloy::json_abi::JsonAbi;
use alloy::primitives::{Address, Bytes};
use serde::Deserialize;

/// A file in `abi/`.
#[derive(Default, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Artifact {
    pub contract_name: String,
    pub abi: JsonAbi,
    pub bytecode: Bytes,
    pub deployed_bytecode: Bytes,
}

/// Embeds an artifact, and parses it on first use. A test parses them all.
macro_rules! artifact {
    ($name:literal) => {{
        static ARTIFACT: LazyLock<Artifact> = LazyLock::new(|| {
            serde_json::from_str(include_str!(concat!("../../abi/", $name, ".json"))).unwrap_or_default()
        });
        &*ARTIFACT
    }};
}

macro_rules! kinds {
    (target { $($target:ident = $target_name:literal,)* } l1 { $($l1:ident = $l1_name:literal,)* }) => {
        /// A contract's role in a network.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        pub enum Kind { $($target,)* $($l1,)* }

        impl Kind {
            pub const ALL: &[Self] = &[$(Self::$target,)* $(Self::$l1,)*];

            /// The name determines the contract's address, so it must not change.
            #[must_use]
            pub fn name(self) -> &'static str {
                match self { $(Self::$target => $target_name,)* $(Self::$l1 => concat!("L1.", $l1_name),)* }
            }

            pub(crate) fn is_on_l1(self) -> bool {
                matches!(self, $(Self::$l1)|*)
            }

            pub(crate) fn artifact(self) -> &'static Artifact {
                match self { $(Self::$target => artifact!($target_name),)* $(Self::$l1 => artifact!($l1_name),)* }
            }
        }
    };
}

kinds! {
    target {
        Deployer = "NetworkDeployer",
        Center = "AttestationCenter",
        Obls = "OBLS",
        Hook = "DittoHook",
        Module = "DittoValidatorModule",
        Budgets = "DailyBudgets",
        Registry = "WorkflowRegistry",
        AccountFactory = "DittoAccountFactory",
        Account = "DittoAccount",
        Curators = "Curators",
        DittoEntryPoint = "DittoEntryPoint",
        Fees = "ProtocolFees",
        Restaking = "OblsRestaking",
        CuratedCalls = "CuratedCalls",
        Handler = "InternalTaskHandler",
        Rewards = "Rewards",
        Challenges = "ChallengeManager",
    }
    l1 {
        L1Deployer = "NetworkDeployer",
        Avs = "AvsGovernance",
        L1Obls = "OBLS",
        StakePowers = "StakePowers",
        Slasher = "Slasher",
        StakerPayments = "StakerPayments",
    }
}

impl Kind {
    pub(crate) fn is_ownable(self) -> bool {
        self.artifact().abi.function("transferOwnership").is_some()
    }

    /// The deployer on this contract's chain.
    pub(crate) fn deployer(self) -> Self {
        if self.is_on_l1() { Self::L1Deployer } else { Self::Deployer }
    }
}

/// The creation code of the helper through which a NetworkDeployer creates each contract.
pub fn creator_code() -> &'static [u8] {
    &artifact!("ContractCreator").bytecode
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Contract {
    pub kind: Kind,
    pub chain: u64,
    pub address: Address,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_artifact_parses() {
        assert!(!creator_code().is_empty());
        for kind in Kind::ALL {
            assert!(!kind.artifact().bytecode.is_empty(), "{kind:?}");
        }
    }
}
