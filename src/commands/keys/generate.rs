//! `ditto-operator generate`: creates all keys of an operator, and prints the next steps.

use std::path::PathBuf;

use alloy::hex;
use anstream::println;
use anyhow::{Context, bail};
use clap::Args;
use ditto_host::terminal::{BOLD, DIM, GOOD, WARNING};
use ditto_keys::keystore::command::{CostFlag, PasswordFlags};
use ditto_keys::keystore::{self, KeyKind, PasswordError, public_of, seal, write_new};
use ditto_keys::secret::Secret;
use serde_json::json;

/// Options of `generate`.
#[derive(Args)]
pub struct GenerateOptions {
    /// Directory for the three keystores; created if missing.
    #[arg(long, default_value = "keys", value_name = "DIR")]
    pub out: PathBuf,
    #[command(flatten)]
    password: PasswordFlags,
    #[command(flatten)]
    cost: CostFlag,
    /// Print the private keys, unencrypted, instead of writing keystores: for tests, and for containers without
    /// files.
    #[arg(long, conflicts_with_all = ["out", "password_file", "light"])]
    pub show_private_keys: bool,
    /// Print JSON.
    #[arg(long)]
    pub json: bool,
}

/// An operator's keys: name, type and purpose.
const KEYS: [(&str, KeyKind, &str); 3] = [
    ("controller", KeyKind::Ecdsa, "registers the operator and owns its stake; stays off the server"),
    ("signer", KeyKind::Ecdsa, "signs proposals and routine transactions; needs a little ether"),
    ("consensus", KeyKind::Bls, "signs votes; moves no funds"),
];

struct NewKey {
    name: &'static str,
    kind: KeyKind,
    purpose: &'static str,
    secret: Secret,
    public: String,
}

/// Creates the keys.
///
/// # Errors
/// When a file exists, or cannot be written.
pub fn generate(options: &GenerateOptions) -> anyhow::Result<()> {
    let mut keys = Vec::with_capacity(KEYS.len());
    for (name, kind, purpose) in KEYS {
        let secret = keystore::generate(kind).context("the system provides no random numbers")?;
        let public = public_of(kind, &secret)?;
        keys.push(NewKey { name, kind, purpose, secret, public });
    }
    if options.show_private_keys {
        if options.json {
            let entries = keys.iter().map(|NewKey { name, secret, public, .. }| {
                (*name, json!({ "public": public, "private_key": hex::encode(secret.expose()) }))
            });
            println!("{}", serde_json::to_string_pretty(&entries.collect::<std::collections::BTreeMap<_, _>>())?);
            return Ok(());
        }
        eprintln!("These are private keys: whoever sees them can act for you. Keystores are safer.");
        for NewKey { name, secret, public, .. } in &keys {
            println!("{name:<11} {public}\n{:<11} {}", "", hex::encode(secret.expose()));
        }
        return Ok(());
    }

    // Check this before asking for a password.
    let path = |name: &str| options.out.join(format!("{name}.json"));
    if let Some(existing) = KEYS.iter().map(|(name, ..)| path(name)).find(|path| path.exists()) {
        bail!("{} is there already and is not written over; choose another directory with `--out`", existing.display());
    }
    let password = match options.password.source().chosen("the new keys") {
        Ok(password) => password,
        Err(error @ PasswordError::Nowhere { .. }) => {
            bail!("{error}. `--show-private-keys` prints unencrypted keys instead")
        }
        Err(error) => return Err(error.into()),
    };
    for NewKey { name, kind, secret, .. } in &keys {
        let json = seal(*kind, secret, &password, options.cost.cost())?;
        write_new(&path(name), json.as_bytes())?;
    }
    if options.json {
        let entries =
            keys.iter().map(|NewKey { name, public, .. }| (*name, json!({ "public": public, "file": path(name) })));
        println!("{}", serde_json::to_string_pretty(&entries.collect::<std::collections::BTreeMap<_, _>>())?);
        return Ok(());
    }
    println!("{GOOD}made three keys{GOOD:#}, each in a keystore that your password opens");
    for NewKey { name, purpose, public, .. } in &keys {
        println!("  {BOLD}{name:<11}{BOLD:#} {}  {DIM}{purpose}{DIM:#}", path(name).display());
        println!("  {:<11} {public}", "");
    }
    // Absolute paths, which work wherever the configuration is read.
    let shown = |name: &str| std::path::absolute(path(name)).unwrap_or_else(|_| path(name)).display().to_string();
    println!("\nNext:");
    println!("  1. Back the files up, and the password in another place. Nobody can restore either for you.");
    println!("  2. Write the password to a file that its owner alone may read, and in operator.toml:");
    for name in ["consensus", "signer"] {
        println!("       [keys.{name}]\n       file = \"{}\"\n       password_file = \"…\"", shown(name));
    }
    println!("     The packages' operator.toml expects them in /etc/ditto, with the password in keystore-password.");
    println!("  3. Send about 0.05 ether on the target chain to the signer, and 0.01 to the controller.");
    println!("  4. `ditto-operator register --keystore {}` shows the transaction that registers", shown("controller"));
    println!("     the operator; with `--send` it sends it. A Safe sends what `--controller ADDRESS` shows.");
    println!("  5. {WARNING}Move {} off this machine{WARNING:#}: the service does not need it.", shown("controller"));
    println!("  6. `ditto-operator journal init`, once; `ditto-operator doctor` says what is missing; then");
    println!("     `ditto-operator run`. With the packages: `ditto-operator-as-service journal init`, and the guide's");
    println!("     way: /usr/share/doc/ditto-operator.");
    Ok(())
}
