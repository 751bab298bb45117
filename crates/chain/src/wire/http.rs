//! HTTP clients for configured URLs, and explanations of their failures.

use std::error::Error;
use std::time::Duration;

use alloy::transports::http::reqwest::{self, Client, ClientBuilder, Response, Url, redirect};
use hyper_util::client::proxy::matcher::Matcher;

use crate::wire::obstacle::Obstacle;

/// Part of rustls's error if a server answers without TLS.
const NO_TLS: &str = "InvalidContentType";
/// Part of all of rustls's errors about a server's certificate.
const BAD_CERTIFICATE: &str = "certificate";
/// Fragments of TLS errors, each with an explanation for operators.
const CERTIFICATES: [(&str, &str); 5] = [
    (
        "CaUsedAsEndEntity",
        "its certificate is marked as an authority's, as `openssl req -x509` does by default: create it with `-addext \
         basicConstraints=CA:FALSE` and a `subjectAltName`",
    ),
    ("certificate expired", "its certificate has expired, by this machine's clock: renew it, or correct the clock"),
    ("not valid yet", "its certificate is not valid yet, by this machine's clock: correct the clock"),
    ("not valid for name", "its certificate is for another name than the URL's: correct the URL, or the certificate"),
    (
        "UnknownIssuer",
        "this machine does not trust the issuer of its certificate: add that authority to the system's (`update-ca-certificates`)",
    ),
];

/// TLS cannot be set up.
#[derive(Clone, Debug, thiserror::Error)]
#[error("https needs CA certificates: install `ca-certificates`, or name a file in `SSL_CERT_FILE` ({0})")]
pub struct NoCertificates(String);

/// The settings of every client. It follows no redirect, which would take credentials elsewhere.
pub fn builder(timeout: Duration) -> ClientBuilder {
    Client::builder().timeout(timeout).redirect(redirect::Policy::none())
}

/// Reads a response; `None` if it has more than `longest` bytes.
///
/// # Errors
/// When the connection fails.
pub async fn body(mut response: Response, longest: usize) -> reqwest::Result<Option<Vec<u8>>> {
    let mut body = Vec::new();
    while let Some(chunk) = response.chunk().await? {
        if body.len() + chunk.len() > longest {
            return Ok(None);
        }
        body.extend_from_slice(&chunk);
    }
    Ok(Some(body))
}

/// A client for one URL.
///
/// # Errors
/// When the URL is https, and the machine has no CA certificates.
pub fn client(url: &Url, timeout: Duration) -> Result<Client, NoCertificates> {
    let builder = || builder(timeout);
    let without_roots = |error| if url.scheme() == "http" { builder().tls_certs_only([]).build() } else { Err(error) };
    builder().build().or_else(without_roots).map_err(|error| NoCertificates(cause(error)))
}

/// Names the proxy that the environment sets for a URL, without its credentials.
pub(crate) fn proxy_of(url: &Url) -> Option<String> {
    let proxy = Matcher::from_env().intercept(&url.origin().ascii_serialization().parse().ok()?)?;
    let port = proxy.uri().port().map_or_default(|port| format!(":{port}"));
    Some(format!(
        "the request went to the proxy {}{port} (`{}_proxy` or `all_proxy`); `no_proxy={}` bypasses it",
        proxy.uri().host()?,
        url.scheme(),
        url.host_str()?
    ))
}

/// Why a request failed, in one sentence without the URL's credentials.
#[must_use]
pub fn explain(error: reqwest::Error) -> String {
    match error.url().and_then(proxy_of) {
        Some(proxy) => format!("{}; {proxy}", cause(error)),
        None => cause(error),
    }
}

fn cause(error: reqwest::Error) -> String {
    if error.is_timeout() {
        return "it did not answer in time (`timeout_ms`)".into();
    }
    let error = error.without_url();
    match root_cause(&error) {
        cause if cause.is_empty() => error.to_string(),
        cause => explain_tls_error(&cause).map_or_else(|| format!("{error}: {cause}"), str::to_owned),
    }
}

/// The text of the innermost error, which is another library's and has no public type. Empty if there is none.
pub(crate) fn root_cause(error: &reqwest::Error) -> String {
    let causes = std::iter::successors(error.source(), |&error| error.source());
    causes.last().map_or_default(ToString::to_string)
}

/// The cause of a failed request, if it is a known one.
pub(crate) fn obstacle(error: &reqwest::Error) -> Option<Obstacle> {
    let cause = root_cause(error);
    if error.is_timeout() {
        Some(Obstacle::Timeout)
    } else if cause.contains(NO_TLS) {
        Some(Obstacle::PlainHttp)
    } else {
        cause.contains(BAD_CERTIFICATE).then_some(Obstacle::Certificate)
    }
}

fn explain_tls_error(cause: &str) -> Option<&'static str> {
    if cause.contains(NO_TLS) {
        return Some("this address uses plain HTTP: write http:// for https://");
    }
    CERTIFICATES.iter().find(|(text, _)| cause.contains(text)).map(|(_, words)| *words)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_expired_certificate_and_a_wrong_clock_look_the_same() {
        let text = "invalid peer certificate: certificate expired: verification time 1798100000 (UNIX), but certificate is not valid after \
                    1796083200 (2016800 seconds ago)";
        assert!(explain_tls_error(text).is_some_and(|words| words.contains("has expired") && words.contains("clock")));
        let self_signed = explain_tls_error("invalid peer certificate: Other(OtherError(CaUsedAsEndEntity))");
        assert!(self_signed.is_some_and(|words| words.contains("CA:FALSE")));
        assert_eq!(explain_tls_error("connection refused"), None);
    }
}
