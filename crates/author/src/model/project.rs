//! A workflow's directory: the manifest, and the code or the steps that it names.

use std::ops::Range;
use std::path::{Path, PathBuf};

use alloy::primitives::{Address, B256, keccak256};
use anyhow::{Context, bail, ensure};
use ditto_config::ConfigError;
use ditto_host::text;

use crate::model::bundle::{Bundle, Piece, bundle, check_nesting, libraries};
pub(crate) use crate::model::declared::{Declared, declared};
use crate::model::excerpt::excerpt;
use crate::model::manifest::{Manifest, ManifestError};
use crate::model::payments::expansion;
use crate::model::{funding, schedule, urgency};
use crate::system::{self, PROGRAM};

/// File name of the manifest in a workflow's directory.
pub(crate) const MANIFEST: &str = "workflow.toml";

/// A workflow on its author's disk.
#[derive(Clone, Debug)]
pub(crate) struct Project {
    pub dir: PathBuf,
    /// Path of the manifest.
    pub manifest_path: PathBuf,
    pub manifest: Manifest,
    /// Path of the code.
    pub code_path: PathBuf,
    /// The TypeScript, joined with all local files that it imports; empty for declared steps.
    pub code: String,
    /// The unchanged content of the file, if it differs from what is published: because of Windows line ends or a
    /// byte order mark.
    pub as_written: Option<String>,
    /// The files in the code, if there are several.
    pub pieces: Vec<Piece>,
    /// Why the imported files cannot be joined. Then the code is only the first file.
    pub unjoined: Option<String>,
    /// The calls that the manifest declares instead of TypeScript.
    pub declared: Option<Declared>,
}

impl Project {
    /// Opens the workflow in a directory, or the one with this manifest or script.
    ///
    /// # Errors
    /// Describes the problem and its fix.
    pub(crate) fn open(path: &Path, overrides: &[(String, String)]) -> anyhow::Result<Self> {
        let is_script = path.extension().is_some_and(|ending| ending == "ts" || ending == "js");
        let script = if is_script { path.file_name() } else { None };
        let manifest_path = match script {
            Some(_) => path.with_file_name(MANIFEST),
            None if system::is_dir(path) => path.join(MANIFEST),
            None => path.to_owned(),
        };
        if !system::is_file(&manifest_path) {
            bail!(
                "there is no {}: go to a workflow's directory, name one, or make one with `{PROGRAM} new`",
                manifest_path.display()
            );
        }
        let mut manifest = match Manifest::load(&manifest_path, overrides) {
            Ok(loaded) => loaded.value,
            Err(error) => bail!("{}", with_advice(&error)),
        };
        if let Some(script) = script {
            manifest.code = Some(script.into());
        }
        let dir = manifest_path.parent().filter(|dir| !dir.as_os_str().is_empty()).unwrap_or(Path::new("."));
        let generated = expansion::expand(&mut manifest, dir, MAX_UPLOAD)?;
        let declared = complete(&mut manifest).with_context(|| manifest_path.display().to_string())?;
        let dir = dir.to_owned();
        if manifest.follow.is_some() && (declared.is_some() || manifest.code.is_some()) {
            bail!("`follow`: the code is the curator's, so remove `code` and [[steps]], or this table");
        }
        if generated.is_some() || declared.is_some() || manifest.follow.is_some() {
            let code_path = if generated.is_some() { dir.join(expansion::SCRIPT) } else { manifest_path.clone() };
            let code = generated.unwrap_or_default();
            let pieces = Vec::new();
            return Ok(Self {
                dir,
                manifest_path,
                manifest,
                code_path,
                code,
                as_written: None,
                pieces,
                unjoined: None,
                declared,
            });
        }
        let code_path = dir.join(manifest.code());
        let bytes = read(&code_path, MAX_SOURCE)?;
        let written = decode(&code_path, &bytes)?;
        let (Bundle { code, pieces }, unjoined) = match bundle_script(&code_path, &written) {
            Ok(bundle) => (bundle, None),
            Err(error) => (Bundle { code: plain(&written), pieces: Vec::new() }, Some(format!("{error:#}"))),
        };
        ensure!(
            code.len() as u64 <= MAX_SOURCE,
            "{} has {} bytes with its imports, and the registry takes {MAX_CODE}; import fewer names",
            code_path.display(),
            code.len()
        );
        // Only a file in UTF-8 can have been published as it is.
        let as_written = String::from_utf8(bytes).ok().filter(|file| pieces.is_empty() && *file != code);
        Ok(Self { dir, manifest_path, manifest, code_path, code, as_written, pieces, unjoined, declared })
    }

