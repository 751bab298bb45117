//! The contracts' bindings.

pub use ditto_chain::bindings::attestation_center::AttestationCenter;
pub use ditto_chain::bindings::hook::DittoHook;
pub use ditto_chain::bindings::obls::OBLS;
pub use ditto_chain::bindings::validator_module::DittoValidatorModule;
pub use ditto_executor::contracts::DittoEntryPoint;
pub use ditto_executor::contracts::fees::ProtocolFees;
pub use ditto_stake::bindings::challenges::ChallengeManager;
pub use ditto_stake::bindings::governance::AvsGovernance;
pub use ditto_stake::bindings::handler::InternalTaskHandler;
pub use ditto_stake::bindings::payments::StakerPayments;
pub use ditto_stake::bindings::powers::StakePowers;
pub use ditto_stake::bindings::slasher::Slasher;
pub use ditto_stake::bindings::treasury::Rewards;

/// Values of the ChallengeManager's `Fault` that have an optional penalty, with their keys in the file.
pub const OPTIONAL_FAULTS: [(u8, &str); 2] = [(2, "challenges.dissent_bps"), (3, "challenges.rejected_bps")];
/// As `Rewards.maxGasRewarded`, which is also the highest service fee.
pub const MAX_GAS_REWARDED: u16 = 20_000;
/// A slot after every delay.
pub const DISTANT_SLOT: u64 = 1 << 32;

alloy::sol!(AnnouncementGuard, "../abi/AnnouncementGuard.json");

alloy::sol! {
    interface NetworkDeployer {
        function deploy(string name, bytes code, bytes arguments) external;
        function recordOf(address deployed) external view returns (bytes32 codeHash, bytes arguments);
    }

    interface Ownable {
        function owner() external view returns (address);
        function pendingOwner() external view returns (address);
        function transferOwnership(address newOwner) external;
        function acceptOwnership() external;
    }

    interface Safe {
        function getOwners() external view returns (address[]);
        function getThreshold() external view returns (uint256);
    }

    /// Getters that tell EigenLayer's contracts apart.
    interface EigenLayer {
        function DEALLOCATION_DELAY() external view returns (uint32);
        function avsOperatorStatus(address avs, address operator) external view returns (uint8);
        function CALCULATION_INTERVAL_SECONDS() external view returns (uint32);
        function delegation() external view returns (address);
        function underlyingToken() external view returns (address);
    }

    interface Erc20 {
        function approve(address spender, uint256 amount) external;
    }
}
