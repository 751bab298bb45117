//! Bindings of contracts that only the devnet uses: the EntryPoint's deposits, accounts, demo targets.
//! The others are in `ditto_chain::bindings`.

#![allow(missing_docs, clippy::too_many_arguments, clippy::pub_underscore_fields)]

pub mod entry_point {
    use alloy::primitives::Bytes;

    // Not generated from the artifact, because the generator confuses the scopes of its structs.
    alloy::sol! {
        #[sol(rpc)]
        #[derive(Debug)]
        interface EntryPoint {
            function balanceOf(address account) external view returns (uint256);
            function depositTo(address account) external payable;
        }
    }

    /// The deployment bytecode of the canonical EntryPoint, from its npm package.
    pub fn bytecode() -> anyhow::Result<Bytes> {
        Ok(ditto_fixtures::npm::account_abstraction("EntryPoint")?)
    }
}

pub mod account {
    alloy::sol!(
        #[derive(Debug)]
        DittoAccount,
        "../../abi/DittoAccount.json"
    );
}

pub mod account_factory {
    alloy::sol!(
        #[sol(rpc)]
        #[derive(Debug)]
        DittoAccountFactory,
        "../../abi/DittoAccountFactory.json"
    );
}

pub mod curated_calls {
    alloy::sol!(
        #[derive(Debug)]
        CuratedCalls,
        "../../abi/CuratedCalls.json"
    );
}

pub mod curated_vault {
    alloy::sol!(
        #[derive(Debug)]
        CuratedVault,
        "../../abi/CuratedVault.json"
    );
}

pub mod counter {
    alloy::sol!(
        #[sol(rpc)]
        #[derive(Debug)]
        OccurrenceCounter,
        "../../abi/OccurrenceCounter.json"
    );
}

pub mod token {
    alloy::sol!(
        #[sol(rpc)]
        #[derive(Debug)]
        DemoToken,
        "../../abi/DemoToken.json"
    );
}

pub mod oracle {
    alloy::sol!(
        #[derive(Debug)]
        DemoOracle,
        "../../abi/DemoOracle.json"
    );
}

pub mod pool {
    alloy::sol!(
        #[sol(rpc)]
        #[derive(Debug)]
        DemoPool,
        "../../abi/DemoPool.json"
    );
}

pub mod vault {
    alloy::sol!(
        #[derive(Debug)]
        DemoVault,
        "../../abi/DemoVault.json"
    );
}

pub mod allocation_manager {
    alloy::sol!(
        #[sol(rpc)]
        #[derive(Debug)]
        DevnetAllocationManager,
        "../../abi/DevnetAllocationManager.json"
    );
}

pub mod avs_directory {
    alloy::sol!(
        #[sol(rpc)]
        #[derive(Debug)]
        DevnetAVSDirectory,
        "../../abi/DevnetAVSDirectory.json"
    );
}

pub mod delegation_manager {
    alloy::sol!(
        #[sol(rpc)]
        #[derive(Debug)]
        DevnetDelegationManager,
        "../../abi/DevnetDelegationManager.json"
    );
}

pub mod strategy {
    alloy::sol!(
        #[sol(rpc)]
        #[derive(Debug)]
        DevnetStrategy,
        "../../abi/DevnetStrategy.json"
    );
}

pub mod rewards_coordinator {
    alloy::sol!(
        #[sol(rpc)]
        #[derive(Debug)]
        DevnetRewardsCoordinator,
        "../../abi/DevnetRewardsCoordinator.json"
    );
}
