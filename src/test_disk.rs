//! A simulated disk that loses and tears unsynced writes at a power cut.

#![allow(clippy::unwrap_used)]

use std::io;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};

use ditto_daemon::store::Marks;
use ditto_daemon::store::redb::{self, BackendError};

/// A small random generator; its whole state is the printed seed.
pub(crate) struct Rng(pub u64);

impl Rng {
    pub(crate) fn next(&mut self) -> u64 {
        self.0 ^= self.0 << 13;
        self.0 ^= self.0 >> 7;
        self.0 ^= self.0 << 17;
        self.0
    }

    pub(crate) fn below(&mut self, limit: u64) -> u64 {
        self.next() % limit
    }
}

/// Disk operations until the power cut.
#[derive(Clone, Debug)]
pub(crate) struct Power(pub Arc<AtomicU64>);

impl Power {
    fn draw(&self) -> io::Result<()> {
        let left = self.0.try_update(Ordering::SeqCst, Ordering::SeqCst, |left| Some(left.saturating_sub(1)));
        if left.unwrap_or_default() <= 1 { Err(io::Error::other("the power is gone")) } else { Ok(()) }
    }

    pub(crate) fn is_gone(&self) -> bool {
        self.0.load(Ordering::SeqCst) == 0
    }
}

const SECTOR: usize = 512;

/// A file: the process's view, the durable content, and the unsynced writes between them.
#[derive(Debug, Default)]
pub(crate) struct Contents {
    seen: Vec<u8>,
    pub platter: Vec<u8>,
    between: Vec<Unsynced>,
}

#[derive(Debug)]
enum Unsynced {
    Write(usize, Vec<u8>),
    Length(usize),
}

impl Unsynced {
    fn apply(&self, to: &mut Vec<u8>) {
        match self {
            Self::Length(length) => to.resize(*length, 0),
            Self::Write(at, bytes) => {
                if to.len() < at + bytes.len() {
                    to.resize(at + bytes.len(), 0);
                }
                to[*at..at + bytes.len()].copy_from_slice(bytes);
            }
        }
    }
}

impl Contents {
    fn change(&mut self, change: Unsynced) {
        change.apply(&mut self.seen);
        self.between.push(change);
    }

    fn sync(&mut self) {
        for change in self.between.drain(..) {
            change.apply(&mut self.platter);
        }
    }

    /// Applies a power cut: any part of the unsynced writes survives, in whole sectors and in any order.
    pub(crate) fn crash(&mut self, rng: &mut Rng) {
        for change in std::mem::take(&mut self.between) {
            match (rng.below(3), change) {
                (0, _) => {}
                (1, whole) => whole.apply(&mut self.platter),
                (_, Unsynced::Length(length)) => Unsynced::Length(length).apply(&mut self.platter),
                (_, Unsynced::Write(at, bytes)) => {
                    let mut from = 0;
                    while from < bytes.len() {
                        let until = ((at + from) / SECTOR * SECTOR + SECTOR - at).min(bytes.len());
                        if rng.below(2) == 0 {
                            Unsynced::Write(at + from, bytes[from..until].to_vec()).apply(&mut self.platter);
                        }
                        from = until;
                    }
                }
            }
        }
        self.seen.clone_from(&self.platter);
    }

    /// Restores an earlier state.
    pub(crate) fn put_back(&mut self, platter: &[u8]) {
        *self = Self { seen: platter.to_owned(), platter: platter.to_owned(), between: Vec::new() };
    }
}

#[derive(Clone, Debug)]
pub(crate) struct Disk {
    pub contents: Arc<Mutex<Contents>>,
    pub power: Power,
}

impl redb::StorageBackend for Disk {
    fn len(&self) -> Result<u64, BackendError> {
        Ok(self.contents.lock().unwrap().seen.len() as u64)
    }

    fn read(&self, offset: u64, out: &mut [u8]) -> Result<(), BackendError> {
        let contents = self.contents.lock().unwrap();
        let from = usize::try_from(offset).unwrap();
        let bytes = contents.seen.get(from..from + out.len()).ok_or(io::Error::from(io::ErrorKind::UnexpectedEof))?;
        out.copy_from_slice(bytes);
        Ok(())
    }

    fn set_len(&self, len: u64) -> Result<(), BackendError> {
        self.power.draw()?;
        self.contents.lock().unwrap().change(Unsynced::Length(usize::try_from(len).unwrap()));
        Ok(())
    }

    fn sync_data(&self) -> Result<(), BackendError> {
        self.power.draw()?;
        self.contents.lock().unwrap().sync();
        Ok(())
    }

    fn write(&self, offset: u64, data: &[u8]) -> Result<(), BackendError> {
        let mut contents = self.contents.lock().unwrap();
        // The last write is in progress at the power cut.
        contents.change(Unsynced::Write(usize::try_from(offset).unwrap(), data.to_vec()));
        Ok(self.power.draw()?)
    }
}

impl Marks for Disk {
    fn read(&mut self) -> io::Result<Vec<u8>> {
        Ok(self.contents.lock().unwrap().seen.clone())
    }

    fn write(&mut self, offset: u64, bytes: &[u8]) -> io::Result<()> {
        let mut contents = self.contents.lock().unwrap();
        contents.change(Unsynced::Write(usize::try_from(offset).unwrap(), bytes.to_vec()));
        self.power.draw()?;
        contents.sync();
        Ok(())
    }
}
