//! The capacity of a simulated machine: its processors, and the chain node that it asks.
//!
//! Runs of scripts occupy a processor each, and the chain node answers one request after the other. So a machine with
//! too much to do gets slower in the way that a real one does. Everything else takes no time.

use std::collections::BTreeMap;
use std::ops::Range;

use alloy::sol_types::SolCall;
use ditto_chain::bindings::call_meter::CallMeter;
use ditto_chain::bindings::dry_run::DryRun;
use serde::Deserialize;
use serde_json::value::RawValue;

use crate::os::{MS, SECOND};

/// The times that work takes, in nanoseconds.
#[derive(Clone, Copy, Debug)]
pub struct Speed {
    /// A script's run, on a processor.
    script: u64,
    /// One dry run, at the chain node. Each operation has three: with the gas that its policy allows, with its own
    /// limit, and as a whole.
    dry_run: u64,
    /// Any other request.
    request: u64,
}

impl Speed {
    /// A few hundred workflows overload its chain node.
    pub const SLOW: Self = Self { script: 20 * MS, dry_run: 8 * MS, request: MS / 2 };
    /// A script takes as long as a release build needs for a whole swap, and the chain node is a provider's.
    pub const FAST: Self = Self { script: 8 * MS, dry_run: MS / 5, request: MS / 50 };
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
        Self { processors: vec![0; 2], node: 0, speed, slower, requests: BTreeMap::new() }
    }

    /// Schedules a script's run, and returns when it ends.
    pub fn run(&mut self, now: u64) -> u64 {
        let takes = self.speed.script * self.slower;
        let free = self.processors.iter_mut().min();
        free.map_or(now, |free| {
            *free = now.max(*free) + takes;
            *free
        })
    }

    /// Schedules a request to the chain node, and returns when it is answered.
    pub fn ask(&mut self, now: u64, body: &str) -> u64 {
        let requests: Vec<RpcRequest<'_>> = serde_json::from_str(body).unwrap_or_default();
        let Speed { dry_run, request, .. } = self.speed;
        let work = requests.iter().map(|asked| request + dry_run * dry_runs(asked.params.get()).unwrap_or(0));
        self.node = now.max(self.node) + work.sum::<u64>() * self.slower;
        *self.requests.entry(now / SECOND).or_default() += requests.len() as u64;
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

/// The number of operations that a request dry-runs. It is read from the text, because decoding thousands of operations
/// would take a twentieth of a run.
fn dry_runs(params: &str) -> Option<u64> {
    const NAME: &str = "\"data\":\"0x";
    let data = params.get(params.find(NAME)? + NAME.len()..)?;
    // The position of the operations among the call's arguments.
    let index = match u32::from_str_radix(data.get(..8)?, 16).ok()?.to_be_bytes() {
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
    use alloy::primitives::{Address, B256, Bytes, U256};
    use ditto_chain::Request;

    use super::*;

    fn of(data: &[u8]) -> Option<u64> {
        dry_runs(&Request::call(Address::ZERO, data, B256::ZERO).params)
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
