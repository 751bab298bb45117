//! `workflow verify` on a network whose only operator has wrong balances, and so certifies wrong calls.

use std::io::{BufRead, BufReader};
use std::process::{Command, Output, Stdio};

use serde_json::Value;

use super::{Devnet, built};

const SCRIPT: &str = r#"export default {
  async run(ctx: any) {
    const { chainId, recipient } = ctx.args;
    return [{ to: recipient, value: 5n + (await ctx.chain(chainId).getBalance(recipient)) }];
  },
};"#;

fn workflow(arguments: &[&str]) -> Command {
    let mut command = Command::new(built("ditto-operator"));
    command.arg("workflow").args(arguments);
    command
}

fn text(output: &Output) -> String {
    String::from_utf8_lossy_owned([&output.stdout[..], &output.stderr].concat())
}

#[tokio::test]
#[ignore = "a whole network: run it by `make e2e`, which builds the binaries first"]
async fn a_lying_quorum_is_reported_with_its_signers() {
    // The local EVM would not ask for the wrong balances.
    let arguments = ["--keep", "--wrong-node", "--operators=1", "--workflows=1", "--slots=1"];
    let mut devnet = Devnet::start_with("liar", &arguments, &[("DITTO_CHAINS__31337__EVM__CALLS", "node")]);
    devnet.read_until("Why a run was not executed");
    let after = |flag: &str| devnet.printed.split_whitespace().skip_while(|word| *word != flag).nth(1).unwrap();
    let (node, center) = (after("--node-url"), after("--contract-addr"));
    let (dir, listen) =
        (devnet.dir.path().join("paying"), format!("127.0.0.1:{}", ditto_daemon::ports::free_port().unwrap()));
    let (dir, key) = (dir.to_str().unwrap(), devnet.dir.path().join("network/owner.key"));
    let created =
        workflow(&["new", dir, "--network", after("--network"), "--account", after("--account")]).output().unwrap();
    assert!(created.status.success(), "{}", text(&created));
    let manifest = std::fs::read_to_string(format!("{dir}/workflow.toml")).unwrap();
    let manifest = format!("count = 1\n{}", manifest.replace(r#"cron = "*/5 * * * *""#, "every = 1"));
    std::fs::write(format!("{dir}/workflow.toml"), manifest).unwrap();
    std::fs::write(format!("{dir}/workflow.ts"), SCRIPT).unwrap();
    let published = workflow(&["publish", dir, "--yes", "--key", key.to_str().unwrap()]).output().unwrap();
    assert!(published.status.success(), "{}", text(&published));

    let state = devnet.dir.path().join("verifier");
    let follow = |more: &[&str]| {
        let mut command = Command::new("timeout");
        command.arg("120").arg(built("ditto-operator")).args(["workflow", "verify", "--follow", "--json"]);
        command.args(["--node-url", node, "--contract-addr", center]).args(more).env("XDG_STATE_HOME", &state);
        command.stdout(Stdio::piped()).spawn().unwrap()
    };
    let mut follower = follow(&["--from-block=0", "--listen", &listen]);
    let mut lines = BufReader::new(follower.stdout.take().unwrap()).lines().map(Result::unwrap);
    let honest: Value = serde_json::from_str(&lines.next().unwrap()).unwrap();
    let wrong: Value = serde_json::from_str(&lines.find(|line| line.contains(r#""different""#)).unwrap()).unwrap();
    let metrics = async || reqwest::get(format!("http://{listen}/metrics")).await.unwrap().text().await.unwrap();
    let moved = r#"ditto_verifier_operations_total{result="different"} 1"#;
    while !metrics().await.contains(moved) || metrics().await.contains("ditto_verifier_block 0\n") {
        tokio::time::sleep(std::time::Duration::from_millis(100)).await;
    }
    // The alert DittoVerifierBehind selects this gauge. Its only labels are those that Prometheus adds.
    let exported = metrics().await;
    let behind = exported.lines().find_map(|line| line.strip_prefix("ditto_verifier_blocks_behind "));
    assert!(behind.is_some_and(|blocks| blocks.parse::<u64>().unwrap() > 0), "it stays behind the head: {exported}");
    Command::new("kill").arg(follower.id().to_string()).status().unwrap();
    follower.wait().unwrap();

    // The position is behind the first batch. Moved back, it makes the next process begin with the wrong one.
    let position = std::fs::read_dir(state.join("ditto-verifier")).unwrap().map(|entry| entry.unwrap().path());
    let position = position.max().unwrap();
    let next: u64 = std::fs::read_to_string(&position).unwrap().trim().parse().unwrap();
    assert!(next > honest["block"].as_u64().unwrap());
    std::fs::write(&position, wrong["block"].to_string()).unwrap();
    let mut follower = follow(&[]);
    let resumed = BufReader::new(follower.stdout.as_mut().unwrap()).lines().next().unwrap().unwrap();
    assert_eq!(serde_json::from_str::<Value>(&resumed).unwrap()["block"], wrong["block"]);
    Command::new("kill").arg(follower.id().to_string()).status().unwrap();
    follower.wait().unwrap();

    let verify = |hash: &Value| workflow(&["verify", hash.as_str().unwrap(), "--node-url", node]).output().unwrap();
    let output = verify(&honest["transaction"]);
    assert!(output.status.success() && text(&output).contains("same calls"), "{}", text(&output));
    let output = verify(&wrong["transaction"]);
    let signer = wrong["signers"][0].as_str().unwrap();
    let printed = text(&output).to_lowercase();
    assert!(!output.status.success() && printed.contains("different: its run returns other calls"), "{printed}");
    assert!(printed.contains(&format!("signed by operator {signer}")), "{printed}");
    let output = verify(&format!("0x{}", "ab".repeat(32)).into());
    assert!(!output.status.success() && text(&output).contains("does not know transaction"), "{}", text(&output));
    devnet.dir.disable_cleanup(false);
}
