//! Fixed networks, which stay the same when seeds draw differently.
//!
//! Each file in `cases/` is a [`Setting`] without the fields that have their defaults. A number as its name is the seed that
//! first drew it.

use anyhow::Context;

use crate::plan::Setting;
use crate::story::Act;
use crate::workflows;

macro_rules! cases {
    ($($name:literal),* $(,)?) => {
        &[$(($name, include_str!(concat!("../cases/", $name, ".json")))),*]
    };
}

/// The name and the file of each case.
const CASES: &[(&str, &str)] = cases![
    "193",
    "6610274",
    "7700009",
    "7700045",
    "9400392",
    "9500239",
    "9500255",
    "9500489",
    "9600130",
    "9600131",
    "9600299",
    "9700070",
    "9900539",
    "9900899",
    "10100129",
    "10100753",
    "10100968",
    "behind-cheaper",
    "between-editions",
    "revert-under-budget",
];

pub fn names() -> impl Iterator<Item = &'static str> {
    CASES.iter().map(|(name, _)| *name)
}

/// # Errors
/// When no case has this name, or its file is not a setting.
pub fn load(name: &str) -> anyhow::Result<Setting> {
    let (_, text) = CASES.iter().find(|(own, _)| *own == name).with_context(|| format!("there is no case {name}"))?;
    parse(text).with_context(|| format!("cannot read cases/{name}.json"))
}

fn parse(text: &str) -> serde_json::Result<Setting> {
    let mut setting: Setting = serde_json::from_str(text)?;
    for step in &mut setting.story {
        if let Act::Publish(name, spec) = &mut step.act {
            spec.account = workflows::account(*name);
        }
    }
    Ok(setting)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn every_file_is_a_case_that_loads() {
        let folder = std::fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/cases")).unwrap();
        let files: BTreeSet<String> = folder.map(|file| file.unwrap().file_name().into_string().unwrap()).collect();
        assert_eq!(files, names().map(|name| format!("{name}.json")).collect());
        for name in names() {
            load(name).unwrap();
        }
    }

    #[test]
    fn three_cases_have_endpoints_half_a_second_away() {
        for name in ["9900899", "10100753", "9500239"] {
            assert_eq!(load(name).unwrap().distance.round_trip_ms, 500, "{name}");
        }
    }
}
