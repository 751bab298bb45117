//! The `docker run …` commands of Ditto's documentation against a real network, with the container's
//! own entry point: two flags, keys in the environment, and no configuration file.

use std::collections::HashMap;
use std::fs::File;
use std::path::Path;
use std::process::{Child, Command, Output, Stdio};

use alloy::primitives::{Address, U256, Uint};
use ditto_chain::bindings::obls::OBLS;
use ditto_daemon::ports::free_port;
use ditto_devnet::keys;
use serde_json::json;

use super::chain::ask;
use super::harness::{SharedDevnet, bin_dir};
use super::registration::{answered, configuration, operator as with_config, refused};
use super::said;

/// Its part of the power: too little to keep the others from a quorum when it stops.
const POWER: u64 = 1;

/// `docker run --env …`, without the container.
fn docker(variables: &[(&str, &str)], arguments: &[&str]) -> Command {
    let entrypoint = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../packaging/docker-entrypoint.sh");
    let mut command = Command::new(entrypoint);
    command.args(arguments).env_clear().env("PATH", format!("{}:/usr/bin:/bin", bin_dir().display()));
    command.envs(variables.iter().copied()).stdin(Stdio::null());
    command
}

#[track_caller]
fn good(output: &Output) -> String {
    assert!(output.status.success(), "{}", said(output));
    said(output)
}

/// Public and private key by name, from the output of `generate`.
fn generated(printed: &str) -> HashMap<String, (String, String)> {
    let words: Vec<&str> = printed.split_whitespace().collect();
    words.chunks(3).map(|key| (key[0].to_owned(), (key[1].to_owned(), key[2].to_owned()))).collect()
}

/// A running container, which ends with the story.
struct Running(Child);

impl Drop for Running {
    fn drop(&mut self) {
        self.0.kill().ok();
        self.0.wait().ok();
    }
}

/// Governance gives the operator power, if any is left to give, and commits a set.
fn commit(shared: &SharedDevnet, member: Option<Address>) {
    let powers = member.map(|controller| (controller, Uint::from(POWER))).into_iter().collect();
    shared.devnet.wait(shared.devnet.network.governance.power(powers)).unwrap();
}

pub fn the_documented_commands_take_an_operator_from_its_keys_to_its_leaving(shared: &SharedDevnet) {
    let network = &shared.devnet.network;
    let obls = OBLS::new(network.contracts.obls, shared.devnet.provider());
    let center = network.contracts.attestation_center.to_string();
    let flags = ["--node-url", &network.chain.url, "--contract-addr", &center];
    let with = |command: &'static str, more: &[&'static str]| [&[command][..], &flags[..], more].concat();
    let done = |variables: &[(&str, &str)], arguments: &[&str]| shared.devnet.run(&mut docker(variables, arguments));

    let printed = done(&[], &["generate"]);
    let keys = generated(std::str::from_utf8(&printed.stdout).unwrap());
    let [(own, controller), (signer, executor), (_, consensus)] =
        ["controller", "signer", "consensus"].map(|name| keys[name].clone());
    let (own, signer): (Address, Address) = (own.parse().unwrap(), signer.parse().unwrap());
    for address in [own, signer] {
        ask(&shared.rpc, "anvil_setBalance", &json!([address, U256::from(10_u64.pow(18))]));
    }
    let operator = ("OPERATOR_PRIVATE_KEY", controller.as_str());
    let secrets = [("EXECUTOR_PRIVATE_KEY", executor.as_str()), ("CONSENSUS_PRIVATE_KEY", consensus.as_str())];
    let found = || shared.devnet.wait(async { obls.operatorOf(own).call().await.unwrap() });

    // The error names the key that the documentation does not mention yet. Another contract is not accepted for
    // this network.
    refused(&done(&[operator], &with("register", &[])), "CONSENSUS_PRIVATE_KEY");
    let other = ["register", "--node-url", &network.chain.url, "--contract-addr", &own.to_string()];
    refused(&done(&[operator, secrets[1]], &other), "is not the AttestationCenter");

    good(&done(&[operator, secrets[1]], &with("register", &[])));
    assert_eq!(found().member.signer, own, "without a signer, the controller signs for itself");
    let signer_flag = signer.to_string();
    let mut set_signer = with("set-signer", &["--address"]);
    set_signer.push(&signer_flag);
    good(&done(&[operator], &set_signer));
    assert_eq!(found().member.signer, signer);
    good(&done(&[secrets[0]], &with("deactivate", &[])));
    assert!(!found().active);

    // A daemon with the flags alone. The variables are only needed because other operators run on the same machine.
    let (state, http) = (shared.dir.path().join("state").display().to_string(), free_port().unwrap());
    let listen = format!("127.0.0.1:{http}");
    let here = [
        ("DITTO_STATE_DIR", state.as_str()),
        ("DITTO_TELEMETRY__LISTEN", listen.as_str()),
        ("DITTO_P2P__LISTEN", "[\"/ip4/127.0.0.1/tcp/0\"]"),
    ];
    let log = shared.devnet.dir.join("container.log");
    let mut run = docker(&[&secrets[..], &here[..]].concat(), &with("run", &[]));
    run.stdout(Stdio::null()).stderr(File::create(&log).unwrap());
    let mut running = Running(run.spawn().unwrap());
    shared.eventually("it activates itself", || found().active.then_some(()));
    commit(shared, Some(own));
    // Ready means that the chain answers, the set is known, and the aggregator has admitted the operator, which
    // requires the network's own rules.
    let ready = format!("curl -sf http://{listen}/health/ready");
    shared.eventually("it is ready", || shared.sh("", &ready).status.success().then_some(()));

    // `docker stop`.
    Command::new("kill").args(["-TERM", &running.0.id().to_string()]).status().unwrap();
    let ended = std::cell::RefCell::new(&mut running.0);
    let ended = shared.eventually("the operator ends", || ended.borrow_mut().try_wait().unwrap());
    assert!(ended.success(), "{}", std::fs::read_to_string(&log).unwrap());
    shared.eventually("it deactivated itself", || (!found().active).then_some(()));
    good(&done(&[operator], &with("deregister", &[])));
    assert!(found().member.key.is_empty());

    // A member that leaves is counted until there is a set without it.
    let path = |name: &str| shared.dir.path().join(name);
    for (name, (_, secret)) in ["consensus", "signer"].map(|name| (name, &keys[name])) {
        keys::write(&path(name), &hex::decode(secret.trim_start_matches("0x")).unwrap().try_into().unwrap()).unwrap();
    }
    let config = configuration(shared, "left.toml", &path("consensus"), &path("signer"));
    let again = with_config(shared, &config, Some(&controller), &["deregister", "--send", "--yes"]);
    refused(&again, "has deregistered already: it is counted until");
    let report = answered(&with_config(shared, &config, None, &["status", "--json"]));
    let report = &report["consensus"];
    assert_eq!((&report["registered"], &report["power"]), (&false.into(), &POWER.to_string().into()), "{report:#}");
    assert!(report["leaving"].as_str().unwrap().contains("until an operator set without it takes over"), "{report:#}");
    commit(shared, None);
}
