//! The fee cap of an imported check. Other services give a check the gas price, and operators' reads have none. So no
//! default can be right, and the workflow cannot be published until its author has chosen a cap.

use clap::Args;

use crate::model::amount::Amount;

const MISSING: &str = "A check sees `tx.gasprice` and `block.basefee` as 0, so it cannot tell whether a run is worth its \
    gas. Before you publish, set `policy.max_fee_per_gas` in workflow.toml to the highest gas price that is worth paying.";

#[derive(Args, Debug)]
pub(crate) struct FeeCap {
    /// Highest gas price at which a run is worth its cost, such as "5 gwei". The contract's check sees a price of 0, so
    /// publishing needs this
    #[arg(long, value_name = "AMOUNT")]
    pub max_fee_per_gas: Option<Amount>,
}

impl FeeCap {
    /// Its line in `[policy]`.
    pub(super) fn line(&self) -> String {
        match self.max_fee_per_gas {
            Some(cap) => format!("max_fee_per_gas = \"{cap}\""),
            None => "# max_fee_per_gas = \"… gwei\"".to_owned(),
        }
    }

    /// What the author still has to do.
    pub(super) fn note(&self) -> Option<&'static str> {
        self.max_fee_per_gas.is_none().then_some(MISSING)
    }
}
