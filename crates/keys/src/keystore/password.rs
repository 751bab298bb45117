//! Passwords from a file, from the service manager's credentials, or from the terminal. Never from the command
//! line, which everybody on the machine can read, and never from the environment, which every child process
//! inherits.

use std::fmt;
use std::path::{Path, PathBuf};

use icu_normalizer::ComposingNormalizerBorrowed;
#[cfg(not(target_family = "wasm"))]
use icu_normalizer::DecomposingNormalizerBorrowed;
use parking_lot::Mutex;
use zeroize::Zeroizing;

pub use crate::keystore::source::{CREDENTIAL, PasswordError};
use crate::keystore::source::{MIN_LENGTH, PASSWORD, decode_hex_key};
use crate::keystore::{KeyKind, SecretError, SecretSource, is_keystore, open};
use crate::secret::Secret;

/// A password.
#[derive(Clone)]
pub struct Password(Zeroizing<String>);

/// The password that last opened a keystore, from the terminal or the command line. Operators often use one password
/// for all keystores, so the command does not ask for it again.
static LAST_PASSWORD: Mutex<Option<Password>> = Mutex::new(None);

/// Where a password comes from.
#[derive(Clone, Debug, Default)]
pub struct PasswordSource {
    /// File with the password, readable only by its owner.
    pub file: Option<PathBuf>,
    /// The option that names that file, for errors.
    pub named: String,
}

impl Password {
    /// A known password.
    #[must_use]
    pub fn new(text: &str) -> Self {
        Self(Zeroizing::new(text.to_owned()))
    }

    pub(super) fn bytes(&self) -> &[u8] {
        self.0.as_bytes()
    }

    /// The other spellings with which a keystore may have been made: without outer white space, as programs that trim
    /// a password's file do, and in NFKC, as ethers does.
    pub(super) fn variants(&self) -> impl Iterator<Item = Self> {
        let composed = ComposingNormalizerBorrowed::new_nfkc().normalize(&self.0).into_owned();
        [Self::new(self.0.trim()), Self(Zeroizing::new(composed))].into_iter().filter(|other| *other.0 != *self.0)
    }

    /// Normalised by EIP-2335: compatibility decomposition (NFKD), without control codes (C0, C1, delete).
    #[cfg(not(target_family = "wasm"))]
    pub(super) fn normalised(&self) -> Zeroizing<Vec<u8>> {
        let normal = Zeroizing::new(DecomposingNormalizerBorrowed::new_nfkd().normalize(&self.0).into_owned());
        let kept: Zeroizing<String> = Zeroizing::new(normal.chars().filter(|c| !c.is_control()).collect());
        Zeroizing::new(kept.as_bytes().to_vec())
    }
}

impl fmt::Debug for Password {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("[redacted]")
    }
}

/// Remembers a password that opened a keystore, for the next keystore without one.
pub(crate) fn remember(password: &Password) {
    *LAST_PASSWORD.lock() = Some(password.clone());
}

/// The password that opened the last keystore.
pub(crate) fn remembered() -> Option<Password> {
    LAST_PASSWORD.lock().clone()
}

impl PasswordSource {
    /// Whether it names a file, or the service manager provides one. Then no other password is tried.
    #[must_use]
    pub fn is_given(&self) -> bool {
        self.file().is_some()
    }

    /// The password that opens `for_what`.
    ///
    /// # Errors
    /// When there is none.
    pub fn existing(&self, for_what: &str) -> Result<Password, PasswordError> {
        match self.file() {
            // The systemd units pass an empty credential if there is no password.
            Some(file) => match read(&file)? {
                password if password.0.is_empty() => Err(self.missing_error(for_what)),
                password => Ok(password),
            },
            None => self.ask(for_what, &format!("Password of {for_what}: ")),
        }
    }

    /// A password for a new keystore: typed twice, and long enough.
    ///
    /// # Errors
    /// When there is none, or it is unsuitable.
    pub fn chosen(&self, for_what: &str) -> Result<Password, PasswordError> {
        let password = match self.file() {
            Some(file) => read(&file)?,
            None => {
                let first = self.ask(for_what, &format!("New password for {for_what}: "))?;
                let second = self.ask(for_what, "Once more: ")?;
                if *first.0 != *second.0 {
                    return Err(PasswordError::Differ);
                }
                first
            }
        };
        let length = password.0.chars().count();
        if length < MIN_LENGTH {
            return Err(PasswordError::Short(length));
        }
        Ok(password)
    }

    fn file(&self) -> Option<PathBuf> {
        self.file.clone().or_else(|| {
            let directory = std::env::var_os("CREDENTIALS_DIRECTORY").filter(|directory| !directory.is_empty())?;
            Some(Path::new(&directory).join(CREDENTIAL)).filter(|path| path.is_file())
        })
    }

    fn ask(&self, for_what: &str, prompt: &str) -> Result<Password, PasswordError> {
        let typed = ditto_host::read_password(prompt).map_err(PasswordError::Terminal)?;
        let typed = typed.ok_or_else(|| self.missing_error(for_what))?;
        Ok(Password(Zeroizing::new(typed)))
    }

    fn missing_error(&self, for_what: &str) -> PasswordError {
        let how = if self.named.is_empty() { "`--password-file FILE`".to_owned() } else { self.named.clone() };
        PasswordError::Nowhere { for_what: for_what.to_owned(), how }
    }
}

/// Spaces are part of a password, as in geth and EIP-2335. Line endings after it are not.
fn read(file: &Path) -> Result<Password, PasswordError> {
    let (_origin, text) = SecretSource::file(file).read_untrimmed(PASSWORD)?;
    Ok(Password::new(text.trim_end_matches(['\r', '\n'])))
}

impl SecretSource {
    /// Returns the location of the secret, the curve that a keystore states, and the secret.
    pub(crate) fn open(&self, field: &str) -> Result<(String, Option<KeyKind>, Secret), SecretError> {
        let (origin, text) = self.read(field)?;
        if !is_keystore(&text) {
            return decode_hex_key(field, &origin, &text).map(|secret| (origin, None, secret));
        }
        let named = match field {
            // The usual flag names the password of the new keystore.
            "--from" => "`--from-password-file FILE`".to_owned(),
            flag if flag.starts_with("--") => "`--password-file FILE`".to_owned(),
            key => format!("`{key}.password_file`"),
        };
        let source = PasswordSource { file: self.password_file.clone(), named };
        let given = source.is_given();
        // If the last password does not fit, the user is asked for this one.
        if !given
            && let Some(password) = remembered()
            && let Ok((kind, secret)) = open(&text, &password)
        {
            return Ok((origin, Some(kind), secret));
        }
        let password = source
            .existing(&origin)
            .map_err(|cause| SecretError::Password { field: field.to_owned(), cause: Box::new(cause) })?;
        match open(&text, &password) {
            Ok((kind, secret)) => {
                // A password from a service's own file applies to that key only.
                if !given || field.starts_with("--") {
                    remember(&password);
                }
                Ok((origin, Some(kind), secret))
            }
            Err(cause) => Err(SecretError::Keystore { field: field.to_owned(), place: origin, cause }),
        }
    }
}
