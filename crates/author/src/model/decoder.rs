//! Describes calls, results, logs and errors as text if their signatures are known: from the policy and steps,
//! from ABI strings in the author's code, and for common token standards.

use std::collections::HashMap;

use alloy::dyn_abi::{DynSolType, DynSolValue, EventExt, FunctionExt, JsonAbiExt};
use alloy::json_abi::{Error, Event, Function, Param};
use alloy::primitives::{Address, B256, I256, U256, hex};
use alloy::sol_types::{Panic, Revert, SolError};
use ditto_chain::refusal_in_words;
use ditto_workflow::policy::{PER_FOLLOWER, Rule};
use serde_json::Value;

use crate::model::declared::function_of;
use crate::model::document::signature::{self, Structs};
use crate::model::manifest::{Manifest, function};
use crate::model::tokens::{Unit, Units, counts_token};

/// Maximum number of elements of an array, and most bytes of a string or data, that are shown. All fields of a struct
/// are shown, because the last one may be the important one.
const SHOWN_ELEMENTS: usize = 6;
const SHOWN_BYTES: usize = 32;

/// Functions of tokens, vaults and wrapped ether (ERC-20, 721, 4626). Scripts import these from a package, so their
/// own strings do not contain them.
const STANDARD: [&str; 36] = [
    "function name() view returns (string)",
    "function symbol() view returns (string)",
    "function decimals() view returns (uint8)",
    "function totalSupply() view returns (uint256)",
    "function balanceOf(address account) view returns (uint256)",
    "function allowance(address owner, address spender) view returns (uint256)",
    "function transfer(address to, uint256 amount) returns (bool)",
    "function approve(address spender, uint256 amount) returns (bool)",
    "function transferFrom(address from, address to, uint256 amount) returns (bool)",
    "function ownerOf(uint256 tokenId) view returns (address)",
    "function safeTransferFrom(address from, address to, uint256 tokenId)",
    "function asset() view returns (address)",
    "function totalAssets() view returns (uint256)",
    "function convertToAssets(uint256 shares) view returns (uint256)",
    "function convertToShares(uint256 assets) view returns (uint256)",
    "function deposit(uint256 assets, address receiver) returns (uint256 shares)",
    "function withdraw(uint256 assets, address receiver, address owner) returns (uint256 shares)",
    "function redeem(uint256 shares, address receiver, address owner) returns (uint256 assets)",
    "function deposit() payable",
    "function withdraw(uint256 amount)",
    "event Transfer(address indexed from, address indexed to, uint256 value)",
    "event Approval(address indexed owner, address indexed spender, uint256 value)",
    "error ERC20InsufficientBalance(address sender, uint256 balance, uint256 needed)",
    "error ERC20InsufficientAllowance(address spender, uint256 allowance, uint256 needed)",
    "error ERC20InvalidReceiver(address receiver)",
    "error SafeERC20FailedOperation(address token)",
    // The SDK's own calls to the registry.
    "function stateOf(address account, address sessionKey) view returns (bytes)",
    "function saveState(address sessionKey, bytes state)",
    "event StateSaved(address indexed account, address indexed sessionKey, bytes state)",
    // Errors of OpenZeppelin's other contracts, which most projects use.
    "error OwnableUnauthorizedAccount(address account)",
    "error AccessControlUnauthorizedAccount(address account, bytes32 neededRole)",
    "error EnforcedPause()",
    "error ReentrancyGuardReentrantCall()",
    "error InsufficientBalance(uint256 balance, uint256 needed)",
    "error AddressEmptyCode(address target)",
    "error ERC4626ExceededMaxWithdraw(address owner, uint256 assets, uint256 max)",
];

/// Known signatures, by selector.
#[derive(Clone, Debug, Default)]
pub(crate) struct Decoder {
    functions: HashMap<[u8; 4], Function>,
    errors: HashMap<[u8; 4], Error>,
    events: HashMap<B256, Event>,
    /// The units of tokens, for amounts that people read.
    pub units: Units,
}

