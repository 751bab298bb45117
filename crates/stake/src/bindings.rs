//! Bindings of the contracts that only this crate needs, generated from `abi/`.

#![allow(missing_docs, clippy::too_many_arguments, clippy::pub_underscore_fields)]

pub mod governance {
    alloy::sol!(
        #[sol(rpc)]
        #[derive(Debug, PartialEq, Eq)]
        AvsGovernance,
        "../../abi/AvsGovernance.json"
    );
}

pub mod handler {
    alloy::sol!(
        #[sol(rpc)]
        #[derive(Debug, PartialEq, Eq)]
        InternalTaskHandler,
        "../../abi/InternalTaskHandler.json"
    );
}

pub mod treasury {
    alloy::sol!(
        #[sol(rpc)]
        #[derive(Debug, PartialEq, Eq)]
        Rewards,
        "../../abi/Rewards.json"
    );
}

pub mod challenges {
    alloy::sol!(
        #[sol(rpc)]
        #[derive(Debug, PartialEq, Eq)]
        ChallengeManager,
        "../../abi/ChallengeManager.json"
    );
}

pub mod slasher {
    alloy::sol!(
        #[derive(Debug, PartialEq, Eq)]
        Slasher,
        "../../abi/Slasher.json"
    );
}

/// The encoding of a penalty in a message to the `Slasher`, which calls `AvsGovernance.penalize` for it.
pub mod penalty {
    alloy::sol!(
        function slash(address operator, uint256 wad, string evidence);
    );
}

pub mod powers {
    alloy::sol!(
        #[sol(rpc)]
        #[derive(Debug, PartialEq, Eq)]
        StakePowers,
        "../../abi/StakePowers.json"
    );
}

pub mod payments {
    alloy::sol!(
        #[sol(rpc)]
        #[derive(Debug, PartialEq, Eq)]
        StakerPayments,
        "../../abi/StakerPayments.json"
    );
}