    /// Makes it act for another account, which its steps may name.
    pub(crate) fn set_account(&mut self, account: Address) -> Result<(), ManifestError> {
        self.manifest.account = Some(account);
        if !self.manifest.steps.is_empty() {
            self.declared = declared(&self.manifest)?;
        }
        Ok(())
    }

    /// Rejects a workflow that follows a curator. For commands that only concern an author's own code.
    ///
    /// # Errors
    /// Explains where its code is.
    pub(crate) fn has_own_code(&self) -> anyhow::Result<()> {
        let Some(follow) = &self.manifest.follow else { return Ok(()) };
        bail!(
            "its code is the curator's, on the chain: `{PROGRAM} curated {}/{}` shows it, and `workflow run` tries it",
            follow.curator,
            follow.name
        )
    }

    /// Whether a line of the code is from an npm library.
    pub(crate) fn is_library(&self, line: u32) -> bool {
        let piece = self.pieces.iter().rfind(|piece| piece.first_line <= line);
        piece.is_some_and(|piece| piece.path == Path::new(libraries::PIECE))
    }

    /// File and line of a line of the code, such as `workflow.ts:12`.
    #[must_use]
    pub(crate) fn place(&self, line: u32) -> String {
        match self.pieces.iter().rfind(|piece| piece.first_line <= line) {
            Some(piece) => {
                let name = piece.path.file_name().unwrap_or_default().to_string_lossy();
                format!("{name}:{}", line - piece.first_line + 1)
            }
            None => format!("{}:{line}", self.code_name()),
        }
    }

    /// A line of the code as its author wrote it, in whichever file.
    #[must_use]
    pub(crate) fn excerpt(&self, line: u32, columns: Option<Range<usize>>) -> String {
        let Some(at) = self.pieces.iter().rposition(|piece| piece.first_line <= line) else {
            return excerpt(&self.code_name(), &self.code, line, columns);
        };
        let piece = &self.pieces[at];
        // The next file begins with a line that names it.
        let end = self.pieces.get(at + 1).map_or(u32::MAX, |next| next.first_line - 1);
        let lines = (1_u32..).zip(self.code.lines()).filter(|(line, _)| (piece.first_line..end).contains(line));
        let text: Vec<&str> = lines.map(|(_, text)| text).collect();
        let name = piece.path.file_name().unwrap_or_default().to_string_lossy().into_owned();
        excerpt(&name, &text.join("\n"), line - piece.first_line + 1, columns)
    }

    /// The TypeScript as written, or the declared calls in their published form.
    #[must_use]
    pub(crate) fn code_bytes(&self) -> &[u8] {
        self.declared.as_ref().map_or(self.code.as_bytes(), |declared| &declared.code)
    }

    /// keccak256 of [`Self::code_bytes`].
    #[must_use]
    pub(crate) fn code_hash(&self) -> B256 {
        keccak256(self.code_bytes())
    }

    /// The code's path as its author would write it.
    #[must_use]
    pub(crate) fn code_name(&self) -> String {
        let path = self.code_path.strip_prefix("./").unwrap_or(&self.code_path);
        path.display().to_string()
    }
}

