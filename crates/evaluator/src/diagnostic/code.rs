//! The stable codes of diagnostics. `docs/reference/diagnostics.md` is generated from their comments.

use strum::IntoEnumIterator;

/// A code keeps its name and meaning in later releases.
#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::IntoStaticStr, strum::EnumIter)]
#[cfg_attr(test, derive(strum::EnumMessage))]
#[strum(serialize_all = "snake_case")]
pub enum Code {
    /// `account` is no smart account that operators can act for. `workflow account prepare` prepares a wallet or a Safe.
    AccountUnusable,
    /// An allowance remains after a run, and neither cancelling nor revoking ends it. Approve only what the run spends.
    ApprovalRemains,
    /// The session's budget or fee limit for the day is spent. It renews at 00:00 UTC.
    BudgetSpent,
    /// The calls need more gas than `policy.max_call_gas`, or than a vault's gas limit, allows. Raise the limit.
    CallGas,
    /// The account has cancelled or replaced the workflow.
    Cancelled,
    /// The workflow reads a chain that the network does not follow, so its runs fail or its trigger never fires.
    ChainNotFollowed,
    /// An error, usually an endpoint's, has prevented the checks for other risks. Try again, or use another endpoint.
    CheckFailed,
    /// A check of the script's source has found a probable mistake. The message names the line.
    CodeMistake,
    /// Blocks have too little room, so due runs may wait.
    Congestion,
    /// The curator that the workflow follows has announced or withdrawn a version, or can change it with little notice.
    Curator,
    /// A curator's version contains the curator's own address, which may then receive what followers pay for.
    CuratorAddress,
    /// The workflow has executed as often as its `count` allows.
    Done,
    /// Another workflow of the account does the same, or may do so. Both would pay, so cancel one or reuse its name.
    Duplicate,
    /// An edit removes most of a list's recipients. If it is meant as a second list, give it another `name`.
    EditDropsRecipients,
    /// An edit drops a run or events that the old version still owes. Make up for them, or edit later.
    EditDropsWork,
    /// An edit may pay somebody again, under a new key or at a new time. Publish it later.
    EditPaysAgain,
    /// An edit takes over a run or events that the old version still owes, and acts at once.
    EditTakesOver,
    /// The endpoint lacks old logs or a method, so the report may be incomplete. Use another endpoint.
    EndpointIncomplete,
    /// `valid_until` has passed.
    Expired,
    /// The chain, or the executors, ask more for a unit of gas than the workflow's cap. It runs when the fee falls.
    FeeCap,
    /// The funds for gas suffice only up to the base fee in the value `base_fee_wei`. Add ether before fees rise.
    FeeHeadroom,
    /// A fee cap or a daily fee limit is so high that it protects nothing, or so low that runs are left out.
    FeeLimit,
    /// A feed has conflicting values, so runs are deferred.
    FeedConflict,
    /// The script reads only the first of a run's events, so the others are lost. Handle all of `ctx.events`.
    FirstEventOnly,
    /// Closing cannot return some funds. Close the account again when the cause is gone.
    FundsRemain,
    /// Events, items or due times were given up without a run. The message says which, and whether `retry` can pay them.
    GivenUp,
    /// Governance has announced a change of operators, contracts or fees. Owners can leave before it applies.
    GovernanceChange,
    /// Another grant of the wallet stays open. End it, unless the value `used` says that a workflow needs it.
    GrantOpen,
    /// The wallet's grant ends or is used up before a run that needs it. Grant a new one.
    GrantTooSmall,
    /// The wallet's grant cannot be redeemed now. The value `state` says why.
    GrantUnusable,
    /// A run may wait for the grant's next period. It is late, but not lost.
    GrantWait,
    /// An operation of an earlier version may still execute once.
    InFlight,
    /// A publication continues the `count` of a cancelled workflow of the same name. Give a new order another `name`.
    InheritsCount,
    /// The workflow waits for its `interval`.
    IntervalWait,
    /// A trigger cannot be read or evaluated, has no contract, or never matches the contract's events. Correct it.
    InvalidTrigger,
    /// A run that began with `items` got plain calls from the script. Return `items` until the run ends.
    ItemsExpected,
    /// Items were skipped, or would be. `workflow status --csv` lists them, and `workflow retry` pays them.
    ItemsSkipped,
    /// The keys of a list changed during a run. A key must not depend on the slot or the time.
    KeysChanged,
    /// The account or vault lacks the tokens or ether that its calls pay. The run waits for them.
    LacksFunds,
    /// The last execution reverted on the chain.
    LastRunReverted,
    /// A list's keys, recipients or amounts become public on the chain.
    ListIsPublic,
    /// A value in the manifest is probably not what was meant. The message names the key.
    ManifestMistake,
    /// The network does not follow the edition of this release. The message names the slot, or the step to take.
    NeedsEdition,
    /// The triggers never fire together, or not within a year.
    NeverDue,
    /// A call's target has no code, so the call succeeds and does nothing.
    NoContract,
    /// No executor is on duty at the vault's `DittoEntryPoint`.
    NoExecutor,
    /// The account, its paymaster or the vault cannot pay for a run's gas. Send it ether.
    NoGasFunds,
    /// The account has no open session for the workflow. Publishing opens one.
    NoSession,
    /// `valid_after` has not come yet.
    NotBegun,
    /// `workflow test` found no due run. The message says what the workflow waits for.
    NotDue,
    /// The vault's entry lies beyond the number that executors follow by default, so it does not run.
    NotFollowed,
    /// A part of the check was not possible, so the result of a run is unknown.
    NotTried,
    /// The last due time had nothing to do, and operators do not repeat it. Waiting events need a later event or scheduled time.
    NothingToDo,
    /// A condition waits longer than full nodes keep state. The value `longest_seconds` is the longest wait that works.
    OldState,
    /// The operator that was asked is not ready, has refused the last run, or saw none reach a block.
    OperatorReport,
    /// The session's limits on the chain do not allow a call's arguments or amount.
    OutOfLimits,
    /// A time zone's rules or Pyth's signers have changed since the publication. Publish again.
    Outdated,
    /// A run is owed and has not executed in time. The message has the cause, if it is known.
    Overdue,
    /// The owner has paused the workflow.
    Paused,
    /// An edit moves a run that was already paid, so the new schedule begins with the next one, after the value `left_out`.
    PaydayMoved,
    /// The paymaster would not pay for the operation.
    PaymasterRefuses,
    /// The calls pay `tx.origin`, which is the node that submits the run. Call a function that pays the account.
    PaysSubmitter,
    /// An edit reverts after the time in the value `until`, or if a run advances first. Prepare it again then.
    PlanExpires,
    /// The policy does not allow a call, its value or the paymaster, or cannot be read. Correct it, and publish.
    Policy,
    /// The workflow runs again and again, because a condition or its own events make it due. Set a limit or a filter.
    Repeats,
    /// Publishing ends an earlier version that had other recipients or arguments.
    Replaces,
    /// A token returns `false` instead of reverting, and moves nothing.
    ReturnsFalse,
    /// Several operations in a row have reverted, so the workflow pauses. It tries again at the time in the value `until`.
    RevertPause,
    /// A call reverts in the dry run.
    Reverts,
    /// All operations of a run together would exceed `per_run` or `max_value`.
    RunLimit,
    /// The saved state or a crossing is kept, cleared or cannot be read.
    SavedState,
    /// A schedule or an `interval` leaves out times that were probably meant.
    Schedule,
    /// A schedule is due far more often than it seems to be, by the rules of cron. The message says what to write.
    ScheduleTooOften,
    /// The script throws, exceeds a limit of the sandbox, or returns something invalid.
    ScriptFails,
    /// This view does not run scripts, so it cannot tell whether a due run acts or fails. `workflow status` does.
    ScriptNotRun,
    /// The session is paused, or ends before an operation would.
    SessionClosed,
    /// The chain enforces no limits or no daily limits for the session, or cannot enforce them as written.
    SessionLimits,
    /// A session stays open after its workflow ends, or the account has no room for another one.
    SessionOpen,
    /// A workflow with another name has the same `session_key`, so publishing would end it or change its limits.
    SessionShared,
    /// The endpoint's newest block is far from the clock, so the report may be outdated. The value `timestamp` is its time.
    StaleChain,
    /// Several runs in a row have reverted, so the workflow is suspended. Remove the cause, and publish again.
    Suspended,
    /// A swap has no minimum output, or takes it from a price that anybody can move.
    SwapWithoutMinimum,
    /// The token refuses every transfer of the account. It may be paused.
    TokenStopped,
    /// Too many of the script's reads wait for each other, so it times out at a remote endpoint. Start them together.
    TooManyRounds,
    /// The calls do not fit one operation. Return them as `items`.
    TooLarge,
    /// The run has handled the most items that one run may.
    TooManyItems,
    /// From the base fee in the value `base_fee_wei`, default nodes refuse a run's transaction. Make the run smaller.
    TransactionFeeCap,
    /// A run emits an event that makes the next run due, and no `count` ends that. Narrow the trigger's `filter`.
    TriggersItself,
    /// A token logged nothing for an executed transfer, so it may not have paid. Nothing repeats it: check the balances.
    Unconfirmed,
    /// A condition's function has several results, and the first is compared. Select one with `result`.
    UnnamedResult,
    /// The vault's run would cost its executor more than the fee pays, so executors leave it out.
    Unprofitable,
    /// The account's validation or the EntryPoint refuses the operation.
    Validation,
    /// A trigger on another chain does not wait, so a reorganisation can repeat a run. Choose a wait, and publish again.
    WaitNotChosen,
    /// The wallet no longer delegates to code with Ditto's module.
    WalletDetached,
    /// The network does not serve the account, or has outdated contracts.
    WrongNetwork,
    /// A budget is written in ether for a token with other decimals, or milliseconds are used as a contract's seconds.
    WrongUnit,
}

