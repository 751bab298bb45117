//! `workflow import upkeep ADDRESS`: creates a workflow that replaces Chainlink Automation for an unchanged contract.
//!
//! The contract itself decides whether there is something to do (`checkUpkeep`, or `checkLog` for a log), and does it
//! in `performUpkeep`. The workflow calls the first, and then sends the second.

use alloy::primitives::{Address, Bytes, hex};
use anyhow::{Context, bail};
use clap::Args;
use ditto_config::address::parse_address;
use ditto_host::terminal::{BOLD, DIM, GOOD, hanging};
use serde_json::json;

use crate::chain::nodes::RpcFlag;
use crate::commands::import::ImportOptions;
use crate::commands::import::destination::directory_in;
use crate::commands::import::endpoint::Endpoint;
use crate::commands::import::fee_cap::FeeCap;
use crate::commands::lines::print_warnings;
use crate::commands::placeholders::quoted;
use crate::commands::scaffold::{self, Network};
use crate::model::project::Project;
use crate::model::publication;
use crate::system::{self, PROGRAM, println};

const CONDITIONAL: &str = include_str!("../template/upkeep.ts");
const LOGS: &str = include_str!("../template/upkeep-log.ts");
const TABLE: &str = include_str!("../template/upkeep.toml");
/// The selectors to look for in the contract's code: `performUpkeep(bytes)`, `checkUpkeep(bytes)`, and `checkLog` of
/// ILogAutomation.
const PERFORM: [u8; 4] = hex!("4585e33b");
const CHECK: [u8; 4] = hex!("6e04ff0d");
const CHECK_LOG: [u8; 4] = hex!("40691db4");

/// The upkeep's registration.
#[derive(Args, Debug)]
pub(crate) struct UpkeepFlags {
    /// With `upkeep`: the `checkData` that it was registered with
    #[arg(long, value_name = "HEX")]
    pub check_data: Option<Bytes>,
    /// With `upkeep` and a log trigger: the contract that emits the logs. Default: the upkeep itself
    #[arg(long, value_name = "ADDRESS", requires = "event", value_parser = parse_address)]
    pub log_of: Option<Address>,
    /// With `upkeep` and a log trigger: the event, such as "Transfer(address indexed from, address indexed to, uint256
    /// value)"
    #[arg(long, value_name = "SIGNATURE")]
    pub event: Option<String>,
    /// With `upkeep`: node of the contract's chain, to check the contract
    #[arg(long, value_name = "[CHAIN=]URL")]
    pub rpc: Vec<RpcFlag>,
    #[command(flatten)]
    pub fee_cap: FeeCap,
}

impl UpkeepFlags {
    /// Whether any option is set.
    #[must_use]
    pub(crate) fn are_given(&self) -> bool {
        self.check_data.is_some()
            || self.log_of.is_some()
            || self.event.is_some()
            || !self.rpc.is_empty()
            || self.fee_cap.max_fee_per_gas.is_some()
    }
}

/// The check function in a contract's code.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Interface {
    /// `checkUpkeep`.
    Conditional,
    /// `checkLog` alone.
    Logs,
    /// Neither. The contract may be behind a proxy, whose code does not show it.
    Unknown,
    /// There is no code.
    NoCode,
}

