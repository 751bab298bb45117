//! The connection to the NATS server, which authenticates operators and workers by a token.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use async_nats::connection::State;
use async_nats::{
    Client, ConnectError, ConnectErrorKind, ConnectOptions, PublishError, SubscribeError, Subscriber, rustls,
};
use ditto_host::exposed::shown;
use ditto_keys::keystore::SecretError;
use serde::Serialize;
use tokio::sync::watch;

use crate::config::WorkersConfig;

/// Pause between two attempts to connect. The broker is the operator's own, so there is no back-off.
const RECONNECT_INTERVAL: Duration = Duration::from_millis(500);
/// A connection counts as lost after three unanswered pings.
const PING_INTERVAL: Duration = Duration::from_secs(2);
/// Most messages that wait in one subscription, or to be sent. A dropped one makes its work late.
const QUEUE_CAPACITY: usize = 512;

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

/// Why a message cannot be sent, or a subject subscribed to.
#[derive(Debug, thiserror::Error)]
pub(crate) enum MessageError {
    #[error("cannot subscribe at the broker: {0}")]
    Subscribe(#[from] SubscribeError),
    #[error("cannot encode the message: {0}")]
    Encode(#[from] serde_json::Error),
    #[error("cannot send the message to the broker: {0}")]
    Publish(#[from] PublishError),
}

/// Connects to the broker, with settings that have been checked.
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
            .ping_interval(PING_INTERVAL)
            .client_capacity(QUEUE_CAPACITY)
            .subscription_capacity(QUEUE_CAPACITY);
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
                            tokio::time::sleep(RECONNECT_INTERVAL).await;
                        }
                        BrokerError::Lost
                    }
                    Err(error) => error,
                };
                drop(sender.send_replace(Err(error.to_string().into())));
                tokio::time::sleep(RECONNECT_INTERVAL).await;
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

    pub(super) async fn subscribe(&self, subject: String) -> Result<Subscriber, MessageError> {
        Ok(self.0.subscribe(subject).await?)
    }

    /// Sends a message, at most once.
    pub(super) async fn send(&self, subject: String, message: &impl Serialize) -> Result<(), MessageError> {
        let payload = serde_json::to_vec(message)?;
        Ok(self.0.publish(subject, payload.into()).await?)
    }

    /// Sends a message, and returns its replies. If nobody listens, the broker sends an empty one.
    pub(crate) async fn request(&self, subject: String, message: &impl Serialize) -> Result<Subscriber, MessageError> {
        let inbox = self.0.new_inbox();
        let replies = self.subscribe(inbox.clone()).await?;
        let payload = serde_json::to_vec(message)?;
        self.0.publish_with_reply(subject, inbox, payload.into()).await?;
        Ok(replies)
    }
}
