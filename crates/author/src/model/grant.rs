//! A wallet's permission for an account to take its funds: an ERC-7715 grant, redeemed at MetaMask's DelegationManager
//! (ERC-7710).
//!
//! A session's limits cannot look into a redemption's arguments. So the grant's own caveats must confine it to paying the
//! account, from which the session's limits apply.

use alloy::primitives::{Address, B256, Bytes, U256, address, keccak256};
use alloy::sol_types::{SolCall, SolValue};
use ditto_sandbox_api::Call;
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::model::amount::Amount;
use crate::model::erc20::transferCall;

/// Version 1.3.0 of the delegation framework has these addresses on every chain.
pub(crate) const MANAGER: Address = address!("0xdb9B1e94B5b69Df7e401DDbedE43491141047dB3");
const TOKEN_PERIOD: Address = address!("0x474e3Ae7E169e940607cC624Da8A15Eb120139aB");
const ETHER_PERIOD: Address = address!("0x9BC0FAf4Aca5AE429F4c06aEEaC517520CB16BD9");
const ALLOWED_CALLDATA: Address = address!("0xc2b0d624c1c4319760C96503BA27C347F3260f55");
const ALLOWED_TARGETS: Address = address!("0x7F20f61b1f09b08D970938F6fa563634d65c4EeB");
const EXACT_CALLDATA: Address = address!("0x99F2e9bF15ce5eC84685604836F71aB835DBBdED");
const TIMESTAMP: Address = address!("0x1046bb45C8d673d4ea75321280DB34899413c069");
const VALUE_AT_MOST: Address = address!("0x92Bf12322527cAA612fd31a0e810472BBB106A8F");

/// The key in a script's arguments that holds the call with which it redeems its grant.
pub(crate) const ARGUMENT: &str = "grant";

alloy::sol! {
    #[derive(Debug)]
    struct Caveat { address enforcer; bytes terms; bytes args; }
    #[derive(Debug)]
    struct Delegation { address delegate; address delegator; bytes32 authority; Caveat[] caveats; uint256 salt; bytes signature; }
    function redeemDelegations(bytes[] contexts, bytes32[] modes, bytes[] executions);
    function disableDelegation(Delegation delegation);
}

/// The `[grant]` table.
#[derive(Clone, Debug, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct GrantTable {
    /// The `context` of the wallet's answer to `wallet_requestExecutionPermissions`.
    #[schemars(with = "String")]
    pub(crate) context: Bytes,
    /// How much a run takes from the wallet, in the token's smallest unit. Default: what the steps pay.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) amount: Option<Amount>,
}

/// A grant that can only pay its account.
#[derive(Clone, Debug)]
pub struct Grant {
    pub delegation: Delegation,
    /// `None` is ether.
    pub token: Option<Address>,
    /// The caveat that counts the amounts.
    pub counter: Caveat,
    /// The most that can be taken in one period.
    pub allowance: U256,
    /// `None` if the allowance never renews.
    pub period_seconds: Option<u64>,
}

/// Why a grant is refused.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum Refusal {
    #[error("it is not the `context` of one permission from MetaMask: copy all of it from the wallet's answer")]
    Malformed,
    #[error("it is neither an allowance nor a periodic permission, for ether or for a token: request one of these")]
    Kind,
    #[error("it would let a quorum of operators choose the recipient: request it with the rule `payee`, set to {0}")]
    Payee(Address),
    #[error(
        "it would let a quorum of operators do more than transfer its funds: request one of MetaMask's standard permissions"
    )]
    Loose,
}

