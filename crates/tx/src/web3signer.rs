//! A client of Web3Signer's ECDSA interface (`web3signer eth1`).
//!
//! `POST /api/v1/eth1/sign/KEY` signs the keccak256 hash of any bytes, so it serves transactions on every chain,
//! proposals and claims of identity. Its JSON-RPC methods are tied to one chain, and cannot sign a claim.

use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

use alloy::primitives::{Address, B512, Signature, keccak256};
use alloy::transports::http::reqwest::{Certificate, Client, Identity, RequestBuilder, StatusCode, Url};
use ditto_chain::{RpcUrl, http};
use ditto_daemon::health::Readiness;
use serde::{Deserialize, Serialize};
use serde_json::json;
use tokio::sync::Notify;

/// Longest response, in bytes: a list of some 30,000 keys.
const MAX_RESPONSE_BYTES: usize = 4 << 20;
/// Pause between two test signatures. A key management service charges for each.
const PROBE_INTERVAL: Duration = Duration::from_secs(30);
/// Pause before the next test signature after a failure.
const RETRY_INTERVAL: Duration = Duration::from_secs(2);
/// Web3Signer closes a connection after 30 idle seconds, and a request that is sent at that moment fails.
const IDLE_TIMEOUT: Duration = Duration::from_secs(20);
/// Neither a transaction nor an EIP-191 message, so its signature authorises nothing.
const PROBE: &[u8] = b"DITTO-SIGNER-PROBE";

/// The table `[keys.web3signer]`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Config {
    /// The server, without `/api/v1`.
    pub url: RpcUrl,
    /// The address of the key to use.
    #[schemars(with = "String")]
    pub address: Address,
    /// Timeout of one request.
    #[serde(default = "Config::default_timeout")]
    pub timeout_ms: u64,
    /// PEM certificates to trust instead of the system's.
    pub ca_file: Option<PathBuf>,
    /// A PEM file with this client's certificate and its key.
    pub identity_file: Option<PathBuf>,
}

impl Config {
    fn default_timeout() -> u64 {
        2_000
    }
}

/// Why a Web3Signer cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error("`keys.web3signer.{key}`: {problem}")]
    Setting { key: &'static str, problem: String },
    #[error("`keys.web3signer.url`: no answer from Web3Signer: {0}")]
    Transport(String),
    #[error("`keys.web3signer.url`: the server answers {}; {}", .0, advice(.0))]
    Status(StatusCode),
    #[error("`keys.web3signer.url`: the answer is not {0}; is this a Web3Signer in `eth1` mode?")]
    Malformed(&'static str),
    #[error("`keys.web3signer.address`: Web3Signer has no key for {0}; load it there, or correct the address")]
    UnknownKey(Address),
    #[error("`keys.web3signer.address`: the signature is not by {0}; check this key's configuration in Web3Signer")]
    WrongSignature(Address),
}

fn advice(status: &StatusCode) -> &'static str {
    match status.as_u16() {
        300..=399 => "redirects are not followed, so give the final URL",
        401 => "correct the URL's user and password",
        403 => "add the URL's host to Web3Signer's `--http-host-allowlist`",
        404 => "give the URL without `/api/v1`, and start Web3Signer in `eth1` mode",
        _ => "see its log",
    }
}

fn setting(key: &'static str, problem: impl ToString) -> Error {
    Error::Setting { key, problem: problem.to_string() }
}

/// One key in a Web3Signer.
pub struct Web3Signer {
    http: Client,
    url: Url,
    address: Address,
    /// Requests name the key by this.
    public_key: OnceLock<B512>,
    failed: Notify,
}

/// Omits the URL, which may have credentials.
impl std::fmt::Debug for Web3Signer {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_struct("Web3Signer").field("address", &self.address).finish_non_exhaustive()
    }
}

impl Web3Signer {
    /// Does not connect yet, so a node can start while its signer is down.
    ///
    /// # Errors
    /// Names the wrong setting.
    pub fn new(config: &Config) -> Result<Self, Error> {
        let url = config.url.expose().parse::<Url>().ok().filter(|url| matches!(url.scheme(), "http" | "https"));
        let url =
            url.ok_or_else(|| setting("url", "write an http or https URL, such as https://signer.example:9000"))?;
        if config.timeout_ms == 0 {
            return Err(setting("timeout_ms", "zero; give at least 1"));
        }
        if config.address.is_zero() {
            return Err(setting("address", "zero; give the address of the key"));
        }
        let http = client(config, &url)?;
        Ok(Self { http, url, address: config.address, public_key: OnceLock::new(), failed: Notify::new() })
    }

    #[must_use]
    pub fn address(&self) -> Address {
        self.address
    }

    /// Whether requests leave this machine without TLS.
    #[must_use]
    pub fn is_unencrypted(&self) -> bool {
        let host = self.url.host_str().unwrap_or_default().trim_matches(['[', ']']);
        let is_local = host == "localhost" || host.parse::<std::net::IpAddr>().is_ok_and(|ip| ip.is_loopback());
        self.url.scheme() == "http" && !is_local
    }

    /// Signs the keccak256 hash of a message, and verifies the signature.
    ///
    /// # Errors
    /// Names the setting and the fix.
    pub async fn sign(&self, message: &[u8]) -> Result<Signature, Error> {
        self.request_signature(message).await.inspect_err(|_| self.failed.notify_one())
    }

