//! Reads secrets from keystores, files or the environment.
//!
//! A configuration never contains a secret, only its location ([`SecretSource`]). Flags cannot contain one either,
//! because process arguments are public. Errors name the field, the location and the fix, never the content.

use std::fs::File;
use std::io::Read;
#[cfg(not(target_family = "wasm"))]
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use ditto_host as system;
use ditto_host::exposed::{is_key, shown, typed};
use ditto_host::text;
use serde::{Deserialize, Serialize};
use tracing::dispatcher::get_default;
use tracing::subscriber::NoSubscriber;
use zeroize::Zeroizing;

use crate::keystore::{KeyKind, KeystoreError, is_keystore, public_of};
use crate::secret::Secret;

/// A secret file is a line of text, so a much longer file is the wrong one.
const MAX_BYTES: u64 = 64 * 1024;

/// The field of a file with a password, in errors.
pub(super) const PASSWORD: &str = "password file";
/// Replaces text that may be a secret typed in place of its name.
const NOT_SHOWN: &str = "[not shown, as it may be the secret itself]";

/// The location of a secret. If both are given and the environment variable is set, it has priority over the file.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct SecretSource {
    /// Name of the environment variable with the secret, for example `OPERATOR_PRIVATE_KEY`.
    pub env: Option<String>,
    /// Path of the file with the secret, readable only by its owner: a keystore (Web3 Secret Storage or EIP-2335),
    /// or the bare key in hexadecimal.
    pub file: Option<PathBuf>,
    /// Path of the file with the keystore's password. Default: the service manager's credential
    /// `keystore-password`, or a question on the terminal.
    pub password_file: Option<PathBuf>,
    /// Accept a file that others may read. Files that systemd passes as credentials are always accepted.
    pub allow_exposed_file: bool,
}

/// How a secret is stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SecretStorage {
    /// In a keystore, encrypted with a password.
    Keystore,
    /// Unencrypted in a file.
    Bare,
    /// In an environment variable.
    Environment,
}

/// Why a secret cannot be read.
#[derive(Debug, thiserror::Error)]
pub enum SecretError {
    /// The configuration names no location.
    #[error(
        "`{field}` is not set: give `{field}.file` (a path) or `{field}.env` (the name of an environment variable)"
    )]
    NoSource { field: String },
    /// The key itself is in the configuration, instead of its location.
    #[error(
        "`{field}`: what looks like a private key stands where the name of {place} belongs. Anyone who saw this configuration or command \
         line has it: treat it as exposed, and make a new one (`generate`, `keys generate`)"
    )]
    KeyItself {
        field: String,
        /// The kind of location that the field should name.
        place: &'static str,
    },
    /// The variable is not set, and there is no file.
    #[error("`{field}`: environment variable {} is not set: set it, or give `{field}.file`", variable(env))]
    VariableMissing { field: String, env: String },
    /// Neither the variable nor the file exists.
    #[error(
        "`{field}`: environment variable {} is not set, and there is no file {}: `ditto-operator generate` makes keys; \
         set the variable, put the file there, or name another one with `{field}.file`",
        variable(env),
        shown(path)
    )]
    Neither { field: String, env: String, path: PathBuf },
    /// The file cannot be read.
    #[error("`{field}`: cannot read {}: {cause}", if field == PASSWORD { password_file(path) } else { shown(path) })]
    File {
        field: String,
        path: PathBuf,
        #[source]
        cause: std::io::Error,
    },
    /// Others may read the file.
    #[error(
        "`{field}`: {} may be read by others (mode {mode:03o}): run `chmod 600 {}`{}",
        shown(path), shown(path), if field.starts_with("--") || field == PASSWORD { String::new() } else { format!(", or set `{field}.allow_exposed_file`") }
    )]
    Exposed {
        field: String,
        path: PathBuf,
        /// Its permission bits.
        mode: u32,
    },
    /// The content is far too long.
    #[error("`{field}`: {place} is longer than {MAX_BYTES} bytes, so it is not a secret of this kind")]
    TooLong { field: String, place: String },
    /// Not UTF-8.
    #[error("`{field}`: {place} does not hold text")]
    NotText { field: String, place: String },
    /// The keystore cannot be opened, or the key is invalid for its curve.
    #[error("`{field}`: {place}: {cause}")]
    Keystore {
        field: String,
        place: String,
        #[source]
        cause: KeystoreError,
    },
    /// There is no password for the keystore.
    #[error("`{field}`: {cause}")]
    Password {
        field: String,
        #[source]
        cause: Box<PasswordError>,
    },
    /// A key of another curve.
    #[error(
        "`{field}`: {place} holds a key of kind {found}, and one of kind {expected} is needed: are two files exchanged?"
    )]
    OtherKind {
        field: String,
        place: String,
        /// The curve of the found key.
        found: KeyKind,
        /// The curve that is needed.
        expected: KeyKind,
    },
    /// Neither a keystore nor 32 bytes in hexadecimal.
    #[error(
        "`{field}`: {place} must hold a keystore, or 64 hexadecimal digits (32 bytes), with or without 0x; it {found}"
    )]
    NotAKey {
        field: String,
        place: String,
        /// The problem, without the content.
        found: &'static str,
    },
}

