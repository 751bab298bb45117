//! Files that root creates belong to the owner of their directory.
//!
//! Services run as their own user, and their commands are often run as root. Files that such a command creates in the
//! service's directory would otherwise belong to root, and the service could not open it.

use std::fs::{self, File, OpenOptions};
use std::io::{self, ErrorKind};
use std::os::unix::fs::{DirBuilderExt, MetadataExt, OpenOptionsExt, fchown};
use std::path::Path;

use rustix::fs::OFlags;
use rustix::process::geteuid;

/// Creates a file that must not exist. `options` allow writing.
///
/// # Errors
/// When it exists, or cannot be created.
pub fn create(options: &OpenOptions, path: &Path) -> io::Result<File> {
    let file = options.clone().create_new(true).open(path)?;
    give_to_directory_owner(&file, path);
    Ok(file)
}

/// Opens a file for writing, and creates it if there is none.
///
/// # Errors
/// When it can be neither opened nor created.
pub fn open_or_create(options: &OpenOptions, path: &Path) -> io::Result<File> {
    match create(options, path) {
        Err(error) if error.kind() == ErrorKind::AlreadyExists => options.open(path),
        done => done,
    }
}

/// Creates a directory and its missing parents, with this mode less the umask.
///
/// # Errors
/// When one of them cannot be created.
pub fn create_dir_all(path: &Path, mode: u32) -> io::Result<()> {
    let missing: Vec<&Path> =
        path.ancestors().take_while(|above| !above.as_os_str().is_empty() && !above.exists()).collect();
    fs::DirBuilder::new().recursive(true).mode(mode).create(path)?;
    for made in missing.into_iter().rev() {
        let flags = OFlags::DIRECTORY | OFlags::NOFOLLOW;
        if let Ok(directory) = OpenOptions::new().read(true).custom_flags(flags.bits().cast_signed()).open(made) {
            give_to_directory_owner(&directory, made);
        }
    }
    Ok(())
}

/// Gives a new file to the owner and the group of its directory, if this process is root.
fn give_to_directory_owner(file: &File, path: &Path) {
    if !geteuid().is_root() {
        return;
    }
    let given = fs::metadata(directory_of(path)).and_then(|directory| {
        // Root's own directories need no change.
        let foreign = directory.uid() != 0 || directory.gid() != 0;
        if foreign { fchown(file, Some(directory.uid()), Some(directory.gid())) } else { Ok(()) }
    });
    if let Err(error) = given {
        // In a container, root may not have this permission. Then the service there is root, too.
        tracing::debug!(path = %path.display(), %error, "cannot give a new file to the owner of its directory");
    }
}

/// Advice for a file that cannot be opened because it belongs to another user; empty for other errors.
#[must_use]
pub fn remedy(path: &Path, error: &io::Error) -> String {
    let owner = |path: &Path| fs::metadata(path).map(|found| found.uid());
    if error.kind() != ErrorKind::PermissionDenied {
        return String::new();
    }
    match (owner(path), owner(directory_of(path))) {
        (Ok(file), Ok(directory)) if file != directory => {
            format!(
                ". It belongs to user {file}, and its directory to user {directory}: as root, run {}",
                chown(directory_of(path))
            )
        }
        _ => ". Run this as the service's user; with the packages, `ditto-operator-as-service …`".to_owned(),
    }
}

/// The command that gives everything in a directory to the directory's owner.
#[must_use]
pub fn chown(directory: &Path) -> String {
    let directory = directory.display();
    format!("`chown -R --reference={directory} {directory}`")
}

/// The directory that contains a file.
#[must_use]
pub fn directory_of(path: &Path) -> &Path {
    path.parent().filter(|parent| !parent.as_os_str().is_empty()).unwrap_or(Path::new("."))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use std::os::unix::fs::chown;

    use super::*;

    fn owner(path: &Path) -> (u32, u32) {
        let found = fs::metadata(path).unwrap();
        (found.uid(), found.gid())
    }

    #[test]
    fn files_created_by_root_belong_to_the_owner_of_their_directory() {
        if !geteuid().is_root() {
            return;
        }
        let directory = tempfile::tempdir().unwrap();
        let state = directory.path().join("state");
        create_dir_all(&state, 0o700).unwrap();
        assert_eq!(owner(&state), (0, 0), "the parent is root's");
        let mut options = OpenOptions::new();
        options.write(true).mode(0o600);
        create(&options, &state.join("mine")).unwrap();
        chown(&state, Some(997), Some(996)).unwrap();
        create(&options, &state.join("new")).unwrap();
        open_or_create(&options, &state.join("also-new")).unwrap();
        open_or_create(&options, &state.join("mine")).unwrap();
        create_dir_all(&state.join("a/b"), 0o700).unwrap();
        let owners = ["new", "also-new", "a", "a/b", "mine"].map(|name| owner(&state.join(name)));
        let service = (997, 996);
        assert_eq!(owners, [service, service, service, service, (0, 0)], "an existing file stays whose it was");
        assert!(create(&options, &state.join("new")).is_err());
    }

    #[test]
    fn a_file_of_another_user_comes_with_the_command_that_gives_it_back() {
        if !geteuid().is_root() {
            return;
        }
        let directory = tempfile::tempdir().unwrap();
        let file = directory.path().join("journal.redb");
        fs::write(&file, "").unwrap();
        let refused = io::Error::from(ErrorKind::PermissionDenied);
        assert!(remedy(&file, &refused).contains("as-service"));
        chown(directory.path(), Some(997), None).unwrap();
        assert!(remedy(&file, &refused).contains("chown -R --reference="), "{}", remedy(&file, &refused));
        assert_eq!(remedy(&file, &io::Error::from(ErrorKind::StorageFull)), "");
    }
}
