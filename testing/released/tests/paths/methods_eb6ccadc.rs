//! The methods and constants of 0.2 that later lists name only under another path of their type. This file only has to compile.
#![allow(dead_code)]

#[rustfmt::skip]
fn associated_items() {
    { use ditto_aggregator::collect::Unfit as T; let _ = T::acceptance; let _ = T::label; }
    { use ditto_aggregator::submit::Account as T; let _ = T::address; let _ = T::count; let _ = T::gaps; let _ = T::mined; let _ = T::rests; let _ = T::settled; let _ = T::sign; let _ = T::taken; let _ = T::turn; let _ = T::used; }
    { use ditto_aggregator::submit::Broadcast as T; let _ = T::new; let _ = T::send; let _ = T::send_one; }
    { use ditto_aggregator::submit::Fees as T; let _ = T::are_too_dear_for; let _ = T::for_gas; let _ = T::now; let _ = T::replacing; let _ = T::within; }
    { use ditto_aggregator::submit::Handed as T; let _ = T::by; let _ = T::said; }
    { use ditto_aggregator::submit::Signed as T; let _ = T::request; }
    { use ditto_aggregator::submit::Stage as T; let _ = T::after; let _ = T::is_in_flight; let _ = T::label; }
    { use ditto_aggregator::submit::Submission as T; let _ = T::is_in_flight; let _ = T::prepared; }
    { use ditto_core::chain::Anchor as T; let _ = T::hash; }
    { use ditto_core::chain::Batcher as T; let _ = T::ask; let _ = T::logs; let _ = T::rpc; let _ = T::runs_calls; let _ = T::start; let _ = T::storage_price; }
    { use ditto_core::chain::ChainConfig as T; let _ = T::new; }
    { use ditto_core::chain::Clients as T; let _ = T::of; let _ = T::start; let _ = T::watch; }
    { use ditto_core::chain::Heads as T; let _ = T::DEEPEST; let _ = T::changed; let _ = T::ended; let _ = T::follow; let _ = T::followed_by; let _ = T::lacking; let _ = T::latest; let _ = T::next_second; let _ = T::pin; let _ = T::stalled; let _ = T::still; }
    { use ditto_core::chain::Request as T; let _ = T::anchored; let _ = T::block; let _ = T::call; let _ = T::new; }
    { use ditto_core::chain::Rpc as T; let _ = T::agree; let _ = T::ask; let _ = T::ask_all; let _ = T::ask_another_first; let _ = T::batch; let _ = T::chain; let _ = T::check_chain_ids; let _ = T::descends; let _ = T::limits; let _ = T::new; let _ = T::own_calls; let _ = T::playing; let _ = T::replace_endpoints; let _ = T::silent_endpoints; let _ = T::taken_at_once; let _ = T::throttle; let _ = T::trace; let _ = T::trouble; let _ = T::width; }
    { use ditto_core::chain::RpcUrl as T; let _ = T::expose; let _ = T::redacted; }
    { use ditto_core::chain::SetReader as T; let _ = T::accepted; let _ = T::current; let _ = T::set; let _ = T::takes_over; }
    { use ditto_core::chain::Still as T; let _ = T::after; }
    { use ditto_core::chain::StoragePrice as T; let _ = T::CHEAP; let _ = T::is_dear; let _ = T::most_call_gas; let _ = T::trial_gas; let _ = T::validation_gas; }
    { use ditto_core::chain::TakesOver as T; let _ = T::by; }
    { use ditto_core::chain::bindings::EntryPoint::EntryPointCalls as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::name_by_selector; let _ = T::signature_by_selector; }
    { use ditto_core::chain::bindings::EntryPoint::EntryPointErrors as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::failed_op; let _ = T::failed_op_with_revert; let _ = T::name_by_selector; let _ = T::post_op_reverted; let _ = T::signature_by_selector; }
    { use ditto_core::chain::bindings::EntryPoint::EntryPointEvents as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::name_by_selector; let _ = T::post_op_revert_reason; let _ = T::signature_by_selector; let _ = T::user_operation_event; let _ = T::user_operation_revert_reason; }
    { use ditto_core::chain::bindings::attestation_center::AttestationCenter::AttestationCenterCalls as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::name_by_selector; let _ = T::signature_by_selector; }
    { use ditto_core::chain::bindings::attestation_center::AttestationCenter::AttestationCenterErrors as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::already_done; let _ = T::approved_count; let _ = T::batch_mismatch; let _ = T::gas_terms_out_of_bounds; let _ = T::insufficient_gas; let _ = T::invalid_short_string; let _ = T::malformed_operation; let _ = T::minimum_power_under_cap; let _ = T::name_by_selector; let _ = T::not_aggregator; let _ = T::nothing_decided; let _ = T::nothing_executed; let _ = T::ownable_invalid_owner; let _ = T::ownable_unauthorized_account; let _ = T::performer_not_member; let _ = T::performer_signature_invalid; let _ = T::quorum_not_reached; let _ = T::reentrancy_guard_reentrant_call; let _ = T::refused_count; let _ = T::scheme_unknown; let _ = T::session_data_length; let _ = T::set_not_accepted; let _ = T::signature_by_selector; let _ = T::slot_clock_zero; let _ = T::slot_out_of_window; let _ = T::string_too_long; let _ = T::task_count; let _ = T::task_definition_inactive; let _ = T::task_definition_invalid; let _ = T::task_definition_not_due; let _ = T::tasks_mismatch; let _ = T::too_many_attesters; let _ = T::verdict_count; let _ = T::wrong_batch_index; let _ = T::wrong_chain; let _ = T::wrong_wiring; }
    { use ditto_core::chain::bindings::attestation_center::AttestationCenter::AttestationCenterEvents as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::announced; let _ = T::batch_certified; let _ = T::eip_712_domain_changed; let _ = T::gas_terms_set; let _ = T::name_by_selector; let _ = T::ownership_transferred; let _ = T::signature_by_selector; let _ = T::task_definition_proposed; let _ = T::task_definition_set; let _ = T::task_rejected; }
    { use ditto_core::chain::bindings::call_meter::CallMeter::CallMeterCalls as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::name_by_selector; let _ = T::signature_by_selector; }
    { use ditto_core::chain::bindings::curators::Curators::CuratorsCalls as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::name_by_selector; let _ = T::signature_by_selector; }
    { use ditto_core::chain::bindings::curators::Curators::CuratorsErrors as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::name_by_selector; let _ = T::name_empty; let _ = T::nothing_to_withdraw; let _ = T::signature_by_selector; let _ = T::too_many_versions; }
    { use ditto_core::chain::bindings::curators::Curators::CuratorsEvents as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::name_by_selector; let _ = T::signature_by_selector; let _ = T::version_announced; let _ = T::version_withdrawn; }
    { use ditto_core::chain::bindings::dry_run::DryRun::DryRunCalls as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::name_by_selector; let _ = T::signature_by_selector; }
    { use ditto_core::chain::bindings::hook::DittoHook::DittoHookCalls as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::name_by_selector; let _ = T::signature_by_selector; }
    { use ditto_core::chain::bindings::hook::DittoHook::DittoHookErrors as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::consent_count; let _ = T::malformed_handover; let _ = T::name_by_selector; let _ = T::not_enough_gas; let _ = T::nothing_executed; let _ = T::only_attestation_center; let _ = T::signature_by_selector; }
    { use ditto_core::chain::bindings::hook::DittoHook::DittoHookEvents as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::name_by_selector; let _ = T::operation_failed; let _ = T::operation_superseded; let _ = T::signature_by_selector; }
    { use ditto_core::chain::bindings::obls::OBLS::OBLSCalls as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::name_by_selector; let _ = T::signature_by_selector; }
    { use ditto_core::chain::bindings::obls::OBLS::OBLSErrors as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::aggregate_at_infinity; let _ = T::already_registered; let _ = T::bitmap_length; let _ = T::chunk_too_large; let _ = T::deployment_failed; let _ = T::empty_set; let _ = T::grace_too_long; let _ = T::key_at_infinity; let _ = T::key_exchanged; let _ = T::key_in_use; let _ = T::key_malformed; let _ = T::length_mismatch; let _ = T::name_by_selector; let _ = T::no_randomness; let _ = T::no_signers; let _ = T::not_registered; let _ = T::only_power_source; let _ = T::only_signer; let _ = T::ownable_invalid_owner; let _ = T::ownable_unauthorized_account; let _ = T::pairing_gas_out_of_bounds; let _ = T::possession_invalid; let _ = T::power_overflow; let _ = T::precompile_failed; let _ = T::scheme_unknown; let _ = T::set_counts; let _ = T::set_not_settled; let _ = T::set_unknown; let _ = T::settle_too_long; let _ = T::signature_at_infinity; let _ = T::signature_by_selector; let _ = T::signature_invalid; let _ = T::signer_in_use; let _ = T::signer_out_of_set; let _ = T::signer_zero; let _ = T::signers_not_entitled; let _ = T::too_many_members; let _ = T::too_many_seats; }
    { use ditto_core::chain::bindings::obls::OBLS::OBLSEvents as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::active_changed; let _ = T::grace_changed; let _ = T::jailed_changed; let _ = T::name_by_selector; let _ = T::operator_deregistered; let _ = T::operator_registered; let _ = T::ownership_transferred; let _ = T::pairing_gas_changed; let _ = T::power_source_changed; let _ = T::set_committed; let _ = T::set_withdrawn; let _ = T::settle_seconds_changed; let _ = T::signature_by_selector; let _ = T::signer_changed; let _ = T::voting_power_changed; }
    { use ditto_core::chain::bindings::registry::WorkflowRegistry::WorkflowRegistryCalls as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::name_by_selector; let _ = T::signature_by_selector; }
    { use ditto_core::chain::bindings::registry::WorkflowRegistry::WorkflowRegistryErrors as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::already_cancelled; let _ = T::args_too_large; let _ = T::chunk_too_large; let _ = T::content_too_large; let _ = T::deployment_failed; let _ = T::empty_content; let _ = T::name_by_selector; let _ = T::only_account; let _ = T::policy_malformed; let _ = T::session_key_zero; let _ = T::signature_by_selector; let _ = T::trigger_count; let _ = T::trigger_kind_unknown; let _ = T::trigger_malformed; let _ = T::unknown_content; let _ = T::unknown_workflow; let _ = T::window_empty; }
    { use ditto_core::chain::bindings::registry::WorkflowRegistry::WorkflowRegistryEvents as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::code_published; let _ = T::name_by_selector; let _ = T::policy_published; let _ = T::signature_by_selector; let _ = T::workflow_cancelled; let _ = T::workflow_published; }
    { use ditto_core::chain::bindings::rests::PerformerRests::PerformerRestsCalls as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::name_by_selector; let _ = T::signature_by_selector; }
    { use ditto_core::chain::bindings::validator_module::DittoValidatorModule::DittoValidatorModuleCalls as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::name_by_selector; let _ = T::signature_by_selector; }
    { use ditto_core::chain::bindings::validator_module::DittoValidatorModule::DittoValidatorModuleErrors as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::already_installed; let _ = T::budget_exceeded; let _ = T::call_out_of_limits; let _ = T::calls_malformed; let _ = T::chunk_too_large; let _ = T::deployment_failed; let _ = T::fee_out_of_limits; let _ = T::hook_not_due; let _ = T::length_mismatch; let _ = T::limits_invalid; let _ = T::mode_refused; let _ = T::name_by_selector; let _ = T::not_installed; let _ = T::occurrence_already_spent; let _ = T::only_execute; let _ = T::only_governance; let _ = T::only_hook; let _ = T::only_sender; let _ = T::session_key_zero; let _ = T::session_unknown; let _ = T::session_window_empty; let _ = T::signature_by_selector; let _ = T::signature_length; let _ = T::target_refused; let _ = T::too_many_sessions; let _ = T::window_too_long; let _ = T::wrong_hook; }
    { use ditto_core::chain::bindings::validator_module::DittoValidatorModule::DittoValidatorModuleEvents as T; let _ = T::SELECTORS; let _ = T::SIGNATURES; let _ = T::VARIANT_NAMES; let _ = T::hook_changed; let _ = T::hook_proposed; let _ = T::name_by_selector; let _ = T::session_enabled; let _ = T::session_limited; let _ = T::session_revoked; let _ = T::signature_by_selector; }
    { use ditto_core::p2p::MessageToken as T; let _ = T::answer; let _ = T::detached; }
    { use ditto_core::p2p::Network as T; let _ = T::ban; let _ = T::listen_addresses; let _ = T::local_peer_id; let _ = T::over; let _ = T::peers; let _ = T::publish; let _ = T::recheck; let _ = T::report; let _ = T::send_vote; let _ = T::send_vote_to; let _ = T::subscribe; let _ = T::watch_listen_addresses; let _ = T::watch_others_rules; let _ = T::watch_peers; }
    { use ditto_core::p2p::Nowhere as T; let _ = T::reported; }
    { use ditto_core::p2p::P2pConfig as T; let _ = T::validate; }
    { use ditto_core::p2p::Role as T; let _ = T::address; let _ = T::collects; let _ = T::is_aggregator; }
    { use ditto_core::p2p::Topic as T; let _ = T::ALL; let _ = T::label; }
    { use ditto_core::p2p::VoteReply as T; let _ = T::accept; let _ = T::answer; let _ = T::detached; let _ = T::duplicate; let _ = T::refuse; }
    { use ditto_devnet::money::Books as T; let _ = T::close; let _ = T::open; }
    { use ditto_executor::doubts::Doubts as T; let _ = T::ran; let _ = T::refused; let _ = T::waits; }
    { use ditto_executor::standing::Standing as T; let _ = T::is_on_duty; let _ = T::next_turn; let _ = T::passed; let _ = T::read; }
    { use ditto_operator::attention::Witness as T; let _ = T::follow; }
    { use ditto_operator::author_api::page::Pages as T; let _ = T::new; }
    { use ditto_operator::commands::executor::Place as T; let _ = T::connect; let _ = T::follow; let _ = T::of; }
    { use ditto_operator::commands::leaving::Place as T; let _ = T::replaced; }
    { use ditto_operator::document::signature::Structs as T; let _ = T::declare; }
    { use ditto_operator::workflow::amount::Amount as T; let _ = T::rounded; }
    { use ditto_operator::workflow::curators::following::Following as T; let _ = T::changes; let _ = T::doubts; let _ = T::in_words; let _ = T::of_workflow; let _ = T::read; let _ = T::withdrawal; }
    { use ditto_operator::workflow::manifest::Manifest as T; let _ = T::args_json; let _ = T::chain_ids; let _ = T::code; let _ = T::contracts; let _ = T::load; let _ = T::session_key; }
    { use ditto_operator::workflow::nodes::RpcFlag as T; let _ = T::url_of; }
    { use ditto_operator::workflow::project::Project as T; let _ = T::code_bytes; let _ = T::code_hash; let _ = T::code_name; let _ = T::excerpt; let _ = T::has_own_code; let _ = T::open; let _ = T::place; }
    { use ditto_operator::workflow::report::EventReport as T; let _ = T::as_event; }
    { use ditto_operator::workflow::report::RunReport as T; let _ = T::good; }
    { use ditto_operator::workflow::watch::attempt::Attempt as T; let _ = T::in_words; }
    { use ditto_operator::workflow::watch::chosen::Chosen as T; let _ = T::id; let _ = T::is; }
    { use ditto_operator::workflow::watch::closing::Closing as T; let _ = T::in_words; let _ = T::of; }
    { use ditto_operator::workflow::watch::executions::Operations as T; let _ = T::ending; let _ = T::since; }
    { use ditto_operator::workflow::watch::list::Listed as T; let _ = T::as_json; let _ = T::is_empty; let _ = T::read; let _ = T::show; }
    { use ditto_operator::workflow::watch::look::Next as T; let _ = T::in_words; }
    { use ditto_operator::workflow::watch::look::Standing as T; let _ = T::counted; let _ = T::latest; let _ = T::next; let _ = T::runs_left; }
    { use ditto_operator::workflow::watch::nearby::Nearby as T; let _ = T::around; let _ = T::name; let _ = T::nothing; let _ = T::of; }
    { use ditto_operator::workflow::watch::network::Network as T; let _ = T::is_in_second_edition; let _ = T::pace; let _ = T::under_way_seconds; }
    { use ditto_operator::workflow::watch::network::NetworkFlags as T; let _ = T::entry_point; let _ = T::open; }
    { use ditto_operator::workflow::watch::overdue::Memory as T; let _ = T::missed; }
    { use ditto_operator::workflow::watch::session::Opening as T; let _ = T::goes_on; let _ = T::of; let _ = T::outlasts; }
    { use ditto_operator::workflow::watch::standing::Found as T; let _ = T::for_operators; let _ = T::funds; let _ = T::hindrances; let _ = T::limit; let _ = T::opening; let _ = T::options; let _ = T::state; let _ = T::triggers; let _ = T::window; }
    { use ditto_operator::workflow::watch::state::State as T; let _ = T::goes_on; let _ = T::is_over; let _ = T::word; }
    { use ditto_operator::workflow::watch::trouble::Open as T; let _ = T::curated; let _ = T::keep; let _ = T::update; let _ = T::update_vault; }
    { use ditto_settlement::tx::Receipt as T; let _ = T::fee_gwei; }
    { use ditto_settlement::tx::Turn as T; let _ = T::nonce; let _ = T::taken; let _ = T::used; }
    { use ditto_stake::rewards::Place as T; let _ = T::of; }
}
