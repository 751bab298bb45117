//! Parses signatures: human-readable text, as viem's `parseAbi` accepts it with named structs, or a JSON ABI item.
//!
//! An unknown type is refused: a misspelled one would give another selector, and so another call.

use std::collections::BTreeMap;

use alloy::dyn_abi::DynSolType;
use alloy::json_abi::{Error, Event, EventParam, Function, Param, StateMutability};
use serde::de::DeserializeOwned;
use serde_json::Value;

/// Longest signature, in bytes.
const MAX_SIGNATURE: usize = 2_048;
/// Longest JSON, in bytes. Compilers write much besides the signature.
const MAX_JSON: usize = 64 * 1_024;
/// Maximum number of brackets in one signature, because the reader recurses.
const MAX_BRACKETS: usize = 64;
/// Words that describe a function and do not change its selector.
const MODIFIERS: [&str; 10] =
    ["external", "public", "internal", "private", "virtual", "override", "constant", "nonpayable", "payable", "pure"];

/// Structs by name, as `struct Order { address maker; uint256 amount; }` declares them.
#[derive(Clone, Debug, Default)]
pub(crate) struct Structs(BTreeMap<String, Vec<Param>>);

impl Structs {
    /// Adds a declaration. A struct must be declared before the structs that use it.
    ///
    /// # Errors
    /// When the text is not a valid declaration.
    pub(crate) fn declare(&mut self, text: &str) -> Result<(), String> {
        let mut reader = Reader::new(text, self)?;
        if reader.word() != Some("struct") {
            return Err("it does not begin with `struct`".into());
        }
        let name = reader.name()?;
        reader.expect('{')?;
        let mut fields = Vec::new();
        while !reader.eat('}') {
            fields.push(reader.param()?.0);
            reader.expect(';')?;
        }
        let name = name.to_owned();
        self.0.insert(name, fields);
        Ok(())
    }
}

/// Reads a function: `transfer(address to, uint256 amount)`, with or without `function`, or its JSON.
///
/// # Errors
/// When the text is not a valid signature.
pub(crate) fn function(text: &str, structs: &Structs) -> Result<Function, String> {
    if let Some(mut function) = json::<Function>(text, "function")? {
        function.inputs.iter_mut().chain(&mut function.outputs).try_for_each(normalize_param)?;
        return Ok(function);
    }
    let mut reader = Reader::new(text, structs)?;
    let name = reader.item("function")?.to_owned();
    let inputs = reader.plain_params()?;
    let mut outputs = Vec::new();
    let mut state_mutability = StateMutability::NonPayable;
    while let Some(word) = reader.word() {
        match word {
            "returns" => {
                reader.expect('(')?;
                outputs = reader.plain_params()?;
            }
            "view" => state_mutability = StateMutability::View,
            word if MODIFIERS.contains(&word) => {}
            word => return Err(format!("{word:?} has no meaning after the parameters")),
        }
    }
    reader.end()?;
    Ok(Function { name, inputs, outputs, state_mutability })
}

/// Reads an event: `Transfer(address indexed from, address indexed to, uint256 value)`, or its JSON.
///
/// # Errors
/// When the text is not a valid signature.
pub(crate) fn event(text: &str, structs: &Structs) -> Result<Event, String> {
    if let Some(mut event) = json::<Event>(text, "event")? {
        for input in &mut event.inputs {
            let mut param = Param::new(&input.name, &input.ty, input.components.clone(), None)
                .map_err(|error| error.to_string())?;
            normalize_param(&mut param)?;
            input.components = param.components;
            input.internal_type = None;
        }
        return Ok(event);
    }
    let mut reader = Reader::new(text, structs)?;
    let name = reader.item("event")?.to_owned();
    let inputs = reader.params()?.into_iter().map(|(param, indexed)| EventParam {
        ty: param.ty,
        name: param.name,
        indexed,
        components: param.components,
        internal_type: None,
    });
    let inputs = inputs.collect();
    let anonymous = match reader.word() {
        None => false,
        Some("anonymous") => true,
        Some(word) => return Err(format!("{word:?} has no meaning after the parameters")),
    };
    reader.end()?;
    Ok(Event { name, inputs, anonymous })
}

