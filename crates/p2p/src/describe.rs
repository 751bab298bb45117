//! Describes the service's metrics, and exports some of them as zero before the first event.

use metrics::{Unit, counter, describe_counter, describe_gauge, describe_histogram};

use super::gossip::Topic;

pub fn describe() {
    describe_gauge!(
        "ditto_p2p_peers",
        Unit::Count,
        "Peers admitted on both sides, by role: operator, aggregator, standby."
    );
    describe_gauge!("ditto_p2p_connected_peers", Unit::Count, "Connected peers, admitted or not.");
    describe_gauge!("ditto_p2p_banned_peers", Unit::Count, "Currently banned peer ids.");
    describe_counter!("ditto_p2p_bans_total", Unit::Count, "Bans by reason.");
    describe_counter!(
        "ditto_p2p_claims_total",
        Unit::Count,
        "Claims of identity by peers, by outcome: admitted, or the reason for a refusal."
    );
    describe_counter!(
        "ditto_p2p_connections_total",
        Unit::Count,
        "Connections by outcome: dialled, inbound, or failed."
    );
    describe_counter!("ditto_p2p_disconnects_total", Unit::Count, "Connections that this node closed, by reason.");
    describe_counter!(
        "ditto_p2p_messages_total",
        Unit::Count,
        "Gossiped messages by topic and verdict: delivered to the application, then accepted, ignored, rejected or late; for our own \
         messages, published or the error."
    );
    describe_counter!(
        "ditto_p2p_votes_total",
        Unit::Count,
        "Direct votes by direction and outcome: accepted, duplicate, or the reason for a refusal."
    );
    describe_histogram!(
        "ditto_p2p_vote_round_trip_seconds",
        Unit::Seconds,
        "Time from sending a direct vote to its answer."
    );
    describe_counter!(
        "ditto_p2p_dropped_total",
        Unit::Count,
        "Dropped events, by event and reason: a peer's rate limit, or a full queue of this node."
    );
    describe_counter!(
        "ditto_p2p_slow_peers_total",
        Unit::Count,
        "Times that a peer was too slow for gossip, so that messages to it were dropped."
    );
    describe_gauge!(
        "ditto_p2p_mesh_peers",
        Unit::Count,
        "Peers in the gossip mesh, by topic: they get every message immediately."
    );
    initialize_counters();
}

/// Starts counters at zero: a counter that first appears with an event shows no increase for it, and alerts would
/// miss it.
fn initialize_counters() {
    for reason in ["flood", "bad_vote"] {
        counter!("ditto_p2p_bans_total", "reason" => reason).increment(0);
    }
    for reason in ["replaced", "crowded_out", "not_admitted", "silent"] {
        counter!("ditto_p2p_disconnects_total", "reason" => reason).increment(0);
    }
    for outcome in ["dialled", "inbound", "dial_failed", "inbound_failed"] {
        counter!("ditto_p2p_connections_total", "outcome" => outcome).increment(0);
    }
    for outcome in ["admitted", "unknown_key", "not_whitelisted", "bad_signature", "wrong_network", "banned"] {
        counter!("ditto_p2p_claims_total", "outcome" => outcome).increment(0);
    }
    let dropped = [
        ("gossip", "rate_limited"),
        ("gossip", "queue_full"),
        ("vote", "queue_full"),
        ("vote_out", "abandoned"),
        ("vote_passed_on", "rate_limited"),
        ("event", "queue_full"),
        ("control", "queue_full"),
    ];
    for (what, reason) in dropped {
        counter!("ditto_p2p_dropped_total", "what" => what, "reason" => reason).increment(0);
    }
    for topic in Topic::ALL {
        for verdict in ["delivered", "accepted", "ignored", "rejected", "late", "published", "publish_failed"] {
            counter!("ditto_p2p_messages_total", "topic" => topic.label(), "verdict" => verdict).increment(0);
        }
    }
    for direction in ["in", "out"] {
        counter!("ditto_p2p_votes_total", "direction" => direction, "outcome" => "accepted").increment(0);
    }
    counter!("ditto_p2p_slow_peers_total").increment(0);
}