impl SecretSource {
    /// A secret in an environment variable.
    #[must_use]
    pub fn env(name: impl Into<String>) -> Self {
        Self { env: Some(name.into()), ..Self::default() }
    }

    /// A secret in a file.
    #[must_use]
    pub fn file(path: impl Into<PathBuf>) -> Self {
        Self { file: Some(path.into()), ..Self::default() }
    }

    /// A secret in an environment variable, or in a file if the variable is not set.
    #[must_use]
    pub fn env_or_file(name: impl Into<String>, path: impl Into<PathBuf>) -> Self {
        Self { env: Some(name.into()), file: Some(path.into()), ..Self::default() }
    }

    /// Whether a location is configured.
    #[must_use]
    pub fn is_set(&self) -> bool {
        self.env.is_some() || self.file.is_some()
    }

    /// Whether one of these locations exists. Its content may still be invalid.
    #[must_use]
    pub fn is_there(&self) -> bool {
        self.env.as_ref().is_some_and(|name| std::env::var_os(name).is_some())
            || self.file.as_ref().is_some_and(|path| !is_missing(path))
    }

    /// Reads a 32-byte key from a keystore, or in hexadecimal. Errors name `field`, the configuration key.
    ///
    /// # Errors
    /// Names the field, the location and the fix.
    pub fn load(&self, field: &str) -> Result<Secret, SecretError> {
        self.open(field).map(|(_origin, _kind, secret)| secret)
    }

    /// Reads a key of this curve, and checks that it is valid.
    ///
    /// # Errors
    /// As [`Self::load`], or when it is a key of another curve.
    pub fn load_key(&self, field: &str, expected: KeyKind) -> Result<Secret, SecretError> {
        let (origin, kind, secret) = self.open(field)?;
        let field = || field.to_owned();
        if let Some(found) = kind.filter(|found| *found != expected) {
            return Err(SecretError::OtherKind { field: field(), place: origin, found, expected });
        }
        match public_of(expected, &secret) {
            Ok(_) => Ok(secret),
            Err(cause) => Err(SecretError::Keystore { field: field(), place: origin, cause }),
        }
    }

    /// How the secret is stored; `None` when the file cannot be read.
    #[must_use]
    pub fn kept(&self) -> Option<SecretStorage> {
        if self.env.as_ref().is_some_and(|name| std::env::var_os(name).is_some()) {
            return Some(SecretStorage::Environment);
        }
        let text = self.read_file(String::new, self.file.as_ref()?).ok()?;
        Some(if is_keystore(&text) { SecretStorage::Keystore } else { SecretStorage::Bare })
    }

    /// Reads any secret text, such as a token, without surrounding white space.
    ///
    /// # Errors
    /// Names the field, the location and the fix.
    pub fn load_text(&self, field: &str) -> Result<Zeroizing<String>, SecretError> {
        self.read(field).map(|(_origin, text)| text)
    }

    pub(crate) fn read(&self, field: &str) -> Result<(String, Zeroizing<String>), SecretError> {
        let (origin, text) = self.read_untrimmed(field)?;
        Ok((origin, Zeroizing::new(text.trim().to_owned())))
    }

