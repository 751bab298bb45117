//! The parts that process untrusted input, callable without a child, for the fuzz targets and for tests that
//! impersonate a child.

pub use crate::engine::fuzz_api::{sdk, too_deep};
pub use crate::host::fuzz_api::HostRun;
pub use crate::message::{
    FromChild, frame_bound, write_again, write_end, write_javascript, write_log, write_read, write_reads_only,
};
use crate::{Limits, frame, message};

/// The datagrams between a worker and its zygote.
pub mod fd_passing {
    pub use crate::fd_passing::{receive, send};
}

/// Appends a frame with any tag and payload.
pub fn write_frame(out: &mut Vec<u8>, tag: u8, payload: &[u8]) {
    frame::write(out, tag, &[payload]);
}

/// The tags and payloads of a stream that arrives in these pieces, up to its first invalid frame.
pub fn frames<'a>(pieces: impl IntoIterator<Item = &'a [u8]>, bound: usize) -> Vec<(u8, Vec<u8>)> {
    let mut decoder = frame::Decoder::new(bound);
    let mut frames = Vec::new();
    for piece in pieces {
        decoder.push(piece);
        loop {
            match decoder.next() {
                Ok(Some((tag, payload))) => frames.push((tag, payload.to_vec())),
                Ok(None) => break,
                Err(_) => return frames,
            }
        }
    }
    frames
}

/// Decodes a child's frame; `None` when the host refuses it.
pub fn from_child(tag: u8, payload: &[u8], limits: &Limits) -> Option<FromChild> {
    message::from_child(tag, payload, limits).ok()
}
