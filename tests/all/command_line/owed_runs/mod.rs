//! `workflow test` executes the runs that a network owes, and says why it executes none.

mod followed;
mod imported;
mod messages;
mod modelled;

use std::fs;
use std::process::Command;

use alloy::primitives::{Address, Bytes, U64, U256};
use alloy::sol_types::SolCall;
use ditto_harness::proxy::Anvil;
use serde_json::{Value, json};
use tempfile::TempDir;

use super::BINARY;

alloy::sol! {
    function mint(address to, uint256 amount);
}

/// A midnight, at which slot 0 begins.
const GENESIS: u64 = 1_799_971_200;
const SLOT_SECONDS: u64 = 12;
const ANVIL_ID: u64 = 31_337;
/// A `DemoToken`.
const TOKEN: Address = Address::repeat_byte(0x70);
/// A mint to this address is an event of [`on_event`], and its amount is the event's id.
const INBOX: Address = Address::repeat_byte(0x71);
/// Scripts read its balance.
const GATE: Address = Address::repeat_byte(0x72);
/// A run mints to it, with one bit for the id of each of its events.
const PAYEE: Address = Address::repeat_byte(0x73);

fn on_event(chain: u64) -> String {
    format!(
        "[[triggers]]\nevent.chainId = {chain}\nevent.contractAddress = '{TOKEN}'\nevent.filter.to = '{INBOX}'\n\
         event.signature = 'Transfer(address indexed from, address indexed to, uint256 value)'\n"
    )
}

/// A workflow's directory, and an anvil whose clock moves only when it is told to.
struct Project {
    anvil: Anvil,
    chain: u64,
    directory: TempDir,
}

impl Project {
    async fn start(chain: u64) -> Self {
        let anvil = Anvil::start_on(chain, GENESIS, "prague").await;
        anvil.ask("anvil_setBlockTimestampInterval", json!([0])).await;
        let token: Value = serde_json::from_str(include_str!("../../../../abi/DemoToken.json")).unwrap();
        anvil.ask("anvil_setCode", json!([TOKEN, token["deployedBytecode"]])).await;
        // The command finds the EntryPoint's code in a `node_modules` above the workflow.
        let directory = tempfile::tempdir().unwrap();
        let modules = concat!(env!("CARGO_MANIFEST_DIR"), "/node_modules");
        std::os::unix::fs::symlink(modules, directory.path().join("node_modules")).unwrap();
        Self { anvil, chain, directory }
    }

    /// Writes a workflow with these keys and triggers. It acts if the expression `acts` is true, in which `gate` is the
    /// balance of [`GATE`].
    fn write(&self, triggers: &str, acts: &str) {
        let chain = self.chain;
        let manifest = format!(
            "name = 'tested'\ntarget_chain = {chain}\n{triggers}\n[policy]\nmax_fee_per_gas = '100 gwei'\n\
             max_call_gas = 500000\n[[policy.allow]]\ntarget = '{TOKEN}'\ncall = 'mint(address to, uint256 amount)'\n"
        );
        let script = format!(
            r#"import {{ encodeFunctionData, erc20Abi, parseAbi }} from "viem";
const abi = parseAbi(["function mint(address to, uint256 amount)"]);
export default {{
  async run(ctx) {{
    const chain = ctx.chain({chain});
    const gate = await chain.readContract({{ address: "{TOKEN}", abi: erc20Abi, functionName: "balanceOf", args: ["{GATE}"] }});
    if (!({acts})) return;
    const ids = ctx.events.reduce((bits, event) => bits | (1n << BigInt(event.data)), 0n);
    return [{{ to: "{TOKEN}", data: encodeFunctionData({{ abi, functionName: "mint", args: ["{PAYEE}", ids] }}) }}];
  }},
}};
"#
        );
        fs::write(self.directory.path().join("workflow.toml"), manifest).unwrap();
        fs::write(self.directory.path().join("workflow.ts"), script).unwrap();
    }

    /// The report of `workflow test`.
    fn test(&self) -> Value {
        let arguments = ["workflow", "test", "--json", "--rpc", &self.anvil.url];
        let output = Command::new(BINARY).args(arguments).current_dir(&self.directory).output().unwrap();
        assert!(output.status.success(), "{output:?}");
        serde_json::from_slice(&output.stdout).unwrap()
    }

    /// Mints in a new block.
    async fn mint(&self, to: Address, amount: u64) {
        let from = self.anvil.ask("eth_accounts", json!([])).await[0].take();
        let data = Bytes::from(mintCall { to, amount: U256::from(amount) }.abi_encode());
        let transaction = json!({ "from": from, "to": TOKEN, "data": data, "gas": "0x40000" });
        self.anvil.ask("eth_sendTransactionSync", json!([transaction])).await;
    }

    /// The timestamp of a block, by its number or tag.
    async fn time_of(&self, block: Value) -> u64 {
        quantity(&self.anvil.ask("eth_getBlockByNumber", json!([block, false])).await["timestamp"])
    }

    /// Gives the next block this time.
    async fn jump_to(&self, time: u64) {
        self.anvil.ask("evm_setNextBlockTimestamp", json!([time])).await;
    }

    /// Gives the next block a time that is this many seconds after the latest one's.
    async fn jump(&self, seconds: u64) {
        self.jump_to(self.time_of(json!("latest")).await + seconds).await;
    }
}

fn quantity(value: &Value) -> u64 {
    serde_json::from_value::<U64>(value.clone()).unwrap().to()
}
