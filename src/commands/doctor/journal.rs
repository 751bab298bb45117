//! Opens the journal as the operator does, so both find the same problems.

use ditto_daemon::store::StoreError;
use ditto_service::as_service;
use ditto_service::doctor::{Findings, disk};

use crate::commands::journal::current_slot;
use crate::config::OperatorConfig;
use crate::keyring::Keys;
use crate::slashing_protection::{Journal, JournalError};

const SECTION: &str = "disk";
const WHAT: &str = "journal";

/// Checks the journal, and returns whether it belongs to another consensus key. `is_running` says whether an operator
/// answers at the configured address.
pub fn examine(findings: &mut Findings, config: &OperatorConfig, keys: Option<&Keys>, is_running: bool) -> bool {
    let path = Journal::path(&config.state_dir);
    let Some(keys) = keys else {
        if path.exists() {
            findings.skip(SECTION, WHAT, "needs the consensus key, whose journal it is");
        }
        return false;
    };
    let network = &config.network;
    let identity = Journal::identity(&network.name, network.target_chain, &keys.consensus.public());
    let now = current_slot(config);
    let opened = Journal::open(&config.state_dir, &identity, &config.journal, now);
    let error = match opened.and_then(|journal| journal.update_time(now, now)) {
        Ok(()) => {
            findings.ok(SECTION, WHAT, "it opens, and can be signed with");
            return false;
        }
        Err(error) => error,
    };
    let belongs_to_other_key = matches!(error, JournalError::OtherKey { .. });
    match error {
        JournalError::Absent { .. } => {
            let fix = format!(
                "Run `{} journal init` (without the packages: `ditto-operator journal init`, as the service's \
                       user), if this consensus key has never voted. If it has, bring its journal: `journal import`.",
                as_service(&path)
            );
            findings.warn(SECTION, WHAT, "there is none yet", fix);
        }
        JournalError::OtherKey { found, configured, .. } => {
            let detail =
                format!("it is the journal of key 0x{found:.16}…, and the configured one is 0x{configured:.16}…");
            let fix = "`keys.consensus` is probably the wrong key: restore the journal's, from your backup. Leave the journal where it is: \
                       it protects that key's stake. Until then `run` does not start.";
            findings.fail(SECTION, WHAT, detail, fix);
        }
        JournalError::Store(StoreError::InUse { .. }) if is_running => {
            findings.ok(SECTION, WHAT, "the running operator signs with it");
        }
        JournalError::Store(StoreError::InUse { .. }) => {
            let fix = "Is it an operator with another `telemetry.listen`, or one that starts or stops? Never run two operators with one key.";
            findings.warn(SECTION, WHAT, "another process has it open, and no operator answers here", fix);
        }
        JournalError::Store(StoreError::File { cause, .. }) if disk::refuses(&cause) => {
            findings.skip(SECTION, WHAT, format!("the disk takes no writes ({cause}): see \"durable writes\" above"));
        }
        JournalError::Store(StoreError::File { .. }) => {
            let fix =
                format!("Run the doctor as the operator's user; with the packages, `{} doctor`.", as_service(&path));
            findings.warn(SECTION, WHAT, error.to_string(), fix);
        }
        error => {
            let fix = "Do what it says; docs/operator/troubleshooting.md has more, under \"The journal\". Until then `run` does not start.";
            findings.fail(SECTION, WHAT, error.to_string(), fix);
        }
    }
    belongs_to_other_key
}
