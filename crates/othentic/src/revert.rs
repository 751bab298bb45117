//! Explains the revert data of Othentic's contracts.

use alloy::hex;
use alloy::primitives::{Address, U256, keccak256};
use alloy::sol_types::{Panic, Revert, SolError};

alloy::sol! {
    /// ERC-4337's EntryPoint, which a network's hook may call.
    error FailedOp(uint256 opIndex, string reason);
}

/// Each error's signature and meaning. `{0}` and `{1}` stand for its arguments.
#[rustfmt::skip]
const ERRORS: &[(&str, &str)] = &[
    // AttestationCenter
    ("MessageAlreadySigned()", "this task was already submitted, and its verdict is final; a new task needs another `proofOfTask` or `data`"),
    ("InvalidPerformerSignature()", "the task's `signature` is not the performer's; it must sign the raw task hash, without EIP-191's prefix"),
    ("ECDSAInvalidSignature()", "the task's `signature` is not a valid ECDSA signature; v must be 27 or 28"),
    ("ECDSAInvalidSignatureLength(uint256)", "the task's `signature` has {0} bytes, not 65"),
    ("ECDSAInvalidSignatureS(bytes32)", "the task's `signature` has s in the upper half of the range; the performer must sign with low s (EIP-2)"),
    ("InactiveTaskPerformer()", "the task's performer is not an active operator"),
    ("InactiveAggregator()", "the sender is not an active operator; send with an operator's key"),
    ("OperatorNotRegistered(address)", "{0} is not an active operator; the performer must be one, and so must the sender unless aggregation is open"),
    ("InvalidTaskDefinition()", "the task definition has expired"),
    ("TaskDefinitionNotFound(uint16)", "task definition {0} does not exist; check `taskDefinitionId`"),
    ("InvalidAttesterSet()", "there are more attesters than the task definition's restricted list has"),
    ("InvalidRestrictedAttester(uint256,uint256)", "task definition {0} does not allow attester {1}"),
    ("InvalidMaximumNumberOfAttesters()", "there are more attesters than the task definition allows"),
    ("InsufficientVotingPowerForTaskDefinition(uint16,uint256)", "the operator has less voting power than task definition {0} requires ({1})"),
    ("FlowIsCurrentlyPaused()", "the network's governance has paused this function"),
    ("ReentrancyGuardReentrantCall()", "the network's hook called the AttestationCenter again"),
    ("InvalidOperatorsForPayment()", "no operator in the range has fees to claim"),
    ("InvalidRangeForBatchPaymentRequest()", "the payment's range of operator ids is empty or exceeds the registered ids"),
    ("InvalidWadToSlash()", "the share to slash is out of range"),
    ("EigenRewardsDurationExceedsMaximum()", "an EigenLayer reward period lasts at most 70 days"),
    ("EigenRewardsDurationNotMultipleOfInterval()", "an EigenLayer reward period must last a multiple of 7 days"),
    ("EigenRewardsStartTimestampNotMultipleOfInterval()", "an EigenLayer reward period must start at a multiple of 7 days"),
    ("EigenRewardsStartTimestampTooFarInPast()", "an EigenLayer reward period starts at most 168 days ago"),
    ("EigenRewardsMustBeRetroactive()", "an EigenLayer reward period must have ended"),
    ("EigenRewardsMaxRewardsAmountExceeded(uint256)", "rewards of {0} exceed EigenLayer's maximum"),
    ("EigenRewardsNotSupportedOnL2()", "this network pays rewards on L2, where EigenLayer's are unavailable"),
    // OBLS
    ("InsufficientVotingPower()", "the attesters have too little voting power: approval needs two thirds of the total, rejection one third"),
    ("InvalidOBLSSignature()", "a BLS signature does not match the registered keys: the performer's, or the attesters' sum"),
    ("InvalidOperatorIndexes()", "the attesters' ids are not strictly ascending"),
    ("InvalidOperatorIndex()", "no BLS key is registered for this operator id"),
    ("InactiveOperator(uint256)", "operator {0} is not active"),
    ("OperatorDoesNotHaveMinimumVotingPower(uint256)", "operator {0} has less voting power than the task definition's minimum"),
    ("InvalidRequiredVotingPower()", "the total voting power is so small that the quorum rounds to zero"),
    ("InvalidAuthSignature()", "the proof of possession is not for this key, operator, contract and chain"),
    ("BNAddCallFailed()", "the chain's BN254 addition precompile failed, usually for lack of gas"),
    // AvsGovernance and its message handler
    ("NotEnoughVotingPower()", "the operator's stake is below the network's minimum"),
    ("OperatorAlreadyRegistered()", "the operator is already registered"),
    ("OperatorNotRegistered()", "the operator is not registered at the AvsGovernance"),
    ("InvalidAllowlistAuthToken()", "the network has an allowlist, and the token is not valid for this operator"),
    ("InvalidRewardsReceiver()", "the rewards receiver is not a valid address"),
    ("ModificationDelayNotPassed()", "the waiting period of the queued change has not ended"),
    ("InvalidStakingContract()", "the network does not support this staking contract"),
    ("StakingContractsNotInAscendingOrder()", "the staking contracts are not sorted by address"),
    ("InvalidMultiplier()", "the staking contract's multiplier is out of range"),
    ("SlashingConfigNotFound()", "slashing is not configured for this condition"),
    ("InvalidVetoSlashRange()", "the range of veto requests is not valid"),
    ("NotEnoughNative(uint256)", "the network's message handler cannot pay the bridge's fee ({0} wei); its governance must fund it"),
    // All contracts
    ("AccessControlUnauthorizedAccount(address,bytes32)", "{0} does not have the role {1}"),
];

