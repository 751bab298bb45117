//! The capacity of a simulated machine: its processors, and the chain node that it asks.
//!
//! Runs of scripts and checks of triggers occupy a processor each, and the chain node answers one request after the
//! other. So a machine with too much to do gets slower in the way that a real one does. Everything else takes no time.

use std::collections::BTreeMap;
use std::ops::Range;

use alloy::hex;
use alloy::sol_types::SolCall;
use ditto_chain::bindings::EntryPoint::getNonceCall;
use ditto_chain::bindings::call_each::CallEach;
use ditto_chain::bindings::call_meter::CallMeter;
use ditto_chain::bindings::dry_run::DryRun;
use serde::Deserialize;
use serde_json::value::RawValue;

use crate::os::{MS, SECOND};

const PROCESSORS: usize = 2;
/// A check reads its workflow's nonce in each of the accounts' layouts.
const NONCES_PER_CHECK: u64 = 3;
/// The address of the operators' loader of storage slots, as requests spell it.
const LOADER: &str = "d177000000000000000000000000000000000003";
/// The selector of a call that proves its block. Two words and the real call's address follow, and then that call's data.
const PROVER: &str = "d1772935";
const WORD_DIGITS: usize = 64;

/// The times that work takes, in nanoseconds.
#[derive(Clone, Copy, Debug)]
pub struct Speed {
    /// A script's run, on a processor.
    script: u64,
    /// A check of a workflow's triggers, on a processor.
    check: u64,
    /// One dry run, at the chain node. Each operation has three: with the gas that its policy allows, with its own
    /// limit, and as a whole.
    dry_run: u64,
    /// Any other request.
    request: u64,
}

impl Speed {
    /// A few hundred workflows overload its chain node.
    pub const SLOW: Self = Self { script: 20 * MS, check: 0, dry_run: 8 * MS, request: MS / 2 };
    /// A script takes as long as a release build needs for a whole swap, and the chain node is a provider's.
    pub const FAST: Self = Self { script: 8 * MS, check: 0, dry_run: MS / 5, request: MS / 50 };

    /// A machine whose processors finish this many scripts in a slot. A check takes `check_percent` of a script's time.
    #[must_use]
    pub fn per_slot(runs: u64, slot_seconds: u64, check_percent: u64) -> Self {
        let script = PROCESSORS as u64 * slot_seconds * SECOND / runs.max(1);
        Self { script, check: script * check_percent / 100, ..Self::FAST }
    }
}

/// A machine with a chain node of its own.
#[derive(Clone, Debug)]
pub struct Machine {
    /// When each processor has finished its work, in nanoseconds since the beginning.
    processors: Vec<u64>,
    /// When the chain node has finished its work.
    node: u64,
    speed: Speed,
    /// How many times slower it is than the others.
    slower: u64,
    /// The number of its requests, by second since the beginning.
    requests: BTreeMap<u64, u64>,
}

impl Machine {
    /// A machine with two processors.
    #[must_use]
    pub fn new(speed: Speed, slower: u64) -> Self {
        Self { processors: vec![0; PROCESSORS], node: 0, speed, slower, requests: BTreeMap::new() }
    }

    /// Schedules a script's run, and returns when it ends. As in the sandbox, it ends at `until` at the latest.
    pub fn run(&mut self, now: u64, until: u64) -> u64 {
        self.compute(now, self.speed.script * self.slower, until)
    }

    fn compute(&mut self, now: u64, takes: u64, until: u64) -> u64 {
        let Some(free) = self.processors.iter_mut().min() else { return now };
        let end = (now.max(*free) + takes).min(until.max(now));
        *free = end.max(*free);
        end
    }

    /// Schedules a request to the chain node, and returns when it is answered.
    pub fn ask(&mut self, now: u64, body: &str) -> u64 {
        let requests: Vec<RpcRequest<'_>> = serde_json::from_str(body).unwrap_or_default();
        let Speed { dry_run, request, .. } = self.speed;
        let work = requests.iter().map(|asked| request + dry_run * dry_runs(asked.params.get()).unwrap_or(0));
        self.node = now.max(self.node) + work.sum::<u64>() * self.slower;
        *self.requests.entry(now / SECOND).or_default() += requests.len() as u64;
        // The simulator sees a check only by its requests. Its time delays later scripts.
        let nonces: u64 = requests.iter().map(|asked| nonces(asked.params.get()).unwrap_or(0)).sum();
        if nonces > 0 && self.speed.check > 0 {
            self.compute(now, self.speed.check * nonces / NONCES_PER_CHECK, u64::MAX);
        }
        self.node
    }

    /// The number of its requests in these seconds since the beginning.
    #[must_use]
    pub fn requests(&self, seconds: Range<u64>) -> u64 {
        self.requests.range(seconds).map(|(_, count)| count).sum()
    }
}

