//! Passwords from a file, from the service manager's credentials, or from the terminal. Never from the command
//! line, which everybody on the machine can read, and never from the environment, which every child process
//! inherits.

use std::fmt;
use std::io::IsTerminal;
use std::path::{Path, PathBuf};

use icu_normalizer::DecomposingNormalizerBorrowed;
use parking_lot::Mutex;
use zeroize::Zeroizing;

use super::source::PASSWORD;
use super::{SecretError, SecretSource};

/// The credential that systemd passes to the service: `LoadCredential=keystore-password:…`.
pub const CREDENTIAL: &str = "keystore-password";
/// Shorter passwords can be guessed, however much work each guess costs.
const MIN_LENGTH: usize = 8;

/// A password.
#[derive(Clone)]
pub struct Password(Zeroizing<String>);

/// The password that last opened a keystore, from the terminal or the command line. Operators often use one password
/// for all keystores, so the command does not ask for it again.
static OPENED: Mutex<Option<Password>> = Mutex::new(None);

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

    /// Normalised by EIP-2335: compatibility decomposition (NFKD), without control codes (C0, C1, delete).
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
    *OPENED.lock() = Some(password.clone());
}

/// The password that opened the last keystore.
pub(crate) fn remembered() -> Option<Password> {
    OPENED.lock().clone()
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
                password if password.0.is_empty() => Err(self.nowhere(for_what)),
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
        match password.0.chars().count() {
            length if length < MIN_LENGTH => Err(PasswordError::Short(length)),
            _ => Ok(password),
        }
    }

    fn file(&self) -> Option<PathBuf> {
        self.file.clone().or_else(|| {
            let directory = std::env::var_os("CREDENTIALS_DIRECTORY").filter(|directory| !directory.is_empty())?;
            Some(Path::new(&directory).join(CREDENTIAL)).filter(|path| path.is_file())
        })
    }

    fn ask(&self, for_what: &str, prompt: &str) -> Result<Password, PasswordError> {
        if !std::io::stdin().is_terminal() {
            return Err(self.nowhere(for_what));
        }
        let typed = rpassword::prompt_password(prompt).map_err(PasswordError::Terminal)?;
        Ok(Password(Zeroizing::new(typed)))
    }

    fn nowhere(&self, for_what: &str) -> PasswordError {
        let how = if self.named.is_empty() { "`--password-file FILE`".to_owned() } else { self.named.clone() };
        PasswordError::Nowhere { for_what: for_what.to_owned(), how }
    }
}

fn read(file: &Path) -> Result<Password, PasswordError> {
    Ok(Password(SecretSource::file(file).load_text(PASSWORD)?))
}
