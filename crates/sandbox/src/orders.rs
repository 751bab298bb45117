//! The messages between worker and zygote: fixed words in datagrams, some with a descriptor. Both ends are trusted.

/// Worker to zygote: fork. The message includes the new process's only socket.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Order {
    /// A child that makes one run, of code that it must compile.
    Run(Fork),
    /// A template: a child that compiles code and forks its runs.
    Template { token: u64 },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Fork {
    /// The worker's id of the child; below 2^56.
    pub(crate) token: u64,
    pub(crate) memory_bytes: u64,
    pub(crate) cpu_seconds: u64,
}

/// Zygote to worker.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Notice {
    /// The engine is loaded.
    Ready,
    /// The child runs; the message includes its pidfd.
    Forked {
        token: u64,
        pid: u32,
    },
    ForkFailed {
        token: u64,
        errno: u32,
    },
    /// The child was reaped: its CPU time in microseconds, its largest resident set in bytes.
    Reaped {
        token: u64,
        cpu_us: u64,
        peak_bytes: u64,
    },
    /// The same for a fork of a template. The zygote only knows its pid.
    Gone {
        pid: u32,
        cpu_us: u64,
        peak_bytes: u64,
    },
}

pub(crate) const ORDER_BYTES: usize = 24;
pub(crate) const NOTICE_BYTES: usize = 32;
/// The kind is in the first word, above this bit.
const KIND_SHIFT: u32 = 56;

impl Order {
    pub(crate) fn to_bytes(self) -> [u8; ORDER_BYTES] {
        encode_words(match self {
            Order::Run(Fork { token, memory_bytes, cpu_seconds }) => [token, memory_bytes, cpu_seconds],
            Order::Template { token } => [token | 1 << KIND_SHIFT, 0, 0],
        })
    }

    pub(crate) fn from_bytes(bytes: &[u8]) -> Option<Order> {
        let [first, memory_bytes, cpu_seconds] = decode_words::<3>(bytes)?;
        let token = first & ((1 << KIND_SHIFT) - 1);
        Some(match first >> KIND_SHIFT {
            0 => Order::Run(Fork { token, memory_bytes, cpu_seconds }),
            1 => Order::Template { token },
            _ => return None,
        })
    }
}

impl Notice {
    pub(crate) fn to_bytes(self) -> [u8; NOTICE_BYTES] {
        // The first word contains the kind, and above it a pid or errno.
        let kind = |kind: u64, detail: u32| kind | u64::from(detail) << 32;
        encode_words(match self {
            Notice::Ready => [kind(0, 0), 0, 0, 0],
            Notice::Forked { token, pid } => [kind(1, pid), token, 0, 0],
            Notice::ForkFailed { token, errno } => [kind(2, errno), token, 0, 0],
            Notice::Reaped { token, cpu_us, peak_bytes } => [kind(3, 0), token, cpu_us, peak_bytes],
            Notice::Gone { pid, cpu_us, peak_bytes } => [kind(4, pid), 0, cpu_us, peak_bytes],
        })
    }

    pub(crate) fn from_bytes(bytes: &[u8]) -> Option<Notice> {
        let [first, token, cpu_us, peak_bytes] = decode_words::<4>(bytes)?;
        let detail = (first >> 32) as u32;
        Some(match first & 0xffff_ffff {
            0 => Notice::Ready,
            1 => Notice::Forked { token, pid: detail },
            2 => Notice::ForkFailed { token, errno: detail },
            3 => Notice::Reaped { token, cpu_us, peak_bytes },
            4 => Notice::Gone { pid: detail, cpu_us, peak_bytes },
            _ => return None,
        })
    }
}

fn encode_words<const N: usize, const B: usize>(words: [u64; N]) -> [u8; B] {
    let mut bytes = [0; B];
    for (to, word) in bytes.as_chunks_mut::<8>().0.iter_mut().zip(words) {
        *to = word.to_le_bytes();
    }
    bytes
}

fn decode_words<const N: usize>(bytes: &[u8]) -> Option<[u64; N]> {
    let (chunks, rest) = bytes.as_chunks::<8>();
    if !rest.is_empty() {
        return None;
    }
    let words: &[[u8; 8]; N] = chunks.try_into().ok()?;
    Some(words.map(u64::from_le_bytes))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn messages_round_trip() {
        let fork = Fork { token: (1 << KIND_SHIFT) - 1, memory_bytes: 5, cpu_seconds: 6 };
        for order in [Order::Run(fork), Order::Template { token: 7 }] {
            assert_eq!(Order::from_bytes(&order.to_bytes()), Some(order));
        }
        for notice in [
            Notice::Ready,
            Notice::Forked { token: 1, pid: u32::MAX },
            Notice::ForkFailed { token: 1, errno: 11 },
            Notice::Reaped { token: 1, cpu_us: 2, peak_bytes: 3 },
            Notice::Gone { pid: 9, cpu_us: 2, peak_bytes: 3 },
        ] {
            assert_eq!(Notice::from_bytes(&notice.to_bytes()), Some(notice));
        }
        assert_eq!(Order::from_bytes(&[0; 23]), None);
        assert_eq!(Order::from_bytes(&[9; 24]), None);
        assert_eq!(Notice::from_bytes(&[9; 32]), None);
    }
}
