//! An author's steps from an empty directory to a published workflow, a stricter one, its next version, and its end.

use std::process::{Command, Output};

use alloy::primitives::{Address, B256};
use alloy::providers::Provider;
use ditto_chain::bindings::registry::WorkflowRegistry;
use ditto_chain::bindings::validator_module::DittoValidatorModule;
use ditto_devnet::{anvil, keys};
use serde_json::{Value, json};

use super::harness::{SharedDevnet, published};
use super::{printed, said};

/// Answers of the registry and the module, and of the chain.
struct Chain<'a> {
    shared: &'a SharedDevnet,
    registry: WorkflowRegistry::WorkflowRegistryInstance<alloy::providers::DynProvider>,
    module: DittoValidatorModule::DittoValidatorModuleInstance<alloy::providers::DynProvider>,
    account: Address,
}

impl Chain<'_> {
    fn workflow(&self, id: u64) -> WorkflowRegistry::Workflow {
        self.shared.devnet.wait(async { self.registry.workflowOf(id).call().await.unwrap() })
    }

    fn is_cancelled(&self, id: u64) -> bool {
        self.shared.devnet.wait(async { self.registry.isCancelled(id).call().await.unwrap() })
    }

    /// The number of limited arguments in each rule of a session's limits.
    fn limits(&self, session: Address) -> Vec<usize> {
        let asked = async { self.module.limitsOf(self.account, session).call().await.unwrap() };
        self.shared.devnet.wait(asked).rules.iter().map(|rule| rule.arguments.len()).collect()
    }

    fn sessions(&self) -> usize {
        let asked = async { self.module.sessionKeysOf(self.account).call().await.unwrap().len() };
        self.shared.devnet.wait(asked)
    }

    /// The transactions that the account's owner has sent.
    fn sent(&self, owner: Address) -> u64 {
        let asked = async { self.shared.devnet.provider().get_transaction_count(owner).await.unwrap() };
        self.shared.devnet.wait(asked)
    }
}

