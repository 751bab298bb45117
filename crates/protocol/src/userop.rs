//! ERC-4337 user operations, as EntryPoint v0.7 packs and hashes them.
//!
//! Operations of workflows never deploy an account, so `initCode` is always empty and is not transmitted. The signature
//! contains the consent's terms (64 bytes), and is not part of the hash.

use alloy_core::primitives::{Address, B256, Bytes, KECCAK256_EMPTY, U256, keccak256};
use alloy_core::sol;
use alloy_core::sol_types::SolValue;
use serde::{Deserialize, Serialize};

use crate::occurrence::{Occurrence, Share};
use crate::paymaster::{Payer, Paymaster};

sol! {
    /// A user operation as EntryPoint v0.7 takes it.
    #[derive(Debug, PartialEq, Eq)]
    struct PackedUserOperation {
        address sender;
        uint256 nonce;
        bytes initCode;
        bytes callData;
        bytes32 accountGasLimits;
        uint256 preVerificationGas;
        bytes32 gasFees;
        bytes paymasterAndData;
        bytes signature;
    }

    /// The call with which a bundler hands operations to the EntryPoint.
    function handleOps(PackedUserOperation[] ops, address beneficiary) external;
}

/// The session and the time in which an operation may run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct ConsentTerms {
    /// Identifier of the session.
    pub session_key: Address,
    /// First second (Unix time of the target chain) at which the operation is valid.
    pub valid_after: u64,
    /// Last second at which the operation is valid.
    pub valid_until: u64,
    /// The share of the waiting events that it handled.
    #[serde(default)]
    pub share: Share,
}

impl ConsentTerms {
    /// The number that the operation spends at the validator module. It contains the occurrence, and whether events
    /// were left to the next run.
    #[must_use]
    pub fn number(&self, occurrence: Occurrence) -> U256 {
        (U256::from(occurrence.workflow) << 64) | U256::from(self.share.code(occurrence.slot))
    }

    /// `abi.encodePacked(sessionKey, sessionNonce, validAfter, validUntil)`, with 48-bit times: 64 bytes.
    #[must_use]
    pub fn encode(&self, occurrence: Occurrence) -> Bytes {
        let mut bytes = Vec::with_capacity(64);
        bytes.extend_from_slice(self.session_key.as_slice());
        bytes.extend_from_slice(&self.number(occurrence).to_be_bytes::<32>());
        bytes.extend_from_slice(&self.valid_after.to_be_bytes()[2..]);
        bytes.extend_from_slice(&self.valid_until.to_be_bytes()[2..]);
        bytes.into()
    }
}

/// An operation of a workflow.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct UserOperation {
    /// The smart account.
    pub sender: Address,
    /// EntryPoint nonce: a key with validator module and lane (192 bits, [`nonce_keys`]), and a sequence (64).
    pub nonce: U256,
    /// Data with which the EntryPoint calls the account.
    pub call_data: Bytes,
    /// Gas for validation.
    pub verification_gas: u64,
    /// Gas for execution.
    pub call_gas: u64,
    /// Gas paid for what the EntryPoint cannot measure.
    pub pre_verification_gas: u64,
    /// Highest total fee, in wei per gas.
    pub max_fee: u128,
    /// Highest tip for the block's proposer, in wei per gas.
    pub max_priority_fee: u128,
    /// The contract that pays for it, if the account does not.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub paymaster: Option<Paymaster>,
}

impl UserOperation {
    /// `hash(userOp)` of EntryPoint v0.7. It covers the EntryPoint and the chain, but not the signature.
    #[must_use]
    pub fn hash(&self, entry_point: Address, chain_id: u64) -> B256 {
        let packed = (
            self.sender,
            self.nonce,
            KECCAK256_EMPTY,
            keccak256(&self.call_data),
            self.account_gas_limits(),
            U256::from(self.pre_verification_gas),
            self.gas_fees(),
            self.paymaster.as_ref().map_or(KECCAK256_EMPTY, |paymaster| keccak256(paymaster.encode())),
        )
            .abi_encode();
        keccak256((keccak256(packed), entry_point, U256::from(chain_id)).abi_encode())
    }

    /// The operation in the contracts' encoding, with the consent's terms as its signature.
    #[must_use]
    pub fn packed(&self, terms: &ConsentTerms, occurrence: Occurrence) -> PackedUserOperation {
        self.signed(terms.encode(occurrence))
    }

