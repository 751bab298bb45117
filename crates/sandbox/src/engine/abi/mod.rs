//! The native half of the SDK's ABI functions. Values are exchanged as JSON text and read by the types of the ABI.
//!
//! Strings from JavaScript that begin with NUL are tagged: `n` and digits for a bigint, `s` and text for a string
//! that itself begins with NUL. Every string to JavaScript begins with a letter: `n` before the digits of an
//! integer that is a bigint, `s` before anything else. Integers of up to 48 bits are returned as numbers, as in
//! viem.
//!
//! The JSON is written by hand, because a workflow can see the order of an object's keys, and a library's order may
//! depend on what else was compiled with it.

mod signature;
mod typed_data;
mod value;

use std::{cell::RefCell, rc::Rc, thread::LocalKey};

use alloy::{
    dyn_abi::{DynSolType, DynSolValue},
    primitives::{Address, B256, U256, hex, keccak256},
};
use serde::Deserialize;

pub(super) type Answer = Result<String, String>;

/// Most array brackets in one type. This also limits recursion.
const MAX_ARRAYS: usize = 16;
/// Most words in a type's static part: 2 MiB. The author chooses the length of a fixed array, but we provide its
/// memory.
const MAX_STATIC_WORDS: usize = 1 << 16;

/// Most functions, and most lists of parameters, that stay parsed: a workflow uses the same few in every run.
const MOST_KEPT: usize = 16;
/// Longest text of one of them.
const LONGEST_KEPT: usize = 2 << 10;

/// The parts of an ABI parameter that encoding needs. The JSON parser limits how deep it nests.
#[derive(Debug, Deserialize)]
struct Parameter {
    #[serde(rename = "type")]
    ty: String,
    #[serde(default)]
    name: Option<String>,
    #[serde(default)]
    components: Vec<Parameter>,
}

#[derive(Deserialize)]
struct FunctionItem {
    name: String,
    #[serde(default)]
    inputs: Vec<Parameter>,
}

/// A parameter with its type, or the reason why the type is invalid.
struct Typed {
    parameter: Parameter,
    kind: Result<DynSolType, String>,
}

struct Function {
    name: String,
    selector: [u8; 4],
    inputs: Vec<Typed>,
}

/// A cache of recently parsed items, keyed by their text.
type Kept<T> = RefCell<Vec<(String, Rc<T>)>>;

thread_local! {
    static FUNCTIONS: Kept<Function> = const { RefCell::new(Vec::new()) };
    static LISTS: Kept<Vec<Typed>> = const { RefCell::new(Vec::new()) };
}