pub fn a_workflow_runs_is_published_once_and_replaced(shared: &SharedDevnet) {
    let network = &shared.devnet.network;
    let account = network.accounts.iter().find(|account| account.address.to_string() == shared.account).unwrap();
    let provider = shared.devnet.provider().clone();
    let chain = Chain {
        shared,
        registry: WorkflowRegistry::new(network.contracts.registry, provider.clone()),
        module: DittoValidatorModule::new(network.contracts.validator_module, provider),
        account: account.address,
    };
    let (key, directory) = (shared.key(), "savings");
    let made =
        format!("ditto-operator workflow new {directory} --network {} --account {}", shared.network(), shared.account);
    shared.done("", &made);

    // A transfer of the demo token, which the template's policy does not allow yet.
    let project = shared.dir.path().join(directory);
    std::fs::write(project.join("workflow.ts"), include_str!("../../../../workflows/examples/recurring-transfer.ts"))
        .unwrap();
    let manifest = project.join("workflow.toml");
    let text = std::fs::read_to_string(&manifest).unwrap();
    let (from, to) = (text.find("[args]").unwrap(), text.find("# What the workflow may do").unwrap());
    let args = format!(
        "[args]\nchainId = {}\ntoken = \"{}\"\nto = \"{}\"\namount = \"1000\"\n\n",
        anvil::CHAIN_ID,
        network.demo.token,
        account.recipient
    );
    std::fs::write(&manifest, format!("{}{args}{}", &text[..from], &text[to..])).unwrap();
    let report = shared.tried(directory, "");
    assert_eq!(report["outcome"], "calls", "{report:#}");
    assert_eq!(report["policy"]["allowed"], false);
    assert_eq!(report["trial"]["works"], true, "the account has the tokens: {report:#}");
    assert!(report["slot"].as_u64().unwrap() > 0);
    assert_eq!(report["reads"][0]["decoded"], format!("balanceOf(owner: {})", shared.account));
    let fix = report["policy"]["fix"].as_str().unwrap();
    assert!(fix.contains("transfer(address,uint256)"), "{fix}");

    // The lines that it proposes allow the call.
    shared.edit(directory, "# The chains it reads", &format!("{fix}\n\n# The chains it reads"));
    let refused = super::said(&shared.sh(directory, "ditto-operator workflow publish --dry-run"));
    assert!(refused.contains("`budget = { amount = \"1\", per_day = … }`"), "a script needs a daily budget: {refused}");
    let transfer = "call = \"transfer(address,uint256)\"";
    shared.edit(directory, transfer, &format!("{transfer}\nbudget = {{ amount = \"1\", per_day = 100000 }}"));
    let report = shared.tried(directory, "");
    assert_eq!(report["policy"]["allowed"], true, "{report:#}");
    assert!(report["trial"]["gas"].as_u64().unwrap() > 20_000);

    // If the calls fail, it names the contract that refuses.
    let report = shared.tried(directory, &format!("--set args.to='\"{}\"'", Address::ZERO));
    let refused = report["trial"]["failure"].as_array().and_then(|way| way.last()).unwrap_or(&Value::Null);
    assert_eq!(refused["to"], json!(network.demo.token), "{report:#}");
    assert_eq!(refused["call"], format!("transfer(to: {}, amount: 1000)", Address::ZERO));
    assert!(refused["reason"].as_str().unwrap().starts_with("ERC20InvalidReceiver"), "{refused}");

    // A dry run sends nothing, and needs no key.
    let owner = account.owner.address();
    let before = chain.sent(owner);
    let planned = shared.json(directory, "ditto-operator workflow publish --dry-run --json");
    assert_eq!(planned["steps"].as_array().unwrap().len(), 2, "the code is already published: {planned:#}");
    assert_eq!(planned["workflow"], Value::Null);
    assert_eq!(chain.sent(owner), before);

    // Another key is refused before anything is sent for the account.
    let other = shared.dir.path().join("other.key");
    keys::write(&other, &network.submitter.to_bytes().0).unwrap();
    let other = other.display();
    let refused = shared.sh(directory, &format!("ditto-operator workflow publish --key {other} --yes"));
    let output = said(&refused);
    assert!(!refused.status.success() && output.contains("not the key of the account's owner"), "{output}");

    let (first, _) = shared.publish(directory);
    let found = chain.workflow(first);
    assert_eq!(found.account, account.address);
    let asked = async { chain.module.sessionOf(account.address, found.sessionKey).call().await.unwrap() };
    let session = shared.devnet.wait(asked);
    assert_ne!(session.policyHash, B256::ZERO);

    // The second time everything is already there.
    let publish = format!("ditto-operator workflow publish --key {key}");
    let again = shared.json(directory, &format!("{publish} --json"));
    assert_eq!((again["steps"].as_array().unwrap().len(), again["workflow"].as_u64()), (0, Some(first)), "{again:#}");

    // Limits are sent to the module, and only once.
    assert_eq!(chain.limits(found.sessionKey).into_iter().max(), Some(0), "default rules bound no argument");
    shared.edit(directory, transfer, &format!("{transfer}\nwhere.1.max = 5000"));
    let limited = shared.done(directory, &format!("{publish} --yes"));
    assert!(limited.contains("give the session its new limits"), "{limited}");
    assert!(chain.limits(found.sessionKey).contains(&1));
    let again = shared.json(directory, &format!("{publish} --json"));
    assert_eq!(again["steps"].as_array().unwrap().len(), 0, "{again:#}");
    let broken = shared.sh(directory, "ditto-operator workflow run --set args.amount='\"5001\"'");
    assert!(!broken.status.success() && said(&broken).contains("session's limits"), "{}", said(&broken));

    // A new workflow with the same name replaces the old one. Its code is new too, so nothing could be tried in
    // advance.
    let code = project.join("workflow.ts");
    let text = std::fs::read_to_string(&code).unwrap();
    std::fs::write(&code, text + "// Twice as much from now on.\n").unwrap();
    let output = shared.done(directory, &format!("{publish} --yes --set args.amount='\"2000\"'"));
    let second = published(&output);
    assert!(output.contains("publish the code") && output.contains(&format!("cancel workflow {first}")), "{output}");
    assert!(output.contains(&format!("an operation of workflow {first} is in flight")), "{output}");
    assert!(output.contains(&format!("workflow {first} ends, because this one has its name")), "{output}");
    assert!(output.contains("exists   the policy") && output.contains("exists   the session"), "{output}");
    assert!(chain.is_cancelled(first) && !chain.is_cancelled(second));
    assert_ne!(found.sessionKey, Address::ZERO);
    let next = [format!("workflow status {second}"), format!("workflow cancel {second}")];
    assert!(next.iter().all(|command| output.contains(command)), "{output}");
    // The new version continues counting where the old one stopped.
    let args = chain.workflow(second).args;
    let options = ditto_workflow::registry::options::Options::read(std::str::from_utf8(&args).unwrap()).unwrap();
    assert_eq!(options.replaces, [first]);

    is_seen_and_stopped(&chain, second, &other.to_string());
}

