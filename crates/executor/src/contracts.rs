//! Contract bindings, generated from the artifacts in `abi/`.

#![allow(missing_docs, clippy::too_many_arguments, clippy::pub_underscore_fields)]

pub mod entry_point {
    alloy::sol!(
        #[derive(Debug, PartialEq, Eq)]
        DittoEntryPoint,
        "../../abi/DittoEntryPoint.json"
    );
}

pub mod fees {
    alloy::sol!(
        #[derive(Debug, PartialEq, Eq)]
        ProtocolFees,
        "../../abi/ProtocolFees.json"
    );
}

pub mod run_meter {
    alloy::sol!(
        #[derive(Debug, PartialEq, Eq)]
        RunMeter,
        "../../abi/RunMeter.json"
    );
}

pub use entry_point::DittoEntryPoint;
pub use entry_point::DittoEntryPoint::Workflow;