impl Decoder {
    /// The common signatures.
    #[must_use]
    pub(crate) fn standard() -> Self {
        let mut decoder = Self::default();
        for text in STANDARD {
            decoder.learn(text, &Structs::default());
        }
        decoder
    }

    /// The common signatures, and those in the manifest's policy and steps and in the code.
    #[must_use]
    pub(crate) fn gather(manifest: &Manifest, code: &str) -> Self {
        let mut decoder = Self::standard();
        let in_policy = manifest.policy.allow.iter().filter_map(|allow| function(allow.call.as_deref()?));
        let in_steps = manifest.steps.iter().filter_map(function_of);
        for function in in_policy.chain(in_steps) {
            decoder.functions.insert(function.selector().0, function);
        }
        decoder.learn_triggers(manifest);
        // The code's signatures come last, because they contain return types, which a policy does not.
        decoder.learn_code(code);
        decoder
    }

    /// Adds the signatures that appear in a script.
    pub(crate) fn learn_code(&mut self, code: &str) {
        let mut structs = Structs::default();
        let texts = signature_literals(code);
        for text in texts.iter().filter(|text| text.starts_with("struct ")) {
            // An invalid struct only leaves its signatures unknown. The compiler reports it to the author.
            drop(structs.declare(text));
        }
        for text in &texts {
            self.learn(text, &structs);
        }
        self.learn_json(code);
    }

    /// Adds the events and functions in a manifest's triggers.
    pub(crate) fn learn_triggers(&mut self, manifest: &Manifest) {
        let structs = Structs::default();
        for table in &manifest.triggers {
            let event = table.event.as_ref();
            let onchain = table.onchain.as_ref();
            let signature = event.and_then(|event| event.get("signature")?.as_str());
            let function = onchain.and_then(|onchain| onchain.get("abi")?.as_str());
            if let Some(text) = signature {
                self.learn_one("event", text, &structs);
            }
            if let Some(text) = function {
                self.learn_one("function", text, &structs);
            }
        }
    }

    fn learn(&mut self, text: &str, structs: &Structs) {
        self.learn_one(text.split(' ').next().unwrap_or_default(), text, structs);
    }

    /// Signatures that cannot be read stay unknown, and are shown in hexadecimal.
    fn learn_one(&mut self, kind: &str, text: &str, structs: &Structs) {
        match kind {
            "error" => {
                if let Ok(error) = signature::error(text, structs) {
                    self.errors.insert(error.selector().0, error);
                }
            }
            "event" => {
                if let Ok(event) = signature::event(text, structs) {
                    self.events.insert(event.selector(), event);
                }
            }
            "function" => {
                if let Ok(function) = signature::function(text, structs) {
                    self.functions.insert(function.selector().0, function);
                }
            }
            _ => {}
        }
    }

    /// Reads ABIs that `build` added to the code from files: each is a constant on its own line.
    fn learn_json(&mut self, code: &str) {
        let values = code.lines().filter_map(|line| {
            let (_, value) = line.strip_prefix("const ")?.split_once(" = ")?;
            serde_json::from_str::<Value>(value.strip_suffix(';')?).ok()
        });
        for value in values {
            let abi = value.get("abi").unwrap_or(&value);
            self.learn_abi(abi.as_array().into_iter().flatten());
        }
    }

