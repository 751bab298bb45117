//! Runs the real binary in a temporary home directory.

use std::assert_matches;
use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::process::{Command, Output, Stdio};

use tempfile::TempDir;

pub struct Home(TempDir);

impl Home {
    pub fn new() -> Self {
        Self(tempfile::tempdir().unwrap())
    }

    pub fn write(&self, name: &str, content: impl ToString) {
        let path = self.0.path().join(name);
        fs::write(&path, content.to_string()).unwrap();
        fs::set_permissions(path, fs::Permissions::from_mode(0o600)).unwrap();
    }

    pub fn command(&self, arguments: &str) -> Command {
        let mut command = Command::new(env!("CARGO_BIN_EXE_ditto-othentic"));
        command.args(arguments.split_whitespace()).current_dir(&self.0).env_clear().env("HOME", self.0.path());
        command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
        command
    }

    /// The standard output of a command that must succeed.
    #[track_caller]
    pub fn succeeds(&self, arguments: &str) -> String {
        let output = self.command(arguments).output().unwrap();
        assert!(output.status.success(), "{arguments}: {}", printed(&output));
        String::from_utf8(output.stdout).unwrap()
    }

    /// All output of a command that must fail with this message.
    #[track_caller]
    pub fn fails(&self, arguments: &str, message: &str) -> String {
        let output = self.command(arguments).output().unwrap();
        let printed = printed(&output);
        assert_matches!(output.status.code(), Some(1 | 2), "{arguments}: {printed}");
        assert_contains(&printed, message);
        printed
    }
}

pub fn printed(output: &Output) -> String {
    format!("{}{}", String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr))
}

#[track_caller]
pub fn assert_contains(text: &str, part: &str) {
    assert!(text.contains(part), "{part:?} is missing from:\n{text}");
}
