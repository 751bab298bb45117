//! What an execution did: its calls, and the tokens and ether that it moved. Before Glamsterdam, ether that an account
//! receives leaves no log, and is missing here.

use std::collections::BTreeMap;

use alloy::primitives::{Address, B256, I256, U256};
use alloy::rpc::types::Log;
use alloy::sol_types::{SolCall, SolEvent};
use ditto_chain::bindings::EntryPoint::UserOperationEvent;
use ditto_chain::{Receipt, Request};
use ditto_protocol::clock::Slot;
use ditto_protocol::task::Occurrence;
use ditto_sandbox_api::Call;

use crate::chain::cache::{self, Key};
use crate::chain::executions::{self, Ended, Execution, calls, locate};
use crate::chain::network::Network;
use crate::chain::read_error::ReadError;
use crate::chain::session_id::SessionId;
use crate::model::amount::Amount;
use crate::model::erc20::{transferCall, transferFromCall};
use crate::model::tokens::{LOGGED_ETHER, Units};

alloy::sol! {
    event BeforeExecution();
    event Transfer(address indexed from, address indexed to, uint256 value);
    /// WETH9 has these instead of transfers from and to the zero address.
    event Deposit(address indexed to, uint256 value);
    event Withdrawal(address indexed from, uint256 value);
}

/// Changes of an account's balances by token; `None` is ether.
#[derive(Clone, Debug, Default)]
pub(crate) struct Changes(pub BTreeMap<Option<Address>, I256>);

impl Changes {
    pub(crate) fn add(&mut self, token: Option<Address>, change: I256) {
        let sum = self.0.entry(token).or_default();
        *sum = sum.saturating_add(change);
    }

