//! The size of a batch's transaction.

use ditto_protocol::network::NetworkConfig;

#[test]
fn a_batch_on_arbitrum_must_fit_its_sequencer() {
    let fits = |chain: u64, bytes: usize| {
        let network: NetworkConfig = serde_json::from_value(serde_json::json!({
            "name": "n", "target_chain": chain, "genesis_seconds": 0, "slot_seconds": 1,
            "aggregator": ditto_protocol::primitives::Address::ZERO,
        }))
        .unwrap();
        let mut task = ditto_fixtures::task(1, 1);
        task.op.call_data = vec![1; bytes].into();
        network.fits(&[task.clone(), task])
    };
    assert!(fits(42_161, 44_000));
    assert!(!fits(42_161, 46_000));
    assert!(fits(8_453, 46_000));
}