/// Reads an error: `Paused(uint256 since)`, with or without `error`, or its JSON.
///
/// # Errors
/// When the text is not a valid signature.
pub(crate) fn error(text: &str, structs: &Structs) -> Result<Error, String> {
    if let Some(mut error) = json::<Error>(text, "error")? {
        error.inputs.iter_mut().try_for_each(normalize_param)?;
        return Ok(error);
    }
    let mut reader = Reader::new(text, structs)?;
    let name = reader.item("error")?.to_owned();
    let inputs = reader.plain_params()?;
    reader.end()?;
    Ok(Error { name, inputs })
}

/// Parses a JSON ABI item, or a list with one such item; `None` if the text is not JSON.
fn json<T: DeserializeOwned>(text: &str, kind: &str) -> Result<Option<T>, String> {
    if !text.trim_start().starts_with(['{', '[']) {
        return Ok(None);
    }
    if text.len() > MAX_JSON {
        return Err(format!("the JSON has {} bytes, {MAX_JSON} are read", text.len()));
    }
    let read: Value = serde_json::from_str(text).map_err(|error| format!("it is not JSON: {error}"))?;
    let mut items = match read {
        Value::Array(items) => items,
        item => vec![item],
    };
    items.retain(|item| item["type"] == kind);
    match (items.pop(), items.len()) {
        (Some(Value::Object(mut item)), 0) => {
            // viem leaves these out.
            for (key, default) in [("anonymous", Value::Bool(false)), ("outputs", Value::Array(Vec::new()))] {
                item.entry(key).or_insert(default);
            }
            serde_json::from_value(item.into()).map(Some).map_err(|error| error.to_string())
        }
        (None, _) => Err(format!("this JSON holds no {kind}")),
        (Some(_), more) => Err(format!("this JSON holds {} {kind}s: keep only the one you mean", more + 1)),
    }
}

/// Removes the compiler's `internalType` from a parameter and its fields, and checks their types.
fn normalize_param(param: &mut Param) -> Result<(), String> {
    param.internal_type = None;
    param.components.iter_mut().try_for_each(normalize_param)?;
    parse_type(&param.selector_type()).map(drop)
}

/// Parses a type, and refuses any spelling but the canonical one.
pub(crate) fn parse_type(name: &str) -> Result<DynSolType, String> {
    let found = name.parse::<DynSolType>().map_err(|_| format!("{name:?} is not a type"))?;
    // The library writes a struct of one field as `(type,)`, as Rust writes tuples.
    let canonical = found.sol_type_name().replace(",)", ")");
    if canonical == name { Ok(found) } else { Err(format!("{name:?} is written {canonical:?}")) }
}

struct Reader<'a> {
    rest: &'a str,
    structs: &'a Structs,
}

impl<'a> Reader<'a> {
    fn new(text: &'a str, structs: &'a Structs) -> Result<Self, String> {
        if text.len() > MAX_SIGNATURE {
            return Err(format!("the signature has {} bytes; at most {MAX_SIGNATURE} are allowed", text.len()));
        }
        if text.bytes().filter(|byte| matches!(byte, b'(' | b'[')).count() > MAX_BRACKETS {
            return Err(format!("the signature has more than {MAX_BRACKETS} brackets"));
        }
        Ok(Self { rest: text.trim(), structs })
    }

