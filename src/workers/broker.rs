//! The connection to the NATS server, which authenticates operators and workers by a token.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use async_nats::connection::State;
use async_nats::{Client, ConnectError, ConnectErrorKind, ConnectOptions, Subscriber, rustls};
use ditto_core::exposed::shown;
use ditto_core::secret::SecretError;
use serde::Serialize;
use tokio::sync::watch;

use crate::config::WorkersConfig;

/// Pause between two attempts to connect. The broker is the operator's own, so there is no back-off.
const RECONNECT: Duration = Duration::from_millis(500);
/// A connection counts as lost after three unanswered pings.
const PING: Duration = Duration::from_secs(2);
/// Most messages that wait in one subscription, or to be sent. A dropped one makes its work late.
const QUEUE: usize = 512;

/// Why the broker cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum BrokerError {
    #[error(transparent)]
    Token(#[from] SecretError),
    #[error("`workers.ca_file`: cannot read {}: {}", shown(.0), .1)]
    Certificates(PathBuf, std::io::Error),
    #[error(
        "the broker refuses the token: `workers.token` must hold the broker's, which must be 64 lower-case hexadecimal digits"
    )]
    Refused,
    #[error("the broker admits anybody: add `authorization {{ token: … }}` to its configuration")]
    Open,
    #[error("cannot connect to `workers.broker`: {0}")]
    Connect(ConnectError),
    #[error("the connection to the broker is lost")]
    Lost,
}

/// The checked settings for connections.
pub struct Dialer {
    config: WorkersConfig,
    token: String,
}

impl Dialer {
    /// # Errors
    /// When the token or the certificates cannot be read.
    pub fn new(config: &WorkersConfig) -> Result<Self, BrokerError> {
        let token = alloy::hex::encode(config.token.load("workers.token")?.expose());
        if let Some(path) = &config.ca_file {
            std::fs::File::open(path).map_err(|error| BrokerError::Certificates(path.clone(), error))?;
        }
        // Two providers are linked, so rustls panics unless one is the default. An error means that one already is.
        drop(rustls::crypto::aws_lc_rs::default_provider().install_default());
        Ok(Self { config: config.clone(), token })
    }

    /// Makes one attempt to connect.
    ///
    /// # Errors
    /// Names the cause.
    pub async fn connect(&self) -> Result<Broker, BrokerError> {
        let mut options = ConnectOptions::with_token(self.token.clone())
            .ignore_discovered_servers()
            .ping_interval(PING)
            .client_capacity(QUEUE)
            .subscription_capacity(QUEUE);
        if let Some(path) = &self.config.ca_file {
            options = options.add_root_certificates(path.clone()).require_tls(true);
        }
        let client = options.connect(self.config.broker.trim()).await.map_err(|error| match error.kind() {
            ConnectErrorKind::AuthorizationViolation => BrokerError::Refused,
            _ => BrokerError::Connect(error),
        })?;
        if client.server_info().auth_required { Ok(Broker(client)) } else { Err(BrokerError::Open) }
    }

    /// Keeps a connection for as long as somebody watches it. The client library could reconnect by itself, but
    /// would not say why it fails.
    #[must_use]
    pub fn keep_connected(self) -> Connection {
        let (sender, connection) = watch::channel(Err("connecting to the broker".into()));
        tokio::spawn(async move {
            while !sender.is_closed() {
                let error = match self.connect().await {
                    Ok(broker) => {
                        drop(sender.send_replace(Ok(broker.clone())));
                        while broker.is_usable() && !sender.is_closed() {
                            tokio::time::sleep(RECONNECT).await;
                        }
                        BrokerError::Lost
                    }
                    Err(error) => error,
                };
                drop(sender.send_replace(Err(error.to_string().into())));
                tokio::time::sleep(RECONNECT).await;
            }
        });
        connection
    }
}

/// The present connection, or why there is none.
pub type Connection = watch::Receiver<Result<Broker, Arc<str>>>;

/// A connection to the broker.
#[derive(Clone)]
pub struct Broker(Client);

impl Broker {
    pub(super) fn is_usable(&self) -> bool {
        self.0.connection_state() == State::Connected && self.0.server_info().auth_required
    }

    pub(super) async fn subscribe(&self, subject: String) -> Option<Subscriber> {
        self.0.subscribe(subject).await.ok()
    }

    /// Sends a message, at most once.
    pub(super) async fn send(&self, subject: String, message: &impl Serialize) -> Option<()> {
        self.0.publish(subject, serde_json::to_vec(message).ok()?.into()).await.ok()
    }

    /// Sends a message, and returns its replies. If nobody listens, the broker sends an empty one.
    pub async fn ask(&self, subject: String, message: &impl Serialize) -> Option<Subscriber> {
        let inbox = self.0.new_inbox();
        let replies = self.subscribe(inbox.clone()).await?;
        self.0.publish_with_reply(subject, inbox, serde_json::to_vec(message).ok()?.into()).await.ok()?;
        Some(replies)
    }
}
