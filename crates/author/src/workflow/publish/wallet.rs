//! Detects the account type. The command signs operations for some types, and prints the calls for the wallets of the
//! rest.

use alloy::primitives::{Address, B256, U256};
use alloy::sol;
use anyhow::bail;
use ditto_chain::Rpc;

sol! {
    /// ERC-7579.
    function accountId() external view returns (string id);
    function supportsModule(uint256 moduleTypeId) external view returns (bool);
}

/// An account type, by vendor.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Wallet {
    /// The key of an ECDSA owner signs the operation's hash: DittoAccount, and most built with OpenZeppelin.
    Plain(String),
    /// The account's own wallet signs in its own format.
    Own {
        /// The vendor's name for it.
        name: &'static str,
        /// The account's `accountId()`.
        id: String,
    },
}

impl Default for Wallet {
    fn default() -> Self {
        Self::Plain(String::new())
    }
}

impl Wallet {
    /// Queries the account's type.
    ///
    /// # Errors
    /// When operators cannot act for accounts of this kind.
    pub(crate) async fn of(rpc: &Rpc, account: Address, block: B256) -> anyhow::Result<Self> {
        // Older accounts have no `accountId()`.
        let id = rpc.call(account, &accountIdCall {}, block).await.unwrap_or_default();
        Self::known(&id.chars().filter(|c| !c.is_control()).take(64).collect::<String>())
    }

    fn known(id: &str) -> anyhow::Result<Self> {
        let own = |name| Ok(Self::Own { name, id: id.to_owned() });
        if id.starts_with("biconomy.nexus.") {
            own("Nexus")
        } else if id.starts_with("rhinestone.safe7579.") {
            own("Safe")
        } else if id.starts_with("kernel.") {
            bail!(
                "`account` is a Kernel ({id}), which looks for validators elsewhere than operators write them: they cannot act for it. They \
                 can for DittoAccount, OpenZeppelin's AccountERC7579, Nexus, and Safe with Safe7579"
            )
        } else {
            Ok(Self::Plain(id.to_owned()))
        }
    }

    /// Whether the owner can call the account's `execute` in an ordinary transaction.
    pub(crate) fn obeys_owner(&self) -> bool {
        matches!(self, Self::Plain(id) if id.starts_with("ditto.account.") && id != "ditto.account.1.0.0")
    }

    /// Describes the account type.
    #[must_use]
    pub(crate) fn in_words(&self) -> String {
        match self {
            Self::Plain(id) if id.is_empty() => "an ERC-7579 account".to_owned(),
            Self::Plain(id) => id.clone(),
            Self::Own { name, id } => format!("a {name} ({id}): its own wallet has to send its calls"),
        }
    }

    /// Whether the owner's key can sign the account's operations here.
    #[must_use]
    pub(crate) fn signs_here(&self) -> bool {
        matches!(self, Self::Plain(_))
    }
}

/// Whether an account accepts validators, which are modules of type 1 in ERC-7579.
pub(crate) async fn is_modular(rpc: &Rpc, account: Address, block: B256) -> bool {
    rpc.call(account, &supportsModuleCall { moduleTypeId: U256::ONE }, block).await.unwrap_or(false)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn account_types_are_distinguished() {
        let signs = |id| Wallet::known(id).map(|wallet| wallet.signs_here()).ok();
        assert_eq!(signs("ditto.account.1.1.0"), Some(true));
        assert_eq!(signs(""), Some(true), "an account that does not say what it is");
        assert_eq!([signs("biconomy.nexus.1.2.0"), signs("rhinestone.safe7579.v1.0.0")], [Some(false); 2]);
        assert_eq!(signs("kernel.advanced.v0.3.1"), None);
    }
}
