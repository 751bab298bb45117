//! The known reasons why an endpoint does not answer. Each has its own remedy.

/// Why an endpoint does not answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Obstacle {
    /// Its rate limit is reached.
    RateLimit,
    /// It refuses the client's credentials.
    Denied,
    /// It refuses the host name in its URL.
    HostName,
    /// Its URL leads to a web page.
    WebPage,
    /// Its URL says https, and it speaks plain HTTP.
    PlainHttp,
    /// Its TLS certificate is not accepted.
    Certificate,
    /// Its answer did not come in time.
    Timeout,
}
