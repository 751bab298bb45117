//! Starts the tasks and stages that run beside the seven stages of a slot.
//!
//! A task's name appears in the log, and in the error when it ends by itself. A queue's name is a label in metrics.

use std::sync::Arc;
use std::time::Duration;

use ditto_chain::SetReader;
use ditto_daemon::stage::{Inbox, Outbox, Pipeline};
use ditto_p2p::Event;
use ditto_protocol::clock::SlotClock;
use ditto_protocol::network::NetworkConfig;
use ditto_workflow::reads::{ReadCache, prefetch};
use tokio::sync::mpsc;

use crate::duties::{stake, standby};
use crate::feeds::FeedsFile;
use crate::observe::slot_stats;
use crate::pipeline::attest::{late_gossip, resend};
use crate::pipeline::gossip::{self, Router};
use crate::pipeline::messages::{Due, JudgeInput, ValueInput};
use crate::pipeline::plan::{self, QueuedSlot};
use crate::pipeline::values::{self, Verify};
use crate::pipeline::wiring::{Planner, Wiring};
use crate::slot_state::delay;

/// The queues around the feeds stage. It gets only feedback handles of the outboxes, so it keeps no stage open.
pub(super) struct FeedQueues<'a> {
    pub inbox: Inbox<ValueInput>,
    /// The sending end of `inbox`, for the server for authors.
    pub feeds: &'a Outbox<ValueInput>,
    pub simulate: &'a Outbox<Due>,
    pub judge: &'a Outbox<JudgeInput>,
}

/// Starts the stage that verifies signed values, and the task that saves them and gossips them again.
pub(super) fn start_feeds(pipeline: &mut Pipeline, wiring: &Wiring, queues: FeedQueues<'_>) {
    let Wiring { config, network, feeds, transport, deliveries, .. } = wiring;
    deliveries.connect(feeds.clone(), queues.feeds);
    let file = Arc::new(FeedsFile::open(feeds.clone(), &config.state_dir, network));
    pipeline.source("save_and_repeat_feeds", |stopping| {
        values::save_and_repeat(feeds.clone(), file.clone(), transport.clone(), stopping)
    });
    let stage = Verify {
        feeds: feeds.clone(),
        file,
        transport: transport.clone(),
        simulate: queues.simulate.feedback(),
        judge: queues.judge.feedback(),
    };
    pipeline.io(queues.inbox, stage);
}

/// Starts the tasks that follow the clock: one sends each slot to the plan stage, and one logs its statistics.
pub(super) fn start_slot_timers(pipeline: &mut Pipeline, wiring: &Wiring, plan_queue: Outbox<QueuedSlot>) {
    let Wiring { clock, stats, .. } = wiring;
    let network = wiring.network.clone();
    let last_plan_ms = move |slot| delay::last_plan_ms(&network, slot);
    pipeline.source("emit_slots", |stopping| plan::emit_slots(clock.clone(), last_plan_ms, plan_queue, stopping));
    pipeline.source("log_slots", |stopping| slot_stats::log_slots(stats.clone(), clock.clone(), stopping));
}

/// Starts the tasks that send votes again: to a collector that connects, and to everybody after the aggregator's
/// deadline. Returns the channel that takes the addresses of connecting collectors.
pub(super) fn start_vote_redelivery(pipeline: &mut Pipeline, wiring: &Wiring) -> mpsc::Sender<[u8; 20]> {
    let Wiring { sent, transport, .. } = wiring;
    let (collectors, arrivals) = resend::arrivals();
    pipeline.source("resend_votes", |stopping| resend::resend(sent.clone(), transport.clone(), arrivals, stopping));
    pipeline.source("reveal_votes", |stopping| late_gossip::follow(wiring.reveal(), stopping));
    collectors
}

/// Creates the cache of runs' reads, and starts a task for each chain that fills it at new pins.
pub(super) fn start_prefetching(pipeline: &mut Pipeline, wiring: &Wiring) -> Arc<ReadCache> {
    let Wiring { config, chains, clock, .. } = wiring;
    let reads = ReadCache::new(chains.clone(), &config.reads);
    for (&chain_id, heads) in wiring.heads.iter() {
        let lag = config.chains.get(&chain_id).map_or(0, |chain| chain.pin_lag_seconds);
        let network = wiring.network.clone();
        let pin_time = move |slot| network.pin_times(chain_id, lag).at(slot);
        pipeline.source("prefetch_reads", |stopping| {
            prefetch::follow_pins(reads.clone(), clock.clone(), chain_id, pin_time, heads.clone(), stopping)
        });
    }
    reads
}

