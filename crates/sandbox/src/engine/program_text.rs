//! Lets forks inherit the mapped pages of the program and its libraries.
//!
//! A fork copies the page table of a mapping only if the mapping has a private page. Otherwise every child maps the
//! program's text again, which costs about 4 µs for each range that it uses: a run that compiles its code uses a
//! hundred. So this writes the first byte of each mapping with its own value. The content and the protection of all
//! pages stay as they are.

use std::{fs::File, os::unix::fs::FileExt};

/// Call this when the process has used what its children will use. If the kernel refuses it, everything works as
/// before, but slower.
pub(super) fn share() {
    let maps = std::fs::read_to_string("/proc/self/maps").unwrap_or_default();
    let Ok(memory) = File::options().read(true).write(true).open("/proc/self/mem") else { return };
    for start in maps.lines().filter_map(start_of_text) {
        let mut byte = [0];
        if memory.read_exact_at(&mut byte, start).is_ok() {
            memory.write_all_at(&byte, start).ok();
        }
    }
}

/// The start of a mapping, if it is a file's and read-only.
fn start_of_text(line: &str) -> Option<u64> {
    // Address range, rights, offset, device, inode, path.
    let mut fields = line.split_whitespace();
    let (range, rights, inode) = (fields.next()?, fields.next()?, fields.nth(2)?);
    let text = rights.starts_with("r-") && rights.ends_with('p') && inode != "0";
    u64::from_str_radix(range.split('-').next()?, 16).ok().filter(|_| text)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    /// The kilobytes of private pages in the mapping of the program that contains this function.
    fn private() -> u64 {
        let here = private as *const () as u64;
        let all = std::fs::read_to_string("/proc/self/smaps").unwrap();
        let mut inside = false;
        for line in all.lines() {
            if let Some((from, to)) = line.split(' ').next().and_then(|range| range.split_once('-')) {
                let [from, to] = [from, to].map(|address| u64::from_str_radix(address, 16).unwrap());
                inside = (from..to).contains(&here);
            } else if let Some(size) = line.strip_prefix("Anonymous:").filter(|_| inside) {
                return size.trim().trim_end_matches(" kB").parse().unwrap();
            }
        }
        panic!("no mapping has this function");
    }

    #[test]
    fn one_page_of_the_text_becomes_private() {
        assert_eq!(private(), 0);
        share();
        assert_eq!(private(), 4);
    }

    #[test]
    fn only_read_only_file_mappings_are_selected() {
        let start =
            |rights: &str, inode: u32| start_of_text(&format!("1000-3000 {rights} 00000000 fe:00 {inode}   /x"));
        assert_eq!([start("r-xp", 7), start("r--p", 7)], [Some(0x1000); 2]);
        assert_eq!([start("rw-p", 7), start("r-xs", 7), start("r--p", 0), start("---p", 7)], [None; 4]);
    }
}