/// An endpoint and one address are enough.
fn is_seen_and_stopped(chain: &Chain<'_>, workflow: u64, other: &str) {
    let (shared, key) = (chain.shared, chain.shared.key());
    let network = &shared.devnet.network;
    let center = network.contracts.attestation_center.to_string();
    let network_flags = ["--node-url", network.chain.url.as_str(), "--contract-addr", center.as_str()];
    let call = |line: &str| -> Output {
        let mut command = Command::new(super::harness::bin_dir().join("ditto-operator"));
        shared.devnet.run(command.arg("workflow").args(line.split_whitespace()).args(network_flags))
    };
    let listed = printed(&call(&format!("list --account {} --json", shared.account)));
    assert_eq!(listed["workflows"].as_array().unwrap().len(), 1, "{listed:#}");
    assert_eq!(listed["workflows"][0]["workflow"], workflow);
    let status = call(&format!("status {workflow} --json"));
    let standing = printed(&status);
    assert!(status.status.success(), "{standing:#}");
    assert!(standing["state"] == "active" && standing["executed"].is_u64(), "{standing:#}");
    assert_eq!(standing["next"].as_array().unwrap().len(), 3, "{standing:#}");
    let shown = call(&format!("cancel {workflow} --key {key} --dry-run"));
    assert!(shown.status.success() && said(&shown).contains("nothing was sent"), "{}", said(&shown));
    assert!(!chain.is_cancelled(workflow));
    let refused = call(&format!("cancel {workflow} --key {other} --yes"));
    assert!(!refused.status.success() && said(&refused).contains("not the key"), "{}", said(&refused));
    let cancelled = call(&format!("cancel {workflow} --key {key} --yes"));
    assert!(cancelled.status.success() && said(&cancelled).contains("done"), "{}", said(&cancelled));
    assert!(chain.is_cancelled(workflow));
    let again = call(&format!("cancel {workflow} --key {key} --yes"));
    assert!(said(&again).contains("nothing to do"), "{}", said(&again));
    let standing = call(&format!("status {workflow}"));
    assert!(!standing.status.success() && said(&standing).contains("cancelled"), "{}", said(&standing));

    // The cancellation has closed the workflow's session, so only the devnet's own is left.
    assert_eq!(chain.sessions(), 1);
    let revoked = call(&format!("revoke --account {} --key {key} --json", shared.account));
    assert!(revoked.status.success(), "{}", said(&revoked));
    assert_eq!(printed(&revoked)["account_calls"].as_array().unwrap().len(), 1, "one call ends them all");
    assert_eq!(chain.sessions(), 0);
}
