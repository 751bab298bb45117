//! The gas limit of a submission.
//!
//! `contracts/forks` tests it on chains before and after Glamsterdam.

/// One transaction's gas cap (EIP-7825).
pub const GAS_CAP: u64 = ditto_protocol::network::NetworkConfig::TRANSACTION_GAS;
/// The contract's work around the handover: proposal, digests, set and pairing, and the bits of settled tasks. The
/// measured value is lower, also with expensive storage (EIP-8037).
const VERIFICATION: u64 = 450_000;
/// Reading, hashing and accounting of one task, and at worst one point addition of one signer.
const PER_TASK: u64 = 8_000;
const PER_SIGNER: u64 = 1_500;
const TRANSACTION: u64 = 21_000;
/// The least gas for a byte of calldata: 64 since EIP-7976, 40 before (EIP-7623). Unused gas costs nothing, so the
/// higher value is always safe.
const FLOOR_PER_BYTE: u64 = 64;

/// The gas limit: the contract's required gas for the handover, plus the work around it. An estimate would be wrong:
/// the handover catches failures, so a call with too little gas looks successful to the endpoint.
#[must_use]
pub fn limit(calldata: &[u8], tasks: u64, signers: u64, required: u64, margin_percent: u64) -> u64 {
    let floor = TRANSACTION + FLOOR_PER_BYTE * calldata.len() as u64;
    let overhead = VERIFICATION + PER_TASK * tasks + PER_SIGNER * signers;
    // The contract measures the remaining gas, and `submit` is the outermost call, so no caller withholds a 64th.
    let sum = intrinsic(calldata).saturating_add(overhead).saturating_add(required);
    sum.saturating_add(sum.saturating_mul(margin_percent) / 100).max(floor).min(GAS_CAP)
}

/// The gas limit of a submission that `used` this much in a simulation. `headroom` covers the limits of its calls and
/// the hook's reserve, so no call can starve the others by behaving differently in the block.
#[must_use]
pub fn measured_limit(calldata: &[u8], used: u64, headroom: u64) -> u64 {
    let sum = used.saturating_add(headroom);
    // The contract demands that a sixteenth is left, as proof that nothing ran out of gas.
    sum.saturating_add(sum / 15).max(TRANSACTION + FLOOR_PER_BYTE * calldata.len() as u64).min(GAS_CAP)
}

/// The gas of a transaction with this calldata before any code runs: four for a zero byte, sixteen for another one.
#[must_use]
pub fn intrinsic(calldata: &[u8]) -> u64 {
    let zeros = calldata.iter().filter(|byte| **byte == 0).count() as u64;
    TRANSACTION + 4 * zeros + 16 * (calldata.len() as u64 - zeros)
}