    pub(super) fn read_untrimmed(&self, field: &str) -> Result<(String, Zeroizing<String>), SecretError> {
        let field = || field.to_owned();
        if let Some(name) = &self.env {
            typed(name);
        }
        if let Some(value) = self.env.as_deref().and_then(system::variable) {
            let origin = format!("environment variable {}", self.env.as_deref().unwrap_or_default());
            let field = field();
            warn(&format!(
                "`{field}` comes from {origin}: every process started from there has it, too. A keystore is safer; \
                 `keys import` makes one"
            ));
            let text = match value.into_string() {
                Ok(text) => Zeroizing::new(text),
                Err(_content) => return Err(SecretError::NotText { field, place: origin }),
            };
            return Ok((origin, text));
        }
        let pasted_key = |origin| Err(SecretError::KeyItself { field: field(), place: origin });
        if self.env.as_deref().is_some_and(is_key) {
            return pasted_key("an environment variable");
        }
        if self.file.as_ref().is_some_and(|path| {
            path.file_name().is_some_and(|name| is_key(&name.to_string_lossy()) && is_missing(path))
        }) {
            return pasted_key("a file");
        }
        match (&self.file, &self.env) {
            (Some(path), Some(env)) if is_missing(path) => {
                Err(SecretError::Neither { field: field(), env: env.clone(), path: path.clone() })
            }
            (Some(path), _) => {
                let origin = shown(path);
                let text = self.read_file(field, path)?;
                Ok((origin, text))
            }
            (None, Some(env)) => Err(SecretError::VariableMissing { field: field(), env: env.clone() }),
            (None, None) => Err(SecretError::NoSource { field: field() }),
        }
    }

    #[cfg(target_family = "wasm")]
    fn read_bytes(&self, field: impl Fn() -> String, path: &Path) -> Result<Zeroizing<Vec<u8>>, SecretError> {
        let failed = |cause| SecretError::File { field: field(), path: path.to_owned(), cause };
        system::read_secret(path, MAX_BYTES + 1).map(Zeroizing::new).map_err(failed)
    }

    #[cfg(not(target_family = "wasm"))]
    fn read_bytes(&self, field: impl Fn() -> String, path: &Path) -> Result<Zeroizing<Vec<u8>>, SecretError> {
        let failed = |cause| SecretError::File { field: field(), path: path.to_owned(), cause };
        let file = File::open(path).map_err(failed)?;
        // Checked on the opened file, so that it cannot be replaced in between.
        let mode = file.metadata().map_err(failed)?.permissions().mode() & 0o777;
        if mode & 0o077 != 0 && !self.allow_exposed_file && !is_credential(path) {
            return Err(SecretError::Exposed { field: field(), path: path.to_owned(), mode });
        }
        let mut bytes = Zeroizing::new(Vec::with_capacity(256));
        file.take(MAX_BYTES + 1).read_to_end(&mut bytes).map_err(failed)?;
        Ok(bytes)
    }

    fn read_file(&self, field: impl Fn() -> String, path: &Path) -> Result<Zeroizing<String>, SecretError> {
        let bytes = self.read_bytes(&field, path)?;
        let origin = shown(path);
        if bytes.len() as u64 > MAX_BYTES {
            return Err(SecretError::TooLong { field: field(), place: origin });
        }
        text::of(&bytes).map(Zeroizing::new).map_err(|_| SecretError::NotText { field: field(), place: origin })
    }
}

/// A variable's name, if it looks like one.
fn variable(name: &str) -> &str {
    let is_name = name.bytes().all(|byte| byte.is_ascii_uppercase() || byte.is_ascii_digit() || byte == b'_');
    if is_name { name } else { NOT_SHOWN }
}

/// The path of a password's file. A single word may be the password.
fn password_file(path: &Path) -> String {
    let is_path = path.components().count() > 1 || path.extension().is_some() || !is_missing(path);
    if is_path { shown(path) } else { NOT_SHOWN.to_owned() }
}

/// Warns in the log. Commands without a log print the warning to the terminal.
fn warn(message: &str) {
    if get_default(|log| log.is::<NoSubscriber>()) {
        system::eprintln!("warning: {message}");
    } else {
        tracing::warn!("{message}");
    }
}

/// Whether the file certainly does not exist. A directory without access hides its files.
fn is_missing(path: &Path) -> bool {
    cfg_select! {
        target_family = "wasm" => !system::exists(path),
        _ => matches!(path.try_exists(), Ok(false)),
    }
}

/// Decodes a bare key in hexadecimal.
pub(crate) fn decode_hex_key(field: &str, origin: &str, text: &str) -> Result<Secret, SecretError> {
    let not_a_key = |found| SecretError::NotAKey { field: field.to_owned(), place: origin.to_owned(), found };
    // `ditto-workflow` has always accepted quotation marks, which the `echo` of Windows keeps.
    #[cfg(target_family = "wasm")]
    let text = text.trim_matches(['"', '\'']).trim_start_matches("0X");
    let digits = text.trim_prefix("0x");
    match digits.len() {
        0 => return Err(not_a_key("is empty")),
        1..64 => return Err(not_a_key("is shorter")),
        64 => {}
        _ if digits.contains(['"', '\'', '=']) => {
            return Err(not_a_key("has quotation marks or a name around it: remove them"));
        }
        _ => return Err(not_a_key("is longer")),
    }
    let mut key = Zeroizing::new([0; 32]);
    // The decoder's error would quote the content.
    alloy::hex::decode_to_slice(digits, key.as_mut_slice()).map_err(|_quoting| not_a_key("holds something else"))?;
    Ok(Secret::wiped(key))
}