impl Grant {
    /// Reads a permission's context.
    pub(crate) fn read(context: &[u8]) -> Result<Self, Refusal> {
        let chain = Vec::<Delegation>::abi_decode(context).map_err(|_| Refusal::Malformed)?;
        let [delegation] = <[Delegation; 1]>::try_from(chain).map_err(|_| Refusal::Malformed)?;
        let account = delegation.delegate;
        let caveats = &delegation.caveats;
        let has_caveat =
            |enforcer, terms: &[u8]| caveats.iter().any(|caveat| caveat.enforcer == enforcer && caveat.terms == *terms);
        let counter = caveats.iter().find(|caveat| [TOKEN_PERIOD, ETHER_PERIOD].contains(&caveat.enforcer));
        let counter = counter.ok_or(Refusal::Kind)?.clone();
        // The terms are packed: the token, if there is one, then the amount, the period and the start.
        let (token, numbers) = counter.terms.split_last_chunk::<96>().ok_or(Refusal::Malformed)?;
        let (token, pays_account, only_transfers) = if counter.enforcer == TOKEN_PERIOD {
            let token = Address::try_from(token).map_err(|_| Refusal::Malformed)?;
            let recipient = (U256::from(transferCall::SELECTOR.len()), account).abi_encode();
            (Some(token), has_caveat(ALLOWED_CALLDATA, &recipient), has_caveat(VALUE_AT_MOST, B256::ZERO.as_slice()))
        } else {
            // With call data, the wallet could be made to command the account that it owns.
            (None, has_caveat(ALLOWED_TARGETS, account.as_slice()), has_caveat(EXACT_CALLDATA, &[]))
        };
        if !pays_account {
            return Err(Refusal::Payee(account));
        }
        if !only_transfers {
            return Err(Refusal::Loose);
        }
        let allowance = U256::from_be_slice(&numbers[..32]);
        let period = U256::from_be_slice(&numbers[32..64]);
        Ok(Self { token, allowance, period_seconds: period.try_into().ok(), counter, delegation })
    }

    /// When it ends, in Unix seconds. The terms are a beginning and an end of 16 bytes each, and zero is no end.
    pub(crate) fn expiry(&self) -> Option<u64> {
        let windows =
            self.delegation.caveats.iter().filter(|caveat| caveat.enforcer == TIMESTAMP && caveat.terms.len() == 32);
        windows
            .filter_map(|caveat| U256::from_be_slice(&caveat.terms[16..]).try_into().ok())
            .filter(|end| *end != 0)
            .min()
    }

    /// The start of its first period, in Unix seconds. The terms end with it.
    pub(crate) fn start(&self) -> u64 {
        self.counter.terms.last_chunk::<32>().map_or(0, |word| U256::from_be_bytes(*word).saturating_to())
    }

    /// The key under which the DelegationManager knows it: the EIP-712 hash of the signed fields.
    pub(crate) fn hash(&self) -> B256 {
        const DELEGATION: &str =
            "Delegation(address delegate,address delegator,bytes32 authority,Caveat[] caveats,uint256 salt)";
        const CAVEAT: &str = "Caveat(address enforcer,bytes terms)";
        let hash_words = |words: &[B256]| keccak256(words.concat());
        let Delegation { delegate, delegator, authority, caveats, salt, .. } = &self.delegation;
        let hash_caveat =
            |caveat: &Caveat| hash_words(&[keccak256(CAVEAT), caveat.enforcer.into_word(), keccak256(&caveat.terms)]);
        let caveats = hash_words(&Vec::from_iter(caveats.iter().map(hash_caveat)));
        let type_hash = keccak256([DELEGATION, CAVEAT].concat());
        hash_words(&[type_hash, delegate.into_word(), delegator.into_word(), *authority, caveats, (*salt).into()])
    }

    pub(crate) fn context(&self) -> Bytes {
        vec![self.delegation.clone()].abi_encode().into()
    }

    /// When its allowance renews next after `now`, in Unix seconds.
    pub(crate) fn renewal(&self, now: u64) -> Option<u64> {
        let start = self.start();
        let period = self.period_seconds?;
        start.checked_add((now.saturating_sub(start).checked_div(period)? + 1).checked_mul(period)?)
    }

    /// The grant that a call redeems, and the amount that it takes.
    pub fn redeemed_by(call: &Call) -> Option<(Self, U256)> {
        if MANAGER != call.to {
            return None;
        }
        let arguments = redeemDelegationsCall::abi_decode(&call.data).ok()?;
        let grant = Self::read(arguments.contexts.first()?).ok()?;
        let amount = U256::from_be_bytes(*arguments.executions.first()?.last_chunk::<32>()?);
        (grant.redemption(amount).abi_encode() == call.data).then_some((grant, amount))
    }