/// Expands a manifest's schedules and its grant, and returns its declared calls.
pub(crate) fn complete(manifest: &mut Manifest) -> Result<Option<Declared>, ManifestError> {
    urgency::options(manifest)?;
    manifest.triggers = schedule::as_crontab(std::mem::take(&mut manifest.triggers));
    let written = declared(manifest)?;
    funding::add_grant(manifest, written.as_ref().map(|written| &written.calls[..]))?;
    if manifest.grant.is_some() { declared(manifest) } else { Ok(written) }
}

/// A script with the files and libraries that it imports.
fn bundle_script(path: &Path, written: &str) -> anyhow::Result<Bundle> {
    bundle(path, plain(written), &|path: &Path| read_text(path).map(|text| plain(&text)))
}

/// The source that a workflow with this script publishes.
pub(crate) fn source_of(path: &Path) -> anyhow::Result<Bundle> {
    ensure!(system::is_file(path), "there is no file {}", path.display());
    let bundle = bundle_script(path, &decode(path, &read(path, MAX_SOURCE)?)?)?;
    check_nesting(path, &bundle.code)?;
    Ok(bundle)
}

/// Removes Windows line endings and a byte order mark, which change a script's hash but not its meaning.
pub(crate) fn plain(text: &str) -> String {
    text.trim_prefix('\u{feff}').replace("\r\n", "\n")
}

/// Adds advice to an error in the manifest, for the most common mistakes.
fn with_advice(error: &ConfigError) -> String {
    /// Top-level keys, which must precede the first table in TOML.
    const TOP: [&str; 20] = [
        "state",
        "count",
        "interval",
        "valid_after",
        "valid_until",
        "overlap",
        "any_event",
        "finality_seconds",
        "confirmation_seconds",
        "late_hours",
        "on_failure",
        "attempts",
        "tip",
        "spare_call_gas",
        "after_reverts",
        "drain_events",
        "earlier",
        "account",
        "publish",
        "code",
    ];
    const LISTS: [&str; 3] = ["triggers", "policy.allow", "steps"];
    match error {
        ConfigError::UnknownKey { key, .. } => match key.rsplit_once('.') {
            Some((_, name)) if TOP.contains(&name) => format!(
                "{error}\n`{name}` belongs at the top of the file, before the first [table]: in TOML what follows a table's name \
                 belongs to it"
            ),
            None if key == "time_zone" || key == "timezone" => {
                format!("{error}\nWrite `time_zone` in the [[triggers]] table, next to `cron`")
            }
            _ => error.to_string(),
        },
        ConfigError::Wrong { key, .. } if LISTS.contains(&key.as_str()) => {
            format!("{error}\nWrite [[{key}]], with two brackets: there may be several")
        }
        _ => error.to_string(),
    }
}

fn read_text(path: &Path) -> anyhow::Result<String> {
    decode(path, &read(path, system::MAX_FILE_BYTES)?)
}

fn decode(path: &Path, bytes: &[u8]) -> anyhow::Result<String> {
    text::of(bytes).with_context(|| format!("cannot read {}", path.display()))
}

fn read(path: &Path, limit: u64) -> anyhow::Result<Vec<u8>> {
    system::entry(path).with_context(|| format!("cannot read {} (`code` in {MANIFEST} names it)", path.display()))?;
    system::read_limited(path, limit).with_context(|| format!("cannot read {}", path.display()))
}

