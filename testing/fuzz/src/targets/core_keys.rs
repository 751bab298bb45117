//! Decodes untrusted public keys with blst, which is written in C and assembly.
use ditto_protocol::bls::{PublicKey, SecretKey};

pub(super) fn examples() -> Vec<Vec<u8>> {
    let key = |n| SecretKey::derive(&[n; 32]).map(|secret| secret.public());
    let keys: Vec<PublicKey> = (1..4).filter_map(|n| key(n).ok()).collect();
    let mut seeds: Vec<Vec<u8>> = keys.iter().map(|key| key.to_bytes().to_vec()).collect();
    seeds.extend(keys.iter().map(|key| key.to_eip2537().to_vec()));
    let mut infinity = vec![0; 96];
    infinity[0] = 0xc0;
    seeds.push(infinity);
    seeds
}

pub(super) fn run(data: &[u8]) {
    let key = if data.len() == 256 { PublicKey::from_eip2537(data) } else { PublicKey::from_bytes(data) };
    let Ok(key) = key else { return };
    match data.len() {
        96 => assert_eq!(key.to_bytes(), data, "every key has one encoding"),
        256 => assert_eq!(key.to_eip2537(), data, "every key has one encoding"),
        _ => {}
    }
    assert_eq!(PublicKey::from_bytes(&key.to_bytes()), Ok(key));
    assert_eq!(PublicKey::from_eip2537(&key.to_eip2537()), Ok(key));
    if let Some(secret) = data.first_chunk::<32>() {
        // Any number is a valid secret key or is refused.
        let _ = SecretKey::from_bytes(secret);
    }
}