    /// Adds the items of a JSON ABI.
    pub(crate) fn learn_abi<'a>(&mut self, items: impl Iterator<Item = &'a Value>) {
        for item in items {
            self.learn_one(item["type"].as_str().unwrap_or_default(), &item.to_string(), &Structs::default());
        }
    }

    /// The signature for a selector, as a policy would write it.
    #[must_use]
    pub(crate) fn signature(&self, selector: [u8; 4]) -> Option<String> {
        self.functions.get(&selector).map(Function::signature)
    }

    /// Names the calls that a policy's rules allow, such as `harvest() on 0x…`.
    pub(crate) fn rules(&self, rules: &[&Rule]) -> String {
        let named = |rule: &&Rule| {
            let target = rule_target(rule.target);
            match self.signature(rule.selector.0) {
                _ if rule.selector.is_zero() => format!("transfers of ether to {target}"),
                Some(signature) => format!("{signature} on {target}"),
                None => format!("{} on {target}", rule.selector),
            }
        };
        let mut shown = Vec::from_iter(rules.iter().take(SHOWN_ELEMENTS).map(named));
        if rules.len() > SHOWN_ELEMENTS {
            shown.push(format!("and {} more", rules.len() - SHOWN_ELEMENTS));
        }
        shown.join(", ")
    }

    /// Replaces selectors in an operator's text by the names of the functions, and describes one that is revert data.
    #[must_use]
    pub(crate) fn with_names(&self, text: &str) -> String {
        if let Some(data) = text.strip_prefix("0x").and_then(|digits| hex::decode(digits).ok()) {
            return self.revert(&data);
        }
        let named = |word: &str| {
            let digits = word.strip_prefix("0x").filter(|digits| digits.len() == 8)?;
            self.signature(hex::decode_to_array(digits).ok()?)
        };
        text.split(' ').map(|word| named(word).unwrap_or_else(|| word.to_owned())).collect::<Vec<_>>().join(" ")
    }

    /// The name and type of each word after a selector, as far as positions are fixed.
    pub(crate) fn words(&self, selector: [u8; 4]) -> Vec<(String, String)> {
        fn add(inputs: &[Param], words: &mut Vec<(String, String)>) -> Option<()> {
            for input in inputs {
                match DynSolType::parse(&input.selector_type()).ok()? {
                    kind @ DynSolType::Tuple(_) if !kind.is_dynamic() => add(&input.components, words)?,
                    DynSolType::FixedArray(..) => return None,
                    _ => words.push((input.name.clone(), input.ty.clone())),
                }
            }
            Some(())
        }
        let mut words = Vec::new();
        if let Some(function) = self.functions.get(&selector) {
            add(&function.inputs, &mut words);
        }
        words
    }

    /// The name of a function.
    #[must_use]
    pub(crate) fn name(&self, selector: [u8; 4]) -> Option<&str> {
        self.functions.get(&selector).map(|function| function.name.as_str())
    }

    /// The name of an event.
    #[must_use]
    pub(crate) fn event(&self, signature: B256) -> Option<String> {
        self.events.get(&signature).map(|event| event.name.clone())
    }

    /// The names and types of an event's indexed parameters; empty if the event is unknown.
    #[must_use]
    pub(crate) fn indexed(&self, signature: B256) -> Vec<(String, DynSolType)> {
        let inputs = self.events.get(&signature).into_iter().flat_map(|event| &event.inputs);
        let indexed = inputs.filter(|input| input.indexed);
        let parsed = indexed.map(|input| Some((input.name.clone(), DynSolType::parse(&input.selector_type()).ok()?)));
        parsed.collect::<Option<_>>().unwrap_or_default()
    }

    /// Describes a call, such as `transfer(to: 0x…, amount: 5)`.
    #[must_use]
    pub(crate) fn call(&self, data: &[u8]) -> Option<String> {
        self.call_in(data, None)
    }

    /// Describes a call of a contract with this unit, such as `transfer(to: 0x…, amount: 5 USDC)`.
    #[must_use]
    pub(crate) fn call_in(&self, data: &[u8], unit: Option<&Unit>) -> Option<String> {
        let (function, values) = self.arguments(data)?;
        let unit = unit_for(&function.name, unit);
        Some(format!("{}({})", function.name, show_fields(&function.inputs, &values, unit)))
    }

    /// The called function and its arguments.
    #[must_use]
    pub(crate) fn arguments(&self, data: &[u8]) -> Option<(&Function, Vec<DynSolValue>)> {
        let (selector, rest) = data.split_first_chunk::<4>()?;
        let function = self.functions.get(selector)?;
        Some((function, function.abi_decode_input(rest).ok()?))
    }

    /// Describes the result of the call with this data, of a contract with this unit.
    #[must_use]
    pub(crate) fn answer(&self, call: &[u8], returned: &[u8], unit: Option<&Unit>) -> Option<String> {
        let function = self.functions.get(call.first_chunk::<4>()?)?;
        let values = function.abi_decode_output(returned).ok().filter(|values| !values.is_empty())?;
        Some(show_fields(&function.outputs, &values, unit_for(&function.name, unit)))
    }

    /// Describes a log of a contract with this unit, such as `Transfer(from: 0x…, to: 0x…, value: 5)`.
    #[must_use]
    pub(crate) fn log(&self, topics: &[B256], data: &[u8], unit: Option<&Unit>) -> Option<String> {
        let event = self.events.get(topics.first()?)?;
        let unit = unit_for(&event.name, unit);
        // Tokens have the same event names but index different parameters: ERC-721 also indexes the third parameter
        // of its transfers.
        let mut event = event.clone();
        if event.inputs.iter().filter(|input| input.indexed).count() + 1 != topics.len() {
            for (at, input) in event.inputs.iter_mut().enumerate() {
                input.indexed = at + 1 < topics.len();
            }
        }
        let decoded = event.decode_log_parts(topics.iter().copied(), data).ok()?;
        let mut indexed = decoded.indexed.iter();
        let mut body = decoded.body.iter();
        let shown = event.inputs.iter().map(|input| {
            let value = if input.indexed { indexed.next() } else { body.next() }?;
            let value = show(value, &input.components, unit);
            Some(if input.name.is_empty() { value } else { format!("{}: {value}", input.name) })
        });
        Some(format!("{}({})", event.name, shown.collect::<Option<Vec<_>>>()?.join(", ")))
    }

    /// Describes revert data.
    #[must_use]
    pub(crate) fn revert(&self, data: &[u8]) -> String {
        if data.is_empty() {
            return "without saying why".into();
        }
        if data == hex!("acfdb444") {
            return "ExecutionFailed(), with which a Safe hides why a call reverted: check balances and allowances"
                .into();
        }
        if let Ok(revert) = Revert::abi_decode(data) {
            return format!("{:?}", revert.reason);
        }
        if let Some(start) = cut_off_reason(data) {
            return format!("{start:?}…");
        }
        if let Ok(panic) = Panic::abi_decode(data) {
            return panic.to_string();
        }
        let error = data.split_first_chunk::<4>().and_then(|(selector, rest)| {
            let error = self.errors.get(selector)?;
            let values = error.abi_decode_input(rest).ok()?;
            Some(format!("{}({})", error.name, show_fields(&error.inputs, &values, None)))
        });
        error.or_else(|| refusal_in_words(data)).unwrap_or_else(|| match data.len() % 32 {
            // A selector and whole words: an error with arguments.
            4 => format!(
                "{}, an error of the contract: to see its name, add `error Name(…)` to your `parseAbi`",
                bytes(data)
            ),
            _ => bytes(data),
        })
    }
}

