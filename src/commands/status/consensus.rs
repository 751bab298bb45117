//! An operator's part in the consensus network.

use std::sync::Arc;
use std::time::Duration;

use alloy::primitives::{Address, U256};
use anstream::println;
use anyhow::Context;
use ditto_chain::{Heads, Request, Rpc, SetReader};
use serde_json::{Value, json};
use tokio_util::sync::CancellationToken;

use super::{ether, row, yes};
use crate::commands::doctor::membership::signer_of;
use crate::commands::executor::first_head;
use crate::commands::leaving::Former;
use crate::commands::rewards;
use crate::config::OperatorConfig;
use crate::keyring::Keys;
use crate::transactions::ContractView;
use ditto_core::terminal::{BOLD, DIM, WARNING};

/// The operator's state on the chain.
pub struct ConsensusStatus {
    network: String,
    chain: u64,
    signer: Address,
    balance: U256,
    /// Its registration at OBLS, if it has one.
    operator: Option<Registered>,
    /// Its remaining membership in the operator sets, if it has deregistered.
    former: Option<Former>,
    /// The signer with which the configured consensus key is registered, if it is not this one.
    registered_signer: Option<Address>,
}

struct Registered {
    controller: Address,
    active: bool,
    jailed: bool,
    /// The set in force, its total power, and this operator's power; `None` if there is no set.
    set: Option<(u32, u128, u128)>,
    /// Its total and claimable earnings, or the reason why they are unknown.
    earned: Result<[U256; 2], String>,
}

impl ConsensusStatus {
    /// Reads the state at the latest block. `is_own`: the signer is the configured one, like the consensus key.
    ///
    /// # Errors
    /// When the node does not answer.
    pub async fn read(config: &OperatorConfig, signer: Address, is_own: bool) -> anyhow::Result<Self> {
        let view = ContractView::connect(config).await?;
        let target = config.network.target_chain;
        let chain = config.chains.get(&target).context("the target chain has no table")?;
        let rpc = Arc::new(Rpc::new(target, chain)?);
        let balance = rpc.ask_for(Request::new("eth_getBalance", &json!([signer, "latest"]))).await?;
        let controller = view.controller_of(signer).await?;
        let (mut former, mut registered_signer) = (None, None);
        let operator = match view.operator(controller).await? {
            None => {
                former = Former::find(config, |member| member.signer == signer).await?;
                // Opening a keystore takes about a second, so it is done only when needed.
                if is_own && let Ok(key) = Keys::consensus(config) {
                    registered_signer = signer_of(&rpc, view.obls, view.block(), &key.public()).await;
                }
                // A registered operator has not left: this signer only belongs to the previous set.
                former = former.filter(|former| registered_signer.is_none() || former.set.2 > 0);
                None
            }
            Some(found) => {
                let stop = CancellationToken::new();
                let _ends = stop.clone().drop_guard();
                let mut heads = Heads::follow(rpc.clone(), Duration::from_millis(chain.poll_ms), stop);
                let head = first_head(&mut heads).await?;
                let sets = SetReader::new(rpc, view.obls, config.network.settling());
                let set = sets.current(&head).await.ok().map(|set| {
                    let own = set.members.iter().find(|member| member.controller == controller);
                    (set.id, set.total_power, own.map_or(0, |member| member.power))
                });
                let earned = rewards::sums(config, controller).await.map_err(|error| error.to_string());
                Some(Registered { controller, active: found.active, jailed: found.jailed, set, earned })
            }
        };
        Ok(Self {
            network: config.network.name.clone(),
            chain: target,
            signer,
            balance,
            operator,
            former,
            registered_signer,
        })
    }

    /// Whether the network counts on its votes.
    pub fn has_power(&self) -> bool {
        let set =
            self.operator.as_ref().map_or_else(|| self.former.as_ref().map(|former| former.set), |found| found.set);
        set.is_some_and(|(_, _, own)| own > 0)
    }

