//! Writes calls as a file for Safe's Transaction Builder, where the Safe's owners review and sign them.

use std::io;
use std::path::Path;

use alloy::primitives::{Address, keccak256};
use ditto_host as system;
use serde_json::{Value, json};

use crate::sender::Intent;

/// Calls that a Safe executes in order, in one transaction.
#[derive(Clone, Copy, Debug)]
pub struct Batch<'a> {
    pub chain: u64,
    pub safe: Address,
    /// The title in the Transaction Builder's library.
    pub name: &'a str,
    pub calls: &'a [Intent],
}

impl Batch<'_> {
    /// The file's content. The Transaction Builder requires amounts as strings, and warns without a checksum.
    #[must_use]
    pub fn to_json(&self, created_at_ms: u64) -> Value {
        let purposes: Vec<&str> = self.calls.iter().map(|call| call.what.as_str()).collect();
        let transaction =
            |call: &Intent| json!({ "to": call.to.to_string(), "value": call.value.to_string(), "data": call.data });
        let mut file = json!({
            "version": "1.0",
            "chainId": self.chain.to_string(),
            "createdAt": created_at_ms,
            // The checksum does not cover the name, so that a batch can be renamed.
            "meta": { "name": null, "description": purposes.join("; "), "createdFromSafeAddress": self.safe.to_string() },
            "transactions": self.calls.iter().map(transaction).collect::<Vec<_>>(),
        });
        file["meta"]["checksum"] = json!(keccak256(checksum_input(&file)));
        file["meta"]["name"] = json!(self.name);
        file
    }

    /// Writes the file. It replaces an earlier batch, but no other file: a mistyped path may be a keystore's.
    ///
    /// # Errors
    /// When the path has another file, or cannot be written.
    pub fn write(&self, path: &Path) -> io::Result<()> {
        if system::has_content(path) {
            let existing = serde_json::from_slice::<Value>(&system::read_limited(path, system::MAX_FILE_BYTES)?);
            if !existing.is_ok_and(|existing| existing["transactions"].is_array()) {
                let cause = "the file exists, and is not a Transaction Builder batch; choose another name";
                return Err(io::Error::new(io::ErrorKind::AlreadyExists, cause));
            }
        }
        system::write_file(path, format!("{:#}\n", self.to_json(system::now_ms())))
    }
}

/// The encoding that the checksum covers: an object is the list of its sorted keys, then each value with a comma.
fn checksum_input(value: &Value) -> String {
    match value {
        Value::Array(items) => format!("[{}]", items.iter().map(checksum_input).collect::<Vec<_>>().join(",")),
        Value::Object(fields) => {
            let mut keys: Vec<&String> = fields.keys().collect();
            keys.sort();
            let values: String = keys.iter().map(|key| checksum_input(&fields[*key]) + ",").collect();
            format!("{{{}{values}}}", json!(keys))
        }
        scalar => scalar.to_string(),
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use alloy::primitives::U256;

    use super::*;

    #[test]
    fn amounts_are_decimal_strings_and_the_checksum_covers_all_but_the_name() {
        let to = Address::repeat_byte(0x11);
        let calls = [Intent { what: "pay \"it\"".into(), to, value: U256::from(u64::MAX), data: [0xab].into() }];
        let file = Batch { chain: 1, safe: to, name: "any", calls: &calls }.to_json(7);
        assert_eq!(file["transactions"], json!([{ "to": to, "value": "18446744073709551615", "data": "0xab" }]));
        let meta = format!(r#"{{["createdFromSafeAddress","description","name"]"{to}","pay \"it\"",null,}}"#);
        let call = format!(r#"{{["data","to","value"]"0xab","{to}","18446744073709551615",}}"#);
        let all = format!(r#"{{["chainId","createdAt","meta","transactions","version"]"1",7,{meta},[{call}],"1.0",}}"#);
        assert_eq!((&file["meta"]["checksum"], &file["meta"]["name"]), (&json!(keccak256(all)), &json!("any")));
    }

    #[test]
    fn only_an_earlier_batch_is_replaced() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let batch = Batch { chain: 1, safe: Address::ZERO, name: "", calls: &[] };
        batch.write(file.path()).unwrap();
        batch.write(file.path()).unwrap();
        std::fs::write(file.path(), r#"{"crypto":{}}"#).unwrap();
        assert_eq!(batch.write(file.path()).unwrap_err().kind(), io::ErrorKind::AlreadyExists);
    }
}