/// The start of the text of an `Error(string)` whose data was cut off. A skipped item records only the first 100 bytes.
fn cut_off_reason(data: &[u8]) -> Option<String> {
    let rest = data.strip_prefix(Revert::SELECTOR.as_slice())?;
    let (offset, rest) = rest.split_first_chunk::<32>()?;
    let (length, text) = rest.split_first_chunk::<32>()?;
    if U256::from_be_bytes(*offset) != U256::from(32) || U256::from_be_bytes(*length) <= U256::from(text.len()) {
        return None;
    }
    // A cut inside a character leaves a replacement character at the end.
    Some(String::from_utf8_lossy(text).trim_end_matches(char::REPLACEMENT_CHARACTER).to_owned())
}

/// The token's unit, if the integers of its function or event with this name are amounts of the token.
fn unit_for<'a>(name: &str, unit: Option<&'a Unit>) -> Option<&'a Unit> {
    if counts_token(name) { unit } else { None }
}

fn show_fields(params: &[Param], values: &[DynSolValue], unit: Option<&Unit>) -> String {
    let shown = params.iter().zip(values).map(|(param, value)| match param.name.as_str() {
        "" => show(value, &param.components, unit),
        name => format!("{name}: {}", show(value, &param.components, unit)),
    });
    shown.collect::<Vec<_>>().join(", ")
}