    /// The call that moves an amount from the wallet to the account.
    pub(crate) fn redemption(&self, amount: U256) -> redeemDelegationsCall {
        let to = self.delegation.delegate;
        let execution = match self.token {
            Some(token) => (token, U256::ZERO, transferCall { to, amount }.abi_encode()).abi_encode_packed(),
            None => (to, amount).abi_encode_packed(),
        };
        redeemDelegationsCall {
            contexts: vec![self.context()],
            modes: vec![B256::ZERO],
            executions: vec![execution.into()],
        }
    }

    /// [`Self::redemption`] as an entry of a manifest's `[[steps]]`.
    pub(crate) fn step(&self, amount: U256) -> serde_json::Value {
        let redeemDelegationsCall { contexts, modes, executions } = self.redemption(amount);
        json!({ "target": MANAGER, "abi": redeemDelegationsCall::SIGNATURE, "args": [contexts, modes, executions] })
    }
}

#[cfg(test)]
pub(crate) mod tests {
    use proptest::prelude::*;

    use super::*;

    const ACCOUNT: Address = Address::repeat_byte(1);

    fn context(caveats: &[(Address, Vec<u8>)]) -> Vec<u8> {
        let caveat = |(enforcer, terms): &(Address, Vec<u8>)| Caveat {
            enforcer: *enforcer,
            terms: terms.clone().into(),
            args: Bytes::new(),
        };
        let delegator = Address::repeat_byte(2);
        let caveats = caveats.iter().map(caveat).collect();
        let authority = B256::repeat_byte(0xff);
        let signature = Bytes::from([7; 65]);
        vec![Delegation { delegate: ACCOUNT, delegator, authority, caveats, salt: U256::ZERO, signature }].abi_encode()
    }

    fn caveats(token: Option<Address>, payee: Address) -> Vec<(Address, Vec<u8>)> {
        let numbers = [10, 86_400, 1].map(U256::from).abi_encode();
        match token {
            Some(token) => vec![
                (TOKEN_PERIOD, [token.as_slice(), &numbers].concat()),
                (ALLOWED_CALLDATA, (U256::from(4), payee).abi_encode()),
                (VALUE_AT_MOST, vec![0; 32]),
            ],
            None => vec![(ETHER_PERIOD, numbers), (ALLOWED_TARGETS, payee.to_vec()), (EXACT_CALLDATA, Vec::new())],
        }
    }

    /// The context of a grant of 10 wei in each period.
    pub(crate) fn periodic(period: u64, start: u64) -> Bytes {
        let mut caveats = caveats(None, ACCOUNT);
        caveats[0].1 = [10, period, start].map(U256::from).abi_encode();
        context(&caveats).into()
    }

    #[test]
    fn every_caveat_is_required() {
        for token in [None, Some(Address::repeat_byte(3))] {
            for (index, refusal) in [Refusal::Kind, Refusal::Payee(ACCOUNT), Refusal::Loose].into_iter().enumerate() {
                let mut caveats = caveats(token, ACCOUNT);
                caveats.remove(index);
                assert_eq!(Grant::read(&context(&caveats)).unwrap_err(), refusal);
            }
            let to_another = context(&caveats(token, Address::repeat_byte(9)));
            assert_eq!(Grant::read(&to_another).unwrap_err(), Refusal::Payee(ACCOUNT));
        }
    }

    proptest! {
        #[test]
        fn a_redemption_is_recognised(has_token: bool, amount: u128) {
            let token = has_token.then_some(Address::repeat_byte(3));
            let grant = Grant::read(&context(&caveats(token, ACCOUNT))).unwrap();
            let call = Call { to: MANAGER.into_array(), value: [0; 32], data: grant.redemption(U256::from(amount)).abi_encode() };
            let (found, taken) = Grant::redeemed_by(&call).unwrap();
            prop_assert_eq!((found.token, found.period_seconds, taken), (token, Some(86_400), U256::from(amount)));
        }

        #[test]
        fn a_truncated_context_is_refused(length: prop::sample::Index) {
            let context = context(&caveats(Some(ACCOUNT), ACCOUNT));
            // The last word is mostly padding.
            prop_assert_eq!(Grant::read(&context[..length.index(context.len() - 32)]).unwrap_err(), Refusal::Malformed);
        }
    }
}