/// The registry's limit on code, in bytes.
pub(crate) const MAX_CODE: usize = 128 * 1024;
/// The largest script that is compiled. It exceeds [`MAX_CODE`], because compiling removes comments and types.
const MAX_SOURCE: u64 = 512 * 1024;
/// The code that one transaction can store within its gas cap (EIP-7825).
pub(crate) const MAX_UPLOAD: usize = 70 * 1024;

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;
    use crate::fixtures::GOOD;

    #[test]
    fn a_file_from_windows_has_the_same_hash() {
        let directory = tempfile::tempdir().unwrap();
        let manifest = directory.path().join(MANIFEST);
        let script = directory.path().join("workflow.ts");
        std::fs::write(manifest, GOOD).unwrap();
        let text = "export default {\n  run() {},\n};\n";
        std::fs::write(&script, text).unwrap();
        let plain = Project::open(directory.path(), &[]).unwrap();
        assert_eq!((plain.code.as_str(), &plain.as_written), (text, &None));
        let windows = format!("\u{feff}{}", text.replace('\n', "\r\n"));
        std::fs::write(&script, &windows).unwrap();
        let opened = Project::open(&script, &[]).unwrap();
        assert_eq!((opened.code_hash(), opened.as_written), (plain.code_hash(), Some(windows.clone())));
        let wide: Vec<u8> = windows.encode_utf16().flat_map(u16::to_le_bytes).collect();
        std::fs::write(&script, wide).unwrap();
        assert_eq!(Project::open(&script, &[]).unwrap().code_hash(), plain.code_hash());
        std::fs::write(&script, b"// Z\xfcrich").unwrap();
        let refused = format!("{:#}", Project::open(&script, &[]).unwrap_err());
        assert!(refused.contains("workflow.ts") && refused.contains("save it as"), "{refused}");
    }

    #[test]
    fn a_line_is_shown_in_its_own_file() {
        let directory = tempfile::tempdir().unwrap();
        let write = |name: &str, text: &str| std::fs::write(directory.path().join(name), text).unwrap();
        write(MANIFEST, GOOD);
        write("workflow.ts", "import { a } from './lib';\n\nexport default { run: () => a };\n");
        write("lib.ts", "// One.\nexport const a = 1;\n");
        let project = Project::open(directory.path(), &[]).unwrap();
        let at = |text: &str| 1 + project.code.lines().position(|line| line.contains(text)).unwrap() as u32;
        assert!(project.excerpt(at("const a"), None).contains("lib.ts:2"), "{}", project.excerpt(at("const a"), None));
        let shown = project.excerpt(at("export default"), None);
        assert!(shown.contains("workflow.ts:3") && !shown.contains("const a"), "{shown}");
    }

    #[test]
    fn oversized_manifests_and_scripts_are_refused() {
        let directory = tempfile::tempdir().unwrap();
        let refusal_with = |name: &str, content: &str| {
            std::fs::write(directory.path().join(name), content).unwrap();
            format!("{:#}", Project::open(directory.path(), &[]).unwrap_err())
        };
        let manifest = refusal_with(MANIFEST, &"\n".repeat(5 << 20));
        assert!(manifest.contains("larger than the limit of 4 MiB"), "{manifest}");
        std::fs::write(directory.path().join(MANIFEST), GOOD).unwrap();
        let script = refusal_with("workflow.ts", &"\n".repeat(600_000));
        assert!(script.contains("larger than the limit of 512 KiB"), "{script}");
        std::fs::write(directory.path().join("large.ts"), format!("export const a = '{}';", "a".repeat(600_000)))
            .unwrap();
        let joined = refusal_with("workflow.ts", "import { a } from './large.ts';\nexport default { run: () => a };");
        assert!(joined.contains("bytes with its imports"), "{joined}");
    }

    #[test]
    fn misplaced_keys_get_advice() {
        let directory = tempfile::tempdir().unwrap();
        let result_of = |from: &str, to: &str| {
            assert!(GOOD.contains(from));
            std::fs::write(directory.path().join(MANIFEST), GOOD.replace(from, to)).unwrap();
            Project::open(directory.path(), &[]).unwrap_err().to_string()
        };
        let interval = result_of("cron = \"0 * * * *\"", "cron = \"0 * * * *\"\ninterval = 60");
        assert!(interval.contains("`interval` belongs at the top"), "{interval}");
        let brackets = result_of("[[triggers]]", "[triggers]");
        assert!(brackets.contains("[[triggers]], with two brackets"), "{brackets}");
        let zone = result_of("target_chain", "time_zone = \"UTC\"\ntarget_chain");
        assert!(zone.ends_with("next to `cron`"), "{zone}");
    }
}
