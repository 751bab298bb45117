//! The size of a batch's transaction.

use ditto_protocol::network::NetworkConfig;

#[test]
fn a_batch_on_arbitrum_must_fit_its_sequencer_from_the_fifth_edition_on() {
    let fits = |chain: u64, fifth: u64, bytes: usize| {
        let network: NetworkConfig = serde_json::from_value(serde_json::json!({
            "name": "n", "target_chain": chain, "genesis_seconds": 0, "slot_seconds": 1,
            "aggregator": ditto_protocol::primitives::Address::ZERO,
            "edition_2_from": 0, "edition_3_from": 0, "edition_4_from": 0, "edition_5_from": fifth,
        }))
        .unwrap();
        let mut task = ditto_testing::task(1, 1);
        task.op.call_data = vec![1; bytes].into();
        network.fits(&[task.clone(), task])
    };
    assert!(fits(42_161, 0, 44_000));
    assert!(!fits(42_161, 0, 46_000));
    assert!(fits(42_161, 9, 46_000));
    assert!(fits(8_453, 0, 46_000));
}
