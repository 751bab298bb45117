//! Every public path of a release, which programs may use. This file only has to compile.
#![allow(unused_imports)]

use ditto_core::admission::{
    Accepted as _, AcceptedSets as _, ConsensusIdentity as _, SetAdmission as _, SubmitterIdentity as _,
};
use ditto_core::announcement::{Announcement as _, AnnouncementError as _};
use ditto_core::bls::{
    Bls12381 as _, KeyError as _, KeySum as _, Message as _, PublicKey as _, Purpose as _, Scheme as _, SecretKey as _,
    Signature as _, SignatureSum as _, possession_digest as _,
};
use ditto_core::chain::bindings::{EntryPoint as _, PackedUserOperation as _};
use ditto_core::chain::{
    Anchor as _, Answer as _, Batcher as _, CALL_GAS as _, ChainConfig as _, Clients as _, ContractsConfig as _,
    Gathering as _, Head as _, Heads as _, LogEntry as _, LogFilter as _, Request as _, Rpc as _, RpcConfigError as _,
    RpcError as _, RpcLimits as _, RpcUrl as _, SetError as _, SetReader as _, at as _, bindings as _, describe as _,
    task_rule as _,
};
use ditto_core::clock::{Clock as _, Slot as _, SlotClock as _, SlotSchedule as _, SystemClock as _};
use ditto_core::committee::{Electorate as _, MAX_SEATS as _, Standing as _, seats as _};
use ditto_core::config::presets::{PRESETS as _, Preset as _};
use ditto_core::config::show::{Shown as _, as_json as _, as_toml as _};
use ditto_core::config::{
    ConfigError as _, Layers as _, Loaded as _, Origin as _, changes as _, load as _, presets as _, redacted as _,
    show as _,
};
use ditto_core::consent::{
    Proposal as _, SigningDomain as _, UserOpConsent as _, UserOpRejection as _, VerdictBatch as _,
};
use ditto_core::election::performers as _;
use ditto_core::evidence::{
    MAX_OBSERVATIONS as _, Observation as _, Observed as _, PER_TRIGGER as _, hash_evidence as _, log_digest as _,
};
use ditto_core::hardening::forbid_dumps as _;
use ditto_core::keystore::command::{
    CommandError as _, CostFlag as _, ExportOptions as _, GenerateOptions as _, ImportOptions as _,
    KeystoreCommand as _, Kind as _, PasswordFlags as _, PasswordOptions as _, act as _,
};
use ditto_core::keystore::{
    Cost as _, Described as _, FileError as _, KeyKind as _, KeystoreError as _, MAX_BYTES as _, Password as _,
    PasswordError as _, PasswordSource as _, command as _, describe as _, generate as _, is_keystore as _, open as _,
    public_of as _, replace as _, seal as _, write_new as _,
};
use ditto_core::network::NetworkConfig as _;
use ditto_core::operators::{Member as _, OperatorSet as _, signer_bitmap as _};
use ditto_core::p2p::hostile::{
    admission as _, claim as _, claim_of as _, frame as _, frame_of as _, peer_list as _, peer_list_of as _,
    question as _, receipt as _,
};
use ditto_core::p2p::{
    Acceptance as _, Admission as _, Claim as _, ClaimKind as _, ConfigError as _, Ends as _, Event as _,
    Identity as _, KeyFileError as _, Keypair as _, MessageToken as _, Multiaddr as _, Network as _, Nowhere as _,
    P2pConfig as _, P2pError as _, PeerId as _, PeerInfo as _, PublishError as _, Refusal as _, Role as _,
    SendError as _, Topic as _, Transport as _, VoteReceipt as _, VoteRefusal as _, VoteReply as _,
    binding_digest as _, describe as _, hostile as _, load_or_create as _, spawn as _,
};
use ditto_core::ports::free_port as _;
use ditto_core::proposal::{
    BatchId as _, MAX_BATCHES as _, MAX_CALL_DATA as _, MAX_PINS as _, MAX_TASKS as _, Malformed as _, Pin as _,
    ProposedBatch as _, hash_batch as _, hash_batches as _, hash_pins as _, recover as _,
};
use ditto_core::quorum::{QuorumRule as _, TaskRule as _};
use ditto_core::secret::{Kept as _, Secret as _, SecretError as _, SecretSource as _};
use ditto_core::stage::meter::{
    BUSY as _, DROPS as _, DropReason as _, ITEMS as _, ITEMS_IN as _, PANICS as _, QUEUE_CAPACITY as _,
    QUEUE_DEPTH as _, SERVICE as _, WAIT as _, WORKERS as _, describe as _,
};
use ditto_core::stage::{
    Actor as _, DONE as _, Deadline as _, Depths as _, Drained as _, Handler as _, Inbox as _, LeftBehind as _,
    Outbox as _, Outcome as _, Overflow as _, PANICKED as _, Pipeline as _, PoolError as _, Refused as _,
    StageConfig as _, Work as _, describe as _, meter as _,
};
use ditto_core::store::{
    Distrust as _, Marks as _, ReadTransaction as _, ReadableDatabase as _, ReadableTable as _,
    ReadableTableMetadata as _, Store as _, StoreError as _, StoreIdentity as _, TableDefinition as _,
    WriteTransaction as _, Writer as _, WriterConfig as _, describe as _, redb as _,
};
use ditto_core::task::{ConsentTerms as _, Occurrence as _, ProofOfTask as _, Task as _, WorkflowId as _};
use ditto_core::telemetry::catalog::{Described as _, catalog as _, table as _};
use ditto_core::telemetry::kernel_clock::KernelClock as _;
use ditto_core::telemetry::log::{Log as _, check as _, install as _};
use ditto_core::telemetry::reload::InForce as _;
use ditto_core::telemetry::spans::{batch as _, slot as _, task as _};
use ditto_core::telemetry::status::{
    BalanceStatus as _, ChainStatus as _, CheckStatus as _, Done as _, RoleStatus as _, SetStatus as _,
    StageStatus as _, Status as _, TurnStatus as _,
};
use ditto_core::telemetry::supervisor::{reloaded as _, reloading as _, stopping as _, up as _};
use ditto_core::telemetry::{
    Check as _, LogConfig as _, LogFormat as _, Metrics as _, Readiness as _, Serving as _, StatusFn as _,
    TelemetryConfig as _, TelemetryError as _, catalog as _, describe as _, kernel_clock as _, log as _, measured as _,
    reload as _, serve as _, spans as _, status as _, supervisor as _,
};
use ditto_core::top::draw::{Sample as _, WIDTH as _, frame as _};
use ditto_core::top::fetch::{FetchError as _, status as _};
use ditto_core::top::{TopError as _, TopOptions as _, draw as _, fetch as _, run as _};
use ditto_core::userop::{UserOperation as _, nonce_key as _};
use ditto_core::verdict::{Reason as _, Verdict as _, VerdictVector as _};
use ditto_core::wire::{
    MAX_SPLIT_BYTES as _, MAX_VOTE_BYTES as _, Split as _, VERSION as _, Vote as _, WireError as _, decode_batch as _,
    encode_batch as _,
};