/// Starts the tasks that continue the plan stage's work, so that the next slot does not wait for it.
pub(super) fn start_plan_helpers(pipeline: &mut Pipeline, planner: Planner) {
    let Planner { stage, proposed, open_slots } = planner;
    pipeline.source("queue_proposed_runs", |stopping| plan::evaluate_proposed(stage.clone(), proposed, stopping));
    pipeline.source("find_runs", |stopping| plan::find_runs(stage.clone(), open_slots, stopping));
    pipeline.source("begin_runs", |stopping| plan::begin_runs(stage.clone(), stopping));
    pipeline.source("report_runs", |stopping| plan::report_runs(stage.clone(), stopping));
    pipeline.source("plan_ahead", |stopping| plan::plan_ahead(stage, stopping));
}

/// Starts the stages that certify operator sets, if the configuration has `[stake]`. Returns their inbox for other
/// operators' votes.
pub(super) fn start_stake(pipeline: &mut Pipeline, wiring: &Wiring, deps: Option<stake::Deps>) -> stake::Feed {
    let Some(stake::Deps { config, l1, clock, account, report, verdicts }) = deps else { return stake::Feed::none() };
    let (certify, to_certify) = pipeline.queue("certify", &stake::CERTIFY);
    let (commit, to_commit) = pipeline.queue("commit", &stake::COMMIT);

    let Wiring { network, consensus, signer, transport, .. } = wiring;
    let target = wiring.target.rpc().clone();
    let obls = wiring.contracts.obls;
    let governance = config.governance;
    let schedule = wiring.clock.schedule();
    let round = Duration::from_secs(config.round_seconds);
    let step = Duration::from_secs(config.step_seconds);
    let public_key = consensus.public();
    let own_key = stake::own_key(&public_key);
    let earnings = stake::Earnings::new(wiring.target.clone(), obls, wiring.domain, schedule);
    let reader = stake::Reader {
        jailings: Default::default(),
        clock: SlotClock::new(config.schedule(), clock),
        config,
        network: NetworkConfig::clone(network),
        l1: l1.clone(),
        target: target.clone(),
        heads: wiring.heads[&network.target_chain].clone(),
        pin_lag: wiring.config.chains[&network.target_chain].pin_lag_seconds,
        obls,
        rests: stake::Suspensions {
            performances: wiring.stats.performances.clone(),
            slot_seconds: schedule.slot_seconds,
        },
        sets: SetReader::new(target.clone(), obls, 0),
        convictions: stake::Convictions::new(
            l1.clone(),
            target.clone(),
            governance,
            own_key,
            report.clone(),
            earnings.proof_reader(obls),
        ),
        earnings,
        stakers: stake::Stakers::new(l1.clone(), governance, obls, report.clone()),
        verdicts,
        key: public_key,
        report: report.clone(),
        certified: Default::default(),
    };
    let votes = stake::Feed::new(certify.clone());
    let keys = (consensus.clone(), signer.address());

    pipeline.source("read_stake_rounds", |stopping| stake::rounds(reader, certify, stopping));
    pipeline.actor(to_certify, stake::Certify::new(keys, (round, step), transport.clone(), commit, report.clone()));
    pipeline.actor(to_commit, stake::Commit::new([target, l1], signer.clone(), account, report));
    votes
}

/// The network's events, and their destinations.
pub(super) struct GossipQueues {
    pub events: mpsc::Receiver<Event>,
    pub judge: Outbox<JudgeInput>,
    pub feeds: Outbox<ValueInput>,
    /// Takes the addresses of connecting collectors.
    pub collectors: mpsc::Sender<[u8; 20]>,
    pub standby: standby::Ends,
    pub stake: stake::Feed,
}

/// Starts the tasks that pass messages into the pipeline: the own standby's requests for votes, and the network's
/// events.
pub(super) fn start_gossip(pipeline: &mut Pipeline, wiring: &Wiring, queues: GossipQueues) {
    let GossipQueues { events, judge, feeds, collectors, standby, stake } = queues;
    let standby::Ends { feed, questions } = standby;
    pipeline.source("forward_vote_requests", |stopping| gossip::questions(questions, judge.clone(), stopping));
    let router = Router {
        transport: wiring.transport.clone(),
        sets: wiring.admitted.clone(),
        reports: wiring.budget.reports.clone(),
        judge,
        collectors,
        standby: feed,
        stake,
        values: feeds,
        feeds: wiring.feeds.clone(),
    };
    pipeline.source("route_gossip", |stopping| router.run(events, stopping));
}