impl Code {
    #[must_use]
    pub fn name(self) -> &'static str {
        self.into()
    }

    /// Whether the code names a known risk of a wrong payment. Publishing refuses it, unless the author accepts it by name.
    #[must_use]
    pub fn is_risk(self) -> bool {
        matches!(
            self,
            Self::ChainNotFollowed
                | Self::CheckFailed
                | Self::CuratorAddress
                | Self::Duplicate
                | Self::EditDropsRecipients
                | Self::EditDropsWork
                | Self::EditPaysAgain
                | Self::FirstEventOnly
                | Self::InheritsCount
                | Self::NoContract
                | Self::PaysSubmitter
                | Self::RunLimit
                | Self::ScheduleTooOften
                | Self::SessionShared
                | Self::SwapWithoutMinimum
                | Self::TriggersItself
                | Self::UnnamedResult
                | Self::WrongUnit
        )
    }

    pub fn risks() -> impl Iterator<Item = Self> {
        Self::iter().filter(|code| code.is_risk())
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use strum::EnumMessage;

    use super::*;

    const REFERENCE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/reference/diagnostics.md");
    const TABLE: &str = "| Code | Meaning |\n|---|---|\n";

    #[test]
    fn the_reference_explains_every_code() {
        let row = |code: Code| {
            let mark = if code.is_risk() { "**Risk.** " } else { "" };
            format!("| `{}` | {mark}{} |\n", code.name(), code.get_documentation().unwrap())
        };
        let page = std::fs::read_to_string(REFERENCE).unwrap();
        let (introduction, rows) = page.split_once(TABLE).unwrap();
        let expected: String = Code::iter().map(row).collect();
        if std::env::var_os("UPDATE_SCHEMAS").is_some() {
            return std::fs::write(REFERENCE, [introduction, TABLE, &expected].concat()).unwrap();
        }
        assert_eq!(rows, expected, "run this test with UPDATE_SCHEMAS=1");
    }
}