    /// Each change, such as `-1.5 USDC`, with its token.
    pub(crate) fn in_words(&self, units: &Units) -> Vec<(String, Option<Address>)> {
        let describe = |(token, change): (&Option<Address>, &I256)| {
            let sign = if change.is_negative() { '-' } else { '+' };
            let size = change.unsigned_abs();
            let amount = match token.map(|token| units.here(token)) {
                None => Amount(size).to_string(),
                Some(Some(unit)) => unit.in_words(size),
                Some(None) => "an unknown token".to_owned(),
            };
            (format!("{sign}{amount}"), *token)
        };
        self.0.iter().filter(|(_, change)| !change.is_zero()).map(describe).collect()
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Payment {
    /// `None` is ether.
    pub token: Option<Address>,
    pub from: Address,
    pub to: Address,
    pub amount: U256,
}

impl Payment {
    /// What an account's call pays, if it sends ether or is a token's transfer.
    pub(crate) fn from_call(account: Address, call: &Call) -> Option<Self> {
        let token = Some(call.to.into());
        if let Ok(transferCall { to, amount }) = transferCall::abi_decode(&call.data) {
            return Some(Self { token, from: account, to, amount });
        }
        if let Ok(transferFromCall { from, to, amount }) = transferFromCall::abi_decode(&call.data) {
            return Some(Self { token, from, to, amount });
        }
        let amount = U256::from_be_bytes(call.value);
        (!amount.is_zero()).then_some(Self { token: None, from: account, to: call.to.into(), amount })
    }

    /// Whether both move the same token between the same addresses.
    pub(crate) fn has_parties_of(&self, other: &Self) -> bool {
        (self.token, self.from, self.to) == (other.token, other.from, other.to)
    }
}

#[derive(Clone, Default)]
pub(crate) struct Moved {
    pub calls: Vec<Call>,
    /// The transfers of tokens in order, and then the ether that the calls sent.
    pub payments: Vec<Payment>,
    pub changes: Changes,
    /// The calls' transfers for which the token logged nothing.
    pub unconfirmed: Vec<Payment>,
}

impl Moved {
    /// The calls without the unconfirmed transfers.
    pub(crate) fn confirmed_calls(mut self, account: Address) -> Vec<Call> {
        self.calls
            .retain(|call| Payment::from_call(account, call).is_none_or(|paid| !self.unconfirmed.contains(&paid)));
        self.calls
    }
}

/// Adds up the successful operations of a run. Fails if its first one has reverted, or the result of one is unknown.
pub(crate) async fn read_run(
    network: &Network,
    session: SessionId,
    first: &Execution,
    continued: &BTreeMap<Slot, Vec<Execution>>,
) -> Result<Moved, ReadError> {
    let further = continued.get(&first.slot).into_iter().flatten().filter(|further| further.ended != Ended::Reverted);
    let reads = Vec::from_iter([first].into_iter().chain(further).map(|operation| read(network, session, operation)));
    let mut run = Moved::default();
    for moved in futures::future::join_all(reads).await {
        let Moved { calls, payments, changes, unconfirmed } = moved?;
        run.unconfirmed.extend(unconfirmed);
        run.payments.extend(payments);
        run.calls.extend(calls);
        for (token, change) in changes.0 {
            run.changes.add(token, change);
        }
    }
    Ok(run)
}

/// Reads a successful execution from its transaction.
async fn read(network: &Network, session: SessionId, execution: &Execution) -> Result<Moved, ReadError> {
    let hash = match execution.transaction {
        Some(hash) if matches!(execution.ended, Ended::Succeeded | Ended::Unconfirmed) => hash,
        _ => return Err(ReadError::NoSuccess),
    };
    in_transaction(network, session, Occurrence { workflow: execution.workflow, slot: execution.slot }, hash).await
}

/// Reads a successful operation, once per command.
pub(super) async fn in_transaction(
    network: &Network,
    session: SessionId,
    occurrence: Occurrence,
    hash: B256,
) -> Result<Moved, ReadError> {
    let read = async {
        let receipt = network.rpc.ask_for::<Receipt>(Request::receipt(hash));
        let (input, receipt) = futures::join!(executions::input(network, hash), receipt);
        decode(network.contracts.entry_point, session, occurrence, &input?, &receipt?.logs)
            .ok_or(ReadError::MissingOperation(hash))
    };
    cache::once(network, Key::Moved(occurrence), Box::pin(read)).await
}

/// Finds an occurrence's operation in its transaction's input and logs.
fn decode(
    entry_point: Address,
    session: SessionId,
    occurrence: Occurrence,
    input: &[u8],
    logs: &[Log],
) -> Option<Moved> {
    let of_entry_point = logs.iter().filter(|log| log.address() == entry_point).cloned().collect();
    let (start, end) = locate(input, of_entry_point, session, occurrence)?;
    let calls = calls(input.get(start..)?)?;
    // A batch has other operations, and those may pay the same account.
    let borders = [BeforeExecution::SIGNATURE_HASH, UserOperationEvent::SIGNATURE_HASH];
    let is_border =
        |log: &Log| log.address() == entry_point && log.topic0().is_some_and(|topic| borders.contains(topic));
    let own = logs.get(..logs.iter().position(|log| *log == end)?)?.rsplit(is_border).next()?;
    Some(Moved {
        changes: changes(session.account, &calls, own),
        payments: payments(session.account, &calls, own),
        unconfirmed: unconfirmed(session.account, &calls, own),
        calls,
    })
}

fn payments(account: Address, calls: &[Call], logs: &[Log]) -> Vec<Payment> {
    let of_tokens = logs.iter().filter(|log| log.address() != LOGGED_ETHER).filter_map(|log| {
        let Transfer { from, to, value } = Transfer::decode_log_data(log.data()).ok()?;
        Some(Payment { token: Some(log.address()), from, to, amount: value })
    });
    let of_calls = calls.iter().filter_map(|call| Payment::from_call(account, call));
    of_tokens.chain(of_calls.filter(|payment| payment.token.is_none())).collect()
}

/// The calls' token transfers that have no log. A token may return `false` instead of reverting, and accounts ignore that.
///
/// A token's fee changes the logged amount, so only the parties are compared. If several transfers have the same parties
/// and a log is missing, all of them are unconfirmed.
fn unconfirmed(account: Address, calls: &[Call], logs: &[Log]) -> Vec<Payment> {
    let mut transfers = Vec::from_iter(calls.iter().filter_map(|call| Payment::from_call(account, call)));
    transfers.retain(|payment| payment.token.is_some() && !payment.amount.is_zero());
    let is_unconfirmed = |payment: &&Payment| {
        // An NFT's log has a fourth topic.
        let topics = [Transfer::SIGNATURE_HASH, payment.from.into_word(), payment.to.into_word()];
        let logged =
            logs.iter().filter(|log| Some(log.address()) == payment.token && log.topics().starts_with(&topics));
        logged.count() < transfers.iter().filter(|other| other.has_parties_of(payment)).count()
    };
    transfers.iter().filter(is_unconfirmed).copied().collect()
}

fn changes(account: Address, calls: &[Call], logs: &[Log]) -> Changes {
    let signed = |amount: U256| I256::try_from(amount).unwrap_or(I256::MAX);
    let mut changes = Changes::default();
    let transfers: Vec<_> = logs.iter().filter_map(|log| Transfer::decode_log(&log.inner).ok()).collect();
    if transfers.iter().all(|transfer| transfer.address != LOGGED_ETHER) {
        for call in calls {
            changes.add(None, -signed(U256::from_be_bytes(call.value)));
        }
    }
    for transfer in &transfers {
        let token = Some(transfer.address).filter(|address| *address != LOGGED_ETHER);
        match (transfer.from == account, transfer.to == account) {
            (true, false) => changes.add(token, -signed(transfer.value)),
            (false, true) => changes.add(token, signed(transfer.value)),
            _ => {}
        }
    }
    // Other contracts have events of these names, too, so only direct wrapping counts.
    for call in calls {
        let token = Address::from(call.to);
        let value = U256::from_be_bytes(call.value);
        let emits = |data| logs.iter().any(|log| log.address() == token && log.inner.data == data);
        let mints = transfers.iter().any(|one| one.address == token && (one.from.is_zero() || one.to.is_zero()));
        let withdrawn = call.data.get(4..).and_then(U256::try_from_be_slice).unwrap_or_default();
        if !mints && emits(Deposit { to: account, value }.encode_log_data()) {
            changes.add(Some(token), signed(value));
        } else if !mints && emits(Withdrawal { from: account, value: withdrawn }.encode_log_data()) {
            changes.add(Some(token), -signed(withdrawn));
        }
    }
    changes
}

#[cfg(test)]
mod tests {
    use super::*;
    use alloy::primitives::Bytes;
    use alloy::sol_types::SolValue;
    use ditto_workflow::policy::account;

    #[test]
    fn only_the_accounts_transfers_and_wrapping_count() {
        let [account, other, weth] = [1, 2, 3].map(Address::repeat_byte);
        let log = |data| Log { inner: alloy::primitives::Log { address: weth, data }, ..Log::default() };
        let transfer = |from, to| log(Transfer { from, to, value: U256::from(2) }.encode_log_data());
        let deposit = log(Deposit { to: account, value: U256::from(9) }.encode_log_data());
        let logs = [deposit, transfer(account, other), transfer(account, account), transfer(other, weth)];
        let wraps = Call { to: weth.into(), value: U256::from(9).to_be_bytes(), data: Vec::new() };
        let found: Vec<_> =
            changes(account, &[wraps], &logs).0.into_iter().map(|(of, sum)| (of, sum.as_i64())).collect();
        assert_eq!(found, [(None, -9), (Some(weth), 7)]);
    }

    #[test]
    fn logged_ether_counts_once_and_in_both_directions() {
        let [account, other] = [1, 2].map(Address::repeat_byte);
        let transfer = |from, to, value: u8| {
            let data = Transfer { from, to, value: U256::from(value) }.encode_log_data();
            Log { inner: alloy::primitives::Log { address: LOGGED_ETHER, data }, ..Log::default() }
        };
        let pays = Call { to: other.into(), value: U256::from(9).to_be_bytes(), data: Vec::new() };
        let found = changes(account, &[pays], &[transfer(account, other, 9), transfer(other, account, 2)]).0;
        assert_eq!(found.into_iter().map(|(of, sum)| (of, sum.as_i64())).collect::<Vec<_>>(), [(None, -7)]);
    }

    #[test]
    fn a_transfer_is_confirmed_by_its_own_tokens_log_whatever_the_amount() {
        let [account, alice, bob, token, other_token] = [1, 2, 3, 4, 5].map(Address::repeat_byte);
        let pays = |to, amount: u8| Call {
            to: token.into(),
            value: [0; 32],
            data: transferCall { to, amount: U256::from(amount) }.abi_encode(),
        };
        let log = |address, to| {
            let data = Transfer { from: account, to, value: U256::from(9) }.encode_log_data();
            Log { inner: alloy::primitives::Log { address, data }, ..Log::default() }
        };
        let unpaid =
            |calls: &[Call], logs: &[Log]| Vec::from_iter(unconfirmed(account, calls, logs).iter().map(|one| one.to));
        let both = [pays(alice, 10), pays(bob, 10)];
        assert!(unpaid(&both, &[log(token, alice), log(token, bob)]).is_empty());
        assert_eq!(unpaid(&both, &[log(token, alice), log(other_token, bob)]), [bob]);
        assert_eq!(unpaid(&[pays(bob, 10), pays(bob, 20)], &[log(token, bob)]), [bob, bob]);
        let ether = Call { to: bob.into(), value: [1; 32], data: Vec::new() };
        assert!(unpaid(&[pays(alice, 0), ether], &[]).is_empty());
    }

    proptest::proptest! {
        #[test]
        fn calls_read_back_and_damage_causes_no_panic(data: Vec<u8>, count in 1_usize..4, at: usize, byte: u8) {
            let made = vec![Call { to: [1; 20], value: [2; 32], data }; count];
            let mut encoded = (Address::ZERO, U256::ZERO, Bytes::new(), account::execute(&made)).abi_encode_params();
            assert_eq!(calls(&encoded), Some(made));
            let at = at % encoded.len();
            encoded[at] = byte;
            calls(&encoded);
        }
    }
}