/// Formats a value. `fields` names the fields of a struct or a list of structs, and `unit` applies to unsigned integers.
fn show(value: &DynSolValue, fields: &[Param], unit: Option<&Unit>) -> String {
    let list = |values: &[DynSolValue]| {
        let mut shown: Vec<String> =
            values.iter().take(SHOWN_ELEMENTS).map(|value| show(value, fields, unit)).collect();
        if values.len() > SHOWN_ELEMENTS {
            shown.push(format!("… {} in all", values.len()));
        }
        shown.join(", ")
    };
    match value {
        DynSolValue::Bool(truth) => truth.to_string(),
        DynSolValue::Int(number, _) => I256::to_string(number),
        DynSolValue::Uint(number, _) => unit.map_or_else(|| U256::to_string(number), |unit| unit.in_words(*number)),
        DynSolValue::Address(address) => address.to_string(),
        DynSolValue::FixedBytes(word, size) => hex::encode_prefixed(&word[..*size]),
        DynSolValue::Function(function) => hex::encode_prefixed(function),
        DynSolValue::Bytes(data) => bytes(data),
        DynSolValue::String(text) => {
            let cut: String = text.chars().take(2 * SHOWN_BYTES).collect();
            if cut.len() < text.len() { format!("{cut:?}…") } else { format!("{text:?}") }
        }
        DynSolValue::Array(values) | DynSolValue::FixedArray(values) => format!("[{}]", list(values)),
        DynSolValue::Tuple(values) if values.len() == fields.len() => {
            format!("({})", show_fields(fields, values, unit))
        }
        DynSolValue::Tuple(values) => {
            format!("({})", values.iter().map(|value| show(value, &[], unit)).collect::<Vec<_>>().join(", "))
        }
        #[allow(unreachable_patterns, reason = "a feature of the library adds a kind")]
        _ => format!("{value:?}"),
    }
}

/// Data in hexadecimal, shortened if it is long.
#[must_use]
pub(crate) fn bytes(data: &[u8]) -> String {
    match data.get(..SHOWN_BYTES + 4) {
        Some(start) if data.len() > SHOWN_BYTES + 4 => {
            format!("{}… ({} bytes)", hex::encode_prefixed(start), data.len())
        }
        _ => hex::encode_prefixed(data),
    }
}

/// The signatures among the string literals of a source, approximately: an apostrophe in a comment may start a
/// false literal, but that contains no line break and does not begin like a signature.
fn signature_literals(code: &str) -> Vec<String> {
    const KINDS: [&str; 4] = ["function ", "error ", "event ", "struct "];
    let mut found = Vec::new();
    for line in code.lines() {
        let mut rest = line;
        while let Some(from) = rest.find(['"', '\'', '`']) {
            let quote = rest[from..].chars().next().unwrap_or('"');
            let inner = &rest[from + 1..];
            let Some(to) = inner.find(quote) else {
                // An apostrophe: continue after it.
                rest = inner;
                continue;
            };
            if KINDS.iter().any(|kind| inner[..to].starts_with(kind)) {
                found.push(inner[..to].to_owned());
                rest = &inner[to + 1..];
            } else {
                // The closing quote may be the next opening one if an apostrophe came before.
                rest = inner;
            }
        }
    }
    found
}