    /// Whether `keys.signer` is not the registered key.
    pub fn has_wrong_signer(&self) -> bool {
        self.registered_signer.is_some() && self.former.is_none()
    }

    pub fn as_json(&self) -> Value {
        let mut report = json!({
            "network": self.network, "chain": self.chain, "signer": self.signer, "balance_wei": self.balance.to_string(),
            "registered": self.operator.is_some(),
        });
        if let Some(registered) = self.registered_signer {
            report["registered_signer"] = json!(registered);
        }
        if let Some(Former { controller, set: (id, total, own), leaving }) = &self.former {
            (report["controller"], report["operator_set"]) = (json!(controller), json!(id));
            (report["power"], report["total_power"]) = (json!(own.to_string()), json!(total.to_string()));
            report["leaving"] = json!(leaving.to_string());
        }
        if let Some(Registered { controller, active, jailed, set, earned }) = &self.operator {
            report["controller"] = json!(controller);
            (report["active"], report["jailed"]) = (json!(active), json!(jailed));
            if let Some((id, total, own)) = set {
                report["operator_set"] = json!(id);
                (report["power"], report["total_power"]) = (json!(own.to_string()), json!(total.to_string()));
            }
            if let Ok([earned, claimable]) = earned {
                (report["earned_wei"], report["claimable_wei"]) =
                    (json!(earned.to_string()), json!(claimable.to_string()));
            }
        }
        report
    }

    pub fn print(&self) {
        println!("{BOLD}Consensus{BOLD:#}  {DIM}network {}, chain {}{DIM:#}\n", self.network, self.chain);
        if let Some(Former { controller, set, leaving }) = &self.former {
            row("deregistered", &controller.to_string(), "the controller");
            row("signer", &self.signer.to_string(), "");
            if set.2 > 0 {
                power(*set);
            }
            row("balance", &ether(self.balance), "the signer's, for transactions");
            println!("\n{WARNING}leaving{WARNING:#}: {leaving}. {}\n", leaving.advice());
            return;
        }
        if let Some(registered) = self.registered_signer {
            row("registered", &registered.to_string(), "this operator's signer");
            row("configured", &self.signer.to_string(), "another one");
            println!(
                "\n{WARNING}wrong signer{WARNING:#}: `keys.signer` is the wrong key: restore the registered one\n"
            );
            return;
        }
        let Some(Registered { controller, active, jailed, set, earned }) = &self.operator else {
            row("signer", &self.signer.to_string(), "no operator's delegated signer");
            row("balance", &ether(self.balance), "the signer's");
            println!(
                "\n{WARNING}not registered{WARNING:#}: `ditto-operator register`, or `ditto-operator set-signer`\n"
            );
            return;
        };
        row("registered", &controller.to_string(), "the controller");
        row("signer", &self.signer.to_string(), "");
        yes("active", *active, "`ditto-operator activate --send`");
        if *jailed {
            println!(
                "  {:<12} {WARNING}yes{WARNING:#}  {DIM}its votes do not count: `ditto-operator doctor` says why{DIM:#}",
                "jailed"
            );
        }
        match set {
            Some(set) => power(*set),
            None => row("power", "unknown", "there is no operator set in force"),
        }
        row("balance", &ether(self.balance), "the signer's, for transactions");
        match earned {
            Ok([earned, claimable]) => {
                row("earned", &ether(*earned), &format!("{} to claim: `ditto-operator rewards`", ether(*claimable)));
            }
            // The rest of the message applies only to the `rewards` command.
            Err(why) => row("earned", "unknown", why.split(';').next().unwrap_or(why)),
        }
        println!();
    }
}

/// Prints its power in the set in force.
fn power((id, total, own): (u32, u128, u128)) {
    if own == 0 {
        return row("power", "0", &format!("in operator set {id}: it only watches"));
    }
    let share = own as f64 / total.max(1) as f64 * 100.0;
    row("power", &format!("{own} of {total}"), &format!("{share:.1} %, in operator set {id}"));
}
