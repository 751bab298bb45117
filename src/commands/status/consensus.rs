//! An operator's part in the consensus network.

use alloy::primitives::{Address, U256};
use anstream::println;
use ditto_chain::{LATEST, SetError, SetReader};
use ditto_host::terminal::{BOLD, DIM, WARNING};
use serde_json::{Value, json};

use super::{ether, flag_row, row};
use crate::commands::doctor::membership::signer_of;
use crate::commands::executor::{follow_heads, latest_head};
use crate::commands::leaving::{Former, SetPower};
use crate::commands::rewards;
use crate::config::OperatorConfig;
use crate::keyring::Keys;
use crate::transactions::ContractView;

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
    /// Its power in the set in force, or the reason why that is unknown.
    set: Result<SetPower, SetError>,
    /// Its total and claimable earnings, or the reason why they are unknown.
    earned: Result<[U256; 2], String>,
}

impl SetPower {
    fn add_to(self, report: &mut Value) {
        report["operator_set"] = json!(self.id);
        report["power"] = json!(self.own.to_string());
        report["total_power"] = json!(self.total.to_string());
    }

    fn print(self) {
        let Self { id, total, own } = self;
        if own == 0 {
            return row("power", "0", &format!("in operator set {id}: it only watches"));
        }
        let share = own as f64 / total.max(1) as f64 * 100.0;
        row("power", &format!("{own} of {total}"), &format!("{share:.1} %, in operator set {id}"));
    }
}

impl ConsensusStatus {
    /// Reads the state at the latest block. `is_own` says that `signer` comes from the configuration, so that the
    /// configured consensus key belongs to it.
    ///
    /// # Errors
    /// When the node does not answer.
    pub async fn read(config: &OperatorConfig, signer: Address, is_own: bool) -> anyhow::Result<Self> {
        let view = ContractView::connect(config).await?;
        let target = config.network.target_chain;
        let rpc = &view.rpc;
        let balance = rpc.balance(signer, LATEST).await?;
        let controller = view.controller_of(signer).await?;
        let mut former = None;
        let mut registered_signer = None;
        let operator = match view.operator(controller).await? {
            None => {
                former = Former::find(config, |member| member.signer == signer).await?;
                // Opening a keystore takes about a second, so it is done only when needed.
                if is_own && let Ok(key) = Keys::consensus(config) {
                    // This only refines the advice for an unregistered signer, so a failed read is ignored.
                    registered_signer = signer_of(rpc, view.address, view.block(), &key.public()).await.unwrap_or(None);
                }
                // A registered operator has not left: this signer only belongs to the previous set.
                former = former.filter(|former| registered_signer.is_none() || former.set.own > 0);
                None
            }
            Some(found) => {
                let (heads, _following) = follow_heads(rpc.clone(), &config.chains[&target]).await?;
                let head = latest_head(&heads)?;
                let sets = SetReader::new(rpc.clone(), view.address, config.network.settling());
                let set = sets.current(&head).await.map(|set| {
                    let own = set.members.iter().find(|member| member.controller == controller);
                    SetPower { id: set.id, total: set.total_power, own: own.map_or(0, |member| member.power) }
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
        match &self.operator {
            Some(registered) => registered.set.as_ref().is_ok_and(|set| set.own > 0),
            None => self.former.as_ref().is_some_and(|former| former.set.own > 0),
        }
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
        if let Some(former) = &self.former {
            report["controller"] = json!(former.controller);
            former.set.add_to(&mut report);
            report["leaving"] = json!(former.leaving.to_string());
        }
        if let Some(Registered { controller, active, jailed, set, earned }) = &self.operator {
            report["controller"] = json!(controller);
            report["active"] = json!(active);
            report["jailed"] = json!(jailed);
            if let Ok(set) = set {
                set.add_to(&mut report);
            }
            if let Ok([earned, claimable]) = earned {
                report["earned_wei"] = json!(earned.to_string());
                report["claimable_wei"] = json!(claimable.to_string());
            }
        }
        report
    }

    pub fn print(&self) {
        println!("{BOLD}Consensus{BOLD:#}  {DIM}network {}, chain {}{DIM:#}\n", self.network, self.chain);
        if let Some(Former { controller, set, leaving }) = &self.former {
            row("deregistered", &controller.to_string(), "the controller");
            row("signer", &self.signer.to_string(), "");
            if set.own > 0 {
                set.print();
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
        flag_row("active", *active, "`ditto-operator activate --send`");
        if *jailed {
            println!(
                "  {:<12} {WARNING}yes{WARNING:#}  {DIM}its votes do not count: `ditto-operator doctor` says why{DIM:#}",
                "jailed"
            );
        }
        match set {
            Ok(set) => set.print(),
            Err(SetError::None { .. } | SetError::Unsettled { .. }) => {
                row("power", "unknown", "there is no operator set in force");
            }
            Err(error) => row("power", "unknown", &format!("cannot read the operator set: {error}")),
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