/// The target of a policy's rule, as text.
pub(crate) fn rule_target(target: Address) -> String {
    if target == PER_FOLLOWER { "the address that each follower names for it".to_owned() } else { target.to_string() }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use alloy::primitives::{Address, address};
    use alloy::sol_types::SolValue;
    use proptest::prelude::*;

    use super::*;
    use crate::fixtures::{GOOD, load};

    const CODE: &str = r#"
        // It's what the author's ABI says.
        const abi = parseAbi(["function balanceOf(address owner) view returns (uint256)", 'error Paused(uint256 since)']);
        const other = parseAbi([`function latest() view returns (int256 price, bytes data)`]);
        const no = "functional";
    "#;
    const OWNER: Address = address!("00000000000000000000000000000000000000aa");

    fn decoder() -> Decoder {
        Decoder::gather(&load(GOOD).unwrap(), CODE)
    }

    fn data(signature: &str, arguments: &[u8]) -> Vec<u8> {
        [function(signature).unwrap().selector().as_slice(), arguments].concat()
    }

    #[test]
    fn calls_and_answers_are_shown_in_words() {
        let decoder = decoder();
        let call = data("balanceOf(address)", &OWNER.abi_encode());
        assert_eq!(decoder.call(&call).unwrap(), format!("balanceOf(owner: {OWNER})"));
        assert_eq!(decoder.answer(&call, &U256::from(7).abi_encode(), None).unwrap(), "7");
        assert_eq!(decoder.answer(&call, &[1], None), None);
        let latest = data("latest()", &[]);
        let returned = (I256::MINUS_ONE, vec![7_u8; 64]).abi_encode_params();
        let shown = decoder.answer(&latest, &returned, None).unwrap();
        assert!(shown.starts_with("price: -1, data: 0x0707") && shown.ends_with("(64 bytes)"), "{shown}");
        // From the policy; no ABI in the code contains it.
        let transfer = data("transfer(address,uint256)", &(OWNER, U256::from(5)).abi_encode_params());
        assert_eq!(decoder.call(&transfer).unwrap(), format!("transfer(to: {OWNER}, amount: 5)"));
        assert_eq!(decoder.call(&[1, 2, 3, 4]), None);
        assert_eq!(
            decoder.with_names(&hex::encode_prefixed(data("Paused(uint256)", &7_u64.abi_encode()))),
            "Paused(since: 7)"
        );
        let text = decoder.with_names("call 0: no rule allows 0xa9059cbb on 0x01");
        assert_eq!(text, "call 0: no rule allows transfer(address,uint256) on 0x01");
    }

    #[test]
    fn a_token_s_amounts_have_its_unit_and_other_numbers_do_not() {
        let decoder = decoder();
        let unit = Unit::new(6, "USDC");
        let call = data("transfer(address,uint256)", &(OWNER, U256::from(1_500_000)).abi_encode_params());
        assert_eq!(decoder.call_in(&call, Some(&unit)).unwrap(), format!("transfer(to: {OWNER}, amount: 1.5 USDC)"));
        let request = data("balanceOf(address)", &OWNER.abi_encode());
        assert_eq!(decoder.answer(&request, &U256::from(5).abi_encode(), Some(&unit)).unwrap(), "0.000005 USDC");
        let topics = [alloy::primitives::keccak256("Transfer(address,address,uint256)"), OWNER.into_word(), B256::ZERO];
        assert!(decoder.log(&topics, &U256::MAX.abi_encode(), Some(&unit)).unwrap().ends_with("value: unlimited)"));
        let decimals = data("decimals()", &[]);
        assert_eq!(decoder.answer(&decimals, &U256::from(6).abi_encode(), Some(&unit)).unwrap(), "6");
    }

    #[test]
    fn structs_are_shown_with_all_their_fields_by_name() {
        let code = r#"parseAbi(["struct Fee { address to; uint24 share; }", "function fill(Fee[] fees, (uint8 a, bool b) flags)"])"#;
        let decoder = Decoder::gather(&load(GOOD).unwrap(), code);
        let call = function("fill((address,uint24)[],(uint8,bool))").unwrap();
        let fee = DynSolValue::Tuple(vec![OWNER.into(), DynSolValue::Uint(U256::from(7), 24)]);
        let flags = DynSolValue::Tuple(vec![DynSolValue::Uint(U256::from(1), 8), true.into()]);
        let data = call.abi_encode_input(&[DynSolValue::Array(vec![fee]), flags]).unwrap();
        assert_eq!(
            decoder.call(&data).unwrap(),
            format!("fill(fees: [(to: {OWNER}, share: 7)], flags: (a: 1, b: true))")
        );
        assert_eq!(decoder.signature(call.selector().0).unwrap(), "fill((address,uint24)[],(uint8,bool))");
    }

    #[test]
    fn standard_token_signatures_are_built_in() {
        let decoder = Decoder::gather(&load(GOOD).unwrap(), "import { erc20Abi } from \"viem\";");
        let transfer = alloy::primitives::keccak256("Transfer(address,address,uint256)");
        let topics = [transfer, OWNER.into_word(), Address::ZERO.into_word()];
        let text = decoder.log(&topics, &U256::from(5).abi_encode(), None).unwrap();
        assert_eq!(text, format!("Transfer(from: {OWNER}, to: {}, value: 5)", Address::ZERO));
        let unique = [topics.as_slice(), &[B256::with_last_byte(9)]].concat();
        assert!(decoder.log(&unique, &[], None).unwrap().ends_with("value: 9)"), "a transfer of an ERC-721 token");
        assert_eq!(decoder.log(&[B256::ZERO], &[], None), None);
    }

    #[test]
    fn an_abi_that_build_put_into_the_code_is_known() {
        let item = r#"{"type":"function","name":"harvest","stateMutability":"view","inputs":[],"outputs":[{"name":"won","type":"uint256"}]}"#;
        let decoder = Decoder::gather(&load(GOOD).unwrap(), &format!("const abi_json = [{item}];\n"));
        assert_eq!(decoder.call(&data("harvest()", &[])).unwrap(), "harvest()");
        assert_eq!(decoder.answer(&data("harvest()", &[]), &U256::from(7).abi_encode(), None).unwrap(), "won: 7");
    }

    #[test]
    fn reverts_are_shown_in_words() {
        let decoder = decoder();
        assert_eq!(decoder.revert(&Revert::from("too late").abi_encode()), "\"too late\"");
        let paused = Error::parse("error Paused(uint256 since)").unwrap();
        let data = [paused.selector().as_slice(), &U256::from(9).abi_encode()].concat();
        assert_eq!(decoder.revert(&data), "Paused(since: 9)");
        assert_eq!(decoder.revert(&[1, 2]), "0x0102");
        assert!(decoder.revert(&[1, 2, 3, 4]).starts_with("0x01020304, an error of the contract"));
        assert_eq!(decoder.revert(&[]), "without saying why");
    }

    #[test]
    fn a_reason_that_was_cut_off_is_shown_as_far_as_it_goes() {
        let decoder = decoder();
        let recorded = |reason: &str| decoder.revert(&Revert::from(reason).abi_encode()[..100]);
        assert_eq!(recorded("ERC20: transfer amount exceeds balance"), "\"ERC20: transfer amount exceeds b\"…");
        let fits = "a".repeat(32);
        assert_eq!(recorded(&fits), format!("\"{fits}\""));
        // The euro sign has three bytes.
        for (before, kept) in [(29, "€"), (30, ""), (31, "")] {
            let start = "a".repeat(before);
            assert_eq!(recorded(&format!("{start}€ and more")), format!("\"{start}{kept}\"…"));
        }

        let mut data = Revert::from("a".repeat(40)).abi_encode();
        assert!(decoder.revert(&data[..67]).starts_with("0x08c379a0"), "the length is incomplete");
        data[35] = 0xff;
        assert!(decoder.revert(&data[..100]).starts_with("0x08c379a0"), "the offset points elsewhere");
    }

    proptest! {
        #[test]
        fn arbitrary_code_and_data_never_panic(code: String, data: Vec<u8>) {
            let decoder = Decoder::gather(&load(GOOD).unwrap(), &code);
            let topic = [B256::ZERO];
            let _shown = (decoder.call(&data), decoder.answer(&data, &data, None), decoder.revert(&data), decoder.log(&topic, &data, None));
        }
    }
}
