//! The code of earlier releases that this one still serves and governs, where it differs from this release's.

use alloy::primitives::{B256, b256};

use crate::contracts::Kind;

const LAST_RELEASE: &str = "1.0.0-rc.3 or earlier";
const SUCCESSOR: &str = "a successor network has the fix; governance founds it with `init --succeeds`";

pub struct EarlierCode {
    /// The contract's name in its source.
    name: &'static str,
    /// Of the creation code.
    hash: B256,
    pub release: &'static str,
    /// `None` if it behaves like this release's.
    pub fault: Option<Fault>,
}

/// What this release's code has fixed, and how a network gets that code.
pub struct Fault {
    pub detail: &'static str,
    pub fix: &'static str,
}

const EARLIER_CODE: &[EarlierCode] = &[
    EarlierCode {
        name: "DittoEntryPoint",
        hash: b256!("0x7492a03e317e5ec7c24c05ad2a635c1c562c005c2d292a0c894067f0b36e3218"),
        release: "0.4",
        fault: Some(Fault {
            detail: "under Glamsterdam, a vault can revert an executor's transaction",
            fix: "deploy the revision with `revised_entry_point = true`",
        }),
    },
    EarlierCode {
        name: "AttestationCenter",
        hash: b256!("0xbe14ebf7a480ff0a4ce976b8156b1d6fffd7654cc55f01d2581174efb15246b2"),
        release: LAST_RELEASE,
        fault: None,
    },
    EarlierCode {
        name: "AvsGovernance",
        hash: b256!("0x630b729c73374495d07f76ecd09d058a83cba203607ad7aa1dc96aaa5cf421e3"),
        release: LAST_RELEASE,
        fault: Some(Fault { detail: "a slasher can take all stake", fix: SUCCESSOR }),
    },
    EarlierCode {
        name: "ChallengeManager",
        hash: b256!("0x65c037143560b34ba8f92b8cfe380b80239014ca9275f616e9f144e05b75c83e"),
        release: LAST_RELEASE,
        fault: None,
    },
    EarlierCode {
        name: "DittoEntryPoint",
        hash: b256!("0x77b14cdc6d60467cfd78d5cbd41477ec8bb80a121d1cd8dfe1818bb32f4d11c8"),
        release: LAST_RELEASE,
        fault: Some(Fault { detail: "a call with too little gas uses up an executor's turn", fix: SUCCESSOR }),
    },
    EarlierCode {
        name: "DittoValidatorModule",
        hash: b256!("0xb6d757c268839eb30b5b2cc1c76ae0687e0eaa3429d5dc62c2173d4879d738c6"),
        release: LAST_RELEASE,
        fault: Some(Fault { detail: "a run that reverts spends its daily budget", fix: SUCCESSOR }),
    },
    EarlierCode {
        name: "InternalTaskHandler",
        hash: b256!("0xc040d570dd9eb17478d7c13fd29a04113b6a12395b11f866f023d6d417188c5e"),
        release: LAST_RELEASE,
        fault: None,
    },
    EarlierCode {
        name: "OBLS",
        hash: b256!("0x168d828ae6b024594d3e025936298efa8a8e7f1e10b3e349eac5bf5576d5910e"),
        release: LAST_RELEASE,
        fault: Some(Fault { detail: "a new power source can jail at once, and so shrink the quorum", fix: SUCCESSOR }),
    },
    EarlierCode {
        name: "Rewards",
        hash: b256!("0x9a0626fdf66af2b76ea98c4daa2abe250fb517dd468df299610a5c1cc7bc5249"),
        release: LAST_RELEASE,
        fault: None,
    },
    EarlierCode {
        name: "Slasher",
        hash: b256!("0xd952c847701e48776f484b4a9cf053ae110ffde84286244ca62397022bb11b07"),
        release: LAST_RELEASE,
        fault: None,
    },
    EarlierCode {
        name: "StakerPayments",
        hash: b256!("0xe8efed2a8956c275c26a99c1d11f6cca1b8fa3fb8704fc6672e4a72ecf1ea12e"),
        release: LAST_RELEASE,
        fault: Some(Fault {
            detail: "a strategy off EigenLayer's whitelist stops all payments to stakers, and it cannot opt in to EigenLayer's fee",
            fix: SUCCESSOR,
        }),
    },
];

impl EarlierCode {
    /// Finds a contract by the hash of its creation code.
    pub fn find(kind: Kind, hash: B256) -> Option<&'static Self> {
        EARLIER_CODE.iter().find(|code| code.name == kind.artifact().contract_name && code.hash == hash)
    }

    /// How many of this release's last constructor parameters it lacks.
    pub fn missing_parameters(&self) -> usize {
        // `slashCap`
        usize::from(self.name == "AvsGovernance")
    }
}

#[cfg(test)]
mod tests {
    use alloy::primitives::keccak256;

    use super::*;

    #[test]
    fn every_entry_is_other_code_of_a_networks_contract() {
        for code in EARLIER_CODE {
            let mut artifacts = Kind::ALL.iter().map(|kind| kind.artifact());
            let current = artifacts.find(|artifact| artifact.contract_name == code.name);
            assert!(current.is_some_and(|current| keccak256(&current.bytecode) != code.hash), "{}", code.name);
        }
    }
}