/// Creates the workflow, and prints the next steps.
pub(crate) async fn run(contract: Address, options: &ImportOptions) -> anyhow::Result<()> {
    let UpkeepFlags { check_data, log_of, event, rpc, fee_cap } = &options.upkeep;
    let network = Network::read_or_local(options.network.as_deref())?;
    let mut warnings = Vec::new();
    match inspect_contract(&network, rpc, contract).await {
        Ok(Interface::Logs) if event.is_none() => bail!(
            "{contract} waits for logs (`checkLog`). Name them as its upkeep was registered: `--event SIGNATURE` \
             and, if another contract emits them, `--log-of ADDRESS`"
        ),
        Ok(Interface::Conditional) if event.is_some() => {
            bail!("{contract} has `checkUpkeep` and no `checkLog`: remove `--event`")
        }
        Ok(Interface::NoCode) => bail!("there is no contract at {contract} on chain {}", network.target),
        Ok(Interface::Unknown) => warnings.push(format!(
            "the code at {contract} does not contain `performUpkeep`. This is fine for a proxy; `workflow run` shows \
             whether it works"
        )),
        Ok(_) => {}
        Err(error) => warnings.push(format!("the contract was not checked: {error:#}")),
    }
    let trigger = match event {
        Some(event) => format!(
            "on_failure = \"skip\"                 # a log whose `performUpkeep` fails does not hold up the others\n\n\
             # When the event comes; `filter = {{ name = \"0x…\" }}` picks some by their indexed parameters.\n[[triggers]]\nevent.signature = {}\n\
             event.contractAddress = \"{}\"\nevent.chainId = {}",
            quoted(event),
            log_of.unwrap_or(contract),
            network.target
        ),
        // Chainlink Automation checks about once per block, so the workflow does too.
        None => {
            "# In every slot the contract is asked. A larger number is enough for most.\n[[triggers]]\nevery = 1".into()
        }
    };
    let directory = directory_in(&options.out, &format!("upkeep-{}", hex::encode(&contract[..4])));
    let values = [
        ("TRIGGER", trigger),
        ("FEECAP", fee_cap.line()),
        ("UPKEEP", contract.to_string()),
        ("CHECKDATA", check_data.clone().unwrap_or_default().to_string()),
    ];
    let script = if event.is_some() { LOGS } else { CONDITIONAL };
    scaffold::make(&directory, &network, options.account, script, TABLE, &values)?;
    // Refuses an invalid signature now, instead of at publication.
    let project = Project::open(&directory, &[])?;
    if let Err(error) = publication::triggers(&project.manifest) {
        system::remove_dir(&directory).with_context(|| format!("cannot remove {}", directory.display()))?;
        bail!("--event: {}", error.problem);
    }
    if options.json {
        let output = json!({
            "directory": directory, "contract": contract, "logs": event.is_some(), "doubts": warnings,
            "notes": fee_cap.note().as_slice(),
        });
        println!("{}", serde_json::to_string_pretty(&output)?);
        return Ok(());
    }
    let shown = directory.display();
    println!("{GOOD}made{GOOD:#} {shown}: it asks {contract} and calls its performUpkeep when it says so");
    print_warnings(&warnings);
    println!("\nNext:");
    println!("  {BOLD}{PROGRAM} run {shown}{BOLD:#}   asks it now, and tries the call as your account");
    println!(
        "{DIM}A contract that lets only Automation's forwarder or registry perform has to authorize your account: {DIM:#}\n\
         {DIM}otherwise `run` shows its revert.{DIM:#}"
    );
    if let Some(note) = fee_cap.note() {
        println!("\n{}", hanging(note, 0));
    }
    Ok(())
}

async fn inspect_contract(network: &Network, flags: &[RpcFlag], contract: Address) -> anyhow::Result<Interface> {
    let code = Endpoint::new(network, flags)?.code(contract).await?;
    Ok(if code.is_empty() { Interface::NoCode } else { classify(&code) })
}

fn classify(code: &[u8]) -> Interface {
    let has = |selector: [u8; 4]| code.windows(4).any(|window| window == selector);
    match (has(PERFORM), has(CHECK), has(CHECK_LOG)) {
        (false, ..) => Interface::Unknown,
        (true, true, _) => Interface::Conditional,
        (true, false, true) => Interface::Logs,
        (true, false, false) => Interface::Unknown,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::manifest::function;

    #[test]
    fn a_contract_is_classified_by_its_selectors() {
        let selector = |signature: &str| function(signature).map(|function| function.selector().0);
        assert_eq!(selector("performUpkeep(bytes)"), Some(PERFORM));
        assert_eq!(selector("checkUpkeep(bytes)"), Some(CHECK));
        let log = "checkLog((uint256,uint256,bytes32,uint256,bytes32,address,bytes32[],bytes),bytes)";
        assert_eq!(selector(log), Some(CHECK_LOG));
        let code = |selectors: &[[u8; 4]]| selectors.concat();
        assert_eq!(classify(&code(&[PERFORM, CHECK])), Interface::Conditional);
        assert_eq!(classify(&code(&[PERFORM, CHECK_LOG])), Interface::Logs);
        assert_eq!(classify(&[0x60; 40]), Interface::Unknown);
    }
}