/// systemd gives a service's credentials a group bit (the mask of an access control list), in a directory that
/// nobody else can enter.
fn is_credential(path: &Path) -> bool {
    std::env::var_os("CREDENTIALS_DIRECTORY").is_some_and(|dir| !dir.is_empty() && path.starts_with(dir))
}

/// The credential that systemd passes to the service: `LoadCredential=keystore-password:…`.
pub const CREDENTIAL: &str = "keystore-password";

/// Shorter passwords can be guessed, however much work each guess costs.
pub(crate) const MIN_LENGTH: usize = 8;

/// Why there is no password.
#[derive(Debug, thiserror::Error)]
pub enum PasswordError {
    /// There is no file, credential or terminal, or the file is empty.
    #[error(
        "the password of {for_what} is needed: name a file that holds it ({how}), pass it as systemd's credential \
         `{CREDENTIAL}`, or run this in a terminal and type it"
    )]
    Nowhere {
        /// The key that the password is for.
        for_what: String,
        /// How to name a file with the password.
        how: String,
    },
    /// The file cannot be read.
    #[error(transparent)]
    File(#[from] SecretError),
    /// The terminal cannot be read.
    #[error("the password cannot be read from the terminal: {0}")]
    Terminal(std::io::Error),
    /// The two typed passwords differ.
    #[error("the two passwords are not the same")]
    Differ,
    /// Too short for a new keystore.
    #[error("the password has {0} characters; choose at least {MIN_LENGTH}")]
    Short(usize),
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use std::fs;

    use super::*;

    const KEY: &str = "00000000000000000000000000000000000000000000000000000000deadbeef";

    fn file(content: &str, mode: u32) -> (tempfile::TempDir, SecretSource) {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("key");
        fs::write(&path, content).unwrap();
        fs::set_permissions(&path, fs::Permissions::from_mode(mode)).unwrap();
        let source = SecretSource::file(path);
        (dir, source)
    }

    #[test]
    fn a_key_is_read_with_and_without_0x_and_newline() {
        for content in [KEY.to_owned(), format!("0x{KEY}\n"), format!("  {KEY}\r\n")] {
            let (_dir, source) = file(&content, 0o600);
            assert_eq!(source.load("keys.consensus").unwrap().expose()[28..], [0xde, 0xad, 0xbe, 0xef]);
        }
    }

    #[test]
    fn a_secret_prints_as_redacted() {
        let (_dir, source) = file(KEY, 0o400);
        let secret = source.load("keys.consensus").unwrap();
        assert_eq!(format!("{secret} {secret:?} {secret:#?}"), "[redacted] [redacted] [redacted]");
    }

    #[test]
    fn an_exposed_file_is_refused_with_the_fix_unless_allowed() {
        for mode in [0o644, 0o640, 0o604, 0o610] {
            let (_dir, mut source) = file(KEY, mode);
            let error = source.load("keys.consensus").unwrap_err().to_string();
            assert!(error.contains("chmod 600") && error.contains("`keys.consensus`"), "{error}");
            source.allow_exposed_file = true;
            source.load("keys.consensus").unwrap();
        }
    }

    #[test]
    fn errors_name_field_and_location_and_never_the_content() {
        for content in ["", "deadbeef", &KEY.replace('d', "Z"), &format!("{KEY}00"), "\u{fffd}ä", &"7".repeat(70_000)]
        {
            let (_dir, source) = file(content, 0o600);
            let error = source.load("keys.consensus").unwrap_err();
            for text in [error.to_string(), format!("{error:?}")] {
                assert!(text.contains("keys.consensus") && text.contains("/key"), "{text}");
                assert!(content.len() < 8 || !text.contains(&content[..8]), "{text}");
            }
        }
    }

    #[test]
    fn a_keystore_is_opened_with_the_password_of_its_file() {
        use crate::keystore::{Cost, Password, generate, seal};
        let secret = generate(KeyKind::Bls).unwrap();
        let json = seal(KeyKind::Bls, &secret, &Password::new("correct horse"), Cost::Light).unwrap();
        let (dir, mut source) = file(&json, 0o600);
        let password = dir.path().join("password");
        fs::write(&password, "correct horse\n").unwrap();
        fs::set_permissions(&password, fs::Permissions::from_mode(0o600)).unwrap();
        source.password_file = Some(password.clone());
        assert_eq!(source.load("keys.consensus").unwrap().expose(), secret.expose());
        source.load_key("keys.consensus", KeyKind::Bls).unwrap();
        let error = source.load_key("keys.signer", KeyKind::Ecdsa).unwrap_err().to_string();
        assert!(error.contains("`keys.signer`") && error.contains("BLS") && error.contains("exchanged"), "{error}");
        fs::write(&password, "wrong horse").unwrap();
        let error = source.load("keys.consensus").unwrap_err().to_string();
        assert!(error.contains("`keys.consensus`") && error.contains("password"), "{error}");
        assert!(!error.contains("horse"), "{error}");
        // As in the systemd units when there is no password.
        fs::write(&password, "\n").unwrap();
        let error = source.load("keys.consensus").unwrap_err().to_string();
        assert!(error.contains("password") && error.contains("`keys.consensus.password_file`"), "{error}");
    }

    #[test]
    fn a_password_file_with_outer_spaces_opens_keystores_made_with_or_without_them() {
        use crate::keystore::{Cost, Password, generate, seal};
        let (_password_dir, password) = file(" correct horse \r\n", 0o600);
        for kind in [KeyKind::Ecdsa, KeyKind::Bls] {
            for sealed_with in [" correct horse ", "correct horse"] {
                let secret = generate(kind).unwrap();
                let json = seal(kind, &secret, &Password::new(sealed_with), Cost::Light).unwrap();
                let (_dir, mut source) = file(&json, 0o600);
                source.password_file.clone_from(&password.file);
                assert_eq!(source.load("keys.signer").unwrap().expose(), secret.expose());
            }
        }
    }

    #[test]
    fn a_bare_key_of_another_curve_is_refused() {
        // Above the order of BLS12-381, below the one of secp256k1.
        let (_dir, source) = file(&format!("ee{}", "11".repeat(31)), 0o600);
        source.load_key("keys.signer", KeyKind::Ecdsa).unwrap();
        let error = source.load_key("keys.consensus", KeyKind::Bls).unwrap_err().to_string();
        assert!(error.contains("`keys.consensus`") && error.contains("order"), "{error}");
    }

    #[test]
    fn a_missing_source_is_named() {
        let error = SecretSource::default().load("keys.signer").unwrap_err().to_string();
        assert!(error.contains("`keys.signer.file`"), "{error}");
        let error = SecretSource::env("DITTO_TEST_SURELY_UNSET").load("keys.signer").unwrap_err().to_string();
        assert!(error.contains("DITTO_TEST_SURELY_UNSET") && error.contains("`keys.signer`"), "{error}");
        let error = SecretSource::file("/nonexistent/key").load("keys.signer").unwrap_err().to_string();
        assert!(error.contains("/nonexistent/key") && error.contains("`keys.signer`"), "{error}");
        let both = SecretSource::env_or_file("DITTO_TEST_SURELY_UNSET", "/nonexistent/key");
        let error = both.load("keys.signer").unwrap_err().to_string();
        assert!(error.contains("DITTO_TEST_SURELY_UNSET") && error.contains("no file /nonexistent/key"), "{error}");
        assert!(!both.is_there() && SecretSource::env("PATH").is_there());
    }

    #[test]
    fn an_unset_variable_falls_back_to_the_file_and_a_bad_one_does_not() {
        let (_dir, mut source) = file(KEY, 0o600);
        source.env = Some("DITTO_TEST_SURELY_UNSET".into());
        source.load("keys.signer").unwrap();
        // PATH is set and is not a key. Using the file instead would hide that.
        source.env = Some("PATH".into());
        let error = source.load("keys.signer").unwrap_err().to_string();
        assert!(error.contains("environment variable PATH"), "{error}");
        assert!(!error.contains("/bin"), "{error}");
    }

    #[test]
    fn a_name_that_may_be_the_secret_itself_is_not_shown() {
        let message = |source: SecretSource| source.load("keys.signer").unwrap_err().to_string();
        let password = "hunter2-my-password";
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(file.path(), r#"{"version":3,"crypto":{}}"#).unwrap();
        let source = SecretSource { password_file: Some(password.into()), ..SecretSource::file(file.path()) };
        for message in [message(source), message(SecretSource::env(password))] {
            assert!(
                message.contains("keys.signer") && message.contains(NOT_SHOWN) && !message.contains(password),
                "{message}"
            );
        }
        assert!(message(SecretSource::env("SIGNER_KEY_2")).contains("SIGNER_KEY_2"));
    }
}
