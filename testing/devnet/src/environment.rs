//! Gives each node the environment variables that are meant for it.
//!
//! Operators and aggregators both read `DITTO_…` variables as configuration, and both refuse keys that they do not know.

use std::path::Path;
use std::process::Command;

use ditto_aggregator::config as aggregator;
use ditto_operator::config as operator;
use ditto_operator::duties::standby;
use serde::de::value::Error;
use serde::de::{DeserializeOwned, Deserializer, Error as _, Visitor};

/// Tables by the prefix of their variables, with their keys: the top level, and the tables that both kinds of node have
/// with different keys.
type Tables = [(&'static str, &'static [&'static str]); 4];

fn operator_tables() -> Tables {
    [
        ("", keys::<operator::OperatorConfig>()),
        ("keys__", keys::<operator::KeysConfig>()),
        ("stages__", keys::<operator::StagesConfig>()),
        ("standby__", keys::<standby::StandbyConfig>()),
    ]
}

fn aggregator_tables() -> Tables {
    [
        ("", keys::<aggregator::AggregatorConfig>()),
        ("keys__", keys::<aggregator::KeysConfig>()),
        ("stages__", keys::<aggregator::StagesConfig>()),
        ("standby__", keys::<aggregator::StandbyConfig>()),
    ]
}

/// A command for this program. A node does not inherit the variables that only the other kind of node knows.
pub(crate) fn command(program: &Path) -> Command {
    let mut command = Command::new(program);
    for (name, _) in std::env::vars_os() {
        if name.to_str().is_some_and(|name| is_withheld(program, name)) {
            command.env_remove(name);
        }
    }
    command
}

/// A variable that neither kind knows reaches both, so that a typing error is still reported.
fn is_withheld(program: &Path, variable: &str) -> bool {
    let Some(path) = variable.strip_prefix(aggregator::ENV_PREFIX).map(str::to_lowercase) else { return false };
    let (own, other) = match program.file_name().and_then(|name| name.to_str()) {
        Some("ditto-aggregator") => (aggregator_tables(), operator_tables()),
        Some("ditto-operator" | "ditto-byzantine") => (operator_tables(), aggregator_tables()),
        _ => return false,
    };
    own.into_iter().zip(other).any(|((table, own), (_, other))| {
        let key = path.strip_prefix(table).and_then(|below| below.split("__").next());
        key.is_some_and(|key| other.contains(&key) && !own.contains(&key))
    })
}

/// The keys of a table, taken from its struct, so that a new section needs no change here.
fn keys<T: DeserializeOwned>() -> &'static [&'static str] {
    let mut keys: &'static [&'static str] = &[];
    // It always fails, after it has noted the keys.
    T::deserialize(KeyReader(&mut keys)).ok();
    keys
}

/// Notes the fields that a struct asks for.
struct KeyReader<'a>(&'a mut &'static [&'static str]);

impl<'de> Deserializer<'de> for KeyReader<'_> {
    type Error = Error;

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        fields: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        *self.0 = fields;
        self.deserialize_any(visitor)
    }

    fn deserialize_any<V: Visitor<'de>>(self, _: V) -> Result<V::Value, Error> {
        Err(Error::custom("there are no values"))
    }

    serde::forward_to_deserialize_any! {
        bool i8 i16 i32 i64 u8 u16 u32 u64 f32 f64 char str string bytes byte_buf option unit unit_struct
        newtype_struct seq tuple tuple_struct map enum identifier ignored_any
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_variable_reaches_only_the_nodes_that_know_it() {
        let programs = ["bin/ditto-operator", "bin/ditto-byzantine", "bin/ditto-aggregator", "bin/anvil"];
        let (operators, aggregators, all) = ([true, true, false, true], [false, false, true, true], [true; 4]);
        for (variable, expected) in [
            ("DITTO_WATCHERS__ANY_KEY", operators),
            ("DITTO_REGISTRY_FIRST_BLOCK", operators),
            ("DITTO_KEYS__SIGNER__FILE", operators),
            ("DITTO_STAGES__SIMULATE__WORKERS", operators),
            ("DITTO_STANDBY__SUBMISSION__MAX_IN_FLIGHT", operators),
            ("DITTO_SUBMISSION__MAX_IN_FLIGHT", aggregators),
            ("DITTO_KEYS__SUBMITTER__FILE", aggregators),
            ("DITTO_STAGES__DRAIN_MS", aggregators),
            ("DITTO_STANDBY__RANK", aggregators),
            ("DITTO_STANDBY__STEP_SECONDS", all),
            ("DITTO_CHAINS__31337__POLL_MS", all),
            ("DITTO_WATCHRES__ANY_KEY", all),
            ("WATCHERS", all),
        ] {
            assert_eq!(programs.map(|program| !is_withheld(Path::new(program), variable)), expected, "{variable}");
        }
    }
}
