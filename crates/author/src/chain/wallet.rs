//! Detects an account's type, and whether operators can act for it.

use alloy::primitives::{Address, B256, Bytes, U256, address};
use ditto_chain::{Rpc, RpcError, at};
use ditto_evaluator::{Code, Diagnostic, Join};
use ditto_host::Untrusted;

use crate::chain::owners::optional;
use crate::model::manifest::KeyError;
use crate::system::PROGRAM;

/// The start of the code of a wallet that delegates (EIP-7702). The delegate's address follows.
const DELEGATION: [u8; 3] = [0xef, 0x01, 0x00];
/// The EntryPoints that operators do not serve.
const ENTRY_POINTS: [(Address, &str); 3] = [
    (address!("5FF137D4b0FDCD49DcA30c7CF57E578a026d2789"), "v0.6"),
    (address!("4337084D9E255Ff0702461CF8895CE9E3b5Ff108"), "v0.8"),
    (address!("433709009B8330FDa32311DF1C2AFA402eD8D009"), "v0.9"),
];

alloy::sol! {
    /// ERC-7579.
    function accountId() external view returns (string id);
    function supportsModule(uint256 moduleTypeId) external view returns (bool);
    function entryPoint() external view returns (address);
    /// Kernel's spelling.
    function entrypoint() external view returns (address);
    function isModuleInstalled(uint256 kind, address module, bytes context) external view returns (bool);
    /// Safe.
    function getThreshold() external view returns (uint256);
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Maker {
    Safe,
    Kernel,
    Nexus,
    /// DittoAccount, accounts built with OpenZeppelin, and unknown ones.
    #[default]
    Other,
}

/// What the chain shows about an account.
#[derive(Clone, Debug, Default)]
pub(crate) struct Wallet {
    pub maker: Maker,
    /// Its `accountId()`, if it has one.
    pub id: String,
    pub has_code: bool,
    /// The contract to which a plain wallet delegates.
    pub delegate: Option<Address>,
    /// Whether it accepts ERC-7579 validators.
    pub is_modular: bool,
    pub address: Address,
    pub entry_point: Option<Address>,
    /// Whether the command's key is known to sign its operations. The caller sets it.
    pub accepts_key: bool,
}

impl Wallet {
    /// Queries the account.
    pub(crate) async fn read(rpc: &Rpc, account: Address, block: B256) -> Result<Self, RpcError> {
        let validators = supportsModuleCall { moduleTypeId: U256::ONE };
        let (code, id, modular, entry_point, kernel_entry_point, threshold) = futures::join!(
            code(rpc, account, block),
            rpc.call(account, &accountIdCall {}, block),
            rpc.call(account, &validators, block),
            rpc.call(account, &entryPointCall {}, block),
            rpc.call(account, &entrypointCall {}, block),
            rpc.call(account, &getThresholdCall {}, block),
        );
        let id = Untrusted(optional(id)?.unwrap_or_default()).shortened(64);
        let code = code?;
        let is_safe = id.is_empty() && optional(threshold)?.is_some();
        Ok(Self {
            maker: if is_safe { Maker::Safe } else { maker(&id) },
            id,
            has_code: !code.is_empty(),
            delegate: code.strip_prefix(&DELEGATION).and_then(|rest| Address::try_from(rest).ok()),
            is_modular: optional(modular)?.unwrap_or(false),
            address: account,
            entry_point: optional(entry_point)?.or(optional(kernel_entry_point)?).filter(|address| !address.is_zero()),
            accepts_key: false,
        })
    }

    /// Refuses accounts for which operators cannot act, even with the module installed.
    pub(crate) fn check(&self, entry_point: Address) -> anyhow::Result<()> {
        match self.refusal(entry_point) {
            Some(problem) => Err(KeyError { key: "account", problem }.into()),
            None => Ok(()),
        }
    }

    fn refusal(&self, entry_point: Address) -> Option<Diagnostic> {
        let Self { address, id, .. } = self;
        if let Some(other) = self.entry_point.filter(|other| *other != entry_point) {
            let version = ENTRY_POINTS.iter().find(|(address, _)| *address == other).map_or("", |(_, version)| version);
            let reason = match version {
                "v0.9" => "v0.9 accepts no operations from contracts, and Ditto's hook is one",
                _ => "an account accepts operations only from its own EntryPoint",
            };
            let other = format!("{version} at {other}");
            let problem = format!(
                "{address} uses EntryPoint {}, and this network uses v0.7 at {entry_point}: {reason}",
                other.trim_start()
            );
            let own = "In an account of your own that is built with OpenZeppelin, override `entryPoint()`";
            let problem = Code::AccountUnusable.error(problem).remedy(Join::Sentence, own);
            return Some(problem.command(Join::Sentence, format!("{}. {own}", self.alternative())));
        }
        if self.maker != Maker::Kernel {
            return None;
        }
        // 3.0 cannot allow `execute` for a validator when it installs one.
        let is_supported = id.strip_prefix("kernel.advanced.v0.3.").is_some_and(|minor| !minor.starts_with('0'));
        if is_supported {
            return None;
        }
        let problem = format!("{address} is {id}, and operators serve Kernel 3 from 3.1 on");
        Some(Code::AccountUnusable.error(problem).command(Join::Sentence, self.alternative()))
    }

    /// What the owner of an unsupported account can do.
    pub(crate) fn alternative(&self) -> String {
        let replace = if self.delegate.is_some() {
            ". Or `workflow account prepare --replace` changes the wallet's delegate"
        } else {
            ""
        };
        format!(
            "`{PROGRAM} account new --owner {}` creates an account that it controls: send that one funds, or \
             give it an allowance{replace}",
            self.address
        )
    }

    /// Whether its `execute` is made to be called by the owner, or by a delegating wallet's own key.
    pub(crate) fn obeys_owner(&self) -> bool {
        self.maker == Maker::Kernel || (self.id.starts_with("ditto.account.") && self.id != "ditto.account.1.0.0")
    }

    /// Describes the account type.
    #[must_use]
    pub(crate) fn in_words(&self) -> String {
        let Self { maker, id, .. } = self;
        match maker {
            Maker::Other if id.is_empty() => "an ERC-7579 account".to_owned(),
            Maker::Other if self.delegate.is_some() => format!("a wallet that delegates to {id} (EIP-7702)"),
            Maker::Other => id.clone(),
            _ if id.is_empty() => format!("a {maker:?}"),
            _ if self.signs_here() => format!("a {maker:?} ({id})"),
            _ => format!("a {maker:?} ({id}): its own wallet has to send its calls"),
        }
    }

    /// Whether the given key signs the account's operations.
    #[must_use]
    pub(crate) fn signs_here(&self) -> bool {
        self.maker == Maker::Other || self.accepts_key
    }
}

fn maker(id: &str) -> Maker {
    let prefixes =
        [("biconomy.nexus.", Maker::Nexus), ("rhinestone.safe7579.", Maker::Safe), ("kernel.", Maker::Kernel)];
    prefixes.into_iter().find(|(prefix, _)| id.starts_with(prefix)).map_or(Maker::Other, |(_, maker)| maker)
}

/// Whether an account is a plain wallet whose present code, if it has any, does not use this validator. A wallet's app
/// can change its delegate (EIP-7702) at any time, while the module keeps the sessions.
pub(crate) async fn is_detached(rpc: &Rpc, module: Address, account: Address, block: B256) -> Result<bool, RpcError> {
    let code = code(rpc, account, block).await?;
    if !code.starts_with(&DELEGATION) {
        return Ok(code.is_empty());
    }
    let question = isModuleInstalledCall { kind: U256::ONE, module, context: Bytes::new() };
    Ok(optional(rpc.call(account, &question, block).await)? != Some(true))
}

pub(crate) fn detached() -> Diagnostic {
    let remedy =
        format!("`{PROGRAM} account prepare --replace` delegates it again, and `workflow revoke` ends its sessions");
    Code::WalletDetached
        .error("the wallet no longer delegates to code with Ditto's module, so nothing can execute")
        .command(Join::Colon, remedy)
}

pub(crate) async fn code(rpc: &Rpc, address: Address, block: B256) -> Result<Bytes, RpcError> {
    rpc.code(address, at(block)).await
}

#[cfg(test)]
mod tests {
    use super::*;

    fn wallet(id: &str) -> Wallet {
        Wallet { maker: maker(id), id: id.to_owned(), ..Wallet::default() }
    }

    #[test]
    fn account_types_are_distinguished() {
        let ids =
            ["ditto.account.1.1.0", "", "biconomy.nexus.1.2.0", "rhinestone.safe7579.v1.0.0", "kernel.advanced.v0.3.1"];
        assert_eq!(ids.map(|id| wallet(id).signs_here()), [true, true, false, false, false]);
    }

    #[test]
    fn kernel_needs_version_3_1() {
        let works = |id| wallet(id).check(Address::ZERO).is_ok();
        assert!(works("kernel.advanced.v0.3.3"));
        assert!(!works("kernel.advanced.v0.3.0-beta") && !works("kernel.v0.4"));
    }
}
