//! Why an endpoint cannot be reached, in one sentence.

use std::error::Error;

use alloy::transports::http::reqwest;

/// Fragments of TLS errors, each with an explanation for operators.
const CERTIFICATES: [(&str, &str); 4] = [
    ("certificate expired", "its certificate has expired, by this machine's clock: renew it, or correct the clock"),
    ("not valid yet", "its certificate is not valid yet, by this machine's clock: correct the clock"),
    ("not valid for name", "its certificate is for another name than the URL's: correct the URL, or the certificate"),
    (
        "UnknownIssuer",
        "this machine does not trust the issuer of its certificate: add that authority to the system's (`update-ca-certificates`)",
    ),
];

pub(super) fn cause(error: reqwest::Error) -> String {
    if error.is_timeout() {
        return "it did not answer in time (`timeout_ms`)".into();
    }
    // The error itself says little; its cause says why.
    let error = error.without_url();
    let cause = std::iter::successors(error.source(), |&error| error.source()).last().map(ToString::to_string);
    match cause {
        Some(cause) => in_words(&cause).map_or_else(|| format!("{error}: {cause}"), str::to_owned),
        None => error.to_string(),
    }
}

fn in_words(cause: &str) -> Option<&'static str> {
    if cause.contains("InvalidContentType") {
        return Some("this address uses plain HTTP: write http:// for https://");
    }
    CERTIFICATES.iter().find(|(told, _)| cause.contains(told)).map(|(_, words)| *words)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_expired_certificate_and_a_wrong_clock_look_the_same() {
        let told = "invalid peer certificate: certificate expired: verification time 1798100000 (UNIX), but certificate is not valid after \
                    1796083200 (2016800 seconds ago)";
        assert!(in_words(told).is_some_and(|words| words.contains("has expired") && words.contains("clock")));
        assert_eq!(in_words("connection refused"), None);
    }
}
