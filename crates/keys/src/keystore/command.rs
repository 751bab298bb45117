//! `keys …`: manages keystores, the same in both binaries. Keys and passwords never appear on a command line: they
//! come from files or are typed in, and only `export` shows a key.

use std::fs::File;
use std::io::{IsTerminal, Read};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use alloy::hex;
use clap::{Args, Subcommand};
use ditto_host::exposed::shown;
use ditto_host::text;
use zeroize::Zeroizing;

use super::{
    Cost, FileError, KeyKind, KeystoreError, MAX_BYTES, PasswordError, PasswordSource, SecretError, SecretSource,
    SecretStorage, describe, generate, open, public_of, replace, seal, write_new,
};
use crate::secret::Secret;

/// Commands for keystores.
#[derive(Subcommand)]
pub enum KeystoreCommand {
    /// Create a keystore with a new key
    Generate(GenerateOptions),
    /// Put an existing key into a keystore. Asks for the key, or reads it from a file
    Import(ImportOptions),
    /// Print a keystore's private key, or write it to a file. Anyone with the key can act for you
    Export(ExportOptions),
    /// Change a keystore's password
    Password(PasswordOptions),
    /// Describe a keystore without its password
    Show {
        /// The keystores
        #[arg(required = true)]
        files: Vec<PathBuf>,
    },
}

#[derive(Args)]
pub struct GenerateOptions {
    /// File for the keystore
    file: PathBuf,
    /// Curve of the key
    #[arg(long, value_enum)]
    kind: KeyKind,
    #[command(flatten)]
    password: PasswordFlags,
    #[command(flatten)]
    cost: CostFlag,
}

#[derive(Args)]
pub struct ImportOptions {
    /// File for the keystore
    file: PathBuf,
    /// Curve of the key
    #[arg(long, value_enum)]
    kind: KeyKind,
    /// File with the key: 64 hexadecimal digits, mode 600. Default: ask for the key
    #[arg(long, value_name = "FILE")]
    from: Option<PathBuf>,
    /// File with the password, if the file with the key is a keystore. Default: ask for it
    #[arg(long, value_name = "FILE", requires = "from")]
    from_password_file: Option<PathBuf>,
    #[command(flatten)]
    password: PasswordFlags,
    #[command(flatten)]
    cost: CostFlag,
}

#[derive(Args)]
pub struct ExportOptions {
    /// The keystore
    file: PathBuf,
    /// Write the key to this file, mode 600, instead of printing it
    #[arg(long, value_name = "FILE")]
    out: Option<PathBuf>,
    #[command(flatten)]
    password: PasswordFlags,
}

#[derive(Args)]
pub struct PasswordOptions {
    /// The keystore
    file: PathBuf,
    #[command(flatten)]
    password: PasswordFlags,
    /// File with the new password. Default: ask for it
    #[arg(long, value_name = "FILE")]
    new_password_file: Option<PathBuf>,
    #[command(flatten)]
    cost: CostFlag,
}

#[derive(Args)]
pub struct PasswordFlags {
    /// File with the password, mode 600. Default: systemd's credential `keystore-password`, or ask for it
    #[arg(long, value_name = "FILE")]
    pub password_file: Option<PathBuf>,
}

/// The work that each guess of the password costs.
#[derive(Args)]
pub struct CostFlag {
    /// Encrypt with less work and memory (scrypt with N = 2^12 instead of 2^18), for small machines. Guessing the
    /// password becomes a few dozen times faster
    #[arg(long)]
    pub light: bool,
}