    /// The operation in the contracts' encoding, with this signature.
    #[must_use]
    pub fn signed(&self, signature: Bytes) -> PackedUserOperation {
        PackedUserOperation {
            sender: self.sender,
            nonce: self.nonce,
            initCode: Bytes::new(),
            callData: self.call_data.clone(),
            accountGasLimits: self.account_gas_limits(),
            preVerificationGas: U256::from(self.pre_verification_gas),
            gasFees: self.gas_fees(),
            paymasterAndData: self.paymaster_and_data(),
            signature,
        }
    }

    /// Most gas that this operation may use.
    #[must_use]
    pub fn gas(&self) -> u64 {
        let own = self.verification_gas.saturating_add(self.call_gas).saturating_add(self.pre_verification_gas);
        own.saturating_add(self.paymaster.as_ref().map_or(0, Paymaster::gas))
    }

    /// The operation's payer.
    #[must_use]
    pub fn payer(&self) -> Payer {
        match &self.paymaster {
            Some(paymaster) => Payer::Paymaster(paymaster.address),
            None => Payer::Account(self.sender),
        }
    }

    /// `paymasterAndData`: empty if the account pays.
    #[must_use]
    pub fn paymaster_and_data(&self) -> Bytes {
        self.paymaster.as_ref().map_or_default(Paymaster::encode)
    }

    fn account_gas_limits(&self) -> B256 {
        pack_pair(u128::from(self.verification_gas), u128::from(self.call_gas))
    }

    fn gas_fees(&self) -> B256 {
        pack_pair(self.max_priority_fee, self.max_fee)
    }
}

/// The EntryPoint nonce key of an occurrence's operation. The account finds the validator module in the key's upper
/// bits.
#[must_use]
pub fn nonce_key(module: Address, occurrence: Occurrence) -> U256 {
    lane_key(module, occurrence.lane())
}

/// The EntryPoint nonce key of a lane.
#[must_use]
pub fn lane_key(module: Address, lane: u32) -> U256 {
    (U256::from_be_slice(module.as_slice()) << 32) | U256::from(lane)
}

/// The keys that accounts may have for a lane: the common one, Nexus's and Kernel's.
///
/// Nexus has 3 bytes of the lane, the mode 0 and the module. Kernel has the mode 0, the type 1, the module and 2 bytes
/// of the lane.
#[must_use]
pub fn nonce_keys(module: Address, lane: u32) -> [U256; 3] {
    let nexus_key = (U256::from(lane & 0xff_ffff) << 168) | U256::from_be_slice(module.as_slice());
    [lane_key(module, lane), nexus_key, kernel_key(module, lane)]
}

/// The next sequence number under each of a lane's [keys](nonce_keys).
pub type Sequences = [u64; 3];

/// The storage slot in which EntryPoint v0.7 counts the operations of a nonce key. Its table of nonces is in slot 1.
#[must_use]
pub fn nonce_slot(account: Address, key: U256) -> U256 {
    let keys = keccak256((account, U256::ONE).abi_encode());
    keccak256((key, keys).abi_encode()).into()
}

/// A Kernel account's nonce key for a lane.
#[must_use]
pub fn kernel_key(module: Address, lane: u32) -> U256 {
    (U256::ONE << 176) | (U256::from_be_slice(module.as_slice()) << 16) | U256::from(lane & 0xffff)
}

/// The lane in a nonce key, as far as its [layout](nonce_keys) holds it; `None` if the key does not name the module.
#[must_use]
pub fn lane_of(module: Address, key: U256) -> Option<u32> {
    let lanes: [u32; 3] = [key.wrapping_to(), (key >> 168_usize).wrapping_to(), key.wrapping_to::<u16>().into()];
    (0..lanes.len()).find(|layout| nonce_keys(module, lanes[*layout])[*layout] == key).map(|layout| lanes[layout])
}

fn pack_pair(high: u128, low: u128) -> B256 {
    let mut bytes = [0; 32];
    bytes[..16].copy_from_slice(&high.to_be_bytes());
    bytes[16..].copy_from_slice(&low.to_be_bytes());
    bytes.into()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_layout_keeps_the_low_bits_of_the_lane() {
        let module = Address::repeat_byte(0xab);
        let keys = nonce_keys(module, 0x0102_0304);
        assert_eq!(keys.map(|key| lane_of(module, key)), [0x0102_0304, 0x02_0304, 0x0304].map(Some));
        assert_eq!(keys.map(|key| lane_of(Address::repeat_byte(1), key)), [None; 3]);
    }
}