/// One JSON-RPC request in a body.
#[derive(Deserialize)]
struct RpcRequest<'a> {
    #[serde(borrow)]
    params: &'a RawValue,
}

/// A call as its request spells it, without the proof of its block.
struct Call<'a> {
    /// Ends with the address.
    to: &'a str,
    data: &'a str,
    selector: [u8; 4],
}

impl<'a> Call<'a> {
    fn read(params: &'a str) -> Option<Self> {
        let field = |name: &str| params.split_once(name)?.1.split('"').next();
        let data = field("\"data\":\"0x")?;
        let (to, data) = match data.strip_prefix(PROVER) {
            Some(arguments) => arguments.split_at_checked(3 * WORD_DIGITS)?,
            None => (field("\"to\":\"0x")?, data),
        };
        Some(Self { to, data, selector: u32::from_str_radix(data.get(..8)?, 16).ok()?.to_be_bytes() })
    }
}

/// The number of nonces that a request reads: with `getNonce`, alone or through `CallEach`, or one in each word of the
/// loader's input.
fn nonces(params: &str) -> Option<u64> {
    let Call { to, data, selector } = Call::read(params)?;
    let count = match selector {
        _ if to.ends_with(LOADER) => data.len() / WORD_DIGITS,
        getNonceCall::SELECTOR => 1,
        CallEach::callEachCall::SELECTOR => data.matches(&hex::encode(getNonceCall::SELECTOR)).count(),
        _ => 0,
    };
    Some(count as u64)
}

/// The number of operations that a request dry-runs. It is read from the text, because decoding thousands of operations
/// would take a twentieth of a run.
fn dry_runs(params: &str) -> Option<u64> {
    let Call { data, selector, .. } = Call::read(params)?;
    // The position of the operations among the call's arguments.
    let index = match selector {
        DryRun::dryRunCall::SELECTOR => 2,
        CallMeter::meterCall::SELECTOR => 0,
        _ => return None,
    };
    // A word has 64 digits, and these numbers fit the last 16.
    let word = |from: usize| u64::from_str_radix(data.get(8 + 2 * from + 48..8 + 2 * from + 64)?, 16).ok();
    word(usize::try_from(word(32 * index)?).ok()?)
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use alloy::primitives::{Address, B256, Bytes, U256};
    use ditto_chain::Request;

    use super::*;

    fn of(data: &[u8]) -> Option<u64> {
        dry_runs(&Request::call(Address::ZERO, data, B256::ZERO).params)
    }

    #[test]
    fn checks_delay_scripts_and_a_deadline_frees_the_processor() {
        let mut machine = Machine::new(Speed::per_slot(20, 2, 30), 1);
        let call = getNonceCall { sender: Address::ZERO, key: Default::default() }.abi_encode();
        let params = Request::call(Address::ZERO, &call, B256::ZERO).params;
        machine.ask(0, &format!("[{}]", vec![format!("{{\"params\":{params}}}"); 3].join(",")));
        assert_eq!([u64::MAX; 2].map(|until| machine.run(0, until)), [200 * MS, 260 * MS]);
        assert_eq!([210 * MS, u64::MAX].map(|until| machine.run(0, until)), [210 * MS, 410 * MS]);
    }

    #[test]
    fn nonces_are_counted_inside_a_proved_call() {
        let data = getNonceCall { sender: Address::ZERO, key: Default::default() }.abi_encode().into();
        let each = CallEach::callEachCall { calls: vec![CallEach::Call { target: Address::ZERO, data }; 6] };
        let proved = [hex::decode(PROVER).unwrap(), vec![0; 96], each.abi_encode()].concat();
        assert_eq!(nonces(&Request::call(Address::ZERO, &proved, B256::ZERO).params), Some(6));
    }

    #[test]
    fn dry_run_operations_are_counted() {
        let (account, number, bytes, hash) = (Address::ZERO, U256::ZERO, Bytes::new, B256::ZERO);
        let execution = CallMeter::Execution { account, callData: bytes(), gasCap: number };
        assert_eq!(of(&CallMeter::meterCall { executions: vec![execution; 3] }.abi_encode()), Some(3));
        let op = DryRun::PackedUserOperation {
            sender: account,
            nonce: number,
            initCode: bytes(),
            callData: bytes(),
            accountGasLimits: hash,
            preVerificationGas: number,
            gasFees: hash,
            paymasterAndData: bytes(),
            signature: bytes(),
        };
        let operations = vec![DryRun::Certified { op, consent: hash }; 5];
        let run = DryRun::dryRunCall { entryPoint: account, module: account, operations, beneficiary: account };
        assert_eq!(of(&run.abi_encode()), Some(5));
        assert_eq!(of(&DryRun::fundsCall { entryPoint: account, accounts: vec![account] }.abi_encode()), None);
    }
}
