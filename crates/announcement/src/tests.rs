use super::*;

const CENTER: Address = Address::repeat_byte(0xac);
const OBLS: Address = Address::repeat_byte(0x0b);

/// A network whose announcement has one rule that differs from the default.
fn announced() -> Announcement {
    let facts = vec![
        ("network.target_chain".to_owned(), json!(31_337)),
        ("network.genesis_seconds".to_owned(), json!(1_700_000_000)),
        ("chains.31337.contracts.obls".to_owned(), json!(OBLS)),
    ];
    let text = "[network]\nname = 'ditto'\nfallback_delay_ms = 750\n[p2p]\nbootstrap = ['/ip4/192.0.2.1/tcp/1']\n";
    let schedule = SlotSchedule { genesis_seconds: 1_700_000_000, slot_seconds: 2 };
    Announcement {
        chain: 31_337,
        contract: CENTER,
        obls: OBLS,
        facts,
        schedule,
        text: Some(text.to_owned()),
        broken: None,
        notice: None,
        announced_at: None,
        entries: Vec::new(),
        is_for_report: false,
        foreign_registry: None,
    }
}

fn network(more: Value) -> NetworkConfig {
    let mut rules = json!({
        "name": "ditto", "target_chain": 31_337, "genesis_seconds": 1_700_000_000, "slot_seconds": 2, "aggregator": CENTER,
        "fallback_delay_ms": 750,
    });
    rules.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
    serde_json::from_value(rules).unwrap()
}

#[test]
fn every_rule_that_differs_is_named_with_both_values() {
    let config = |network: NetworkConfig, obls: String| json!({ "network": network, "chains": { "31337": { "contracts": { "obls": obls } } }, "p2p": { "bootstrap": [] } });
    let differing = |config: &Value| {
        let found = announced().differing(config).unwrap();
        found.into_iter().map(|one| (one.key, one.found, one.told)).collect::<Vec<_>>()
    };
    let good = config(network(json!({})), OBLS.to_string().to_uppercase().replace("0X", "0x"));
    assert_eq!(differing(&good), [], "nodes may have different bootstrap addresses, and case does not matter");
    let wrong = config(network(json!({ "fallback_delay_ms": 500, "genesis_seconds": 1 })), CENTER.to_string());
    assert_eq!(
        differing(&wrong),
        [
            ("chains.31337.contracts.obls".to_owned(), json!(CENTER.to_string()), json!(OBLS)),
            ("network.fallback_delay_ms".to_owned(), json!(500), json!(750)),
            ("network.genesis_seconds".to_owned(), json!(1), json!(1_700_000_000)),
        ]
    );
}

#[test]
fn an_unannounced_rule_is_reported_unless_it_is_the_default() {
    let mut target = ChainConfig::new(Vec::new());
    assert_eq!(announced().unannounced(&network(json!({})), &target).unwrap(), []);
    target.pin_lag_seconds = 3;
    let found = announced().unannounced(&network(json!({ "set_settles_blocks": 900 })), &target).unwrap();
    let found: Vec<_> = found.iter().map(|one| (one.key.as_str(), one.found.clone(), one.told.clone())).collect();
    let settles = ("network.set_settles_blocks", json!(900), json!(128));
    assert_eq!(found, [settles, ("chains.31337.pin_lag_seconds", json!(3), json!(1))]);
    let later =
        announced().unannounced(&network(json!({ "edition_2_from": 9 })), &ChainConfig::new(Vec::new())).unwrap();
    assert_eq!((later[0].key.as_str(), &later[0].told), ("network.edition_2_from", &Value::Null));
}

/// An operator ignores a file that it cannot read, and then needs an endpoint that has the logs of all announcements.
#[test]
fn a_stored_history_of_format_version_1_is_read() {
    let directory = concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests/released/5a7c8152/state/operator-0");
    let network = Announcement {
        contract: "0xa4514c294115c24ed41c3650bce22d63553fc714".parse().unwrap(),
        schedule: SlotSchedule { genesis_seconds: 1_798_844_164, slot_seconds: 4 },
        ..announced()
    };
    let history = tracker::load(&Path::new(directory).join(tracker::FILE), &network).unwrap();
    assert_eq!((history.announced_at, history.block, history.time), (Some(1_798_844_174), 35, 1_798_844_178));
    let [founding, later] = &history.entries[..] else { panic!("expected two texts: {history:?}") };
    assert_eq!((founding.time, founding.is_founding, founding.unknown_since), (1_798_844_168, true, Some(0)));
    assert_eq!((later.time, later.is_founding, later.block.unwrap().number), (1_798_844_174, false, 27));
    assert_eq!(followed(&history.entries).len(), 2);
    assert!(!history.has_gap());
}
