//! Finds operations that the chain's sequencer never includes, so that operators do not propose them.

use ditto_evaluator::{Code, Diagnostic, Join};
use ditto_protocol::Chain;
use ditto_protocol::network::compressed_bytes_alone;

use crate::model::units::grouped;

/// Warns if an operation with this call data exceeds the chain's known limit, even in a batch of its own.
#[must_use]
pub(crate) fn above_limit(chain: u64, call_data: &[u8]) -> Option<Diagnostic> {
    let chain = Chain::by_id(chain)?;
    let limit = chain.compressed_bytes?;
    let bytes = compressed_bytes_alone(call_data);
    if bytes <= limit {
        return None;
    }
    let message = format!(
        "operators do not send its operation: it compresses to about {} bytes, and {} includes no transaction above {}",
        grouped(bytes as u64),
        chain.name,
        grouped(limit as u64),
    );
    let remedy = "Pass less data in a run. A list's operations get smaller with a lower `policy.max_call_gas`";
    let warning = Code::TooLarge.warning(message).with("compressed_bytes", bytes).with("limit_bytes", limit);
    Some(warning.remedy(Join::Sentence, remedy))
}

#[cfg(test)]
mod tests {
    use alloy::primitives::keccak256;
    use ditto_protocol::BASE_ID;

    use super::*;

    #[test]
    fn only_the_compressed_size_on_a_chain_with_a_limit_counts() {
        let random = Vec::from_iter((0..1_000_u32).flat_map(|word| keccak256(word.to_be_bytes()).0));
        assert!(above_limit(BASE_ID, &random).is_some_and(|warning| !warning.is_error()));
        assert_eq!(above_limit(BASE_ID, &random[..16_000]), None);
        assert_eq!(above_limit(BASE_ID, &vec![0; random.len()]), None);
        assert_eq!(above_limit(1, &random), None);
    }
}
