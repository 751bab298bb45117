//! Whether an owner's operation succeeds: in a rehearsal with its real gas limits, and on the chain.

use alloy::primitives::{Address, Bytes, Log, U256};
use alloy::rpc::types::TransactionReceipt;
use alloy::sol_types::SolError;
use anyhow::{Context, bail, ensure};
use ditto_chain::bindings::EntryPoint as EntryPointReads;
use ditto_chain::{
    BlockOverrides, EthCall, LATEST, OperationFailure, OutcomeDecoder, Request, Rpc, RpcError, Simulated, Simulation,
};
use ditto_tx::sender::TRANSACTION_GAS;

use super::Signed;
use crate::model::decoder::Decoder;
use crate::model::units::grouped;
use crate::send::gas::LIMITS;

impl Signed {
    /// Tries the submission with its gas limit, which changes nothing.
    ///
    /// # Errors
    /// When it would fail. The error gives the reason and the fix.
    pub(crate) async fn rehearse(&self, rpc: &Rpc, from: Address) -> anyhow::Result<()> {
        let what = &self.intent.what;
        let call = EthCall::new(self.intent.to, self.intent.data.clone()).sent_by(from).with_gas(self.gas);
        if self.gas <= TRANSACTION_GAS {
            return self.check_accepted(rpc, Request::execute(&call, LATEST)).await;
        }
        ensure!(
            self.storage.is_dear(),
            "{what}: it takes {} gas, and a transaction may use at most {} (EIP-7825)",
            grouped(self.gas),
            grouped(TRANSACTION_GAS)
        );
        // geth's `eth_call` lets contracts use the reservoir, which a transaction does not.
        let result = match simulate_strictly(rpc, &call).await {
            Err(RpcError::Node { .. }) => {
                return self.check_accepted(rpc, Request::estimate_gas(&call, None)).await;
            }
            result => result.with_context(|| what.clone())?,
        };
        ensure!(result.works(), "{what}: {}", refusal(&result.reason()));
        let Some(why) = self.failure(result.logs.into_iter(), &Decoder::standard())? else { return Ok(()) };
        bail!("{what}: the account's calls would fail within the limit of {} gas: {why}. {LIMITS}", grouped(self.gas))
    }

    async fn check_accepted(&self, rpc: &Rpc, request: Request) -> anyhow::Result<()> {
        match rpc.ask(request).await {
            Ok(_) => Ok(()),
            Err(RpcError::Reverted(data)) => bail!("{}: {}", self.intent.what, refusal(&data)),
            Err(error) => Err(error).with_context(|| self.intent.what.clone()),
        }
    }

    /// Checks that the account's calls succeeded: a transaction succeeds even when the operation in it reverts.
    ///
    /// # Errors
    /// When the calls reverted. The error gives the reason.
    pub(crate) fn succeeded(&self, receipt: &TransactionReceipt, decoder: &Decoder) -> anyhow::Result<()> {
        let logs = receipt.logs().iter().map(|log| log.inner.clone());
        let Some(why) = self.failure(logs, decoder)? else { return Ok(()) };
        bail!("{}: the account's calls reverted: {why}", self.intent.what)
    }

    /// Why the account's calls failed, according to the transaction's logs.
    fn failure(&self, logs: impl Iterator<Item = Log>, decoder: &Decoder) -> anyhow::Result<Option<String>> {
        let mut outcomes = OutcomeDecoder::default();
        let outcome = logs
            .filter(|log| log.address == self.intent.to)
            .filter_map(|log| outcomes.decode(log.topics(), &log.data.data))
            .find(|outcome| outcome.operation == self.hash)
            .context("the transaction's logs hold no result of the operation from the EntryPoint")?;
        Ok(outcome.failure.map(|failure| match failure {
            OperationFailure::Calls(data) | OperationFailure::Paymaster(data) => decoder.revert(&data),
            OperationFailure::NoReason => "it ran out of gas".to_owned(),
        }))
    }
}

/// Executes a call by the rules for transactions, but without a fee.
async fn simulate_strictly(rpc: &Rpc, call: &EthCall) -> Result<Simulated, RpcError> {
    let block = BlockOverrides { base_fee_per_gas: Some(U256::ZERO), ..BlockOverrides::default() };
    let simulation = Simulation { calls: vec![call.clone()], block, is_strict: true, ..Simulation::default() };
    Ok(rpc.simulate(&simulation, LATEST).await?.remove(0))
}

/// Explains the EntryPoint's error codes.
fn refusal(data: &[u8]) -> String {
    let (reason, inner) =
        match (EntryPointReads::FailedOp::abi_decode(data), EntryPointReads::FailedOpWithRevert::abi_decode(data)) {
            (Ok(failed), _) => (failed.reason, Bytes::new()),
            (_, Ok(failed)) => (failed.reason, failed.inner),
            _ => return format!("the EntryPoint refuses the operation: {}", Decoder::default().revert(data)),
        };
    let meaning = match reason.get(..4) {
        Some("AA20") => "there is no account at that address; is it deployed on this chain?",
        Some("AA21") => "the account cannot pay for its gas; give it a deposit with `--min-deposit AMOUNT`",
        Some("AA23") => {
            "the account does not accept a signature of this kind; is it a DittoAccount, or one whose ECDSA owner signs? Others make \
             the calls with their own wallet: `--unsigned FILE` writes them"
        }
        Some("AA24") => "this is not the key of the account's owner",
        Some("AA25") => "another operation of the account used the nonce; try again",
        Some("AA26") => {
            "the account needs more gas to check the signature; `--unsigned FILE` writes the calls for its wallet"
        }
        Some("AA95") => "the transaction has too little gas for the operation's limits",
        _ => "see EIP-4337 for what the code means",
    };
    let inner = if inner.is_empty() { String::new() } else { format!(" ({})", Decoder::default().revert(&inner)) };
    format!("the EntryPoint says {reason:?}{inner}: {meaning}")
}

#[cfg(test)]
mod tests {
    use alloy::primitives::U256;

    use super::*;

    #[test]
    fn entry_point_error_codes_are_explained() {
        let failed =
            |reason: &str| EntryPointReads::FailedOp { opIndex: U256::ZERO, reason: reason.into() }.abi_encode();
        assert!(refusal(&failed("AA24 signature error")).contains("owner"));
        assert!(refusal(&failed("AA21 didn't pay prefund")).contains("--min-deposit"));
        let inner = EntryPointReads::FailedOpWithRevert {
            opIndex: U256::ZERO,
            reason: "AA23 reverted".into(),
            inner: vec![1, 2].into(),
        };
        assert!(refusal(&inner.abi_encode()).contains("0x0102"));
        assert!(refusal(&[]).contains("refuses"));
        assert!(refusal(&failed("ä")).contains("EIP-4337"), "the message has no code");
    }
}
