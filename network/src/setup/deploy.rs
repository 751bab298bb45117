//! Deploys a contract unless it exists, and checks the constructor arguments of one that does.

use alloy::dyn_abi::{DynSolValue, JsonAbiExt};
use alloy::primitives::{Address, B256, keccak256};
use alloy::sol_types::SolCall;

use crate::bindings::NetworkDeployer;
use crate::contracts::{Contract, Kind};
use crate::decode;
use crate::error::{Error, Result, require};
use crate::fork::Message;
use crate::layout::{CREATE2_PROXY, Layout};
use crate::planner::Planner;
use crate::revisions::Revisions;
use crate::spec::Spec;

pub struct Setup<'a> {
    pub planner: &'a mut Planner,
    pub spec: &'a Spec,
    pub layout: Layout,
}

impl Setup<'_> {
    /// The first owner of a new contract: the founder, or its successor.
    pub fn governance(&mut self, kind: Kind) -> Result<Address> {
        self.planner.owner(self.layout.contract(kind.deployer()))
    }

    /// Deploys through the NetworkDeployer. `fixed` pairs each immutable constructor parameter with its key in the
    /// file, so that a later edit is refused instead of ignored.
    pub fn deploy(&mut self, kind: Kind, arguments: Vec<u8>, fixed: &[(&str, &str)]) -> Result<Contract> {
        let contract = self.layout.contract(kind);
        let deployer = self.layout.contract(kind.deployer());
        let name = kind.name();
        let code = kind.artifact().bytecode.clone();
        if !self.planner.exists(contract)? {
            let shown = decode::creation(kind, &arguments);
            let deployed_name = self.layout.deployed_name(kind);
            let data = NetworkDeployer::deployCall { name: deployed_name, code, arguments: arguments.into() }
                .abi_encode()
                .into();
            let message = Message { from: self.governance(kind)?, to: deployer.address, data, ..Message::default() };
            require!(!message.from.is_zero(), name, "cannot deploy it, because the NetworkDeployer has no owner");
            self.planner.transact(&format!("deploy {name} at {}", contract.address), contract.chain, shown, message)?;
            return Ok(contract);
        }
        let record = self.planner.read(deployer, NetworkDeployer::recordOfCall { deployed: contract.address })?;
        if record.codeHash != keccak256(&code) {
            self.planner.note(format!("{name} does not have this release's code, so its fixed keys were not compared"));
            return Ok(contract);
        }
        let replace =
            Revisions::default().get(kind).map(|(key, _)| format!(", or raise `{key}` to replace the contract"));
        for (parameter, key) in fixed {
            let deployed = argument(kind, &record.arguments, parameter)?;
            let unchanged = deployed == argument(kind, &arguments, parameter)?;
            require!(
                unchanged,
                *key,
                "it cannot change; restore it ({name} has {parameter} = {}){}",
                decode::value(&deployed),
                replace.as_deref().unwrap_or_default()
            );
        }
        Ok(contract)
    }

    /// A constructor argument of a deployed contract; `None` if it does not have this release's code.
    pub fn deployed_argument(&mut self, kind: Kind, parameter: &str) -> Result<Option<DynSolValue>> {
        let getter = NetworkDeployer::recordOfCall { deployed: self.layout.address(kind) };
        let record = self.planner.read(self.layout.contract(kind.deployer()), getter)?;
        if record.codeHash != keccak256(&kind.artifact().bytecode) {
            return Ok(None);
        }
        argument(kind, &record.arguments, parameter).map(Some)
    }

    /// Deploys a contract that has a [`Layout::create2`] address.
    pub fn deploy_shared(&mut self, kind: Kind) -> Result<()> {
        let contract = self.layout.contract(kind);
        match self.layout.create2(kind) {
            Some((salt, arguments)) if !self.planner.exists(contract)? => {
                let message = create2(salt, &[&kind.artifact().bytecode[..], &arguments].concat());
                let what = format!("deploy {} at {}", kind.name(), contract.address);
                self.planner.transact(&what, contract.chain, decode::creation(kind, &arguments), message)
            }
            _ => Ok(()),
        }
    }

    /// Warns if a table was removed from the file, because that does not undo a deployment.
    pub fn warn_if_deployed(&mut self, table: &str, kind: Kind) -> Result<()> {
        if self.planner.exists(self.layout.contract(kind))? {
            self.planner.note(format!(
                "the file has no [{table}], but {} stays in service with its last settings",
                kind.name()
            ));
        }
        Ok(())
    }
}

pub fn create2(salt: B256, code: &[u8]) -> Message {
    Message { to: CREATE2_PROXY, data: [&salt[..], code].concat().into(), ..Message::default() }
}

fn argument(kind: Kind, arguments: &[u8], parameter: &str) -> Result<DynSolValue> {
    let found = kind.artifact().abi.constructor().and_then(|constructor| {
        let index = constructor.inputs.iter().position(|input| input.name.trim_matches('_') == parameter)?;
        constructor.abi_decode_input(arguments).ok()?.into_iter().nth(index)
    });
    found.ok_or_else(|| Error::Simulation(format!("{} has no constructor argument {parameter}", kind.name())))
}
