//! Converts between the plain uncompressed encodings and those of EIP-2537, which pads field elements to 64 bytes
//! and puts the lower part of a G2 coordinate first. The plain (ZCash) encoding puts the higher part first.

const FIELD: usize = 48;
const PADDED: usize = 64;

/// Converts a G1 point from 96 plain bytes to EIP-2537's 128.
pub fn g1(plain: &[u8; 96]) -> [u8; 128] {
    let mut padded = [0; 128];
    pad(plain, &mut padded, &[0, 1]);
    padded
}

/// Converts a G2 point from 192 plain bytes to EIP-2537's 256.
pub fn g2(plain: &[u8; 192]) -> [u8; 256] {
    let mut padded = [0; 256];
    pad(plain, &mut padded, &[1, 0, 3, 2]);
    padded
}

/// Converts a G2 point from EIP-2537's 256 bytes to the plain 192; `None` when the padding is not zero.
pub fn g2_plain(padded: &[u8; 256]) -> Option<[u8; 192]> {
    let mut plain = [0; 192];
    for (to, from) in [1, 0, 3, 2].into_iter().enumerate() {
        let (zeros, element) = padded[from * PADDED..(from + 1) * PADDED].split_at(PADDED - FIELD);
        if zeros.iter().any(|byte| *byte != 0) {
            return None;
        }
        plain[to * FIELD..(to + 1) * FIELD].copy_from_slice(element);
    }
    Some(plain)
}

fn pad(plain: &[u8], padded: &mut [u8], order: &[usize]) {
    for (to, from) in order.iter().enumerate() {
        let element = &plain[from * FIELD..(from + 1) * FIELD];
        padded[to * PADDED + PADDED - FIELD..(to + 1) * PADDED].copy_from_slice(element);
    }
}
