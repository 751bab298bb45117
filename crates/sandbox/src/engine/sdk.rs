//! The SDK's JavaScript, by edition. `sdk/1` is frozen: operators of the first release run exactly the same.

use std::sync::LazyLock;

use crate::edition::Edition;

/// A module's name and its source.
type Module = (&'static str, &'static str);

/// One edition.
pub(crate) struct Sdk {
    /// In loading order: each is available to the following ones. Names that start with `ditto:` are internal;
    /// workflows may import the others.
    pub(crate) modules: &'static [Module],
    /// Creates `ctx` and makes the run; loaded last.
    pub(crate) driver: Module,
    /// Removes everything that differs between machines or runs.
    pub(crate) lockdown: Module,
}

impl Sdk {
    pub(crate) fn of(edition: Edition) -> &'static Self {
        match edition {
            Edition::One => &ONE,
            Edition::Two => &TWO,
            Edition::Three => &THREE,
        }
    }

    /// The source of a package that workflows may import.
    pub(crate) fn package(&self, name: &str) -> Option<&'static str> {
        let own = name.starts_with("ditto:");
        self.modules.iter().find(|(module, _)| !own && *module == name).map(|(_, source)| *source)
    }
}

macro_rules! module {
    ($name:literal, $file:literal) => {
        ($name, include_str!(concat!("../sdk/", $file)))
    };
}

static ONE: Sdk = Sdk {
    modules: &[
        module!("ditto:native", "1/native.js"),
        module!("ditto:bytes", "1/bytes.js"),
        module!("ditto:abi", "1/abi.js"),
        module!("viem", "1/viem.js"),
        module!("@ditto/workflow", "1/workflow.js"),
    ],
    driver: module!("ditto:driver", "1/driver.js"),
    lockdown: module!("ditto:lockdown", "1/lockdown.js"),
};

static TWO: Sdk = Sdk {
    modules: &[
        module!("ditto:native", "2/native.js"),
        module!("ditto:bytes", "2/bytes.js"),
        module!("ditto:abi", "2/abi.js"),
        module!("ditto:abis", "2/abis.js"),
        module!("ditto:ens", "2/ens.js"),
        module!("ditto:events", "2/events.js"),
        module!("ditto:errors", "2/errors.js"),
        module!("ditto:arguments", "2/arguments.js"),
        module!("ditto:logs", "2/logs.js"),
        module!("ditto:multicall", "2/multicall.js"),
        module!("ditto:reads", "2/reads.js"),
        module!("ditto:prices", "2/prices.js"),
        module!("viem", "2/viem.js"),
        module!("viem/chains", "2/chains.js"),
        module!("viem/ens", "2/viem-ens.js"),
        module!("@ditto/workflow", "2/workflow.js"),
    ],
    driver: module!("ditto:driver", "2/driver.js"),
    // The same language in both editions.
    lockdown: module!("ditto:lockdown", "1/lockdown.js"),
};

/// The second SDK, with a driver around its driver.
static THREE: LazyLock<Sdk> = LazyLock::new(|| {
    let added = [
        ("ditto:second-driver", TWO.driver.1),
        module!("ditto:state", "3/state.js"),
        module!("ditto:feeds", "3/feeds.js"),
        module!("ditto:items", "3/items.js"),
    ];
    Sdk {
        modules: [TWO.modules, &added].concat().leak(),
        driver: module!("ditto:driver", "3/driver.js"),
        lockdown: TWO.lockdown,
    }
});

#[cfg(test)]
mod tests {
    use alloy::primitives::keccak256;

    use super::*;

    #[test]
    fn the_first_edition_sources_match_its_engine_id() {
        let frozen = crate::engine_id::FIRST_SOURCES;
        let sources = ONE.modules.iter().copied().chain([ONE.driver, ONE.lockdown]);
        for (name, source) in sources {
            assert!(frozen.contains(&format!("{name} {}\n", keccak256(source))), "{name} is frozen");
        }
    }
}
