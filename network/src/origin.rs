//! The code and the arguments from which a contract was provably created.

use alloy::dyn_abi::{DynSolValue, JsonAbiExt};
use alloy::json_abi::Constructor;
use alloy::primitives::{Bytes, keccak256};

use crate::bindings::NetworkDeployer::recordOfCall;
use crate::contracts::{Contract, Kind};
use crate::decode;
use crate::earlier_code::EarlierCode;
use crate::error::{Error, Result};
use crate::layout::Layout;
use crate::planner::Planner;

pub struct Origin {
    pub kind: Kind,
    /// The constructor's.
    pub arguments: Bytes,
    /// `None` for this release's code.
    pub earlier: Option<&'static EarlierCode>,
}

impl Origin {
    /// Of a contract with this release's code.
    pub fn current(kind: Kind, arguments: impl Into<Bytes>) -> Self {
        Self { kind, arguments: arguments.into(), earlier: None }
    }

    /// `None` unless the network has created the contract from code that this release knows.
    pub fn read(planner: &mut Planner, layout: Layout, contract: Contract) -> Result<Option<Self>> {
        let kind = contract.kind;
        let is_derived = layout.address(kind) == contract.address;
        // A CREATE2 address commits to the code. The factory passes its argument on to the account.
        if let Some((_, arguments)) = layout.create2(if kind == Kind::Account { Kind::AccountFactory } else { kind }) {
            return Ok((is_derived && planner.exists(contract)?).then(|| Self::current(kind, arguments)));
        }
        if kind == Kind::Budgets {
            // An earlier module stores a session's limits at this address.
            let module = Self::read(planner, layout, layout.contract(Kind::Module))?;
            let is_created = is_derived && module.is_some_and(|module| module.earlier.is_none());
            return Ok(is_created.then(|| Self::current(kind, Bytes::new())));
        }
        let deployer = Contract { chain: contract.chain, ..layout.contract(Kind::Deployer) };
        let Some(record) = planner.try_read(deployer, recordOfCall { deployed: contract.address })? else {
            return Ok(None);
        };
        let earlier = EarlierCode::find(kind, record.codeHash);
        let is_known = earlier.is_some() || record.codeHash == keccak256(&kind.artifact().bytecode);
        Ok(is_known.then_some(Self { kind, arguments: record.arguments, earlier }))
    }

    fn constructor(&self) -> Option<Constructor> {
        let mut constructor = self.kind.artifact().abi.constructor()?.clone();
        let missing = self.earlier.map_or(0, EarlierCode::missing_parameters);
        constructor.inputs.truncate(constructor.inputs.len().saturating_sub(missing));
        Some(constructor)
    }

    /// The decoded arguments; `None` without a constructor, or if they do not fit it.
    pub fn values(&self) -> Option<Vec<DynSolValue>> {
        self.constructor()?.abi_decode_input(&self.arguments).ok()
    }

    /// Describes the constructor's call.
    pub fn creation(&self) -> String {
        format!("new {}({})", self.kind.artifact().contract_name, decode::list(&self.values().unwrap_or_default()))
    }

    pub fn argument(&self, parameter: &str) -> Result<DynSolValue> {
        let found = self.constructor().and_then(|constructor| {
            let index = constructor.inputs.iter().position(|input| input.name.trim_matches('_') == parameter)?;
            self.values()?.into_iter().nth(index)
        });
        found.ok_or_else(|| Error::Simulation(format!("{} has no constructor argument {parameter}", self.kind.name())))
    }
}
