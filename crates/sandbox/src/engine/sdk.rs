//! The SDK's JavaScript.

/// A module's name and its source.
pub(crate) type Module = (&'static str, &'static str);

macro_rules! module {
    ($name:literal, $file:literal) => {
        ($name, include_str!(concat!("../sdk/", $file)))
    };
}

/// In loading order: each is available to the following ones. Names that start with `ditto:` are internal; workflows
/// may import the others.
pub(crate) static MODULES: &[Module] = &[
    module!("ditto:native", "native.js"),
    module!("ditto:bytes", "bytes.js"),
    module!("ditto:abi", "abi.js"),
    module!("ditto:abis", "abis.js"),
    module!("ditto:ens", "ens.js"),
    module!("ditto:events", "events.js"),
    module!("ditto:errors", "errors.js"),
    module!("ditto:arguments", "arguments.js"),
    module!("ditto:logs", "logs.js"),
    module!("ditto:sequences", "sequences.js"),
    module!("ditto:reads", "reads.js"),
    module!("ditto:prices", "prices.js"),
    module!("ditto:calls", "calls.js"),
    module!("ditto:state", "state.js"),
    module!("ditto:feeds", "feeds.js"),
    module!("ditto:items", "items.js"),
    module!("ditto:additions", "additions.js"),
    module!("viem", "viem.js"),
    module!("viem/chains", "chains.js"),
    module!("viem/ens", "viem-ens.js"),
    module!("@ditto/workflow", "workflow.js"),
];
/// Creates `ctx` and makes the run; loaded last.
pub(crate) static DRIVER: Module = module!("ditto:driver", "driver.js");
/// Removes everything that differs between machines or runs.
pub(crate) static LOCKDOWN: Module = module!("ditto:lockdown", "lockdown.js");

/// The source of a package that workflows may import.
pub(crate) fn package(name: &str) -> Option<&'static str> {
    let own = name.starts_with("ditto:");
    MODULES.iter().find(|(module, _)| !own && *module == name).map(|(_, source)| *source)
}
