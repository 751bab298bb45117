//! What keeps an executor from running what is due, and what to do about it.

use alloy::primitives::utils::{format_ether, format_units};
use alloy::primitives::{Address, U256};

use crate::config::ExecutorConfig;
use crate::packing::LEAST_GAS;
use crate::prices::asked;
use crate::situation::Situation;

/// What the guide gives a signer to begin with: 0.01 ether.
const BEGIN: u64 = 10_000_000_000_000_000;

/// A cause. The alert `DittoExecutorHindered` has its name, and the runbook an entry for it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Hindrance {
    /// The signer cannot pay for a transaction.
    NoFunds { signer: Address, balance: U256, needed: U256 },
    /// The chain is dearer than the owner allows. In wei per gas.
    TooDear { asked: u64, most: u64 },
    /// The node does not answer, or hears of no blocks.
    Silent(String),
    /// The node cannot simulate the next block.
    NotSimulated(String),
    /// The node took no transaction.
    NotTaken { signer: Address },
    /// The contract does not let it take part.
    Inactive(String),
    /// There is no `DittoEntryPoint`.
    NoEntryPoint(Address),
    /// Another process runs with its key.
    Twin,
    /// What was due was found too late to send it.
    Late,
}

impl Hindrance {
    /// All names, for metrics.
    pub const NAMES: [&'static str; 9] = [
        "no_funds",
        "too_dear",
        "silent_node",
        "not_simulated",
        "not_taken",
        "inactive",
        "no_entry_point",
        "twin",
        "late",
    ];

    #[must_use]
    pub fn name(&self) -> &'static str {
        match self {
            Self::NoFunds { .. } => "no_funds",
            Self::TooDear { .. } => "too_dear",
            Self::Silent(_) => "silent_node",
            Self::NotSimulated(_) => "not_simulated",
            Self::NotTaken { .. } => "not_taken",
            Self::Inactive(_) => "inactive",
            Self::NoEntryPoint(_) => "no_entry_point",
            Self::Twin => "twin",
            Self::Late => "late",
        }
    }

    /// What this block says about the next turn: whether the signer can pay at the present price, and may.
    #[must_use]
    pub fn foreseen(now: &Situation, config: &ExecutorConfig, signer: Address) -> Option<Self> {
        let asked = asked(now, config).map_or(u64::MAX, |fees| fees.max);
        if asked > config.max_fee_wei {
            return Some(Self::TooDear { asked, most: config.max_fee_wei });
        }
        Self::unpaid(now, signer, LEAST_GAS, asked)
    }

    /// Whether the signer has too little for a transaction with this much gas, at this price.
    #[must_use]
    pub fn unpaid(now: &Situation, signer: Address, gas: u64, price: u64) -> Option<Self> {
        let needed = U256::from(gas).saturating_mul(U256::from(price));
        (now.balance < needed).then_some(Self::NoFunds { signer, balance: now.balance, needed })
    }

    /// The cause.
    #[must_use]
    pub fn cause(&self) -> String {
        let gwei = |wei: &u64| trimmed(format_units(*wei, "gwei").unwrap_or_default());
        match self {
            Self::NoFunds { signer, balance, needed } => {
                let (has, needs) = (trimmed(format_ether(*balance)), trimmed(format_ether(*needed)));
                format!("the signer {signer} has {has} ether, and must own {needs} to send a transaction")
            }
            Self::TooDear { asked, most } => format!(
                "a transaction must offer {} gwei per gas now, and `executor.max_fee_wei` allows {}",
                gwei(asked),
                gwei(most)
            ),
            Self::Silent(why) | Self::Inactive(why) => why.clone(),
            Self::NotSimulated(why) => format!("the node cannot simulate the next block: {why}"),
            Self::NotTaken { signer } => format!("the node takes no transaction of {signer}"),
            Self::NoEntryPoint(at) => format!("there is no DittoEntryPoint at {at} on the target chain"),
            Self::Twin => "another process runs with the same key, and two would run the same workflows".into(),
            Self::Late => "the turn was over before what was due could be sent".into(),
        }
    }

    /// What helps.
    #[must_use]
    pub fn remedy(&self) -> String {
        match self {
            Self::NoFunds { signer, needed, .. } => {
                // For some transactions at once, and for dearer hours.
                let enough = needed.saturating_mul(U256::from(10)).max(U256::from(BEGIN));
                format!("send {} ether to {signer}", trimmed(format_ether(enough)))
            }
            Self::TooDear { .. } => "raise the limit if vaults pay such prices, or wait".into(),
            Self::Silent(_) => "look at the node, or add another one to its chain's `rpc`".into(),
            Self::NotSimulated(_) => {
                "use a node that answers `eth_call` with state and block overrides, and in time".into()
            }
            Self::NotTaken { .. } => {
                "the log has the node's words; does something else send with this key? Otherwise use another node"
                    .into()
            }
            Self::Inactive(_) => "it goes on by itself when that is done".into(),
            Self::NoEntryPoint(_) => "correct `executor.entry_point`, and restart".into(),
            Self::Twin => "end one of them".into(),
            Self::Late => "a nearer or faster node helps".into(),
        }
    }
}

impl std::fmt::Display for Hindrance {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}: {}", self.cause(), self.remedy())
    }
}

/// A decimal number without the zeros at its end.
fn trimmed(number: String) -> String {
    if number.contains('.') { number.trim_end_matches('0').trim_end_matches('.').to_owned() } else { number }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_signer_without_ether_is_told_its_address_and_what_to_send() {
        let signer = Address::repeat_byte(7);
        let needed = U256::from(290_000_u64 * 2_000_000_000);
        let told = Hindrance::NoFunds { signer, balance: U256::ZERO, needed }.to_string();
        assert!(told.contains("has 0 ether, and must own 0.00058 to send"), "{told}");
        assert!(told.ends_with(&format!("send 0.01 ether to {signer}")), "{told}");
        let dear = Hindrance::NoFunds { signer, balance: U256::ONE, needed: needed * U256::from(100) };
        assert!(dear.to_string().contains("send 0.58 ether"), "{dear}");
        let told = Hindrance::TooDear { asked: 612_500_000_000, most: 500_000_000_000 }.to_string();
        assert!(told.contains("612.5 gwei") && told.contains("allows 500:"), "{told}");
    }

    #[test]
    fn every_cause_has_a_name_for_the_metric() {
        let all = [
            Hindrance::NoFunds { signer: Address::ZERO, balance: U256::ZERO, needed: U256::ZERO },
            Hindrance::TooDear { asked: 0, most: 0 },
            Hindrance::Silent(String::new()),
            Hindrance::NotSimulated(String::new()),
            Hindrance::NotTaken { signer: Address::ZERO },
            Hindrance::Inactive(String::new()),
            Hindrance::NoEntryPoint(Address::ZERO),
            Hindrance::Twin,
            Hindrance::Late,
        ];
        assert_eq!(all.map(|one| one.name()), Hindrance::NAMES);
    }
}
