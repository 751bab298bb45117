//! Reasons why an executor cannot run due workflows, and their remedies.

use alloy::primitives::{Address, U256};
use ditto_service::{exact_ether, exact_gwei};

use crate::config::ExecutorConfig;
use crate::packing::LEAST_GAS;
use crate::prices::asked;
use crate::situation::Situation;

/// The initial signer balance that the guide recommends: 0.01 ether.
const INITIAL_BALANCE: u64 = 10_000_000_000_000_000;

/// Why due workflows are not run. The alert `DittoExecutorHindered` names the reason; the runbook explains each.
#[derive(Clone, Debug, PartialEq, Eq, strum::IntoStaticStr, strum::VariantNames)]
#[strum(serialize_all = "snake_case")]
pub enum SkipReason {
    /// The signer cannot pay for a transaction.
    NoFunds { signer: Address, balance: U256, needed: U256 },
    /// The required fee exceeds the configured maximum. Both are in wei per gas.
    TooDear { asked: u64, most: u64 },
    /// The node does not respond, or receives no blocks.
    #[strum(serialize = "silent_node")]
    Silent(String),
    /// The node cannot simulate the next block.
    NotSimulated(String),
    /// The node rejected the transaction.
    NotTaken { signer: Address },
    /// The contract does not admit this executor.
    Inactive(String),
    /// There is no `DittoEntryPoint`.
    NoEntryPoint(Address),
    /// Another process runs with its key.
    Twin,
    /// No search finished in time, or the transaction was not mined.
    Late,
}

impl SkipReason {
    /// Its label in metrics.
    #[must_use]
    pub fn name(&self) -> &'static str {
        self.into()
    }

    /// Predicts from this block whether the signer's balance or the fee limit will block the next turn.
    #[must_use]
    pub fn foreseen(now: &Situation, config: &ExecutorConfig, signer: Address) -> Option<Self> {
        let asked = asked(now, config).map_or(u64::MAX, |fees| fees.max);
        if asked > config.max_fee_wei {
            return Some(Self::TooDear { asked, most: config.max_fee_wei });
        }
        Self::unpaid(now, signer, LEAST_GAS, asked)
    }

    /// Returns a reason if the signer cannot afford this much gas at this price.
    #[must_use]
    pub fn unpaid(now: &Situation, signer: Address, gas: u64, price: u64) -> Option<Self> {
        let needed = U256::from(gas).saturating_mul(U256::from(price));
        (now.balance < needed).then_some(Self::NoFunds { signer, balance: now.balance, needed })
    }

    /// Describes the cause.
    #[must_use]
    pub fn cause(&self) -> String {
        match self {
            Self::NoFunds { signer, balance, needed } => {
                let has = exact_ether(*balance);
                let needs = exact_ether(*needed);
                format!("the signer {signer} has {has} ether, and must own {needs} to send a transaction")
            }
            Self::TooDear { asked, most } => format!(
                "a transaction must offer {} gwei per gas now, and `executor.max_fee_wei` allows {}",
                exact_gwei(u128::from(*asked)),
                exact_gwei(u128::from(*most))
            ),
            Self::Silent(why) | Self::Inactive(why) => why.clone(),
            Self::NotSimulated(why) => format!("the node cannot simulate the next block: {why}"),
            Self::NotTaken { signer } => format!("the node rejects the transactions of {signer}"),
            Self::NoEntryPoint(at) => format!("there is no DittoEntryPoint at {at} on the target chain"),
            Self::Twin => "another process runs with the same key, and two would run the same workflows".into(),
            Self::Late => "the turn ended before the due workflows could be sent and mined".into(),
        }
    }

    /// Describes the remedy.
    #[must_use]
    pub fn remedy(&self) -> String {
        match self {
            Self::NoFunds { signer, needed, .. } => {
                // Enough for several transactions, and for periods of higher fees.
                let enough = needed.saturating_mul(U256::from(10)).max(U256::from(INITIAL_BALANCE));
                format!("send {} ether to {signer}", exact_ether(enough))
            }
            Self::TooDear { .. } => "raise the limit if vaults pay such prices, or wait".into(),
            Self::Silent(_) => "check the node, or use another one".into(),
            Self::NotSimulated(_) => {
                "use a node that answers `eth_call` with state and block overrides, and in time".into()
            }
            Self::NotTaken { .. } => {
                "the log has the node's error; does something else send with this key, or is the node's cap on fees below \
                 `limits.tx_fee_cap`? Otherwise use another node"
                    .into()
            }
            Self::Inactive(_) => "the executor then resumes automatically".into(),
            Self::NoEntryPoint(_) => "correct `executor.entry_point`, and restart".into(),
            Self::Twin => "stop one of the two processes".into(),
            Self::Late => "use a closer or faster node, whose transactions reach the chain".into(),
        }
    }
}

impl std::fmt::Display for SkipReason {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}: {}", self.cause(), self.remedy())
    }
}

#[cfg(test)]
mod tests {
    use strum::VariantNames;

    use super::*;

    #[test]
    fn the_no_funds_message_names_the_signer_and_the_amount() {
        let signer = Address::repeat_byte(7);
        let needed = U256::from(290_000_u64 * 2_000_000_000);
        let message = SkipReason::NoFunds { signer, balance: U256::ZERO, needed }.to_string();
        assert!(message.contains("has 0 ether, and must own 0.00058 to send"), "{message}");
        assert!(message.ends_with(&format!("send 0.01 ether to {signer}")), "{message}");
        let expensive = SkipReason::NoFunds { signer, balance: U256::ONE, needed: needed * U256::from(100) };
        assert!(expensive.to_string().contains("send 0.58 ether"), "{expensive}");
        let message = SkipReason::TooDear { asked: 612_500_000_000, most: 500_000_000_000 }.to_string();
        assert!(message.contains("612.5 gwei") && message.contains("allows 500:"), "{message}");
    }

    #[test]
    fn every_cause_has_a_name_for_the_metric() {
        let all = [
            SkipReason::NoFunds { signer: Address::ZERO, balance: U256::ZERO, needed: U256::ZERO },
            SkipReason::TooDear { asked: 0, most: 0 },
            SkipReason::Silent(String::new()),
            SkipReason::NotSimulated(String::new()),
            SkipReason::NotTaken { signer: Address::ZERO },
            SkipReason::Inactive(String::new()),
            SkipReason::NoEntryPoint(Address::ZERO),
            SkipReason::Twin,
            SkipReason::Late,
        ];
        assert_eq!(all.map(|one| one.name()).as_slice(), SkipReason::VARIANTS);
        assert_eq!(
            SkipReason::VARIANTS.join(" "),
            "no_funds too_dear silent_node not_simulated not_taken inactive no_entry_point twin late"
        );
    }
}