    /// The next word, if a word follows.
    fn word(&mut self) -> Option<&'a str> {
        self.rest = self.rest.trim_start();
        let part = |c: char| c.is_ascii_alphanumeric() || matches!(c, '_' | '$');
        let end = self.rest.find(|c| !part(c)).unwrap_or(self.rest.len());
        let (word, rest) = self.rest.split_at(end);
        self.rest = rest;
        (!word.is_empty()).then_some(word)
    }

    /// Consumes the character, if it is the next one.
    fn eat(&mut self, mark: char) -> bool {
        let Some(rest) = self.rest.trim_start().strip_prefix(mark) else { return false };
        self.rest = rest;
        true
    }

    fn expect(&mut self, mark: char) -> Result<(), String> {
        if self.eat(mark) { Ok(()) } else { Err(self.missing(&format!("{mark:?}"))) }
    }

    fn missing(&self, what: &str) -> String {
        match self.rest.trim_start() {
            "" => format!("{what} is missing at its end"),
            rest => format!("{what} is missing before {:?}", rest.chars().take(24).collect::<String>()),
        }
    }

    fn name(&mut self) -> Result<&'a str, String> {
        let missing = self.missing("a name");
        self.word().filter(|word| !word.starts_with(|c: char| c.is_ascii_digit())).ok_or(missing)
    }

    /// Reads a name, with or without its kind before it, and the bracket after it.
    fn item(&mut self, kind: &str) -> Result<&'a str, String> {
        let mut name = self.name()?;
        if name == kind && !self.rest.trim_start().starts_with('(') {
            name = self.name()?;
        }
        self.expect('(')?;
        Ok(name)
    }

    /// Reads the parameters up to the closing bracket.
    fn params(&mut self) -> Result<Vec<(Param, bool)>, String> {
        let mut params = Vec::new();
        if self.eat(')') {
            return Ok(params);
        }
        loop {
            params.push(self.param()?);
            if self.eat(')') {
                return Ok(params);
            }
            self.expect(',')?;
        }
    }

    /// Like [`Self::params`], where `indexed` has no meaning.
    fn plain_params(&mut self) -> Result<Vec<Param>, String> {
        Ok(self.params()?.into_iter().map(|(param, _)| param).collect())
    }

    /// Reads a parameter, and whether it is indexed.
    fn param(&mut self) -> Result<(Param, bool), String> {
        let (mut ty, components) = self.base()?;
        while self.eat('[') {
            let size = self.word().unwrap_or_default();
            self.expect(']')?;
            ty = format!("{ty}[{size}]");
        }
        let mut param = Param { ty, name: String::new(), components, internal_type: None };
        parse_type(&param.selector_type())?;
        let mut indexed = false;
        while let Some(word) = self.word() {
            match word {
                "indexed" => indexed = true,
                "memory" | "calldata" | "storage" => {}
                "payable" if param.ty.starts_with("address") => {}
                name if param.name.is_empty() => param.name = name.to_owned(),
                other => return Err(format!("{other:?} follows the name {:?}", param.name)),
            }
        }
        Ok((param, indexed))
    }

    /// Reads a type without its list brackets; for a struct, with its fields.
    fn base(&mut self) -> Result<(String, Vec<Param>), String> {
        if self.eat('(') {
            return Ok(("tuple".into(), self.plain_params()?));
        }
        let missing = self.missing("a type");
        match self.word().ok_or(missing)? {
            "tuple" if self.eat('(') => Ok(("tuple".into(), self.plain_params()?)),
            "uint" => Ok(("uint256".into(), Vec::new())),
            "int" => Ok(("int256".into(), Vec::new())),
            name => match self.structs.0.get(name) {
                Some(fields) => Ok(("tuple".into(), fields.clone())),
                None => parse_type(name).map(|_| (name.to_owned(), Vec::new())),
            },
        }
    }

    fn end(&mut self) -> Result<(), String> {
        self.eat(';');
        match self.rest.trim() {
            "" => Ok(()),
            rest => Err(format!("{rest:?} follows its end")),
        }
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use alloy::primitives::keccak256;
    use proptest::prelude::*;

    use super::*;

    fn selector(text: &str) -> String {
        function(text, &Structs::default()).unwrap().selector().to_string()
    }

    #[test]
    fn one_function_has_one_selector_however_it_is_written() {
        let canonical = "exactInputSingle((address,address,uint24,address,uint256,uint256,uint160))";
        let named = "function exactInputSingle((address tokenIn, address tokenOut, uint24 fee, address recipient, uint \
                     amountIn, uint256 amountOutMinimum, uint160 sqrtPriceLimitX96) calldata params) external payable returns \
                     (uint256 amountOut);";
        // As in Uniswap's SwapRouter02.
        assert_eq!(selector(canonical), "0x04e45aaf");
        assert_eq!(selector(named), "0x04e45aaf");
        assert_eq!(selector("pay(address payable to)"), selector("pay(address)"));
        assert_eq!(selector("f((uint8 a, (bool b)[2] c)[] list)"), selector("function f((uint8,(bool)[2])[])"));
        assert_eq!(
            selector("function()"),
            keccak256("function()")[..4].iter().fold("0x".into(), |text, byte| format!("{text}{byte:02x}"))
        );
    }

    #[test]
    fn an_item_of_a_json_abi_is_read_as_well() {
        let item = r#"{ "type": "function", "name": "fill", "stateMutability": "payable", "outputs": [], "inputs": [{ "name": "order",
            "type": "tuple", "internalType": "struct Book.Order", "components": [{ "name": "maker", "type": "address", "internalType": "address" }] }] }"#;
        let read = function(item, &Structs::default()).unwrap();
        assert_eq!((read.signature(), read.inputs[0].components[0].name.as_str()), ("fill((address))".into(), "maker"));
        let alone =
            format!("[{item}, {{ \"type\": \"event\", \"name\": \"E\", \"inputs\": [], \"anonymous\": false }}]");
        assert_eq!(function(&alone, &Structs::default()).unwrap(), read);
        assert_eq!(event(&alone, &Structs::default()).unwrap().name, "E");
        assert!(function(&format!("[{item}, {item}]"), &Structs::default()).unwrap_err().contains("2 functions"));
        assert!(function("[]", &Structs::default()).unwrap_err().contains("no function"));
    }

    #[test]
    fn structs_are_known_by_their_names() {
        let mut structs = Structs::default();
        structs.declare("struct Fee { address to; uint24 share; }").unwrap();
        structs.declare("struct Order { address maker; Fee[] fees; }").unwrap();
        let read = function("function fill(Order order, bytes data)", &structs).unwrap();
        assert_eq!(read.signature(), "fill((address,(address,uint24)[]),bytes)");
        assert!(function("fill(Order order)", &Structs::default()).unwrap_err().contains("\"Order\" is not a type"));
    }

    #[test]
    fn invalid_signatures_are_rejected_with_the_cause() {
        for (text, cause) in [
            ("transfer", "'(' is missing at its end"),
            ("transfer(adress to)", "\"adress\" is not a type"),
            ("transfer(uint7 a)", "\"uint7\" is not a type"),
            ("transfer(address to uint256 amount)", "\"uint256\" follows the name \"to\""),
            ("transfer(address,)", "a type is missing before \")\""),
            ("transfer(address) veiw", "\"veiw\" has no meaning"),
            ("transfer(address) view)", "\")\" follows its end"),
            ("", "a name is missing"),
        ] {
            let message = function(text, &Structs::default()).unwrap_err();
            assert!(message.contains(cause), "{text}: {message}");
        }
        assert!(event("Transfer(address indexed from) anonymous", &Structs::default()).unwrap().anonymous);
    }

    proptest! {
        #[test]
        fn the_parser_agrees_with_the_library(text in "[a-c]{1,3}\\((address|uint8|bytes32\\[\\]|\\(bool,int\\)|string)( [x-z]{1,2})?\\)") {
            let theirs = Function::parse(&text).unwrap();
            prop_assert_eq!(function(&text, &Structs::default()).unwrap().selector(), theirs.selector());
        }

        #[test]
        fn junk_never_panics(text in "[a-c0-9(){}\\[\\], ;\"]{0,60}") {
            let structs = &mut Structs::default();
            let _read = (function(&text, structs), event(&text, structs), error(&text, structs), structs.declare(&text));
        }
    }
}
