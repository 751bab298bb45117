//! Contract bindings, generated from the checked-in artifacts in `abi/`.
//!
//! Each contract has its own module, because the generator repeats the structs that contracts share. The devnet
//! binds the contracts that only it needs (EntryPoint, accounts, demo targets).

#![allow(missing_docs, clippy::too_many_arguments, clippy::pub_underscore_fields)]

/// `sol!` with a client for alloy's providers, which WebAssembly lacks.
macro_rules! with_client {
    ($($contract:tt)*) => {
        #[cfg(not(target_family = "wasm"))]
        alloy::sol! { #[sol(rpc)] $($contract)* }
        #[cfg(target_family = "wasm")]
        alloy::sol! { $($contract)* }
    };
}

pub mod attestation_center {
    with_client!(
        #[derive(Debug, PartialEq, Eq)]
        AttestationCenter,
        "../../abi/AttestationCenter.json"
    );
}

pub mod obls {
    with_client!(
        #[derive(Debug, PartialEq, Eq)]
        OBLS,
        "../../abi/OBLS.json"
    );
}

/// The part of the `InternalTaskHandler` that elections depend on.
pub mod rests {
    alloy::sol!(
        #[derive(Debug, PartialEq, Eq)]
        interface PerformerRests {
            struct Resting {
                address operator;
                uint64 until;
            }
            function resting() external view returns (Resting[] memory);
        }
    );
}

pub mod hook {
    with_client!(
        #[derive(Debug, PartialEq, Eq)]
        DittoHook,
        "../../abi/DittoHook.json"
    );
}

pub mod validator_module {
    with_client!(
        #[derive(Debug, PartialEq, Eq)]
        DittoValidatorModule,
        "../../abi/DittoValidatorModule.json"
    );
}

pub mod daily_budgets {
    alloy::sol!(
        #[derive(Debug, PartialEq, Eq)]
        DailyBudgets,
        "../../abi/DailyBudgets.json"
    );
}

pub mod registry {
    with_client!(
        #[derive(Debug, PartialEq, Eq)]
        WorkflowRegistry,
        "../../abi/WorkflowRegistry.json"
    );
}

pub mod curators {
    use alloy::primitives::{Address, address};

    alloy::sol!(
        #[derive(Debug, PartialEq, Eq)]
        Curators,
        "../../abi/Curators.json"
    );

    /// The contract's address on every chain. Any account can deploy it there through [`DEPLOYER`].
    pub const ADDRESS: Address = address!("4470603A3D09cc411F338bebE5B556621596B815");
    /// The deterministic deployer. It takes a salt, which is zero here, and the bytecode.
    pub const DEPLOYER: Address = address!("4e59b44847b379578588920cA78FbF26c0B4956C");
}

pub mod call_meter {
    alloy::sol!(
        #[derive(Debug, PartialEq, Eq)]
        CallMeter,
        "../../abi/CallMeter.json"
    );
}

#[cfg(not(target_family = "wasm"))]
pub mod call_each {
    pub use crate::rpc::client::call_each::CallEach;
}

pub mod calls_in_order {
    alloy::sol!(CallsInOrder, "../../abi/CallsInOrder.json");
}

pub mod item_meter {
    alloy::sol!(
        #[derive(Debug, PartialEq, Eq)]
        ItemMeter,
        "../../abi/ItemMeter.json"
    );
}

pub mod dry_run {
    use alloy::sol_types::SolStruct;
    use ditto_protocol::consent::SigningDomain;
    use ditto_protocol::task::Task;

    alloy::sol!(
        #[derive(Debug, PartialEq, Eq)]
        DryRun,
        "../../abi/DryRun.json"
    );

    impl DryRun::Certified {
        /// A task's operation, with the consent that its certificate would give.
        #[must_use]
        pub fn new(domain: &SigningDomain, task: &Task) -> Self {
            Self { op: task.packed().into(), consent: domain.consent(task).eip712_hash_struct() }
        }
    }
}

pub use ditto_protocol::userop::PackedUserOperation;

/// The generated modules have their own copies of the type.
macro_rules! copied_in {
    ($($copy:ty),*) => {$(
        impl From<PackedUserOperation> for $copy {
            fn from(op: PackedUserOperation) -> Self {
                Self {
                    sender: op.sender,
                    nonce: op.nonce,
                    initCode: op.initCode,
                    callData: op.callData,
                    accountGasLimits: op.accountGasLimits,
                    preVerificationGas: op.preVerificationGas,
                    gasFees: op.gasFees,
                    paymasterAndData: op.paymasterAndData,
                    signature: op.signature,
                }
            }
        }
    )*};
}
copied_in!(attestation_center::AttestationCenter::PackedUserOperation, dry_run::DryRun::PackedUserOperation);

with_client! {
    /// The part of EntryPoint v0.7 that operators read.
    #[derive(Debug)]
    interface EntryPoint {
        event UserOperationEvent(
            bytes32 indexed userOpHash,
            address indexed sender,
            address indexed paymaster,
            uint256 nonce,
            bool success,
            uint256 actualGasCost,
            uint256 actualGasUsed
        );
        event UserOperationRevertReason(
            bytes32 indexed userOpHash, address indexed sender, uint256 nonce, bytes revertReason
        );
        event PostOpRevertReason(
            bytes32 indexed userOpHash, address indexed sender, uint256 nonce, bytes revertReason
        );
        error PostOpReverted(bytes returnData);
        error FailedOp(uint256 opIndex, string reason);
        error FailedOpWithRevert(uint256 opIndex, string reason, bytes inner);
        function getNonce(address sender, uint192 key) external view returns (uint256 nonce);
        function balanceOf(address account) external view returns (uint256);
    }
}