    /// Makes a test signature, and returns the time that it took.
    ///
    /// # Errors
    /// As [`Self::sign`].
    pub async fn probe(&self) -> Result<Duration, Error> {
        self.public_key().await?;
        let start = Instant::now();
        self.sign(PROBE).await.map(|_| start.elapsed())
    }

    /// Adds the readiness check `web3signer`. The returned future keeps it up to date, and never ends.
    pub fn monitor(self: Arc<Self>, readiness: &Readiness) -> impl Future<Output = ()> + use<> {
        let check = readiness.check("web3signer");
        async move {
            loop {
                check.set(self.sign(PROBE).await.err().map(|error| error.to_string()));
                tokio::time::sleep(RETRY_INTERVAL).await;
                // Waits for the rest of the interval, or until a signature fails.
                tokio::time::timeout(PROBE_INTERVAL - RETRY_INTERVAL, self.failed.notified()).await.ok();
            }
        }
    }

    async fn request_signature(&self, message: &[u8]) -> Result<Signature, Error> {
        let route = self.route(&format!("sign/{}", self.public_key().await?));
        let body = json!({ "data": alloy::hex::encode_prefixed(message) }).to_string();
        let text = match send(self.http.post(route).header("content-type", "application/json").body(body)).await {
            Err(Error::Status(StatusCode::NOT_FOUND)) => return Err(Error::UnknownKey(self.address)),
            answer => answer?,
        };
        let signature = String::from_utf8_lossy(&text).trim().parse::<Signature>();
        // Chains and peers accept only the lower of the two values of s (EIP-2).
        let signature = signature.map_err(|_| Error::Malformed("a signature"))?.normalized_s();
        match signature.recover_address_from_prehash(&keccak256(message)) {
            Ok(signer) if signer == self.address => Ok(signature),
            _ => Err(Error::WrongSignature(self.address)),
        }
    }

    async fn public_key(&self) -> Result<B512, Error> {
        if let Some(key) = self.public_key.get() {
            return Ok(*key);
        }
        let list = send(self.http.get(self.route("publicKeys"))).await?;
        let list: Vec<String> = serde_json::from_slice(&list).map_err(|_| Error::Malformed("a list of keys"))?;
        let mut keys = list.iter().filter_map(|key| key.parse::<B512>().ok());
        let key = keys.find(|key| Address::from_raw_public_key(key.as_slice()) == self.address);
        key.map(|key| *self.public_key.get_or_init(|| key)).ok_or(Error::UnknownKey(self.address))
    }

    fn route(&self, name: &str) -> Url {
        let mut url = self.url.clone();
        url.set_path(&format!("{}/api/v1/eth1/{name}", self.url.path().trim_end_matches('/')));
        url
    }
}

fn client(config: &Config, url: &Url) -> Result<Client, Error> {
    let timeout = Duration::from_millis(config.timeout_ms);
    let builder = || http::builder(timeout).pool_idle_timeout(IDLE_TIMEOUT);
    if config.ca_file.is_none() && config.identity_file.is_none() {
        let client = match builder().build() {
            // Plain HTTP works on a machine without CA certificates.
            Err(_) if url.scheme() == "http" => builder().tls_certs_only([]).build(),
            client => client,
        };
        let fix = "https needs CA certificates: install `ca-certificates`, or set `keys.web3signer.ca_file`";
        return client.map_err(|error| setting("url", format!("{fix} ({})", http::explain(error))));
    }
    if url.scheme() != "https" {
        return Err(setting("url", "write https://, or the certificates are not used"));
    }
    // The path is not shown: it may be the content, pasted in its place.
    let read = |key, path: &Path| match ditto_host::read_limited(path, ditto_host::MAX_FILE_BYTES) {
        Ok(pem) => Ok(pem.trim_prefix("\u{feff}".as_bytes()).to_vec()),
        Err(error) => Err(setting(key, format!("cannot read the file: {error}"))),
    };
    let mut builder = builder();
    if let Some(path) = &config.ca_file {
        let roots = Certificate::from_pem_bundle(&read("ca_file", path)?).ok().filter(|roots| !roots.is_empty());
        builder = builder.tls_certs_only(roots.ok_or_else(|| setting("ca_file", "give certificates in PEM format"))?);
    }
    if let Some(path) = &config.identity_file {
        let problem =
            "give a certificate and its unencrypted key in one PEM file; `openssl pkcs12 -nodes` converts a .p12";
        let identity = Identity::from_pem(&read("identity_file", path)?);
        builder = builder.identity(identity.map_err(|_| setting("identity_file", problem))?);
    }
    let key = if config.identity_file.is_some() { "identity_file" } else { "ca_file" };
    builder.build().map_err(|error| setting(key, http::explain(error)))
}

async fn send(request: RequestBuilder) -> Result<Vec<u8>, Error> {
    let failed = |error| {
        let cause = http::explain(error);
        let hint = if cause.contains("fatal alert") || cause.contains("close_notify") {
            "; it may require a `keys.web3signer.identity_file` that is among its known clients"
        } else if cause.contains("issuer") {
            ", or name it in `keys.web3signer.ca_file`"
        } else {
            ""
        };
        Error::Transport(cause + hint)
    };
    let response = request.send().await.map_err(failed)?;
    if !response.status().is_success() {
        return Err(Error::Status(response.status()));
    }
    http::body(response, MAX_RESPONSE_BYTES).await.map_err(failed)?.ok_or(Error::Malformed("of a plausible length"))
}

#[cfg(test)]
mod tests;
