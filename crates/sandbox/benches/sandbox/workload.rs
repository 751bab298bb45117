//! The workload: `dense.ts`, its three reads answered from memory, and the expected result. Also two examples, which
//! are as short as most workflows.

use std::sync::Arc;

use ditto_sandbox::{Input, Job, Limits, ReadAnswer, ReadReply, ReadRequest, Reads};

pub const DENSE: &str = include_str!("dense.ts");
pub const ACCOUNT: &str = "0x1111111111111111111111111111111111111111";
const POOL: &str = "0x2222222222222222222222222222222222222222";
const MANAGER: &str = "0x3333333333333333333333333333333333333333";
const ORACLE: &str = "0x4444444444444444444444444444444444444444";

/// Words that pool, position manager and oracle return: a price of 1.0001^1000, and a position around it that is
/// wider than necessary.
const SLOT0: [i128; 4] = [83_290_069_058_676_223_003_182_343_270, 1_000, 3, 1];
const POSITION: [i128; 5] = [-3_000, 6_000, 5_000_000_000_000_000_000, 7, 9];
const ANSWER: [i128; 1] = [1_105_165_392_603_232_697];

pub fn args() -> String {
    format!(r#"{{"chainId":1,"pool":"{POOL}","manager":"{MANAGER}","oracle":"{ORACLE}"}}"#)
}

/// The called address of each read, and the answer in JSON.
pub fn answers() -> [(&'static str, String); 3] {
    [(POOL, words(&SLOT0)), (MANAGER, words(&POSITION)), (ORACLE, words(&ANSWER))]
}

fn words(values: &[i128]) -> String {
    let word = |value: &i128| format!("{}{value:032x}", if *value < 0 { "f".repeat(32) } else { "0".repeat(32) });
    format!("\"0x{}\"", values.iter().map(word).collect::<String>())
}

/// A read cache that has every answer.
pub struct Cache([(&'static str, String); 3]);

impl Cache {
    pub fn new() -> Arc<Cache> {
        Arc::new(Cache(answers()))
    }
}

impl Reads for Cache {
    fn read(&self, request: ReadRequest, reply: ReadReply) {
        let found = self.0.iter().find(|(to, _)| request.params.contains(to));
        reply.answer(found.map_or(ReadAnswer::Failed, |(_, json)| ReadAnswer::Ok(json.clone())));
    }
}

pub fn job(code: Arc<[u8]>) -> Job {
    let input = Input {
        workflow: "1".into(),
        occurrence: "18446744073709551617".into(),
        account: ACCOUNT.into(),
        slot: 1,
        timestamp_ms: 1_700_000_000_000,
        seed: [1; 32],
        args_json: args(),
        chains: vec![1],
        ..Input::default()
    };
    Job { code, input, limits: Limits::default(), until: None }
}

/// The workload as a module that the sandbox has not seen before.
pub fn unseen(number: u64) -> Arc<[u8]> {
    format!("{DENSE}// {number}\n").into_bytes().into()
}

const TRANSFER: &str = include_str!("../../../../workflows/examples/recurring-transfer.ts");
const REBALANCE: &str = include_str!("../../../../workflows/examples/threshold-rebalance.ts");

/// Examples with one read and two encoded calls each.
pub fn examples() -> [Job; 2] {
    let transfer = format!(r#"{{"chainId":1,"token":"{POOL}","to":"{MANAGER}","amount":"1000","counter":"{ORACLE}"}}"#);
    let rebalance = format!(
        r#"{{"chainId":1,"oracle":"{POOL}","floor":"1001","vault":"{MANAGER}","targetBps":500,"counter":"{ORACLE}"}}"#
    );
    [(TRANSFER, transfer), (REBALANCE, rebalance)].map(|(code, args_json)| {
        let job = job(code.as_bytes().into());
        let input = Input { args_json, ..job.input };
        Job { input, ..job }
    })
}

/// Answers every call with the number 1000: enough for the transfer, and below the floor of the rebalancing.
pub struct Word;

impl Reads for Word {
    fn read(&self, _: ReadRequest, reply: ReadReply) {
        reply.answer(ReadAnswer::Ok(words(&[1_000])));
    }
}
