//! Makes an answer prove the block whose state it comes from.
//!
//! Clients that import a block or sync, and providers' balancers and caches, have answered a named block from another
//! block's state. The history contract of EIP-2935 dates a state: that of a block has its parent's hash, and lacks its own.
//! So each read becomes one `eth_call` of [`PROVER`], which reads both entries and then makes the call.
//!
//! A state override puts the prover at the call's sender, so that `msg.sender` and `tx.origin` stay the same. It passes
//! calls back to the sender on to the sender's own code. Only an address without code now seems to have some. Calls with
//! overrides run Ditto's own code, which ignores its sender, so their prover has an address of its own.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use alloy::eips::eip2935::HISTORY_STORAGE_ADDRESS;
use alloy::eips::eip7702::constants::EIP7702_DELEGATION_DESIGNATOR;
use alloy::hex;
use alloy::primitives::{Address, B256, Bytes, U64, address};
use ditto_daemon::cache::Cache;
use ditto_protocol::Chain;
use serde::de::IgnoredAny;
use serde::{Deserialize, Serialize};
use serde_json::json;
use serde_json::value::RawValue;

use crate::wire::headers::Headers;
use crate::wire::jsonrpc::Reply;
use crate::wire::node_error::{Kind, NodeError};
use crate::wire::state_calls::{Form, READ_SLOTS, as_call, block_number};
use crate::{Anchor, Request, at};

pub(crate) const HISTORY: Address = HISTORY_STORAGE_ADDRESS;
/// Unused addresses: for the prover of calls with overrides, and for the code that the prover has displaced.
const OWN_ADDRESS: Address = address!("d177000000000000000000000000000000000008");
const DISPLACED: Address = address!("d177000000000000000000000000000000000009");
const SELECTOR: &str = "0xd1772935";
/// ```text
/// if the call data does not begin with SELECTOR: DELEGATECALL to DISPLACED, and end as it does
/// otherwise it is SELECTOR, parent_key, own_key, to, data:
///     EXTCODESIZE(DISPLACED), so that a call back with 2,300 gas finds it warm
///     parent = STATICCALL(HISTORY, parent_key); own = STATICCALL(HISTORY, own_key)
///     output = CALL(to, data)
///     return parent, own, one byte for each flag of `Proof`, output
/// ```
const PROVER: &str = "0x73d1770000000000000000000000000000000000095f3560e01c63d177293514603b57365f5f375f5f365f845af43d5f5f3e\
    3d5f82603957fd5bf35b3b50365f604337730000f90827f1c53a10cb7a02335b17532000293560205f60206047845afa6020602060206067855afa16\
    6040535a60051c5f5f6064360360a7346044355af16041535a106042533d5f60433e3d6043015ff3";
const PROOF_BYTES: usize = 67;
/// Most senders whose code is kept.
const MAX_SENDERS: usize = 1_024;
/// JSON-RPC's codes for a failed execution, and for any other error.
const EXECUTION_ERROR: i64 = 3;
const SERVER_ERROR: i64 = -32_000;

/// What a chain's endpoints share for their proofs.
#[derive(Debug)]
pub(crate) struct BlockProofs {
    are_required: AtomicBool,
    window: u64,
    headers: Arc<Headers>,
    /// The code of senders that are contracts, which never changes.
    senders: Cache<Address, Bytes, MAX_SENDERS>,
}

/// A block's place in its chain.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Link {
    #[serde(with = "alloy::serde::quantity")]
    number: u64,
    hash: B256,
    parent_hash: B256,
}

#[derive(Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
struct CallFields {
    #[serde(default)]
    from: Address,
    to: Address,
    /// Stays hexadecimal, because it can be long.
    data: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    gas: Option<U64>,
}

