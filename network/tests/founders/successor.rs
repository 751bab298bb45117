//! Founds the successor of a network whose contracts are too old for this release.

use alloy::primitives::{Address, Bytes};
use alloy::sol_types::SolValue;
use ditto_chain::bindings::attestation_center::AttestationCenter::announceCall;
use ditto_chain::bindings::validator_module::DittoValidatorModule::predecessorCall;
use ditto_network::ENTRY_POINT;
use ditto_protocol::edition::{EDITION, EditionStarts};
use serde_json::Value;

use crate::chain::{ANYBODY, Chain, read_json};
use crate::founder::{Founder, REPOSITORY};

/// The old network's age at the start of a test: 1,000 slots of 12 seconds.
const AGE_SECONDS: u64 = 12_000;

struct OldNetwork {
    center: Address,
    module: Address,
    registry: Address,
}

impl OldNetwork {
    /// Deploys the contracts of the release in this folder of `tests/released`.
    fn deploy(chain: &Chain, release: &str) -> Self {
        let codes: Value = read_json(format!("{REPOSITORY}/tests/released/{release}/bytecode.json"));
        let create = |name: &str, arguments: Vec<u8>| {
            chain.create(&serde_json::from_value::<Bytes>(codes[name].clone()).unwrap(), &arguments)
        };
        let obls = create("OBLS", (ANYBODY, 3_600_u64).abi_encode_params());
        let registry = create("WorkflowRegistry", Vec::new());
        let nonce = chain.nonce(ANYBODY, "latest");
        let [module, center] = [1, 2].map(|later| ANYBODY.create(nonce + later));
        let hook = create("DittoHook", (ENTRY_POINT, center, module).abi_encode_params());
        create("DittoValidatorModule", hook.abi_encode());
        let genesis = chain.time() - AGE_SECONDS;
        create("AttestationCenter", (ANYBODY, obls, hook, ENTRY_POINT, genesis, 12_u32, 18_u32).abi_encode_params());
        Self { center, module, registry }
    }

    /// Announces the first slots of the editions from the second on.
    fn announce(&self, chain: &Chain, starts: &[u64]) {
        let line = |(edition, from)| format!("#: network.{} = {from}\n", EditionStarts::key(edition));
        let editions: String = (2..).zip(starts).map(line).collect();
        let text = format!(
            "{editions}[network]\nname = 'old'\naggregator = '{ANYBODY}'\nset_settles_blocks = 128\n\
             [chains.1]\npin_lag_seconds = 16\ncontracts.registry = '{}'\n",
            self.registry
        );
        chain.send(ANYBODY, self.center, announceCall { text });
    }
}

fn is_refused_and_succeeded(release: &str) {
    let founder = Founder::new(1);
    let chain = &founder.chain;
    let old = OldNetwork::deploy(chain, release);
    let center = old.center;
    let init = format!("init --succeeds {center} --founder {0} --aggregator {0}", founder.address);
    old.announce(chain, &[]);
    founder.refused(&init, "must first begin the second edition");
    old.announce(chain, &[10, 20, 1_000_000]);
    for command in ["check", "pending", "operators"] {
        founder.refused(&format!("{command} --contract-addr {center}"), "init --succeeds");
    }
    assert_eq!(founder.contract(&format!("DittoValidatorModule --contract-addr {center}")), old.module);

    founder.run(&init);
    let network = ditto_network::spec_file::load(&founder.path("network.toml")).unwrap().network;
    let now = network.schedule().slot_at_ms(chain.time() * 1_000).unwrap();
    let expected = EditionStarts::from_fn(|edition| match edition {
        2 => Some(10),
        3 => Some(20),
        _ => (edition <= EDITION).then_some(now),
    });
    assert_eq!(network.editions(), expected);
    founder.refuses_edit("edition_3_from = 20", "edition_3_from = 10", "keep its slots, editions");
    founder.send("apply");
    founder.assert_converged();
    assert_eq!(chain.read(founder.contract("DittoValidatorModule"), predecessorCall {}), old.module);
    assert!(founder.run("check").to_string().contains("serves the preceding network too"));
}

#[test]
fn the_contracts_of_0_1_are_refused_and_get_a_successor() {
    is_refused_and_succeeded("7162939");
}

#[test]
fn the_contracts_of_0_2_are_refused_and_get_a_successor() {
    is_refused_and_succeeded("eb6ccadc");
}

#[test]
fn the_contracts_of_0_3_are_refused_and_get_a_successor() {
    is_refused_and_succeeded("9e081520");
}

#[test]
fn the_file_of_a_network_with_old_contracts_is_refused() {
    let founder = Founder::new(1);
    founder.init("ethereum", founder.address);
    founder.send("apply");
    let old = OldNetwork::deploy(&founder.chain, "9e081520");
    let code: Bytes = founder.chain.request("eth_getCode", serde_json::json!([old.module, "latest"]));
    founder.chain.control("anvil_setCode", serde_json::json!([founder.contract("DittoValidatorModule"), code]));
    founder.chain.skip_days(0);
    for command in ["apply --key founder.json --yes", "check", "schedule attempts=2"] {
        founder.refused(command, "init --succeeds");
    }
}
