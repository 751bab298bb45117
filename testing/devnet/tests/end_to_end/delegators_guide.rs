//! The delegators' guide, word for word: its commands delegate stake on a devnet's contracts, and take it back. The devnet
//! prints the variables that they need.

use std::process::{Command, Output};

const GUIDE: &str = include_str!("../../../../docs/network/delegate.md");
/// Blocks of a devnet for which withdrawn stake can still be slashed.
const UNBONDING: u64 = 10;

/// The guide's commands, block by block.
fn blocks() -> Vec<&'static str> {
    GUIDE.split("```sh\n").skip(1).map(|rest| rest.split("```").next().unwrap()).collect()
}

/// A shell with `cast`, and with the variables that the devnet prints.
struct Shell {
    path: String,
    exports: String,
}

impl Shell {
    fn new(printed: &str) -> Self {
        let cast = ditto_fixtures::npm::foundry("cast").unwrap();
        let exports: Vec<&str> = printed.lines().filter(|line| line.starts_with("  export ")).collect();
        let path = format!("{}:{}", cast.parent().unwrap().display(), std::env::var("PATH").unwrap());
        Self { path, exports: exports.join("\n") }
    }

    fn run(&self, script: &str) -> Output {
        let script = format!("set -euo pipefail\n{}\n{script}", self.exports);
        Command::new("bash").args(["-c", &script]).env("PATH", &self.path).output().unwrap()
    }

    /// The output of a script that must succeed.
    fn output_of(&self, script: &str) -> String {
        let Output { status, stdout, stderr } = self.run(script);
        let (output, errors) = (String::from_utf8_lossy(&stdout).into_owned(), String::from_utf8_lossy(&stderr));
        assert!(status.success(), "{script}\n{output}{errors}");
        output
    }

    /// A number that a contract on L1 returns.
    fn number(&self, call: &str) -> u64 {
        let output = self.output_of(&format!("cast call --rpc-url $L1 {call}"));
        output.split_whitespace().next().unwrap().trim_matches(['[', ']']).parse().unwrap()
    }
}

pub fn works_word_for_word(printed: &str) {
    let shell = Shell::new(printed);
    // One block per transaction, however long the commands take. Slashing is possible only after some blocks.
    for request in ["evm_setIntervalMining 0", "evm_setAutomine true", &format!("anvil_mine {}", 2 * UNBONDING)] {
        shell.output_of(&format!("cast rpc --rpc-url $L1 {request}"));
    }

    let [on_target, on_l1, delegating, leaving, back] = blocks()[..] else { panic!("other blocks than these") };
    let ether = 10_u64.pow(18);
    let tokens = || shell.number("$TOKEN 'balanceOf(address)(uint256)' $STAKER");
    let delegated = || {
        shell.number(
            "$DELEGATION 'getOperatorsShares(address[],address[])(uint256[][])' \"[$OPERATOR]\" \"[$STRATEGY]\"",
        )
    };
    let output = shell.output_of(on_target);
    let output: Vec<&str> = output.lines().collect();
    assert_eq!(output, ["100000000000000000 [1e17]", "600", "2", "0"], "a tenth, for ten minutes, and never yet");
    let output = shell.output_of(on_l1);
    assert!(output.contains("(1000000000000000000 [1e18], 0, 0)"), "all is allocated: {output}");
    assert!(!output.lines().next().unwrap().contains("0x0000000000000000000000000000000000000000"), "{output}");

    let own = delegated();
    shell.output_of(delegating);
    assert_eq!((tokens(), delegated()), (9 * ether, own + ether), "the staker's, and the operator's own");
    shell.output_of(leaving);
    assert_eq!((tokens(), delegated()), (9 * ether, own), "on the way");
    let early = shell.run(back);
    assert!(!early.status.success(), "the delay is not over");
    shell.output_of(&format!("cast rpc --rpc-url $L1 anvil_mine {UNBONDING}"));
    shell.output_of(back);
    assert_eq!(tokens(), 10 * ether);
}
