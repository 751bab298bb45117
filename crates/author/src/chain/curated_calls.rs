//! The binding of `CuratedCalls`, through which vaults follow a curator.

alloy::sol!(CuratedCalls, "../../abi/CuratedCalls.json");
