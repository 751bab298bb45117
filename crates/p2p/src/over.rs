//! A [`Network`] handle over another transport, for a process without the p2p service.

use std::sync::Arc;

use libp2p::PeerId;
use tokio::sync::{mpsc, watch};

use super::handle::{Command, Network, OthersRules, PeerInfo, Transport};

/// The most commands that wait.
const WAITING: usize = 1_024;

impl Network {
    /// Creates a handle over `transport`, with these peers. Without the service, nothing admits or bans peers. Must
    /// be called within a tokio runtime.
    #[must_use]
    pub fn over(
        local: PeerId,
        max_message_bytes: usize,
        transport: Arc<dyn Transport>,
        peers: watch::Receiver<Arc<[PeerInfo]>>,
    ) -> Self {
        let (commands, mut receiver) = mpsc::channel(WAITING);
        tokio::spawn(async move {
            while let Some(command) = receiver.recv().await {
                tokio::spawn(execute(transport.clone(), command));
            }
        });
        // Without a receiver, these messages are dropped and counted, as after the service has ended.
        let (controls, _) = mpsc::channel(1);
        let (_, listening) = watch::channel(Arc::from([]));
        let (_, others_rules) = watch::channel(OthersRules::Unknown);
        let peers_and_copy = peers.clone();
        Self { local, max_message_bytes, commands, controls, peers, peers_and_copy, listening, others_rules }
    }
}

/// Executes a command. The reply is dropped if its sender has stopped waiting.
async fn execute(transport: Arc<dyn Transport>, command: Command) {
    match command {
        Command::Publish { topic, bytes, reply } => drop(reply.send(transport.publish(topic, bytes).await)),
        Command::Vote { to: Some(to), bytes, reply } => drop(reply.send(transport.send_vote_to(to, bytes).await)),
        Command::Vote { to: None, bytes, reply } => drop(reply.send(transport.send_vote(bytes).await)),
    }
}
