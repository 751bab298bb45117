//! The public paths of a release, written by `scripts/public_paths.py`. This file only has to compile.
#![allow(unused_imports, dead_code)]

#[rustfmt::skip]
mod items {
    use ditto_aggregator::{aggregate as _, ask as _, bans as _, batch as _, choice as _, claims as _, collect as _, config as _, confirm as _, doctor as _, evidence as _, governance as _, ledger as _, node as _, pipeline as _, report as _, service as _, status as _, submit as _, verify as _, votes as _};
    use ditto_aggregator::aggregate::{Aggregate as _, Claims as _};
    use ditto_aggregator::ask::{Ask as _, signed as _};
    use ditto_aggregator::bans::{Bans as _};
    use ditto_aggregator::batch::{AccountNonce as _, Batch as _, Certified as _, PartId as _};
    use ditto_aggregator::choice::{cheapest as _};
    use ditto_aggregator::claims::{Claims as _};
    use ditto_aggregator::collect::{AdmissionError as _, Asked as _, Ballot as _, Came as _, Collect as _, NoRoom as _, ProposalRejection as _, Said as _, Screening as _, Suspicion as _, Unfit as _, Unwanted as _, contradict as _, listen as _};
    use ditto_aggregator::collect::AdmissionError::{Equivocation as _, Full as _, Known as _};
    use ditto_aggregator::collect::Came::{ByGossip as _, Directly as _};
    use ditto_aggregator::collect::NoRoom::{Equivocation as _, Full as _, Known as _};
    use ditto_aggregator::collect::ProposalRejection::{Early as _, Late as _, Limits as _, Malformed as _, NotElected as _, OtherNetwork as _, UnknownSet as _};
    use ditto_aggregator::collect::Unfit::{Early as _, Late as _, Limits as _, Malformed as _, NotElected as _, OtherNetwork as _, UnknownSet as _};
    use ditto_aggregator::collect::Unwanted::{Abstains as _, Banned as _, BelowMinimum as _, Duplicate as _, Equivocation as _, Impostor as _, NoPoint as _, NotInCommittee as _, Parked as _, Stranger as _, Unasked as _, UnknownBatch as _, WrongLength as _, WrongSet as _};
    use ditto_aggregator::config::{AggregatorConfig as _, CollectionConfig as _, ENV_FILE as _, ENV_PREFIX as _, EvidenceConfig as _, KeyError as _, KeysConfig as _, LedgerConfig as _, SignerError as _, StagesConfig as _, StandbyConfig as _, SubmissionConfig as _, Tuning as _, VerificationConfig as _, with_pipeline as _};
    use ditto_aggregator::config::KeyError::{Invalid as _, NotTheAggregator as _, Secret as _, TheAggregator as _};
    use ditto_aggregator::config::SignerError::{Local as _, Remote as _, RemoteKey as _};
    use ditto_aggregator::confirm::{Confirm as _, Watched as _};
    use ditto_aggregator::doctor::{examine as _, fees as _};
    use ditto_aggregator::doctor::fees::{examine as _, examine_room as _};
    use ditto_aggregator::evidence::{Consent as _, Evidence as _, Fault as _, Header as _, Kept as _, Listed as _, Rejection as _, SignedProposal as _, SignedVote as _, Store as _, StoreError as _, StoreOutcome as _, Unproven as _, describe as _, directory as _, list as _, read as _};
    use ditto_aggregator::evidence::Fault::{Proposals as _, Votes as _};
    use ditto_aggregator::evidence::Kept::{Failed as _, Full as _, Known as _, New as _};
    use ditto_aggregator::evidence::StoreOutcome::{Failed as _, Full as _, Known as _, New as _};
    use ditto_aggregator::evidence::Unproven::{Malformed as _, NoConflict as _, Signature as _};
    use ditto_aggregator::governance::{Following as _, Governance as _, follow as _};
    use ditto_aggregator::ledger::{BatchRecord as _, CertificateRecord as _, Ledger as _, LedgerError as _, Moved as _, Recorded as _, TaskRecord as _, TaskState as _, TaskTransition as _, Unfinished as _, identity as _, list as _, path as _};
    use ditto_aggregator::ledger::LedgerError::{Damaged as _, Record as _, Store as _};
    use ditto_aggregator::ledger::Recorded::{Anew as _, First as _, Repeated as _};
    use ditto_aggregator::ledger::TaskState::{Certified as _, Executed as _, Expired as _, FailedOnChain as _, Proposed as _, Rejected as _, Submitted as _, Superseded as _};
    use ditto_aggregator::node::{StartError as _, run as _, run_with_signer as _};
    use ditto_aggregator::node::StartError::{KeyFile as _, LedgerFailed as _, NoTarget as _, P2p as _, Rpc as _, Service as _, StateDir as _, Telemetry as _};
    use ditto_aggregator::pipeline::{Deps as _, Surroundings as _, start as _};
    use ditto_aggregator::report::{Last as _, Report as _, describe_all as _, log_slots as _};
    use ditto_aggregator::service::{Checks as _, Deps as _, Means as _, Service as _, ServiceError as _};
    use ditto_aggregator::service::ServiceError::{Evidence as _, Ledger as _, Pool as _, Relay as _};
    use ditto_aggregator::status::{Vitals as _};
    use ditto_aggregator::submit::{Account as _, AtHead as _, Backlog as _, Broadcast as _, ContractDeadline as _, Fees as _, Handed as _, Hindrance as _, InFlight as _, NoTurn as _, Order as _, RelayError as _, RightOfWay as _, Seen as _, Signed as _, Stage as _, Submission as _, Submit as _, SubmitError as _, TxResult as _, Watch as _, call as _, gas as _};
    use ditto_aggregator::submit::Handed::{No as _, NoFunds as _, NonceTaken as _, TooDear as _, Underpriced as _, Yes as _};
    use ditto_aggregator::submit::Hindrance::{Behind as _, ChainFull as _, Done as _, FeeLimit as _, Fees as _, Funds as _, Key as _, Ledger as _, NoQuorum as _, NoTurn as _, Node as _, Nonce as _, NotYet as _, SettlesNothing as _, Small as _, Superseded as _, TooDear as _, TooLate as _, WouldRevert as _};
    use ditto_aggregator::submit::NoTurn::{KeyInUse as _, NoMember as _};
    use ditto_aggregator::submit::Order::{Fill as _, Replace as _, Submit as _};
    use ditto_aggregator::submit::RelayError::{Client as _, Url as _};
    use ditto_aggregator::submit::RightOfWay::{Member as _, Named as _, Standby as _};
    use ditto_aggregator::submit::Seen::{NoReceipt as _, NonceUsed as _, Receipt as _, Taken as _};
    use ditto_aggregator::submit::Stage::{Expired as _, Failed as _, Final as _, Lost as _, Mined as _, Prepared as _, Sent as _};
    use ditto_aggregator::submit::SubmitError::{Behind as _, ChainFull as _, Done as _, FeeLimit as _, Fees as _, Funds as _, Key as _, Ledger as _, NoQuorum as _, NoTurn as _, Node as _, Nonce as _, NotYet as _, SettlesNothing as _, Small as _, Superseded as _, TooDear as _, TooLate as _, WouldRevert as _};
    use ditto_aggregator::submit::TxResult::{Cancelled as _, Done as _, Reverted as _};
    use ditto_aggregator::submit::Watch::{Flight as _, Unsent as _};
    use ditto_aggregator::submit::call::{GAS_CAP as _, NONCE_TAKEN as _, OUT_OF_TIME as _, gas_limit as _, handover_reason as _, intrinsic_gas as _, is_done as _, is_of_the_certificate as _, lost_power as _, missing_gas as _, reason as _, required_gas as _, submit as _};
    use ditto_aggregator::submit::gas::{GAS_CAP as _, intrinsic as _, limit as _, measured_limit as _};
    use ditto_aggregator::verify::{Contested as _, ContestedBatch as _, Due as _, Gathering as _, Job as _, Made as _, Question as _, ReadyGroup as _, Ripe as _, Sender as _, SharedVotePool as _, Tally as _, UnverifiedVotes as _, Verified as _, Verify as _, VerifyOutput as _, bisect as _, blame as _, gossiped_votes as _, hearsay as _, timer as _};
    use ditto_aggregator::verify::Due::{Contested as _, Contradiction as _, Gossiped as _, Group as _, Vote as _};
    use ditto_aggregator::verify::Job::{Contested as _, Contradiction as _, Gossiped as _, Group as _, Vote as _};
    use ditto_aggregator::verify::Made::{Certificate as _, SplitRequest as _};
    use ditto_aggregator::verify::VerifyOutput::{Certificate as _, SplitRequest as _};
    use ditto_aggregator::verify::bisect::{Candidates as _, Found as _, Sorted as _, certificate as _, sift as _, sort as _};
    use ditto_aggregator::verify::blame::{Candidates as _, Found as _, Sorted as _, certificate as _, sift as _, sort as _};
    use ditto_aggregator::verify::gossiped_votes::{Allowance as _, CHECKS as _, GossipedVotes as _, SWEEP_MS as _};
    use ditto_aggregator::verify::hearsay::{Allowance as _, CHECKS as _, Hearsay as _, Rumour as _, SWEEP_MS as _};
    use ditto_aggregator::votes::{Contradiction as _, RequestedParts as _, ScreenedVote as _, SignedStatement as _, SplitRequest as _, VoteOrigin as _, VoteRejection as _, checked as _, count as _, count_many as _, count_split as _, describe as _, group as _};
    use ditto_aggregator::votes::VoteOrigin::{ByGossip as _, Directly as _};
    use ditto_aggregator::votes::VoteRejection::{Abstains as _, Banned as _, BelowMinimum as _, Duplicate as _, Equivocation as _, Impostor as _, NoPoint as _, NotInCommittee as _, Parked as _, Stranger as _, Unasked as _, UnknownBatch as _, WrongLength as _, WrongSet as _};
    use ditto_author::{author_api as _, document as _, workflow as _};
    use ditto_author::author_api::{html as _, page as _, server as _};
    use ditto_author::author_api::html::{Text as _};
    use ditto_author::author_api::page::{Pages as _, account as _, home as _, style as _, workflow as _};
    use ditto_author::author_api::server::{Shown as _, serve as _, serve_with_readiness as _};
    use ditto_author::document::{Elsewhere as _, Import as _, ImportError as _, ImportedJob as _, MAX_DOCUMENT as _, Options as _, TriggerKind as _, any_of as _, chains as _, declared_steps as _, import as _, parse as _, signature as _, single_trigger as _, word as _};
    use ditto_author::document::TriggerKind::{Cron as _, Event as _, Onchain as _};
    use ditto_author::document::signature::{Structs as _, error as _, event as _, function as _};
    use ditto_author::workflow::{WorkflowCommand as _, account as _, act as _, amount as _, build as _, check as _, curators as _, export as _, feeds as _, import as _, manifest as _, nodes as _, project as _, publication as _, publish as _, replay as _, report as _, run as _, scaffold as _, watch as _};
    use ditto_author::workflow::WorkflowCommand::{Account as _, Build as _, Cancel as _, Check as _, Curate as _, Curated as _, Engine as _, Feed as _, Import as _, List as _, Network as _, New as _, Pause as _, Publish as _, Replay as _, Resume as _, Revoke as _, Run as _, Status as _, Watch as _, Withdraw as _};
    use ditto_author::workflow::account::{AccountCommand as _, NewAccount as _, NewOptions as _, PrepareOptions as _, SendOptions as _};
    use ditto_author::workflow::account::AccountCommand::{New as _, Prepare as _, Send as _};
    use ditto_author::workflow::amount::{Amount as _, AmountError as _, with_unit as _};
    use ditto_author::workflow::build::{BuildOptions as _, Built as _, EDITION as _, build as _, run as _};
    use ditto_author::workflow::check::{CheckOptions as _, Finding as _, Status as _, run as _};
    use ditto_author::workflow::check::Status::{Failed as _, Ok as _, Skipped as _, Warning as _};
    use ditto_author::workflow::curators::{announce as _, following as _, show as _, signing as _};
    use ditto_author::workflow::curators::announce::{CurateOptions as _, run as _};
    use ditto_author::workflow::curators::following::{Announced as _, Following as _, content as _, fetch as _, fill as _, policy_in_force as _};
    use ditto_author::workflow::curators::show::{CuratedOptions as _, Publication as _, run as _};
    use ditto_author::workflow::curators::signing::{before as _, begin as _, terms as _};
    use ditto_author::workflow::export::{SigningFlags as _};
    use ditto_author::workflow::feeds::{FeedFlags as _, FeedStatus as _, command as _};
    use ditto_author::workflow::feeds::command::{FeedOptions as _, run as _};
    use ditto_author::workflow::import::{ImportOptions as _, run as _};
    use ditto_author::workflow::manifest::{AfterReverts as _, AllowTable as _, BudgetTable as _, EarlierTable as _, FollowTable as _, Form as _, Instant as _, Manifest as _, OnFailure as _, PaymentsTable as _, PolicyTable as _, TriggerTable as _, session_of as _};
    use ditto_author::workflow::manifest::AfterReverts::{Pause as _, Suspend as _};
    use ditto_author::workflow::manifest::Form::{Compiled as _, Source as _};
    use ditto_author::workflow::manifest::OnFailure::{Skip as _, Wait as _};
    use ditto_author::workflow::nodes::{At as _, Block as _, BlockFlag as _, DEVNET as _, RpcFlag as _, apply as _, blocks as _, connect as _, contracts as _, url_for as _};
    use ditto_author::workflow::nodes::At::{Hash as _, Latest as _, Number as _, Time as _};
    use ditto_author::workflow::project::{Declared as _, MANIFEST as _, Project as _};
    use ditto_author::workflow::publication::{Beside as _, MAX_ARGS as _, MAX_CODE as _, MAX_POLICY as _, ManifestError as _, args as _, declared as _, function as _, policy as _, policy_so_far as _, privileged as _, published_args as _, triggers as _, window as _};
    use ditto_author::workflow::publish::{PublishOptions as _, run as _};
    use ditto_author::workflow::replay::{ReplayOptions as _, run as _};
    use ditto_author::workflow::report::{CallReport as _, ChainBlock as _, Cost as _, EventReport as _, Problem as _, ReadReport as _, RunReport as _, StateChange as _, Trial as _, Used as _, Verdict as _, calls as _, events as _, of_calls as _, read as _, target as _};
    use ditto_author::workflow::run::{RunOptions as _, run as _};
    use ditto_author::workflow::scaffold::{NewOptions as _, new as _};
    use ditto_author::workflow::watch::{attempt as _, chosen as _, closing as _, executions as _, follow as _, inspect as _, list as _, logs as _, look as _, nearby as _, network as _, operator as _, overdue as _, pause as _, published as _, recent as _, session as _, standing as _, state as _, status as _, stop as _, trouble as _, withdraw as _};
    use ditto_author::workflow::watch::attempt::{Attempt as _, attempt as _, code as _, policy as _, text_or_calls as _};
    use ditto_author::workflow::watch::chosen::{Chosen as _};
    use ditto_author::workflow::watch::chosen::Chosen::{Name as _, Number as _};
    use ditto_author::workflow::watch::closing::{Closing as _, sharing as _};
    use ditto_author::workflow::watch::closing::Closing::{Closed as _, Ends as _, Unknown as _, Used as _};
    use ditto_author::workflow::watch::executions::{Ended as _, Execution as _, Operations as _, occurrences as _};
    use ditto_author::workflow::watch::executions::Ended::{Reverted as _, Succeeded as _, Unknown as _};
    use ditto_author::workflow::watch::follow::{WatchOptions as _, run as _};
    use ditto_author::workflow::watch::inspect::{Next as _, Standing as _, WorkflowStatus as _, all as _, at as _, one as _};
    use ditto_author::workflow::watch::list::{Line as _, ListOptions as _, Listed as _, Publication as _, executed as _, lines as _, published as _, run as _};
    use ditto_author::workflow::watch::logs::{Found as _, logs as _};
    use ditto_author::workflow::watch::look::{Next as _, Standing as _, WorkflowStatus as _, all as _, at as _, one as _};
    use ditto_author::workflow::watch::nearby::{Nearby as _};
    use ditto_author::workflow::watch::network::{Announced as _, Network as _, NetworkFlags as _, announced_for as _, follows_second_edition as _};
    use ditto_author::workflow::watch::operator::{runs as _};
    use ditto_author::workflow::watch::overdue::{Look as _, Memory as _, OverdueCheck as _, patience as _, time_of as _};
    use ditto_author::workflow::watch::pause::{PauseOptions as _, ResumeOptions as _, pause as _, resume as _};
    use ditto_author::workflow::watch::published::{Found as _, NEVER as _, Past as _, find as _, surrounded as _, times as _};
    use ditto_author::workflow::watch::recent::{block as _, event as _, published as _};
    use ditto_author::workflow::watch::session::{ENDS_SOON as _, NEVER as _, Opening as _, in_words as _};
    use ditto_author::workflow::watch::session::Opening::{Ended as _, Open as _, Paused as _};
    use ditto_author::workflow::watch::standing::{Found as _, NEVER as _, Past as _, find as _, surrounded as _, times as _};
    use ditto_author::workflow::watch::state::{State as _};
    use ditto_author::workflow::watch::state::State::{Active as _, Cancelled as _, Done as _, Expired as _, Paused as _, Resting as _, Revoked as _, Waiting as _};
    use ditto_author::workflow::watch::status::{Status as _, StatusOptions as _, look as _, run as _};
    use ditto_author::workflow::watch::stop::{CancelOptions as _, OwnerFlags as _, RevokeOptions as _, cancel as _, revoke as _};
    use ditto_author::workflow::watch::trouble::{Kind as _, Message as _, Open as _};
    use ditto_author::workflow::watch::trouble::Kind::{Blind as _, Failed as _, Governance as _, Low as _, Missed as _, Update as _};
    use ditto_author::workflow::watch::withdraw::{WithdrawOptions as _, withdraw as _, withdrawToCall as _, withdrawToReturn as _};
    use ditto_chain::{Anchor as _, Answer as _, Batcher as _, CALL_GAS as _, CallsAt as _, ChainConfig as _, Clients as _, ContractsConfig as _, EvmConfig as _, Gathering as _, Head as _, Heads as _, LogEntry as _, LogFilter as _, LogPage as _, LogPager as _, MockTransport as _, OperationFailure as _, OperationOutcome as _, OutcomeDecoder as _, OwnCalls as _, Played as _, Rejection as _, Request as _, Rpc as _, RpcConfigError as _, RpcError as _, RpcLimits as _, RpcUrl as _, Sender as _, SetError as _, SetReader as _, Settling as _, Stall as _, Still as _, StoragePrice as _, TakesOver as _, at as _, bindings as _, describe as _, first_block as _, fuzz_api as _, http as _, mirror as _, stall as _, still as _, storage_price as _, task_rule as _, urls as _};
    use ditto_chain::Anchor::{Chain as _, Hash as _, None as _};
    use ditto_chain::CallsAt::{Auto as _, Node as _};
    use ditto_chain::OperationFailure::{Calls as _, NoReason as _, Paymaster as _};
    use ditto_chain::OwnCalls::{NoState as _, Run as _, UnknownChain as _, UnknownRules as _};
    use ditto_chain::RpcConfigError::{Client as _, Limit as _, NoAnswer as _, NoEndpoint as _, Url as _, WrongChain as _};
    use ditto_chain::RpcError::{Late as _, NoBlock as _, Node as _, Reverted as _, Shape as _, TooLarge as _, Transport as _};
    use ditto_chain::SetError::{Key as _, None as _, Rpc as _, Unsettled as _};
    use ditto_chain::TakesOver::{Block as _, Time as _};
    use ditto_chain::bindings::{EntryPoint as _, PackedUserOperation as _, attestation_center as _, call_meter as _, curators as _, dry_run as _, hook as _, item_meter as _, obls as _, registry as _, rests as _, validator_module as _};
    use ditto_chain::bindings::EntryPoint::{EntryPointCalls as _, EntryPointErrors as _, EntryPointEvents as _, EntryPointInstance as _, FailedOp as _, FailedOpWithRevert as _, PostOpRevertReason as _, PostOpReverted as _, UserOperationEvent as _, UserOperationRevertReason as _, balanceOfCall as _, balanceOfReturn as _, getNonceCall as _, getNonceReturn as _, new as _};
    use ditto_chain::bindings::EntryPoint::EntryPointCalls::{balanceOf as _, getNonce as _};
    use ditto_chain::bindings::EntryPoint::EntryPointErrors::{FailedOp as _, FailedOpWithRevert as _, PostOpReverted as _};
    use ditto_chain::bindings::EntryPoint::EntryPointEvents::{PostOpRevertReason as _, UserOperationEvent as _, UserOperationRevertReason as _};
    use ditto_chain::bindings::attestation_center::{AttestationCenter as _};
    use ditto_chain::bindings::attestation_center::AttestationCenter::{AlreadyDone as _, Announced as _, ApprovedCount as _, AttestationCenterCalls as _, AttestationCenterErrors as _, AttestationCenterEvents as _, AttestationCenterInstance as _, BYTECODE as _, Batch as _, BatchCertified as _, BatchMismatch as _, Certificate as _, DEPLOYED_BYTECODE as _, EIP712DomainChanged as _, GasTerms as _, GasTermsOutOfBounds as _, GasTermsSet as _, InsufficientGas as _, InvalidShortString as _, MalformedOperation as _, MinimumPowerUnderCap as _, NotAggregator as _, NothingDecided as _, NothingExecuted as _, OwnableInvalidOwner as _, OwnableUnauthorizedAccount as _, OwnershipTransferStarted as _, OwnershipTransferred as _, PackedUserOperation as _, PerformerNotMember as _, PerformerSignatureInvalid as _, PinNotOnChain as _, Proposal as _, ProposalRelayed as _, QuorumNotReached as _, ReentrancyGuardReentrantCall as _, Refused as _, RefusedCount as _, RenunciationNotOffered as _, SchemeUnknown as _, SessionDataLength as _, SetNotAccepted as _, SlotClockZero as _, SlotOutOfWindow as _, StringTooLong as _, TaskCount as _, TaskDefinition as _, TaskDefinitionInactive as _, TaskDefinitionInvalid as _, TaskDefinitionNotDue as _, TaskDefinitionProposed as _, TaskDefinitionSet as _, TaskRejected as _, TasksMismatch as _, TooManyAttesters as _, UserOpConsent as _, UserOpRejection as _, VerdictCount as _, WrongBatchIndex as _, WrongChain as _, WrongWiring as _, acceptOwnershipCall as _, acceptOwnershipReturn as _, aggregatorDeadlineCall as _, aggregatorDeadlineReturn as _, announceCall as _, announceReturn as _, announcedAtCall as _, announcedAtReturn as _, announcementCall as _, announcementReturn as _, applyTaskDefinitionCall as _, applyTaskDefinitionReturn as _, consentDigestCall as _, consentDigestReturn as _, consentHashCall as _, consentHashReturn as _, constructorCall as _, definitionNoticeEndsCall as _, definitionNoticeEndsReturn as _, deploy as _, deploy_builder as _, domainSeparatorCall as _, domainSeparatorReturn as _, doneCall as _, doneReturn as _, eip712DomainCall as _, eip712DomainReturn as _, entryPointCall as _, entryPointReturn as _, gasTermsCall as _, gasTermsReturn as _, genesisCall as _, genesisReturn as _, hookCall as _, hookReturn as _, new as _, oblsCall as _, oblsReturn as _, ownerCall as _, ownerReturn as _, pendingOwnerCall as _, pendingOwnerReturn as _, proposalDigestCall as _, proposalDigestReturn as _, rejectionDigestCall as _, rejectionDigestReturn as _, renounceOwnershipCall as _, renounceOwnershipReturn as _, requiredGasCall as _, requiredGasReturn as _, setGasTermsCall as _, setGasTermsReturn as _, setTaskDefinitionCall as _, setTaskDefinitionReturn as _, slotSecondsCall as _, slotSecondsReturn as _, slotStartCall as _, slotStartReturn as _, submitCall as _, submitReturn as _, submitWithSchemeCall as _, submitWithSchemeReturn as _, taskDefinitionCall as _, taskDefinitionReturn as _, transferOwnershipCall as _, transferOwnershipReturn as _, verdictDigestCall as _, verdictDigestReturn as _};
    use ditto_chain::bindings::attestation_center::AttestationCenter::AttestationCenterCalls::{acceptOwnership as _, aggregatorDeadline as _, announce as _, announcedAt as _, announcement as _, applyTaskDefinition as _, consentDigest as _, consentHash as _, definitionNoticeEnds as _, domainSeparator as _, done as _, eip712Domain as _, entryPoint as _, gasTerms as _, genesis as _, hook as _, obls as _, owner as _, pendingOwner as _, proposalDigest as _, rejectionDigest as _, renounceOwnership as _, requiredGas as _, setGasTerms as _, setTaskDefinition as _, slotSeconds as _, slotStart as _, submit as _, submitWithScheme as _, taskDefinition as _, transferOwnership as _, verdictDigest as _};
    use ditto_chain::bindings::attestation_center::AttestationCenter::AttestationCenterErrors::{AlreadyDone as _, ApprovedCount as _, BatchMismatch as _, GasTermsOutOfBounds as _, InsufficientGas as _, InvalidShortString as _, MalformedOperation as _, MinimumPowerUnderCap as _, NotAggregator as _, NothingDecided as _, NothingExecuted as _, OwnableInvalidOwner as _, OwnableUnauthorizedAccount as _, PerformerNotMember as _, PerformerSignatureInvalid as _, PinNotOnChain as _, QuorumNotReached as _, ReentrancyGuardReentrantCall as _, RefusedCount as _, RenunciationNotOffered as _, SchemeUnknown as _, SessionDataLength as _, SetNotAccepted as _, SlotClockZero as _, SlotOutOfWindow as _, StringTooLong as _, TaskCount as _, TaskDefinitionInactive as _, TaskDefinitionInvalid as _, TaskDefinitionNotDue as _, TasksMismatch as _, TooManyAttesters as _, VerdictCount as _, WrongBatchIndex as _, WrongChain as _, WrongWiring as _};
    use ditto_chain::bindings::attestation_center::AttestationCenter::AttestationCenterEvents::{Announced as _, BatchCertified as _, EIP712DomainChanged as _, GasTermsSet as _, OwnershipTransferStarted as _, OwnershipTransferred as _, ProposalRelayed as _, TaskDefinitionProposed as _, TaskDefinitionSet as _, TaskRejected as _};
    use ditto_chain::bindings::call_meter::{CallMeter as _};
    use ditto_chain::bindings::call_meter::CallMeter::{BYTECODE as _, CallMeterCalls as _, DEPLOYED_BYTECODE as _, Execution as _, Tried as _, executeCall as _, executeReturn as _, meterCall as _, meterReturn as _};
    use ditto_chain::bindings::call_meter::CallMeter::CallMeterCalls::{execute as _, meter as _};
    use ditto_chain::bindings::curators::{ADDRESS as _, Curators as _, DEPLOYER as _};
    use ditto_chain::bindings::curators::Curators::{BYTECODE as _, CuratorsCalls as _, CuratorsErrors as _, CuratorsEvents as _, DEPLOYED_BYTECODE as _, MOST_VERSIONSCall as _, MOST_VERSIONSReturn as _, NameEmpty as _, NothingToWithdraw as _, PERIODCall as _, PERIODReturn as _, TooManyVersions as _, Version as _, VersionAnnounced as _, VersionWithdrawn as _, announceCall as _, announceReturn as _, inForceCall as _, inForceReturn as _, versionsCall as _, versionsReturn as _, withdrawCall as _, withdrawReturn as _};
    use ditto_chain::bindings::curators::Curators::CuratorsCalls::{MOST_VERSIONS as _, PERIOD as _, announce as _, inForce as _, versions as _, withdraw as _};
    use ditto_chain::bindings::curators::Curators::CuratorsErrors::{NameEmpty as _, NothingToWithdraw as _, TooManyVersions as _};
    use ditto_chain::bindings::curators::Curators::CuratorsEvents::{VersionAnnounced as _, VersionWithdrawn as _};
    use ditto_chain::bindings::dry_run::{DryRun as _};
    use ditto_chain::bindings::dry_run::DryRun::{BYTECODE as _, Certified as _, DEPLOYED_BYTECODE as _, DryRunCalls as _, Funds as _, PackedUserOperation as _, Question as _, Session as _, Standing as _, Tried as _, dryRunCall as _, dryRunReturn as _, executeCall as _, executeReturn as _, fundsCall as _, fundsReturn as _, standingCall as _, standingReturn as _};
    use ditto_chain::bindings::dry_run::DryRun::DryRunCalls::{dryRun as _, execute as _, funds as _, standing as _};
    use ditto_chain::bindings::hook::{DittoHook as _};
    use ditto_chain::bindings::hook::DittoHook::{BYTECODE as _, ConsentCount as _, DEPLOYED_BYTECODE as _, DittoHookCalls as _, DittoHookErrors as _, DittoHookEvents as _, DittoHookInstance as _, FailedCall as _, InsufficientBalance as _, MAX_REASONCall as _, MAX_REASONReturn as _, MalformedHandover as _, NotEnoughGas as _, NothingExecuted as _, OnlyAttestationCenter as _, OnlyGovernance as _, OperationFailed as _, OperationSuperseded as _, PackedUserOperation as _, ServiceFeeInvalid as _, ServiceFeeSet as _, attestationCenterCall as _, attestationCenterReturn as _, constructorCall as _, deploy as _, deploy_builder as _, entryPointCall as _, entryPointReturn as _, handoverCall as _, handoverReturn as _, moduleCall as _, moduleReturn as _, new as _, serviceFeeCall as _, serviceFeeReturn as _, setServiceFeeCall as _, setServiceFeeReturn as _};
    use ditto_chain::bindings::hook::DittoHook::DittoHookCalls::{MAX_REASON as _, attestationCenter as _, entryPoint as _, handover as _, module as _, serviceFee as _, setServiceFee as _};
    use ditto_chain::bindings::hook::DittoHook::DittoHookErrors::{ConsentCount as _, FailedCall as _, InsufficientBalance as _, MalformedHandover as _, NotEnoughGas as _, NothingExecuted as _, OnlyAttestationCenter as _, OnlyGovernance as _, ServiceFeeInvalid as _};
    use ditto_chain::bindings::hook::DittoHook::DittoHookEvents::{OperationFailed as _, OperationSuperseded as _, ServiceFeeSet as _};
    use ditto_chain::bindings::item_meter::{ItemMeter as _};
    use ditto_chain::bindings::item_meter::ItemMeter::{BYTECODE as _, Call as _, DEPLOYED_BYTECODE as _, ItemMeterCalls as _, Outcome as _, executeItemCall as _, executeItemReturn as _, tryItemsCall as _, tryItemsReturn as _};
    use ditto_chain::bindings::item_meter::ItemMeter::ItemMeterCalls::{executeItem as _, tryItems as _};
    use ditto_chain::bindings::obls::{OBLS as _};
    use ditto_chain::bindings::obls::OBLS::{ActiveChanged as _, AggregateAtInfinity as _, AlreadyRegistered as _, BYTECODE as _, BitmapLength as _, ChunkTooLarge as _, DEPLOYED_BYTECODE as _, DeploymentFailed as _, Electorate as _, EmptySet as _, GraceChanged as _, GraceTooLong as _, JailedChanged as _, KeyAtInfinity as _, KeyExchanged as _, KeyInUse as _, KeyMalformed as _, LengthMismatch as _, MAX_MEMBERSCall as _, MAX_MEMBERSReturn as _, Member as _, NoRandomness as _, NoSigners as _, NotRegistered as _, OBLSCalls as _, OBLSErrors as _, OBLSEvents as _, OBLSInstance as _, OnlyPowerSource as _, OnlySigner as _, OperatorDeregistered as _, OperatorRegistered as _, OwnableInvalidOwner as _, OwnableUnauthorizedAccount as _, OwnershipTransferStarted as _, OwnershipTransferred as _, PairingGasChanged as _, PairingGasOutOfBounds as _, PossessionInvalid as _, PowerOverflow as _, PowerSourceChanged as _, PrecompileFailed as _, RenunciationNotOffered as _, SchemeUnknown as _, Set as _, SetCommitted as _, SetCounts as _, SetNotSettled as _, SetUnknown as _, SetWithdrawn as _, SetsOutliveStake as _, SettleSecondsChanged as _, SettleTooLong as _, SignatureAtInfinity as _, SignatureInvalid as _, SignerChanged as _, SignerInUse as _, SignerOutOfSet as _, SignerZero as _, SignersNotEntitled as _, TooManyMembers as _, TooManySeats as _, VotingPowerChanged as _, acceptOwnershipCall as _, acceptOwnershipReturn as _, commitSetCall as _, commitSetReturn as _, committeeOfCall as _, committeeOfReturn as _, constructorCall as _, controllerOfCall as _, controllerOfKeyCall as _, controllerOfKeyReturn as _, controllerOfReturn as _, countsFromCall as _, countsFromReturn as _, currentSetIdCall as _, currentSetIdReturn as _, deploy as _, deploy_builder as _, deregisterCall as _, deregisterReturn as _, graceSecondsCall as _, graceSecondsReturn as _, isAcceptedCall as _, isAcceptedReturn as _, isMemberCall as _, isMemberReturn as _, jailedOfCall as _, jailedOfReturn as _, membersOfCall as _, membersOfReturn as _, new as _, nextGraceSecondsCall as _, nextGraceSecondsReturn as _, nextSettleSecondsCall as _, nextSettleSecondsReturn as _, noticeSecondsCall as _, noticeSecondsReturn as _, operatorAtCall as _, operatorAtReturn as _, operatorCountCall as _, operatorCountReturn as _, operatorOfCall as _, operatorOfReturn as _, ownerCall as _, ownerReturn as _, pairingGasCall as _, pairingGasReturn as _, pendingOwnerCall as _, pendingOwnerReturn as _, possessionMessageCall as _, possessionMessageReturn as _, powerSourceCall as _, powerSourceNoticeEndsCall as _, powerSourceNoticeEndsReturn as _, powerSourceReturn as _, registerCall as _, registerReturn as _, registerWithSchemeCall as _, registerWithSchemeReturn as _, renounceOwnershipCall as _, renounceOwnershipReturn as _, schemeOfCall as _, schemeOfReturn as _, setActiveCall as _, setActiveReturn as _, setGraceSecondsCall as _, setGraceSecondsReturn as _, setJailedCall as _, setJailedReturn as _, setOfCall as _, setOfReturn as _, setPairingGasCall as _, setPairingGasReturn as _, setPowerSourceCall as _, setPowerSourceReturn as _, setSettleSecondsCall as _, setSettleSecondsReturn as _, setSignerCall as _, setSignerReturn as _, setVotingPowerCall as _, setVotingPowerReturn as _, settleSecondsCall as _, settleSecondsReturn as _, signerReleasedAtCall as _, signerReleasedAtReturn as _, transferOwnershipCall as _, transferOwnershipReturn as _, verifyAmongCall as _, verifyAmongReturn as _, verifyCall as _, verifyReturn as _, withdrawSetCall as _, withdrawSetReturn as _};
    use ditto_chain::bindings::obls::OBLS::OBLSCalls::{MAX_MEMBERS as _, acceptOwnership as _, commitSet as _, committeeOf as _, controllerOf as _, controllerOfKey as _, countsFrom as _, currentSetId as _, deregister as _, graceSeconds as _, isAccepted as _, isMember as _, jailedOf as _, membersOf as _, nextGraceSeconds as _, nextSettleSeconds as _, noticeSeconds as _, operatorAt as _, operatorCount as _, operatorOf as _, owner as _, pairingGas as _, pendingOwner as _, possessionMessage as _, powerSource as _, powerSourceNoticeEnds as _, register as _, registerWithScheme as _, renounceOwnership as _, schemeOf as _, setActive as _, setGraceSeconds as _, setJailed as _, setOf as _, setPairingGas as _, setPowerSource as _, setSettleSeconds as _, setSigner as _, setVotingPower as _, settleSeconds as _, signerReleasedAt as _, transferOwnership as _, verify as _, verifyAmong as _, withdrawSet as _};
    use ditto_chain::bindings::obls::OBLS::OBLSErrors::{AggregateAtInfinity as _, AlreadyRegistered as _, BitmapLength as _, ChunkTooLarge as _, DeploymentFailed as _, EmptySet as _, GraceTooLong as _, KeyAtInfinity as _, KeyExchanged as _, KeyInUse as _, KeyMalformed as _, LengthMismatch as _, NoRandomness as _, NoSigners as _, NotRegistered as _, OnlyPowerSource as _, OnlySigner as _, OwnableInvalidOwner as _, OwnableUnauthorizedAccount as _, PairingGasOutOfBounds as _, PossessionInvalid as _, PowerOverflow as _, PrecompileFailed as _, RenunciationNotOffered as _, SchemeUnknown as _, SetCounts as _, SetNotSettled as _, SetUnknown as _, SetsOutliveStake as _, SettleTooLong as _, SignatureAtInfinity as _, SignatureInvalid as _, SignerInUse as _, SignerOutOfSet as _, SignerZero as _, SignersNotEntitled as _, TooManyMembers as _, TooManySeats as _};
    use ditto_chain::bindings::obls::OBLS::OBLSEvents::{ActiveChanged as _, GraceChanged as _, JailedChanged as _, OperatorDeregistered as _, OperatorRegistered as _, OwnershipTransferStarted as _, OwnershipTransferred as _, PairingGasChanged as _, PowerSourceChanged as _, SetCommitted as _, SetWithdrawn as _, SettleSecondsChanged as _, SignerChanged as _, VotingPowerChanged as _};
    use ditto_chain::bindings::registry::{WorkflowRegistry as _};
    use ditto_chain::bindings::registry::WorkflowRegistry::{AlreadyCancelled as _, ArgsTooLarge as _, BYTECODE as _, ChunkTooLarge as _, CodePublished as _, ConditionTrigger as _, ContentTooLarge as _, DEPLOYED_BYTECODE as _, DeploymentFailed as _, EmptyContent as _, EventTrigger as _, LimitTrigger as _, MAX_ARGSCall as _, MAX_ARGSReturn as _, MAX_CODECall as _, MAX_CODEReturn as _, MAX_POLICYCall as _, MAX_POLICYReturn as _, MAX_SCHEDULECall as _, MAX_SCHEDULEReturn as _, MAX_STATECall as _, MAX_STATEReturn as _, MAX_TRIGGERCall as _, MAX_TRIGGERReturn as _, MAX_TRIGGERSCall as _, MAX_TRIGGERSReturn as _, OnlyAccount as _, Policy as _, PolicyMalformed as _, PolicyPublished as _, Rule as _, SessionKeyZero as _, StateSaved as _, StateTooLarge as _, TRIGGER_CONDITIONCall as _, TRIGGER_CONDITIONReturn as _, TRIGGER_CRONCall as _, TRIGGER_CRONReturn as _, TRIGGER_EVENTCall as _, TRIGGER_EVENTReturn as _, TRIGGER_INTERVALCall as _, TRIGGER_INTERVALReturn as _, TRIGGER_LIMITCall as _, TRIGGER_LIMITReturn as _, Trigger as _, TriggerCount as _, TriggerKindUnknown as _, TriggerMalformed as _, UnknownContent as _, UnknownWorkflow as _, WindowEmpty as _, Workflow as _, WorkflowCancelled as _, WorkflowPublished as _, WorkflowRegistryCalls as _, WorkflowRegistryErrors as _, WorkflowRegistryEvents as _, WorkflowRegistryInstance as _, cancelCall as _, cancelReturn as _, codeOfCall as _, codeOfReturn as _, countCall as _, countReturn as _, decodeConditionTriggerCall as _, decodeConditionTriggerReturn as _, decodeEventTriggerCall as _, decodeEventTriggerReturn as _, decodeLimitTriggerCall as _, decodeLimitTriggerReturn as _, decodePolicyCall as _, decodePolicyReturn as _, deploy as _, deploy_builder as _, isActiveCall as _, isActiveReturn as _, isCancelledCall as _, isCancelledReturn as _, new as _, policyOfCall as _, policyOfReturn as _, publishCall as _, publishCodeCall as _, publishCodeReturn as _, publishPolicyCall as _, publishPolicyReturn as _, publishReturn as _, saveStateCall as _, saveStateReturn as _, stateOfCall as _, stateOfReturn as _, workflowOfCall as _, workflowOfReturn as _};
    use ditto_chain::bindings::registry::WorkflowRegistry::WorkflowRegistryCalls::{MAX_ARGS as _, MAX_CODE as _, MAX_POLICY as _, MAX_SCHEDULE as _, MAX_STATE as _, MAX_TRIGGER as _, MAX_TRIGGERS as _, TRIGGER_CONDITION as _, TRIGGER_CRON as _, TRIGGER_EVENT as _, TRIGGER_INTERVAL as _, TRIGGER_LIMIT as _, cancel as _, codeOf as _, count as _, decodeConditionTrigger as _, decodeEventTrigger as _, decodeLimitTrigger as _, decodePolicy as _, isActive as _, isCancelled as _, policyOf as _, publish as _, publishCode as _, publishPolicy as _, saveState as _, stateOf as _, workflowOf as _};
    use ditto_chain::bindings::registry::WorkflowRegistry::WorkflowRegistryErrors::{AlreadyCancelled as _, ArgsTooLarge as _, ChunkTooLarge as _, ContentTooLarge as _, DeploymentFailed as _, EmptyContent as _, OnlyAccount as _, PolicyMalformed as _, SessionKeyZero as _, StateTooLarge as _, TriggerCount as _, TriggerKindUnknown as _, TriggerMalformed as _, UnknownContent as _, UnknownWorkflow as _, WindowEmpty as _};
    use ditto_chain::bindings::registry::WorkflowRegistry::WorkflowRegistryEvents::{CodePublished as _, PolicyPublished as _, StateSaved as _, WorkflowCancelled as _, WorkflowPublished as _};
    use ditto_chain::bindings::rests::{PerformerRests as _};
    use ditto_chain::bindings::rests::PerformerRests::{PerformerRestsCalls as _, Resting as _, restingCall as _, restingReturn as _};
    use ditto_chain::bindings::rests::PerformerRests::PerformerRestsCalls::{resting as _};
    use ditto_chain::bindings::validator_module::{DittoValidatorModule as _};
    use ditto_chain::bindings::validator_module::DittoValidatorModule::{AlreadyInstalled as _, ArgumentRule as _, BYTECODE as _, Budget as _, BudgetExceeded as _, CallOutOfLimits as _, CallRule as _, CallsMalformed as _, ChunkTooLarge as _, CursorRecorded as _, DEPLOYED_BYTECODE as _, DeploymentFailed as _, DittoValidatorModuleCalls as _, DittoValidatorModuleErrors as _, DittoValidatorModuleEvents as _, DittoValidatorModuleInstance as _, FeeOutOfLimits as _, HookChanged as _, HookNotDue as _, HookProposed as _, LengthMismatch as _, Limits as _, LimitsInvalid as _, LimitsRemoved as _, MAX_SESSIONSCall as _, MAX_SESSIONSReturn as _, ModeRefused as _, NetworkStarted as _, NotInstalled as _, OccurrenceAlreadySpent as _, OnlyExecute as _, OnlyGovernance as _, OnlyHook as _, OnlySender as _, PackedUserOperation as _, RevisionOutdated as _, Session as _, SessionEnabled as _, SessionKeyZero as _, SessionLimited as _, SessionRevoked as _, SessionUnknown as _, SessionWindowEmpty as _, SignatureLength as _, TargetRefused as _, TooManySessions as _, WindowTooLong as _, WrongHook as _, advanceRevisionCall as _, advanceRevisionReturn as _, applyNextHookCall as _, applyNextHookReturn as _, authorizeCall as _, authorizeReturn as _, clearCall as _, clearReturn as _, constructorCall as _, deploy as _, deploy_builder as _, enableSessionCall as _, enableSessionReturn as _, enableSessionWithLimitsCall as _, enableSessionWithLimitsReturn as _, enabledAtCall as _, enabledAtReturn as _, hookCall as _, hookReturn as _, isInitializedCall as _, isInitializedReturn as _, isModuleTypeCall as _, isModuleTypeReturn as _, isSpentCall as _, isSpentReturn as _, isValidSignatureWithSenderCall as _, isValidSignatureWithSenderReturn as _, limitsOfCall as _, limitsOfReturn as _, new as _, nextHookCall as _, nextHookReturn as _, onInstallCall as _, onInstallReturn as _, onUninstallCall as _, onUninstallReturn as _, predecessorCall as _, predecessorReturn as _, proposeNextHookCall as _, proposeNextHookReturn as _, recordsCursorsCall as _, recordsCursorsReturn as _, removeLimitsCall as _, removeLimitsReturn as _, restrictSessionCall as _, restrictSessionReturn as _, revisionOfCall as _, revisionOfReturn as _, revokeAllSessionsCall as _, revokeAllSessionsReturn as _, revokeSessionCall as _, revokeSessionReturn as _, sessionKeysOfCall as _, sessionKeysOfReturn as _, sessionOfCall as _, sessionOfReturn as _, setPredecessorCall as _, setPredecessorReturn as _, setSessionStartCall as _, setSessionStartReturn as _, spentCall as _, spentOfCall as _, spentOfReturn as _, spentReturn as _, spentWordsCall as _, spentWordsReturn as _, validateUserOpCall as _, validateUserOpReturn as _};
    use ditto_chain::bindings::validator_module::DittoValidatorModule::DittoValidatorModuleCalls::{MAX_SESSIONS as _, advanceRevision as _, applyNextHook as _, authorize as _, clear as _, enableSession as _, enableSessionWithLimits as _, enabledAt as _, hook as _, isInitialized as _, isModuleType as _, isSpent as _, isValidSignatureWithSender as _, limitsOf as _, nextHook as _, onInstall as _, onUninstall as _, predecessor as _, proposeNextHook as _, recordsCursors as _, removeLimits as _, restrictSession as _, revisionOf as _, revokeAllSessions as _, revokeSession as _, sessionKeysOf as _, sessionOf as _, setPredecessor as _, setSessionStart as _, spent as _, spentOf as _, spentWords as _, validateUserOp as _};
    use ditto_chain::bindings::validator_module::DittoValidatorModule::DittoValidatorModuleErrors::{AlreadyInstalled as _, BudgetExceeded as _, CallOutOfLimits as _, CallsMalformed as _, ChunkTooLarge as _, DeploymentFailed as _, FeeOutOfLimits as _, HookNotDue as _, LengthMismatch as _, LimitsInvalid as _, ModeRefused as _, NetworkStarted as _, NotInstalled as _, OccurrenceAlreadySpent as _, OnlyExecute as _, OnlyGovernance as _, OnlyHook as _, OnlySender as _, RevisionOutdated as _, SessionKeyZero as _, SessionUnknown as _, SessionWindowEmpty as _, SignatureLength as _, TargetRefused as _, TooManySessions as _, WindowTooLong as _, WrongHook as _};
    use ditto_chain::bindings::validator_module::DittoValidatorModule::DittoValidatorModuleEvents::{CursorRecorded as _, HookChanged as _, HookProposed as _, LimitsRemoved as _, SessionEnabled as _, SessionLimited as _, SessionRevoked as _};
    use ditto_chain::fuzz_api::{results as _};
    use ditto_chain::http::{NoCertificates as _, body as _, builder as _, client as _, explain as _};
    use ditto_chain::mirror::{ChangeSource as _, FULL_GAS as _, Job as _, Mirror as _, Query as _, QueryId as _, Ran as _, Step as _};
    use ditto_chain::mirror::ChangeSource::{AccessLists as _, Reloading as _, Traces as _};
    use ditto_chain::mirror::Query::{Balance as _, Call as _, Code as _, Storage as _};
    use ditto_chain::mirror::Ran::{Answered as _, AtNode as _, NeedsGas as _};
    use ditto_chain::storage_price::{PROBE as _, PROBE_GAS as _, StoragePrice as _};
    use ditto_core::{admission as _, announcement as _, bls as _, chain as _, clock as _, committee as _, config as _, consent as _, console as _, doctor as _, election as _, evidence as _, exposed as _, hardening as _, keystore as _, network as _, onchain_config as _, operators as _, owner as _, p2p as _, paymaster as _, ports as _, proposal as _, quorum as _, secret as _, stage as _, store as _, task as _, telemetry as _, terminal as _, terms as _, text as _, threads as _, top as _, userop as _, verdict as _, wire as _};
    use ditto_core::admission::{Accepted as _, AcceptedSets as _, ConsensusIdentity as _, SetAdmission as _, SubmitterIdentity as _};
    use ditto_core::announcement::{Addresses as _, Announced as _, Announcement as _, AnnouncementError as _, ContractFlags as _, Follower as _, NOTICE_SLOTS as _, beyond_defaults as _, change_settings as _, check_rules as _, extension_lines as _, parse_with_contract as _, validate as _};
    use ditto_core::announcement::AnnouncementError::{Contract as _, Node as _, Url as _};
    use ditto_core::bls::{Bls12381 as _, KeyError as _, KeySum as _, Message as _, PublicKey as _, Purpose as _, Scheme as _, SecretKey as _, Signature as _, SignatureSum as _, possession_digest as _};
    use ditto_core::bls::KeyError::{Entropy as _, Public as _, Secret as _};
    use ditto_core::bls::Purpose::{Internal as _, Peer as _, Possession as _, Vote as _};
    use ditto_core::chain::{Anchor as _, Answer as _, Batcher as _, CALL_GAS as _, CallsAt as _, ChainConfig as _, Clients as _, ContractsConfig as _, EvmConfig as _, Gathering as _, Head as _, Heads as _, LogEntry as _, LogFilter as _, LogPage as _, LogPager as _, MockTransport as _, OperationFailure as _, OperationOutcome as _, OutcomeDecoder as _, OwnCalls as _, Played as _, Rejection as _, Request as _, Rpc as _, RpcConfigError as _, RpcError as _, RpcLimits as _, RpcUrl as _, Sender as _, SetError as _, SetReader as _, Settling as _, Stall as _, Still as _, StoragePrice as _, TakesOver as _, at as _, bindings as _, describe as _, first_block as _, fuzz_api as _, http as _, mirror as _, stall as _, still as _, storage_price as _, task_rule as _, urls as _};
    use ditto_core::chain::Anchor::{Chain as _, Hash as _, None as _};
    use ditto_core::chain::CallsAt::{Auto as _, Node as _};
    use ditto_core::chain::OperationFailure::{Calls as _, NoReason as _, Paymaster as _};
    use ditto_core::chain::OwnCalls::{NoState as _, Run as _, UnknownChain as _, UnknownRules as _};
    use ditto_core::chain::RpcConfigError::{Client as _, Limit as _, NoAnswer as _, NoEndpoint as _, Url as _, WrongChain as _};
    use ditto_core::chain::RpcError::{Late as _, NoBlock as _, Node as _, Reverted as _, Shape as _, TooLarge as _, Transport as _};
    use ditto_core::chain::SetError::{Key as _, None as _, Rpc as _, Unsettled as _};
    use ditto_core::chain::TakesOver::{Block as _, Time as _};
    use ditto_core::chain::bindings::{EntryPoint as _, PackedUserOperation as _, attestation_center as _, call_meter as _, curators as _, dry_run as _, hook as _, item_meter as _, obls as _, registry as _, rests as _, validator_module as _};
    use ditto_core::chain::bindings::EntryPoint::{EntryPointCalls as _, EntryPointErrors as _, EntryPointEvents as _, EntryPointInstance as _, FailedOp as _, FailedOpWithRevert as _, PostOpRevertReason as _, PostOpReverted as _, UserOperationEvent as _, UserOperationRevertReason as _, balanceOfCall as _, balanceOfReturn as _, getNonceCall as _, getNonceReturn as _, new as _};
    use ditto_core::chain::bindings::EntryPoint::EntryPointCalls::{balanceOf as _, getNonce as _};
    use ditto_core::chain::bindings::EntryPoint::EntryPointErrors::{FailedOp as _, FailedOpWithRevert as _, PostOpReverted as _};
    use ditto_core::chain::bindings::EntryPoint::EntryPointEvents::{PostOpRevertReason as _, UserOperationEvent as _, UserOperationRevertReason as _};
    use ditto_core::chain::bindings::attestation_center::{AttestationCenter as _};
    use ditto_core::chain::bindings::attestation_center::AttestationCenter::{AlreadyDone as _, Announced as _, ApprovedCount as _, AttestationCenterCalls as _, AttestationCenterErrors as _, AttestationCenterEvents as _, AttestationCenterInstance as _, BYTECODE as _, Batch as _, BatchCertified as _, BatchMismatch as _, Certificate as _, DEPLOYED_BYTECODE as _, EIP712DomainChanged as _, GasTerms as _, GasTermsOutOfBounds as _, GasTermsSet as _, InsufficientGas as _, InvalidShortString as _, MalformedOperation as _, MinimumPowerUnderCap as _, NotAggregator as _, NothingDecided as _, NothingExecuted as _, OwnableInvalidOwner as _, OwnableUnauthorizedAccount as _, OwnershipTransferStarted as _, OwnershipTransferred as _, PackedUserOperation as _, PerformerNotMember as _, PerformerSignatureInvalid as _, PinNotOnChain as _, Proposal as _, ProposalRelayed as _, QuorumNotReached as _, ReentrancyGuardReentrantCall as _, Refused as _, RefusedCount as _, RenunciationNotOffered as _, SchemeUnknown as _, SessionDataLength as _, SetNotAccepted as _, SlotClockZero as _, SlotOutOfWindow as _, StringTooLong as _, TaskCount as _, TaskDefinition as _, TaskDefinitionInactive as _, TaskDefinitionInvalid as _, TaskDefinitionNotDue as _, TaskDefinitionProposed as _, TaskDefinitionSet as _, TaskRejected as _, TasksMismatch as _, TooManyAttesters as _, UserOpConsent as _, UserOpRejection as _, VerdictCount as _, WrongBatchIndex as _, WrongChain as _, WrongWiring as _, acceptOwnershipCall as _, acceptOwnershipReturn as _, aggregatorDeadlineCall as _, aggregatorDeadlineReturn as _, announceCall as _, announceReturn as _, announcedAtCall as _, announcedAtReturn as _, announcementCall as _, announcementReturn as _, applyTaskDefinitionCall as _, applyTaskDefinitionReturn as _, consentDigestCall as _, consentDigestReturn as _, consentHashCall as _, consentHashReturn as _, constructorCall as _, definitionNoticeEndsCall as _, definitionNoticeEndsReturn as _, deploy as _, deploy_builder as _, domainSeparatorCall as _, domainSeparatorReturn as _, doneCall as _, doneReturn as _, eip712DomainCall as _, eip712DomainReturn as _, entryPointCall as _, entryPointReturn as _, gasTermsCall as _, gasTermsReturn as _, genesisCall as _, genesisReturn as _, hookCall as _, hookReturn as _, new as _, oblsCall as _, oblsReturn as _, ownerCall as _, ownerReturn as _, pendingOwnerCall as _, pendingOwnerReturn as _, proposalDigestCall as _, proposalDigestReturn as _, rejectionDigestCall as _, rejectionDigestReturn as _, renounceOwnershipCall as _, renounceOwnershipReturn as _, requiredGasCall as _, requiredGasReturn as _, setGasTermsCall as _, setGasTermsReturn as _, setTaskDefinitionCall as _, setTaskDefinitionReturn as _, slotSecondsCall as _, slotSecondsReturn as _, slotStartCall as _, slotStartReturn as _, submitCall as _, submitReturn as _, submitWithSchemeCall as _, submitWithSchemeReturn as _, taskDefinitionCall as _, taskDefinitionReturn as _, transferOwnershipCall as _, transferOwnershipReturn as _, verdictDigestCall as _, verdictDigestReturn as _};
    use ditto_core::chain::bindings::attestation_center::AttestationCenter::AttestationCenterCalls::{acceptOwnership as _, aggregatorDeadline as _, announce as _, announcedAt as _, announcement as _, applyTaskDefinition as _, consentDigest as _, consentHash as _, definitionNoticeEnds as _, domainSeparator as _, done as _, eip712Domain as _, entryPoint as _, gasTerms as _, genesis as _, hook as _, obls as _, owner as _, pendingOwner as _, proposalDigest as _, rejectionDigest as _, renounceOwnership as _, requiredGas as _, setGasTerms as _, setTaskDefinition as _, slotSeconds as _, slotStart as _, submit as _, submitWithScheme as _, taskDefinition as _, transferOwnership as _, verdictDigest as _};
    use ditto_core::chain::bindings::attestation_center::AttestationCenter::AttestationCenterErrors::{AlreadyDone as _, ApprovedCount as _, BatchMismatch as _, GasTermsOutOfBounds as _, InsufficientGas as _, InvalidShortString as _, MalformedOperation as _, MinimumPowerUnderCap as _, NotAggregator as _, NothingDecided as _, NothingExecuted as _, OwnableInvalidOwner as _, OwnableUnauthorizedAccount as _, PerformerNotMember as _, PerformerSignatureInvalid as _, PinNotOnChain as _, QuorumNotReached as _, ReentrancyGuardReentrantCall as _, RefusedCount as _, RenunciationNotOffered as _, SchemeUnknown as _, SessionDataLength as _, SetNotAccepted as _, SlotClockZero as _, SlotOutOfWindow as _, StringTooLong as _, TaskCount as _, TaskDefinitionInactive as _, TaskDefinitionInvalid as _, TaskDefinitionNotDue as _, TasksMismatch as _, TooManyAttesters as _, VerdictCount as _, WrongBatchIndex as _, WrongChain as _, WrongWiring as _};
    use ditto_core::chain::bindings::attestation_center::AttestationCenter::AttestationCenterEvents::{Announced as _, BatchCertified as _, EIP712DomainChanged as _, GasTermsSet as _, OwnershipTransferStarted as _, OwnershipTransferred as _, ProposalRelayed as _, TaskDefinitionProposed as _, TaskDefinitionSet as _, TaskRejected as _};
    use ditto_core::chain::bindings::call_meter::{CallMeter as _};
    use ditto_core::chain::bindings::call_meter::CallMeter::{BYTECODE as _, CallMeterCalls as _, DEPLOYED_BYTECODE as _, Execution as _, Tried as _, executeCall as _, executeReturn as _, meterCall as _, meterReturn as _};
    use ditto_core::chain::bindings::call_meter::CallMeter::CallMeterCalls::{execute as _, meter as _};
    use ditto_core::chain::bindings::curators::{ADDRESS as _, Curators as _, DEPLOYER as _};
    use ditto_core::chain::bindings::curators::Curators::{BYTECODE as _, CuratorsCalls as _, CuratorsErrors as _, CuratorsEvents as _, DEPLOYED_BYTECODE as _, MOST_VERSIONSCall as _, MOST_VERSIONSReturn as _, NameEmpty as _, NothingToWithdraw as _, PERIODCall as _, PERIODReturn as _, TooManyVersions as _, Version as _, VersionAnnounced as _, VersionWithdrawn as _, announceCall as _, announceReturn as _, inForceCall as _, inForceReturn as _, versionsCall as _, versionsReturn as _, withdrawCall as _, withdrawReturn as _};
    use ditto_core::chain::bindings::curators::Curators::CuratorsCalls::{MOST_VERSIONS as _, PERIOD as _, announce as _, inForce as _, versions as _, withdraw as _};
    use ditto_core::chain::bindings::curators::Curators::CuratorsErrors::{NameEmpty as _, NothingToWithdraw as _, TooManyVersions as _};
    use ditto_core::chain::bindings::curators::Curators::CuratorsEvents::{VersionAnnounced as _, VersionWithdrawn as _};
    use ditto_core::chain::bindings::dry_run::{DryRun as _};
    use ditto_core::chain::bindings::dry_run::DryRun::{BYTECODE as _, Certified as _, DEPLOYED_BYTECODE as _, DryRunCalls as _, Funds as _, PackedUserOperation as _, Question as _, Session as _, Standing as _, Tried as _, dryRunCall as _, dryRunReturn as _, executeCall as _, executeReturn as _, fundsCall as _, fundsReturn as _, standingCall as _, standingReturn as _};
    use ditto_core::chain::bindings::dry_run::DryRun::DryRunCalls::{dryRun as _, execute as _, funds as _, standing as _};
    use ditto_core::chain::bindings::hook::{DittoHook as _};
    use ditto_core::chain::bindings::hook::DittoHook::{BYTECODE as _, ConsentCount as _, DEPLOYED_BYTECODE as _, DittoHookCalls as _, DittoHookErrors as _, DittoHookEvents as _, DittoHookInstance as _, FailedCall as _, InsufficientBalance as _, MAX_REASONCall as _, MAX_REASONReturn as _, MalformedHandover as _, NotEnoughGas as _, NothingExecuted as _, OnlyAttestationCenter as _, OnlyGovernance as _, OperationFailed as _, OperationSuperseded as _, PackedUserOperation as _, ServiceFeeInvalid as _, ServiceFeeSet as _, attestationCenterCall as _, attestationCenterReturn as _, constructorCall as _, deploy as _, deploy_builder as _, entryPointCall as _, entryPointReturn as _, handoverCall as _, handoverReturn as _, moduleCall as _, moduleReturn as _, new as _, serviceFeeCall as _, serviceFeeReturn as _, setServiceFeeCall as _, setServiceFeeReturn as _};
    use ditto_core::chain::bindings::hook::DittoHook::DittoHookCalls::{MAX_REASON as _, attestationCenter as _, entryPoint as _, handover as _, module as _, serviceFee as _, setServiceFee as _};
    use ditto_core::chain::bindings::hook::DittoHook::DittoHookErrors::{ConsentCount as _, FailedCall as _, InsufficientBalance as _, MalformedHandover as _, NotEnoughGas as _, NothingExecuted as _, OnlyAttestationCenter as _, OnlyGovernance as _, ServiceFeeInvalid as _};
    use ditto_core::chain::bindings::hook::DittoHook::DittoHookEvents::{OperationFailed as _, OperationSuperseded as _, ServiceFeeSet as _};
    use ditto_core::chain::bindings::item_meter::{ItemMeter as _};
    use ditto_core::chain::bindings::item_meter::ItemMeter::{BYTECODE as _, Call as _, DEPLOYED_BYTECODE as _, ItemMeterCalls as _, Outcome as _, executeItemCall as _, executeItemReturn as _, tryItemsCall as _, tryItemsReturn as _};
    use ditto_core::chain::bindings::item_meter::ItemMeter::ItemMeterCalls::{executeItem as _, tryItems as _};
    use ditto_core::chain::bindings::obls::{OBLS as _};
    use ditto_core::chain::bindings::obls::OBLS::{ActiveChanged as _, AggregateAtInfinity as _, AlreadyRegistered as _, BYTECODE as _, BitmapLength as _, ChunkTooLarge as _, DEPLOYED_BYTECODE as _, DeploymentFailed as _, Electorate as _, EmptySet as _, GraceChanged as _, GraceTooLong as _, JailedChanged as _, KeyAtInfinity as _, KeyExchanged as _, KeyInUse as _, KeyMalformed as _, LengthMismatch as _, MAX_MEMBERSCall as _, MAX_MEMBERSReturn as _, Member as _, NoRandomness as _, NoSigners as _, NotRegistered as _, OBLSCalls as _, OBLSErrors as _, OBLSEvents as _, OBLSInstance as _, OnlyPowerSource as _, OnlySigner as _, OperatorDeregistered as _, OperatorRegistered as _, OwnableInvalidOwner as _, OwnableUnauthorizedAccount as _, OwnershipTransferStarted as _, OwnershipTransferred as _, PairingGasChanged as _, PairingGasOutOfBounds as _, PossessionInvalid as _, PowerOverflow as _, PowerSourceChanged as _, PrecompileFailed as _, RenunciationNotOffered as _, SchemeUnknown as _, Set as _, SetCommitted as _, SetCounts as _, SetNotSettled as _, SetUnknown as _, SetWithdrawn as _, SetsOutliveStake as _, SettleSecondsChanged as _, SettleTooLong as _, SignatureAtInfinity as _, SignatureInvalid as _, SignerChanged as _, SignerInUse as _, SignerOutOfSet as _, SignerZero as _, SignersNotEntitled as _, TooManyMembers as _, TooManySeats as _, VotingPowerChanged as _, acceptOwnershipCall as _, acceptOwnershipReturn as _, commitSetCall as _, commitSetReturn as _, committeeOfCall as _, committeeOfReturn as _, constructorCall as _, controllerOfCall as _, controllerOfKeyCall as _, controllerOfKeyReturn as _, controllerOfReturn as _, countsFromCall as _, countsFromReturn as _, currentSetIdCall as _, currentSetIdReturn as _, deploy as _, deploy_builder as _, deregisterCall as _, deregisterReturn as _, graceSecondsCall as _, graceSecondsReturn as _, isAcceptedCall as _, isAcceptedReturn as _, isMemberCall as _, isMemberReturn as _, jailedOfCall as _, jailedOfReturn as _, membersOfCall as _, membersOfReturn as _, new as _, nextGraceSecondsCall as _, nextGraceSecondsReturn as _, nextSettleSecondsCall as _, nextSettleSecondsReturn as _, noticeSecondsCall as _, noticeSecondsReturn as _, operatorAtCall as _, operatorAtReturn as _, operatorCountCall as _, operatorCountReturn as _, operatorOfCall as _, operatorOfReturn as _, ownerCall as _, ownerReturn as _, pairingGasCall as _, pairingGasReturn as _, pendingOwnerCall as _, pendingOwnerReturn as _, possessionMessageCall as _, possessionMessageReturn as _, powerSourceCall as _, powerSourceNoticeEndsCall as _, powerSourceNoticeEndsReturn as _, powerSourceReturn as _, registerCall as _, registerReturn as _, registerWithSchemeCall as _, registerWithSchemeReturn as _, renounceOwnershipCall as _, renounceOwnershipReturn as _, schemeOfCall as _, schemeOfReturn as _, setActiveCall as _, setActiveReturn as _, setGraceSecondsCall as _, setGraceSecondsReturn as _, setJailedCall as _, setJailedReturn as _, setOfCall as _, setOfReturn as _, setPairingGasCall as _, setPairingGasReturn as _, setPowerSourceCall as _, setPowerSourceReturn as _, setSettleSecondsCall as _, setSettleSecondsReturn as _, setSignerCall as _, setSignerReturn as _, setVotingPowerCall as _, setVotingPowerReturn as _, settleSecondsCall as _, settleSecondsReturn as _, signerReleasedAtCall as _, signerReleasedAtReturn as _, transferOwnershipCall as _, transferOwnershipReturn as _, verifyAmongCall as _, verifyAmongReturn as _, verifyCall as _, verifyReturn as _, withdrawSetCall as _, withdrawSetReturn as _};
    use ditto_core::chain::bindings::obls::OBLS::OBLSCalls::{MAX_MEMBERS as _, acceptOwnership as _, commitSet as _, committeeOf as _, controllerOf as _, controllerOfKey as _, countsFrom as _, currentSetId as _, deregister as _, graceSeconds as _, isAccepted as _, isMember as _, jailedOf as _, membersOf as _, nextGraceSeconds as _, nextSettleSeconds as _, noticeSeconds as _, operatorAt as _, operatorCount as _, operatorOf as _, owner as _, pairingGas as _, pendingOwner as _, possessionMessage as _, powerSource as _, powerSourceNoticeEnds as _, register as _, registerWithScheme as _, renounceOwnership as _, schemeOf as _, setActive as _, setGraceSeconds as _, setJailed as _, setOf as _, setPairingGas as _, setPowerSource as _, setSettleSeconds as _, setSigner as _, setVotingPower as _, settleSeconds as _, signerReleasedAt as _, transferOwnership as _, verify as _, verifyAmong as _, withdrawSet as _};
    use ditto_core::chain::bindings::obls::OBLS::OBLSErrors::{AggregateAtInfinity as _, AlreadyRegistered as _, BitmapLength as _, ChunkTooLarge as _, DeploymentFailed as _, EmptySet as _, GraceTooLong as _, KeyAtInfinity as _, KeyExchanged as _, KeyInUse as _, KeyMalformed as _, LengthMismatch as _, NoRandomness as _, NoSigners as _, NotRegistered as _, OnlyPowerSource as _, OnlySigner as _, OwnableInvalidOwner as _, OwnableUnauthorizedAccount as _, PairingGasOutOfBounds as _, PossessionInvalid as _, PowerOverflow as _, PrecompileFailed as _, RenunciationNotOffered as _, SchemeUnknown as _, SetCounts as _, SetNotSettled as _, SetUnknown as _, SetsOutliveStake as _, SettleTooLong as _, SignatureAtInfinity as _, SignatureInvalid as _, SignerInUse as _, SignerOutOfSet as _, SignerZero as _, SignersNotEntitled as _, TooManyMembers as _, TooManySeats as _};
    use ditto_core::chain::bindings::obls::OBLS::OBLSEvents::{ActiveChanged as _, GraceChanged as _, JailedChanged as _, OperatorDeregistered as _, OperatorRegistered as _, OwnershipTransferStarted as _, OwnershipTransferred as _, PairingGasChanged as _, PowerSourceChanged as _, SetCommitted as _, SetWithdrawn as _, SettleSecondsChanged as _, SignerChanged as _, VotingPowerChanged as _};
    use ditto_core::chain::bindings::registry::{WorkflowRegistry as _};
    use ditto_core::chain::bindings::registry::WorkflowRegistry::{AlreadyCancelled as _, ArgsTooLarge as _, BYTECODE as _, ChunkTooLarge as _, CodePublished as _, ConditionTrigger as _, ContentTooLarge as _, DEPLOYED_BYTECODE as _, DeploymentFailed as _, EmptyContent as _, EventTrigger as _, LimitTrigger as _, MAX_ARGSCall as _, MAX_ARGSReturn as _, MAX_CODECall as _, MAX_CODEReturn as _, MAX_POLICYCall as _, MAX_POLICYReturn as _, MAX_SCHEDULECall as _, MAX_SCHEDULEReturn as _, MAX_STATECall as _, MAX_STATEReturn as _, MAX_TRIGGERCall as _, MAX_TRIGGERReturn as _, MAX_TRIGGERSCall as _, MAX_TRIGGERSReturn as _, OnlyAccount as _, Policy as _, PolicyMalformed as _, PolicyPublished as _, Rule as _, SessionKeyZero as _, StateSaved as _, StateTooLarge as _, TRIGGER_CONDITIONCall as _, TRIGGER_CONDITIONReturn as _, TRIGGER_CRONCall as _, TRIGGER_CRONReturn as _, TRIGGER_EVENTCall as _, TRIGGER_EVENTReturn as _, TRIGGER_INTERVALCall as _, TRIGGER_INTERVALReturn as _, TRIGGER_LIMITCall as _, TRIGGER_LIMITReturn as _, Trigger as _, TriggerCount as _, TriggerKindUnknown as _, TriggerMalformed as _, UnknownContent as _, UnknownWorkflow as _, WindowEmpty as _, Workflow as _, WorkflowCancelled as _, WorkflowPublished as _, WorkflowRegistryCalls as _, WorkflowRegistryErrors as _, WorkflowRegistryEvents as _, WorkflowRegistryInstance as _, cancelCall as _, cancelReturn as _, codeOfCall as _, codeOfReturn as _, countCall as _, countReturn as _, decodeConditionTriggerCall as _, decodeConditionTriggerReturn as _, decodeEventTriggerCall as _, decodeEventTriggerReturn as _, decodeLimitTriggerCall as _, decodeLimitTriggerReturn as _, decodePolicyCall as _, decodePolicyReturn as _, deploy as _, deploy_builder as _, isActiveCall as _, isActiveReturn as _, isCancelledCall as _, isCancelledReturn as _, new as _, policyOfCall as _, policyOfReturn as _, publishCall as _, publishCodeCall as _, publishCodeReturn as _, publishPolicyCall as _, publishPolicyReturn as _, publishReturn as _, saveStateCall as _, saveStateReturn as _, stateOfCall as _, stateOfReturn as _, workflowOfCall as _, workflowOfReturn as _};
    use ditto_core::chain::bindings::registry::WorkflowRegistry::WorkflowRegistryCalls::{MAX_ARGS as _, MAX_CODE as _, MAX_POLICY as _, MAX_SCHEDULE as _, MAX_STATE as _, MAX_TRIGGER as _, MAX_TRIGGERS as _, TRIGGER_CONDITION as _, TRIGGER_CRON as _, TRIGGER_EVENT as _, TRIGGER_INTERVAL as _, TRIGGER_LIMIT as _, cancel as _, codeOf as _, count as _, decodeConditionTrigger as _, decodeEventTrigger as _, decodeLimitTrigger as _, decodePolicy as _, isActive as _, isCancelled as _, policyOf as _, publish as _, publishCode as _, publishPolicy as _, saveState as _, stateOf as _, workflowOf as _};
    use ditto_core::chain::bindings::registry::WorkflowRegistry::WorkflowRegistryErrors::{AlreadyCancelled as _, ArgsTooLarge as _, ChunkTooLarge as _, ContentTooLarge as _, DeploymentFailed as _, EmptyContent as _, OnlyAccount as _, PolicyMalformed as _, SessionKeyZero as _, StateTooLarge as _, TriggerCount as _, TriggerKindUnknown as _, TriggerMalformed as _, UnknownContent as _, UnknownWorkflow as _, WindowEmpty as _};
    use ditto_core::chain::bindings::registry::WorkflowRegistry::WorkflowRegistryEvents::{CodePublished as _, PolicyPublished as _, StateSaved as _, WorkflowCancelled as _, WorkflowPublished as _};
    use ditto_core::chain::bindings::rests::{PerformerRests as _};
    use ditto_core::chain::bindings::rests::PerformerRests::{PerformerRestsCalls as _, Resting as _, restingCall as _, restingReturn as _};
    use ditto_core::chain::bindings::rests::PerformerRests::PerformerRestsCalls::{resting as _};
    use ditto_core::chain::bindings::validator_module::{DittoValidatorModule as _};
    use ditto_core::chain::bindings::validator_module::DittoValidatorModule::{AlreadyInstalled as _, ArgumentRule as _, BYTECODE as _, Budget as _, BudgetExceeded as _, CallOutOfLimits as _, CallRule as _, CallsMalformed as _, ChunkTooLarge as _, CursorRecorded as _, DEPLOYED_BYTECODE as _, DeploymentFailed as _, DittoValidatorModuleCalls as _, DittoValidatorModuleErrors as _, DittoValidatorModuleEvents as _, DittoValidatorModuleInstance as _, FeeOutOfLimits as _, HookChanged as _, HookNotDue as _, HookProposed as _, LengthMismatch as _, Limits as _, LimitsInvalid as _, LimitsRemoved as _, MAX_SESSIONSCall as _, MAX_SESSIONSReturn as _, ModeRefused as _, NetworkStarted as _, NotInstalled as _, OccurrenceAlreadySpent as _, OnlyExecute as _, OnlyGovernance as _, OnlyHook as _, OnlySender as _, PackedUserOperation as _, RevisionOutdated as _, Session as _, SessionEnabled as _, SessionKeyZero as _, SessionLimited as _, SessionRevoked as _, SessionUnknown as _, SessionWindowEmpty as _, SignatureLength as _, TargetRefused as _, TooManySessions as _, WindowTooLong as _, WrongHook as _, advanceRevisionCall as _, advanceRevisionReturn as _, applyNextHookCall as _, applyNextHookReturn as _, authorizeCall as _, authorizeReturn as _, clearCall as _, clearReturn as _, constructorCall as _, deploy as _, deploy_builder as _, enableSessionCall as _, enableSessionReturn as _, enableSessionWithLimitsCall as _, enableSessionWithLimitsReturn as _, enabledAtCall as _, enabledAtReturn as _, hookCall as _, hookReturn as _, isInitializedCall as _, isInitializedReturn as _, isModuleTypeCall as _, isModuleTypeReturn as _, isSpentCall as _, isSpentReturn as _, isValidSignatureWithSenderCall as _, isValidSignatureWithSenderReturn as _, limitsOfCall as _, limitsOfReturn as _, new as _, nextHookCall as _, nextHookReturn as _, onInstallCall as _, onInstallReturn as _, onUninstallCall as _, onUninstallReturn as _, predecessorCall as _, predecessorReturn as _, proposeNextHookCall as _, proposeNextHookReturn as _, recordsCursorsCall as _, recordsCursorsReturn as _, removeLimitsCall as _, removeLimitsReturn as _, restrictSessionCall as _, restrictSessionReturn as _, revisionOfCall as _, revisionOfReturn as _, revokeAllSessionsCall as _, revokeAllSessionsReturn as _, revokeSessionCall as _, revokeSessionReturn as _, sessionKeysOfCall as _, sessionKeysOfReturn as _, sessionOfCall as _, sessionOfReturn as _, setPredecessorCall as _, setPredecessorReturn as _, setSessionStartCall as _, setSessionStartReturn as _, spentCall as _, spentOfCall as _, spentOfReturn as _, spentReturn as _, spentWordsCall as _, spentWordsReturn as _, validateUserOpCall as _, validateUserOpReturn as _};
    use ditto_core::chain::bindings::validator_module::DittoValidatorModule::DittoValidatorModuleCalls::{MAX_SESSIONS as _, advanceRevision as _, applyNextHook as _, authorize as _, clear as _, enableSession as _, enableSessionWithLimits as _, enabledAt as _, hook as _, isInitialized as _, isModuleType as _, isSpent as _, isValidSignatureWithSender as _, limitsOf as _, nextHook as _, onInstall as _, onUninstall as _, predecessor as _, proposeNextHook as _, recordsCursors as _, removeLimits as _, restrictSession as _, revisionOf as _, revokeAllSessions as _, revokeSession as _, sessionKeysOf as _, sessionOf as _, setPredecessor as _, setSessionStart as _, spent as _, spentOf as _, spentWords as _, validateUserOp as _};
    use ditto_core::chain::bindings::validator_module::DittoValidatorModule::DittoValidatorModuleErrors::{AlreadyInstalled as _, BudgetExceeded as _, CallOutOfLimits as _, CallsMalformed as _, ChunkTooLarge as _, DeploymentFailed as _, FeeOutOfLimits as _, HookNotDue as _, LengthMismatch as _, LimitsInvalid as _, ModeRefused as _, NetworkStarted as _, NotInstalled as _, OccurrenceAlreadySpent as _, OnlyExecute as _, OnlyGovernance as _, OnlyHook as _, OnlySender as _, RevisionOutdated as _, SessionKeyZero as _, SessionUnknown as _, SessionWindowEmpty as _, SignatureLength as _, TargetRefused as _, TooManySessions as _, WindowTooLong as _, WrongHook as _};
    use ditto_core::chain::bindings::validator_module::DittoValidatorModule::DittoValidatorModuleEvents::{CursorRecorded as _, HookChanged as _, HookProposed as _, LimitsRemoved as _, SessionEnabled as _, SessionLimited as _, SessionRevoked as _};
    use ditto_core::chain::fuzz_api::{results as _};
    use ditto_core::chain::http::{NoCertificates as _, body as _, builder as _, client as _, explain as _};
    use ditto_core::chain::mirror::{ChangeSource as _, FULL_GAS as _, Job as _, Mirror as _, Query as _, QueryId as _, Ran as _, Step as _};
    use ditto_core::chain::mirror::ChangeSource::{AccessLists as _, Reloading as _, Traces as _};
    use ditto_core::chain::mirror::Query::{Balance as _, Call as _, Code as _, Storage as _};
    use ditto_core::chain::mirror::Ran::{Answered as _, AtNode as _, NeedsGas as _};
    use ditto_core::chain::storage_price::{PROBE as _, PROBE_GAS as _, StoragePrice as _};
    use ditto_core::clock::{Clock as _, Slot as _, SlotClock as _, SlotSchedule as _, SystemClock as _};
    use ditto_core::committee::{Electorate as _, Eligibility as _, MAX_SEATS as _, Standing as _, seats as _};
    use ditto_core::committee::Eligibility::{Attests as _, BelowMinimum as _, Powerless as _, Unseated as _};
    use ditto_core::committee::Standing::{Attests as _, BelowMinimum as _, Powerless as _, Unseated as _};
    use ditto_core::config::{ConfigError as _, Difference as _, Doubt as _, Layers as _, Lint as _, Loaded as _, OPERATOR_FLAG_VARIABLES as _, Origin as _, changes as _, load as _, presets as _, redacted as _, rules as _, show as _};
    use ditto_core::config::ConfigError::{Announcement as _, Malformed as _, Missing as _, NotATable as _, NotText as _, Syntax as _, UnknownKey as _, Unreadable as _, Wrong as _};
    use ditto_core::config::Origin::{Contract as _, Default as _, Environment as _, File as _, Flag as _, Preset as _};
    use ditto_core::config::presets::{PRESETS as _, Preset as _};
    use ditto_core::config::show::{Shown as _, as_json as _, as_toml as _};
    use ditto_core::consent::{Proposal as _, SigningDomain as _, UserOpConsent as _, UserOpRejection as _, VerdictBatch as _};
    use ditto_core::console::{begin as _, display_error as _, quietly as _, told as _};
    use ditto_core::doctor::{Finding as _, Findings as _, Status as _, chain as _, clock as _, config as _, disk as _, network as _, pace as _, ports as _, resolver as _, show as _, storage as _};
    use ditto_core::doctor::Status::{Fail as _, Ok as _, Skip as _, Warn as _};
    use ditto_core::doctor::chain::{Chains as _, Heads as _, StalledChains as _, StandStill as _, examine as _};
    use ditto_core::doctor::clock::{against_chains as _, synchronised as _};
    use ditto_core::doctor::config::{examine as _};
    use ditto_core::doctor::disk::{examine as _, peer_id as _, refuses as _};
    use ditto_core::doctor::network::{Checked as _, Compared as _, Contract as _, Shared as _, ask as _, compare as _, consequence as _, describe_unconfirmed as _, examine as _, id as _, in_words as _, remedy as _, untold as _};
    use ditto_core::doctor::network::Contract::{Read as _, Silent as _, Stranger as _};
    use ditto_core::doctor::pace::{examine as _};
    use ditto_core::doctor::ports::{NOT_IN_THE_SET as _, SIGNS_SOON as _, answers as _, examine as _, is_free as _};
    use ditto_core::doctor::resolver::{examine as _};
    use ditto_core::doctor::storage::{examine as _};
    use ditto_core::election::{candidates as _, performers as _};
    use ditto_core::evidence::{MAX_OBSERVATIONS as _, Observation as _, Observed as _, PER_TRIGGER as _, hash_evidence as _, log_digest as _};
    use ditto_core::evidence::Observed::{Answer as _, Log as _};
    use ditto_core::exposed::{HIDDEN as _, Hiding as _, is_key as _, is_phrase as _, shown as _, typed as _, without_keys as _};
    use ditto_core::hardening::{forbid_dumps as _};
    use ditto_core::keystore::{Cost as _, Described as _, FileError as _, Kept as _, KeyKind as _, KeystoreError as _, MAX_BYTES as _, Password as _, PasswordError as _, PasswordSource as _, SecretError as _, SecretSource as _, SecretStorage as _, command as _, describe as _, generate as _, is_keystore as _, open as _, public_of as _, replace as _, seal as _, write_new as _, write_new_when as _};
    use ditto_core::keystore::Cost::{Light as _, Standard as _};
    use ditto_core::keystore::FileError::{Exists as _, Write as _};
    use ditto_core::keystore::Kept::{Bare as _, Environment as _, Keystore as _};
    use ditto_core::keystore::KeyKind::{Bls as _, Ecdsa as _};
    use ditto_core::keystore::KeystoreError::{Malformed as _, NotAKey as _, OtherCurve as _, OtherKey as _, Unsupported as _, Version as _, WrongPassword as _};
    use ditto_core::keystore::PasswordError::{Differ as _, File as _, Nowhere as _, Short as _, Terminal as _};
    use ditto_core::keystore::SecretError::{Curve as _, Exposed as _, File as _, KeyItself as _, Keystore as _, Neither as _, NoSource as _, NotAKey as _, NotText as _, OtherKind as _, Password as _, TooLong as _, VariableMissing as _};
    use ditto_core::keystore::SecretStorage::{Bare as _, Environment as _, Keystore as _};
    use ditto_core::keystore::command::{CommandError as _, CostFlag as _, ExportOptions as _, GenerateOptions as _, ImportOptions as _, KeystoreCommand as _, Kind as _, PasswordFlags as _, PasswordOptions as _, act as _};
    use ditto_core::keystore::command::CommandError::{File as _, Key as _, Keystore as _, Nobody as _, NotHexadecimal as _, Password as _, Random as _, Read as _, Secret as _, Terminal as _};
    use ditto_core::keystore::command::KeystoreCommand::{Export as _, Generate as _, Import as _, Password as _, Show as _};
    use ditto_core::keystore::command::Kind::{Bls as _, Ecdsa as _};
    use ditto_core::network::{Adopted as _, ChainChange as _, Change as _, Changes as _, Edition as _, Later as _, NetworkConfig as _, PinTimes as _};
    use ditto_core::network::Edition::{Five as _, Four as _, One as _, Six as _, Three as _, Two as _};
    use ditto_core::onchain_config::{Addresses as _, Announced as _, Announcement as _, AnnouncementError as _, ContractFlags as _, Follower as _, NOTICE_SLOTS as _, beyond_defaults as _, change_settings as _, check_rules as _, extension_lines as _, parse_with_contract as _, validate as _};
    use ditto_core::onchain_config::AnnouncementError::{Contract as _, Node as _, Url as _};
    use ditto_core::operators::{Member as _, OperatorSet as _, Settling as _, signer_bitmap as _};
    use ditto_core::owner::{chown as _, create as _, create_dir_all as _, open_or_create as _, remedy as _};
    use ditto_core::p2p::{Acceptance as _, Admission as _, Claim as _, ClaimKind as _, ConfigError as _, Ends as _, Event as _, Identity as _, KeyFileError as _, Keypair as _, MessageToken as _, Multiaddr as _, Network as _, Nowhere as _, NullTransport as _, OthersRules as _, P2pConfig as _, P2pError as _, PeerId as _, PeerInfo as _, PublishError as _, Refusal as _, Role as _, SendError as _, Topic as _, Transport as _, VoteReceipt as _, VoteRefusal as _, VoteReply as _, admission as _, binding_digest as _, describe as _, fuzz_api as _, hostile as _, known_peer_id as _, load_or_create as _, rules_of_bootstrap as _, spawn as _};
    use ditto_core::p2p::Acceptance::{Accept as _, Ignore as _, Reject as _};
    use ditto_core::p2p::ClaimKind::{Consensus as _, Submitter as _};
    use ditto_core::p2p::Event::{Gossip as _, PeerAdmitted as _, PeerLost as _, Vote as _};
    use ditto_core::p2p::KeyFileError::{Io as _, Malformed as _, Permissions as _};
    use ditto_core::p2p::OthersRules::{Other as _, Same as _, Unknown as _};
    use ditto_core::p2p::P2pError::{Config as _, Identity as _, Listen as _, NetworkName as _, Start as _};
    use ditto_core::p2p::PublishError::{Busy as _, Closed as _, Duplicate as _, NoPeers as _, TooLarge as _};
    use ditto_core::p2p::Refusal::{BadSignature as _, Banned as _, Busy as _, Malformed as _, NotWhitelisted as _, Other as _, UnknownKey as _, WrongNetwork as _};
    use ditto_core::p2p::Role::{Aggregator as _, Operator as _, Standby as _};
    use ditto_core::p2p::SendError::{Busy as _, Closed as _, Connection as _, NotConnected as _, Refused as _, Silent as _, TooLarge as _};
    use ditto_core::p2p::Topic::{Feeds as _, Internal as _, Offers as _, Proposals as _, Splits as _, Votes as _};
    use ditto_core::p2p::VoteReceipt::{Accepted as _, Duplicate as _};
    use ditto_core::p2p::VoteRefusal::{Busy as _, Late as _, Malformed as _, NotAuthenticated as _, Other as _, RateLimited as _, Unwanted as _};
    use ditto_core::p2p::admission::{Accepted as _, AcceptedSets as _, ConsensusIdentity as _, SetAdmission as _, SubmitterIdentity as _};
    use ditto_core::p2p::fuzz_api::{admission as _, claim as _, claim_of as _, frame as _, frame_of as _, peer_list as _, peer_list_of as _, question as _, receipt as _};
    use ditto_core::p2p::hostile::{admission as _, claim as _, claim_of as _, frame as _, frame_of as _, peer_list as _, peer_list_of as _, question as _, receipt as _};
    use ditto_core::paymaster::{MAX_PAYMASTER_AND_DATA as _, MAX_PAYMASTER_DATA as _, Payer as _, Paymaster as _, validatePaymasterUserOpCall as _, validatePaymasterUserOpReturn as _};
    use ditto_core::paymaster::Payer::{Account as _, Paymaster as _};
    use ditto_core::ports::{free_port as _};
    use ditto_core::proposal::{BatchId as _, MAX_BATCHES as _, MAX_CALL_DATA as _, MAX_PINS as _, MAX_TASKS as _, Malformed as _, Pin as _, ProposedBatch as _, checked_pins as _, hash_batch as _, hash_batches as _, hash_pins as _, hash_tasks as _, recover as _};
    use ditto_core::proposal::Malformed::{BatchHash as _, Duplicate as _, PinsHash as _, Signature as _, TargetChain as _, TaskCount as _, TasksHash as _};
    use ditto_core::quorum::{QuorumRule as _, TaskRule as _};
    use ditto_core::secret::{Kept as _, Secret as _, SecretError as _, SecretSource as _, SecretStorage as _};
    use ditto_core::secret::Kept::{Bare as _, Environment as _, Keystore as _};
    use ditto_core::secret::SecretError::{Curve as _, Exposed as _, File as _, KeyItself as _, Keystore as _, Neither as _, NoSource as _, NotAKey as _, NotText as _, OtherKind as _, Password as _, TooLong as _, VariableMissing as _};
    use ditto_core::secret::SecretStorage::{Bare as _, Environment as _, Keystore as _};
    use ditto_core::stage::{Actor as _, DONE as _, Deadline as _, Depths as _, Drained as _, Handler as _, Inbox as _, LeftBehind as _, Outbox as _, Outcome as _, Overflow as _, PANICKED as _, Pipeline as _, PoolError as _, Refused as _, StageConfig as _, StageStatus as _, Work as _, describe as _, meter as _};
    use ditto_core::stage::Overflow::{Drop as _, Wait as _};
    use ditto_core::stage::Refused::{Closed as _, Expired as _, Full as _};
    use ditto_core::stage::meter::{BUSY as _, DROPS as _, DropReason as _, ITEMS as _, ITEMS_IN as _, PANICS as _, QUEUE_CAPACITY as _, QUEUE_DEPTH as _, SERVICE as _, WAIT as _, WORKERS as _, describe as _};
    use ditto_core::stage::meter::DropReason::{Abandoned as _, Closed as _, Deadline as _, Full as _};
    use ditto_core::store::{Distrust as _, Marks as _, ReadTransaction as _, ReadableDatabase as _, ReadableTable as _, ReadableTableMetadata as _, Store as _, StoreError as _, StoreIdentity as _, TableDefinition as _, WriteTransaction as _, Writer as _, WriterConfig as _, describe as _, redb as _};
    use ditto_core::store::Distrust::{Absent as _, Foreign as _, Lost as _, MarksDamaged as _, MarksLost as _, MarksRolledBack as _, RolledBack as _, Unwitnessed as _};
    use ditto_core::store::StoreError::{Closed as _, Commit as _, Damaged as _, Distrusted as _, Exists as _, Failed as _, File as _, Foreign as _, InUse as _, Newer as _, NotOurs as _, Older as _, Panicked as _};
    use ditto_core::task::{ConsentTerms as _, MAX_INPUTS as _, MAX_INPUT_BYTES as _, Occurrence as _, ProofOfTask as _, Region as _, Share as _, Task as _, TaskHashes as _, WorkflowId as _};
    use ditto_core::task::Region::{Discards as _, Parts as _, Whole as _};
    use ditto_core::task::Share::{Discarded as _, Idle as _, Part as _, Whole as _};
    use ditto_core::telemetry::{Check as _, LogConfig as _, LogFormat as _, Metrics as _, Readiness as _, STARTING as _, Serving as _, StatusFn as _, TelemetryConfig as _, TelemetryError as _, catalog as _, describe as _, disk as _, kernel_clock as _, log as _, measured as _, reload as _, serve as _, spans as _, status as _, supervisor as _};
    use ditto_core::telemetry::LogFormat::{Auto as _, Human as _, Json as _};
    use ditto_core::telemetry::TelemetryError::{Bind as _, Buckets as _, Filter as _, FilterChange as _, LogInstalled as _, RecorderInstalled as _};
    use ditto_core::telemetry::catalog::{Described as _, catalog as _, table as _};
    use ditto_core::telemetry::disk::{LITTLE as _, follow as _, wait_for_room as _, wait_for_space as _, watch as _};
    use ditto_core::telemetry::kernel_clock::{KernelClock as _};
    use ditto_core::telemetry::log::{Log as _, check as _, install as _};
    use ditto_core::telemetry::reload::{InForce as _, report_to as _};
    use ditto_core::telemetry::spans::{batch as _, slot as _, task as _};
    use ditto_core::telemetry::status::{BalanceStatus as _, ChainStatus as _, CheckStatus as _, Done as _, ExecutorStatus as _, IncomeStatus as _, MissedTurn as _, RoleStatus as _, SetStatus as _, StageStatus as _, StakeStatus as _, Status as _, TurnStatus as _, WorkflowsStatus as _};
    use ditto_core::telemetry::supervisor::{reloaded as _, reloading as _, stopping as _, up as _};
    use ditto_core::terminal::{BAD as _, BOLD as _, DIM as _, GOOD as _, WARNING as _, hanging as _, with_causes as _, wrap as _};
    use ditto_core::terms::{DataPrice as _, Terms as _, getL1FeeUpperBoundCall as _, getL1FeeUpperBoundReturn as _, getPricesInWeiCall as _, getPricesInWeiReturn as _};
    use ditto_core::terms::DataPrice::{Arbitrum as _, OpStack as _};
    use ditto_core::text::{of as _, read as _, read_from as _};
    use ditto_core::threads::{do_without as _};
    use ditto_core::top::{TopError as _, TopOptions as _, draw as _, fetch as _, run as _, url_of as _};
    use ditto_core::top::TopError::{Fetch as _, NoTerminal as _, Terminal as _};
    use ditto_core::top::draw::{Sample as _, WIDTH as _, frame as _};
    use ditto_core::top::fetch::{FetchError as _, status as _};
    use ditto_core::top::fetch::FetchError::{NotAUrl as _, Silent as _, Stranger as _};
    use ditto_core::userop::{ConsentTerms as _, PackedUserOperation as _, UserOperation as _, handleOpsCall as _, handleOpsReturn as _, kernel_key as _, lane_key as _, lane_keys as _, lane_of as _, nonce_key as _, nonce_keys as _, nonce_slot as _};
    use ditto_core::verdict::{Reason as _, Verdict as _, VerdictVector as _};
    use ditto_core::verdict::Reason::{NotDue as _, NothingToDo as _, OtherEvidence as _, OtherOperation as _, OtherProof as _, Policy as _, Reverts as _, Session as _, Spent as _, Threw as _};
    use ditto_core::verdict::Verdict::{Abstain as _, Approve as _, Reject as _};
    use ditto_core::wire::{MAX_SPLIT_BYTES as _, MAX_VOTE_BYTES as _, OFFER_BYTES as _, Offer as _, Split as _, VERSION as _, Vote as _, WireError as _, decode_batch as _, encode_batch as _, unversioned as _, versioned as _};
    use ditto_core::wire::WireError::{Empty as _, Malformed as _, Range as _, Version as _};
    use ditto_devnet::{age as _, anvil as _, audit as _, author as _, bindings as _, blocks as _, chance as _, congestion as _, convictions as _, deaths as _, delegator as _, directory as _, endpoint as _, faults as _, gas as _, governance as _, keys as _, kills as _, l1 as _, limit as _, money as _, new_operator as _, newcomer as _, nodes as _, observe as _, options as _, overload as _, process as _, ramp as _, random as _, report as _, restaking as _, rewards as _, run as _, setup as _, signals as _, stake as _, stakers as _, summary as _, targets as _, transactions as _, triggers as _, vaults as _, watch as _, workers as _, wrong_node as _};
    use ditto_devnet::age::{catch_up as _};
    use ditto_devnet::anvil::{BLOCK_GAS as _, CHAIN_ID as _, Chain as _, NAME as _, start as _, start_aged as _, start_as as _};
    use ditto_devnet::audit::{Audit as _, read as _};
    use ditto_devnet::author::{configuration as _, introduce as _};
    use ditto_devnet::bindings::{account as _, account_factory as _, allocation_manager as _, avs_directory as _, counter as _, curated_calls as _, curated_vault as _, delegation_manager as _, entry_point as _, oracle as _, pool as _, rewards_coordinator as _, strategy as _, token as _, vault as _};
    use ditto_devnet::bindings::account::{DittoAccount as _};
    use ditto_devnet::bindings::account::DittoAccount::{AccountUnauthorized as _, BYTECODE as _, CallType as _, DEPLOYED_BYTECODE as _, DittoAccountCalls as _, DittoAccountErrors as _, DittoAccountEvents as _, ERC7579AlreadyInstalledModule as _, ERC7579CannotDecodeFallbackData as _, ERC7579DecodingError as _, ERC7579MismatchedModuleTypeId as _, ERC7579MissingFallbackHandler as _, ERC7579TryExecuteFail as _, ERC7579UninstalledModule as _, ERC7579UnsupportedCallType as _, ERC7579UnsupportedExecType as _, ERC7579UnsupportedModuleType as _, ExecType as _, FailedCall as _, Initialized as _, InvalidInitialization as _, ModuleInstalled as _, ModuleUninstalled as _, NotInitializing as _, OutOfRangeAccess as _, OwnerChanged as _, OwnerZero as _, PackedUserOperation as _, Session as _, accountIdCall as _, accountIdReturn as _, constructorCall as _, entryPointCall as _, entryPointReturn as _, executeCall as _, executeFromExecutorCall as _, executeFromExecutorReturn as _, executeReturn as _, getNonce_0Call as _, getNonce_0Return as _, getNonce_1Call as _, getNonce_1Return as _, initializeCall as _, initializeReturn as _, installModuleCall as _, installModuleReturn as _, isModuleInstalledCall as _, isModuleInstalledReturn as _, isValidSignatureCall as _, isValidSignatureReturn as _, onERC1155BatchReceivedCall as _, onERC1155BatchReceivedReturn as _, onERC1155ReceivedCall as _, onERC1155ReceivedReturn as _, onERC721ReceivedCall as _, onERC721ReceivedReturn as _, revokeAllSessionsCall as _, revokeAllSessionsReturn as _, setOwnerCall as _, setOwnerReturn as _, signerCall as _, signerReturn as _, supportsExecutionModeCall as _, supportsExecutionModeReturn as _, supportsInterfaceCall as _, supportsInterfaceReturn as _, supportsModuleCall as _, supportsModuleReturn as _, uninstallModuleCall as _, uninstallModuleReturn as _, validateUserOpCall as _, validateUserOpReturn as _};
    use ditto_devnet::bindings::account::DittoAccount::DittoAccountCalls::{accountId as _, entryPoint as _, execute as _, executeFromExecutor as _, getNonce_0 as _, getNonce_1 as _, initialize as _, installModule as _, isModuleInstalled as _, isValidSignature as _, onERC1155BatchReceived as _, onERC1155Received as _, onERC721Received as _, revokeAllSessions as _, setOwner as _, signer as _, supportsExecutionMode as _, supportsInterface as _, supportsModule as _, uninstallModule as _, validateUserOp as _};
    use ditto_devnet::bindings::account::DittoAccount::DittoAccountErrors::{AccountUnauthorized as _, ERC7579AlreadyInstalledModule as _, ERC7579CannotDecodeFallbackData as _, ERC7579DecodingError as _, ERC7579MismatchedModuleTypeId as _, ERC7579MissingFallbackHandler as _, ERC7579UninstalledModule as _, ERC7579UnsupportedCallType as _, ERC7579UnsupportedExecType as _, ERC7579UnsupportedModuleType as _, FailedCall as _, InvalidInitialization as _, NotInitializing as _, OutOfRangeAccess as _, OwnerZero as _};
    use ditto_devnet::bindings::account::DittoAccount::DittoAccountEvents::{ERC7579TryExecuteFail as _, Initialized as _, ModuleInstalled as _, ModuleUninstalled as _, OwnerChanged as _};
    use ditto_devnet::bindings::account_factory::{DittoAccountFactory as _};
    use ditto_devnet::bindings::account_factory::DittoAccountFactory::{AccountCreated as _, BYTECODE as _, DEPLOYED_BYTECODE as _, DittoAccountFactoryCalls as _, DittoAccountFactoryErrors as _, DittoAccountFactoryEvents as _, DittoAccountFactoryInstance as _, FailedDeployment as _, InsufficientBalance as _, Session as _, accountOfCall as _, accountOfReturn as _, constructorCall as _, createAccountCall as _, createAccountReturn as _, deploy as _, deploy_builder as _, implementationCall as _, implementationReturn as _, new as _};
    use ditto_devnet::bindings::account_factory::DittoAccountFactory::DittoAccountFactoryCalls::{accountOf as _, createAccount as _, implementation as _};
    use ditto_devnet::bindings::account_factory::DittoAccountFactory::DittoAccountFactoryErrors::{FailedDeployment as _, InsufficientBalance as _};
    use ditto_devnet::bindings::account_factory::DittoAccountFactory::DittoAccountFactoryEvents::{AccountCreated as _};
    use ditto_devnet::bindings::allocation_manager::{DevnetAllocationManager as _};
    use ditto_devnet::bindings::allocation_manager::DevnetAllocationManager::{AllocateParams as _, Allocation as _, AllocationUpdated as _, AlreadyMemberOfSet as _, BYTECODE as _, CheckpointUnorderedInsertion as _, CreateSetParamsV2 as _, DEALLOCATION_DELAYCall as _, DEALLOCATION_DELAYReturn as _, DEPLOYED_BYTECODE as _, DeregisterParams as _, DevnetAllocationManagerCalls as _, DevnetAllocationManagerErrors as _, DevnetAllocationManagerEvents as _, DevnetAllocationManagerInstance as _, InsufficientMagnitude as _, InvalidCaller as _, InvalidOperator as _, InvalidOperatorSet as _, InvalidStrategy as _, InvalidWadToSlash as _, ModificationAlreadyPending as _, NonexistentAVSMetadata as _, NotMemberOfSet as _, OperatorAddedToOperatorSet as _, OperatorNotSlashable as _, OperatorRemovedFromOperatorSet as _, OperatorSet as _, OperatorSlashed as _, RegisterParams as _, SLASHER_CONFIGURATION_DELAYCall as _, SLASHER_CONFIGURATION_DELAYReturn as _, SlashingParams as _, StrategiesMustBeInAscendingOrder as _, StrategyNotInOperatorSet as _, addStrategiesToOperatorSetCall as _, addStrategiesToOperatorSetReturn as _, constructorCall as _, createOperatorSetsCall as _, createOperatorSetsReturn as _, createRedistributingOperatorSetsCall as _, createRedistributingOperatorSetsReturn as _, delegationCall as _, delegationReturn as _, deploy as _, deploy_builder as _, deregisterFromOperatorSetsCall as _, deregisterFromOperatorSetsReturn as _, getAVSRegistrarCall as _, getAVSRegistrarReturn as _, getAllocationCall as _, getAllocationReturn as _, getMaxMagnitudeCall as _, getMaxMagnitudeReturn as _, getMaxMagnitudesAtBlockCall as _, getMaxMagnitudesAtBlockReturn as _, getMembersCall as _, getMembersReturn as _, getMinimumSlashableStakeCall as _, getMinimumSlashableStakeReturn as _, getSlasherCall as _, getSlasherReturn as _, isMemberOfOperatorSetCall as _, isMemberOfOperatorSetReturn as _, isOperatorSetCall as _, isOperatorSetReturn as _, isOperatorSlashableCall as _, isOperatorSlashableReturn as _, modifyAllocationsCall as _, modifyAllocationsReturn as _, new as _, registerForOperatorSetsCall as _, registerForOperatorSetsReturn as _, removeStrategiesFromOperatorSetCall as _, removeStrategiesFromOperatorSetReturn as _, setAVSRegistrarCall as _, setAVSRegistrarReturn as _, setAllocationDelayCall as _, setAllocationDelayReturn as _, slashOperatorCall as _, slashOperatorReturn as _, updateAVSMetadataURICall as _, updateAVSMetadataURIReturn as _};
    use ditto_devnet::bindings::allocation_manager::DevnetAllocationManager::DevnetAllocationManagerCalls::{DEALLOCATION_DELAY as _, SLASHER_CONFIGURATION_DELAY as _, addStrategiesToOperatorSet as _, createOperatorSets as _, createRedistributingOperatorSets as _, delegation as _, deregisterFromOperatorSets as _, getAVSRegistrar as _, getAllocation as _, getMaxMagnitude as _, getMaxMagnitudesAtBlock as _, getMembers as _, getMinimumSlashableStake as _, getSlasher as _, isMemberOfOperatorSet as _, isOperatorSet as _, isOperatorSlashable as _, modifyAllocations as _, registerForOperatorSets as _, removeStrategiesFromOperatorSet as _, setAVSRegistrar as _, setAllocationDelay as _, slashOperator as _, updateAVSMetadataURI as _};
    use ditto_devnet::bindings::allocation_manager::DevnetAllocationManager::DevnetAllocationManagerErrors::{AlreadyMemberOfSet as _, CheckpointUnorderedInsertion as _, InsufficientMagnitude as _, InvalidCaller as _, InvalidOperator as _, InvalidOperatorSet as _, InvalidStrategy as _, InvalidWadToSlash as _, ModificationAlreadyPending as _, NonexistentAVSMetadata as _, NotMemberOfSet as _, OperatorNotSlashable as _, StrategiesMustBeInAscendingOrder as _, StrategyNotInOperatorSet as _};
    use ditto_devnet::bindings::allocation_manager::DevnetAllocationManager::DevnetAllocationManagerEvents::{AllocationUpdated as _, OperatorAddedToOperatorSet as _, OperatorRemovedFromOperatorSet as _, OperatorSlashed as _};
    use ditto_devnet::bindings::avs_directory::{DevnetAVSDirectory as _};
    use ditto_devnet::bindings::avs_directory::DevnetAVSDirectory::{AVSMetadataURIUpdated as _, BYTECODE as _, DEPLOYED_BYTECODE as _, DevnetAVSDirectoryCalls as _, DevnetAVSDirectoryErrors as _, DevnetAVSDirectoryEvents as _, DevnetAVSDirectoryInstance as _, EIP712DomainChanged as _, InvalidShortString as _, InvalidSignature as _, OPERATOR_AVS_REGISTRATION_TYPEHASHCall as _, OPERATOR_AVS_REGISTRATION_TYPEHASHReturn as _, OperatorAlreadyRegisteredToAVS as _, OperatorNotRegisteredToAVS as _, OperatorNotRegisteredToEigenLayer as _, SaltSpent as _, SignatureExpired as _, SignatureWithSaltAndExpiry as _, StringTooLong as _, avsOperatorStatusCall as _, avsOperatorStatusReturn as _, calculateOperatorAVSRegistrationDigestHashCall as _, calculateOperatorAVSRegistrationDigestHashReturn as _, constructorCall as _, delegationCall as _, delegationReturn as _, deploy as _, deploy_builder as _, deregisterOperatorFromAVSCall as _, deregisterOperatorFromAVSReturn as _, eip712DomainCall as _, eip712DomainReturn as _, new as _, operatorSaltIsSpentCall as _, operatorSaltIsSpentReturn as _, registerOperatorToAVSCall as _, registerOperatorToAVSReturn as _, updateAVSMetadataURICall as _, updateAVSMetadataURIReturn as _};
    use ditto_devnet::bindings::avs_directory::DevnetAVSDirectory::DevnetAVSDirectoryCalls::{OPERATOR_AVS_REGISTRATION_TYPEHASH as _, avsOperatorStatus as _, calculateOperatorAVSRegistrationDigestHash as _, delegation as _, deregisterOperatorFromAVS as _, eip712Domain as _, operatorSaltIsSpent as _, registerOperatorToAVS as _, updateAVSMetadataURI as _};
    use ditto_devnet::bindings::avs_directory::DevnetAVSDirectory::DevnetAVSDirectoryErrors::{InvalidShortString as _, InvalidSignature as _, OperatorAlreadyRegisteredToAVS as _, OperatorNotRegisteredToAVS as _, OperatorNotRegisteredToEigenLayer as _, SaltSpent as _, SignatureExpired as _, StringTooLong as _};
    use ditto_devnet::bindings::avs_directory::DevnetAVSDirectory::DevnetAVSDirectoryEvents::{AVSMetadataURIUpdated as _, EIP712DomainChanged as _};
    use ditto_devnet::bindings::counter::{OccurrenceCounter as _};
    use ditto_devnet::bindings::counter::OccurrenceCounter::{BYTECODE as _, DEPLOYED_BYTECODE as _, OccurrenceCounterCalls as _, OccurrenceCounterEvents as _, OccurrenceCounterInstance as _, Recorded as _, countCall as _, countReturn as _, deploy as _, deploy_builder as _, new as _, recordCall as _, recordReturn as _, totalCall as _, totalReturn as _};
    use ditto_devnet::bindings::counter::OccurrenceCounter::OccurrenceCounterCalls::{count as _, record as _, total as _};
    use ditto_devnet::bindings::counter::OccurrenceCounter::OccurrenceCounterEvents::{Recorded as _};
    use ditto_devnet::bindings::curated_calls::{CuratedCalls as _};
    use ditto_devnet::bindings::curated_calls::CuratedCalls::{ArgumentRule as _, BYTECODE as _, Budget as _, BudgetExceeded as _, CallOutOfLimits as _, CallRule as _, CallsMalformed as _, ChunkTooLarge as _, CuratedCallsCalls as _, CuratedCallsErrors as _, CuratedCallsEvents as _, DEPLOYED_BYTECODE as _, DeploymentFailed as _, Followed as _, Following as _, Left as _, Limits as _, LimitsInvalid as _, ModeRefused as _, NoCalls as _, NotFollowed as _, NothingToFollow as _, OnlyExecute as _, TargetRefused as _, Version as _, callsAtCall as _, callsAtReturn as _, checkCall as _, checkReturn as _, constructorCall as _, curatorsCall as _, curatorsReturn as _, followCall as _, followReturn as _, followingOfCall as _, followingOfReturn as _, isModuleTypeCall as _, isModuleTypeReturn as _, leaveCall as _, leaveReturn as _, onInstallCall as _, onInstallReturn as _, onUninstallCall as _, onUninstallReturn as _, registryCall as _, registryReturn as _, runCall as _, runReturn as _};
    use ditto_devnet::bindings::curated_calls::CuratedCalls::CuratedCallsCalls::{callsAt as _, check as _, curators as _, follow as _, followingOf as _, isModuleType as _, leave as _, onInstall as _, onUninstall as _, registry as _, run as _};
    use ditto_devnet::bindings::curated_calls::CuratedCalls::CuratedCallsErrors::{BudgetExceeded as _, CallOutOfLimits as _, CallsMalformed as _, ChunkTooLarge as _, DeploymentFailed as _, LimitsInvalid as _, ModeRefused as _, NoCalls as _, NotFollowed as _, NothingToFollow as _, OnlyExecute as _, TargetRefused as _};
    use ditto_devnet::bindings::curated_calls::CuratedCalls::CuratedCallsEvents::{Followed as _, Left as _};
    use ditto_devnet::bindings::curated_vault::{CuratedVault as _};
    use ditto_devnet::bindings::curated_vault::CuratedVault::{AddressEmptyCode as _, BYTECODE as _, CuratedVaultCalls as _, CuratedVaultErrors as _, CuratedVaultEvents as _, DEPLOYED_BYTECODE as _, ERC7579DecodingError as _, ERC7579TryExecuteFail as _, ERC7579UnsupportedExecType as _, ExecType as _, FailedCall as _, GasPriceTooHigh as _, InsufficientBalance as _, NotDue as _, OnlyCuratedCalls as _, OnlyDittoEntryPoint as _, OwnableInvalidOwner as _, OwnableUnauthorizedAccount as _, OwnershipTransferred as _, PrefundFailed as _, RecurringCall as _, TransferReturnedFalse as _, WorkflowUnknown as _, callsCall as _, callsReturn as _, canExecWorkflowCheckCall as _, canExecWorkflowCheckReturn as _, cancelCall as _, cancelReturn as _, constructorCall as _, countCall as _, countReturn as _, curatedCallsCall as _, curatedCallsReturn as _, dittoEntryPointCall as _, dittoEntryPointReturn as _, executeCall as _, executeFromExecutorCall as _, executeFromExecutorReturn as _, executeReturn as _, ownerCall as _, ownerReturn as _, payPrefundCall as _, payPrefundReturn as _, renounceOwnershipCall as _, renounceOwnershipReturn as _, runFromDEPCall as _, runFromDEPReturn as _, scheduleCall as _, scheduleReturn as _, transferOwnershipCall as _, transferOwnershipReturn as _, withdrawCall as _, withdrawReturn as _, workflowLimitsCall as _, workflowLimitsReturn as _};
    use ditto_devnet::bindings::curated_vault::CuratedVault::CuratedVaultCalls::{calls as _, canExecWorkflowCheck as _, cancel as _, count as _, curatedCalls as _, dittoEntryPoint as _, execute as _, executeFromExecutor as _, owner as _, payPrefund as _, renounceOwnership as _, runFromDEP as _, schedule as _, transferOwnership as _, withdraw as _, workflowLimits as _};
    use ditto_devnet::bindings::curated_vault::CuratedVault::CuratedVaultErrors::{AddressEmptyCode as _, ERC7579DecodingError as _, ERC7579UnsupportedExecType as _, FailedCall as _, GasPriceTooHigh as _, InsufficientBalance as _, NotDue as _, OnlyCuratedCalls as _, OnlyDittoEntryPoint as _, OwnableInvalidOwner as _, OwnableUnauthorizedAccount as _, PrefundFailed as _, TransferReturnedFalse as _, WorkflowUnknown as _};
    use ditto_devnet::bindings::curated_vault::CuratedVault::CuratedVaultEvents::{ERC7579TryExecuteFail as _, OwnershipTransferred as _};
    use ditto_devnet::bindings::delegation_manager::{DevnetDelegationManager as _};
    use ditto_devnet::bindings::delegation_manager::DevnetDelegationManager::{ActivelyDelegated as _, BYTECODE as _, BurnOrRedistributableSharesDecreased as _, CallerCannotUndelegate as _, DEPLOYED_BYTECODE as _, DevnetDelegationManagerCalls as _, DevnetDelegationManagerErrors as _, DevnetDelegationManagerEvents as _, DevnetDelegationManagerInstance as _, FullySlashed as _, InputArrayLengthMismatch as _, NotActivelyDelegated as _, OnlyAllocationManager as _, OnlyUnderlyingToken as _, OperatorNotRegistered as _, OperatorSet as _, OperatorsCannotUndelegate as _, QueuedWithdrawalParams as _, SafeERC20FailedOperation as _, SignatureWithExpiry as _, SlashResolutionDelayNotElapsed as _, SlashingWithdrawalCompleted as _, SlashingWithdrawalQueued as _, StakerDelegated as _, StakerUndelegated as _, Withdrawal as _, WithdrawalDelayNotElapsed as _, WithdrawalNotQueued as _, WithdrawerNotCaller as _, allocationManagerCall as _, allocationManagerReturn as _, calculateWithdrawalRootCall as _, calculateWithdrawalRootReturn as _, clearBurnOrRedistributableSharesCall as _, clearBurnOrRedistributableSharesReturn as _, completeQueuedWithdrawalCall as _, completeQueuedWithdrawalReturn as _, completeQueuedWithdrawalsCall as _, completeQueuedWithdrawalsReturn as _, constructorCall as _, cumulativeWithdrawalsQueuedCall as _, cumulativeWithdrawalsQueuedReturn as _, delegateToCall as _, delegateToReturn as _, delegatedToCall as _, delegatedToReturn as _, deploy as _, deploy_builder as _, depositIntoStrategyCall as _, depositIntoStrategyReturn as _, getDepositedSharesCall as _, getDepositedSharesReturn as _, getOperatorsSharesCall as _, getOperatorsSharesReturn as _, getQueuedWithdrawalsCall as _, getQueuedWithdrawalsReturn as _, getWithdrawableSharesCall as _, getWithdrawableSharesReturn as _, isDelegatedCall as _, isDelegatedReturn as _, isOperatorCall as _, isOperatorReturn as _, minWithdrawalDelayBlocksCall as _, minWithdrawalDelayBlocksReturn as _, new as _, queueWithdrawalsCall as _, queueWithdrawalsReturn as _, registerAsOperatorCall as _, registerAsOperatorReturn as _, setAllocationManagerCall as _, setAllocationManagerReturn as _, setSharesCall as _, setSharesReturn as _, slashOperatorSharesCall as _, slashOperatorSharesReturn as _, strategyManagerCall as _, strategyManagerReturn as _, undelegateCall as _, undelegateReturn as _};
    use ditto_devnet::bindings::delegation_manager::DevnetDelegationManager::DevnetDelegationManagerCalls::{allocationManager as _, calculateWithdrawalRoot as _, clearBurnOrRedistributableShares as _, completeQueuedWithdrawal as _, completeQueuedWithdrawals as _, cumulativeWithdrawalsQueued as _, delegateTo as _, delegatedTo as _, depositIntoStrategy as _, getDepositedShares as _, getOperatorsShares as _, getQueuedWithdrawals as _, getWithdrawableShares as _, isDelegated as _, isOperator as _, minWithdrawalDelayBlocks as _, queueWithdrawals as _, registerAsOperator as _, setAllocationManager as _, setShares as _, slashOperatorShares as _, strategyManager as _, undelegate as _};
    use ditto_devnet::bindings::delegation_manager::DevnetDelegationManager::DevnetDelegationManagerErrors::{ActivelyDelegated as _, CallerCannotUndelegate as _, FullySlashed as _, InputArrayLengthMismatch as _, NotActivelyDelegated as _, OnlyAllocationManager as _, OnlyUnderlyingToken as _, OperatorNotRegistered as _, OperatorsCannotUndelegate as _, SafeERC20FailedOperation as _, SlashResolutionDelayNotElapsed as _, WithdrawalDelayNotElapsed as _, WithdrawalNotQueued as _, WithdrawerNotCaller as _};
    use ditto_devnet::bindings::delegation_manager::DevnetDelegationManager::DevnetDelegationManagerEvents::{BurnOrRedistributableSharesDecreased as _, SlashingWithdrawalCompleted as _, SlashingWithdrawalQueued as _, StakerDelegated as _, StakerUndelegated as _};
    use ditto_devnet::bindings::entry_point::{EntryPoint as _, bytecode as _};
    use ditto_devnet::bindings::entry_point::EntryPoint::{EntryPointCalls as _, EntryPointInstance as _, balanceOfCall as _, balanceOfReturn as _, depositToCall as _, depositToReturn as _, new as _};
    use ditto_devnet::bindings::entry_point::EntryPoint::EntryPointCalls::{balanceOf as _, depositTo as _};
    use ditto_devnet::bindings::oracle::{DemoOracle as _};
    use ditto_devnet::bindings::oracle::DemoOracle::{AnswerUpdated as _, BYTECODE as _, DEPLOYED_BYTECODE as _, DemoOracleCalls as _, DemoOracleEvents as _, constructorCall as _, latestAnswerCall as _, latestAnswerReturn as _, setCall as _, setReturn as _, updatedAtCall as _, updatedAtReturn as _};
    use ditto_devnet::bindings::oracle::DemoOracle::DemoOracleCalls::{latestAnswer as _, set as _, updatedAt as _};
    use ditto_devnet::bindings::oracle::DemoOracle::DemoOracleEvents::{AnswerUpdated as _};
    use ditto_devnet::bindings::pool::{DemoPool as _};
    use ditto_devnet::bindings::pool::DemoPool::{BYTECODE as _, DEPLOYED_BYTECODE as _, DemoPoolCalls as _, DemoPoolErrors as _, DemoPoolEvents as _, DemoPoolInstance as _, PriceMoved as _, Traded as _, contestCall as _, contestReturn as _, contestedCall as _, contestedReturn as _, deploy as _, deploy_builder as _, new as _, tradeCall as _, tradeReturn as _, tradesCall as _, tradesReturn as _};
    use ditto_devnet::bindings::pool::DemoPool::DemoPoolCalls::{contest as _, contested as _, trade as _, trades as _};
    use ditto_devnet::bindings::pool::DemoPool::DemoPoolErrors::{PriceMoved as _};
    use ditto_devnet::bindings::pool::DemoPool::DemoPoolEvents::{Traded as _};
    use ditto_devnet::bindings::rewards_coordinator::{DevnetRewardsCoordinator as _};
    use ditto_devnet::bindings::rewards_coordinator::DevnetRewardsCoordinator::{AmountExceedsMax as _, AmountIsZero as _, AppointeeAlreadySet as _, BYTECODE as _, CALCULATION_INTERVAL_SECONDSCall as _, CALCULATION_INTERVAL_SECONDSReturn as _, ClaimerForSet as _, DEPLOYED_BYTECODE as _, DevnetRewardsCoordinatorCalls as _, DevnetRewardsCoordinatorErrors as _, DevnetRewardsCoordinatorEvents as _, DevnetRewardsCoordinatorInstance as _, DurationExceedsMax as _, DurationIsZero as _, InputArrayLengthZero as _, InvalidAddressZero as _, InvalidDurationRemainder as _, InvalidOperatorSet as _, InvalidPermissions as _, InvalidStartTimestampRemainder as _, MAX_RETROACTIVE_LENGTHCall as _, MAX_RETROACTIVE_LENGTHReturn as _, MAX_REWARDS_DURATIONCall as _, MAX_REWARDS_DURATIONReturn as _, NotAdmin as _, OperatorDirectedAVSRewardsSubmissionCreated as _, OperatorDirectedOperatorSetRewardsSubmissionCreated as _, OperatorDirectedRewardsSubmission as _, OperatorReward as _, OperatorSet as _, OperatorsNotInAscendingOrder as _, PreviousSplitPending as _, SafeERC20FailedOperation as _, SplitExceedsMax as _, StartTimestampTooFarInPast as _, StrategiesNotInAscendingOrder as _, StrategyAndMultiplier as _, StrategyNotWhitelisted as _, SubmissionNotRetroactive as _, UnauthorizedCaller as _, activationDelayCall as _, activationDelayReturn as _, addStrategiesToDepositWhitelistCall as _, addStrategiesToDepositWhitelistReturn as _, allocationManagerCall as _, allocationManagerReturn as _, canCallCall as _, canCallReturn as _, claimerForCall as _, claimerForReturn as _, constructorCall as _, createOperatorDirectedAVSRewardsSubmissionCall as _, createOperatorDirectedAVSRewardsSubmissionReturn as _, createOperatorDirectedOperatorSetRewardsSubmissionCall as _, createOperatorDirectedOperatorSetRewardsSubmissionReturn as _, defaultOperatorSplitBipsCall as _, defaultOperatorSplitBipsReturn as _, deploy as _, deploy_builder as _, getOperatorSetSplitCall as _, getOperatorSetSplitReturn as _, new as _, permissionControllerCall as _, permissionControllerReturn as _, removeStrategiesFromDepositWhitelistCall as _, removeStrategiesFromDepositWhitelistReturn as _, setAppointeeCall as _, setAppointeeReturn as _, setClaimerForCall as _, setClaimerForReturn as _, setOperatorSetSplitCall as _, setOperatorSetSplitReturn as _, strategyIsWhitelistedForDepositCall as _, strategyIsWhitelistedForDepositReturn as _, submissionNonceCall as _, submissionNonceReturn as _};
    use ditto_devnet::bindings::rewards_coordinator::DevnetRewardsCoordinator::DevnetRewardsCoordinatorCalls::{CALCULATION_INTERVAL_SECONDS as _, MAX_RETROACTIVE_LENGTH as _, MAX_REWARDS_DURATION as _, activationDelay as _, addStrategiesToDepositWhitelist as _, allocationManager as _, canCall as _, claimerFor as _, createOperatorDirectedAVSRewardsSubmission as _, createOperatorDirectedOperatorSetRewardsSubmission as _, defaultOperatorSplitBips as _, getOperatorSetSplit as _, permissionController as _, removeStrategiesFromDepositWhitelist as _, setAppointee as _, setClaimerFor as _, setOperatorSetSplit as _, strategyIsWhitelistedForDeposit as _, submissionNonce as _};
    use ditto_devnet::bindings::rewards_coordinator::DevnetRewardsCoordinator::DevnetRewardsCoordinatorErrors::{AmountExceedsMax as _, AmountIsZero as _, AppointeeAlreadySet as _, DurationExceedsMax as _, DurationIsZero as _, InputArrayLengthZero as _, InvalidAddressZero as _, InvalidDurationRemainder as _, InvalidOperatorSet as _, InvalidPermissions as _, InvalidStartTimestampRemainder as _, NotAdmin as _, OperatorsNotInAscendingOrder as _, PreviousSplitPending as _, SafeERC20FailedOperation as _, SplitExceedsMax as _, StartTimestampTooFarInPast as _, StrategiesNotInAscendingOrder as _, StrategyNotWhitelisted as _, SubmissionNotRetroactive as _, UnauthorizedCaller as _};
    use ditto_devnet::bindings::rewards_coordinator::DevnetRewardsCoordinator::DevnetRewardsCoordinatorEvents::{ClaimerForSet as _, OperatorDirectedAVSRewardsSubmissionCreated as _, OperatorDirectedOperatorSetRewardsSubmissionCreated as _};
    use ditto_devnet::bindings::strategy::{DevnetStrategy as _};
    use ditto_devnet::bindings::strategy::DevnetStrategy::{BYTECODE as _, DEPLOYED_BYTECODE as _, DevnetStrategyCalls as _, DevnetStrategyInstance as _, constructorCall as _, deploy as _, deploy_builder as _, new as _, rateCall as _, rateReturn as _, setRateCall as _, setRateReturn as _, sharesToUnderlyingViewCall as _, sharesToUnderlyingViewReturn as _, underlyingTokenCall as _, underlyingTokenReturn as _};
    use ditto_devnet::bindings::strategy::DevnetStrategy::DevnetStrategyCalls::{rate as _, setRate as _, sharesToUnderlyingView as _, underlyingToken as _};
    use ditto_devnet::bindings::token::{DemoToken as _};
    use ditto_devnet::bindings::token::DemoToken::{Approval as _, BYTECODE as _, DEPLOYED_BYTECODE as _, DemoTokenCalls as _, DemoTokenErrors as _, DemoTokenEvents as _, DemoTokenInstance as _, ERC20InsufficientAllowance as _, ERC20InsufficientBalance as _, ERC20InvalidApprover as _, ERC20InvalidReceiver as _, ERC20InvalidSender as _, ERC20InvalidSpender as _, Transfer as _, allowanceCall as _, allowanceReturn as _, approveCall as _, approveReturn as _, balanceOfCall as _, balanceOfReturn as _, constructorCall as _, decimalsCall as _, decimalsReturn as _, deploy as _, deploy_builder as _, mintCall as _, mintReturn as _, nameCall as _, nameReturn as _, new as _, symbolCall as _, symbolReturn as _, totalSupplyCall as _, totalSupplyReturn as _, transferCall as _, transferFromCall as _, transferFromReturn as _, transferReturn as _};
    use ditto_devnet::bindings::token::DemoToken::DemoTokenCalls::{allowance as _, approve as _, balanceOf as _, decimals as _, mint as _, name as _, symbol as _, totalSupply as _, transfer as _, transferFrom as _};
    use ditto_devnet::bindings::token::DemoToken::DemoTokenErrors::{ERC20InsufficientAllowance as _, ERC20InsufficientBalance as _, ERC20InvalidApprover as _, ERC20InvalidReceiver as _, ERC20InvalidSender as _, ERC20InvalidSpender as _};
    use ditto_devnet::bindings::token::DemoToken::DemoTokenEvents::{Approval as _, Transfer as _};
    use ditto_devnet::bindings::vault::{DemoVault as _};
    use ditto_devnet::bindings::vault::DemoVault::{BYTECODE as _, DEPLOYED_BYTECODE as _, DemoVaultCalls as _, DemoVaultErrors as _, DemoVaultEvents as _, Rebalanced as _, ShareAboveWhole as _, allocationBpsCall as _, allocationBpsReturn as _, rebalanceCall as _, rebalanceReturn as _, rebalancesCall as _, rebalancesReturn as _};
    use ditto_devnet::bindings::vault::DemoVault::DemoVaultCalls::{allocationBps as _, rebalance as _, rebalances as _};
    use ditto_devnet::bindings::vault::DemoVault::DemoVaultErrors::{ShareAboveWhole as _};
    use ditto_devnet::bindings::vault::DemoVault::DemoVaultEvents::{Rebalanced as _};
    use ditto_devnet::blocks::{come_late as _, pause_chain as _, rest as _};
    use ditto_devnet::chance::{Chance as _, Random as _};
    use ditto_devnet::congestion::{Builder as _, CongestionOptions as _, Pool as _, Submissions as _};
    use ditto_devnet::convictions::{Court as _, SlashingContracts as _, allow_slashing as _};
    use ditto_devnet::deaths::{Deaths as _, KillSchedule as _};
    use ditto_devnet::delegator::{Variables as _, introduce as _, prepare as _};
    use ditto_devnet::directory::{check_for_search as _, prepare as _};
    use ditto_devnet::endpoint::{Endpoint as _, Faults as _, start as _};
    use ditto_devnet::faults::{performers as _};
    use ditto_devnet::gas::{Batch as _, Gas as _, measure as _};
    use ditto_devnet::governance::{Governance as _};
    use ditto_devnet::keys::{Role as _, Seed as _, write as _};
    use ditto_devnet::keys::Role::{Bundler as _, Consensus as _, Controller as _, Governance as _, Owner as _, Recipient as _, Session as _, Signaller as _, Signer as _, Staker as _, Submitter as _, VaultOwner as _};
    use ditto_devnet::kills::{Deaths as _, KillSchedule as _};
    use ditto_devnet::l1::{ETHER as _, GOVERNANCE as _, PATIENCE as _, TIMEOUT as _, connect as _, deploy as _, fund as _, hand_in as _, mined as _, send as _, submit as _, time as _};
    use ditto_devnet::limit::{Limit as _, find as _};
    use ditto_devnet::money::{Amounts as _, Balance as _, BalanceTracker as _, Books as _, DEPOSITS as _, OPERATORS as _, PRODUCER as _, Party as _, VAULTS as _};
    use ditto_devnet::new_operator::{introduce as _};
    use ditto_devnet::newcomer::{introduce as _};
    use ditto_devnet::nodes::{AGGREGATOR as _, FIRST_OPERATOR as _, Node as _, Nodes as _, STANDBY as _, bin_dir as _, ready as _, start as _};
    use ditto_devnet::observe::{Shared as _, chain as _, ledger as _, load as _, lock as _, scrape as _, slots as _, speed as _, time as _};
    use ditto_devnet::observe::chain::{ChainWatch as _, Submissions as _, count as _};
    use ditto_devnet::observe::ledger::{Execution as _, Fate as _, Ledger as _, OccurrenceRecord as _, percentile as _};
    use ditto_devnet::observe::load::{Load as _, LoadWatch as _};
    use ditto_devnet::observe::scrape::{Heard as _, Metrics as _, Scraped as _, Scraper as _, SlotCounts as _};
    use ditto_devnet::observe::slots::{SlotLine as _, honest as _};
    use ditto_devnet::observe::speed::{Speed as _};
    use ditto_devnet::observe::time::{Clocked as _, CpuSnapshot as _, StageTime as _, Time as _};
    use ditto_devnet::options::{Edition2From as _, MOST_WORKFLOWS as _, Options as _};
    use ditto_devnet::overload::{Overload as _, show as _};
    use ditto_devnet::process::{Children as _, Process as _};
    use ditto_devnet::ramp::{Bottleneck as _, Ramp as _, Step as _};
    use ditto_devnet::random::{Chance as _, Random as _};
    use ditto_devnet::report::{ByTrigger as _, Hostile as _, Killed as _, Latencies as _, Money as _, Percentiles as _, Report as _};
    use ditto_devnet::restaking::{OperatorStake as _, Pays as _, Restaking as _, Stake as _};
    use ditto_devnet::rewards::{Treasury as _};
    use ditto_devnet::run::{Outcome as _, network as _, run as _, write as _};
    use ditto_devnet::run::Outcome::{Grown as _, Report as _, SetUp as _};
    use ditto_devnet::setup::{Account as _, Demo as _, Network as _, Operator as _, growth as _, operators as _, prepare as _, watchers as _, workflows as _};
    use ditto_devnet::setup::growth::{BURST as _, Growth as _, PEAK as _};
    use ditto_devnet::setup::operators::{Conduct as _, Operator as _, POWER as _, derive as _, register as _};
    use ditto_devnet::setup::operators::Conduct::{Dissenting as _, Honest as _, Lying as _};
    use ditto_devnet::setup::watchers::{publish as _};
    use ditto_devnet::setup::workflows::{Example as _, HOSTILE as _, Published as _, Window as _, publish as _, set_deposit as _};
    use ditto_devnet::setup::workflows::Example::{Hostile as _, RecurringTransfer as _, RunsDry as _, ThresholdRebalance as _};
    use ditto_devnet::signals::{give as _};
    use ditto_devnet::stake::{shift as _};
    use ditto_devnet::stakers::{StakerFund as _};
    use ditto_devnet::summary::{table as _};
    use ditto_devnet::targets::{Targets as _};
    use ditto_devnet::transactions::{Pending as _, Row as _, Sender as _, TxGroup as _, fund as _, u64_of as _};
    use ditto_devnet::triggers::{Pins as _, Signal as _, Trigger as _};
    use ditto_devnet::triggers::Trigger::{Cron as _, Interval as _, Signal as _, SignalOf as _, Signals as _};
    use ditto_devnet::vaults::{PAYMENT as _, SLOT_BLOCKS as _, curated as _, moments as _, payments as _, setup as _, watch as _};
    use ditto_devnet::vaults::curated::{Curated as _, create as _, run as _};
    use ditto_devnet::vaults::moments::{Counts as _, EVERY as _, Moments as _, Payments as _, Plan as _, Run as _};
    use ditto_devnet::vaults::payments::{Counts as _, EVERY as _, Moments as _, Payments as _, Plan as _, Run as _};
    use ditto_devnet::vaults::setup::{Vaults as _, ask as _, prepare as _};
    use ditto_devnet::vaults::watch::{KilledExecutor as _, VaultsReport as _, VaultsWatch as _};
    use ditto_devnet::watch::{Watch as _};
    use ditto_devnet::workers::{broker as _, measure as _, page as _, publish as _, runs as _, start as _};
    use ditto_devnet::workers::measure::{show as _};
    use ditto_devnet::wrong_node::{WrongNode as _, start as _};
    use ditto_evm::{Account as _, Block as _, Call as _, Code as _, Course as _, Elsewhere as _, EmptyState as _, End as _, Fork as _, GasProfile as _, Limits as _, Nothing as _, Outcome as _, Override as _, Place as _, Rules as _, State as _, StateKey as _, Step as _, Storage as _, call as _, call_with_course as _, call_with_gas_profile as _, probe as _, trace as _};
    use ditto_evm::Elsewhere::{Chain as _, Fork as _, Native as _, OutOfGas as _, Refused as _, Request as _, TooLarge as _};
    use ditto_evm::End::{Halted as _, Returned as _, Reverted as _};
    use ditto_evm::Fork::{Osaka as _, Prague as _};
    use ditto_evm::Outcome::{Elsewhere as _, Lacks as _, Returned as _, Reverted as _};
    use ditto_evm::Place::{Account as _, BlockHash as _, Code as _, Slot as _};
    use ditto_evm::StateKey::{Account as _, BlockHash as _, Code as _, Slot as _};
    use ditto_evm::Storage::{Changed as _, Replaced as _};
    use ditto_executor::{backoff as _, budget as _, checks as _, choose as _, config as _, contracts as _, doubts as _, duty as _, epochs as _, flight as _, hindrance as _, metrics as _, node as _, observe as _, order as _, packing as _, pipeline as _, prices as _, receipt as _, schedule as _, send as _, service as _, situation as _, skip_reason as _, standing as _, status as _, tally as _, trial as _, turn as _, verdict as _, workflows as _};
    use ditto_executor::backoff::{Doubts as _, RefusalBackoff as _};
    use ditto_executor::budget::{SimulationBudget as _};
    use ditto_executor::checks::{Check as _, Checks as _, Item as _, Record as _, Records as _};
    use ditto_executor::choose::{Choose as _};
    use ditto_executor::config::{ExecutorConfig as _};
    use ditto_executor::contracts::{DittoEntryPoint as _, Workflow as _, entry_point as _, fees as _, run_meter as _};
    use ditto_executor::contracts::DittoEntryPoint::{BYTECODE as _, CappedWorkflow as _, DEPLOYED_BYTECODE as _, DittoEntryPointCalls as _, DittoEntryPointCancelWorkflow as _, DittoEntryPointCredited as _, DittoEntryPointEntryDepositChanged as _, DittoEntryPointEpochArranged as _, DittoEntryPointEpochBegun as _, DittoEntryPointErrors as _, DittoEntryPointEvents as _, DittoEntryPointExecuterRegister as _, DittoEntryPointExecuterUnregister as _, DittoEntryPointExecutorPaid as _, DittoEntryPointGasUnpaid as _, DittoEntryPointMinimumStakeChanged as _, DittoEntryPointParamsChanged as _, DittoEntryPointPrefundRefused as _, DittoEntryPointRegisterWorkflow as _, DittoEntryPointSignerChanged as _, DittoEntryPointStrategyChanged as _, DittoEntryPointTurnTakenOver as _, DittoEntryPointWorkflowFailed as _, DittoEntryPointWorkflowSuccess as _, DittoEntryPoint_AlreadyArranged as _, DittoEntryPoint_AlreadyInitialized as _, DittoEntryPoint_AlreadyRegistered as _, DittoEntryPoint_AlreadyRunning as _, DittoEntryPoint_AlreadyStartParamsInitialized as _, DittoEntryPoint_DepositTooHigh as _, DittoEntryPoint_DepositTooLow as _, DittoEntryPoint_EpochNotOver as _, DittoEntryPoint_NoSigner as _, DittoEntryPoint_NoStake as _, DittoEntryPoint_NoTakeover as _, DittoEntryPoint_NotArranged as _, DittoEntryPoint_NotDead as _, DittoEntryPoint_NotEnoughGas as _, DittoEntryPoint_NotOnDuty as _, DittoEntryPoint_NotRegistered as _, DittoEntryPoint_NotRunnable as _, DittoEntryPoint_OnlyOperator as _, DittoEntryPoint_OperatorNotRegistered as _, DittoEntryPoint_ParamsOutOfBounds as _, DittoEntryPoint_PrefundTooLow as _, DittoEntryPoint_SignerInUse as _, DittoEntryPoint_StakeTooLow as _, DittoEntryPoint_StartParamsMissing as _, DittoEntryPoint_StrategyInUse as _, DittoEntryPoint_StrategyUnknown as _, DittoEntryPoint_TooManyStrategies as _, DittoEntryPoint_UnexpectedEther as _, DittoEntryPoint_WorkflowReverted as _, DittoEntryPoint_WrongHeader as _, Epoch as _, Ownable_NewOwnerCannotBeAddressZero as _, Ownable_SenderIsNotOwner as _, OwnershipTransferStarted as _, OwnershipTransferred as _, SignatureWithSaltAndExpiry as _, TransferHelper_SafeTransferNativeError as _, Workflow as _, acceptOwnershipCall as _, acceptOwnershipReturn as _, activateExecutorCall as _, activateExecutorReturn as _, addCreditCall as _, addCreditReturn as _, addStrategyCall as _, addStrategyReturn as _, arrangeExecutorsCall as _, arrangeExecutorsReturn as _, avsDirectoryCall as _, avsDirectoryReturn as _, beginEpochCall as _, beginEpochReturn as _, calculateOperatorAVSRegistrationDigestHashCall as _, calculateOperatorAVSRegistrationDigestHashReturn as _, canExecWorkflowCheckCall as _, canExecWorkflowCheckReturn as _, cancelWorkflowCall as _, cancelWorkflowReturn as _, constructorCall as _, creditOfCall as _, creditOfReturn as _, currentEpochCall as _, currentEpochReturn as _, deactivateExecutorCall as _, deactivateExecutorReturn as _, delegationManagerCall as _, delegationManagerReturn as _, deregisterOperatorFromAVSCall as _, deregisterOperatorFromAVSReturn as _, entryDepositCall as _, entryDepositReturn as _, executorAtCall as _, executorAtReturn as _, getActiveWorkflowsCall as _, getActiveWorkflowsReturn as _, getAllActiveWorkflowsCall as _, getAllActiveWorkflowsReturn as _, getAmountActiveWorkflowsCall as _, getAmountActiveWorkflowsReturn as _, getAmountExecutorsCall as _, getAmountExecutorsReturn as _, getAssignedOperatorCall as _, getAssignedOperatorReturn as _, getOperatorRestakedStrategiesCall as _, getOperatorRestakedStrategiesReturn as _, getRestakeableStrategiesCall as _, getRestakeableStrategiesReturn as _, getSeedExternalCall as _, getSeedExternalReturn as _, initializeCall as _, initializeReturn as _, isActiveExecutorCall as _, isActiveExecutorReturn as _, isExecutorCall as _, isExecutorReturn as _, isValidExecutorCall as _, isValidExecutorReturn as _, nextEpochCall as _, nextEpochReturn as _, ownerCall as _, ownerReturn as _, pendingOwnerCall as _, pendingOwnerReturn as _, protocolFeesCall as _, protocolFeesReturn as _, registerOperatorToAVSCall as _, registerOperatorToAVSReturn as _, registerWorkflowCall as _, registerWorkflowReturn as _, removeDeadWorkflowCall as _, removeDeadWorkflowReturn as _, runCappedWorkflowsCall as _, runCappedWorkflowsReturn as _, runMultipleWorkflowsCall as _, runMultipleWorkflowsReturn as _, runWorkflowWithRevertCall as _, runWorkflowWithRevertReturn as _, runWorkflowWithoutRevertCall as _, runWorkflowWithoutRevertReturn as _, runsOfCall as _, runsOfReturn as _, setDelegatedSignerCall as _, setDelegatedSignerReturn as _, setEntryDepositCall as _, setEntryDepositReturn as _, setMinimumStakeCall as _, setMinimumStakeReturn as _, setMultiplierCall as _, setMultiplierReturn as _, setParamsCall as _, setParamsReturn as _, setStrategiesCall as _, setStrategiesReturn as _, stakeOfCall as _, stakeOfReturn as _, startParamsInitCall as _, startParamsInitReturn as _, strategyManagerCall as _, strategyManagerReturn as _, takeOverCall as _, takeOverReturn as _, takeoverAtCall as _, takeoverAtReturn as _, transferOwnershipCall as _, transferOwnershipReturn as _, updateAVSMetadataURICall as _, updateAVSMetadataURIReturn as _, withdrawCreditCall as _, withdrawCreditReturn as _};
    use ditto_executor::contracts::DittoEntryPoint::DittoEntryPointCalls::{acceptOwnership as _, activateExecutor as _, addCredit as _, addStrategy as _, arrangeExecutors as _, avsDirectory as _, beginEpoch as _, calculateOperatorAVSRegistrationDigestHash as _, canExecWorkflowCheck as _, cancelWorkflow as _, creditOf as _, currentEpoch as _, deactivateExecutor as _, delegationManager as _, deregisterOperatorFromAVS as _, entryDeposit as _, executorAt as _, getActiveWorkflows as _, getAllActiveWorkflows as _, getAmountActiveWorkflows as _, getAmountExecutors as _, getAssignedOperator as _, getOperatorRestakedStrategies as _, getRestakeableStrategies as _, getSeedExternal as _, initialize as _, isActiveExecutor as _, isExecutor as _, isValidExecutor as _, nextEpoch as _, owner as _, pendingOwner as _, protocolFees as _, registerOperatorToAVS as _, registerWorkflow as _, removeDeadWorkflow as _, runCappedWorkflows as _, runMultipleWorkflows as _, runWorkflowWithRevert as _, runWorkflowWithoutRevert as _, runsOf as _, setDelegatedSigner as _, setEntryDeposit as _, setMinimumStake as _, setMultiplier as _, setParams as _, setStrategies as _, stakeOf as _, startParamsInit as _, strategyManager as _, takeOver as _, takeoverAt as _, transferOwnership as _, updateAVSMetadataURI as _, withdrawCredit as _};
    use ditto_executor::contracts::DittoEntryPoint::DittoEntryPointErrors::{DittoEntryPoint_AlreadyArranged as _, DittoEntryPoint_AlreadyInitialized as _, DittoEntryPoint_AlreadyRegistered as _, DittoEntryPoint_AlreadyRunning as _, DittoEntryPoint_AlreadyStartParamsInitialized as _, DittoEntryPoint_DepositTooHigh as _, DittoEntryPoint_DepositTooLow as _, DittoEntryPoint_EpochNotOver as _, DittoEntryPoint_NoSigner as _, DittoEntryPoint_NoStake as _, DittoEntryPoint_NoTakeover as _, DittoEntryPoint_NotArranged as _, DittoEntryPoint_NotDead as _, DittoEntryPoint_NotEnoughGas as _, DittoEntryPoint_NotOnDuty as _, DittoEntryPoint_NotRegistered as _, DittoEntryPoint_NotRunnable as _, DittoEntryPoint_OnlyOperator as _, DittoEntryPoint_OperatorNotRegistered as _, DittoEntryPoint_ParamsOutOfBounds as _, DittoEntryPoint_PrefundTooLow as _, DittoEntryPoint_SignerInUse as _, DittoEntryPoint_StakeTooLow as _, DittoEntryPoint_StartParamsMissing as _, DittoEntryPoint_StrategyInUse as _, DittoEntryPoint_StrategyUnknown as _, DittoEntryPoint_TooManyStrategies as _, DittoEntryPoint_UnexpectedEther as _, DittoEntryPoint_WorkflowReverted as _, DittoEntryPoint_WrongHeader as _, Ownable_NewOwnerCannotBeAddressZero as _, Ownable_SenderIsNotOwner as _, TransferHelper_SafeTransferNativeError as _};
    use ditto_executor::contracts::DittoEntryPoint::DittoEntryPointEvents::{DittoEntryPointCancelWorkflow as _, DittoEntryPointCredited as _, DittoEntryPointEntryDepositChanged as _, DittoEntryPointEpochArranged as _, DittoEntryPointEpochBegun as _, DittoEntryPointExecuterRegister as _, DittoEntryPointExecuterUnregister as _, DittoEntryPointExecutorPaid as _, DittoEntryPointGasUnpaid as _, DittoEntryPointMinimumStakeChanged as _, DittoEntryPointParamsChanged as _, DittoEntryPointPrefundRefused as _, DittoEntryPointRegisterWorkflow as _, DittoEntryPointSignerChanged as _, DittoEntryPointStrategyChanged as _, DittoEntryPointTurnTakenOver as _, DittoEntryPointWorkflowFailed as _, DittoEntryPointWorkflowSuccess as _, OwnershipTransferStarted as _, OwnershipTransferred as _};
    use ditto_executor::contracts::entry_point::{DittoEntryPoint as _};
    use ditto_executor::contracts::entry_point::DittoEntryPoint::{BYTECODE as _, CappedWorkflow as _, DEPLOYED_BYTECODE as _, DittoEntryPointCalls as _, DittoEntryPointCancelWorkflow as _, DittoEntryPointCredited as _, DittoEntryPointEntryDepositChanged as _, DittoEntryPointEpochArranged as _, DittoEntryPointEpochBegun as _, DittoEntryPointErrors as _, DittoEntryPointEvents as _, DittoEntryPointExecuterRegister as _, DittoEntryPointExecuterUnregister as _, DittoEntryPointExecutorPaid as _, DittoEntryPointGasUnpaid as _, DittoEntryPointMinimumStakeChanged as _, DittoEntryPointParamsChanged as _, DittoEntryPointPrefundRefused as _, DittoEntryPointRegisterWorkflow as _, DittoEntryPointSignerChanged as _, DittoEntryPointStrategyChanged as _, DittoEntryPointTurnTakenOver as _, DittoEntryPointWorkflowFailed as _, DittoEntryPointWorkflowSuccess as _, DittoEntryPoint_AlreadyArranged as _, DittoEntryPoint_AlreadyInitialized as _, DittoEntryPoint_AlreadyRegistered as _, DittoEntryPoint_AlreadyRunning as _, DittoEntryPoint_AlreadyStartParamsInitialized as _, DittoEntryPoint_DepositTooHigh as _, DittoEntryPoint_DepositTooLow as _, DittoEntryPoint_EpochNotOver as _, DittoEntryPoint_NoSigner as _, DittoEntryPoint_NoStake as _, DittoEntryPoint_NoTakeover as _, DittoEntryPoint_NotArranged as _, DittoEntryPoint_NotDead as _, DittoEntryPoint_NotEnoughGas as _, DittoEntryPoint_NotOnDuty as _, DittoEntryPoint_NotRegistered as _, DittoEntryPoint_NotRunnable as _, DittoEntryPoint_OnlyOperator as _, DittoEntryPoint_OperatorNotRegistered as _, DittoEntryPoint_ParamsOutOfBounds as _, DittoEntryPoint_PrefundTooLow as _, DittoEntryPoint_SignerInUse as _, DittoEntryPoint_StakeTooLow as _, DittoEntryPoint_StartParamsMissing as _, DittoEntryPoint_StrategyInUse as _, DittoEntryPoint_StrategyUnknown as _, DittoEntryPoint_TooManyStrategies as _, DittoEntryPoint_UnexpectedEther as _, DittoEntryPoint_WorkflowReverted as _, DittoEntryPoint_WrongHeader as _, Epoch as _, Ownable_NewOwnerCannotBeAddressZero as _, Ownable_SenderIsNotOwner as _, OwnershipTransferStarted as _, OwnershipTransferred as _, SignatureWithSaltAndExpiry as _, TransferHelper_SafeTransferNativeError as _, Workflow as _, acceptOwnershipCall as _, acceptOwnershipReturn as _, activateExecutorCall as _, activateExecutorReturn as _, addCreditCall as _, addCreditReturn as _, addStrategyCall as _, addStrategyReturn as _, arrangeExecutorsCall as _, arrangeExecutorsReturn as _, avsDirectoryCall as _, avsDirectoryReturn as _, beginEpochCall as _, beginEpochReturn as _, calculateOperatorAVSRegistrationDigestHashCall as _, calculateOperatorAVSRegistrationDigestHashReturn as _, canExecWorkflowCheckCall as _, canExecWorkflowCheckReturn as _, cancelWorkflowCall as _, cancelWorkflowReturn as _, constructorCall as _, creditOfCall as _, creditOfReturn as _, currentEpochCall as _, currentEpochReturn as _, deactivateExecutorCall as _, deactivateExecutorReturn as _, delegationManagerCall as _, delegationManagerReturn as _, deregisterOperatorFromAVSCall as _, deregisterOperatorFromAVSReturn as _, entryDepositCall as _, entryDepositReturn as _, executorAtCall as _, executorAtReturn as _, getActiveWorkflowsCall as _, getActiveWorkflowsReturn as _, getAllActiveWorkflowsCall as _, getAllActiveWorkflowsReturn as _, getAmountActiveWorkflowsCall as _, getAmountActiveWorkflowsReturn as _, getAmountExecutorsCall as _, getAmountExecutorsReturn as _, getAssignedOperatorCall as _, getAssignedOperatorReturn as _, getOperatorRestakedStrategiesCall as _, getOperatorRestakedStrategiesReturn as _, getRestakeableStrategiesCall as _, getRestakeableStrategiesReturn as _, getSeedExternalCall as _, getSeedExternalReturn as _, initializeCall as _, initializeReturn as _, isActiveExecutorCall as _, isActiveExecutorReturn as _, isExecutorCall as _, isExecutorReturn as _, isValidExecutorCall as _, isValidExecutorReturn as _, nextEpochCall as _, nextEpochReturn as _, ownerCall as _, ownerReturn as _, pendingOwnerCall as _, pendingOwnerReturn as _, protocolFeesCall as _, protocolFeesReturn as _, registerOperatorToAVSCall as _, registerOperatorToAVSReturn as _, registerWorkflowCall as _, registerWorkflowReturn as _, removeDeadWorkflowCall as _, removeDeadWorkflowReturn as _, runCappedWorkflowsCall as _, runCappedWorkflowsReturn as _, runMultipleWorkflowsCall as _, runMultipleWorkflowsReturn as _, runWorkflowWithRevertCall as _, runWorkflowWithRevertReturn as _, runWorkflowWithoutRevertCall as _, runWorkflowWithoutRevertReturn as _, runsOfCall as _, runsOfReturn as _, setDelegatedSignerCall as _, setDelegatedSignerReturn as _, setEntryDepositCall as _, setEntryDepositReturn as _, setMinimumStakeCall as _, setMinimumStakeReturn as _, setMultiplierCall as _, setMultiplierReturn as _, setParamsCall as _, setParamsReturn as _, setStrategiesCall as _, setStrategiesReturn as _, stakeOfCall as _, stakeOfReturn as _, startParamsInitCall as _, startParamsInitReturn as _, strategyManagerCall as _, strategyManagerReturn as _, takeOverCall as _, takeOverReturn as _, takeoverAtCall as _, takeoverAtReturn as _, transferOwnershipCall as _, transferOwnershipReturn as _, updateAVSMetadataURICall as _, updateAVSMetadataURIReturn as _, withdrawCreditCall as _, withdrawCreditReturn as _};
    use ditto_executor::contracts::entry_point::DittoEntryPoint::DittoEntryPointCalls::{acceptOwnership as _, activateExecutor as _, addCredit as _, addStrategy as _, arrangeExecutors as _, avsDirectory as _, beginEpoch as _, calculateOperatorAVSRegistrationDigestHash as _, canExecWorkflowCheck as _, cancelWorkflow as _, creditOf as _, currentEpoch as _, deactivateExecutor as _, delegationManager as _, deregisterOperatorFromAVS as _, entryDeposit as _, executorAt as _, getActiveWorkflows as _, getAllActiveWorkflows as _, getAmountActiveWorkflows as _, getAmountExecutors as _, getAssignedOperator as _, getOperatorRestakedStrategies as _, getRestakeableStrategies as _, getSeedExternal as _, initialize as _, isActiveExecutor as _, isExecutor as _, isValidExecutor as _, nextEpoch as _, owner as _, pendingOwner as _, protocolFees as _, registerOperatorToAVS as _, registerWorkflow as _, removeDeadWorkflow as _, runCappedWorkflows as _, runMultipleWorkflows as _, runWorkflowWithRevert as _, runWorkflowWithoutRevert as _, runsOf as _, setDelegatedSigner as _, setEntryDeposit as _, setMinimumStake as _, setMultiplier as _, setParams as _, setStrategies as _, stakeOf as _, startParamsInit as _, strategyManager as _, takeOver as _, takeoverAt as _, transferOwnership as _, updateAVSMetadataURI as _, withdrawCredit as _};
    use ditto_executor::contracts::entry_point::DittoEntryPoint::DittoEntryPointErrors::{DittoEntryPoint_AlreadyArranged as _, DittoEntryPoint_AlreadyInitialized as _, DittoEntryPoint_AlreadyRegistered as _, DittoEntryPoint_AlreadyRunning as _, DittoEntryPoint_AlreadyStartParamsInitialized as _, DittoEntryPoint_DepositTooHigh as _, DittoEntryPoint_DepositTooLow as _, DittoEntryPoint_EpochNotOver as _, DittoEntryPoint_NoSigner as _, DittoEntryPoint_NoStake as _, DittoEntryPoint_NoTakeover as _, DittoEntryPoint_NotArranged as _, DittoEntryPoint_NotDead as _, DittoEntryPoint_NotEnoughGas as _, DittoEntryPoint_NotOnDuty as _, DittoEntryPoint_NotRegistered as _, DittoEntryPoint_NotRunnable as _, DittoEntryPoint_OnlyOperator as _, DittoEntryPoint_OperatorNotRegistered as _, DittoEntryPoint_ParamsOutOfBounds as _, DittoEntryPoint_PrefundTooLow as _, DittoEntryPoint_SignerInUse as _, DittoEntryPoint_StakeTooLow as _, DittoEntryPoint_StartParamsMissing as _, DittoEntryPoint_StrategyInUse as _, DittoEntryPoint_StrategyUnknown as _, DittoEntryPoint_TooManyStrategies as _, DittoEntryPoint_UnexpectedEther as _, DittoEntryPoint_WorkflowReverted as _, DittoEntryPoint_WrongHeader as _, Ownable_NewOwnerCannotBeAddressZero as _, Ownable_SenderIsNotOwner as _, TransferHelper_SafeTransferNativeError as _};
    use ditto_executor::contracts::entry_point::DittoEntryPoint::DittoEntryPointEvents::{DittoEntryPointCancelWorkflow as _, DittoEntryPointCredited as _, DittoEntryPointEntryDepositChanged as _, DittoEntryPointEpochArranged as _, DittoEntryPointEpochBegun as _, DittoEntryPointExecuterRegister as _, DittoEntryPointExecuterUnregister as _, DittoEntryPointExecutorPaid as _, DittoEntryPointGasUnpaid as _, DittoEntryPointMinimumStakeChanged as _, DittoEntryPointParamsChanged as _, DittoEntryPointPrefundRefused as _, DittoEntryPointRegisterWorkflow as _, DittoEntryPointSignerChanged as _, DittoEntryPointStrategyChanged as _, DittoEntryPointTurnTakenOver as _, DittoEntryPointWorkflowFailed as _, DittoEntryPointWorkflowSuccess as _, OwnershipTransferStarted as _, OwnershipTransferred as _};
    use ditto_executor::contracts::fees::{ProtocolFees as _};
    use ditto_executor::contracts::fees::ProtocolFees::{AboveCeiling as _, AutomationFeesAnnounced as _, AutomationFeesChanged as _, BYTECODE as _, DEPLOYED_BYTECODE as _, ExecutionTerms as _, ExecutionTermsAnnounced as _, ExecutionTermsChanged as _, InstantFeesAnnounced as _, InstantFeesChanged as _, OwnableInvalidOwner as _, OwnableUnauthorizedAccount as _, OwnershipTransferStarted as _, OwnershipTransferred as _, ProtocolFeesCalls as _, ProtocolFeesErrors as _, ProtocolFeesEvents as _, RenunciationNotOffered as _, TermsNotDue as _, TreasuryAnnounced as _, TreasuryChanged as _, acceptOwnershipCall as _, acceptOwnershipReturn as _, announcedTermsCall as _, announcedTermsReturn as _, applyAnnouncedTermsCall as _, applyAnnouncedTermsReturn as _, automationFeesAtCall as _, automationFeesAtReturn as _, ceilingsCall as _, ceilingsReturn as _, constructorCall as _, executionTermsCall as _, executionTermsReturn as _, getAutomationFeesAndTreasuryCall as _, getAutomationFeesAndTreasuryReturn as _, getDEPFeeCall as _, getDEPFeeReturn as _, getInstantFeesAndTreasuryCall as _, getInstantFeesAndTreasuryReturn as _, instantFeesAtCall as _, instantFeesAtReturn as _, ownerCall as _, ownerReturn as _, pendingOwnerCall as _, pendingOwnerReturn as _, renounceOwnershipCall as _, renounceOwnershipReturn as _, setAutomationFeeCall as _, setAutomationFeeReturn as _, setExecutionTermsCall as _, setExecutionTermsReturn as _, setInstantFeesCall as _, setInstantFeesReturn as _, setTreasuryCall as _, setTreasuryReturn as _, transferOwnershipCall as _, transferOwnershipReturn as _};
    use ditto_executor::contracts::fees::ProtocolFees::ProtocolFeesCalls::{acceptOwnership as _, announcedTerms as _, applyAnnouncedTerms as _, automationFeesAt as _, ceilings as _, executionTerms as _, getAutomationFeesAndTreasury as _, getDEPFee as _, getInstantFeesAndTreasury as _, instantFeesAt as _, owner as _, pendingOwner as _, renounceOwnership as _, setAutomationFee as _, setExecutionTerms as _, setInstantFees as _, setTreasury as _, transferOwnership as _};
    use ditto_executor::contracts::fees::ProtocolFees::ProtocolFeesErrors::{AboveCeiling as _, OwnableInvalidOwner as _, OwnableUnauthorizedAccount as _, RenunciationNotOffered as _, TermsNotDue as _};
    use ditto_executor::contracts::fees::ProtocolFees::ProtocolFeesEvents::{AutomationFeesAnnounced as _, AutomationFeesChanged as _, ExecutionTermsAnnounced as _, ExecutionTermsChanged as _, InstantFeesAnnounced as _, InstantFeesChanged as _, OwnershipTransferStarted as _, OwnershipTransferred as _, TreasuryAnnounced as _, TreasuryChanged as _};
    use ditto_executor::contracts::run_meter::{RunMeter as _};
    use ditto_executor::contracts::run_meter::RunMeter::{BYTECODE as _, DEPLOYED_BYTECODE as _, RunMeterCalls as _, Tried as _, Workflow as _, tryRunsCall as _, tryRunsReturn as _, tryTakeoverCall as _, tryTakeoverReturn as _};
    use ditto_executor::contracts::run_meter::RunMeter::RunMeterCalls::{tryRuns as _, tryTakeover as _};
    use ditto_executor::doubts::{Doubts as _, RefusalBackoff as _};
    use ditto_executor::duty::{Duty as _};
    use ditto_executor::epochs::{Progress as _, Step as _, call as _, gas as _, is_ours as _, overdue_slots as _};
    use ditto_executor::epochs::Progress::{Begun as _, Drawing as _, Due as _, NotOver as _};
    use ditto_executor::epochs::Step::{Arrange as _, Begin as _};
    use ditto_executor::flight::{Flight as _, InFlight as _, Outlook as _, Payload as _, Purpose as _};
    use ditto_executor::flight::Outlook::{Clear as _, Replace as _, Wait as _};
    use ditto_executor::flight::Purpose::{Cancel as _, Epoch as _, Presence as _, Run as _};
    use ditto_executor::hindrance::{Hindrance as _, SkipReason as _};
    use ditto_executor::hindrance::Hindrance::{Inactive as _, Late as _, NoEntryPoint as _, NoFunds as _, NotSimulated as _, NotTaken as _, Silent as _, TooDear as _, Twin as _};
    use ditto_executor::hindrance::SkipReason::{Inactive as _, Late as _, NoEntryPoint as _, NoFunds as _, NotSimulated as _, NotTaken as _, Silent as _, TooDear as _, Twin as _};
    use ditto_executor::metrics::{describe as _};
    use ditto_executor::node::{Node as _, decoded as _, read as _};
    use ditto_executor::observe::{Observe as _, ObservedBlock as _, Sighting as _};
    use ditto_executor::order::{Order as _};
    use ditto_executor::order::Order::{Call as _, Look as _, Run as _};
    use ditto_executor::packing::{LEAST_GAS as _, MOST_GAS as _, Packed as _, Success as _, affordable as _, pack as _, smallest as _};
    use ditto_executor::pipeline::{Parts as _, start as _};
    use ditto_executor::prices::{MORE as _, asked as _, earns as _, expected as _, fees as _};
    use ditto_executor::receipt::{Brought as _, TxOutcome as _};
    use ditto_executor::schedule::{MOST as _, Own as _, OwnTurn as _, own as _, unseen as _};
    use ditto_executor::send::{Transactions as _};
    use ditto_executor::service::{Executor as _, Report as _, Shared as _, StartError as _, entry_point_at as _};
    use ditto_executor::service::StartError::{Config as _, Node as _, Relay as _};
    use ditto_executor::situation::{Role as _, Situation as _, Slot as _};
    use ditto_executor::situation::Role::{Ending as _, NotExecutor as _, OnDuty as _, Waiting as _};
    use ditto_executor::skip_reason::{Hindrance as _, SkipReason as _};
    use ditto_executor::skip_reason::Hindrance::{Inactive as _, Late as _, NoEntryPoint as _, NoFunds as _, NotSimulated as _, NotTaken as _, Silent as _, TooDear as _, Twin as _};
    use ditto_executor::skip_reason::SkipReason::{Inactive as _, Late as _, NoEntryPoint as _, NoFunds as _, NotSimulated as _, NotTaken as _, Silent as _, TooDear as _, Twin as _};
    use ditto_executor::standing::{ExecutorStatus as _, Money as _, Standing as _, Turns as _, operator_of as _};
    use ditto_executor::status::{ExecutorStatus as _, Money as _, Standing as _, Turns as _, operator_of as _};
    use ditto_executor::tally::{Tally as _, Totals as _};
    use ditto_executor::trial::{Forecast as _, check as _, forecast as _, try_each as _};
    use ditto_executor::trial::Forecast::{Fails as _, Succeeds as _};
    use ditto_executor::turn::{ByClock as _, Ended as _, RESULTS as _, Turn as _};
    use ditto_executor::verdict::{Idle as _, JudgeError as _, idle as _};
    use ditto_executor::verdict::JudgeError::{Rpc as _, Store as _};
    use ditto_executor::workflows::{Workflows as _};
    use ditto_forks::{GAS_PRICE as _, Outcome as _, Recorded as _, SpecId as _, Submission as _, Transaction as _};
    use ditto_fuzz::{Target as _};
    use ditto_harness::{eth_call as _, executor as _, operator as _, proxy as _, sandbox as _, settlement as _};
    use ditto_harness::eth_call::{LoadedState as _, Node as _};
    use ditto_harness::executor::{Anvil as _, CHAIN as _, Fixture as _, GWEI as _, OWNER as _, Running as _, SLOT as _, turns as _};
    use ditto_harness::executor::turns::{answers as _, rows as _, turn as _};
    use ditto_harness::operator::{Fixture as _, Stage as _};
    use ditto_harness::proxy::{Anvil as _, CHAIN as _, GENESIS as _, Mischief as _, Proxy as _};
    use ditto_harness::proxy::Mischief::{ChainId as _, Garbage as _, Held as _, HeldWith as _, Instead as _, None as _, Null as _, Padded as _, Refuses as _, Reversed as _, ShortRanges as _, Silent as _, Status as _, Twice as _};
    use ditto_harness::sandbox::{Answers as _, CHAIN as _, Held as _, Sdk as _, TIMEOUT as _, always as _, body as _, config as _, editions as _, input as _, job as _, measured as _, none as _, sandbox as _, shared as _, threw as _, wait_until as _, word as _};
    use ditto_harness::settlement::{Anvil as _, CHAIN as _, Chain as _, Operator as _, Rules as _, SLOT_SECONDS as _, Session as _, accountOfCall as _, accountOfReturn as _, bytecode as _, createAccountCall as _, createAccountReturn as _, depositToCall as _, depositToReturn as _, executeCall as _, executeReturn as _, failCall as _, failReturn as _, free_port as _, now_ms as _, recordCall as _, recordReturn as _, session_key as _, totalCall as _, totalReturn as _};
    use ditto_network::{Deployment as _, ENTRY_POINT as _, Endpoints as _, Error as _, Kind as _, Layout as _, Plan as _, Planner as _, Result as _, Spec as _, Step as _, Wallet as _, check as _, govern as _, operators as _, pending as _, safe_files as _, setup as _, sources as _, spec as _, spec_file as _, units as _};
    use ditto_network::Error::{Config as _, File as _, Funds as _, Interface as _, Invalid as _, Refused as _, Rpc as _, Send as _, Simulation as _};
    use ditto_network::Kind::{Account as _, AccountFactory as _, Avs as _, Center as _, Challenges as _, CuratedCalls as _, Curators as _, Deployer as _, DittoEntryPoint as _, Fees as _, Handler as _, Hook as _, L1Deployer as _, L1Obls as _, Module as _, Obls as _, Registry as _, Restaking as _, Rewards as _, Slasher as _, StakePowers as _, StakerPayments as _};
    use ditto_network::check::{run as _};
    use ditto_network::govern::{admit as _, allow_staker_pay as _, call as _, fund as _, handover as _, power as _, set_jailed as _};
    use ditto_network::operators::{Operator as _, list as _};
    use ditto_network::pending::{Pending as _, list as _};
    use ditto_network::safe_files::{SafeFile as _, write as _};
    use ditto_network::setup::{attach as _, plan as _, power as _};
    use ditto_network::setup::attach::{incentives as _, quorum_slashing as _, staker_pay as _};
    use ditto_network::sources::{write as _};
    use ditto_network::spec::{Chain as _, Challenges as _, ExecutionTerms as _, GasTerms as _, P2p as _, Predecessor as _, Rates as _, Rewards as _, Sets as _, Spec as _, Stake as _, Stakers as _, TaskDefinition as _, Vaults as _};
    use ditto_network::spec_file::{Founding as _, check_chain as _, init as _, load as _, schedule as _};
    use ditto_network::units::{date as _, duration as _, ether as _, parse_address as _, parse_amount as _};
    use ditto_operator::{activation as _, agreement as _, apart as _, arguments as _, attention as _, attest as _, author_api as _, authors as _, board as _, build as _, challenges as _, check as _, checks as _, commands as _, config as _, costs as _, curated as _, doctor as _, document as _, dry_run as _, duties as _, feeds as _, gate as _, gossip as _, history as _, income as _, ingest as _, keyring as _, keys as _, load as _, load_control as _, membership as _, messages as _, metrics as _, neighbour as _, node as _, observe as _, offers as _, performances as _, pipeline as _, policy as _, propose as _, quota as _, reads as _, registry as _, rules as _, run as _, signer as _, simulate as _, slashing_protection as _, slot as _, slot_stats as _, source as _, stake as _, standby as _, status as _, terminal as _, top as _, transactions as _, turns as _, twin as _, vaults as _, workers as _, workflow as _};
    use ditto_operator::activation::{Activation as _, Presence as _};
    use ditto_operator::activation::Activation::{Automatic as _, Manual as _};
    use ditto_operator::agreement::{Agreement as _, watch as _};
    use ditto_operator::apart::{Others as _, RuleSources as _, watch as _};
    use ditto_operator::arguments::{parse as _};
    use ditto_operator::attention::{Attention as _, Reporter as _, Rule as _, Witness as _};
    use ditto_operator::attest::{Ballot as _, Cast as _, Entry as _, Item as _, Journal as _, JournalError as _, Judge as _, Judged as _, Sign as _, interchange as _, journal_command as _, late_gossip as _, resend as _, reveal as _, sent as _, since as _, verdict as _};
    use ditto_operator::attest::Item::{Asked as _, NoRerun as _, Note as _, Proposed as _, UsesFeeds as _};
    use ditto_operator::attest::JournalError::{Absent as _, Ahead as _, Clock as _, Damaged as _, Distrusted as _, Move as _, OtherKey as _, Retired as _, Store as _};
    use ditto_operator::attest::interchange::{Elsewhere as _, Exporting as _, Imported as _, Interchange as _, InterchangeError as _, Metadata as _, SignedProposal as _, SignedVerdicts as _, export as _, import as _, parse as _};
    use ditto_operator::attest::interchange::Elsewhere::{Nobody as _, Possible as _};
    use ditto_operator::attest::interchange::InterchangeError::{Foreign as _, Format as _, Journal as _, NothingNew as _, Store as _, Unreadable as _};
    use ditto_operator::attest::journal_command::{JournalCommand as _, act as _, init_if_new as _, make_state_dir as _};
    use ditto_operator::attest::journal_command::JournalCommand::{Check as _, Export as _, Import as _, Init as _};
    use ditto_operator::attest::late_gossip::{Reveal as _, follow as _};
    use ditto_operator::attest::resend::{Sent as _, arrivals as _, resend as _};
    use ditto_operator::attest::reveal::{Reveal as _, follow as _};
    use ditto_operator::attest::sent::{Sent as _, arrivals as _, resend as _};
    use ditto_operator::attest::since::{ClockBehind as _, follow as _};
    use ditto_operator::author_api::{AuthorsConfig as _, Recent as _, config as _, html as _, page as _, recent as _, server as _};
    use ditto_operator::author_api::config::{Activation as _, AuthorsConfig as _, KeysConfig as _, OperatorConfig as _, StagesConfig as _, StakeConfig as _, WatchersConfig as _, WorkersConfig as _, make_state_dir as _};
    use ditto_operator::author_api::config::Activation::{Automatic as _, Manual as _};
    use ditto_operator::author_api::html::{Text as _};
    use ditto_operator::author_api::page::{Pages as _, account as _, home as _, style as _, workflow as _};
    use ditto_operator::author_api::recent::{Recent as _, Run as _};
    use ditto_operator::author_api::server::{Shown as _, serve as _, serve_with_readiness as _};
    use ditto_operator::authors::{author_api as _, document as _, workflow as _};
    use ditto_operator::authors::author_api::{html as _, page as _, server as _};
    use ditto_operator::authors::author_api::html::{Text as _};
    use ditto_operator::authors::author_api::page::{Pages as _, account as _, home as _, style as _, workflow as _};
    use ditto_operator::authors::author_api::server::{Shown as _, serve as _, serve_with_readiness as _};
    use ditto_operator::authors::document::{Elsewhere as _, Import as _, ImportError as _, ImportedJob as _, MAX_DOCUMENT as _, Options as _, TriggerKind as _, any_of as _, chains as _, declared_steps as _, import as _, parse as _, signature as _, single_trigger as _, word as _};
    use ditto_operator::authors::document::TriggerKind::{Cron as _, Event as _, Onchain as _};
    use ditto_operator::authors::document::signature::{Structs as _, error as _, event as _, function as _};
    use ditto_operator::authors::workflow::{WorkflowCommand as _, account as _, act as _, amount as _, build as _, check as _, curators as _, export as _, feeds as _, import as _, manifest as _, nodes as _, project as _, publication as _, publish as _, replay as _, report as _, run as _, scaffold as _, watch as _};
    use ditto_operator::authors::workflow::WorkflowCommand::{Account as _, Build as _, Cancel as _, Check as _, Curate as _, Curated as _, Engine as _, Feed as _, Import as _, List as _, Network as _, New as _, Pause as _, Publish as _, Replay as _, Resume as _, Revoke as _, Run as _, Status as _, Watch as _, Withdraw as _};
    use ditto_operator::authors::workflow::account::{AccountCommand as _, NewAccount as _, NewOptions as _, PrepareOptions as _, SendOptions as _};
    use ditto_operator::authors::workflow::account::AccountCommand::{New as _, Prepare as _, Send as _};
    use ditto_operator::authors::workflow::amount::{Amount as _, AmountError as _, with_unit as _};
    use ditto_operator::authors::workflow::build::{BuildOptions as _, Built as _, EDITION as _, build as _, run as _};
    use ditto_operator::authors::workflow::check::{CheckOptions as _, Finding as _, Status as _, run as _};
    use ditto_operator::authors::workflow::check::Status::{Failed as _, Ok as _, Skipped as _, Warning as _};
    use ditto_operator::authors::workflow::curators::{announce as _, following as _, show as _, signing as _};
    use ditto_operator::authors::workflow::curators::announce::{CurateOptions as _, run as _};
    use ditto_operator::authors::workflow::curators::following::{Announced as _, Following as _, content as _, fetch as _, fill as _, policy_in_force as _};
    use ditto_operator::authors::workflow::curators::show::{CuratedOptions as _, Publication as _, run as _};
    use ditto_operator::authors::workflow::curators::signing::{before as _, begin as _, terms as _};
    use ditto_operator::authors::workflow::export::{SigningFlags as _};
    use ditto_operator::authors::workflow::feeds::{FeedFlags as _, FeedStatus as _, command as _};
    use ditto_operator::authors::workflow::feeds::command::{FeedOptions as _, run as _};
    use ditto_operator::authors::workflow::import::{ImportOptions as _, run as _};
    use ditto_operator::authors::workflow::manifest::{AfterReverts as _, AllowTable as _, BudgetTable as _, EarlierTable as _, FollowTable as _, Form as _, Instant as _, Manifest as _, OnFailure as _, PaymentsTable as _, PolicyTable as _, TriggerTable as _, session_of as _};
    use ditto_operator::authors::workflow::manifest::AfterReverts::{Pause as _, Suspend as _};
    use ditto_operator::authors::workflow::manifest::Form::{Compiled as _, Source as _};
    use ditto_operator::authors::workflow::manifest::OnFailure::{Skip as _, Wait as _};
    use ditto_operator::authors::workflow::nodes::{At as _, Block as _, BlockFlag as _, DEVNET as _, RpcFlag as _, apply as _, blocks as _, connect as _, contracts as _, url_for as _};
    use ditto_operator::authors::workflow::nodes::At::{Hash as _, Latest as _, Number as _, Time as _};
    use ditto_operator::authors::workflow::project::{Declared as _, MANIFEST as _, Project as _};
    use ditto_operator::authors::workflow::publication::{Beside as _, MAX_ARGS as _, MAX_CODE as _, MAX_POLICY as _, ManifestError as _, args as _, declared as _, function as _, policy as _, policy_so_far as _, privileged as _, published_args as _, triggers as _, window as _};
    use ditto_operator::authors::workflow::publish::{PublishOptions as _, run as _};
    use ditto_operator::authors::workflow::replay::{ReplayOptions as _, run as _};
    use ditto_operator::authors::workflow::report::{CallReport as _, ChainBlock as _, Cost as _, EventReport as _, Problem as _, ReadReport as _, RunReport as _, StateChange as _, Trial as _, Used as _, Verdict as _, calls as _, events as _, of_calls as _, read as _, target as _};
    use ditto_operator::authors::workflow::run::{RunOptions as _, run as _};
    use ditto_operator::authors::workflow::scaffold::{NewOptions as _, new as _};
    use ditto_operator::authors::workflow::watch::{attempt as _, chosen as _, closing as _, executions as _, follow as _, inspect as _, list as _, logs as _, look as _, nearby as _, network as _, operator as _, overdue as _, pause as _, published as _, recent as _, session as _, standing as _, state as _, status as _, stop as _, trouble as _, withdraw as _};
    use ditto_operator::authors::workflow::watch::attempt::{Attempt as _, attempt as _, code as _, policy as _, text_or_calls as _};
    use ditto_operator::authors::workflow::watch::chosen::{Chosen as _};
    use ditto_operator::authors::workflow::watch::chosen::Chosen::{Name as _, Number as _};
    use ditto_operator::authors::workflow::watch::closing::{Closing as _, sharing as _};
    use ditto_operator::authors::workflow::watch::closing::Closing::{Closed as _, Ends as _, Unknown as _, Used as _};
    use ditto_operator::authors::workflow::watch::executions::{Ended as _, Execution as _, Operations as _, occurrences as _};
    use ditto_operator::authors::workflow::watch::executions::Ended::{Reverted as _, Succeeded as _, Unknown as _};
    use ditto_operator::authors::workflow::watch::follow::{WatchOptions as _, run as _};
    use ditto_operator::authors::workflow::watch::inspect::{Next as _, Standing as _, WorkflowStatus as _, all as _, at as _, one as _};
    use ditto_operator::authors::workflow::watch::list::{Line as _, ListOptions as _, Listed as _, Publication as _, executed as _, lines as _, published as _, run as _};
    use ditto_operator::authors::workflow::watch::logs::{Found as _, logs as _};
    use ditto_operator::authors::workflow::watch::look::{Next as _, Standing as _, WorkflowStatus as _, all as _, at as _, one as _};
    use ditto_operator::authors::workflow::watch::nearby::{Nearby as _};
    use ditto_operator::authors::workflow::watch::network::{Announced as _, Network as _, NetworkFlags as _, announced_for as _, follows_second_edition as _};
    use ditto_operator::authors::workflow::watch::operator::{runs as _};
    use ditto_operator::authors::workflow::watch::overdue::{Look as _, Memory as _, OverdueCheck as _, patience as _, time_of as _};
    use ditto_operator::authors::workflow::watch::pause::{PauseOptions as _, ResumeOptions as _, pause as _, resume as _};
    use ditto_operator::authors::workflow::watch::published::{Found as _, NEVER as _, Past as _, find as _, surrounded as _, times as _};
    use ditto_operator::authors::workflow::watch::recent::{block as _, event as _, published as _};
    use ditto_operator::authors::workflow::watch::session::{ENDS_SOON as _, NEVER as _, Opening as _, in_words as _};
    use ditto_operator::authors::workflow::watch::session::Opening::{Ended as _, Open as _, Paused as _};
    use ditto_operator::authors::workflow::watch::standing::{Found as _, NEVER as _, Past as _, find as _, surrounded as _, times as _};
    use ditto_operator::authors::workflow::watch::state::{State as _};
    use ditto_operator::authors::workflow::watch::state::State::{Active as _, Cancelled as _, Done as _, Expired as _, Paused as _, Resting as _, Revoked as _, Waiting as _};
    use ditto_operator::authors::workflow::watch::status::{Status as _, StatusOptions as _, look as _, run as _};
    use ditto_operator::authors::workflow::watch::stop::{CancelOptions as _, OwnerFlags as _, RevokeOptions as _, cancel as _, revoke as _};
    use ditto_operator::authors::workflow::watch::trouble::{Kind as _, Message as _, Open as _};
    use ditto_operator::authors::workflow::watch::trouble::Kind::{Blind as _, Failed as _, Governance as _, Low as _, Missed as _, Update as _};
    use ditto_operator::authors::workflow::watch::withdraw::{WithdrawOptions as _, withdraw as _, withdrawToCall as _, withdrawToReturn as _};
    use ditto_operator::board::{Board as _, SlotCounts as _, log_slots as _};
    use ditto_operator::build::{Build as _, Finding as _, NoPolicy as _, Reading as _, Signed as _, account as _, dry_run as _, policy as _, with_margin as _};
    use ditto_operator::build::Finding::{Nothing as _, Operation as _, Refused as _, Trouble as _};
    use ditto_operator::build::NoPolicy::{Breach as _, Rpc as _};
    use ditto_operator::build::Signed::{Follow as _, Policy as _};
    use ditto_operator::build::account::{Execution as _, empty_batch as _, execute as _, executeCall as _, executeReturn as _};
    use ditto_operator::build::dry_run::{DryRuns as _, Trial as _, in_words as _};
    use ditto_operator::build::dry_run::Trial::{Fails as _, Works as _};
    use ditto_operator::build::policy::{Breach as _, Policy as _, Rule as _, account as _, read as _, rule_of_paymaster as _};
    use ditto_operator::build::policy::Breach::{Gas as _, NotAllowed as _, Paymaster as _, Privileged as _, Total as _, Unreadable as _, Value as _};
    use ditto_operator::build::policy::account::{Execution as _, empty_batch as _, execute as _, executeCall as _, executeReturn as _};
    use ditto_operator::challenges::{Answer as _, Challenger as _, Reason as _, SlasherClient as _, Watcher as _, files as _};
    use ditto_operator::challenges::Answer::{Convicted as _, Convicts as _, Never as _};
    use ditto_operator::challenges::Reason::{Elsewhere as _, Jailed as _, NoFault as _, NoMember as _, Refused as _, TooOld as _};
    use ditto_operator::check::{run as _};
    use ditto_operator::checks::{doppelganger as _, neighbour as _, no_peers as _, rest as _, rules as _, signer as _, suspension as _};
    use ditto_operator::checks::doppelganger::{watch as _};
    use ditto_operator::checks::neighbour::{Neighbour as _, watch as _, watch_for as _};
    use ditto_operator::checks::neighbour::Neighbour::{None as _, Process as _, Unknown as _};
    use ditto_operator::checks::no_peers::{Others as _, RuleSources as _, watch as _};
    use ditto_operator::checks::rest::{watch as _};
    use ditto_operator::checks::rules::{Rules as _};
    use ditto_operator::checks::signer::{watch as _};
    use ditto_operator::checks::suspension::{watch as _};
    use ditto_operator::commands::{arguments as _, challenge as _, check as _, doctor as _, executor as _, journal as _, keys as _, leaving as _, rewards as _, run as _, source as _, stake as _, status as _, top as _, trace as _, worker as _};
    use ditto_operator::commands::arguments::{parse as _};
    use ditto_operator::commands::challenge::{ChallengeOptions as _, act as _};
    use ditto_operator::commands::check::{run as _};
    use ditto_operator::commands::doctor::{DoctorOptions as _, run as _, run_alone as _};
    use ditto_operator::commands::executor::{ExecutorTarget as _, NotConnected as _, Place as _, Settings as _, first_head as _, keys as _, run as _, settings as _, signer as _};
    use ditto_operator::commands::executor::NotConnected::{Elsewhere as _, Node as _};
    use ditto_operator::commands::journal::{JournalCommand as _, act as _, init_if_new as _};
    use ditto_operator::commands::journal::JournalCommand::{Check as _, Export as _, Import as _, Init as _};
    use ditto_operator::commands::keys::{ControllerOptions as _, GenerateOptions as _, KeysCommand as _, SendFlags as _, SetSignerOptions as _, act as _, deregister as _, entry_point as _, epoch as _, generate as _, register as _, set_active as _, set_signer as _};
    use ditto_operator::commands::keys::KeysCommand::{Keystore as _, Registration as _};
    use ditto_operator::commands::keys::entry_point::{deregister as _, register as _, register_signed as _, set_active as _, set_signer as _};
    use ditto_operator::commands::keys::epoch::{arrange as _, arrange_with as _};
    use ditto_operator::commands::leaving::{Former as _, Leaving as _, OblsView as _, Place as _, clock as _};
    use ditto_operator::commands::leaving::Leaving::{Accepted as _, Counted as _, Over as _, Replaced as _};
    use ditto_operator::commands::rewards::{RewardsOptions as _, act as _, sums as _};
    use ditto_operator::commands::run::{RunOptions as _, run as _};
    use ditto_operator::commands::source::{Source as _};
    use ditto_operator::commands::stake::{StakeCommand as _, StrategyOptions as _, act as _};
    use ditto_operator::commands::stake::StakeCommand::{Allocate as _, Deposit as _, Join as _, Leave as _, Register as _, Split as _, Status as _, Withdraw as _};
    use ditto_operator::commands::status::{StatusOptions as _, act as _};
    use ditto_operator::commands::top::{TopFlags as _, run as _};
    use ditto_operator::commands::trace::{TraceOptions as _, act as _};
    use ditto_operator::commands::worker::{WorkerOptions as _, run as _};
    use ditto_operator::config::{Activation as _, AuthorsConfig as _, KeysConfig as _, OperatorConfig as _, StagesConfig as _, StakeConfig as _, WatchersConfig as _, WorkersConfig as _, make_state_dir as _};
    use ditto_operator::config::Activation::{Automatic as _, Manual as _};
    use ditto_operator::costs::{Costs as _, Leave as _};
    use ditto_operator::curated::{Follow as _, Followed as _, InForce as _, at_pin as _, request as _, versions as _};
    use ditto_operator::doctor::{DoctorOptions as _, Finding as _, Status as _, run as _};
    use ditto_operator::doctor::Status::{Fail as _, Ok as _, Skip as _, Warn as _};
    use ditto_operator::document::{DeclaredError as _, Elsewhere as _, Import as _, ImportError as _, ImportedJob as _, MAX_DOCUMENT as _, Options as _, TriggerKind as _, chains as _, declared_calls as _, declared_steps as _, import as _, parse as _, signature as _, single_trigger as _, word as _};
    use ditto_operator::document::DeclaredError::{Count as _, Encoding as _};
    use ditto_operator::document::TriggerKind::{Cron as _, Event as _, Onchain as _};
    use ditto_operator::document::signature::{Structs as _, error as _, event as _, function as _};
    use ditto_operator::dry_run::{BENEFICIARY as _, DryRuns as _, Metered as _, Trial as _, decode_revert as _, with_margin as _};
    use ditto_operator::dry_run::Trial::{Fails as _, Works as _};
    use ditto_operator::duties::{activation as _, attention as _, challenges as _, stake as _, standby as _, vaults as _};
    use ditto_operator::duties::activation::{Presence as _};
    use ditto_operator::duties::attention::{Attention as _, Reporter as _, Rule as _, Witness as _};
    use ditto_operator::duties::challenges::{Answer as _, Challenger as _, Reason as _, SlasherClient as _, Watcher as _, files as _};
    use ditto_operator::duties::challenges::Answer::{Convicted as _, Convicts as _, Never as _};
    use ditto_operator::duties::challenges::Reason::{Elsewhere as _, Jailed as _, NoFault as _, NoMember as _, Refused as _, TooOld as _};
    use ditto_operator::duties::stake::{Abstention as _, CERTIFY as _, COMMIT as _, Certify as _, Commit as _, Convictions as _, Deps as _, Due as _, Earnings as _, Feed as _, Input as _, NoVerdicts as _, OnL1 as _, Planned as _, Reader as _, Report as _, Rests as _, Stakers as _, Suspensions as _, Verdicts as _, describe as _, rounds as _};
    use ditto_operator::duties::stake::Abstention::{L1 as _, NoPin as _, NoPower as _, PowerSource as _, Target as _};
    use ditto_operator::duties::stake::Input::{Heard as _, Planned as _};
    use ditto_operator::duties::stake::NoVerdicts::{Handler as _, Judge as _, NotFinal as _};
    use ditto_operator::duties::standby::{Deps as _, Ends as _, Feed as _, Heard as _, Standby as _, StandbyConfig as _};
    use ditto_operator::duties::standby::Heard::{Direct as _, Gossiped as _, Own as _};
    use ditto_operator::duties::vaults::{start as _};
    use ditto_operator::feeds::{Added as _, Feeds as _, FeedsConfig as _, Inputs as _, Refusal as _};
    use ditto_operator::feeds::Refusal::{Invalid as _, Limited as _, OutOfTime as _, Undeclared as _};
    use ditto_operator::gate::{Gate as _};
    use ditto_operator::gossip::{listen as _, questions as _};
    use ditto_operator::history::{DROPPED as _, Event as _, History as _, HistoryConfig as _, Line as _, Recent as _, chain as _, command as _, ends as _, is_ended as _, recent as _, trace as _};
    use ditto_operator::history::Event::{Certified as _, Due as _, Executed as _, Expired as _, Found as _, Judged as _, Proposed as _, Refused as _, Rejected as _, Reverted as _, Simulated as _};
    use ditto_operator::history::chain::{ask as _};
    use ditto_operator::history::command::{TraceOptions as _, act as _};
    use ditto_operator::history::ends::{Endings as _};
    use ditto_operator::history::recent::{Recent as _, Run as _};
    use ditto_operator::income::{Income as _, Reader as _};
    use ditto_operator::ingest::{Admission as _, Ahead as _, Checks as _, CodeError as _, Delegation as _, Finder as _, Opener as _, PROPOSED_QUEUE as _, Plan as _, PublishedTrigger as _, QueuedSlot as _, Registry as _, Scheduler as _, Trigger as _, TriggerError as _, Workflow as _, due as _, evaluate_proposed as _, options as _, plan_ahead as _, slots as _, triggers as _};
    use ditto_operator::ingest::CodeError::{Hash as _, Late as _, Rpc as _};
    use ditto_operator::ingest::Trigger::{Calendar as _, Condition as _, Cron as _, Event as _, Interval as _, Limit as _};
    use ditto_operator::ingest::TriggerError::{Condition as _, Cron as _, Event as _, Interval as _, Kind as _, Limit as _, Limits as _};
    use ditto_operator::ingest::due::{Candidate as _, Checked as _, Events as _, InFlight as _, Look as _, Looked as _, Occurrences as _, Position as _, REVERTS as _, TriggerCheck as _, Turns as _, Unknown as _};
    use ditto_operator::ingest::options::{KEY as _, MAX_LATE_HOURS as _, MAX_REPLACES as _, Options as _, OptionsError as _, Successes as _, Takeover as _, for_script as _};
    use ditto_operator::ingest::options::OptionsError::{Late as _, Paymaster as _, Replaces as _, Shape as _};
    use ditto_operator::ingest::triggers::{Calendar as _, Comparison as _, Condition as _, EventFilter as _, KIND_CONDITION as _, KIND_CRON as _, KIND_EVENT as _, KIND_INTERVAL as _, KIND_LIMIT as _, Limit as _, MAX_TRIGGERS as _, MAX_TRIGGER_BYTES as _, PublishedTrigger as _, Reading as _, Span as _, TIME_ZONE_DATA as _, Trigger as _, TriggerError as _, cron_names_a_day as _, crons_have_a_common_minute as _, time_zones as _};
    use ditto_operator::ingest::triggers::Comparison::{Equal as _, GreaterThan as _, GreaterThanOrEqual as _, LessThan as _, LessThanOrEqual as _, NotEqual as _, OneOf as _};
    use ditto_operator::ingest::triggers::Reading::{Dynamic as _, Signed as _, Unsigned as _};
    use ditto_operator::ingest::triggers::Trigger::{Calendar as _, Condition as _, Cron as _, Event as _, Interval as _, Limit as _};
    use ditto_operator::ingest::triggers::TriggerError::{Condition as _, Cron as _, Event as _, Interval as _, Kind as _, Limit as _, Limits as _};
    use ditto_operator::keyring::{Keys as _, NodeKeys as _};
    use ditto_operator::keys::{ControllerOptions as _, GenerateOptions as _, KeysCommand as _, SendFlags as _, SetSignerOptions as _, act as _, deregister as _, generate as _, register as _, set_active as _, set_signer as _};
    use ditto_operator::keys::KeysCommand::{Keystore as _, Registration as _};
    use ditto_operator::load::{control as _, costs as _, offers as _, quota as _, room as _};
    use ditto_operator::load::control::{CHAIN_FULL as _, DEFERRED as _, Deferral as _, LoadControl as _, Permit as _, count_deferred as _};
    use ditto_operator::load::control::Deferral::{NoRoom as _, NoTime as _};
    use ditto_operator::load::costs::{CostPermit as _, Costs as _};
    use ditto_operator::load::offers::{Offers as _};
    use ditto_operator::load::quota::{Quota as _, Timing as _, Work as _};
    use ditto_operator::load::room::{Room as _, Supply as _};
    use ditto_operator::load_control::{LoadControl as _, PUT_OFF as _, Place as _, put_off as _};
    use ditto_operator::membership::{L1 as _, Position as _, Step as _, executor as _, register as _, registration as _};
    use ditto_operator::membership::executor::{Registration as _, isSpentCall as _, isSpentReturn as _, set_active as _, set_signer as _};
    use ditto_operator::messages::{Ballot as _, Due as _, Events as _, FIRST_STANDBYS as _, JudgeInput as _, Judged as _, LocalResult as _, Note as _, ProposeInput as _, Simulated as _, SlotContext as _, Trouble as _, Unplanned as _, ValueInput as _};
    use ditto_operator::messages::JudgeInput::{Asked as _, NoRerun as _, Note as _, Proposed as _, UsesFeeds as _};
    use ditto_operator::messages::LocalResult::{Nothing as _, Operation as _, Refused as _, Trouble as _};
    use ditto_operator::messages::Note::{Added as _, Found as _, Listed as _, Planned as _};
    use ditto_operator::messages::ProposeInput::{Note as _, Seen as _};
    use ditto_operator::messages::Trouble::{Busy as _, Code as _, Crashed as _, Deferred as _, InFlight as _, Late as _, Listed as _, NoValue as _, Rpc as _, Run as _, Trigger as _};
    use ditto_operator::messages::ValueInput::{Delivered as _, Gossiped as _, Proposed as _};
    use ditto_operator::metrics::{describe as _, describe_all as _};
    use ditto_operator::neighbour::{Neighbour as _, watch as _, watch_for as _};
    use ditto_operator::neighbour::Neighbour::{None as _, Process as _, Unknown as _};
    use ditto_operator::node::{Ends as _, Fault as _, Interpose as _, Keys as _, Node as _};
    use ditto_operator::node::Fault::{Disk as _, Ended as _};
    use ditto_operator::observe::{agreement as _, checks as _, failures as _, history as _, income as _, metrics as _, performances as _, slot_stats as _, status as _};
    use ditto_operator::observe::agreement::{Agreement as _, watch as _};
    use ditto_operator::observe::checks::{doppelganger as _, neighbour as _, no_peers as _, rest as _, rules as _, signer as _, suspension as _};
    use ditto_operator::observe::checks::doppelganger::{watch as _};
    use ditto_operator::observe::checks::neighbour::{Neighbour as _, watch as _, watch_for as _};
    use ditto_operator::observe::checks::neighbour::Neighbour::{None as _, Process as _, Unknown as _};
    use ditto_operator::observe::checks::no_peers::{Others as _, RuleSources as _, watch as _};
    use ditto_operator::observe::checks::rest::{watch as _};
    use ditto_operator::observe::checks::rules::{Rules as _};
    use ditto_operator::observe::checks::signer::{watch as _};
    use ditto_operator::observe::checks::suspension::{watch as _};
    use ditto_operator::observe::failures::{Failures as _, Work as _};
    use ditto_operator::observe::failures::Work::{Conditions as _, Events as _, Runs as _, Schedules as _, Trials as _};
    use ditto_operator::observe::history::{DROPPED as _, Event as _, History as _, HistoryConfig as _, Line as _, Recent as _, chain as _, ends as _, is_ended as _, recent as _, trace as _};
    use ditto_operator::observe::history::Event::{Certified as _, Due as _, Executed as _, Expired as _, Found as _, Judged as _, Proposed as _, Refused as _, Rejected as _, Reverted as _, Simulated as _};
    use ditto_operator::observe::history::chain::{ask as _};
    use ditto_operator::observe::history::ends::{Endings as _};
    use ditto_operator::observe::history::recent::{Recent as _, Run as _};
    use ditto_operator::observe::income::{Income as _, Reader as _};
    use ditto_operator::observe::metrics::{describe as _, describe_all as _};
    use ditto_operator::observe::performances::{Performances as _};
    use ditto_operator::observe::slot_stats::{SlotCounts as _, SlotStats as _, log_slots as _, watch_load as _};
    use ditto_operator::observe::status::{StatusSource as _};
    use ditto_operator::offers::{Offers as _};
    use ditto_operator::performances::{Performances as _};
    use ditto_operator::pipeline::{Deps as _, Parts as _, attest as _, build as _, engines as _, gate as _, gossip as _, hints as _, in_flight as _, input as _, messages as _, plan as _, propose as _, simulate as _, start as _, values as _};
    use ditto_operator::pipeline::attest::{Cast as _, Judge as _, Sign as _, late_gossip as _, resend as _, verdict as _};
    use ditto_operator::pipeline::attest::late_gossip::{Reveal as _, follow as _};
    use ditto_operator::pipeline::attest::resend::{Sent as _, arrivals as _, resend as _};
    use ditto_operator::pipeline::build::{Build as _, NoPolicy as _, Reading as _, Signed as _};
    use ditto_operator::pipeline::build::NoPolicy::{Breach as _, Rpc as _};
    use ditto_operator::pipeline::build::Signed::{Follow as _, Policy as _};
    use ditto_operator::pipeline::engines::{Engines as _};
    use ditto_operator::pipeline::gate::{Gate as _};
    use ditto_operator::pipeline::gossip::{listen as _, questions as _};
    use ditto_operator::pipeline::hints::{Hint as _, Hints as _, Sleep as _};
    use ditto_operator::pipeline::hints::Hint::{Doubtful as _, Executed as _, IdleScript as _, NoCrossing as _, NoEvents as _, NotBefore as _, Overslept as _};
    use ditto_operator::pipeline::hints::Sleep::{Script as _, Trigger as _};
    use ditto_operator::pipeline::in_flight::{InFlight as _};
    use ditto_operator::pipeline::input::{SlotInput as _};
    use ditto_operator::pipeline::messages::{Ballot as _, Due as _, Events as _, FIRST_STANDBYS as _, JudgeInput as _, Judged as _, LocalResult as _, Note as _, ProposeInput as _, Simulated as _, SlotContext as _, Trouble as _, Unplanned as _, ValueInput as _};
    use ditto_operator::pipeline::messages::JudgeInput::{Asked as _, NoRerun as _, Note as _, Proposed as _, UsesFeeds as _};
    use ditto_operator::pipeline::messages::LocalResult::{Nothing as _, Operation as _, Refused as _, Trouble as _};
    use ditto_operator::pipeline::messages::Note::{Added as _, Found as _, Listed as _, Planned as _};
    use ditto_operator::pipeline::messages::ProposeInput::{Note as _, Seen as _};
    use ditto_operator::pipeline::messages::Trouble::{Busy as _, Code as _, Crashed as _, Deferred as _, InFlight as _, Late as _, Listed as _, NoValue as _, Rpc as _, Run as _, Trigger as _};
    use ditto_operator::pipeline::messages::ValueInput::{Delivered as _, Gossiped as _, Proposed as _};
    use ditto_operator::pipeline::plan::{Admission as _, Ahead as _, Checks as _, Delegation as _, Finder as _, Opener as _, PROPOSED_QUEUE as _, Plan as _, QueuedSlot as _, Scheduler as _, due as _, evaluate_proposed as _, plan_ahead as _, slots as _};
    use ditto_operator::pipeline::plan::due::{Candidate as _, Checked as _, Events as _, InFlight as _, Occurrences as _, Position as _, REVERTS as _, TriggerCheck as _, Unknown as _};
    use ditto_operator::pipeline::propose::{OpenSlot as _, Propose as _};
    use ditto_operator::pipeline::simulate::{Costs as _, Done as _, Reader as _, Runs as _, Simulate as _, Simulated as _};
    use ditto_operator::pipeline::values::{Deliveries as _, Verify as _};
    use ditto_operator::policy::{Breach as _, Policy as _, Rule as _, account as _, read as _, rule_of_paymaster as _};
    use ditto_operator::policy::Breach::{Gas as _, NotAllowed as _, Paymaster as _, Privileged as _, Total as _, Unreadable as _, Value as _};
    use ditto_operator::policy::account::{Execution as _, empty_batch as _, execute as _, executeCall as _, executeReturn as _};
    use ditto_operator::propose::{Item as _, OpenSlot as _, Propose as _};
    use ditto_operator::propose::Item::{Note as _, Seen as _};
    use ditto_operator::quota::{Quota as _, Timing as _, Work as _};
    use ditto_operator::reads::{ReadCache as _, Reader as _, ReadsConfig as _, SlotReads as _, fuzz_api as _, prefetch as _};
    use ditto_operator::reads::fuzz_api::{canonical as _};
    use ditto_operator::reads::prefetch::{follow as _, follow_pins as _};
    use ditto_operator::registry::{Code as _, CodeError as _, DeclaredError as _, FirstEvents as _, Publication as _, PublishedTrigger as _, REVERTS as _, Registry as _, Trigger as _, TriggerError as _, Workflow as _, crossing as _, declared as _, declared_calls as _, due_slots as _, options as _, triggers as _};
    use ditto_operator::registry::CodeError::{Hash as _, Late as _, Rpc as _};
    use ditto_operator::registry::DeclaredError::{Count as _, Encoding as _};
    use ditto_operator::registry::FirstEvents::{Missing as _, NotReached as _, Present as _};
    use ditto_operator::registry::Trigger::{Calendar as _, Condition as _, Cron as _, Event as _, Interval as _, Limit as _};
    use ditto_operator::registry::TriggerError::{Condition as _, Cron as _, Event as _, Interval as _, Kind as _, Limit as _, Limits as _};
    use ditto_operator::registry::crossing::{Crossing as _, CrossingError as _, CrossingOption as _};
    use ditto_operator::registry::crossing::CrossingError::{Events as _, NoCondition as _, OneOf as _, Unordered as _, WrongSide as _};
    use ditto_operator::registry::declared::{DeclaredCall as _, DeclaredError as _, MAX_CALLS as _, declared_calls as _, encode as _};
    use ditto_operator::registry::declared::DeclaredError::{Count as _, Encoding as _};
    use ditto_operator::registry::due_slots::{Done as _, Pace as _};
    use ditto_operator::registry::options::{KEY as _, MAX_LATE_HOURS as _, MAX_REPLACES as _, Options as _, OptionsError as _, Successes as _, Takeover as _, for_script as _};
    use ditto_operator::registry::options::OptionsError::{Late as _, Paymaster as _, Replaces as _, Shape as _};
    use ditto_operator::registry::triggers::{Calendar as _, Comparison as _, Condition as _, EventFilter as _, KIND_CONDITION as _, KIND_CRON as _, KIND_EVENT as _, KIND_INTERVAL as _, KIND_LIMIT as _, Limit as _, MAX_TRIGGERS as _, MAX_TRIGGER_BYTES as _, PublishedTrigger as _, Reading as _, Span as _, TIME_ZONE_DATA as _, Trigger as _, TriggerError as _, cron_names_a_day as _, crons_have_a_common_minute as _, time_zones as _};
    use ditto_operator::registry::triggers::Comparison::{Equal as _, GreaterThan as _, GreaterThanOrEqual as _, LessThan as _, LessThanOrEqual as _, NotEqual as _, OneOf as _};
    use ditto_operator::registry::triggers::Reading::{Dynamic as _, Signed as _, Unsigned as _};
    use ditto_operator::registry::triggers::Trigger::{Calendar as _, Condition as _, Cron as _, Event as _, Interval as _, Limit as _};
    use ditto_operator::registry::triggers::TriggerError::{Condition as _, Cron as _, Event as _, Interval as _, Kind as _, Limit as _, Limits as _};
    use ditto_operator::rules::{Rules as _};
    use ditto_operator::run::{RunOptions as _, run as _};
    use ditto_operator::signer::{watch as _};
    use ditto_operator::simulate::{Costs as _, Done as _, ReadCache as _, Reader as _, ReadsConfig as _, Runs as _, Simulate as _, Simulated as _, SlotReads as _, prefetch as _};
    use ditto_operator::simulate::prefetch::{follow as _, follow_pins as _};
    use ditto_operator::slashing_protection::{Entry as _, Journal as _, JournalError as _, interchange as _, rollback_guard as _};
    use ditto_operator::slashing_protection::JournalError::{Absent as _, Ahead as _, Clock as _, Damaged as _, Distrusted as _, Move as _, OtherKey as _, Retired as _, Store as _};
    use ditto_operator::slashing_protection::interchange::{Elsewhere as _, Exporting as _, Imported as _, Interchange as _, InterchangeError as _, Metadata as _, SignedProposal as _, SignedVerdicts as _, import as _, parse as _};
    use ditto_operator::slashing_protection::interchange::Elsewhere::{Nobody as _, Possible as _};
    use ditto_operator::slashing_protection::interchange::InterchangeError::{Foreign as _, Format as _, Journal as _, NothingNew as _, Store as _, Unreadable as _};
    use ditto_operator::slashing_protection::rollback_guard::{ClockBehind as _, follow as _};
    use ditto_operator::slot::{Chains as _, Due as _, Engines as _, Note as _, SlotContext as _, begins as _, seed as _};
    use ditto_operator::slot::Note::{Added as _, Found as _, Listed as _, Planned as _};
    use ditto_operator::slot_stats::{SlotCounts as _, SlotStats as _, log_slots as _, watch_load as _};
    use ditto_operator::source::{Source as _};
    use ditto_operator::stake::{Abstention as _, CERTIFY as _, COMMIT as _, Certify as _, Commit as _, Convictions as _, Deps as _, Due as _, Earnings as _, Feed as _, Input as _, NoVerdicts as _, OnL1 as _, Planned as _, Reader as _, Report as _, Rests as _, Stakers as _, Suspensions as _, Verdicts as _, describe as _, rounds as _};
    use ditto_operator::stake::Abstention::{L1 as _, NoPin as _, NoPower as _, PowerSource as _, Target as _};
    use ditto_operator::stake::Input::{Heard as _, Planned as _};
    use ditto_operator::stake::NoVerdicts::{Handler as _, Judge as _, NotFinal as _};
    use ditto_operator::standby::{Deps as _, Ends as _, FIRST as _, Feed as _, Heard as _, Means as _, Standby as _, StandbyConfig as _};
    use ditto_operator::standby::Heard::{Direct as _, Gossiped as _, Own as _};
    use ditto_operator::status::{StatusSource as _, Vitals as _};
    use ditto_operator::terminal::{BAD as _, BOLD as _, DIM as _, GOOD as _, WARNING as _, hanging as _, in_full as _, with_causes as _, wrap as _};
    use ditto_operator::top::{TopFlags as _, run as _};
    use ditto_operator::transactions::{SendFlags as _};
    use ditto_operator::turns::{Turns as _};
    use ditto_operator::twin::{watch as _};
    use ditto_operator::vaults::{start as _};
    use ditto_operator::workers::{Fleet as _, broker as _, describe as _, mix as _, service as _, wire as _};
    use ditto_operator::workers::broker::{Broker as _, BrokerError as _, Connection as _, Dialer as _};
    use ditto_operator::workers::broker::BrokerError::{Certificates as _, Connect as _, Lost as _, Open as _, Refused as _, Token as _};
    use ditto_operator::workers::service::{serve as _};
    use ditto_operator::workers::wire::{DISCOVERY as _, Hello as _, Identity as _, Idle as _, Refusal as _, SlotView as _, is_name as _};
    use ditto_operator::workers::wire::Refusal::{Engine as _, Name as _, Network as _, Version as _};
    use ditto_operator::workflow::{WorkflowCommand as _, account as _, act as _, amount as _, build as _, check as _, curators as _, export as _, feeds as _, import as _, manifest as _, nodes as _, project as _, publication as _, publish as _, replay as _, report as _, run as _, scaffold as _, watch as _};
    use ditto_operator::workflow::WorkflowCommand::{Account as _, Build as _, Cancel as _, Check as _, Curate as _, Curated as _, Engine as _, Feed as _, Import as _, List as _, Network as _, New as _, Pause as _, Publish as _, Replay as _, Resume as _, Revoke as _, Run as _, Status as _, Watch as _, Withdraw as _};
    use ditto_operator::workflow::account::{AccountCommand as _, NewAccount as _, NewOptions as _, PrepareOptions as _, SendOptions as _};
    use ditto_operator::workflow::account::AccountCommand::{New as _, Prepare as _, Send as _};
    use ditto_operator::workflow::amount::{Amount as _, AmountError as _, with_unit as _};
    use ditto_operator::workflow::build::{BuildOptions as _, Built as _, EDITION as _, build as _, run as _};
    use ditto_operator::workflow::check::{CheckOptions as _, Finding as _, Status as _, run as _};
    use ditto_operator::workflow::check::Status::{Failed as _, Ok as _, Skipped as _, Warning as _};
    use ditto_operator::workflow::curators::{announce as _, following as _, show as _, signing as _};
    use ditto_operator::workflow::curators::announce::{CurateOptions as _, run as _};
    use ditto_operator::workflow::curators::following::{Announced as _, Following as _, content as _, fetch as _, fill as _, policy_in_force as _};
    use ditto_operator::workflow::curators::show::{CuratedOptions as _, Publication as _, run as _};
    use ditto_operator::workflow::curators::signing::{before as _, begin as _, terms as _};
    use ditto_operator::workflow::export::{SigningFlags as _};
    use ditto_operator::workflow::feeds::{FeedFlags as _, FeedStatus as _, command as _};
    use ditto_operator::workflow::feeds::command::{FeedOptions as _, run as _};
    use ditto_operator::workflow::import::{ImportOptions as _, run as _};
    use ditto_operator::workflow::manifest::{AfterReverts as _, AllowTable as _, BudgetTable as _, EarlierTable as _, FollowTable as _, Form as _, Instant as _, Manifest as _, OnFailure as _, PaymentsTable as _, PolicyTable as _, TriggerTable as _, session_of as _};
    use ditto_operator::workflow::manifest::AfterReverts::{Pause as _, Suspend as _};
    use ditto_operator::workflow::manifest::Form::{Compiled as _, Source as _};
    use ditto_operator::workflow::manifest::OnFailure::{Skip as _, Wait as _};
    use ditto_operator::workflow::nodes::{At as _, Block as _, BlockFlag as _, DEVNET as _, RpcFlag as _, apply as _, blocks as _, connect as _, contracts as _, url_for as _};
    use ditto_operator::workflow::nodes::At::{Hash as _, Latest as _, Number as _, Time as _};
    use ditto_operator::workflow::project::{Declared as _, MANIFEST as _, Project as _};
    use ditto_operator::workflow::publication::{Beside as _, MAX_ARGS as _, MAX_CODE as _, MAX_POLICY as _, ManifestError as _, args as _, declared as _, function as _, policy as _, policy_so_far as _, privileged as _, published_args as _, triggers as _, window as _};
    use ditto_operator::workflow::publish::{PublishOptions as _, run as _};
    use ditto_operator::workflow::replay::{ReplayOptions as _, run as _};
    use ditto_operator::workflow::report::{CallReport as _, ChainBlock as _, Cost as _, EventReport as _, Problem as _, ReadReport as _, RunReport as _, StateChange as _, Trial as _, Used as _, Verdict as _, calls as _, events as _, of_calls as _, read as _, target as _};
    use ditto_operator::workflow::run::{RunOptions as _, run as _};
    use ditto_operator::workflow::scaffold::{NewOptions as _, new as _};
    use ditto_operator::workflow::watch::{attempt as _, chosen as _, closing as _, executions as _, follow as _, inspect as _, list as _, logs as _, look as _, nearby as _, network as _, operator as _, overdue as _, pause as _, published as _, recent as _, session as _, standing as _, state as _, status as _, stop as _, trouble as _, withdraw as _};
    use ditto_operator::workflow::watch::attempt::{Attempt as _, attempt as _, code as _, policy as _, text_or_calls as _};
    use ditto_operator::workflow::watch::chosen::{Chosen as _};
    use ditto_operator::workflow::watch::chosen::Chosen::{Name as _, Number as _};
    use ditto_operator::workflow::watch::closing::{Closing as _, sharing as _};
    use ditto_operator::workflow::watch::closing::Closing::{Closed as _, Ends as _, Unknown as _, Used as _};
    use ditto_operator::workflow::watch::executions::{Ended as _, Execution as _, Operations as _, occurrences as _};
    use ditto_operator::workflow::watch::executions::Ended::{Reverted as _, Succeeded as _, Unknown as _};
    use ditto_operator::workflow::watch::follow::{WatchOptions as _, run as _};
    use ditto_operator::workflow::watch::inspect::{Next as _, Standing as _, WorkflowStatus as _, all as _, at as _, one as _};
    use ditto_operator::workflow::watch::list::{Line as _, ListOptions as _, Listed as _, Publication as _, executed as _, lines as _, published as _, run as _};
    use ditto_operator::workflow::watch::logs::{Found as _, logs as _};
    use ditto_operator::workflow::watch::look::{Next as _, Standing as _, WorkflowStatus as _, all as _, at as _, one as _};
    use ditto_operator::workflow::watch::nearby::{Nearby as _};
    use ditto_operator::workflow::watch::network::{Announced as _, Network as _, NetworkFlags as _, announced_for as _, follows_second_edition as _};
    use ditto_operator::workflow::watch::operator::{runs as _};
    use ditto_operator::workflow::watch::overdue::{Look as _, Memory as _, OverdueCheck as _, patience as _, time_of as _};
    use ditto_operator::workflow::watch::pause::{PauseOptions as _, ResumeOptions as _, pause as _, resume as _};
    use ditto_operator::workflow::watch::published::{Found as _, NEVER as _, Past as _, find as _, surrounded as _, times as _};
    use ditto_operator::workflow::watch::recent::{block as _, event as _, published as _};
    use ditto_operator::workflow::watch::session::{ENDS_SOON as _, NEVER as _, Opening as _, in_words as _};
    use ditto_operator::workflow::watch::session::Opening::{Ended as _, Open as _, Paused as _};
    use ditto_operator::workflow::watch::standing::{Found as _, NEVER as _, Past as _, find as _, surrounded as _, times as _};
    use ditto_operator::workflow::watch::state::{State as _};
    use ditto_operator::workflow::watch::state::State::{Active as _, Cancelled as _, Done as _, Expired as _, Paused as _, Resting as _, Revoked as _, Waiting as _};
    use ditto_operator::workflow::watch::status::{Status as _, StatusOptions as _, look as _, run as _};
    use ditto_operator::workflow::watch::stop::{CancelOptions as _, OwnerFlags as _, RevokeOptions as _, cancel as _, revoke as _};
    use ditto_operator::workflow::watch::trouble::{Kind as _, Message as _, Open as _};
    use ditto_operator::workflow::watch::trouble::Kind::{Blind as _, Failed as _, Governance as _, Low as _, Missed as _, Update as _};
    use ditto_operator::workflow::watch::withdraw::{WithdrawOptions as _, withdraw as _, withdrawToCall as _, withdrawToReturn as _};
    use ditto_othentic::{bls as _, certificate as _, command as _, message as _};
    use ditto_othentic::bls::{MessagePoint as _, PointError as _, PublicKey as _, SecretKey as _, Signature as _};
    use ditto_othentic::bls::PointError::{Curve as _, Range as _, Subgroup as _, Zero as _};
    use ditto_othentic::certificate::{Certificate as _, PerformerSignature as _};
    use ditto_othentic::certificate::PerformerSignature::{Bls as _, Ecdsa as _};
    use ditto_othentic::command::{Cli as _};
    use ditto_othentic::message::{Deployment as _, Task as _, Verdict as _, possession_hash as _, possession_point as _};
    use ditto_othentic::message::Verdict::{Approve as _, Reject as _};
    use ditto_p2p::{Acceptance as _, Admission as _, Claim as _, ClaimKind as _, ConfigError as _, Ends as _, Event as _, Identity as _, KeyFileError as _, Keypair as _, MessageToken as _, Multiaddr as _, Network as _, Nowhere as _, NullTransport as _, OthersRules as _, P2pConfig as _, P2pError as _, PeerId as _, PeerInfo as _, PublishError as _, Refusal as _, Role as _, SendError as _, Topic as _, Transport as _, VoteReceipt as _, VoteRefusal as _, VoteReply as _, admission as _, binding_digest as _, describe as _, fuzz_api as _, hostile as _, known_peer_id as _, load_or_create as _, rules_of_bootstrap as _, spawn as _};
    use ditto_p2p::Acceptance::{Accept as _, Ignore as _, Reject as _};
    use ditto_p2p::ClaimKind::{Consensus as _, Submitter as _};
    use ditto_p2p::Event::{Gossip as _, PeerAdmitted as _, PeerLost as _, Vote as _};
    use ditto_p2p::KeyFileError::{Io as _, Malformed as _, Permissions as _};
    use ditto_p2p::OthersRules::{Other as _, Same as _, Unknown as _};
    use ditto_p2p::P2pError::{Config as _, Identity as _, Listen as _, NetworkName as _, Start as _};
    use ditto_p2p::PublishError::{Busy as _, Closed as _, Duplicate as _, NoPeers as _, TooLarge as _};
    use ditto_p2p::Refusal::{BadSignature as _, Banned as _, Busy as _, Malformed as _, NotWhitelisted as _, Other as _, UnknownKey as _, WrongNetwork as _};
    use ditto_p2p::Role::{Aggregator as _, Operator as _, Standby as _};
    use ditto_p2p::SendError::{Busy as _, Closed as _, Connection as _, NotConnected as _, Refused as _, Silent as _, TooLarge as _};
    use ditto_p2p::Topic::{Feeds as _, Internal as _, Offers as _, Proposals as _, Splits as _, Votes as _};
    use ditto_p2p::VoteReceipt::{Accepted as _, Duplicate as _};
    use ditto_p2p::VoteRefusal::{Busy as _, Late as _, Malformed as _, NotAuthenticated as _, Other as _, RateLimited as _, Unwanted as _};
    use ditto_p2p::admission::{Accepted as _, AcceptedSets as _, ConsensusIdentity as _, SetAdmission as _, SubmitterIdentity as _};
    use ditto_p2p::fuzz_api::{admission as _, claim as _, claim_of as _, frame as _, frame_of as _, peer_list as _, peer_list_of as _, question as _, receipt as _};
    use ditto_p2p::hostile::{admission as _, claim as _, claim_of as _, frame as _, frame_of as _, peer_list as _, peer_list_of as _, question as _, receipt as _};
    use ditto_package_files::{Error as _, Package as _, VENDOR_DIR as _};
    use ditto_package_files::Error::{Modified as _, NotFound as _, Read as _};
    use ditto_protocol::{bls as _, clock as _, committee as _, consent as _, contracts as _, edition as _, election as _, evidence as _, network as _, occurrence as _, operators as _, paymaster as _, primitives as _, proposal as _, quorum as _, task as _, terms as _, userop as _, verdict as _, wire as _};
    use ditto_protocol::bls::{Bls12381 as _, KeyError as _, KeySum as _, Message as _, PublicKey as _, Purpose as _, Scheme as _, SecretKey as _, Signature as _, SignatureSum as _, possession_digest as _};
    use ditto_protocol::bls::KeyError::{Entropy as _, Public as _, Secret as _};
    use ditto_protocol::bls::Purpose::{Internal as _, Peer as _, Possession as _, Vote as _};
    use ditto_protocol::clock::{Clock as _, Slot as _, SlotClock as _, SlotSchedule as _, SystemClock as _};
    use ditto_protocol::committee::{Electorate as _, Eligibility as _, MAX_SEATS as _, Standing as _, seats as _};
    use ditto_protocol::committee::Eligibility::{Attests as _, BelowMinimum as _, Powerless as _, Unseated as _};
    use ditto_protocol::committee::Standing::{Attests as _, BelowMinimum as _, Powerless as _, Unseated as _};
    use ditto_protocol::consent::{Proposal as _, SigningDomain as _, UserOpConsent as _, UserOpRejection as _, VerdictBatch as _};
    use ditto_protocol::contracts::{ContractsConfig as _, TargetChain as _};
    use ditto_protocol::edition::{Edition as _, Rules as _};
    use ditto_protocol::edition::Edition::{Five as _, Four as _, One as _, Six as _, Three as _, Two as _};
    use ditto_protocol::election::{candidates as _, performers as _};
    use ditto_protocol::evidence::{MAX_OBSERVATIONS as _, Observation as _, Observed as _, PER_TRIGGER as _, hash_evidence as _, log_digest as _};
    use ditto_protocol::evidence::Observed::{Answer as _, Log as _};
    use ditto_protocol::network::{Adopted as _, ChainChange as _, Change as _, Changes as _, Edition as _, Later as _, NetworkConfig as _, PinTimes as _};
    use ditto_protocol::network::Edition::{Five as _, Four as _, One as _, Six as _, Three as _, Two as _};
    use ditto_protocol::occurrence::{Occurrence as _, Region as _, Share as _, WorkflowId as _};
    use ditto_protocol::occurrence::Region::{Discards as _, Parts as _, Whole as _};
    use ditto_protocol::occurrence::Share::{Discarded as _, Idle as _, Part as _, Whole as _};
    use ditto_protocol::operators::{Member as _, OperatorSet as _, Settling as _, signer_bitmap as _};
    use ditto_protocol::paymaster::{MAX_PAYMASTER_AND_DATA as _, MAX_PAYMASTER_DATA as _, Payer as _, Paymaster as _, validatePaymasterUserOpCall as _, validatePaymasterUserOpReturn as _};
    use ditto_protocol::paymaster::Payer::{Account as _, Paymaster as _};
    use ditto_protocol::proposal::{BatchId as _, MAX_BATCHES as _, MAX_CALL_DATA as _, MAX_PINS as _, MAX_TASKS as _, Malformed as _, Pin as _, ProposedBatch as _, checked_pins as _, hash_batch as _, hash_batches as _, hash_pins as _, hash_tasks as _, recover as _};
    use ditto_protocol::proposal::Malformed::{BatchHash as _, Duplicate as _, PinsHash as _, Signature as _, TargetChain as _, TaskCount as _, TasksHash as _};
    use ditto_protocol::quorum::{QuorumRule as _, TaskRule as _};
    use ditto_protocol::task::{ConsentTerms as _, MAX_INPUTS as _, MAX_INPUT_BYTES as _, Occurrence as _, ProofOfTask as _, Region as _, Share as _, Task as _, TaskHashes as _, WorkflowId as _};
    use ditto_protocol::task::Region::{Discards as _, Parts as _, Whole as _};
    use ditto_protocol::task::Share::{Discarded as _, Idle as _, Part as _, Whole as _};
    use ditto_protocol::terms::{DataPrice as _, Terms as _, getL1FeeUpperBoundCall as _, getL1FeeUpperBoundReturn as _, getPricesInWeiCall as _, getPricesInWeiReturn as _};
    use ditto_protocol::terms::DataPrice::{Arbitrum as _, OpStack as _};
    use ditto_protocol::userop::{ConsentTerms as _, PackedUserOperation as _, UserOperation as _, handleOpsCall as _, handleOpsReturn as _, kernel_key as _, lane_key as _, lane_keys as _, lane_of as _, nonce_key as _, nonce_keys as _, nonce_slot as _};
    use ditto_protocol::verdict::{Reason as _, Verdict as _, VerdictVector as _};
    use ditto_protocol::verdict::Reason::{NotDue as _, NothingToDo as _, OtherEvidence as _, OtherOperation as _, OtherProof as _, Policy as _, Reverts as _, Session as _, Spent as _, Threw as _};
    use ditto_protocol::verdict::Verdict::{Abstain as _, Approve as _, Reject as _};
    use ditto_protocol::wire::{MAX_SPLIT_BYTES as _, MAX_VOTE_BYTES as _, OFFER_BYTES as _, Offer as _, Split as _, VERSION as _, Vote as _, WireError as _, decode_batch as _, encode_batch as _, unversioned as _, versioned as _};
    use ditto_protocol::wire::WireError::{Empty as _, Malformed as _, Range as _, Version as _};
    use ditto_runtime::{backoff as _, eviction as _, health as _, owner as _, panics as _, ports as _, stage as _, store as _, threads as _};
    use ditto_runtime::backoff::{Exponential as _};
    use ditto_runtime::eviction::{keep_most as _};
    use ditto_runtime::health::{Check as _, CheckStatus as _, Readiness as _, Report as _, STARTING as _, describe as _};
    use ditto_runtime::owner::{chown as _, create as _, create_dir_all as _, open_or_create as _, remedy as _};
    use ditto_runtime::panics::{are_caught as _, quietly as _};
    use ditto_runtime::ports::{free_port as _};
    use ditto_runtime::stage::{Actor as _, DONE as _, Deadline as _, Depths as _, Drained as _, Handler as _, Inbox as _, LeftBehind as _, Outbox as _, Outcome as _, Overflow as _, PANICKED as _, Pipeline as _, PoolError as _, Refused as _, StageConfig as _, StageStatus as _, Work as _, describe as _, meter as _};
    use ditto_runtime::stage::Overflow::{Drop as _, Wait as _};
    use ditto_runtime::stage::Refused::{Closed as _, Expired as _, Full as _};
    use ditto_runtime::stage::meter::{BUSY as _, DROPS as _, DropReason as _, ITEMS as _, ITEMS_IN as _, PANICS as _, QUEUE_CAPACITY as _, QUEUE_DEPTH as _, SERVICE as _, WAIT as _, WORKERS as _, describe as _};
    use ditto_runtime::stage::meter::DropReason::{Abandoned as _, Closed as _, Deadline as _, Full as _};
    use ditto_runtime::store::{Distrust as _, Marks as _, ReadTransaction as _, ReadableDatabase as _, ReadableTable as _, ReadableTableMetadata as _, Store as _, StoreError as _, StoreIdentity as _, TableDefinition as _, WriteTransaction as _, Writer as _, WriterConfig as _, describe as _, redb as _};
    use ditto_runtime::store::Distrust::{Absent as _, Foreign as _, Lost as _, MarksDamaged as _, MarksLost as _, MarksRolledBack as _, RolledBack as _, Unwitnessed as _};
    use ditto_runtime::store::StoreError::{Closed as _, Commit as _, Damaged as _, Distrusted as _, Exists as _, Failed as _, File as _, Foreign as _, InUse as _, Newer as _, NotOurs as _, Older as _, Panicked as _};
    use ditto_runtime::threads::{do_without as _};
    use ditto_sandbox::{BLOCK_FIELDS as _, Busy as _, Call as _, Edition as _, Event as _, HostAllocator as _, Input as _, Job as _, LOG_ALTERNATIVES as _, LOG_FIELDS as _, LOG_RANGE_BLOCKS as _, Limits as _, MAX_EVENTS as _, MAX_EVENT_BYTES as _, Observed as _, Outcome as _, Protection as _, Protections as _, Read as _, ReadAnswer as _, ReadError as _, ReadReply as _, ReadRequest as _, Reads as _, Report as _, STATE_BLOCKS as _, Sandbox as _, SandboxConfig as _, SandboxError as _, StricterLimits as _, compile_module as _, compile_module_of as _, describe_metrics as _, engine_id as _, engine_id_of as _, engine_id_with as _, enter_if_zygote as _, first_events as _, fuzz_api as _, next_run as _, protections as _};
    use ditto_sandbox::Edition::{One as _, Three as _, Two as _};
    use ditto_sandbox::Observed::{ReadsOnly as _, Slot as _};
    use ditto_sandbox::Outcome::{BadOutput as _, Calls as _, CodeTooLarge as _, Crashed as _, ForbiddenImport as _, NothingToDo as _, OutOfMemory as _, OutputTooLarge as _, ReadFailed as _, Threw as _, TimedOut as _, TooManyReads as _, UnsupportedChain as _};
    use ditto_sandbox::Read::{Balance as _, Block as _, BlockNumber as _, Call as _, CallFrom as _, Code as _, Logs as _, Past as _, StorageAt as _};
    use ditto_sandbox::ReadAnswer::{Failed as _, Ok as _, Reverted as _};
    use ditto_sandbox::ReadError::{Method as _, Params as _};
    use ditto_sandbox::SandboxError::{Config as _, Worker as _, Zygote as _};
    use ditto_sandbox::fuzz_api::{FromChild as _, HostRun as _, fd_passing as _, frame_bound as _, frames as _, from_child as _, sdk as _, too_deep as _, write_again as _, write_end as _, write_frame as _, write_javascript as _, write_log as _, write_read as _, write_reads_only as _};
    use ditto_sandbox::fuzz_api::FromChild::{Again as _, End as _, JavaScript as _, Log as _, Read as _, ReadsOnly as _};
    use ditto_sandbox::fuzz_api::fd_passing::{receive as _, send as _};
    use ditto_sandbox_api::{BLOCK_FIELDS as _, Call as _, Edition as _, Event as _, LOG_ALTERNATIVES as _, LOG_RANGE_BLOCKS as _, Read as _, ReadAnswer as _, ReadReply as _, ReadRequest as _, Reads as _, STATE_BLOCKS as _, edition as _, event as _, job as _, limits as _, outcome as _, read as _};
    use ditto_sandbox_api::Edition::{One as _, Three as _, Two as _};
    use ditto_sandbox_api::Read::{Balance as _, Block as _, BlockNumber as _, Call as _, CallFrom as _, Code as _, Logs as _, Past as _, StorageAt as _};
    use ditto_sandbox_api::ReadAnswer::{Failed as _, Ok as _, Reverted as _};
    use ditto_sandbox_api::edition::{Edition as _};
    use ditto_sandbox_api::edition::Edition::{One as _, Three as _, Two as _};
    use ditto_sandbox_api::event::{Event as _, MAX_EVENTS as _, MAX_EVENT_BYTES as _, first_events as _, for_script as _, next_run as _, read as _, write as _};
    use ditto_sandbox_api::job::{Input as _, Job as _, ReadAnswer as _, ReadReply as _, ReadRequest as _, Reads as _};
    use ditto_sandbox_api::job::ReadAnswer::{Failed as _, Ok as _, Reverted as _};
    use ditto_sandbox_api::limits::{Limits as _};
    use ditto_sandbox_api::outcome::{Call as _, Outcome as _, Report as _};
    use ditto_sandbox_api::outcome::Outcome::{BadOutput as _, Calls as _, CodeTooLarge as _, Crashed as _, ForbiddenImport as _, NothingToDo as _, OutOfMemory as _, OutputTooLarge as _, ReadFailed as _, Threw as _, TimedOut as _, TooManyReads as _, UnsupportedChain as _};
    use ditto_sandbox_api::read::{BLOCK_FIELDS as _, LOG_ALTERNATIVES as _, LOG_FIELDS as _, LOG_RANGE_BLOCKS as _, Read as _, ReadError as _, STATE_BLOCKS as _};
    use ditto_sandbox_api::read::Read::{Balance as _, Block as _, BlockNumber as _, Call as _, CallFrom as _, Code as _, Logs as _, Past as _, StorageAt as _};
    use ditto_sandbox_api::read::ReadError::{Method as _, Params as _};
    use ditto_settlement::{aggregate as _, ask as _, bans as _, batch as _, block_space as _, claims as _, collect as _, config as _, confirm as _, evidence as _, fee_check as _, governance as _, ledger as _, pipeline as _, refusals as _, report as _, service as _, signer_check as _, signer_selection as _, submit as _, task_state as _, tx as _, verify as _, vote_metrics as _, votes as _};
    use ditto_settlement::aggregate::{Aggregate as _};
    use ditto_settlement::ask::{Ask as _, signed as _};
    use ditto_settlement::bans::{Bans as _};
    use ditto_settlement::batch::{AccountNonce as _, Batch as _, Certified as _, PartId as _};
    use ditto_settlement::block_space::{BlockSpace as _, BlockUsage as _};
    use ditto_settlement::claims::{Claims as _};
    use ditto_settlement::collect::{AdmissionError as _, Collect as _, NoRoom as _, ProposalRejection as _, Screening as _, Unfit as _, contradict as _, listen as _};
    use ditto_settlement::collect::AdmissionError::{Equivocation as _, Full as _, Known as _};
    use ditto_settlement::collect::NoRoom::{Equivocation as _, Full as _, Known as _};
    use ditto_settlement::collect::ProposalRejection::{Early as _, Late as _, Limits as _, Malformed as _, NotElected as _, OtherNetwork as _, UnknownSet as _};
    use ditto_settlement::collect::Unfit::{Early as _, Late as _, Limits as _, Malformed as _, NotElected as _, OtherNetwork as _, UnknownSet as _};
    use ditto_settlement::config::{CollectionConfig as _, EvidenceConfig as _, LedgerConfig as _, StagesConfig as _, StandbyConfig as _, SubmissionConfig as _, Tuning as _, VerificationConfig as _};
    use ditto_settlement::confirm::{Confirm as _, Watched as _};
    use ditto_settlement::evidence::{Consent as _, Evidence as _, Fault as _, Header as _, Kept as _, Listed as _, Rejection as _, SignedProposal as _, SignedVote as _, Store as _, StoreError as _, StoreOutcome as _, Unproven as _, describe as _, directory as _, list as _, read as _};
    use ditto_settlement::evidence::Fault::{Proposals as _, Votes as _};
    use ditto_settlement::evidence::Kept::{Failed as _, Full as _, Known as _, New as _};
    use ditto_settlement::evidence::StoreOutcome::{Failed as _, Full as _, Known as _, New as _};
    use ditto_settlement::evidence::Unproven::{Malformed as _, NoConflict as _, Signature as _};
    use ditto_settlement::fee_check::{examine as _, examine_room as _};
    use ditto_settlement::governance::{Following as _, Governance as _, follow as _};
    use ditto_settlement::ledger::{BatchRecord as _, CertificateRecord as _, Ledger as _, LedgerError as _, Recorded as _, TaskRecord as _, TaskState as _, TaskTransition as _, Unfinished as _, identity as _, list as _, path as _};
    use ditto_settlement::ledger::LedgerError::{Damaged as _, Record as _, Store as _};
    use ditto_settlement::ledger::Recorded::{Anew as _, First as _, Repeated as _};
    use ditto_settlement::ledger::TaskState::{Certified as _, Executed as _, Expired as _, FailedOnChain as _, Proposed as _, Rejected as _, Submitted as _, Superseded as _};
    use ditto_settlement::pipeline::{Deps as _, start as _};
    use ditto_settlement::refusals::{in_words as _, of_module as _};
    use ditto_settlement::report::{Last as _, Report as _, describe_all as _, log_slots as _};
    use ditto_settlement::service::{Checks as _, Deps as _, Service as _, ServiceError as _};
    use ditto_settlement::service::ServiceError::{Evidence as _, Ledger as _, Pool as _, Relay as _};
    use ditto_settlement::signer_check::{examine as _};
    use ditto_settlement::signer_selection::{cheapest as _};
    use ditto_settlement::submit::{AtHead as _, Backlog as _, ContractDeadline as _, Hindrance as _, InFlight as _, NoTurn as _, Order as _, RightOfWay as _, Submit as _, SubmitError as _, Watch as _, call as _, gas as _};
    use ditto_settlement::submit::Hindrance::{Behind as _, ChainFull as _, Done as _, FeeLimit as _, Fees as _, Funds as _, Key as _, Ledger as _, NoQuorum as _, NoTurn as _, Node as _, Nonce as _, NotYet as _, SettlesNothing as _, Small as _, Superseded as _, TooDear as _, TooLate as _, WouldRevert as _};
    use ditto_settlement::submit::NoTurn::{KeyInUse as _, NoMember as _};
    use ditto_settlement::submit::Order::{Fill as _, Replace as _, Submit as _};
    use ditto_settlement::submit::RightOfWay::{Member as _, Named as _, Standby as _};
    use ditto_settlement::submit::SubmitError::{Behind as _, ChainFull as _, Done as _, FeeLimit as _, Fees as _, Funds as _, Key as _, Ledger as _, NoQuorum as _, NoTurn as _, Node as _, Nonce as _, NotYet as _, SettlesNothing as _, Small as _, Superseded as _, TooDear as _, TooLate as _, WouldRevert as _};
    use ditto_settlement::submit::Watch::{Flight as _, Unsent as _};
    use ditto_settlement::submit::call::{GAS_CAP as _, NONCE_TAKEN as _, OUT_OF_TIME as _, gas_limit as _, handover_reason as _, intrinsic_gas as _, is_done as _, is_of_the_certificate as _, lost_power as _, missing_gas as _, reason as _, required_gas as _, submit as _};
    use ditto_settlement::submit::gas::{GAS_CAP as _, intrinsic as _, limit as _, measured_limit as _};
    use ditto_settlement::task_state::{TaskState as _};
    use ditto_settlement::task_state::TaskState::{Certified as _, Executed as _, Expired as _, FailedOnChain as _, Proposed as _, Rejected as _, Submitted as _, Superseded as _};
    use ditto_settlement::tx::{Account as _, Broadcast as _, Costs as _, Fees as _, Log as _, NodeReply as _, NonceGuard as _, Payload as _, Receipt as _, RelayError as _, Seen as _, Signed as _, Stage as _, Submission as _, Turn as _, TxResult as _, costs as _};
    use ditto_settlement::tx::NodeReply::{No as _, NoFunds as _, NonceTaken as _, TooDear as _, Underpriced as _, Yes as _};
    use ditto_settlement::tx::RelayError::{Client as _, Url as _};
    use ditto_settlement::tx::Seen::{NoReceipt as _, NonceUsed as _, Receipt as _, Taken as _};
    use ditto_settlement::tx::Stage::{Expired as _, Failed as _, Final as _, Lost as _, Mined as _, Prepared as _, Sent as _};
    use ditto_settlement::tx::TxResult::{Cancelled as _, Done as _, Reverted as _};
    use ditto_settlement::tx::costs::{Costs as _, describe as _};
    use ditto_settlement::verify::{ContestedBatch as _, Job as _, ReadyGroup as _, Sender as _, SharedVotePool as _, Tally as _, UnverifiedVotes as _, Verified as _, Verify as _, VerifyOutput as _, bisect as _, gossiped_votes as _, timer as _};
    use ditto_settlement::verify::Job::{Contested as _, Contradiction as _, Gossiped as _, Group as _, Vote as _};
    use ditto_settlement::verify::VerifyOutput::{Certificate as _, SplitRequest as _};
    use ditto_settlement::verify::bisect::{Candidates as _, Found as _, Sorted as _, certificate as _, sift as _, sort as _};
    use ditto_settlement::verify::gossiped_votes::{Allowance as _, CHECKS as _, GossipedVotes as _, SWEEP_MS as _};
    use ditto_settlement::vote_metrics::{checked as _, count as _, count_many as _, count_split as _, describe as _, group as _};
    use ditto_settlement::votes::{Contradiction as _, RequestedParts as _, ScreenedVote as _, SignedStatement as _, SplitRequest as _, VoteOrigin as _, VoteRejection as _};
    use ditto_settlement::votes::VoteOrigin::{ByGossip as _, Directly as _};
    use ditto_settlement::votes::VoteRejection::{Abstains as _, Banned as _, BelowMinimum as _, Duplicate as _, Equivocation as _, Impostor as _, NoPoint as _, NotInCommittee as _, Parked as _, Stranger as _, Unasked as _, UnknownBatch as _, WrongLength as _, WrongSet as _};
    use ditto_stake::{Backing as _, Ballot as _, Certificate as _, Certified as _, ChainState as _, Domain as _, Elsewhere as _, L1Block as _, L1Signers as _, L1State as _, Message as _, ReadError as _, Registration as _, RemoteMessages as _, Rescue as _, Round as _, Seat as _, Stake as _, Vote as _, VoteError as _, bindings as _, convictions as _, finalized_at as _, follows as _, plan as _, proofs as _, rewards as _, stakers as _};
    use ditto_stake::Message::{Idle as _, Jail as _, OnL1 as _, Refuse as _, Replace as _, Rest as _, Rewards as _, Set as _, Sync as _, Unsigned as _};
    use ditto_stake::ReadError::{Earnings as _, NotFinal as _, Outvoted as _, Rpc as _, Set as _};
    use ditto_stake::VoteError::{Invalid as _, OtherSet as _, Stranger as _, Unknown as _};
    use ditto_stake::bindings::{challenges as _, governance as _, handler as _, messages as _, payments as _, powers as _, slasher as _, treasury as _};
    use ditto_stake::bindings::challenges::{ChallengeManager as _};
    use ditto_stake::bindings::challenges::ChallengeManager::{AlreadyConvicted as _, BYTECODE as _, BountyPaid as _, Certificate as _, CertifiedVote as _, ChallengeManagerCalls as _, ChallengeManagerErrors as _, ChallengeManagerEvents as _, ChallengeManagerInstance as _, Convicted as _, Conviction as _, ConvictionFinal as _, ConvictionNotFinal as _, ConvictionUnknown as _, DEPLOYED_BYTECODE as _, Fault as _, Funded as _, MemberUnknown as _, NoContradiction as _, NotPunished as _, NothingToPay as _, OwnableInvalidOwner as _, OwnableUnauthorizedAccount as _, OwnershipTransferStarted as _, OwnershipTransferred as _, PaymentRefused as _, PenaltyFixed as _, PenaltySet as _, PeriodsTooLong as _, ProofLogged as _, Proposal as _, QuorumNotReached as _, Refused as _, RenunciationNotOffered as _, SetNotInOffice as _, SignatureInvalid as _, SignedProposal as _, SignedVote as _, TaskDefinitionInactive as _, TooEarly as _, TooOld as _, UserOpConsent as _, UserOpRejection as _, WadOutOfBounds as _, Withdrawn as _, acceptOwnershipCall as _, acceptOwnershipReturn as _, attestationCenterCall as _, attestationCenterReturn as _, bountyCall as _, bountyReturn as _, challengeDissentCall as _, challengeDissentReturn as _, challengeProposalsCall as _, challengeProposalsReturn as _, challengeRejectedCall as _, challengeRejectedReturn as _, challengeVotesCall as _, challengeVotesReturn as _, challengeableForCall as _, challengeableForReturn as _, constructorCall as _, convictionCountCall as _, convictionCountReturn as _, convictionOfCall as _, convictionOfReturn as _, deploy as _, deploy_builder as _, freeCall as _, freeReturn as _, handlerCall as _, handlerReturn as _, lastConvictionOfCall as _, lastConvictionOfReturn as _, messageIdCall as _, messageIdReturn as _, new as _, ownerCall as _, ownerReturn as _, payBountyCall as _, payBountyReturn as _, penaltyOfCall as _, penaltyOfReturn as _, pendingOwnerCall as _, pendingOwnerReturn as _, refusableForCall as _, refusableForReturn as _, refuseCall as _, refuseReturn as _, renounceOwnershipCall as _, renounceOwnershipReturn as _, setPenaltyCall as _, setPenaltyReturn as _, transferOwnershipCall as _, transferOwnershipReturn as _, wadCall as _, wadReturn as _, withdrawCall as _, withdrawReturn as _};
    use ditto_stake::bindings::challenges::ChallengeManager::ChallengeManagerCalls::{acceptOwnership as _, attestationCenter as _, bounty as _, challengeDissent as _, challengeProposals as _, challengeRejected as _, challengeVotes as _, challengeableFor as _, convictionCount as _, convictionOf as _, free as _, handler as _, lastConvictionOf as _, messageId as _, owner as _, payBounty as _, penaltyOf as _, pendingOwner as _, refusableFor as _, refuse as _, renounceOwnership as _, setPenalty as _, transferOwnership as _, wad as _, withdraw as _};
    use ditto_stake::bindings::challenges::ChallengeManager::ChallengeManagerErrors::{AlreadyConvicted as _, ConvictionFinal as _, ConvictionNotFinal as _, ConvictionUnknown as _, MemberUnknown as _, NoContradiction as _, NotPunished as _, NothingToPay as _, OwnableInvalidOwner as _, OwnableUnauthorizedAccount as _, PaymentRefused as _, PenaltyFixed as _, PeriodsTooLong as _, QuorumNotReached as _, RenunciationNotOffered as _, SetNotInOffice as _, SignatureInvalid as _, TaskDefinitionInactive as _, TooEarly as _, TooOld as _, WadOutOfBounds as _};
    use ditto_stake::bindings::challenges::ChallengeManager::ChallengeManagerEvents::{BountyPaid as _, Convicted as _, Funded as _, OwnershipTransferStarted as _, OwnershipTransferred as _, PenaltySet as _, ProofLogged as _, Refused as _, Withdrawn as _};
    use ditto_stake::bindings::governance::{AvsGovernance as _};
    use ditto_stake::bindings::governance::AvsGovernance::{AlreadyMember as _, AlreadySlashed as _, AvsGovernanceCalls as _, AvsGovernanceErrors as _, AvsGovernanceEvents as _, AvsGovernanceInstance as _, BYTECODE as _, BarredUntil as _, BountyPaid as _, BountySet as _, CallAnnounced as _, CallNotDue as _, CallWithdrawn as _, DEPLOYED_BYTECODE as _, KeyMissing as _, NotAdmitted as _, NotMember as _, NothingToClear as _, OnlyAllocationManager as _, OnlyOperator as _, OnlySlasher as _, OperatorJoined as _, OperatorLeft as _, OwnableInvalidOwner as _, OwnableUnauthorizedAccount as _, OwnershipTransferStarted as _, OwnershipTransferred as _, PaymentRefused as _, RenunciationNotOffered as _, SignatureWithSaltAndExpiry as _, SlasherProposed as _, Stake as _, StakerPaymentsNamed as _, Standing as _, StandingChanged as _, StrategyInUse as _, StrategyRemoved as _, StrategyUnknown as _, Terms as _, TermsChanged as _, TermsInvalid as _, TooLittleStake as _, TooManyDecimals as _, TooManyStrategies as _, Weight as _, WeightChanged as _, acceptOwnershipCall as _, acceptOwnershipReturn as _, allocationManagerCall as _, allocationManagerReturn as _, announcedFromCall as _, announcedFromReturn as _, avsDirectoryCall as _, avsDirectoryReturn as _, barredCall as _, barredReturn as _, bountyCall as _, bountyReturn as _, clearSlashedCall as _, clearSlashedReturn as _, constructorCall as _, delegationManagerCall as _, delegationManagerReturn as _, deploy as _, deploy_builder as _, deregisterOperatorCall as _, deregisterOperatorFromAVSCall as _, deregisterOperatorFromAVSReturn as _, deregisterOperatorReturn as _, getOperatorRestakedStrategiesCall as _, getOperatorRestakedStrategiesReturn as _, getRestakeableStrategiesCall as _, getRestakeableStrategiesReturn as _, keyHashOfCall as _, keyHashOfReturn as _, lastSlashingCall as _, lastSlashingReturn as _, new as _, nextSlasherCall as _, nextSlasherReturn as _, noticeEndsCall as _, noticeEndsReturn as _, oblsCall as _, oblsReturn as _, operatorsCall as _, operatorsReturn as _, ownerCall as _, ownerReturn as _, penalizeCall as _, penalizeReturn as _, pendingOwnerCall as _, pendingOwnerReturn as _, powerOfSharesCall as _, powerOfSharesReturn as _, proposeSlasherCall as _, proposeSlasherReturn as _, provenUntilCall as _, provenUntilReturn as _, registerOperatorCall as _, registerOperatorReturn as _, registerOperatorToAVSCall as _, registerOperatorToAVSReturn as _, removeCall as _, removeReturn as _, removeStrategyCall as _, removeStrategyReturn as _, renounceOwnershipCall as _, renounceOwnershipReturn as _, setBountyCall as _, setBountyReturn as _, setMetadataCall as _, setMetadataReturn as _, setStakerPaymentsCall as _, setStakerPaymentsReturn as _, setStandingCall as _, setStandingReturn as _, setTermsCall as _, setTermsReturn as _, setWeightCall as _, setWeightReturn as _, slashCall as _, slashProvenCall as _, slashProvenReturn as _, slashReturn as _, slasherCall as _, slasherReturn as _, stakerPaymentsCall as _, stakerPaymentsReturn as _, stakesOfCall as _, stakesOfReturn as _, standingOfCall as _, standingOfReturn as _, supportsAVSCall as _, supportsAVSReturn as _, termsCall as _, termsReturn as _, transferOwnershipCall as _, transferOwnershipReturn as _, weightsCall as _, weightsReturn as _, withdrawCall as _, withdrawCallCall as _, withdrawCallReturn as _, withdrawReturn as _};
    use ditto_stake::bindings::governance::AvsGovernance::AvsGovernanceCalls::{acceptOwnership as _, allocationManager as _, announcedFrom as _, avsDirectory as _, barred as _, bounty as _, clearSlashed as _, delegationManager as _, deregisterOperator as _, deregisterOperatorFromAVS as _, getOperatorRestakedStrategies as _, getRestakeableStrategies as _, keyHashOf as _, lastSlashing as _, nextSlasher as _, noticeEnds as _, obls as _, operators as _, owner as _, penalize as _, pendingOwner as _, powerOfShares as _, proposeSlasher as _, provenUntil as _, registerOperator as _, registerOperatorToAVS as _, remove as _, removeStrategy as _, renounceOwnership as _, setBounty as _, setMetadata as _, setStakerPayments as _, setStanding as _, setTerms as _, setWeight as _, slash as _, slashProven as _, slasher as _, stakerPayments as _, stakesOf as _, standingOf as _, supportsAVS as _, terms as _, transferOwnership as _, weights as _, withdraw as _, withdrawCall as _};
    use ditto_stake::bindings::governance::AvsGovernance::AvsGovernanceErrors::{AlreadyMember as _, AlreadySlashed as _, BarredUntil as _, CallNotDue as _, KeyMissing as _, NotAdmitted as _, NotMember as _, NothingToClear as _, OnlyAllocationManager as _, OnlyOperator as _, OnlySlasher as _, OwnableInvalidOwner as _, OwnableUnauthorizedAccount as _, PaymentRefused as _, RenunciationNotOffered as _, StrategyInUse as _, StrategyUnknown as _, TermsInvalid as _, TooLittleStake as _, TooManyDecimals as _, TooManyStrategies as _};
    use ditto_stake::bindings::governance::AvsGovernance::AvsGovernanceEvents::{BountyPaid as _, BountySet as _, CallAnnounced as _, CallWithdrawn as _, OperatorJoined as _, OperatorLeft as _, OwnershipTransferStarted as _, OwnershipTransferred as _, SlasherProposed as _, StakerPaymentsNamed as _, StandingChanged as _, StrategyRemoved as _, TermsChanged as _, WeightChanged as _};
    use ditto_stake::bindings::handler::{InternalTaskHandler as _};
    use ditto_stake::bindings::handler::InternalTaskHandler::{AlreadyIdle as _, AlreadyReplaced as _, BYTECODE as _, BlockNotNewer as _, Certificate as _, ChallengesNamed as _, DEPLOYED_BYTECODE as _, EIP712DomainChanged as _, Earned as _, ExecutorIdle as _, Expired as _, IdleExecutor as _, InternalTaskHandlerCalls as _, InternalTaskHandlerErrors as _, InternalTaskHandlerEvents as _, InternalTaskHandlerInstance as _, InvalidShortString as _, JailList as _, JailListCertified as _, NextSet as _, NoSetInForce as _, NotAscending as _, NotConvicted as _, OnlyChallenges as _, OnlyGovernance as _, OnlyRescuer as _, OnlySetVoidsRescue as _, PerformerRest as _, PowerZero as _, QuorumNotReached as _, RescueApplied as _, RescueLapsed as _, RescueProposed as _, RescueRefusal as _, RescueRefused as _, RescueTooEarly as _, RescueUnknown as _, RescuerNamed as _, RestCertified as _, RestOutOfBounds as _, Resting as _, RestsAlready as _, RewardsNamed as _, RewardsRoot as _, SetCertified as _, SetNotNext as _, SetsOutliveStake as _, StringTooLong as _, acquitCall as _, acquitReturn as _, applyRescueCall as _, applyRescueReturn as _, certifyIdleCall as _, certifyIdleReturn as _, certifyRestCall as _, certifyRestReturn as _, certifyRewardsCall as _, certifyRewardsReturn as _, challengesCall as _, challengesReturn as _, commitSetCall as _, commitSetReturn as _, constructorCall as _, convictCall as _, convictReturn as _, convictedUntilCall as _, convictedUntilReturn as _, deploy as _, deploy_builder as _, eip712DomainCall as _, eip712DomainReturn as _, idleDigestCall as _, idleDigestReturn as _, isConvictedCall as _, isConvictedReturn as _, jailListDigestCall as _, jailListDigestReturn as _, jailedCall as _, jailedReturn as _, lastBlocksCall as _, lastBlocksReturn as _, longestRestCall as _, longestRestReturn as _, maxSetLifetimeCall as _, maxSetLifetimeReturn as _, new as _, nextChallengesCall as _, nextChallengesReturn as _, nextSetDigestCall as _, nextSetDigestReturn as _, oblsCall as _, oblsReturn as _, pendingRescueCall as _, pendingRescueReturn as _, proposeRescueCall as _, proposeRescueReturn as _, refusalDigestCall as _, refusalDigestReturn as _, refuseRescueCall as _, refuseRescueReturn as _, releaseCall as _, releaseReturn as _, releasedAtCall as _, releasedAtReturn as _, replaceSetCall as _, replaceSetReturn as _, rescueDelayCall as _, rescueDelayReturn as _, rescuerCall as _, rescuerReturn as _, restDigestCall as _, restDigestReturn as _, restingCall as _, restingReturn as _, rewardsCall as _, rewardsReturn as _, rewardsRootDigestCall as _, rewardsRootDigestReturn as _, setChallengesCall as _, setChallengesReturn as _, setInForceCall as _, setInForceReturn as _, setJailedCall as _, setJailedReturn as _, setRescuerCall as _, setRescuerReturn as _, setRewardsCall as _, setRewardsReturn as _, wasIdleCall as _, wasIdleReturn as _};
    use ditto_stake::bindings::handler::InternalTaskHandler::InternalTaskHandlerCalls::{acquit as _, applyRescue as _, certifyIdle as _, certifyRest as _, certifyRewards as _, challenges as _, commitSet as _, convict as _, convictedUntil as _, eip712Domain as _, idleDigest as _, isConvicted as _, jailListDigest as _, jailed as _, lastBlocks as _, longestRest as _, maxSetLifetime as _, nextChallenges as _, nextSetDigest as _, obls as _, pendingRescue as _, proposeRescue as _, refusalDigest as _, refuseRescue as _, release as _, releasedAt as _, replaceSet as _, rescueDelay as _, rescuer as _, restDigest as _, resting as _, rewards as _, rewardsRootDigest as _, setChallenges as _, setInForce as _, setJailed as _, setRescuer as _, setRewards as _, wasIdle as _};
    use ditto_stake::bindings::handler::InternalTaskHandler::InternalTaskHandlerErrors::{AlreadyIdle as _, AlreadyReplaced as _, BlockNotNewer as _, Expired as _, InvalidShortString as _, NoSetInForce as _, NotAscending as _, NotConvicted as _, OnlyChallenges as _, OnlyGovernance as _, OnlyRescuer as _, OnlySetVoidsRescue as _, PowerZero as _, QuorumNotReached as _, RescueLapsed as _, RescueTooEarly as _, RescueUnknown as _, RestOutOfBounds as _, RestsAlready as _, SetNotNext as _, SetsOutliveStake as _, StringTooLong as _};
    use ditto_stake::bindings::handler::InternalTaskHandler::InternalTaskHandlerEvents::{ChallengesNamed as _, EIP712DomainChanged as _, ExecutorIdle as _, JailListCertified as _, RescueApplied as _, RescueProposed as _, RescueRefused as _, RescuerNamed as _, RestCertified as _, RewardsNamed as _, SetCertified as _};
    use ditto_stake::bindings::messages::{MessageHandler as _};
    use ditto_stake::bindings::messages::MessageHandler::{AddressEmptyCode as _, AlreadyDelivered as _, BYTECODE as _, Certificate as _, DEPLOYED_BYTECODE as _, Delivered as _, EIP712DomainChanged as _, FailedCall as _, InsufficientBalance as _, InvalidShortString as _, Message as _, MessageHandlerCalls as _, MessageHandlerErrors as _, MessageHandlerEvents as _, MessageHandlerInstance as _, QuorumNotReached as _, SetNotAccepted as _, SetsSettleTooFast as _, StringTooLong as _, constructorCall as _, deliverCall as _, deliverReturn as _, deploy as _, deploy_builder as _, eip712DomainCall as _, eip712DomainReturn as _, isDeliveredCall as _, isDeliveredReturn as _, messageDigestCall as _, messageDigestReturn as _, new as _, noticeCall as _, noticeReturn as _, oblsCall as _, oblsReturn as _};
    use ditto_stake::bindings::messages::MessageHandler::MessageHandlerCalls::{deliver as _, eip712Domain as _, isDelivered as _, messageDigest as _, notice as _, obls as _};
    use ditto_stake::bindings::messages::MessageHandler::MessageHandlerErrors::{AddressEmptyCode as _, AlreadyDelivered as _, FailedCall as _, InsufficientBalance as _, InvalidShortString as _, QuorumNotReached as _, SetNotAccepted as _, SetsSettleTooFast as _, StringTooLong as _};
    use ditto_stake::bindings::messages::MessageHandler::MessageHandlerEvents::{Delivered as _, EIP712DomainChanged as _};
    use ditto_stake::bindings::payments::{StakerPayments as _};
    use ditto_stake::bindings::payments::StakerPayments::{BYTECODE as _, DEPLOYED_BYTECODE as _, NotDue as _, NotNamed as _, OnlyGovernance as _, OnlySlasher as _, RateSet as _, SafeERC20FailedOperation as _, StakerPaymentsCalls as _, StakerPaymentsErrors as _, StakerPaymentsEvents as _, StakerPaymentsInstance as _, StakersPaid as _, Work as _, avsGovernanceCall as _, avsGovernanceReturn as _, constructorCall as _, coordinatorCall as _, coordinatorReturn as _, costOfCall as _, costOfReturn as _, deploy as _, deploy_builder as _, dueFromCall as _, dueFromReturn as _, fundsForCall as _, fundsForReturn as _, new as _, payCall as _, payReturn as _, payerCall as _, payerReturn as _, perEtherCall as _, perEtherReturn as _, setRateCall as _, setRateReturn as _, tokenCall as _, tokenReturn as _};
    use ditto_stake::bindings::payments::StakerPayments::StakerPaymentsCalls::{avsGovernance as _, coordinator as _, costOf as _, dueFrom as _, fundsFor as _, pay as _, payer as _, perEther as _, setRate as _, token as _};
    use ditto_stake::bindings::payments::StakerPayments::StakerPaymentsErrors::{NotDue as _, NotNamed as _, OnlyGovernance as _, OnlySlasher as _, SafeERC20FailedOperation as _};
    use ditto_stake::bindings::payments::StakerPayments::StakerPaymentsEvents::{RateSet as _, StakersPaid as _};
    use ditto_stake::bindings::powers::{StakePowers as _};
    use ditto_stake::bindings::powers::StakePowers::{BYTECODE as _, DEPLOYED_BYTECODE as _, StakePowersCalls as _, StakePowersInstance as _, avsGovernanceCall as _, avsGovernanceReturn as _, constructorCall as _, deploy as _, deploy_builder as _, isStaleCall as _, isStaleReturn as _, maxSetLifetimeCall as _, maxSetLifetimeReturn as _, new as _, oblsCall as _, oblsReturn as _, syncCall as _, syncReturn as _};
    use ditto_stake::bindings::powers::StakePowers::StakePowersCalls::{avsGovernance as _, isStale as _, maxSetLifetime as _, obls as _, sync as _};
    use ditto_stake::bindings::slasher::{Slasher as _};
    use ditto_stake::bindings::slasher::Slasher::{AddressEmptyCode as _, AlreadyDelivered as _, AlreadySlashed as _, BYTECODE as _, Certificate as _, DEPLOYED_BYTECODE as _, Delivered as _, DoubleSigningProven as _, EIP712DomainChanged as _, FailedCall as _, Fault as _, InsufficientBalance as _, InvalidShortString as _, Message as _, MessageRefused as _, NoContradiction as _, OnlyGovernance as _, OnlyVotesAreSlashed as _, OperatorUnknown as _, PrecompileFailed as _, Proposal as _, QuorumNotReached as _, SetNotAccepted as _, SetsSettleTooFast as _, SignatureInvalid as _, SignedProposal as _, SignedVote as _, SlasherCalls as _, SlasherErrors as _, SlasherEvents as _, StakeGone as _, StringTooLong as _, StringsInsufficientHexLength as _, Target as _, TargetAdded as _, TargetUnknown as _, TermsInvalid as _, TooEarly as _, TooOld as _, UserOpConsent as _, UserOpRejection as _, addTargetCall as _, addTargetReturn as _, avsGovernanceCall as _, avsGovernanceReturn as _, constructorCall as _, deliverCall as _, deliverReturn as _, eip712DomainCall as _, eip712DomainReturn as _, isDeliveredCall as _, isDeliveredReturn as _, lastSlashingCall as _, lastSlashingReturn as _, messageDigestCall as _, messageDigestReturn as _, noticeCall as _, noticeReturn as _, oblsCall as _, oblsReturn as _, penaltyCapCall as _, penaltyCapReturn as _, provenUntilCall as _, provenUntilReturn as _, slashProposalsCall as _, slashProposalsReturn as _, slashVotesCall as _, slashVotesReturn as _, targetFromCall as _, targetFromReturn as _, targetsCall as _, targetsReturn as _, wadCall as _, wadReturn as _};
    use ditto_stake::bindings::slasher::Slasher::SlasherCalls::{addTarget as _, avsGovernance as _, deliver as _, eip712Domain as _, isDelivered as _, lastSlashing as _, messageDigest as _, notice as _, obls as _, penaltyCap as _, provenUntil as _, slashProposals as _, slashVotes as _, targetFrom as _, targets as _, wad as _};
    use ditto_stake::bindings::slasher::Slasher::SlasherErrors::{AddressEmptyCode as _, AlreadyDelivered as _, AlreadySlashed as _, FailedCall as _, InsufficientBalance as _, InvalidShortString as _, MessageRefused as _, NoContradiction as _, OnlyGovernance as _, OnlyVotesAreSlashed as _, OperatorUnknown as _, PrecompileFailed as _, QuorumNotReached as _, SetNotAccepted as _, SetsSettleTooFast as _, SignatureInvalid as _, StakeGone as _, StringTooLong as _, StringsInsufficientHexLength as _, TargetUnknown as _, TermsInvalid as _, TooEarly as _, TooOld as _};
    use ditto_stake::bindings::slasher::Slasher::SlasherEvents::{Delivered as _, DoubleSigningProven as _, EIP712DomainChanged as _, TargetAdded as _};
    use ditto_stake::bindings::treasury::{Rewards as _};
    use ditto_stake::bindings::treasury::Rewards::{AboveCeiling as _, AccountsNotAscending as _, AttentionNeeded as _, AttentionRetired as _, BYTECODE as _, BlockNotNewer as _, Claimed as _, DEPLOYED_BYTECODE as _, Earned as _, EarningsFell as _, EpochCertified as _, EpochNotNewer as _, EpochNotOver as _, EpochZero as _, Exposed as _, Funded as _, Lapsed as _, NotFree as _, NotFunded as _, NotLapsed as _, NothingAnnounced as _, NothingToClaim as _, OnlyAccount as _, OnlyHandler as _, OwnableInvalidOwner as _, OwnableUnauthorizedAccount as _, OwnershipTransferStarted as _, OwnershipTransferred as _, PaymentRefused as _, Rates as _, RatesSet as _, RenunciationNotOffered as _, RewardsCalls as _, RewardsErrors as _, RewardsEvents as _, RewardsInstance as _, RootMismatch as _, RootUnknown as _, TotalFell as _, WithdrawalAnnounced as _, Withdrawn as _, acceptOwnershipCall as _, acceptOwnershipReturn as _, announceWithdrawalCall as _, announceWithdrawalReturn as _, attestationCenterCall as _, attestationCenterReturn as _, ceilingsCall as _, ceilingsReturn as _, certifiedAtCall as _, certifiedAtReturn as _, certifyCall as _, certifyReturn as _, claimCall as _, claimReturn as _, claimToCall as _, claimToReturn as _, claimableForCall as _, claimableForReturn as _, constructorCall as _, currentEpochCall as _, currentEpochReturn as _, deploy as _, deploy_builder as _, epochEndCall as _, epochEndReturn as _, epochSecondsCall as _, epochSecondsReturn as _, exposeCall as _, exposeReturn as _, freeCall as _, freeReturn as _, handlerCall as _, handlerReturn as _, lapseCall as _, lapseReturn as _, lastCertifiedCall as _, lastCertifiedReturn as _, maxGasRewardedCall as _, maxGasRewardedReturn as _, new as _, ownerCall as _, ownerReturn as _, pendingOwnerCall as _, pendingOwnerReturn as _, ratesOfCall as _, ratesOfReturn as _, renounceOwnershipCall as _, renounceOwnershipReturn as _, setRatesCall as _, setRatesReturn as _, settledOfCall as _, settledOfReturn as _, transferOwnershipCall as _, transferOwnershipReturn as _, withdrawCall as _, withdrawReturn as _};
    use ditto_stake::bindings::treasury::Rewards::RewardsCalls::{acceptOwnership as _, announceWithdrawal as _, attestationCenter as _, ceilings as _, certifiedAt as _, certify as _, claim as _, claimTo as _, claimableFor as _, currentEpoch as _, epochEnd as _, epochSeconds as _, expose as _, free as _, handler as _, lapse as _, lastCertified as _, maxGasRewarded as _, owner as _, pendingOwner as _, ratesOf as _, renounceOwnership as _, setRates as _, settledOf as _, transferOwnership as _, withdraw as _};
    use ditto_stake::bindings::treasury::Rewards::RewardsErrors::{AboveCeiling as _, AccountsNotAscending as _, AttentionNeeded as _, AttentionRetired as _, BlockNotNewer as _, EarningsFell as _, EpochNotNewer as _, EpochNotOver as _, EpochZero as _, NotFree as _, NotFunded as _, NotLapsed as _, NothingAnnounced as _, NothingToClaim as _, OnlyAccount as _, OnlyHandler as _, OwnableInvalidOwner as _, OwnableUnauthorizedAccount as _, PaymentRefused as _, RenunciationNotOffered as _, RootMismatch as _, RootUnknown as _, TotalFell as _};
    use ditto_stake::bindings::treasury::Rewards::RewardsEvents::{Claimed as _, EpochCertified as _, Exposed as _, Funded as _, Lapsed as _, OwnershipTransferStarted as _, OwnershipTransferred as _, RatesSet as _, WithdrawalAnnounced as _, Withdrawn as _};
    use ditto_stake::convictions::{Conviction as _, Court as _, L1Contracts as _, Progress as _, ProofStatus as _, Step as _, challenges as _, convictions as _, message_id as _, proof_status as _};
    use ditto_stake::convictions::Progress::{Final as _, Over as _, Refusable as _};
    use ditto_stake::convictions::ProofStatus::{Blocked as _, Slashes as _, Spent as _, Unsupported as _};
    use ditto_stake::convictions::Step::{Done as _, Send as _, Sign as _, Wait as _};
    use ditto_stake::proofs::{PROOF_LIFETIME as _, ProofReader as _, VerifiedFault as _, slasher_call as _};
    use ditto_stake::proofs::VerifiedFault::{Disagreement as _, DoubleSigning as _};
    use ditto_stake::rewards::{Books as _, Certifiable as _, CertificateLocation as _, Certified as _, Earned as _, Epoch as _, Epochs as _, Exposure as _, Place as _, Rates as _, RewardsReader as _, RewardsState as _, Standing as _, Submission as _, Sums as _, Tree as _, attention as _};
    use ditto_stake::rewards::attention::{RUN_BYTES as _, is_silent as _, secret as _, secret_of as _, shown as _};
    use ditto_stake::stakers::{Funds as _, StakerPay as _};
    use ditto_system::{print_error_line as _, print_line as _};
    use ditto_testing::{ManualClock as _, PATIENCE as _, PATIENCE_MS as _, SLOT as _, address as _, controller as _, domain as _, entry_point as _, middle_of as _, network as _, npm as _, operator_set as _, propose as _, pyth as _, released as _, secret as _, sign as _, signer as _, signer_key as _, task as _, web3signer as _};
    use ditto_testing::entry_point::{REWARD as _, RUN_GAS as _, RecurringCall as _, Terms as _, callsCall as _, callsReturn as _, cancelCall as _, cancelReturn as _, earlier_entry_point as _, entry_point as _, initialize as _, initializeCall as _, initializeReturn as _, obls_restaking as _, protocol_fees as _, schedule as _, scheduleCall as _, scheduleReturn as _, start as _, startParamsInitCall as _, startParamsInitReturn as _, vault as _};
    use ditto_testing::npm::{Error as _, account_abstraction as _, find as _, foundry as _};
    use ditto_testing::npm::Error::{Format as _, Missing as _, Read as _};
    use ditto_testing::pyth::{EMITTER as _, signers as _, update as _, update_by as _};
    use ditto_testing::released::{bytecode as _, earlier_entry_point as _};
    use ditto_testing::web3signer::{MockWeb3Signer as _};
    use ditto_tx::{Account as _, Broadcast as _, Call as _, FeeRule as _, Fees as _, InMemory as _, Log as _, NodeReply as _, NonceGuard as _, NonceUser as _, Payload as _, Poll as _, Receipt as _, RelayError as _, Response as _, Seen as _, SentAt as _, SignError as _, Signed as _, Signer as _, Stage as _, Status as _, Store as _, Submission as _, Tracker as _, TransmitError as _, Transmitter as _, TxResult as _, receipts as _, safe as _, sender as _, web3signer as _};
    use ditto_tx::NodeReply::{No as _, NoFunds as _, NonceTaken as _, TooDear as _, Underpriced as _, Yes as _};
    use ditto_tx::NonceUser::{Other as _, Own as _, Unknown as _};
    use ditto_tx::RelayError::{Client as _, Url as _};
    use ditto_tx::Seen::{NoReceipt as _, NonceUsed as _, Receipt as _, Taken as _};
    use ditto_tx::SignError::{Local as _, Remote as _};
    use ditto_tx::Signer::{Local as _, Remote as _};
    use ditto_tx::Stage::{Expired as _, Failed as _, Final as _, Lost as _, Mined as _, Prepared as _, Sent as _};
    use ditto_tx::Status::{AwaitingReceipt as _, Lost as _, Mined as _, NoReceipt as _, Pending as _};
    use ditto_tx::TransmitError::{Key as _, Store as _};
    use ditto_tx::TxResult::{Cancelled as _, Done as _, Reverted as _};
    use ditto_tx::safe::{Batch as _};
    use ditto_tx::sender::{Intent as _, Payer as _, REPLACEMENT_NOTE as _, Sender as _, Sent as _, TRANSACTION_GAS as _};
    use ditto_tx::web3signer::{Config as _, Error as _, Web3Signer as _};
    use ditto_tx::web3signer::Error::{Malformed as _, Setting as _, Status as _, Transport as _, UnknownKey as _, WrongSignature as _};
    use ditto_workflow::{curated as _, dry_run as _, feeds as _, governance as _, history as _, operation as _, policy as _, reads as _, registry as _, slot as _, state as _, watching as _};
    use ditto_workflow::curated::{Follow as _, Followed as _, InForce as _, at_pin as _, request as _, versions as _};
    use ditto_workflow::dry_run::{BENEFICIARY as _, DryRuns as _, Metered as _, Trial as _, decode_revert as _, with_margin as _};
    use ditto_workflow::dry_run::Trial::{Fails as _, Works as _};
    use ditto_workflow::feeds::{Content as _, DeclarationError as _, Feed as _, Held as _, Invalid as _, JOB_KEY as _, Missing as _, Source as _, Value as _, check as _, only as _, pyth as _, signed as _};
    use ditto_workflow::feeds::Content::{Price as _, Text as _};
    use ditto_workflow::feeds::DeclarationError::{Count as _, Every as _, Kind as _, Name as _, Overlap as _, Signer as _, Signers as _, Threshold as _, Undeclared as _};
    use ditto_workflow::feeds::Invalid::{Emitter as _, Malformed as _, OtherPrice as _, Period as _, Proof as _, Signature as _, Signer as _, SignerSet as _, Threshold as _, TooLarge as _};
    use ditto_workflow::feeds::Missing::{Conflict as _, None as _};
    use ditto_workflow::feeds::Source::{Pyth as _, Signer as _};
    use ditto_workflow::feeds::pyth::{DELAY_SECONDS as _, Price as _, Pyth as _};
    use ditto_workflow::feeds::signed::{FeedValue as _, MAX_PERIOD_SECONDS as _, MAX_TEXT_BYTES as _, check_size as _};
    use ditto_workflow::governance::{Pending as _, PendingSet as _};
    use ditto_workflow::history::{Event as _, Line as _, recent as _};
    use ditto_workflow::history::Event::{Certified as _, Due as _, Executed as _, Expired as _, Found as _, Judged as _, Proposed as _, Refused as _, Rejected as _, Reverted as _, Simulated as _};
    use ditto_workflow::history::recent::{Recent as _, Run as _};
    use ditto_workflow::operation::{Draft as _, Prices as _};
    use ditto_workflow::policy::{Breach as _, Policy as _, Rule as _, account as _, read as _, rule_of_paymaster as _};
    use ditto_workflow::policy::Breach::{Gas as _, NotAllowed as _, Paymaster as _, Privileged as _, Total as _, Unreadable as _, Value as _};
    use ditto_workflow::policy::account::{Execution as _, empty_batch as _, execute as _, executeCall as _, executeReturn as _};
    use ditto_workflow::reads::{ReadCache as _, Reader as _, ReadsConfig as _, SlotReads as _, fuzz_api as _, prefetch as _};
    use ditto_workflow::reads::fuzz_api::{canonical as _};
    use ditto_workflow::reads::prefetch::{follow as _, follow_pins as _};
    use ditto_workflow::registry::{Code as _, CodeError as _, DeclaredError as _, FirstEvents as _, Publication as _, PublishedTrigger as _, REVERTS as _, Registry as _, Trigger as _, TriggerError as _, Workflow as _, crossing as _, declared as _, declared_calls as _, due_slots as _, options as _, triggers as _};
    use ditto_workflow::registry::CodeError::{Hash as _, Late as _, Rpc as _};
    use ditto_workflow::registry::DeclaredError::{Count as _, Encoding as _};
    use ditto_workflow::registry::FirstEvents::{Missing as _, NotReached as _, Present as _};
    use ditto_workflow::registry::Trigger::{Calendar as _, Condition as _, Cron as _, Event as _, Interval as _, Limit as _};
    use ditto_workflow::registry::TriggerError::{Condition as _, Cron as _, Event as _, Interval as _, Kind as _, Limit as _, Limits as _};
    use ditto_workflow::registry::crossing::{Crossing as _, CrossingError as _, CrossingOption as _};
    use ditto_workflow::registry::crossing::CrossingError::{Events as _, NoCondition as _, OneOf as _, Unordered as _, WrongSide as _};
    use ditto_workflow::registry::declared::{DeclaredCall as _, DeclaredError as _, MAX_CALLS as _, declared_calls as _, encode as _};
    use ditto_workflow::registry::declared::DeclaredError::{Count as _, Encoding as _};
    use ditto_workflow::registry::due_slots::{Done as _, Pace as _};
    use ditto_workflow::registry::options::{KEY as _, MAX_LATE_HOURS as _, MAX_REPLACES as _, Options as _, OptionsError as _, Successes as _, Takeover as _, for_script as _};
    use ditto_workflow::registry::options::OptionsError::{Late as _, Paymaster as _, Replaces as _, Shape as _};
    use ditto_workflow::registry::triggers::{Calendar as _, Comparison as _, Condition as _, EventFilter as _, KIND_CONDITION as _, KIND_CRON as _, KIND_EVENT as _, KIND_INTERVAL as _, KIND_LIMIT as _, Limit as _, MAX_TRIGGERS as _, MAX_TRIGGER_BYTES as _, PublishedTrigger as _, Reading as _, Span as _, TIME_ZONE_DATA as _, Trigger as _, TriggerError as _, cron_names_a_day as _, crons_have_a_common_minute as _, time_zones as _};
    use ditto_workflow::registry::triggers::Comparison::{Equal as _, GreaterThan as _, GreaterThanOrEqual as _, LessThan as _, LessThanOrEqual as _, NotEqual as _, OneOf as _};
    use ditto_workflow::registry::triggers::Reading::{Dynamic as _, Signed as _, Unsigned as _};
    use ditto_workflow::registry::triggers::Trigger::{Calendar as _, Condition as _, Cron as _, Event as _, Interval as _, Limit as _};
    use ditto_workflow::registry::triggers::TriggerError::{Condition as _, Cron as _, Event as _, Interval as _, Kind as _, Limit as _, Limits as _};
    use ditto_workflow::slot::{Chains as _, begins as _, sdk as _, seed as _};
    use ditto_workflow::state::{DirectSave as _, MAX_STATE as _, Store as _};
    use ditto_workflow::watching::{LIGHT_GAS as _, MAX_READS as _, WATCH_SLOTS as _, are_few as _, call as _, query_of as _};
}

#[rustfmt::skip]
fn associated_items() {
    { use ditto_aggregator::aggregate::Claims as T; let _ = T::claim; let _ = T::release; }
    { use ditto_aggregator::bans::Bans as T; let _ = T::ban; let _ = T::holds; let _ = T::new; }
    { use ditto_aggregator::batch::AccountNonce as T; let _ = T::of; }
    { use ditto_aggregator::batch::Batch as T; let _ = T::digest; let _ = T::hashed; let _ = T::new; let _ = T::nonces; let _ = T::set_id; let _ = T::slot; let _ = T::span; let _ = T::valid_until; }
    { use ditto_aggregator::batch::Certified as T; let _ = T::approves; let _ = T::id; let _ = T::rejected; let _ = T::span; }
    { use ditto_aggregator::collect::Asked as T; let _ = T::add; let _ = T::holds; }
    // use ditto_aggregator::collect::Asked::{retain};
    { use ditto_aggregator::collect::ProposalRejection as T; let _ = T::acceptance; let _ = T::label; }
    { use ditto_aggregator::collect::Screening as T; let _ = T::contradictions; let _ = T::forget; let _ = T::knows; let _ = T::new; let _ = T::open; let _ = T::other_proposal; let _ = T::room_for; let _ = T::screen; }
    { use ditto_aggregator::collect::Unwanted as T; let _ = T::ALL; let _ = T::label; let _ = T::refusal; }
    { use ditto_aggregator::config::AggregatorConfig as T; let _ = T::adopt_announcement; let _ = T::announced_submitter; let _ = T::domain; let _ = T::find_state_dir; let _ = T::load; let _ = T::loaded; let _ = T::loaded_with; let _ = T::signer; let _ = T::submitter; let _ = T::target; let _ = T::tuning; }
    { use ditto_aggregator::config::SubmissionConfig as T; let _ = T::check; let _ = T::resolve; }
    { use ditto_aggregator::evidence::Consent as T; let _ = T::occurrence; }
    { use ditto_aggregator::evidence::Evidence as T; let _ = T::label; let _ = T::of_votes; let _ = T::verify; }
    // use ditto_aggregator::evidence::Evidence::{of_proposals};
    { use ditto_aggregator::evidence::Store as T; let _ = T::keep; let _ = T::open; }
    { use ditto_aggregator::governance::Governance as T; let _ = T::electorate; let _ = T::new; let _ = T::rule; let _ = T::set_rule; let _ = T::sets; }
    { use ditto_aggregator::ledger::CertificateRecord as T; let _ = T::decides; }
    { use ditto_aggregator::ledger::Ledger as T; let _ = T::batch; let _ = T::certify; let _ = T::end; let _ = T::failed; let _ = T::forget; let _ = T::lost_power; let _ = T::note; let _ = T::open; let _ = T::open_batches; let _ = T::overdue; let _ = T::part_of; let _ = T::propose; let _ = T::states; let _ = T::submit; let _ = T::tasks; let _ = T::twins; let _ = T::unfinished; let _ = T::written_off; }
    { use ditto_aggregator::ledger::TaskState as T; let _ = T::is_end; let _ = T::label; let _ = T::may_become; }
    { use ditto_aggregator::ledger::Unfinished as T; let _ = T::id; }
    { use ditto_aggregator::report::Last as T; let _ = T::balance; let _ = T::certificate; let _ = T::submission; }
    { use ditto_aggregator::report::Report as T; let _ = T::balance; let _ = T::certified; let _ = T::decided; let _ = T::ended; let _ = T::last; let _ = T::new; let _ = T::proposed; let _ = T::show; let _ = T::submitted; let _ = T::tell_funds; let _ = T::unpaid; }
    { use ditto_aggregator::service::Service as T; let _ = T::start; }
    { use ditto_aggregator::status::Vitals as T; let _ = T::answers; }
    // use ditto_aggregator::submit::AtHead::{get};
    { use ditto_aggregator::submit::ContractDeadline as T; let _ = T::seconds; }
    { use ditto_aggregator::submit::Hindrance as T; let _ = T::LABELS; let _ = T::is_done; let _ = T::is_of_the_chain; let _ = T::label; let _ = T::may_pass; let _ = T::reverts; }
    { use ditto_aggregator::submit::InFlight as T; let _ = T::batch; let _ = T::span; }
    { use ditto_aggregator::submit::RightOfWay as T; let _ = T::after_deadline; let _ = T::table; }
    { use ditto_aggregator::verify::Gathering as T; let _ = T::certified; let _ = T::due; let _ = T::reopen; let _ = T::tally; }
    { use ditto_aggregator::verify::Verify as T; let _ = T::process; }
    { use ditto_aggregator::verify::gossiped_votes::Allowance as T; let _ = T::at; let _ = T::is_spent; }
    { use ditto_aggregator::verify::gossiped_votes::GossipedVotes as T; let _ = T::add; let _ = T::is_empty; let _ = T::put_back; let _ = T::take; let _ = T::vectors; let _ = T::waited; }
    // use ditto_aggregator::verify::gossiped_votes::GossipedVotes::{retain};
    { use ditto_author::author_api::page::Pages as T; let _ = T::new; let _ = T::with_vaults; }
    { use ditto_author::document::signature::Structs as T; let _ = T::declare; }
    { use ditto_author::workflow::account::NewAccount as T; let _ = T::address; let _ = T::find; let _ = T::intent; }
    { use ditto_author::workflow::amount::Amount as T; let _ = T::rounded; }
    { use ditto_author::workflow::curators::following::Following as T; let _ = T::changes; let _ = T::doubts; let _ = T::in_words; let _ = T::of_workflow; let _ = T::read; let _ = T::withdrawal; }
    { use ditto_author::workflow::manifest::Manifest as T; let _ = T::allowed; let _ = T::args_json; let _ = T::chain_ids; let _ = T::code; let _ = T::contracts; let _ = T::granted; let _ = T::layers; let _ = T::load; let _ = T::session_key; }
    { use ditto_author::workflow::nodes::RpcFlag as T; let _ = T::url_of; }
    { use ditto_author::workflow::project::Project as T; let _ = T::code_bytes; let _ = T::code_hash; let _ = T::code_name; let _ = T::excerpt; let _ = T::has_own_code; let _ = T::open; let _ = T::place; let _ = T::set_account; }
    { use ditto_author::workflow::report::EventReport as T; let _ = T::as_event; }
    { use ditto_author::workflow::report::RunReport as T; let _ = T::good; }
    { use ditto_author::workflow::watch::attempt::Attempt as T; let _ = T::in_words; }
    { use ditto_author::workflow::watch::chosen::Chosen as T; let _ = T::id; let _ = T::is; }
    { use ditto_author::workflow::watch::closing::Closing as T; let _ = T::in_words; let _ = T::of; }
    { use ditto_author::workflow::watch::executions::Operations as T; let _ = T::ending; let _ = T::since; }
    { use ditto_author::workflow::watch::inspect::Next as T; let _ = T::in_words; let _ = T::with_slot; }
    { use ditto_author::workflow::watch::inspect::Standing as T; let _ = T::counted; let _ = T::ends_within; let _ = T::headroom; let _ = T::is_armed; let _ = T::is_failing; let _ = T::last_operation; let _ = T::last_success; let _ = T::latest; let _ = T::next; let _ = T::runs_left; let _ = T::waits_for_another_day; }
    // use ditto_author::workflow::watch::inspect::Standing::{add_hindrances};
    { use ditto_author::workflow::watch::list::Listed as T; let _ = T::as_json; let _ = T::is_empty; let _ = T::read; let _ = T::show; }
    { use ditto_author::workflow::watch::nearby::Nearby as T; let _ = T::around; let _ = T::name; let _ = T::nothing; let _ = T::of; }
    { use ditto_author::workflow::watch::network::Network as T; let _ = T::is_in_second_edition; let _ = T::pace; let _ = T::under_way_seconds; }
    { use ditto_author::workflow::watch::network::NetworkFlags as T; let _ = T::connect; let _ = T::contract; let _ = T::entry_point; let _ = T::open; }
    { use ditto_author::workflow::watch::overdue::Memory as T; let _ = T::missed; }
    { use ditto_author::workflow::watch::published::Found as T; let _ = T::due_dates; let _ = T::for_dry_run; let _ = T::for_operators; let _ = T::funds; let _ = T::hindrances; let _ = T::lacks_prefund; let _ = T::limit; let _ = T::opening; let _ = T::options; let _ = T::prefund; let _ = T::state; let _ = T::triggers; let _ = T::window; }
    { use ditto_author::workflow::watch::session::Opening as T; let _ = T::goes_on; let _ = T::of; let _ = T::outlasts; }
    { use ditto_author::workflow::watch::state::State as T; let _ = T::goes_on; let _ = T::is_over; let _ = T::label; let _ = T::word; }
    { use ditto_author::workflow::watch::trouble::Open as T; let _ = T::curated; let _ = T::keep; let _ = T::update; let _ = T::update_vault; }
    { use ditto_chain::Anchor as T; let _ = T::hash; }
    { use ditto_chain::Batcher as T; let _ = T::ask; let _ = T::lacks_gas; let _ = T::logs; let _ = T::rpc; let _ = T::runs_calls; let _ = T::start; let _ = T::storage_price; }
    // use ditto_chain::Batcher::{call, call_at_node, call_each, call_with};
    { use ditto_chain::ChainConfig as T; let _ = T::new; }
    { use ditto_chain::Clients as T; let _ = T::of; let _ = T::start; let _ = T::watch; }
    // use ditto_chain::Gathering::{fill};
    { use ditto_chain::Heads as T; let _ = T::DEEPEST; let _ = T::changed; let _ = T::ended; let _ = T::follow; let _ = T::followed_by; let _ = T::lacking; let _ = T::latest; let _ = T::next_second; let _ = T::pin; let _ = T::stall; let _ = T::stalled; let _ = T::still; }
    { use ditto_chain::LogEntry as T; let _ = T::from_log; }
    { use ditto_chain::LogPager as T; let _ = T::page; }
    // use ditto_chain::MockTransport::{answer};
    { use ditto_chain::OutcomeDecoder as T; let _ = T::EVENTS; let _ = T::decode; }
    { use ditto_chain::Rejection as T; let _ = T::decode; }
    { use ditto_chain::Request as T; let _ = T::anchored; let _ = T::block; let _ = T::call; let _ = T::latest_block; let _ = T::new; }
    { use ditto_chain::Rpc as T; let _ = T::agree; let _ = T::ancestor; let _ = T::ask; let _ = T::ask_all; let _ = T::ask_another_first; let _ = T::batch; let _ = T::chain; let _ = T::check_chain_ids; let _ = T::descends; let _ = T::headers_exclude; let _ = T::is_ancestor; let _ = T::limits; let _ = T::load_slots; let _ = T::log_anchor; let _ = T::logs; let _ = T::mirror; let _ = T::new; let _ = T::newest_logs; let _ = T::own_calls; let _ = T::playing; let _ = T::replace_endpoints; let _ = T::rotate; let _ = T::silent_endpoints; let _ = T::storage_price; let _ = T::stored; let _ = T::taken_at_once; let _ = T::throttle; let _ = T::trace; let _ = T::trouble; let _ = T::width; let _ = T::with_transport; }
    // use ditto_chain::Rpc::{ask_for, call, expect, expect_senders, find_last_log};
    { use ditto_chain::RpcError as T; let _ = T::is_pruned; }
    // use ditto_chain::RpcError::{shape};
    { use ditto_chain::RpcUrl as T; let _ = T::expose; let _ = T::redacted; }
    { use ditto_chain::SetReader as T; let _ = T::accepted; let _ = T::current; let _ = T::set; let _ = T::takes_over; }
    // use ditto_chain::SetReader::{new};
    { use ditto_chain::Stall as T; let _ = T::after; }
    { use ditto_chain::StoragePrice as T; let _ = T::CHEAP; let _ = T::is_dear; let _ = T::most_call_gas; let _ = T::trial_gas; let _ = T::validation_gas; }
    { use ditto_chain::TakesOver as T; let _ = T::by; }
    { use ditto_chain::bindings::EntryPoint::EntryPointCalls as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::name_by_selector; let _ = T::signature_by_selector; }
    { use ditto_chain::bindings::EntryPoint::EntryPointErrors as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::failed_op; let _ = T::failed_op_with_revert; let _ = T::name_by_selector; let _ = T::post_op_reverted; let _ = T::signature_by_selector; }
    { use ditto_chain::bindings::EntryPoint::EntryPointEvents as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::name_by_selector; let _ = T::post_op_revert_reason; let _ = T::signature_by_selector; let _ = T::user_operation_event; let _ = T::user_operation_revert_reason; }
    // use ditto_chain::bindings::EntryPoint::EntryPointInstance::{PostOpRevertReason_filter, UserOperationEvent_filter, UserOperationRevertReason_filter, address, at, balanceOf, call_builder, event_filter, getNonce, new, provider, set_address, with_cloned_provider};
    { use ditto_chain::bindings::attestation_center::AttestationCenter::AttestationCenterCalls as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::name_by_selector; let _ = T::signature_by_selector; }
    { use ditto_chain::bindings::attestation_center::AttestationCenter::AttestationCenterErrors as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::already_done; let _ = T::approved_count; let _ = T::batch_mismatch; let _ = T::gas_terms_out_of_bounds; let _ = T::insufficient_gas; let _ = T::invalid_short_string; let _ = T::malformed_operation; let _ = T::minimum_power_under_cap; let _ = T::name_by_selector; let _ = T::not_aggregator; let _ = T::nothing_decided; let _ = T::nothing_executed; let _ = T::ownable_invalid_owner; let _ = T::ownable_unauthorized_account; let _ = T::performer_not_member; let _ = T::performer_signature_invalid; let _ = T::pin_not_on_chain; let _ = T::quorum_not_reached; let _ = T::reentrancy_guard_reentrant_call; let _ = T::refused_count; let _ = T::renunciation_not_offered; let _ = T::scheme_unknown; let _ = T::session_data_length; let _ = T::set_not_accepted; let _ = T::signature_by_selector; let _ = T::slot_clock_zero; let _ = T::slot_out_of_window; let _ = T::string_too_long; let _ = T::task_count; let _ = T::task_definition_inactive; let _ = T::task_definition_invalid; let _ = T::task_definition_not_due; let _ = T::tasks_mismatch; let _ = T::too_many_attesters; let _ = T::verdict_count; let _ = T::wrong_batch_index; let _ = T::wrong_chain; let _ = T::wrong_wiring; }
    { use ditto_chain::bindings::attestation_center::AttestationCenter::AttestationCenterEvents as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::announced; let _ = T::batch_certified; let _ = T::eip_712_domain_changed; let _ = T::gas_terms_set; let _ = T::name_by_selector; let _ = T::ownership_transfer_started; let _ = T::ownership_transferred; let _ = T::proposal_relayed; let _ = T::signature_by_selector; let _ = T::task_definition_proposed; let _ = T::task_definition_set; let _ = T::task_rejected; }
    // use ditto_chain::bindings::attestation_center::AttestationCenter::AttestationCenterInstance::{Announced_filter, BatchCertified_filter, EIP712DomainChanged_filter, GasTermsSet_filter, OwnershipTransferStarted_filter, OwnershipTransferred_filter, ProposalRelayed_filter, TaskDefinitionProposed_filter, TaskDefinitionSet_filter, TaskRejected_filter, acceptOwnership, address, aggregatorDeadline, announce, announcedAt, announcement, applyTaskDefinition, at, call_builder, consentDigest, consentHash, definitionNoticeEnds, deploy, deploy_builder, domainSeparator, done, eip712Domain, entryPoint, event_filter, gasTerms, genesis, hook, new, obls, owner, pendingOwner, proposalDigest, provider, rejectionDigest, renounceOwnership, requiredGas, setGasTerms, setTaskDefinition, set_address, slotSeconds, slotStart, submit, submitWithScheme, taskDefinition, transferOwnership, verdictDigest, with_cloned_provider};
    { use ditto_chain::bindings::call_meter::CallMeter::CallMeterCalls as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::name_by_selector; let _ = T::signature_by_selector; }
    { use ditto_chain::bindings::curators::Curators::CuratorsCalls as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::name_by_selector; let _ = T::signature_by_selector; }
    { use ditto_chain::bindings::curators::Curators::CuratorsErrors as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::name_by_selector; let _ = T::name_empty; let _ = T::nothing_to_withdraw; let _ = T::signature_by_selector; let _ = T::too_many_versions; }
    { use ditto_chain::bindings::curators::Curators::CuratorsEvents as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::name_by_selector; let _ = T::signature_by_selector; let _ = T::version_announced; let _ = T::version_withdrawn; }
    { use ditto_chain::bindings::dry_run::DryRun::DryRunCalls as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::name_by_selector; let _ = T::signature_by_selector; }
    { use ditto_chain::bindings::hook::DittoHook::DittoHookCalls as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::name_by_selector; let _ = T::signature_by_selector; }
    { use ditto_chain::bindings::hook::DittoHook::DittoHookErrors as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::consent_count; let _ = T::failed_call; let _ = T::insufficient_balance; let _ = T::malformed_handover; let _ = T::name_by_selector; let _ = T::not_enough_gas; let _ = T::nothing_executed; let _ = T::only_attestation_center; let _ = T::only_governance; let _ = T::service_fee_invalid; let _ = T::signature_by_selector; }
    { use ditto_chain::bindings::hook::DittoHook::DittoHookEvents as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::name_by_selector; let _ = T::operation_failed; let _ = T::operation_superseded; let _ = T::service_fee_set; let _ = T::signature_by_selector; }
    // use ditto_chain::bindings::hook::DittoHook::DittoHookInstance::{MAX_REASON, OperationFailed_filter, OperationSuperseded_filter, ServiceFeeSet_filter, address, at, attestationCenter, call_builder, deploy, deploy_builder, entryPoint, event_filter, handover, module, new, provider, serviceFee, setServiceFee, set_address, with_cloned_provider};
    { use ditto_chain::bindings::item_meter::ItemMeter::ItemMeterCalls as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::name_by_selector; let _ = T::signature_by_selector; }
    { use ditto_chain::bindings::obls::OBLS::OBLSCalls as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::name_by_selector; let _ = T::signature_by_selector; }
    { use ditto_chain::bindings::obls::OBLS::OBLSErrors as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::aggregate_at_infinity; let _ = T::already_registered; let _ = T::bitmap_length; let _ = T::chunk_too_large; let _ = T::deployment_failed; let _ = T::empty_set; let _ = T::grace_too_long; let _ = T::key_at_infinity; let _ = T::key_exchanged; let _ = T::key_in_use; let _ = T::key_malformed; let _ = T::length_mismatch; let _ = T::name_by_selector; let _ = T::no_randomness; let _ = T::no_signers; let _ = T::not_registered; let _ = T::only_power_source; let _ = T::only_signer; let _ = T::ownable_invalid_owner; let _ = T::ownable_unauthorized_account; let _ = T::pairing_gas_out_of_bounds; let _ = T::possession_invalid; let _ = T::power_overflow; let _ = T::precompile_failed; let _ = T::renunciation_not_offered; let _ = T::scheme_unknown; let _ = T::set_counts; let _ = T::set_not_settled; let _ = T::set_unknown; let _ = T::sets_outlive_stake; let _ = T::settle_too_long; let _ = T::signature_at_infinity; let _ = T::signature_by_selector; let _ = T::signature_invalid; let _ = T::signer_in_use; let _ = T::signer_out_of_set; let _ = T::signer_zero; let _ = T::signers_not_entitled; let _ = T::too_many_members; let _ = T::too_many_seats; }
    { use ditto_chain::bindings::obls::OBLS::OBLSEvents as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::active_changed; let _ = T::grace_changed; let _ = T::jailed_changed; let _ = T::name_by_selector; let _ = T::operator_deregistered; let _ = T::operator_registered; let _ = T::ownership_transfer_started; let _ = T::ownership_transferred; let _ = T::pairing_gas_changed; let _ = T::power_source_changed; let _ = T::set_committed; let _ = T::set_withdrawn; let _ = T::settle_seconds_changed; let _ = T::signature_by_selector; let _ = T::signer_changed; let _ = T::voting_power_changed; }
    // use ditto_chain::bindings::obls::OBLS::OBLSInstance::{ActiveChanged_filter, GraceChanged_filter, JailedChanged_filter, MAX_MEMBERS, OperatorDeregistered_filter, OperatorRegistered_filter, OwnershipTransferStarted_filter, OwnershipTransferred_filter, PairingGasChanged_filter, PowerSourceChanged_filter, SetCommitted_filter, SetWithdrawn_filter, SettleSecondsChanged_filter, SignerChanged_filter, VotingPowerChanged_filter, acceptOwnership, address, at, call_builder, commitSet, committeeOf, controllerOf, controllerOfKey, countsFrom, currentSetId, deploy, deploy_builder, deregister, event_filter, graceSeconds, isAccepted, isMember, jailedOf, membersOf, new, nextGraceSeconds, nextSettleSeconds, noticeSeconds, operatorAt, operatorCount, operatorOf, owner, pairingGas, pendingOwner, possessionMessage, powerSource, powerSourceNoticeEnds, provider, register, registerWithScheme, renounceOwnership, schemeOf, setActive, setGraceSeconds, setJailed, setOf, setPairingGas, setPowerSource, setSettleSeconds, setSigner, setVotingPower, set_address, settleSeconds, signerReleasedAt, transferOwnership, verify, verifyAmong, with_cloned_provider, withdrawSet};
    { use ditto_chain::bindings::registry::WorkflowRegistry::WorkflowRegistryCalls as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::name_by_selector; let _ = T::signature_by_selector; }
    { use ditto_chain::bindings::registry::WorkflowRegistry::WorkflowRegistryErrors as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::already_cancelled; let _ = T::args_too_large; let _ = T::chunk_too_large; let _ = T::content_too_large; let _ = T::deployment_failed; let _ = T::empty_content; let _ = T::name_by_selector; let _ = T::only_account; let _ = T::policy_malformed; let _ = T::session_key_zero; let _ = T::signature_by_selector; let _ = T::state_too_large; let _ = T::trigger_count; let _ = T::trigger_kind_unknown; let _ = T::trigger_malformed; let _ = T::unknown_content; let _ = T::unknown_workflow; let _ = T::window_empty; }
    { use ditto_chain::bindings::registry::WorkflowRegistry::WorkflowRegistryEvents as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::code_published; let _ = T::name_by_selector; let _ = T::policy_published; let _ = T::signature_by_selector; let _ = T::state_saved; let _ = T::workflow_cancelled; let _ = T::workflow_published; }
    // use ditto_chain::bindings::registry::WorkflowRegistry::WorkflowRegistryInstance::{CodePublished_filter, MAX_ARGS, MAX_CODE, MAX_POLICY, MAX_SCHEDULE, MAX_STATE, MAX_TRIGGER, MAX_TRIGGERS, PolicyPublished_filter, StateSaved_filter, TRIGGER_CONDITION, TRIGGER_CRON, TRIGGER_EVENT, TRIGGER_INTERVAL, TRIGGER_LIMIT, WorkflowCancelled_filter, WorkflowPublished_filter, address, at, call_builder, cancel, codeOf, count, decodeConditionTrigger, decodeEventTrigger, decodeLimitTrigger, decodePolicy, deploy, deploy_builder, event_filter, isActive, isCancelled, new, policyOf, provider, publish, publishCode, publishPolicy, saveState, set_address, stateOf, with_cloned_provider, workflowOf};
    { use ditto_chain::bindings::rests::PerformerRests::PerformerRestsCalls as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::name_by_selector; let _ = T::signature_by_selector; }
    { use ditto_chain::bindings::validator_module::DittoValidatorModule::DittoValidatorModuleCalls as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::name_by_selector; let _ = T::signature_by_selector; }
    { use ditto_chain::bindings::validator_module::DittoValidatorModule::DittoValidatorModuleErrors as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::already_installed; let _ = T::budget_exceeded; let _ = T::call_out_of_limits; let _ = T::calls_malformed; let _ = T::chunk_too_large; let _ = T::deployment_failed; let _ = T::fee_out_of_limits; let _ = T::hook_not_due; let _ = T::length_mismatch; let _ = T::limits_invalid; let _ = T::mode_refused; let _ = T::name_by_selector; let _ = T::network_started; let _ = T::not_installed; let _ = T::occurrence_already_spent; let _ = T::only_execute; let _ = T::only_governance; let _ = T::only_hook; let _ = T::only_sender; let _ = T::revision_outdated; let _ = T::session_key_zero; let _ = T::session_unknown; let _ = T::session_window_empty; let _ = T::signature_by_selector; let _ = T::signature_length; let _ = T::target_refused; let _ = T::too_many_sessions; let _ = T::window_too_long; let _ = T::wrong_hook; }
    { use ditto_chain::bindings::validator_module::DittoValidatorModule::DittoValidatorModuleEvents as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::cursor_recorded; let _ = T::hook_changed; let _ = T::hook_proposed; let _ = T::limits_removed; let _ = T::name_by_selector; let _ = T::session_enabled; let _ = T::session_limited; let _ = T::session_revoked; let _ = T::signature_by_selector; }
    // use ditto_chain::bindings::validator_module::DittoValidatorModule::DittoValidatorModuleInstance::{CursorRecorded_filter, HookChanged_filter, HookProposed_filter, LimitsRemoved_filter, MAX_SESSIONS, SessionEnabled_filter, SessionLimited_filter, SessionRevoked_filter, address, advanceRevision, applyNextHook, at, authorize, call_builder, clear, deploy, deploy_builder, enableSession, enableSessionWithLimits, enabledAt, event_filter, hook, isInitialized, isModuleType, isSpent, isValidSignatureWithSender, limitsOf, new, nextHook, onInstall, onUninstall, predecessor, proposeNextHook, provider, recordsCursors, removeLimits, restrictSession, revisionOf, revokeAllSessions, revokeSession, sessionKeysOf, sessionOf, setPredecessor, setSessionStart, set_address, spent, spentOf, spentWords, validateUserOp, with_cloned_provider};
    { use ditto_chain::mirror::Mirror as T; let _ = T::advance; let _ = T::change_source; let _ = T::distrust_traces; let _ = T::entries; let _ = T::forget; let _ = T::run; }
    { use ditto_core::admission::Accepted as T; let _ = T::current; let _ = T::member; let _ = T::set; }
    { use ditto_core::admission::AcceptedSets as T; let _ = T::get; let _ = T::new; let _ = T::replace; }
    { use ditto_core::admission::ConsensusIdentity as T; let _ = T::new; }
    { use ditto_core::admission::SetAdmission as T; let _ = T::among; let _ = T::enforce_handovers; let _ = T::following; let _ = T::new; }
    { use ditto_core::admission::SubmitterIdentity as T; let _ = T::new; }
    { use ditto_core::announcement::Announced as T; let _ = T::check_replaces; }
    { use ditto_core::announcement::Announcement as T; let _ = T::addresses; let _ = T::adopt; let _ = T::at; let _ = T::broken; let _ = T::differing; let _ = T::later; let _ = T::lay; let _ = T::read; let _ = T::schedule; let _ = T::text; let _ = T::unannounced; }
    { use ditto_core::announcement::ContractFlags as T; let _ = T::only_for_show; let _ = T::read; let _ = T::read_with_state; let _ = T::render; }
    // use ditto_core::announcement::Follower::{start};
    { use ditto_core::bls::KeySum as T; let _ = T::without; }
    // use ditto_core::bls::KeySum::{of};
    { use ditto_core::bls::Message as T; let _ = T::new; }
    { use ditto_core::bls::PublicKey as T; let _ = T::from_bytes; let _ = T::from_eip2537; let _ = T::to_bytes; let _ = T::to_eip2537; }
    { use ditto_core::bls::Purpose as T; let _ = T::tag; }
    // use ditto_core::bls::Scheme::{Key, Message, Secret, Signature, Sum, add, join, message, parse, sign, summed, verified, verify, weighted};
    { use ditto_core::bls::SecretKey as T; let _ = T::derive; let _ = T::from_bytes; let _ = T::public; let _ = T::sign; let _ = T::to_bytes; }
    { use ditto_core::bls::Signature as T; let _ = T::from_bytes; let _ = T::to_bytes; let _ = T::to_eip2537; let _ = T::verify; }
    { use ditto_core::bls::SignatureSum as T; let _ = T::add; let _ = T::join; let _ = T::verified; let _ = T::verified_as; let _ = T::weighted; }
    // use ditto_core::bls::SignatureSum::{of};
    // use ditto_core::clock::Clock::{now_ms};
    { use ditto_core::clock::SlotClock as T; let _ = T::current; let _ = T::end_of; let _ = T::new; let _ = T::now_ms; let _ = T::schedule; let _ = T::since_ms; let _ = T::until; }
    { use ditto_core::clock::SlotSchedule as T; let _ = T::slot_at_ms; let _ = T::start_seconds; }
    { use ditto_core::committee::Electorate as T; let _ = T::attesters; let _ = T::decides; let _ = T::eligibility; let _ = T::members; let _ = T::new; let _ = T::rule; let _ = T::seats; let _ = T::standing; let _ = T::suffices; let _ = T::total; let _ = T::weight; }
    // use ditto_core::committee::Electorate::{weight_of};
    { use ditto_core::config::Difference as T; let _ = T::is_adopted; let _ = T::keeps_apart; }
    { use ditto_core::config::Layers as T; let _ = T::announced; let _ = T::file; let _ = T::ignore; let _ = T::new; let _ = T::overrides; let _ = T::presets; let _ = T::text; }
    // use ditto_core::config::Layers::{certain, defaults, drop_announced, environment, load, load_node};
    // use ditto_core::config::Loaded::{into_value, origin, refuse, shown};
    { use ditto_core::config::presets::Preset as T; let _ = T::named; let _ = T::of; }
    { use ditto_core::consent::SigningDomain as T; let _ = T::consent; let _ = T::consent_to; let _ = T::eip712; let _ = T::hashes; let _ = T::proposal_digest; let _ = T::task_id; let _ = T::user_op_hash; let _ = T::verdict_digest; let _ = T::verdict_digest_on; }
    // use ditto_core::consent::SigningDomain::{message};
    { use ditto_core::doctor::Findings as T; let _ = T::list; let _ = T::new; let _ = T::take; }
    // use ditto_core::doctor::Findings::{fail, ok, skip, wait, warn};
    { use ditto_core::doctor::network::Compared as T; let _ = T::report; let _ = T::with_nodes; }
    // use ditto_core::doctor::network::Compared::{checked};
    { use ditto_core::doctor::network::Shared as T; let _ = T::against; let _ = T::offline; let _ = T::refused; }
    { use ditto_core::evidence::Observed as T; let _ = T::from_parts; let _ = T::parts; }
    { use ditto_core::keystore::Password as T; let _ = T::new; }
    { use ditto_core::keystore::PasswordSource as T; let _ = T::chosen; let _ = T::existing; let _ = T::is_given; }
    { use ditto_core::keystore::SecretSource as T; let _ = T::is_set; let _ = T::is_there; let _ = T::kept; let _ = T::load; let _ = T::load_key; let _ = T::load_text; }
    // use ditto_core::keystore::SecretSource::{env, env_or_file, file};
    { use ditto_core::keystore::command::CostFlag as T; let _ = T::cost; }
    { use ditto_core::keystore::command::PasswordFlags as T; let _ = T::source; }
    { use ditto_core::network::Adopted as T; let _ = T::replace; }
    { use ditto_core::network::Edition as T; let _ = T::ALL; let _ = T::NEWEST; let _ = T::rules; }
    { use ditto_core::network::Later as T; let _ = T::edition; }
    { use ditto_core::network::NetworkConfig as T; let _ = T::OPERATION_BYTES; let _ = T::TRANSACTION_BYTES; let _ = T::TRANSACTION_GAS; let _ = T::adopt_changes; let _ = T::aggregators; let _ = T::at; let _ = T::attempt_every; let _ = T::attempt_every_in; let _ = T::attempts_in; let _ = T::calldata_gas; let _ = T::contradicts; let _ = T::earlier_slots; let _ = T::edition; let _ = T::ends_period; let _ = T::event_attempts; let _ = T::expiry; let _ = T::first_retried_from; let _ = T::fits; let _ = T::last_attempt; let _ = T::later; let _ = T::longest_pin_lag; let _ = T::may_attempt; let _ = T::next_attempt; let _ = T::periods; let _ = T::pin_times; let _ = T::schedule; let _ = T::settling; let _ = T::task_bytes; let _ = T::task_gas; let _ = T::terms; let _ = T::transaction_bytes; let _ = T::transaction_gas; let _ = T::valid_until; let _ = T::validity_in; }
    // use ditto_core::network::NetworkConfig::{id, realm};
    { use ditto_core::network::PinTimes as T; let _ = T::announced_lag; let _ = T::at; let _ = T::first_showing; let _ = T::lag_in; let _ = T::lag_of; }
    { use ditto_core::operators::OperatorSet as T; let _ = T::by_key; let _ = T::frozen_powers; let _ = T::key_sum; let _ = T::new; let _ = T::resting; let _ = T::standby_rank; let _ = T::standbys; let _ = T::with_randomness; let _ = T::with_resting; }
    // use ditto_core::operators::OperatorSet::{without};
    { use ditto_core::paymaster::Paymaster as T; let _ = T::decode; let _ = T::encode; let _ = T::gas; }
    { use ditto_core::proposal::ProposedBatch as T; let _ = T::check; let _ = T::check_and_hash; let _ = T::id; let _ = T::is_known_in; }
    { use ditto_core::quorum::QuorumRule as T; let _ = T::approves; let _ = T::is_exclusive; let _ = T::rejects; }
    { use ditto_core::secret::Secret as T; let _ = T::expose; let _ = T::new; }
    // use ditto_core::stage::Actor::{Item, OUTCOMES, drained, handle, next_tick, tick};
    { use ditto_core::stage::Deadline as T; let _ = T::NONE; let _ = T::after; let _ = T::at; let _ = T::earlier; let _ = T::expired; let _ = T::instant; let _ = T::none; let _ = T::remaining; }
    // use ditto_core::stage::Deadline::{within};
    { use ditto_core::stage::Depths as T; let _ = T::read; }
    { use ditto_core::stage::Drained as T; let _ = T::is_clean; }
    // use ditto_core::stage::Handler::{BEGINS_IN_ORDER, Item, OUTCOMES, handle};
    // use ditto_core::stage::Outbox::{capacity, depth, feedback, offer, offer_blocking, offer_now, send, send_blocking, stage, try_send};
    { use ditto_core::stage::Pipeline as T; let _ = T::depths; let _ = T::first_to_end; let _ = T::new; let _ = T::shutdown; let _ = T::stopping; }
    // use ditto_core::stage::Pipeline::{actor, cpu, entrance, io, queue, source};
    // use ditto_core::stage::Refused::{into_item};
    { use ditto_core::stage::StageConfig as T; let _ = T::dropping; let _ = T::waiting; }
    // use ditto_core::stage::Work::{Item, OUTCOMES, work};
    { use ditto_core::stage::meter::DropReason as T; let _ = T::ALL; let _ = T::label; }
    // use ditto_core::store::Marks::{read, write};
    { use ditto_core::store::Store as T; let _ = T::identity; let _ = T::is_new; let _ = T::path; }
    // use ditto_core::store::Store::{create_with_marks, create_witnessed, get, open, open_with_marks, open_with_marks_on, open_witnessed, open_witnessed_on, read, write};
    { use ditto_core::store::Writer as T; let _ = T::failed; let _ = T::start; let _ = T::store; }
    // use ditto_core::store::Writer::{reopening, write, write_blocking};
    { use ditto_core::task::ConsentTerms as T; let _ = T::encode; let _ = T::number; }
    { use ditto_core::task::Occurrence as T; let _ = T::lane; let _ = T::marked_gas; let _ = T::number; let _ = T::workflow_lane; }
    { use ditto_core::task::ProofOfTask as T; let _ = T::hash; let _ = T::words; }
    { use ditto_core::task::Region as T; let _ = T::executed; let _ = T::slots; let _ = T::word; }
    { use ditto_core::task::Share as T; let _ = T::code; let _ = T::leaves_events; let _ = T::makes_calls; let _ = T::read; let _ = T::region; }
    { use ditto_core::task::Task as T; let _ = T::evidence_hash; let _ = T::is_of_its_occurrence; let _ = T::packed; let _ = T::proof; }
    // use ditto_core::task::Task::{packed_for_trial};
    { use ditto_core::task::TaskHashes as T; let _ = T::id; }
    { use ditto_core::telemetry::Check as T; let _ = T::change; let _ = T::failure; let _ = T::ready; let _ = T::set; }
    // use ditto_core::telemetry::Check::{not_ready, warn};
    { use ditto_core::telemetry::Metrics as T; let _ = T::install; let _ = T::render; let _ = T::set_network; }
    { use ditto_core::telemetry::Readiness as T; let _ = T::check; let _ = T::fails; let _ = T::is_ready; let _ = T::line; let _ = T::new; let _ = T::report; let _ = T::waits; }
    { use ditto_core::telemetry::Serving as T; let _ = T::address; let _ = T::shutdown; }
    { use ditto_core::telemetry::kernel_clock::KernelClock as T; let _ = T::read; }
    { use ditto_core::telemetry::log::Log as T; let _ = T::set_filter; }
    { use ditto_core::telemetry::reload::InForce as T; let _ = T::clients; }
    // use ditto_core::telemetry::reload::InForce::{new, reload, reload_with};
    { use ditto_core::telemetry::status::ChainStatus as T; let _ = T::of; }
    { use ditto_core::telemetry::status::ExecutorStatus as T; let _ = T::took_part; }
    { use ditto_core::terms::DataPrice as T; let _ = T::of; let _ = T::question; let _ = T::read; let _ = T::read_in; }
    { use ditto_core::terms::Terms as T; let _ = T::least_fee; let _ = T::pre_verification; }
    { use ditto_core::top::draw::Sample as T; let _ = T::now; }
    { use ditto_core::userop::UserOperation as T; let _ = T::gas; let _ = T::hash; let _ = T::packed; let _ = T::payer; let _ = T::paymaster_and_data; let _ = T::signed; }
    { use ditto_core::verdict::Reason as T; let _ = T::label; }
    { use ditto_core::verdict::Verdict as T; let _ = T::byte; let _ = T::from_byte; let _ = T::opposes; }
    { use ditto_core::verdict::VerdictVector as T; let _ = T::abstains_wholly; let _ = T::approves_any; let _ = T::bytes; let _ = T::from_bytes; let _ = T::opposes; }
    { use ditto_core::wire::Offer as T; let _ = T::UNLIMITED; let _ = T::decode; let _ = T::encode; }
    { use ditto_core::wire::Split as T; let _ = T::decode; let _ = T::digest; let _ = T::encode; let _ = T::is_signed_by; let _ = T::message; let _ = T::signer; }
    { use ditto_core::wire::Vote as T; let _ = T::decode; let _ = T::encode; }
    { use ditto_devnet::anvil::Chain as T; let _ = T::mine_every; let _ = T::set_block_gas; let _ = T::stop_mining; }
    { use ditto_devnet::bindings::account::DittoAccount::CallType as T; let _ = T::NAME; let _ = T::abi_encode; let _ = T::abi_encode_packed; let _ = T::from_underlying; let _ = T::into_underlying; }
    { use ditto_devnet::bindings::account::DittoAccount::DittoAccountCalls as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::name_by_selector; let _ = T::signature_by_selector; }
    { use ditto_devnet::bindings::account::DittoAccount::DittoAccountErrors as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::account_unauthorized; let _ = T::erc_7579_already_installed_module; let _ = T::erc_7579_cannot_decode_fallback_data; let _ = T::erc_7579_decoding_error; let _ = T::erc_7579_mismatched_module_type_id; let _ = T::erc_7579_missing_fallback_handler; let _ = T::erc_7579_uninstalled_module; let _ = T::erc_7579_unsupported_call_type; let _ = T::erc_7579_unsupported_exec_type; let _ = T::erc_7579_unsupported_module_type; let _ = T::failed_call; let _ = T::invalid_initialization; let _ = T::name_by_selector; let _ = T::not_initializing; let _ = T::out_of_range_access; let _ = T::owner_zero; let _ = T::signature_by_selector; }
    { use ditto_devnet::bindings::account::DittoAccount::DittoAccountEvents as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::erc_7579_try_execute_fail; let _ = T::initialized; let _ = T::module_installed; let _ = T::module_uninstalled; let _ = T::name_by_selector; let _ = T::owner_changed; let _ = T::signature_by_selector; }
    { use ditto_devnet::bindings::account::DittoAccount::ExecType as T; let _ = T::NAME; let _ = T::abi_encode; let _ = T::abi_encode_packed; let _ = T::from_underlying; let _ = T::into_underlying; }
    { use ditto_devnet::bindings::account_factory::DittoAccountFactory::DittoAccountFactoryCalls as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::name_by_selector; let _ = T::signature_by_selector; }
    { use ditto_devnet::bindings::account_factory::DittoAccountFactory::DittoAccountFactoryErrors as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::failed_deployment; let _ = T::insufficient_balance; let _ = T::name_by_selector; let _ = T::signature_by_selector; }
    { use ditto_devnet::bindings::account_factory::DittoAccountFactory::DittoAccountFactoryEvents as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::account_created; let _ = T::name_by_selector; let _ = T::signature_by_selector; }
    // use ditto_devnet::bindings::account_factory::DittoAccountFactory::DittoAccountFactoryInstance::{AccountCreated_filter, accountOf, address, at, call_builder, createAccount, deploy, deploy_builder, event_filter, implementation, new, provider, set_address, with_cloned_provider};
    { use ditto_devnet::bindings::allocation_manager::DevnetAllocationManager::DevnetAllocationManagerCalls as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::name_by_selector; let _ = T::signature_by_selector; }
    { use ditto_devnet::bindings::allocation_manager::DevnetAllocationManager::DevnetAllocationManagerErrors as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::already_member_of_set; let _ = T::checkpoint_unordered_insertion; let _ = T::insufficient_magnitude; let _ = T::invalid_caller; let _ = T::invalid_operator; let _ = T::invalid_operator_set; let _ = T::invalid_strategy; let _ = T::invalid_wad_to_slash; let _ = T::modification_already_pending; let _ = T::name_by_selector; let _ = T::nonexistent_avs_metadata; let _ = T::not_member_of_set; let _ = T::operator_not_slashable; let _ = T::signature_by_selector; let _ = T::strategies_must_be_in_ascending_order; let _ = T::strategy_not_in_operator_set; }
    { use ditto_devnet::bindings::allocation_manager::DevnetAllocationManager::DevnetAllocationManagerEvents as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::allocation_updated; let _ = T::name_by_selector; let _ = T::operator_added_to_operator_set; let _ = T::operator_removed_from_operator_set; let _ = T::operator_slashed; let _ = T::signature_by_selector; }
    // use ditto_devnet::bindings::allocation_manager::DevnetAllocationManager::DevnetAllocationManagerInstance::{AllocationUpdated_filter, DEALLOCATION_DELAY, OperatorAddedToOperatorSet_filter, OperatorRemovedFromOperatorSet_filter, OperatorSlashed_filter, SLASHER_CONFIGURATION_DELAY, addStrategiesToOperatorSet, address, at, call_builder, createOperatorSets, createRedistributingOperatorSets, delegation, deploy, deploy_builder, deregisterFromOperatorSets, event_filter, getAVSRegistrar, getAllocation, getMaxMagnitude, getMaxMagnitudesAtBlock, getMembers, getMinimumSlashableStake, getSlasher, isMemberOfOperatorSet, isOperatorSet, isOperatorSlashable, modifyAllocations, new, provider, registerForOperatorSets, removeStrategiesFromOperatorSet, setAVSRegistrar, setAllocationDelay, set_address, slashOperator, updateAVSMetadataURI, with_cloned_provider};
    { use ditto_devnet::bindings::avs_directory::DevnetAVSDirectory::DevnetAVSDirectoryCalls as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::name_by_selector; let _ = T::signature_by_selector; }
    { use ditto_devnet::bindings::avs_directory::DevnetAVSDirectory::DevnetAVSDirectoryErrors as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::invalid_short_string; let _ = T::invalid_signature; let _ = T::name_by_selector; let _ = T::operator_already_registered_to_avs; let _ = T::operator_not_registered_to_avs; let _ = T::operator_not_registered_to_eigen_layer; let _ = T::salt_spent; let _ = T::signature_by_selector; let _ = T::signature_expired; let _ = T::string_too_long; }
    { use ditto_devnet::bindings::avs_directory::DevnetAVSDirectory::DevnetAVSDirectoryEvents as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::avs_metadata_uri_updated; let _ = T::eip_712_domain_changed; let _ = T::name_by_selector; let _ = T::signature_by_selector; }
    // use ditto_devnet::bindings::avs_directory::DevnetAVSDirectory::DevnetAVSDirectoryInstance::{AVSMetadataURIUpdated_filter, EIP712DomainChanged_filter, OPERATOR_AVS_REGISTRATION_TYPEHASH, address, at, avsOperatorStatus, calculateOperatorAVSRegistrationDigestHash, call_builder, delegation, deploy, deploy_builder, deregisterOperatorFromAVS, eip712Domain, event_filter, new, operatorSaltIsSpent, provider, registerOperatorToAVS, set_address, updateAVSMetadataURI, with_cloned_provider};
    { use ditto_devnet::bindings::counter::OccurrenceCounter::OccurrenceCounterCalls as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::name_by_selector; let _ = T::signature_by_selector; }
    { use ditto_devnet::bindings::counter::OccurrenceCounter::OccurrenceCounterEvents as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::name_by_selector; let _ = T::recorded; let _ = T::signature_by_selector; }
    // use ditto_devnet::bindings::counter::OccurrenceCounter::OccurrenceCounterInstance::{Recorded_filter, address, at, call_builder, count, deploy, deploy_builder, event_filter, new, provider, record, set_address, total, with_cloned_provider};
    { use ditto_devnet::bindings::curated_calls::CuratedCalls::CuratedCallsCalls as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::name_by_selector; let _ = T::signature_by_selector; }
    { use ditto_devnet::bindings::curated_calls::CuratedCalls::CuratedCallsErrors as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::budget_exceeded; let _ = T::call_out_of_limits; let _ = T::calls_malformed; let _ = T::chunk_too_large; let _ = T::deployment_failed; let _ = T::limits_invalid; let _ = T::mode_refused; let _ = T::name_by_selector; let _ = T::no_calls; let _ = T::not_followed; let _ = T::nothing_to_follow; let _ = T::only_execute; let _ = T::signature_by_selector; let _ = T::target_refused; }
    { use ditto_devnet::bindings::curated_calls::CuratedCalls::CuratedCallsEvents as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::followed; let _ = T::left; let _ = T::name_by_selector; let _ = T::signature_by_selector; }
    { use ditto_devnet::bindings::curated_vault::CuratedVault::CuratedVaultCalls as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::name_by_selector; let _ = T::signature_by_selector; }
    { use ditto_devnet::bindings::curated_vault::CuratedVault::CuratedVaultErrors as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::address_empty_code; let _ = T::erc_7579_decoding_error; let _ = T::erc_7579_unsupported_exec_type; let _ = T::failed_call; let _ = T::gas_price_too_high; let _ = T::insufficient_balance; let _ = T::name_by_selector; let _ = T::not_due; let _ = T::only_curated_calls; let _ = T::only_ditto_entry_point; let _ = T::ownable_invalid_owner; let _ = T::ownable_unauthorized_account; let _ = T::prefund_failed; let _ = T::signature_by_selector; let _ = T::transfer_returned_false; let _ = T::workflow_unknown; }
    { use ditto_devnet::bindings::curated_vault::CuratedVault::CuratedVaultEvents as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::erc_7579_try_execute_fail; let _ = T::name_by_selector; let _ = T::ownership_transferred; let _ = T::signature_by_selector; }
    { use ditto_devnet::bindings::curated_vault::CuratedVault::ExecType as T; let _ = T::NAME; let _ = T::abi_encode; let _ = T::abi_encode_packed; let _ = T::from_underlying; let _ = T::into_underlying; }
    { use ditto_devnet::bindings::delegation_manager::DevnetDelegationManager::DevnetDelegationManagerCalls as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::name_by_selector; let _ = T::signature_by_selector; }
    { use ditto_devnet::bindings::delegation_manager::DevnetDelegationManager::DevnetDelegationManagerErrors as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::actively_delegated; let _ = T::caller_cannot_undelegate; let _ = T::fully_slashed; let _ = T::input_array_length_mismatch; let _ = T::name_by_selector; let _ = T::not_actively_delegated; let _ = T::only_allocation_manager; let _ = T::only_underlying_token; let _ = T::operator_not_registered; let _ = T::operators_cannot_undelegate; let _ = T::safe_erc_20_failed_operation; let _ = T::signature_by_selector; let _ = T::slash_resolution_delay_not_elapsed; let _ = T::withdrawal_delay_not_elapsed; let _ = T::withdrawal_not_queued; let _ = T::withdrawer_not_caller; }
    { use ditto_devnet::bindings::delegation_manager::DevnetDelegationManager::DevnetDelegationManagerEvents as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::burn_or_redistributable_shares_decreased; let _ = T::name_by_selector; let _ = T::signature_by_selector; let _ = T::slashing_withdrawal_completed; let _ = T::slashing_withdrawal_queued; let _ = T::staker_delegated; let _ = T::staker_undelegated; }
    // use ditto_devnet::bindings::delegation_manager::DevnetDelegationManager::DevnetDelegationManagerInstance::{BurnOrRedistributableSharesDecreased_filter, SlashingWithdrawalCompleted_filter, SlashingWithdrawalQueued_filter, StakerDelegated_filter, StakerUndelegated_filter, address, allocationManager, at, calculateWithdrawalRoot, call_builder, clearBurnOrRedistributableShares, completeQueuedWithdrawal, completeQueuedWithdrawals, cumulativeWithdrawalsQueued, delegateTo, delegatedTo, deploy, deploy_builder, depositIntoStrategy, event_filter, getDepositedShares, getOperatorsShares, getQueuedWithdrawals, getWithdrawableShares, isDelegated, isOperator, minWithdrawalDelayBlocks, new, provider, queueWithdrawals, registerAsOperator, setAllocationManager, setShares, set_address, slashOperatorShares, strategyManager, undelegate, with_cloned_provider};
    { use ditto_devnet::bindings::entry_point::EntryPoint::EntryPointCalls as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::name_by_selector; let _ = T::signature_by_selector; }
    // use ditto_devnet::bindings::entry_point::EntryPoint::EntryPointInstance::{address, at, balanceOf, call_builder, depositTo, event_filter, new, provider, set_address, with_cloned_provider};
    { use ditto_devnet::bindings::oracle::DemoOracle::DemoOracleCalls as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::name_by_selector; let _ = T::signature_by_selector; }
    { use ditto_devnet::bindings::oracle::DemoOracle::DemoOracleEvents as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::answer_updated; let _ = T::name_by_selector; let _ = T::signature_by_selector; }
    { use ditto_devnet::bindings::pool::DemoPool::DemoPoolCalls as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::name_by_selector; let _ = T::signature_by_selector; }
    { use ditto_devnet::bindings::pool::DemoPool::DemoPoolErrors as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::name_by_selector; let _ = T::price_moved; let _ = T::signature_by_selector; }
    { use ditto_devnet::bindings::pool::DemoPool::DemoPoolEvents as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::name_by_selector; let _ = T::signature_by_selector; let _ = T::traded; }
    // use ditto_devnet::bindings::pool::DemoPool::DemoPoolInstance::{Traded_filter, address, at, call_builder, contest, contested, deploy, deploy_builder, event_filter, new, provider, set_address, trade, trades, with_cloned_provider};
    { use ditto_devnet::bindings::rewards_coordinator::DevnetRewardsCoordinator::DevnetRewardsCoordinatorCalls as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::name_by_selector; let _ = T::signature_by_selector; }
    { use ditto_devnet::bindings::rewards_coordinator::DevnetRewardsCoordinator::DevnetRewardsCoordinatorErrors as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::amount_exceeds_max; let _ = T::amount_is_zero; let _ = T::appointee_already_set; let _ = T::duration_exceeds_max; let _ = T::duration_is_zero; let _ = T::input_array_length_zero; let _ = T::invalid_address_zero; let _ = T::invalid_duration_remainder; let _ = T::invalid_operator_set; let _ = T::invalid_permissions; let _ = T::invalid_start_timestamp_remainder; let _ = T::name_by_selector; let _ = T::not_admin; let _ = T::operators_not_in_ascending_order; let _ = T::previous_split_pending; let _ = T::safe_erc_20_failed_operation; let _ = T::signature_by_selector; let _ = T::split_exceeds_max; let _ = T::start_timestamp_too_far_in_past; let _ = T::strategies_not_in_ascending_order; let _ = T::strategy_not_whitelisted; let _ = T::submission_not_retroactive; let _ = T::unauthorized_caller; }
    { use ditto_devnet::bindings::rewards_coordinator::DevnetRewardsCoordinator::DevnetRewardsCoordinatorEvents as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::claimer_for_set; let _ = T::name_by_selector; let _ = T::operator_directed_avs_rewards_submission_created; let _ = T::operator_directed_operator_set_rewards_submission_created; let _ = T::signature_by_selector; }
    // use ditto_devnet::bindings::rewards_coordinator::DevnetRewardsCoordinator::DevnetRewardsCoordinatorInstance::{CALCULATION_INTERVAL_SECONDS, ClaimerForSet_filter, MAX_RETROACTIVE_LENGTH, MAX_REWARDS_DURATION, OperatorDirectedAVSRewardsSubmissionCreated_filter, OperatorDirectedOperatorSetRewardsSubmissionCreated_filter, activationDelay, addStrategiesToDepositWhitelist, address, allocationManager, at, call_builder, canCall, claimerFor, createOperatorDirectedAVSRewardsSubmission, createOperatorDirectedOperatorSetRewardsSubmission, defaultOperatorSplitBips, deploy, deploy_builder, event_filter, getOperatorSetSplit, new, permissionController, provider, removeStrategiesFromDepositWhitelist, setAppointee, setClaimerFor, setOperatorSetSplit, set_address, strategyIsWhitelistedForDeposit, submissionNonce, with_cloned_provider};
    { use ditto_devnet::bindings::strategy::DevnetStrategy::DevnetStrategyCalls as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::name_by_selector; let _ = T::signature_by_selector; }
    // use ditto_devnet::bindings::strategy::DevnetStrategy::DevnetStrategyInstance::{address, at, call_builder, deploy, deploy_builder, event_filter, new, provider, rate, setRate, set_address, sharesToUnderlyingView, underlyingToken, with_cloned_provider};
    { use ditto_devnet::bindings::token::DemoToken::DemoTokenCalls as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::name_by_selector; let _ = T::signature_by_selector; }
    { use ditto_devnet::bindings::token::DemoToken::DemoTokenErrors as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::erc_20_insufficient_allowance; let _ = T::erc_20_insufficient_balance; let _ = T::erc_20_invalid_approver; let _ = T::erc_20_invalid_receiver; let _ = T::erc_20_invalid_sender; let _ = T::erc_20_invalid_spender; let _ = T::name_by_selector; let _ = T::signature_by_selector; }
    { use ditto_devnet::bindings::token::DemoToken::DemoTokenEvents as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::approval; let _ = T::name_by_selector; let _ = T::signature_by_selector; let _ = T::transfer; }
    // use ditto_devnet::bindings::token::DemoToken::DemoTokenInstance::{Approval_filter, Transfer_filter, address, allowance, approve, at, balanceOf, call_builder, decimals, deploy, deploy_builder, event_filter, mint, name, new, provider, set_address, symbol, totalSupply, transfer, transferFrom, with_cloned_provider};
    { use ditto_devnet::bindings::vault::DemoVault::DemoVaultCalls as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::name_by_selector; let _ = T::signature_by_selector; }
    { use ditto_devnet::bindings::vault::DemoVault::DemoVaultErrors as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::name_by_selector; let _ = T::share_above_whole; let _ = T::signature_by_selector; }
    { use ditto_devnet::bindings::vault::DemoVault::DemoVaultEvents as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::name_by_selector; let _ = T::rebalanced; let _ = T::signature_by_selector; }
    { use ditto_devnet::chance::Chance as T; let _ = T::below; let _ = T::new; }
    { use ditto_devnet::congestion::Builder as T; let _ = T::new; let _ = T::run; }
    { use ditto_devnet::congestion::Pool as T; let _ = T::start; }
    { use ditto_devnet::congestion::Submissions as T; let _ = T::ok; }
    { use ditto_devnet::convictions::Court as T; let _ = T::open; let _ = T::slashed; }
    { use ditto_devnet::deaths::Deaths as T; let _ = T::is_down; let _ = T::kills; let _ = T::next_ms; let _ = T::planned; let _ = T::strike; }
    { use ditto_devnet::governance::Governance as T; let _ = T::power; }
    { use ditto_devnet::keys::Seed as T; let _ = T::address; let _ = T::bls; let _ = T::ecdsa; let _ = T::new; }
    { use ditto_devnet::money::Balance as T; let _ = T::of; let _ = T::unexplained; }
    { use ditto_devnet::money::BalanceTracker as T; let _ = T::close; let _ = T::open; }
    // use ditto_devnet::money::Party::{new};
    { use ditto_devnet::nodes::Nodes as T; let _ = T::all; }
    { use ditto_devnet::observe::chain::ChainWatch as T; let _ = T::follow; let _ = T::new; let _ = T::performer; let _ = T::submissions; }
    { use ditto_devnet::observe::ledger::Ledger as T; let _ = T::by_trigger; let _ = T::due; let _ = T::executed; let _ = T::executed_per_slot; let _ = T::fates; let _ = T::gas_per_second; let _ = T::latencies; let _ = T::new; let _ = T::note; let _ = T::note_counted; let _ = T::note_rejected; let _ = T::note_signal; let _ = T::questions; let _ = T::reached; let _ = T::unexpected; }
    { use ditto_devnet::observe::load::LoadWatch as T; let _ = T::load; let _ = T::look; }
    { use ditto_devnet::observe::scrape::Metrics as T; let _ = T::by_label; let _ = T::parse; let _ = T::sums; let _ = T::total; }
    { use ditto_devnet::observe::scrape::Scraper as T; let _ = T::measured; let _ = T::of; let _ = T::scrape; let _ = T::scrape_all; }
    { use ditto_devnet::observe::slots::SlotLine as T; let _ = T::head; let _ = T::of; }
    { use ditto_devnet::observe::speed::Speed as T; let _ = T::sample; let _ = T::take; }
    { use ditto_devnet::observe::time::Clocked as T; let _ = T::now; }
    { use ditto_devnet::observe::time::Time as T; let _ = T::busy; let _ = T::since; let _ = T::with_stages; }
    { use ditto_devnet::options::Options as T; let _ = T::has_stake; let _ = T::pin_lag; }
    { use ditto_devnet::process::Children as T; let _ = T::end; let _ = T::get; let _ = T::give_way; let _ = T::kill; let _ = T::pids; let _ = T::reap; let _ = T::restart; let _ = T::start; let _ = T::tail; }
    // use ditto_devnet::process::Children::{all_run};
    { use ditto_devnet::process::Process as T; let _ = T::pid; let _ = T::runs; }
    { use ditto_devnet::ramp::Ramp as T; let _ = T::into_steps; let _ = T::look; let _ = T::new; let _ = T::over; }
    { use ditto_devnet::report::Money as T; let _ = T::of; }
    { use ditto_devnet::report::Report as T; let _ = T::new; }
    { use ditto_devnet::restaking::Restaking as T; let _ = T::chain; let _ = T::contracts; let _ = T::followed; let _ = T::judged; let _ = T::report; let _ = T::shift; let _ = T::start; let _ = T::table; }
    { use ditto_devnet::rewards::Treasury as T; let _ = T::contract; let _ = T::pay_out; let _ = T::start; }
    { use ditto_devnet::setup::Network as T; let _ = T::chain_config; let _ = T::pins; }
    { use ditto_devnet::setup::Operator as T; let _ = T::name; let _ = T::signer_address; }
    { use ditto_devnet::setup::growth::Growth as T; let _ = T::burst; let _ = T::numbers; let _ = T::steps; let _ = T::steps_of; let _ = T::to; }
    { use ditto_devnet::setup::workflows::Example as T; let _ = T::code; let _ = T::is_counted; let _ = T::name; let _ = T::of; }
    { use ditto_devnet::setup::workflows::Window as T; let _ = T::last; let _ = T::slots_of; }
    { use ditto_devnet::stakers::StakerFund as T; let _ = T::paid; let _ = T::start; }
    { use ditto_devnet::targets::Targets as T; let _ = T::write; }
    { use ditto_devnet::transactions::Row as T; let _ = T::add; let _ = T::finish; let _ = T::new; }
    { use ditto_devnet::transactions::Sender as T; let _ = T::address; let _ = T::deploy; let _ = T::deploys_at; let _ = T::funded; }
    // use ditto_devnet::transactions::Sender::{call};
    { use ditto_devnet::triggers::Pins as T; let _ = T::at; }
    { use ditto_devnet::triggers::Trigger as T; let _ = T::asks_chain; let _ = T::due; let _ = T::has_turn_in; let _ = T::name; let _ = T::of; let _ = T::published; }
    { use ditto_devnet::vaults::moments::Moments as T; let _ = T::counts; let _ = T::made_later; let _ = T::note; let _ = T::note_counted; let _ = T::vaults; }
    // use ditto_devnet::vaults::moments::Moments::{new};
    { use ditto_devnet::vaults::moments::Plan as T; let _ = T::of; }
    { use ditto_devnet::vaults::setup::Vaults as T; let _ = T::owner; let _ = T::schedule; }
    { use ditto_devnet::vaults::watch::VaultsReport as T; let _ = T::ok; }
    { use ditto_devnet::vaults::watch::VaultsWatch as T; let _ = T::has_killed; let _ = T::has_killed_any; let _ = T::is_over; let _ = T::look; let _ = T::parties; let _ = T::report; let _ = T::start; }
    { use ditto_devnet::watch::Watch as T; let _ = T::audit; let _ = T::new; let _ = T::report; let _ = T::run; let _ = T::steps; let _ = T::with_stake; let _ = T::with_vaults; }
    { use ditto_evm::Block as T; let _ = T::read; }
    { use ditto_evm::Call as T; let _ = T::read; let _ = T::read_with; }
    { use ditto_evm::Code as T; let _ = T::bytes; let _ = T::hash; let _ = T::new; }
    { use ditto_evm::Course as T; let _ = T::depends_on_gas; let _ = T::enough_gas; let _ = T::spent; }
    { use ditto_evm::Elsewhere as T; let _ = T::ALL; let _ = T::label; }
    { use ditto_evm::Fork as T; let _ = T::named; }
    { use ditto_evm::Rules as T; let _ = T::anvil; let _ = T::of; }
    // use ditto_evm::State::{account, block_hash, code, hashed, read_balance, read_volatile, slot};
    { use ditto_executor::backoff::Doubts as T; let _ = T::ran; let _ = T::refused; let _ = T::waits; }
    { use ditto_executor::budget::SimulationBudget as T; let _ = T::new; }
    { use ditto_executor::checks::Checks as T; let _ = T::keep; let _ = T::of; let _ = T::open; let _ = T::writer; }
    { use ditto_executor::checks::Records as T; let _ = T::between; let _ = T::show; }
    { use ditto_executor::contracts::DittoEntryPoint::DittoEntryPointCalls as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::name_by_selector; let _ = T::signature_by_selector; }
    { use ditto_executor::contracts::DittoEntryPoint::DittoEntryPointErrors as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::ditto_entry_point_already_arranged; let _ = T::ditto_entry_point_already_initialized; let _ = T::ditto_entry_point_already_registered; let _ = T::ditto_entry_point_already_running; let _ = T::ditto_entry_point_already_start_params_initialized; let _ = T::ditto_entry_point_deposit_too_high; let _ = T::ditto_entry_point_deposit_too_low; let _ = T::ditto_entry_point_epoch_not_over; let _ = T::ditto_entry_point_no_signer; let _ = T::ditto_entry_point_no_stake; let _ = T::ditto_entry_point_no_takeover; let _ = T::ditto_entry_point_not_arranged; let _ = T::ditto_entry_point_not_dead; let _ = T::ditto_entry_point_not_enough_gas; let _ = T::ditto_entry_point_not_on_duty; let _ = T::ditto_entry_point_not_registered; let _ = T::ditto_entry_point_not_runnable; let _ = T::ditto_entry_point_only_operator; let _ = T::ditto_entry_point_operator_not_registered; let _ = T::ditto_entry_point_params_out_of_bounds; let _ = T::ditto_entry_point_prefund_too_low; let _ = T::ditto_entry_point_signer_in_use; let _ = T::ditto_entry_point_stake_too_low; let _ = T::ditto_entry_point_start_params_missing; let _ = T::ditto_entry_point_strategy_in_use; let _ = T::ditto_entry_point_strategy_unknown; let _ = T::ditto_entry_point_too_many_strategies; let _ = T::ditto_entry_point_unexpected_ether; let _ = T::ditto_entry_point_workflow_reverted; let _ = T::ditto_entry_point_wrong_header; let _ = T::name_by_selector; let _ = T::ownable_new_owner_cannot_be_address_zero; let _ = T::ownable_sender_is_not_owner; let _ = T::signature_by_selector; let _ = T::transfer_helper_safe_transfer_native_error; }
    { use ditto_executor::contracts::DittoEntryPoint::DittoEntryPointEvents as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::ditto_entry_point_cancel_workflow; let _ = T::ditto_entry_point_credited; let _ = T::ditto_entry_point_entry_deposit_changed; let _ = T::ditto_entry_point_epoch_arranged; let _ = T::ditto_entry_point_epoch_begun; let _ = T::ditto_entry_point_executer_register; let _ = T::ditto_entry_point_executer_unregister; let _ = T::ditto_entry_point_executor_paid; let _ = T::ditto_entry_point_gas_unpaid; let _ = T::ditto_entry_point_minimum_stake_changed; let _ = T::ditto_entry_point_params_changed; let _ = T::ditto_entry_point_prefund_refused; let _ = T::ditto_entry_point_register_workflow; let _ = T::ditto_entry_point_signer_changed; let _ = T::ditto_entry_point_strategy_changed; let _ = T::ditto_entry_point_turn_taken_over; let _ = T::ditto_entry_point_workflow_failed; let _ = T::ditto_entry_point_workflow_success; let _ = T::name_by_selector; let _ = T::ownership_transfer_started; let _ = T::ownership_transferred; let _ = T::signature_by_selector; }
    { use ditto_executor::contracts::fees::ProtocolFees::ProtocolFeesCalls as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::name_by_selector; let _ = T::signature_by_selector; }
    { use ditto_executor::contracts::fees::ProtocolFees::ProtocolFeesErrors as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::above_ceiling; let _ = T::name_by_selector; let _ = T::ownable_invalid_owner; let _ = T::ownable_unauthorized_account; let _ = T::renunciation_not_offered; let _ = T::signature_by_selector; let _ = T::terms_not_due; }
    { use ditto_executor::contracts::fees::ProtocolFees::ProtocolFeesEvents as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::automation_fees_announced; let _ = T::automation_fees_changed; let _ = T::execution_terms_announced; let _ = T::execution_terms_changed; let _ = T::instant_fees_announced; let _ = T::instant_fees_changed; let _ = T::name_by_selector; let _ = T::ownership_transfer_started; let _ = T::ownership_transferred; let _ = T::signature_by_selector; let _ = T::treasury_announced; let _ = T::treasury_changed; }
    { use ditto_executor::contracts::run_meter::RunMeter::RunMeterCalls as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::name_by_selector; let _ = T::signature_by_selector; }
    { use ditto_executor::epochs::Progress as T; let _ = T::of; }
    { use ditto_executor::flight::InFlight as T; let _ = T::get; let _ = T::outlook; let _ = T::set; }
    { use ditto_executor::flight::Payload as T; let _ = T::sign; }
    { use ditto_executor::flight::Purpose as T; let _ = T::LABELS; let _ = T::label; }
    { use ditto_executor::hindrance::Hindrance as T; let _ = T::NAMES; let _ = T::cause; let _ = T::foreseen; let _ = T::name; let _ = T::remedy; let _ = T::unpaid; }
    { use ditto_executor::node::Node as T; let _ = T::account; let _ = T::connect; }
    // use ditto_executor::node::Node::{call};
    { use ditto_executor::receipt::Brought as T; let _ = T::read; }
    { use ditto_executor::service::Executor as T; let _ = T::alone; let _ = T::depths; let _ = T::fault; let _ = T::report; let _ = T::shutdown; let _ = T::stand_alone; let _ = T::start; }
    { use ditto_executor::situation::Role as T; let _ = T::said; }
    { use ditto_executor::situation::Situation as T; let _ = T::next_slot; let _ = T::read; let _ = T::slot; }
    { use ditto_executor::standing::ExecutorStatus as T; let _ = T::is_on_duty; let _ = T::next_turn; let _ = T::passed; let _ = T::read; }
    { use ditto_executor::tally::Tally as T; let _ = T::add; let _ = T::end; let _ = T::keep; let _ = T::kept_in; let _ = T::read; }
    { use ditto_executor::tally::Totals as T; let _ = T::took_part; let _ = T::while_silent; }
    { use ditto_executor::turn::Turn as T; let _ = T::at; let _ = T::blind; let _ = T::by_clock; let _ = T::expect; let _ = T::foresee; let _ = T::has_twin; let _ = T::hindered; let _ = T::is_under_way; let _ = T::left; let _ = T::new; let _ = T::sent; let _ = T::still; let _ = T::unseen; let _ = T::wanted; }
    { use ditto_executor::workflows::Workflows as T; let _ = T::follow; let _ = T::from_place; }
    { use ditto_forks::Recorded as T; let _ = T::read; let _ = T::replay; let _ = T::replay_at; let _ = T::run; let _ = T::submit; }
    { use ditto_forks::Transaction as T; let _ = T::read; }
    { use ditto_fuzz::Target as T; let _ = T::ALL; let _ = T::write_seeds; }
    { use ditto_harness::eth_call::Node as T; let _ = T::both; let _ = T::here; let _ = T::params; let _ = T::pin; let _ = T::start; let _ = T::there; }
    { use ditto_harness::executor::Anvil as T; let _ = T::balance; let _ = T::mine; let _ = T::next_base_fee; let _ = T::nonce; let _ = T::number; let _ = T::pending; let _ = T::set_balance; }
    // use ditto_harness::executor::Anvil::{ask};
    { use ditto_harness::executor::Fixture as T; let _ = T::active; let _ = T::before_the_revision; let _ = T::checks; let _ = T::epoch; let _ = T::executor; let _ = T::executor_that_keeps; let _ = T::executor_with; let _ = T::idle; let _ = T::is_on_duty; let _ = T::is_on_duty_in; let _ = T::new; let _ = T::operator; let _ = T::revise; let _ = T::status; let _ = T::vault; let _ = T::vault_that_pays; }
    // use ditto_harness::executor::Fixture::{mine_until, send, view, wait_until};
    { use ditto_harness::executor::Running as T; let _ = T::totals; }
    { use ditto_harness::operator::Fixture as T; let _ = T::run; let _ = T::stage; let _ = T::start; }
    { use ditto_harness::operator::Stage as T; let _ = T::abstain; let _ = T::build; }
    { use ditto_harness::proxy::Anvil as T; let _ = T::ask; let _ = T::block; let _ = T::emit; let _ = T::mine; let _ = T::set_block_number; let _ = T::set_number; let _ = T::start; let _ = T::start_as; let _ = T::start_on; }
    { use ditto_harness::proxy::Proxy as T; let _ = T::asked; let _ = T::batches; let _ = T::be; let _ = T::be_for; let _ = T::forget; let _ = T::held; let _ = T::most_in_flight; let _ = T::release; let _ = T::requests; let _ = T::start; let _ = T::start_at; }
    { use ditto_harness::sandbox::Sdk as T; let _ = T::all; let _ = T::input; }
    { use ditto_harness::settlement::Anvil as T; let _ = T::start; }
    { use ditto_harness::settlement::Chain as T; let _ = T::ask; let _ = T::cap_attesters; let _ = T::commit_set; let _ = T::create; let _ = T::deposit; let _ = T::domain; let _ = T::end_grace; let _ = T::executions; let _ = T::fund; let _ = T::jail; let _ = T::propose; let _ = T::record; let _ = T::revert; let _ = T::send; let _ = T::slot; let _ = T::start; let _ = T::start_with; let _ = T::task; }
    { use ditto_network::Deployment as T; let _ = T::address; let _ = T::find; let _ = T::of; }
    { use ditto_network::Endpoints as T; let _ = T::connect; }
    { use ditto_network::Kind as T; let _ = T::ALL; let _ = T::name; }
    { use ditto_network::Layout as T; let _ = T::address; let _ = T::contracts; }
    { use ditto_network::Plan as T; let _ = T::split; }
    // use ditto_network::Planner::{run};
    { use ditto_network::Spec as T; let _ = T::layout; }
    { use ditto_network::Step as T; let _ = T::intent; }
    { use ditto_network::Wallet as T; let _ = T::address; let _ = T::check_funds; let _ = T::open; let _ = T::send; }
    { use ditto_network::pending::Pending as T; let _ = T::apply; let _ = T::withdraw; }
    { use ditto_operator::activation::Presence as T; let _ = T::begin; let _ = T::end; }
    { use ditto_operator::agreement::Agreement as T; let _ = T::decided; let _ = T::lacking; let _ = T::proposal; }
    { use ditto_operator::attention::Attention as T; let _ = T::note; let _ = T::rule; let _ = T::set_rule; let _ = T::silences; }
    { use ditto_operator::attention::Reporter as T; let _ = T::follow; }
    { use ditto_operator::attention::Rule as T; let _ = T::attention; let _ = T::epoch; let _ = T::is_on; let _ = T::known_for; let _ = T::read; }
    { use ditto_operator::attest::Journal as T; let _ = T::failed; let _ = T::has_paused; let _ = T::identity; let _ = T::init; let _ = T::open; let _ = T::opens; let _ = T::over; let _ = T::path; let _ = T::pause; let _ = T::propose; let _ = T::record; let _ = T::replace; let _ = T::rest; let _ = T::store; let _ = T::told; let _ = T::update_time; let _ = T::wait_for; }
    { use ditto_operator::attest::interchange::Exporting as T; let _ = T::open; let _ = T::retire; }
    { use ditto_operator::attest::resend::Sent as T; let _ = T::note; let _ = T::open; let _ = T::seen_to; }
    // use ditto_operator::attest::resend::Sent::{past};
    { use ditto_operator::author_api::Recent as T; let _ = T::note; let _ = T::of; }
    { use ditto_operator::board::Board as T; let _ = T::begin; let _ = T::certified; let _ = T::chain_backlog; let _ = T::due; let _ = T::follow; let _ = T::forget; let _ = T::last_certificate; let _ = T::last_vote; let _ = T::late; let _ = T::new; let _ = T::of; let _ = T::overload; let _ = T::prepare; let _ = T::recent; let _ = T::voted; }
    // use ditto_operator::board::Board::{deferred, no_room, note, put_off, record, tell};
    { use ditto_operator::build::Finding as T; let _ = T::event; let _ = T::label; }
    { use ditto_operator::challenges::Challenger as T; let _ = T::accused; let _ = T::ask; let _ = T::find; let _ = T::judge; let _ = T::rank; let _ = T::simulate; }
    { use ditto_operator::challenges::SlasherClient as T; let _ = T::simulate; }
    { use ditto_operator::challenges::Watcher as T; let _ = T::follow; }
    { use ditto_operator::commands::executor::ExecutorTarget as T; let _ = T::connect; let _ = T::follow; let _ = T::of; }
    // use ditto_operator::commands::leaving::Former::{find};
    { use ditto_operator::commands::leaving::Leaving as T; let _ = T::advice; }
    { use ditto_operator::commands::leaving::OblsView as T; let _ = T::replaced; }
    // use ditto_operator::commands::leaving::OblsView::{left};
    { use ditto_operator::config::KeysConfig as T; let _ = T::open_signer; }
    { use ditto_operator::config::OperatorConfig as T; let _ = T::contracts; let _ = T::load; let _ = T::shared; }
    { use ditto_operator::config::StakeConfig as T; let _ = T::check; let _ = T::l1; let _ = T::schedule; }
    { use ditto_operator::config::WorkersConfig as T; let _ = T::is_exposed; }
    { use ditto_operator::costs::Costs as T; let _ = T::acquire; let _ = T::are_high; let _ = T::charge; let _ = T::leave; let _ = T::new; let _ = T::note; let _ = T::weight; }
    { use ditto_operator::curated::Follow as T; let _ = T::applies_from; let _ = T::encode; let _ = T::in_force; let _ = T::read; }
    { use ditto_operator::dry_run::DryRuns as T; let _ = T::dry_run; let _ = T::limits; let _ = T::measure; let _ = T::meter; let _ = T::session_state; let _ = T::standing; let _ = T::standing_at; let _ = T::start; let _ = T::storage_price; }
    { use ditto_operator::feeds::Feeds as T; let _ = T::add; let _ = T::advance; let _ = T::at; let _ = T::held; let _ = T::inputs; let _ = T::new; let _ = T::proposed; }
    // use ditto_operator::feeds::Feeds::{declare};
    { use ditto_operator::feeds::Inputs as T; let _ = T::bytes; let _ = T::for_script; }
    { use ditto_operator::gate::Gate as T; let _ = T::is_void; let _ = T::open; let _ = T::shut; let _ = T::void; }
    // use ditto_operator::gate::Gate::{pass};
    { use ditto_operator::history::Event as T; let _ = T::decision; let _ = T::is_end; let _ = T::is_shown; }
    { use ditto_operator::history::History as T; let _ = T::start; let _ = T::telling; }
    // use ditto_operator::history::History::{record, tell};
    { use ditto_operator::history::Line as T; let _ = T::occurrence; }
    { use ditto_operator::history::ends::Endings as T; let _ = T::follow; }
    { use ditto_operator::income::Income as T; let _ = T::follow; let _ = T::show; }
    { use ditto_operator::ingest::Registry as T; let _ = T::codes; let _ = T::forget_unused_code; let _ = T::has_code; let _ = T::new; let _ = T::probe; let _ = T::running; let _ = T::stored; let _ = T::take_changes; let _ = T::workflow; let _ = T::workflows; }
    // use ditto_operator::ingest::Registry::{sync};
    { use ditto_operator::ingest::Scheduler as T; let _ = T::new; }
    { use ditto_operator::ingest::Trigger as T; let _ = T::fires; let _ = T::is_cron; let _ = T::is_schedule; let _ = T::may_fire; let _ = T::parse; let _ = T::reads_a_chain; }
    // use ditto_operator::ingest::Trigger::{parse_all};
    { use ditto_operator::ingest::Workflow as T; let _ = T::allows; let _ = T::allows_in; let _ = T::bare; let _ = T::chains; let _ = T::conditions; let _ = T::crossing; let _ = T::due_slots; let _ = T::events; let _ = T::events_since; let _ = T::feed_triggers; let _ = T::feeds; let _ = T::first_attempt; let _ = T::first_due_time; let _ = T::first_moment; let _ = T::first_turn; let _ = T::has_crossing; let _ = T::has_period_until; let _ = T::has_triggers; let _ = T::is_armed; let _ = T::is_known_in; let _ = T::is_open; let _ = T::is_scheduled; let _ = T::is_serial; let _ = T::keeps_state; let _ = T::lane; let _ = T::last_due_time; let _ = T::late_slots; let _ = T::limit; let _ = T::may_be_due; let _ = T::new; let _ = T::next_due_time; let _ = T::payer; let _ = T::paymaster; let _ = T::publication; let _ = T::replaces; let _ = T::running; let _ = T::schedule_names; let _ = T::script_args; let _ = T::takeover; let _ = T::takeover_from; let _ = T::takes_turns; let _ = T::uses_feeds; }
    { use ditto_operator::ingest::due::Occurrences as T; let _ = T::attempts; let _ = T::evaluate; let _ = T::look_at; let _ = T::new; let _ = T::save; let _ = T::unspent; }
    // use ditto_operator::ingest::due::Occurrences::{checks, looks};
    { use ditto_operator::ingest::due::Position as T; let _ = T::of; }
    { use ditto_operator::ingest::options::Options as T; let _ = T::read; let _ = T::write; }
    { use ditto_operator::ingest::triggers::Calendar as T; let _ = T::fields; let _ = T::skipped_between; let _ = T::zone; }
    { use ditto_operator::ingest::triggers::Condition as T; let _ = T::holds; let _ = T::parse; let _ = T::published; }
    { use ditto_operator::ingest::triggers::EventFilter as T; let _ = T::log_topics; let _ = T::matches; let _ = T::parse; let _ = T::published; let _ = T::read; }
    { use ditto_operator::ingest::triggers::Span as T; let _ = T::of; }
    // use ditto_operator::keyring::Keys::{consensus, lacking, load, open, signer};
    { use ditto_operator::load::room::Room as T; let _ = T::add; let _ = T::batch_gas; let _ = T::is_full; let _ = T::is_scarce; let _ = T::measure; let _ = T::operations_left; let _ = T::set; }
    // use ditto_operator::load::room::Room::{fitting};
    { use ditto_operator::load_control::LoadControl as T; let _ = T::acquire; let _ = T::begin; let _ = T::limit_to; let _ = T::new; let _ = T::place; }
    // use ditto_operator::load_control::LoadControl::{proposed};
    { use ditto_operator::load_control::Place as T; let _ = T::early; let _ = T::measure; }
    { use ditto_operator::membership::L1 as T; let _ = T::find; let _ = T::position; }
    { use ditto_operator::membership::Position as T; let _ = T::allocate; let _ = T::deposit; let _ = T::join; let _ = T::register; }
    { use ditto_operator::membership::Step as T; let _ = T::send; }
    { use ditto_operator::membership::executor::Registration as T; let _ = T::next; let _ = T::signed_by; }
    { use ditto_operator::messages::Note as T; let _ = T::send; }
    { use ditto_operator::messages::SlotContext as T; let _ = T::is_early; let _ = T::seed; }
    { use ditto_operator::messages::Trouble as T; let _ = T::label; }
    { use ditto_operator::node::Node as T; let _ = T::executor; let _ = T::fault; let _ = T::has_twin; let _ = T::presence; let _ = T::shutdown; let _ = T::start; }
    { use ditto_operator::observe::failures::Failures as T; let _ = T::count; let _ = T::explain; let _ = T::failed; let _ = T::set_index_delay; let _ = T::watch; }
    { use ditto_operator::offers::Offers as T; let _ = T::agreed; let _ = T::hear; let _ = T::make; let _ = T::new; }
    { use ditto_operator::performances::Performances as T; let _ = T::bad; let _ = T::follow; let _ = T::judged; }
    { use ditto_operator::pipeline::hints::Hints as T; let _ = T::add; let _ = T::expect; let _ = T::found_work; let _ = T::is_new; let _ = T::is_rechecked; let _ = T::ran; let _ = T::take; }
    { use ditto_operator::pipeline::input::SlotInput as T; let _ = T::new; let _ = T::of; }
    { use ditto_operator::pipeline::values::Deliveries as T; let _ = T::routes; }
    { use ditto_operator::policy::Policy as T; let _ = T::allows_calls; let _ = T::check; let _ = T::check_paymaster; let _ = T::within; }
    { use ditto_operator::quota::Quota as T; let _ = T::admit; let _ = T::begin; let _ = T::capacity; let _ = T::has_deferred; let _ = T::has_lately_put_off; let _ = T::has_put_off; let _ = T::has_recently_deferred; let _ = T::is_overloaded; let _ = T::new; let _ = T::offer; let _ = T::open; let _ = T::planning; let _ = T::used_up; }
    { use ditto_operator::reads::ReadCache as T; let _ = T::at; let _ = T::chains; let _ = T::new; let _ = T::prefetch; let _ = T::slot; let _ = T::try_at; }
    { use ditto_operator::reads::SlotReads as T; let _ = T::chain_ids; let _ = T::configured_chains; let _ = T::new; let _ = T::read; let _ = T::try_read; }
    { use ditto_operator::registry::crossing::CrossingOption as T; let _ = T::resolve; }
    { use ditto_operator::registry::due_slots::Pace as T; let _ = T::slot_from; }
    { use ditto_operator::rules::Rules as T; let _ = T::adopt; }
    // use ditto_operator::simulate::Runs::{limits_of, submit, submit_observed};
    { use ditto_operator::slot::Engines as T; let _ = T::of; let _ = T::with; }
    { use ditto_operator::source::Source as T; let _ = T::entry_point; let _ = T::executor; let _ = T::listens; let _ = T::load; let _ = T::loaded; let _ = T::overrides; let _ = T::show; }
    { use ditto_operator::stake::Abstention as T; let _ = T::LABELS; let _ = T::label; let _ = T::may_pass; }
    { use ditto_operator::stake::Certify as T; let _ = T::new; }
    { use ditto_operator::stake::Commit as T; let _ = T::new; }
    { use ditto_operator::stake::Convictions as T; let _ = T::look; let _ = T::new; let _ = T::with_proofs; }
    { use ditto_operator::stake::Earnings as T; let _ = T::books; let _ = T::message; let _ = T::new; }
    { use ditto_operator::stake::Feed as T; let _ = T::gossiped; let _ = T::new; let _ = T::none; }
    { use ditto_operator::stake::OnL1 as T; let _ = T::of; }
    { use ditto_operator::stake::Report as T; let _ = T::new; let _ = T::show; }
    { use ditto_operator::stake::Rests as T; let _ = T::messages; }
    { use ditto_operator::stake::Stakers as T; let _ = T::look; let _ = T::new; }
    { use ditto_operator::stake::Verdicts as T; let _ = T::messages; }
    { use ditto_operator::standby::Ends as T; let _ = T::none; }
    { use ditto_operator::standby::Feed as T; let _ = T::direct; let _ = T::gossiped; let _ = T::new; let _ = T::none; let _ = T::own; }
    { use ditto_operator::standby::Standby as T; let _ = T::account; let _ = T::failed; let _ = T::fault; let _ = T::report; let _ = T::shutdown; let _ = T::start; }
    { use ditto_operator::status::StatusSource as T; let _ = T::answers; let _ = T::chains; let _ = T::executor; let _ = T::follow_balance; let _ = T::income; let _ = T::new; let _ = T::peers; let _ = T::stages; let _ = T::stake; let _ = T::standby; let _ = T::stands_by; }
    { use ditto_operator::turns::Turns as T; let _ = T::anew; let _ = T::approved; let _ = T::came_to_nothing; let _ = T::occurrence_came_to_nothing; let _ = T::open; let _ = T::record_empty_occurrence; let _ = T::record_empty_run; let _ = T::recreate; let _ = T::save; }
    // use ditto_operator::turns::Turns::{attempts};
    // use ditto_operator::workers::Fleet::{run, start};
    // use ditto_operator::workers::broker::Broker::{ask};
    { use ditto_operator::workers::broker::Dialer as T; let _ = T::connect; let _ = T::keep_connected; let _ = T::new; }
    { use ditto_operator::workers::wire::Hello as T; let _ = T::decode; }
    { use ditto_operator::workers::wire::Identity as T; let _ = T::accepts; let _ = T::of; }
    { use ditto_othentic::bls::MessagePoint as T; let _ = T::hash; let _ = T::words; }
    { use ditto_othentic::bls::PublicKey as T; let _ = T::from_words; let _ = T::verify; let _ = T::words; }
    { use ditto_othentic::bls::SecretKey as T; let _ = T::derive; let _ = T::public; let _ = T::sign; }
    { use ditto_othentic::bls::Signature as T; let _ = T::from_words; let _ = T::words; }
    // use ditto_othentic::bls::Signature::{aggregate};
    { use ditto_othentic::certificate::Certificate as T; let _ = T::call_data; }
    { use ditto_othentic::command::Cli as T; let _ = T::run; }
    { use ditto_othentic::message::Task as T; let _ = T::hash; let _ = T::performer_point; let _ = T::vote_hash; let _ = T::vote_point; }
    { use ditto_othentic::message::Verdict as T; let _ = T::from_approved; let _ = T::is_approved; let _ = T::opposite; }
    // use ditto_p2p::Admission::{admit};
    // use ditto_p2p::Identity::{consensus_key, is_remote, kind, sign_binding, sign_message};
    { use ditto_p2p::MessageToken as T; let _ = T::answer; let _ = T::detached; }
    { use ditto_p2p::Network as T; let _ = T::ban; let _ = T::listen_addresses; let _ = T::local_peer_id; let _ = T::over; let _ = T::peers; let _ = T::publish; let _ = T::recheck; let _ = T::report; let _ = T::send_vote; let _ = T::send_vote_to; let _ = T::subscribe; let _ = T::watch_listen_addresses; let _ = T::watch_others_rules; let _ = T::watch_peers; }
    { use ditto_p2p::Nowhere as T; let _ = T::reported; }
    { use ditto_p2p::P2pConfig as T; let _ = T::validate; }
    { use ditto_p2p::Role as T; let _ = T::address; let _ = T::collects; let _ = T::is_aggregator; }
    { use ditto_p2p::Topic as T; let _ = T::ALL; let _ = T::label; }
    // use ditto_p2p::Transport::{ban, publish, report, send_vote, send_vote_to};
    { use ditto_p2p::VoteReply as T; let _ = T::accept; let _ = T::answer; let _ = T::detached; let _ = T::duplicate; let _ = T::refuse; }
    { use ditto_package_files::Package as T; let _ = T::files; let _ = T::locate; }
    { use ditto_runtime::backoff::Exponential as T; let _ = T::delay; }
    { use ditto_sandbox::Edition as T; let _ = T::number; let _ = T::numbered; }
    { use ditto_sandbox::Event as T; let _ = T::bytes; }
    { use ditto_sandbox::Limits as T; let _ = T::times; let _ = T::within; }
    { use ditto_sandbox::Outcome as T; let _ = T::KINDS; let _ = T::kind; let _ = T::trouble; }
    { use ditto_sandbox::Protections as T; let _ = T::missing; let _ = T::sufficient; }
    { use ditto_sandbox::Read as T; let _ = T::beyond; let _ = T::log_range; let _ = T::method; let _ = T::params; }
    { use ditto_sandbox::ReadReply as T; let _ = T::answer; }
    // use ditto_sandbox::ReadReply::{new};
    { use ditto_sandbox::ReadRequest as T; let _ = T::read; }
    // use ditto_sandbox::Reads::{read};
    { use ditto_sandbox::Report as T; let _ = T::without_run; }
    { use ditto_sandbox::Sandbox as T; let _ = T::limits_of; let _ = T::ready; let _ = T::run_blocking; let _ = T::run_observed; let _ = T::shutdown; let _ = T::start; let _ = T::start_with; let _ = T::submit; let _ = T::submit_observed; }
    { use ditto_sandbox::SandboxConfig as T; let _ = T::check; let _ = T::limits_of; }
    { use ditto_sandbox::fuzz_api::HostRun as T; let _ = T::computing; let _ = T::drain; let _ = T::finish; let _ = T::has_ended; let _ = T::new; let _ = T::poll; let _ = T::start; let _ = T::time_out; }
    { use ditto_settlement::block_space::BlockSpace as T; let _ = T::blocks; let _ = T::blocks_in; let _ = T::congestion; let _ = T::entry_tip; let _ = T::gas_limit; let _ = T::is_contested; let _ = T::is_crowded; let _ = T::new; let _ = T::read; let _ = T::room; let _ = T::sufficient_tip; let _ = T::used_percent; }
    { use ditto_settlement::tx::Costs as T; let _ = T::count; let _ = T::of; }
    { use ditto_stake::Backing as T; let _ = T::at_risk; let _ = T::plan; let _ = T::read; }
    { use ditto_stake::Ballot as T; let _ = T::add; let _ = T::certificate; let _ = T::counted_in; let _ = T::digest; let _ = T::new; let _ = T::signed; }
    { use ditto_stake::Certified as T; let _ = T::by_nobody; let _ = T::call; }
    { use ditto_stake::ChainState as T; let _ = T::read; }
    { use ditto_stake::L1Block as T; let _ = T::finalized; let _ = T::latest; let _ = T::read; }
    { use ditto_stake::L1Signers as T; let _ = T::find; let _ = T::knows; }
    { use ditto_stake::L1State as T; let _ = T::read; }
    { use ditto_stake::Message as T; let _ = T::call; let _ = T::digest; let _ = T::is_done; let _ = T::is_opinion; let _ = T::name; }
    { use ditto_stake::Round as T; let _ = T::and; let _ = T::certified; let _ = T::count; let _ = T::is_over; let _ = T::lacks_quorum; let _ = T::new; let _ = T::set; let _ = T::sign; }
    { use ditto_stake::Vote as T; let _ = T::SIZE; let _ = T::check; let _ = T::from_bytes; let _ = T::to_bytes; }
    { use ditto_stake::bindings::challenges::ChallengeManager::ChallengeManagerCalls as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::name_by_selector; let _ = T::signature_by_selector; }
    { use ditto_stake::bindings::challenges::ChallengeManager::ChallengeManagerErrors as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::already_convicted; let _ = T::conviction_final; let _ = T::conviction_not_final; let _ = T::conviction_unknown; let _ = T::member_unknown; let _ = T::name_by_selector; let _ = T::no_contradiction; let _ = T::not_punished; let _ = T::nothing_to_pay; let _ = T::ownable_invalid_owner; let _ = T::ownable_unauthorized_account; let _ = T::payment_refused; let _ = T::penalty_fixed; let _ = T::periods_too_long; let _ = T::quorum_not_reached; let _ = T::renunciation_not_offered; let _ = T::set_not_in_office; let _ = T::signature_by_selector; let _ = T::signature_invalid; let _ = T::task_definition_inactive; let _ = T::too_early; let _ = T::too_old; let _ = T::wad_out_of_bounds; }
    { use ditto_stake::bindings::challenges::ChallengeManager::ChallengeManagerEvents as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::bounty_paid; let _ = T::convicted; let _ = T::funded; let _ = T::name_by_selector; let _ = T::ownership_transfer_started; let _ = T::ownership_transferred; let _ = T::penalty_set; let _ = T::proof_logged; let _ = T::refused; let _ = T::signature_by_selector; let _ = T::withdrawn; }
    // use ditto_stake::bindings::challenges::ChallengeManager::ChallengeManagerInstance::{BountyPaid_filter, Convicted_filter, Funded_filter, OwnershipTransferStarted_filter, OwnershipTransferred_filter, PenaltySet_filter, ProofLogged_filter, Refused_filter, Withdrawn_filter, acceptOwnership, address, at, attestationCenter, bounty, call_builder, challengeDissent, challengeProposals, challengeRejected, challengeVotes, challengeableFor, convictionCount, convictionOf, deploy, deploy_builder, event_filter, free, handler, lastConvictionOf, messageId, new, owner, payBounty, penaltyOf, pendingOwner, provider, refusableFor, refuse, renounceOwnership, setPenalty, set_address, transferOwnership, wad, with_cloned_provider, withdraw};
    { use ditto_stake::bindings::challenges::ChallengeManager::Fault as T; let _ = T::NAME; let _ = T::abi_encode; let _ = T::abi_encode_packed; let _ = T::from_underlying; let _ = T::into_underlying; }
    { use ditto_stake::bindings::governance::AvsGovernance::AvsGovernanceCalls as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::name_by_selector; let _ = T::signature_by_selector; }
    { use ditto_stake::bindings::governance::AvsGovernance::AvsGovernanceErrors as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::already_member; let _ = T::already_slashed; let _ = T::barred_until; let _ = T::call_not_due; let _ = T::key_missing; let _ = T::name_by_selector; let _ = T::not_admitted; let _ = T::not_member; let _ = T::nothing_to_clear; let _ = T::only_allocation_manager; let _ = T::only_operator; let _ = T::only_slasher; let _ = T::ownable_invalid_owner; let _ = T::ownable_unauthorized_account; let _ = T::payment_refused; let _ = T::renunciation_not_offered; let _ = T::signature_by_selector; let _ = T::strategy_in_use; let _ = T::strategy_unknown; let _ = T::terms_invalid; let _ = T::too_little_stake; let _ = T::too_many_decimals; let _ = T::too_many_strategies; }
    { use ditto_stake::bindings::governance::AvsGovernance::AvsGovernanceEvents as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::bounty_paid; let _ = T::bounty_set; let _ = T::call_announced; let _ = T::call_withdrawn; let _ = T::name_by_selector; let _ = T::operator_joined; let _ = T::operator_left; let _ = T::ownership_transfer_started; let _ = T::ownership_transferred; let _ = T::signature_by_selector; let _ = T::slasher_proposed; let _ = T::staker_payments_named; let _ = T::standing_changed; let _ = T::strategy_removed; let _ = T::terms_changed; let _ = T::weight_changed; }
    // use ditto_stake::bindings::governance::AvsGovernance::AvsGovernanceInstance::{BountyPaid_filter, BountySet_filter, CallAnnounced_filter, CallWithdrawn_filter, OperatorJoined_filter, OperatorLeft_filter, OwnershipTransferStarted_filter, OwnershipTransferred_filter, SlasherProposed_filter, StakerPaymentsNamed_filter, StandingChanged_filter, StrategyRemoved_filter, TermsChanged_filter, WeightChanged_filter, acceptOwnership, address, allocationManager, announcedFrom, at, avsDirectory, barred, bounty, call_builder, clearSlashed, delegationManager, deploy, deploy_builder, deregisterOperator, deregisterOperatorFromAVS, event_filter, getOperatorRestakedStrategies, getRestakeableStrategies, keyHashOf, lastSlashing, new, nextSlasher, noticeEnds, obls, operators, owner, penalize, pendingOwner, powerOfShares, proposeSlasher, provenUntil, provider, registerOperator, registerOperatorToAVS, remove, removeStrategy, renounceOwnership, setBounty, setMetadata, setStakerPayments, setStanding, setTerms, setWeight, set_address, slash, slashProven, slasher, stakerPayments, stakesOf, standingOf, supportsAVS, terms, transferOwnership, weights, with_cloned_provider, withdraw, withdrawCall};
    { use ditto_stake::bindings::governance::AvsGovernance::Standing as T; let _ = T::NAME; let _ = T::abi_encode; let _ = T::abi_encode_packed; let _ = T::from_underlying; let _ = T::into_underlying; }
    { use ditto_stake::bindings::handler::InternalTaskHandler::InternalTaskHandlerCalls as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::name_by_selector; let _ = T::signature_by_selector; }
    { use ditto_stake::bindings::handler::InternalTaskHandler::InternalTaskHandlerErrors as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::already_idle; let _ = T::already_replaced; let _ = T::block_not_newer; let _ = T::expired; let _ = T::invalid_short_string; let _ = T::name_by_selector; let _ = T::no_set_in_force; let _ = T::not_ascending; let _ = T::not_convicted; let _ = T::only_challenges; let _ = T::only_governance; let _ = T::only_rescuer; let _ = T::only_set_voids_rescue; let _ = T::power_zero; let _ = T::quorum_not_reached; let _ = T::rescue_lapsed; let _ = T::rescue_too_early; let _ = T::rescue_unknown; let _ = T::rest_out_of_bounds; let _ = T::rests_already; let _ = T::set_not_next; let _ = T::sets_outlive_stake; let _ = T::signature_by_selector; let _ = T::string_too_long; }
    { use ditto_stake::bindings::handler::InternalTaskHandler::InternalTaskHandlerEvents as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::challenges_named; let _ = T::eip_712_domain_changed; let _ = T::executor_idle; let _ = T::jail_list_certified; let _ = T::name_by_selector; let _ = T::rescue_applied; let _ = T::rescue_proposed; let _ = T::rescue_refused; let _ = T::rescuer_named; let _ = T::rest_certified; let _ = T::rewards_named; let _ = T::set_certified; let _ = T::signature_by_selector; }
    // use ditto_stake::bindings::handler::InternalTaskHandler::InternalTaskHandlerInstance::{ChallengesNamed_filter, EIP712DomainChanged_filter, ExecutorIdle_filter, JailListCertified_filter, RescueApplied_filter, RescueProposed_filter, RescueRefused_filter, RescuerNamed_filter, RestCertified_filter, RewardsNamed_filter, SetCertified_filter, acquit, address, applyRescue, at, call_builder, certifyIdle, certifyRest, certifyRewards, challenges, commitSet, convict, convictedUntil, deploy, deploy_builder, eip712Domain, event_filter, idleDigest, isConvicted, jailListDigest, jailed, lastBlocks, longestRest, maxSetLifetime, new, nextChallenges, nextSetDigest, obls, pendingRescue, proposeRescue, provider, refusalDigest, refuseRescue, release, releasedAt, replaceSet, rescueDelay, rescuer, restDigest, resting, rewards, rewardsRootDigest, setChallenges, setInForce, setJailed, setRescuer, setRewards, set_address, wasIdle, with_cloned_provider};
    { use ditto_stake::bindings::messages::MessageHandler::MessageHandlerCalls as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::name_by_selector; let _ = T::signature_by_selector; }
    { use ditto_stake::bindings::messages::MessageHandler::MessageHandlerErrors as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::address_empty_code; let _ = T::already_delivered; let _ = T::failed_call; let _ = T::insufficient_balance; let _ = T::invalid_short_string; let _ = T::name_by_selector; let _ = T::quorum_not_reached; let _ = T::set_not_accepted; let _ = T::sets_settle_too_fast; let _ = T::signature_by_selector; let _ = T::string_too_long; }
    { use ditto_stake::bindings::messages::MessageHandler::MessageHandlerEvents as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::delivered; let _ = T::eip_712_domain_changed; let _ = T::name_by_selector; let _ = T::signature_by_selector; }
    // use ditto_stake::bindings::messages::MessageHandler::MessageHandlerInstance::{Delivered_filter, EIP712DomainChanged_filter, address, at, call_builder, deliver, deploy, deploy_builder, eip712Domain, event_filter, isDelivered, messageDigest, new, notice, obls, provider, set_address, with_cloned_provider};
    { use ditto_stake::bindings::payments::StakerPayments::StakerPaymentsCalls as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::name_by_selector; let _ = T::signature_by_selector; }
    { use ditto_stake::bindings::payments::StakerPayments::StakerPaymentsErrors as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::name_by_selector; let _ = T::not_due; let _ = T::not_named; let _ = T::only_governance; let _ = T::only_slasher; let _ = T::safe_erc_20_failed_operation; let _ = T::signature_by_selector; }
    { use ditto_stake::bindings::payments::StakerPayments::StakerPaymentsEvents as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::name_by_selector; let _ = T::rate_set; let _ = T::signature_by_selector; let _ = T::stakers_paid; }
    // use ditto_stake::bindings::payments::StakerPayments::StakerPaymentsInstance::{RateSet_filter, StakersPaid_filter, address, at, avsGovernance, call_builder, coordinator, costOf, deploy, deploy_builder, dueFrom, event_filter, fundsFor, new, pay, payer, perEther, provider, setRate, set_address, token, with_cloned_provider};
    { use ditto_stake::bindings::powers::StakePowers::StakePowersCalls as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::name_by_selector; let _ = T::signature_by_selector; }
    // use ditto_stake::bindings::powers::StakePowers::StakePowersInstance::{address, at, avsGovernance, call_builder, deploy, deploy_builder, event_filter, isStale, maxSetLifetime, new, obls, provider, set_address, sync, with_cloned_provider};
    { use ditto_stake::bindings::slasher::Slasher::Fault as T; let _ = T::NAME; let _ = T::abi_encode; let _ = T::abi_encode_packed; let _ = T::from_underlying; let _ = T::into_underlying; }
    { use ditto_stake::bindings::slasher::Slasher::SlasherCalls as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::name_by_selector; let _ = T::signature_by_selector; }
    { use ditto_stake::bindings::slasher::Slasher::SlasherErrors as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::address_empty_code; let _ = T::already_delivered; let _ = T::already_slashed; let _ = T::failed_call; let _ = T::insufficient_balance; let _ = T::invalid_short_string; let _ = T::message_refused; let _ = T::name_by_selector; let _ = T::no_contradiction; let _ = T::only_governance; let _ = T::only_votes_are_slashed; let _ = T::operator_unknown; let _ = T::precompile_failed; let _ = T::quorum_not_reached; let _ = T::set_not_accepted; let _ = T::sets_settle_too_fast; let _ = T::signature_by_selector; let _ = T::signature_invalid; let _ = T::stake_gone; let _ = T::string_too_long; let _ = T::strings_insufficient_hex_length; let _ = T::target_unknown; let _ = T::terms_invalid; let _ = T::too_early; let _ = T::too_old; }
    { use ditto_stake::bindings::slasher::Slasher::SlasherEvents as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::delivered; let _ = T::double_signing_proven; let _ = T::eip_712_domain_changed; let _ = T::name_by_selector; let _ = T::signature_by_selector; let _ = T::target_added; }
    { use ditto_stake::bindings::treasury::Rewards::RewardsCalls as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::name_by_selector; let _ = T::signature_by_selector; }
    { use ditto_stake::bindings::treasury::Rewards::RewardsErrors as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::above_ceiling; let _ = T::accounts_not_ascending; let _ = T::attention_needed; let _ = T::attention_retired; let _ = T::block_not_newer; let _ = T::earnings_fell; let _ = T::epoch_not_newer; let _ = T::epoch_not_over; let _ = T::epoch_zero; let _ = T::name_by_selector; let _ = T::not_free; let _ = T::not_funded; let _ = T::not_lapsed; let _ = T::nothing_announced; let _ = T::nothing_to_claim; let _ = T::only_account; let _ = T::only_handler; let _ = T::ownable_invalid_owner; let _ = T::ownable_unauthorized_account; let _ = T::payment_refused; let _ = T::renunciation_not_offered; let _ = T::root_mismatch; let _ = T::root_unknown; let _ = T::signature_by_selector; let _ = T::total_fell; }
    { use ditto_stake::bindings::treasury::Rewards::RewardsEvents as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::claimed; let _ = T::epoch_certified; let _ = T::exposed; let _ = T::funded; let _ = T::lapsed; let _ = T::name_by_selector; let _ = T::ownership_transfer_started; let _ = T::ownership_transferred; let _ = T::rates_set; let _ = T::signature_by_selector; let _ = T::withdrawal_announced; let _ = T::withdrawn; }
    // use ditto_stake::bindings::treasury::Rewards::RewardsInstance::{Claimed_filter, EpochCertified_filter, Exposed_filter, Funded_filter, Lapsed_filter, OwnershipTransferStarted_filter, OwnershipTransferred_filter, RatesSet_filter, WithdrawalAnnounced_filter, Withdrawn_filter, acceptOwnership, address, announceWithdrawal, at, attestationCenter, call_builder, ceilings, certifiedAt, certify, claim, claimTo, claimableFor, currentEpoch, deploy, deploy_builder, epochEnd, epochSeconds, event_filter, expose, free, handler, lapse, lastCertified, maxGasRewarded, new, owner, pendingOwner, provider, ratesOf, renounceOwnership, setRates, set_address, settledOf, transferOwnership, with_cloned_provider, withdraw};
    { use ditto_stake::convictions::Court as T; let _ = T::clearing; let _ = T::find; let _ = T::is_delivered; let _ = T::operator; let _ = T::set_in_force; let _ = T::settles_slowly; let _ = T::slashing; let _ = T::step; let _ = T::sync; }
    { use ditto_stake::convictions::Progress as T; let _ = T::of; }
    { use ditto_stake::proofs::ProofReader as T; let _ = T::verify; }
    { use ditto_stake::rewards::Books as T; let _ = T::complete_epoch; let _ = T::due; let _ = T::epochs; let _ = T::next; let _ = T::standing; let _ = T::standing_at; }
    // use ditto_stake::rewards::Books::{roots};
    { use ditto_stake::rewards::CertificateLocation as T; let _ = T::of; }
    { use ditto_stake::rewards::Certified as T; let _ = T::signers; }
    { use ditto_stake::rewards::Earned as T; let _ = T::leaf; let _ = T::total; }
    { use ditto_stake::rewards::Epoch as T; let _ = T::add; let _ = T::close; let _ = T::expose; }
    { use ditto_stake::rewards::Epochs as T; let _ = T::at; let _ = T::end; let _ = T::last_second; }
    { use ditto_stake::rewards::Rates as T; let _ = T::capped; }
    { use ditto_stake::rewards::Submission as T; let _ = T::approved; let _ = T::read; }
    { use ditto_stake::rewards::Sums as T; let _ = T::add; let _ = T::list; let _ = T::of; }
    { use ditto_stake::rewards::Tree as T; let _ = T::new; let _ = T::proof; let _ = T::root; }
    { use ditto_stake::stakers::Funds as T; let _ = T::payments; let _ = T::suffice; }
    { use ditto_stake::stakers::StakerPay as T; let _ = T::call; let _ = T::cost; let _ = T::due; let _ = T::find; let _ = T::funds; let _ = T::work; }
    { use ditto_testing::ManualClock as T; let _ = T::advance; let _ = T::at; let _ = T::set; }
    { use ditto_testing::web3signer::MockWeb3Signer as T; let _ = T::force; let _ = T::start; let _ = T::url; }
    { use ditto_tx::Account as T; let _ = T::address; let _ = T::count; let _ = T::gaps; let _ = T::gaps_to_fill; let _ = T::mined; let _ = T::next_nonce; let _ = T::rests; let _ = T::settled; let _ = T::sign; let _ = T::sign_call; let _ = T::sign_transaction; let _ = T::taken; let _ = T::turn; let _ = T::used; }
    // use ditto_tx::Account::{new, with_signer};
    { use ditto_tx::Broadcast as T; let _ = T::new; let _ = T::public; let _ = T::send; let _ = T::send_one; }
    { use ditto_tx::Call as T; let _ = T::CANCEL_GAS; let _ = T::cancel; let _ = T::new; }
    { use ditto_tx::FeeRule as T; let _ = T::replacement; }
    { use ditto_tx::Fees as T; let _ = T::are_too_dear_for; let _ = T::for_gas; let _ = T::now; let _ = T::replacing; let _ = T::within; }
    { use ditto_tx::NodeReply as T; let _ = T::by; let _ = T::said; }
    { use ditto_tx::NonceGuard as T; let _ = T::nonce; let _ = T::taken; let _ = T::used; }
    { use ditto_tx::NonceUser as T; let _ = T::of; }
    // use ditto_tx::Poll::{ask, is_complete, receipt};
    { use ditto_tx::Receipt as T; let _ = T::fee_gwei; }
    { use ditto_tx::SentAt as T; let _ = T::is_left_out; }
    { use ditto_tx::Signed as T; let _ = T::request; }
    { use ditto_tx::Signer as T; let _ = T::address; let _ = T::sign; }
    { use ditto_tx::Stage as T; let _ = T::after; let _ = T::is_in_flight; let _ = T::label; }
    // use ditto_tx::Store::{Error, save};
    { use ditto_tx::Submission as T; let _ = T::hashes; let _ = T::is_in_flight; let _ = T::last_hash; let _ = T::prepared; }
    { use ditto_tx::Tracker as T; let _ = T::awaits_receipt; }
    // use ditto_tx::Tracker::{status};
    // use ditto_tx::Transmitter::{send};
    { use ditto_tx::safe::Batch as T; let _ = T::to_json; let _ = T::write; }
    { use ditto_tx::sender::Payer as T; let _ = T::address; let _ = T::balance; let _ = T::estimate; let _ = T::fees; let _ = T::new; }
    { use ditto_tx::sender::Sender as T; let _ = T::address; let _ = T::balance; let _ = T::delegating; let _ = T::estimate; let _ = T::fees; let _ = T::for_command; let _ = T::new; let _ = T::payer; let _ = T::send; let _ = T::sharing; let _ = T::submit; let _ = T::with_signer; }
    { use ditto_tx::web3signer::Web3Signer as T; let _ = T::address; let _ = T::is_unencrypted; let _ = T::monitor; let _ = T::new; let _ = T::probe; let _ = T::sign; }
    { use ditto_workflow::feeds::Feed as T; let _ = T::id; let _ = T::verify; }
    { use ditto_workflow::feeds::Value as T; let _ = T::covers; let _ = T::for_script; let _ = T::is_copy_of; }
    { use ditto_workflow::feeds::signed::FeedValue as T; let _ = T::digest; let _ = T::with_signature; }
    { use ditto_workflow::governance::Pending as T; let _ = T::read; }
    { use ditto_workflow::operation::Prices as T; let _ = T::operation; }
    { use ditto_workflow::state::Store as T; let _ = T::addition; let _ = T::check; let _ = T::save; let _ = T::split; }
}