/// The meaning of revert data, followed by the error's name.
pub(crate) fn explain(data: &[u8]) -> String {
    let Some((selector, arguments)) = data.split_first_chunk::<4>() else {
        return "the contract gave no reason: it may not have this function, or the network's hook failed".into();
    };
    if let Some((signature, meaning)) = ERRORS.iter().find(|(signature, _)| keccak256(signature).starts_with(selector))
    {
        let (name, types) = signature.trim_end_matches(')').split_once('(').unwrap_or_default();
        let mut words = arguments.as_chunks::<32>().0.iter().map(|word| word.as_slice());
        let meaning = types.split(',').enumerate().fold((*meaning).to_owned(), |meaning, (index, kind)| {
            meaning.replace(&format!("{{{index}}}"), &argument(kind, words.next()))
        });
        return format!("{meaning} ({name})");
    }
    // Debug formatting escapes control characters in a contract's text.
    if let Ok(Revert { reason }) = Revert::abi_decode(data) {
        format!("the contract or the network's hook reported {reason:?}")
    } else if let Ok(FailedOp { reason, .. }) = FailedOp::abi_decode(data) {
        format!("the EntryPoint refused the task's user operation with {reason:?} (FailedOp)")
    } else if let Ok(panic) = Panic::abi_decode(data) {
        format!("the contract or the network's hook ended with a {panic}")
    } else {
        format!("the error 0x{} is unknown, and may come from the network's hook", hex::encode(selector))
    }
}

fn argument(kind: &str, word: Option<&[u8]>) -> String {
    match (kind, word) {
        (_, None) => "?".into(),
        ("address", Some(word)) => Address::from_slice(&word[12..]).to_string(),
        ("bytes32", Some(word)) => hex::encode_prefixed(word),
        (_, Some(word)) => U256::from_be_slice(word).to_string(),
    }
}

#[cfg(test)]
mod tests {
    use alloy::sol_types::SolValue;

    use super::*;

    #[test]
    fn every_selector_of_the_deployed_contracts_is_explained() {
        let selectors = "8a206046 57c3c396 46d3a4a9 4e178c54 bd620133 5a31d91b 42643c32 0a8d4779 b2ccc0ce 0236998b \
            9375157a 17337808 9ac893ad 722fdba9 f645eedf 13536031 9464cf79 e9742bc3 c1794957 63721360 ac187e31 ba36d179 \
            4bf010dd fce698f7 d78bce0c 3ee5aeb5 cabeb655 f319be95 692bf555 03f4a78e 1550a730 8af6bdef e337186c 7f023c72 \
            c21baae7 38679d1a 42ee68b5 25ec6c1f d2342ec7 00cc6ac7 8ce7a3f1 3d8c6f98 b854d241 6f12f3dc 98d3bac3 448f79a4 \
            9f704120 e2517d3f";
        for selector in selectors.split_whitespace() {
            let text = explain(&hex::decode(selector).unwrap());
            assert!(!text.contains("unknown") && !text.contains('{'), "{selector}: {text}");
        }
    }

    #[test]
    fn arguments_and_foreign_errors_are_shown() {
        let restricted = [&hex!("b2ccc0ce")[..], &(U256::from(7), U256::from(33)).abi_encode()].concat();
        assert_eq!(explain(&restricted), "task definition 7 does not allow attester 33 (InvalidRestrictedAttester)");
        let operator = Address::repeat_byte(0xab);
        assert!(explain(&[&hex!("bd620133")[..], &operator.abi_encode()].concat()).starts_with(&operator.to_string()));
        assert!(explain(&Revert::from("no\x1b[2J").abi_encode()).ends_with(r#""no\u{1b}[2J""#));
        assert!(explain(&FailedOp { opIndex: U256::ZERO, reason: "AA25".into() }.abi_encode()).contains("AA25"));
        assert!(explain(&Panic::from(0x11).abi_encode()).contains("overflow"));
        assert!(explain(&hex!("deadbeef00")).contains("0xdeadbeef is unknown"));
        assert!(explain(&[]).contains("no reason"));
    }
}
