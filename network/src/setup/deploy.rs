//! Deploys a contract unless it exists, and checks the constructor arguments of one that does.

use alloy::dyn_abi::DynSolValue;
use alloy::primitives::{Address, B256};
use alloy::sol_types::SolCall;

use crate::bindings::NetworkDeployer;
use crate::contracts::{Contract, Kind};
use crate::decode;
use crate::error::{Result, require};
use crate::fork::Message;
use crate::layout::{CREATE2_PROXY, Layout};
use crate::origin::Origin;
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
        let wanted = Origin::current(kind, arguments);
        if !self.planner.exists(contract)? {
            let shown = wanted.creation();
            let code = kind.artifact().bytecode.clone();
            let call = NetworkDeployer::deployCall {
                name: self.layout.deployed_name(kind),
                code,
                arguments: wanted.arguments,
            };
            let data = call.abi_encode().into();
            let message = Message { from: self.governance(kind)?, to: deployer.address, data, ..Message::default() };
            require!(!message.from.is_zero(), name, "cannot deploy it, because the NetworkDeployer has no owner");
            self.planner.transact(&format!("deploy {name} at {}", contract.address), contract.chain, shown, message)?;
            return Ok(contract);
        }
        let Some(origin) = Origin::read(self.planner, self.layout, contract)? else {
            self.planner.note(format!("{name} has unknown code, so its fixed keys were not compared"));
            return Ok(contract);
        };
        let replace =
            Revisions::default().get(kind).map(|(key, _)| format!(", or raise `{key}` to replace the contract"));
        for (parameter, key) in fixed {
            let deployed = origin.argument(parameter)?;
            let unchanged = deployed == wanted.argument(parameter)?;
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

    /// A constructor argument of a deployed contract; `None` if its code is unknown.
    pub fn deployed_argument(&mut self, kind: Kind, parameter: &str) -> Result<Option<DynSolValue>> {
        let origin = Origin::read(self.planner, self.layout, self.layout.contract(kind))?;
        origin.map(|origin| origin.argument(parameter)).transpose()
    }

    /// Deploys a contract that has a [`Layout::create2`] address.
    pub fn deploy_shared(&mut self, kind: Kind) -> Result<()> {
        let contract = self.layout.contract(kind);
        match self.layout.create2(kind) {
            Some((salt, arguments)) if !self.planner.exists(contract)? => {
                let message = create2(salt, &[&kind.artifact().bytecode[..], &arguments].concat());
                let what = format!("deploy {} at {}", kind.name(), contract.address);
                self.planner.transact(&what, contract.chain, Origin::current(kind, arguments).creation(), message)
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