/// The call, its block and its state overrides.
#[derive(Deserialize)]
struct CallParams(CallFields, IgnoredAny, #[serde(default)] BTreeMap<Address, Box<RawValue>>);

/// A request for state, as a call.
pub(crate) struct StateRead {
    call: CallFields,
    overrides: BTreeMap<Address, Box<RawValue>>,
    form: Form,
    /// Asks for its block's header.
    pub header: Request,
}

/// What the prover returns before the call's output.
struct Proof {
    parent: B256,
    own: B256,
    /// Whether the history contract answered both questions. It refuses one in a block with another number.
    has_history: bool,
    has_succeeded: bool,
    /// Whether the call left less than a 32nd of its gas.
    has_used_all_gas: bool,
}

/// The meaning of a prover's reply.
pub(crate) enum Proved {
    /// The reply to the original request.
    Reply(Reply),
    /// The call halts at the right block. Only the node can say whether it has run out of gas, which is no result.
    Halts,
}

impl BlockProofs {
    pub(crate) fn new(chain: u64, headers: Arc<Headers>) -> Self {
        let window = Chain::for_terms(chain).history_window;
        Self { are_required: AtomicBool::new(false), window, headers, senders: Cache::default() }
    }

    pub(crate) fn require(&self) {
        self.are_required.store(true, Ordering::Relaxed);
    }

    pub(crate) fn are_required(&self) -> bool {
        self.are_required.load(Ordering::Relaxed)
    }

    /// The request as a call, if it needs a proof.
    pub(crate) fn state_read(&self, request: &Request) -> Option<StateRead> {
        if !self.are_required() || request.is_verbatim {
            return None;
        }
        let (call, form) = as_call(request, request.anchor.hash()?)?;
        let header = match request.anchor {
            Anchor::Chain(_) => Request::block(block_number(request)?),
            anchor => Request::new("eth_getBlockByHash", &json!([anchor.hash(), false])),
        };
        let CallParams(call, _, overrides) = serde_json::from_str(&call.params).ok()?;
        Some(StateRead { call, overrides, form, header: header.anchored(request.anchor) })
    }

    /// The read's block, if its header is cached.
    pub(crate) fn cached_link(&self, read: &StateRead) -> Option<Link> {
        let header = self.headers.find(&read.header)?;
        Some(Link { number: header.number, hash: header.hash, parent_hash: header.parent })
    }

    /// Reads and caches a header.
    pub(crate) fn link(&self, header: &RawValue) -> Option<Link> {
        self.headers.insert(header);
        serde_json::from_str(header.get()).ok()
    }

    /// The code that the read's prover displaces, or else the request for it.
    pub(crate) fn displaced_code(&self, read: &StateRead, block: Link) -> Result<Bytes, Request> {
        let prover = read.prover();
        if prover.is_zero() || prover == OWN_ADDRESS {
            return Ok(Bytes::new());
        }
        let request = || Request::code(prover, at(block.hash)).anchored(Anchor::Hash(block.hash));
        self.senders.get(&prover).ok_or_else(request)
    }

    /// Reads the answer to a request of [`Self::displaced_code`].
    pub(crate) fn read_code(&self, read: &StateRead, answer: &RawValue) -> Option<Bytes> {
        let code: Bytes = serde_json::from_str(answer.get()).ok()?;
        if !code.is_empty() && !code.starts_with(&EIP7702_DELEGATION_DESIGNATOR) {
            self.senders.insert(read.prover(), code.clone());
        }
        Some(code)
    }

    /// The call of the prover that makes this read.
    pub(crate) fn request(&self, read: &StateRead, block: Link, displaced: &Bytes) -> Request {
        let prover = read.prover();
        let mut added = BTreeMap::from([(prover, json!({ "code": PROVER }))]);
        if !displaced.is_empty() {
            added.insert(DISPLACED, json!({ "code": displaced }));
        }
        // A block's entry replaces the one from a window before. A younger chain's contract refuses that number, so its
        // storage is read directly. The loader does the same when a call needs that storage.
        let is_loaded = read.overrides.contains_key(&HISTORY);
        let keys = match block.number.checked_sub(self.window) {
            Some(replaced) if !is_loaded => [block.number - 1, replaced],
            _ => [block.number + self.window - 1, block.number].map(|number| number % self.window),
        };
        if block.number < self.window && !is_loaded {
            added.entry(HISTORY).or_insert_with(|| json!({ "code": READ_SLOTS }));
        }
        let [parent_key, own_key] = keys;
        let CallFields { from, to, data, gas } = &read.call;
        let to = hex::encode(to.into_word());
        let data = format!("{SELECTOR}{parent_key:064x}{own_key:064x}{to}{}", data.trim_start_matches("0x"));
        let call = CallFields { from: *from, to: prover, data, gas: *gas };
        let mut overrides = json!(read.overrides);
        for (address, account) in added {
            overrides[hex::encode_prefixed(address)] = account;
        }
        Request::new("eth_call", &json!([call, at(block.hash), overrides]))
    }
}

impl StateRead {
    fn prover(&self) -> Address {
        if self.overrides.is_empty() { self.call.from } else { OWN_ADDRESS }
    }

    /// Checks the reply to [`BlockProofs::request`].
    pub(crate) fn check(&self, block: Link, reply: Reply) -> Proved {
        let result = match reply {
            Reply::Result(result) if result.get() != "null" => result,
            // The prover never reverts, so this node has not run it.
            Reply::Error(NodeError { kind: Kind::Reverted(_), .. }) => return Proved::Reply(without_proof()),
            other => return Proved::Reply(other),
        };
        let Some((proof, output)) = Proof::read(&result) else { return Proved::Reply(without_proof()) };
        if !proof.has_history || proof.parent != block.parent_hash || proof.own == block.hash {
            let message = format!("its answer about block {} comes from the state of another block", block.number);
            return Proved::Reply(error(Kind::UnknownBlock, message));
        }
        if proof.has_succeeded {
            return Proved::Reply(self.form.read(output).map_or(Reply::None, Reply::Result));
        }
        if proof.has_used_all_gas && output.is_empty() {
            return Proved::Halts;
        }
        let message = "execution reverted".to_owned();
        Proved::Reply(Reply::Error(NodeError { kind: Kind::Reverted(output), code: EXECUTION_ERROR, message }))
    }
}

impl Proof {
    /// Splits the prover's result from the call's output.
    fn read(result: &RawValue) -> Option<(Self, Bytes)> {
        let returned: Bytes = serde_json::from_str(result.get()).ok()?;
        let [words @ .., has_history, has_succeeded, has_used_all_gas] = returned.first_chunk::<PROOF_BYTES>()?;
        let proof = Self {
            parent: B256::from_slice(&words[..32]),
            own: B256::from_slice(&words[32..]),
            has_history: *has_history != 0,
            has_succeeded: *has_succeeded != 0,
            has_used_all_gas: *has_used_all_gas != 0,
        };
        Some((proof, returned.slice(PROOF_BYTES..)))
    }
}

/// The reply for a call that [halts](Proved::Halts), given the node's reply to the call alone. That has no proof, so it counts
/// only if it is a halt too.
pub(crate) fn confirmed_halt(reply: Reply) -> Reply {
    match reply {
        Reply::Error(NodeError { kind: Kind::Reverted(ref data), .. }) if data.is_empty() => reply,
        Reply::Result(_) | Reply::Error(NodeError { kind: Kind::Reverted(_), .. }) => {
            error(Kind::Execution, "out of gas beside the proof of its block".to_owned())
        }
        other => other,
    }
}

fn without_proof() -> Reply {
    error(Kind::Other, "it ignores state overrides in eth_call, so it cannot prove an answer's block".to_owned())
}

fn error(kind: Kind, message: String) -> Reply {
    Reply::Error(NodeError { kind, code: SERVER_ERROR, message })
}