/// Why a command failed, without any key or password.
#[derive(Debug, thiserror::Error)]
pub enum CommandError {
    /// The keystore cannot be read.
    #[error("cannot read {}: {cause}", shown(path))]
    Read { path: PathBuf, cause: std::io::Error },
    /// The keystore is invalid or cannot be opened.
    #[error("{}: {cause}", shown(path))]
    Keystore { path: PathBuf, cause: KeystoreError },
    /// There is no terminal for typing the key.
    #[error("name the file that holds the key with `--from FILE`, or run this in a terminal and type it")]
    Nobody,
    /// The terminal cannot be read.
    #[error("the key cannot be read from the terminal: {0}")]
    Terminal(std::io::Error),
    /// The typed text is not a key.
    #[error("that is not 64 hexadecimal digits")]
    NotHexadecimal,
    /// The system provides no random numbers.
    #[error("the system provides no random numbers: {0}")]
    Random(rand::rngs::SysError),
    /// The key is invalid for this curve.
    #[error(transparent)]
    Key(#[from] KeystoreError),
    /// The key's file cannot be used.
    #[error(transparent)]
    Secret(#[from] SecretError),
    /// There is no usable password.
    #[error(transparent)]
    Password(#[from] PasswordError),
    /// The file cannot be written.
    #[error(transparent)]
    File(#[from] FileError),
}

impl PasswordFlags {
    /// Where to look for the password.
    #[must_use]
    pub fn source(&self) -> PasswordSource {
        PasswordSource { file: self.password_file.clone(), named: "`--password-file FILE`".into() }
    }
}

impl CostFlag {
    /// The work that each guess costs.
    #[must_use]
    pub fn cost(&self) -> Cost {
        if self.light { Cost::Light } else { Cost::Standard }
    }
}

/// Runs the command.
///
/// # Errors
/// When an input is missing or invalid.
pub fn act(command: &KeystoreCommand) -> Result<(), CommandError> {
    match command {
        KeystoreCommand::Generate(options) => {
            require_absent(&options.file)?;
            let secret = generate(options.kind).map_err(CommandError::Random)?;
            write_keystore(&options.file, options.kind, &secret, &options.password, &options.cost)
        }
        KeystoreCommand::Import(options) => import(options),
        KeystoreCommand::Export(options) => export(options),
        KeystoreCommand::Password(options) => change_password(options),
        KeystoreCommand::Show { files } => {
            for file in files {
                show(file)?;
            }
            Ok(())
        }
    }
}

/// Refuses an existing file. Call it before asking for a key or a password.
fn require_absent(file: &Path) -> Result<(), FileError> {
    if file.exists() { Err(FileError::Exists(file.to_owned())) } else { Ok(()) }
}

/// Writes a keystore with a key.
fn write_keystore(
    file: &Path,
    kind: KeyKind,
    secret: &Secret,
    password: &PasswordFlags,
    cost: &CostFlag,
) -> Result<(), CommandError> {
    let public = public_of(kind, secret)?;
    let password = password.source().chosen(&file.display().to_string())?;
    write_new(file, seal(kind, secret, &password, cost.cost())?.as_bytes())?;
    println!("{kind} key {public}\nis in {}", shown(file));
    Ok(())
}

fn import(options: &ImportOptions) -> Result<(), CommandError> {
    require_absent(&options.file)?;
    let kind = options.kind;
    let source = |from| SecretSource { password_file: options.from_password_file.clone(), ..SecretSource::file(from) };
    let secret = match &options.from {
        Some(from) => source(from).load_key("--from", kind)?,
        None => prompt_for_key()?,
    };
    write_keystore(&options.file, kind, &secret, &options.password, &options.cost)?;
    if let Some(from) = &options.from {
        let what = if source(from).kept() == Some(SecretStorage::Keystore) { "The key" } else { "The unencrypted key" };
        println!("{what} is still in {}: remove it when you have tried the keystore.", shown(from));
    }
    Ok(())
}

fn prompt_for_key() -> Result<Secret, CommandError> {
    if !std::io::stdin().is_terminal() {
        return Err(CommandError::Nobody);
    }
    let typed = rpassword::prompt_password("Private key (64 hexadecimal digits, not shown): ");
    let typed = Zeroizing::new(typed.map_err(CommandError::Terminal)?);
    let digits = typed.trim();
    let mut bytes = Zeroizing::new([0; 32]);
    // The decoder's error would quote the typed text.
    hex::decode_to_slice(digits.trim_prefix("0x"), bytes.as_mut_slice())
        .map_err(|_quoting| CommandError::NotHexadecimal)?;
    Ok(Secret::new(*bytes))
}

fn export(options: &ExportOptions) -> Result<(), CommandError> {
    let (kind, secret) = unlock(&options.file, &options.password)?;
    let text = Zeroizing::new(hex::encode(secret.expose()));
    match &options.out {
        Some(out) => {
            write_new(out, text.as_bytes())?;
            println!("the {kind} key of {} is in {}, unencrypted", public_of(kind, &secret)?, shown(out));
        }
        None => {
            eprintln!("The private key of {}: anyone who sees it can act for you.", public_of(kind, &secret)?);
            println!("{}", *text);
        }
    }
    Ok(())
}

fn change_password(options: &PasswordOptions) -> Result<(), CommandError> {
    let (kind, secret) = unlock(&options.file, &options.password)?;
    let shown = options.file.display().to_string();
    let new = PasswordSource { file: options.new_password_file.clone(), named: "`--new-password-file FILE`".into() };
    let sealed = seal(kind, &secret, &new.chosen(&shown)?, options.cost.cost())?;
    // Checks the written file now, rather than when it is needed.
    describe(&sealed)?;
    replace(&options.file, sealed.as_bytes())?;
    println!("{shown} has a new password");
    Ok(())
}

fn show(file: &Path) -> Result<(), CommandError> {
    let described = describe(&read(file)?).map_err(|cause| CommandError::Keystore { path: file.to_owned(), cause })?;
    let public = described.public.as_deref().unwrap_or("the file does not say which");
    println!("{}\n  {} key {public}", shown(file), described.kind);
    let mode = std::fs::metadata(file).map(|file| file.permissions().mode() & 0o777);
    if mode.is_ok_and(|mode| mode & 0o077 != 0) {
        println!("  others may read it: chmod 600 {}", shown(file));
    }
    Ok(())
}

fn unlock(file: &Path, password: &PasswordFlags) -> Result<(KeyKind, Secret), CommandError> {
    let json = read(file)?;
    let password = password.source().existing(&file.display().to_string())?;
    open(&json, &password).map_err(|cause| CommandError::Keystore { path: file.to_owned(), cause })
}

fn read(path: &Path) -> Result<String, CommandError> {
    let text = File::open(path).and_then(|file| text::read_from(file.take(MAX_BYTES as u64 + 1)));
    text.map_err(|cause| CommandError::Read { path: path.to_owned(), cause })
}
