//! Every public path of a release, which programs may use. This file only has to compile.
#![allow(unused_imports)]

use ditto_operator::activation::{Activation as _, Presence as _};
use ditto_operator::apart::watch as _;
use ditto_operator::arguments::parse as _;
use ditto_operator::attest::interchange::{
    Elsewhere as _, Exporting as _, Imported as _, Interchange as _, InterchangeError as _, Metadata as _,
    SignedProposal as _, SignedVerdicts as _, export as _, import as _, parse as _,
};
use ditto_operator::attest::journal_command::{JournalCommand as _, act as _, init_if_new as _, make_state_dir as _};
use ditto_operator::attest::reveal::{Reveal as _, follow as _};
use ditto_operator::attest::sent::{Sent as _, arrivals as _, resend as _};
use ditto_operator::attest::since::{ClockBehind as _, follow as _};
use ditto_operator::attest::{
    Ballot as _, Cast as _, Entry as _, Item as _, Journal as _, JournalError as _, Judge as _, Judged as _, Sign as _,
    interchange as _, journal_command as _, reveal as _, sent as _, since as _, verdict as _,
};
use ditto_operator::author_api::config::AuthorsConfig as _;
use ditto_operator::author_api::html::Text as _;
use ditto_operator::author_api::page::{Pages as _, account as _, home as _, style as _, workflow as _};
use ditto_operator::author_api::recent::{Recent as _, Run as _};
use ditto_operator::author_api::server::{Shown as _, serve as _};
use ditto_operator::author_api::{
    AuthorsConfig as _, Recent as _, config as _, html as _, page as _, recent as _, server as _,
};
use ditto_operator::board::{Board as _, SlotCounts as _, log_slots as _};
use ditto_operator::build::account::execute as _;
use ditto_operator::build::dry_run::{DryRuns as _, Trial as _, in_words as _};
use ditto_operator::build::policy::{Breach as _, read as _};
use ditto_operator::build::{
    Build as _, Finding as _, NoPolicy as _, Reading as _, account as _, dry_run as _, policy as _, with_margin as _,
};
use ditto_operator::check::run as _;
use ditto_operator::config::{KeysConfig as _, OperatorConfig as _, StagesConfig as _};
use ditto_operator::doctor::{DoctorOptions as _, Finding as _, Status as _, run as _};
use ditto_operator::document::signature::{Structs as _, error as _, event as _, function as _};
use ditto_operator::document::{
    DeclaredError as _, Elsewhere as _, Import as _, ImportError as _, ImportedJob as _, MAX_DOCUMENT as _,
    Options as _, TriggerKind as _, chains as _, declared_calls as _, declared_steps as _, import as _, parse as _,
    signature as _, single_trigger as _, word as _,
};
use ditto_operator::gossip::{listen as _, questions as _};
use ditto_operator::history::chain::ask as _;
use ditto_operator::history::command::{TraceOptions as _, act as _};
use ditto_operator::history::ends::Endings as _;
use ditto_operator::history::{
    DROPPED as _, Event as _, History as _, HistoryConfig as _, Line as _, chain as _, command as _, ends as _,
    trace as _,
};
use ditto_operator::ingest::due::{
    Candidate as _, Events as _, Look as _, Looked as _, Occurrences as _, REVERTS as _, Turns as _, Unknown as _,
};
use ditto_operator::ingest::options::{
    KEY as _, MAX_LATE_HOURS as _, MAX_REPLACES as _, Options as _, OptionsError as _, Successes as _, for_script as _,
};
use ditto_operator::ingest::triggers::{
    Comparison as _, Condition as _, EventFilter as _, KIND_CONDITION as _, KIND_CRON as _, KIND_EVENT as _,
    KIND_INTERVAL as _, KIND_LIMIT as _, Limit as _, MAX_TRIGGER_BYTES as _, MAX_TRIGGERS as _, PublishedTrigger as _,
    Reading as _, Span as _, Trigger as _, TriggerError as _, cron_names_a_day as _,
};
use ditto_operator::ingest::{
    Checks as _, CodeError as _, Plan as _, PublishedTrigger as _, Registry as _, Trigger as _, TriggerError as _,
    Workflow as _, due as _, options as _, slots as _, triggers as _,
};
use ditto_operator::keys::{
    ControllerOptions as _, GenerateOptions as _, KeysCommand as _, SendFlags as _, SetSignerOptions as _, act as _,
    deregister as _, generate as _, register as _, set_active as _, set_signer as _,
};
use ditto_operator::metrics::{describe as _, describe_all as _};
use ditto_operator::neighbour::{Neighbour as _, watch as _};
use ditto_operator::node::{Ends as _, Fault as _, Interpose as _, Keys as _, Node as _};
use ditto_operator::pipeline::{Parts as _, start as _};
use ditto_operator::propose::{Item as _, OpenSlot as _, Propose as _};
use ditto_operator::rules::Rules as _;
use ditto_operator::run::{RunOptions as _, run as _};
use ditto_operator::signer::watch as _;
use ditto_operator::simulate::prefetch::follow as _;
use ditto_operator::simulate::{
    Costs as _, ReadCache as _, Reader as _, ReadsConfig as _, Runs as _, Simulate as _, Simulated as _,
    SlotReads as _, prefetch as _,
};
use ditto_operator::slot::{Chains as _, Due as _, Engines as _, Note as _, SlotContext as _, begins as _, seed as _};
use ditto_operator::source::Source as _;
use ditto_operator::standby::{
    Ends as _, FIRST as _, Feed as _, Heard as _, Means as _, Standby as _, StandbyConfig as _,
};
use ditto_operator::status::Vitals as _;
use ditto_operator::terminal::{
    BAD as _, BOLD as _, DIM as _, GOOD as _, WARNING as _, hanging as _, in_full as _, wrap as _,
};
use ditto_operator::top::{TopFlags as _, run as _};
use ditto_operator::twin::watch as _;
use ditto_operator::workflow::amount::{Amount as _, AmountError as _};
use ditto_operator::workflow::build::{BuildOptions as _, Built as _, EDITION as _, build as _, run as _};
use ditto_operator::workflow::check::{CheckOptions as _, Finding as _, Status as _, run as _};
use ditto_operator::workflow::import::{ImportOptions as _, run as _};
use ditto_operator::workflow::manifest::{
    AllowTable as _, BudgetTable as _, EarlierTable as _, Form as _, Instant as _, Manifest as _, PolicyTable as _,
    TriggerTable as _,
};
use ditto_operator::workflow::nodes::{
    At as _, Block as _, BlockFlag as _, RpcFlag as _, apply as _, blocks as _, connect as _, url_for as _,
};
use ditto_operator::workflow::project::{Declared as _, MANIFEST as _, Project as _};
use ditto_operator::workflow::publication::{
    Beside as _, MAX_ARGS as _, MAX_CODE as _, MAX_POLICY as _, ManifestError as _, args as _, declared as _,
    function as _, policy as _, policy_so_far as _, privileged as _, published_args as _, triggers as _, window as _,
};
use ditto_operator::workflow::publish::{PublishOptions as _, run as _};
use ditto_operator::workflow::report::{
    CallReport as _, ChainBlock as _, Cost as _, EventReport as _, Problem as _, ReadReport as _, RunReport as _,
    Trial as _, Used as _, Verdict as _, calls as _, events as _, of_calls as _, read as _,
};
use ditto_operator::workflow::run::{RunOptions as _, run as _};
use ditto_operator::workflow::scaffold::{NewOptions as _, new as _};
use ditto_operator::workflow::watch::attempt::{Attempt as _, attempt as _, code as _};
use ditto_operator::workflow::watch::executions::{Ended as _, Execution as _, Operations as _, occurrences as _};
use ditto_operator::workflow::watch::follow::{WatchOptions as _, run as _};
use ditto_operator::workflow::watch::list::{
    Line as _, ListOptions as _, Publication as _, lines as _, published as _, run as _,
};
use ditto_operator::workflow::watch::logs::{Found as _, logs as _};
use ditto_operator::workflow::watch::look::{Next as _, Standing as _, all as _, at as _, one as _};
use ditto_operator::workflow::watch::nearby::Nearby as _;
use ditto_operator::workflow::watch::network::{
    Announced as _, Network as _, NetworkFlags as _, announced_for as _, follows_second_edition as _,
};
use ditto_operator::workflow::watch::operator::runs as _;
use ditto_operator::workflow::watch::overdue::{Look as _, Memory as _, time_of as _};
use ditto_operator::workflow::watch::pause::{PauseOptions as _, ResumeOptions as _, pause as _, resume as _};
use ditto_operator::workflow::watch::standing::{
    Found as _, NEVER as _, Past as _, find as _, surrounded as _, times as _,
};
use ditto_operator::workflow::watch::state::State as _;
use ditto_operator::workflow::watch::status::{Status as _, StatusOptions as _, look as _, run as _};
use ditto_operator::workflow::watch::stop::{
    CancelOptions as _, OwnerFlags as _, RevokeOptions as _, cancel as _, revoke as _,
};
use ditto_operator::workflow::watch::trouble::{Kind as _, Message as _, Open as _};
use ditto_operator::workflow::watch::{
    attempt as _, executions as _, follow as _, list as _, logs as _, look as _, nearby as _, network as _,
    operator as _, overdue as _, pause as _, standing as _, state as _, status as _, stop as _, trouble as _,
};
use ditto_operator::workflow::{
    WorkflowCommand as _, act as _, amount as _, build as _, check as _, import as _, manifest as _, nodes as _,
    project as _, publication as _, publish as _, report as _, run as _, scaffold as _, watch as _,
};
