//! `doctor`'s checks of a remote signer, for the operator and the aggregator.

use std::time::Duration;

use ditto_keys::keystore::SecretSource;
use ditto_service::doctor::Findings;
use ditto_tx::Signer;

const WHAT: &str = "keys.web3signer";
/// Half of the default time after which the next rank proposes.
const SLOW: Duration = Duration::from_millis(250);

/// Makes a test signature if the signer is remote. `local` is the key that it replaces.
pub async fn examine(findings: &mut Findings, section: &'static str, signer: &Signer, local: &SecretSource) {
    let Signer::Remote(remote) = signer else { return };
    match remote.probe().await {
        Ok(time) if time > SLOW => {
            let fix =
                "Each proposal and transaction waits this long. Move Web3Signer closer to this node and its keys.";
            findings.warn(section, WHAT, format!("a signature took {} ms", time.as_millis()), fix);
        }
        Ok(time) => findings.ok(section, WHAT, format!("a signature took {} ms", time.as_millis())),
        Err(error) => {
            let fix = "Until it signs, this node sends no proposal or transaction: docs/operator/keys.md.";
            findings.fail(section, WHAT, error.to_string(), fix);
        }
    }
    if remote.is_unencrypted() {
        let detail = "plain HTTP to another machine: whoever reaches that port can sign with the key";
        findings.warn(section, "keys.web3signer.url", detail, "Use https with a client certificate.");
    }
    // The systemd units need the file, but it may be empty.
    if local.load_text("local key").map_or_else(|_| local.is_there(), |text| !text.is_empty()) {
        let fix = "Once you have a backup, empty its file and remove its variable.";
        findings.warn(section, "local key", "Web3Signer signs, but a local ECDSA key is still here", fix);
    }
}