/// Initialises this thread's storage and maps the code of a usual read, so that no run has to.
pub(super) fn rehearse() {
    let (list, word) = (r#"[{"type":"uint256"}]"#, format!("0x{:064x}", 1));
    std::hint::black_box(&[
        parse(r#"["function f(uint256) view returns (uint256)"]"#),
        encode_function(&format!(r#"{{"name":"f","inputs":{list}}}"#), r#"["\u0000n1"]"#),
        decode_params(list, &word),
    ]);
    FUNCTIONS.take();
    LISTS.take();
}

/// The cached result of `parse` for a text. `parse` must be deterministic.
fn kept<T: 'static>(
    all: &'static LocalKey<Kept<T>>,
    text: &str,
    parse: impl FnOnce(&str) -> Result<T, String>,
) -> Result<Rc<T>, String> {
    let known = all.with_borrow(|all| all.iter().find(|(known, _)| known == text).map(|(_, parsed)| parsed.clone()));
    if let Some(known) = known {
        return Ok(known);
    }
    let parsed = Rc::new(parse(text)?);
    if text.len() <= LONGEST_KEPT {
        all.with_borrow_mut(|all| {
            if all.len() == MOST_KEPT {
                all.remove(0);
            }
            all.push((text.to_string(), parsed.clone()));
        });
    }
    Ok(parsed)
}

fn typed(parameters: Vec<Parameter>) -> Vec<Typed> {
    parameters.into_iter().map(|parameter| Typed { kind: parameter.kind(), parameter }).collect()
}

impl Parameter {
    fn name(&self) -> &str {
        self.name.as_deref().unwrap_or_default()
    }

    /// The type that alloy encodes with.
    fn kind(&self) -> Result<DynSolType, String> {
        let unknown = || format!("unknown type \"{}\"", self.ty.chars().take(80).collect::<String>());
        let (base, array) = self.ty.split_at(self.ty.find('[').unwrap_or(self.ty.len()));
        let mut kind = match base {
            "tuple" => DynSolType::Tuple(self.components.iter().map(Parameter::kind).collect::<Result<_, _>>()?),
            "function" => return Err(unknown()),
            _ if base.starts_with(|c: char| c.is_ascii_lowercase()) && base.len() <= 8 => {
                DynSolType::parse(base).map_err(|_| unknown())?
            }
            _ => return Err(unknown()),
        };
        for (index, length) in array.split('[').skip(1).enumerate() {
            let length = length.strip_suffix(']').filter(|_| index < MAX_ARRAYS).ok_or_else(unknown)?;
            kind = if length.is_empty() {
                DynSolType::Array(Box::new(kind))
            } else {
                DynSolType::FixedArray(Box::new(kind), length.parse().map_err(|_| unknown())?)
            };
            if static_words(&kind) > MAX_STATIC_WORDS {
                return Err(format!("type \"{}\" is larger than {MAX_STATIC_WORDS} words", self.ty));
            }
        }
        Ok(kind)
    }

    /// The type as a signature spells it.
    fn spell(&self, out: &mut String) {
        match self.ty.strip_prefix("tuple") {
            Some(array) => {
                spell_list(&self.components, out);
                out.push_str(array);
            }
            None => out.push_str(&self.ty),
        }
    }
}

fn spell_list(parameters: &[Parameter], out: &mut String) {
    out.push('(');
    for (index, parameter) in parameters.iter().enumerate() {
        if index > 0 {
            out.push(',');
        }
        parameter.spell(out);
    }
    out.push(')');
}

/// Words in a type's static part; a dynamic type counts as one, its offset.
fn static_words(kind: &DynSolType) -> usize {
    match kind {
        DynSolType::FixedArray(inner, length) => static_words(inner).max(1).saturating_mul(*length),
        DynSolType::Tuple(inner) => inner.iter().map(static_words).fold(0, usize::saturating_add),
        _ => 1,
    }
}

fn parameters(text: &str) -> Result<Rc<Vec<Typed>>, String> {
    kept(&LISTS, text, |text| {
        serde_json::from_str(text).map(typed).map_err(|error| format!("not ABI parameters: {error}"))
    })
}

fn function(text: &str) -> Result<Rc<Function>, String> {
    kept(&FUNCTIONS, text, |text| {
        let FunctionItem { name, inputs } =
            serde_json::from_str(text).map_err(|error| format!("not an ABI function: {error}"))?;
        let mut signature = name.clone();
        spell_list(&inputs, &mut signature);
        let [a, b, c, d, ..] = keccak256(signature).0;
        Ok(Function { name, selector: [a, b, c, d], inputs: typed(inputs) })
    })
}

fn strings(text: &str, caller: &str) -> Result<Vec<String>, String> {
    serde_json::from_str(text).map_err(|_| format!("{caller}: expected an array of strings"))
}

/// Converts human-readable signatures into JSON ABI items, in the same order.
pub(super) fn parse(signatures: &str) -> Answer {
    signature::parse_abi(&strings(signatures, "parseAbi")?).map_err(|reason| format!("parseAbi: {reason}"))
}

pub(super) fn parse_parameters(lists: &str) -> Answer {
    signature::parse_parameters(&strings(lists, "parseAbiParameters")?)
        .map_err(|reason| format!("parseAbiParameters: {reason}"))
}

/// Encodes the selector and the arguments.
pub(super) fn encode_function(item: &str, args: &str) -> Answer {
    let item = function(item)?;
    let mut out = item.selector.to_vec();
    out.extend(encode(&item.inputs, args, &item.name)?);
    Ok(hex::encode_prefixed(out))
}

pub(super) fn encode_params(list: &str, args: &str) -> Answer {
    Ok(hex::encode_prefixed(encode(&parameters(list)?, args, "encodeAbiParameters")?))
}

fn encode(inputs: &[Typed], args: &str, caller: &str) -> Result<Vec<u8>, String> {
    let args = value::list(args)?;
    if inputs.len() != args.len() {
        return Err(format!("{caller}: takes {} arguments, got {}", inputs.len(), args.len()));
    }
    let mut coded = Vec::with_capacity(args.len());
    for (index, (Typed { parameter, kind }, value)) in inputs.iter().zip(&args).enumerate() {
        let at = match parameter.name() {
            "" => format!("{caller}: {index}"),
            name => format!("{caller}: {name}"),
        };
        let kind = kind.as_ref().map_err(|reason| format!("{at}: {reason}"))?;
        coded.push(value::coerce(kind, &parameter.components, value, &at)?);
    }
    Ok(DynSolValue::Tuple(coded).abi_encode_params())
}

pub(super) fn decode_params(list: &str, data: &str) -> Answer {
    let parameters = parameters(list)?;
    let data = bytes(data)?;
    let kinds = parameters.iter().map(|one| one.kind.as_ref()).collect::<Result<Vec<_>, _>>().map_err(String::clone)?;
    if data.is_empty() && !kinds.is_empty() {
        return Err("the data is empty: is there a contract at the address?".into());
    }
    if !data.is_empty() && data.len() < 32 {
        return Err(format!("the data does not fit the ABI: {} bytes are less than a word", data.len()));
    }
    if kinds.is_empty() {
        return Ok("[]".into());
    }
    let raw = DynSolType::Tuple(kinds.iter().copied().map(value::raw).collect());
    if static_words(&raw) > MAX_STATIC_WORDS {
        return Err(format!("the types are larger than {MAX_STATIC_WORDS} words"));
    }
    let decoded = raw.abi_decode_params(&data).map_err(|error| format!("the data does not fit the ABI: {error}"))?;
    let DynSolValue::Tuple(decoded) = decoded else { return Err("the data does not fit the ABI".into()) };
    // For types without size alloy returns no values.
    if decoded.len() != kinds.len() {
        return Err("the data does not fit the ABI: a type in it has no size".into());
    }
    let mut out = String::with_capacity(data.len() * 2);
    out.push('[');
    for (index, ((typed, kind), value)) in parameters.iter().zip(&kinds).zip(&decoded).enumerate() {
        if index > 0 {
            out.push(',');
        }
        value::show(kind, &typed.parameter.components, value, &mut out)?;
    }
    out.push(']');
    Ok(out)
}

pub(super) fn encode_packed(types: &str, args: &str) -> Answer {
    let (types, args) = (strings(types, "encodePacked")?, value::list(args)?);
    if types.len() != args.len() {
        return Err(format!("encodePacked: {} types for {} values", types.len(), args.len()));
    }
    let mut out = Vec::new();
    for (index, (ty, value)) in types.into_iter().zip(&args).enumerate() {
        let at = format!("encodePacked: {index}");
        let kind = Parameter { ty, name: None, components: Vec::new() }.kind();
        let kind = kind.map_err(|reason| format!("{at}: {reason}"))?;
        if matches!(kind, DynSolType::Tuple(_)) {
            return Err(format!("{at}: tuples cannot be packed"));
        }
        value::pack(&value::coerce(&kind, &[], value, &at)?, false, &mut out);
    }
    Ok(hex::encode_prefixed(out))
}

pub(super) fn hash_typed_data(data: &str) -> Answer {
    typed_data::hash(data).map(hex::encode_prefixed).map_err(|reason| format!("hashTypedData: {reason}"))
}

/// keccak256 of a text in UTF-8.
pub(super) fn hash_text(text: &str) -> Answer {
    Ok(hex::encode_prefixed(keccak256(text)))
}

pub(super) fn keccak(data: &str) -> Answer {
    Ok(hex::encode_prefixed(keccak256(bytes(data)?)))
}

/// EIP-55, or EIP-1191 with a chain id (in decimal digits; empty for none).
pub(super) fn checksum(address: &str, chain: &str) -> Answer {
    let chain = if chain.is_empty() { None } else { Some(chain.parse().map_err(|_| "not a chain id".to_string())?) };
    Ok(account(address)?.to_checksum(chain))
}

/// The address of the contract that `from` creates with this `nonce` (in decimal digits).
pub(super) fn create_address(from: &str, nonce: &str) -> Answer {
    let nonce = nonce.parse().map_err(|_| format!("getContractAddress: nonce: {nonce} is not from 0 to 2^64 - 1"))?;
    Ok(account(from)?.create(nonce).to_checksum(None))
}

/// The address of a contract created with CREATE2 (EIP-1014).
pub(super) fn create2_address(from: &str, salt: &str, code_hash: &str) -> Answer {
    let word = |text: &str, what| {
        text.parse::<B256>().map_err(|_| format!("getContractAddress: {what}: expected 32 bytes of hex"))
    };
    Ok(account(from)?.create2(word(salt, "salt")?, word(code_hash, "bytecodeHash")?).to_checksum(None))
}

pub(super) fn utf8_to_hex(text: &str) -> Answer {
    Ok(hex::encode_prefixed(text))
}

pub(super) fn hex_to_utf8(data: &str) -> Answer {
    Ok(value::text_of(&bytes(data)?))
}

fn account(text: &str) -> Result<Address, String> {
    text.parse().map_err(|_| format!("{text} is not an address"))
}

/// Bytes in hexadecimal. With an odd number of digits the first one is a byte of its own, as in viem.
fn bytes(text: &str) -> Result<Vec<u8>, String> {
    let digits = value::hex_digits(text).ok_or("expected 0x hex")?;
    let decoded = if digits.len() % 2 == 1 { hex::decode(format!("0{digits}")) } else { hex::decode(digits) };
    decoded.map_err(|_| "expected 0x hex".to_string())
}

/// The largest integer that a JavaScript number represents exactly.
const MAX_SAFE: U256 = U256::from_limbs([(1 << 53) - 1, 0, 0, 0]);

#[cfg(test)]
mod tests;
