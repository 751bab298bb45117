//! Lets forks inherit the mapped pages of the program and its libraries.
//!
//! A fork copies the page table of a mapping only if the mapping has a private page. Otherwise every child maps the
//! program's text again, which costs about 4 µs for each range that it uses: a run that compiles its code uses a
//! hundred. So this writes the first byte of each mapping with its own value. The content and the protection of all
//! pages stay as they are.

use std::{fs::File, ops::Range, os::unix::fs::FileExt};

/// Resident kilobytes below which a mapping is not inherited: runs hardly use it, and each such mapping slows a fork.
const LEAST_SHARED: u64 = 256;

/// A read-only mapping of a file, without private pages.
#[derive(Debug, PartialEq, Eq)]
struct Text {
    range: Range<u64>,
    resident_kilobytes: u64,
}

/// Call this when the process has used what most children will not. Each mapped page slows every fork and exit.
pub(super) fn unmap() {
    for Text { range, .. } in own_texts() {
        // SAFETY: the mapping has no private page, so the kernel maps the same content again when it is used.
        unsafe { libc::madvise(range.start as *mut _, (range.end - range.start) as usize, libc::MADV_DONTNEED) };
    }
}

/// Call this when the process has used what its children will use. If the kernel refuses it, everything works as
/// before, but slower.
pub(super) fn share() {
    let Ok(memory) = File::options().read(true).write(true).open("/proc/self/mem") else { return };
    for Text { range, .. } in own_texts().into_iter().filter(|text| text.resident_kilobytes >= LEAST_SHARED) {
        let mut byte = [0];
        if memory.read_exact_at(&mut byte, range.start).is_ok() {
            memory.write_all_at(&byte, range.start).ok();
        }
    }
}

fn own_texts() -> Vec<Text> {
    texts(&std::fs::read_to_string("/proc/self/smaps").unwrap_or_default())
}

fn texts(smaps: &str) -> Vec<Text> {
    let lines: Vec<&str> = smaps.lines().collect();
    lines.split(|line| line.starts_with("VmFlags:")).filter_map(text).collect()
}

/// Reads the lines about one mapping.
fn text(lines: &[&str]) -> Option<Text> {
    let kilobytes =
        |name| lines.iter().find_map(|line| line.strip_prefix(name)?.split_whitespace().next()?.parse().ok());
    // Address range, rights, offset, device, inode, path.
    let mut fields = lines.first()?.split_whitespace();
    let ((start, end), rights, inode) = (fields.next()?.split_once('-')?, fields.next()?, fields.nth(2)?);
    let range = u64::from_str_radix(start, 16).ok()?..u64::from_str_radix(end, 16).ok()?;
    // Relocated data is read-only too, but differs from the file.
    let is_unchanged = [kilobytes("Anonymous:")?, kilobytes("Swap:")?] == [0; 2];
    let is_text = rights.starts_with("r-") && rights.ends_with('p') && inode != "0" && is_unchanged;
    is_text.then_some(Text { range, resident_kilobytes: kilobytes("Rss:")? })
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
        let read = |rights: &str, inode: u32, (private, swapped)| {
            let sizes = format!("Rss:  8 kB\nAnonymous:  {private} kB\nSwap:  {swapped} kB\nVmFlags: rd mr\n");
            texts(&format!("1000-3000 {rights} 00000000 fe:00 {inode}   /x\n{sizes}"))
        };
        for rights in ["r-xp", "r--p"] {
            assert_eq!(read(rights, 7, (0, 0)), [Text { range: 0x1000..0x3000, resident_kilobytes: 8 }]);
            assert_eq!([read(rights, 7, (4, 0)), read(rights, 7, (0, 4)), read(rights, 0, (0, 0))], [[], [], []]);
        }
        assert_eq!(["rw-p", "r-xs", "---p"].map(|rights| read(rights, 7, (0, 0))), [[], [], []]);
    }
}
