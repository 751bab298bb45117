//! `ditto-operator stake status`.

use alloy::primitives::Address;
use alloy::primitives::utils::format_units;
use alloy::sol_types::SolCall;
use anyhow::ensure;
use ditto_chain::bindings::obls::OBLS;
use serde_json::json;

use crate::config::OperatorConfig;
use crate::duties::stake::own_key;
use crate::keyring::Keys;
use crate::membership::{L1, Position};

pub(super) async fn print(
    l1: L1,
    config: &OperatorConfig,
    controller: Option<Address>,
    as_json: bool,
) -> anyhow::Result<()> {
    let controller = match controller {
        Some(controller) => controller,
        None => {
            l1.call(l1.obls, OBLS::controllerOfKeyCall::new((own_key(&Keys::consensus(config)?.public()),))).await?
        }
    };
    ensure!(
        !controller.is_zero(),
        "L1 does not know this consensus key: run `ditto-operator stake register`, or give `--controller ADDRESS`"
    );
    let position = l1.position(controller).await?;
    let (chain, block, next) = (position.l1.rpc.chain(), position.block_number(), next_step(&position));
    let mut text = format!("{controller} on chain {chain}, at block {block}\n\n");
    let mut report = json!({ "controller": controller, "chain": chain, "block": block, "power": position.power.to_string(), "next": next });
    for (name, holds) in [
        ("key_registered", position.key.is_some()),
        ("eigenlayer_operator", position.is_eigenlayer_operator),
        ("joined", position.is_member()),
        ("slashable", position.slashable),
        ("counted_on_l1", position.counted),
    ] {
        report[name] = json!(holds);
        text += &format!("  {:<21}{}\n", name.replace('_', " "), if holds { "yes" } else { "no" });
    }
    text += &format!("  {:<21}{}\n", "power", position.power);
    if let Some((_, points)) = position.current_split().await? {
        let percent = f64::from(points) / 100.0;
        report["split_percent"] = json!(percent);
        text += &format!("  {:<21}{percent}% of the stakers' pay\n", "split");
    }
    let mut strategies = Vec::new();
    for held in &position.holdings {
        let percent = |magnitude: u64| (magnitude as f64 * 10_000.0 / held.max_magnitude.max(1) as f64).round() / 100.0;
        let (now, future) = (percent(held.allocation.magnitude), percent(held.future_magnitude()));
        let from = (held.allocation.pending != 0).then_some(held.allocation.effectBlock);
        let (shares, own) = (format_units(held.shares, held.decimals)?, format_units(held.own_shares, held.decimals)?);
        let pending = from.map(|from| format!(", {future}% from block {from}")).unwrap_or_default();
        text += &format!(
            "\n  strategy {}\n    {shares} shares, {own} deposited by the controller\n    {now}% allocated{pending}\n",
            held.strategy
        );
        strategies.push(json!({
            "strategy": held.strategy, "token": held.token, "shares": held.shares.to_string(),
            "own_shares": held.own_shares.to_string(), "percent": now, "future_percent": future, "from_block": from,
        }));
    }
    let due: Vec<u64> = position.withdrawals.iter().map(|(_, due)| *due).collect();
    text.extend(due.iter().map(|due| format!("\n  a withdrawal is due in block {due}\n")));
    report["strategies"] = json!(strategies);
    report["withdrawals_due"] = json!(due);
    if as_json {
        println!("{report:#}");
    } else {
        println!("{text}\nNext: {next}");
    }
    Ok(())
}

pub(super) fn next_step(position: &Position) -> String {
    let holdings = || position.holdings.iter();
    let rising = holdings().filter(|held| held.allocation.pending > 0).map(|held| held.allocation.effectBlock).max();
    let wait =
        rising.map(|block| format!("wait for the allocation to apply in block {block}, then ")).unwrap_or_default();
    let is_allocated = holdings().any(|held| held.future_magnitude() > 0);
    match (position.is_member(), position.key.is_some() && position.is_eigenlayer_operator) {
        (true, true) if position.power > 0 => "nothing on L1. `ditto-operator doctor` checks the target chain.".into(),
        (true, true) => {
            "the stake gives no power: deposit or allocate more, unless `doctor` says that it is barred.".into()
        }
        (true, false) => "the key is deregistered: run `stake leave`, or `stake register` to stay.".into(),
        (false, true) if holdings().all(|held| held.shares.is_zero()) => {
            "`stake deposit --amount TOKENS`, or find delegators.".into()
        }
        (false, true) if !is_allocated => "`stake allocate --percent PERCENT`.".into(),
        (false, true) => format!("{wait}`stake join`. If the network has a whitelist, governance must admit it first."),
        (false, false) => {
            let step = match position.withdrawals.iter().map(|(_, due)| due).min() {
                _ if is_allocated => format!("{wait}`stake leave` deallocates the rest; `stake register` joins."),
                Some(due) => format!("`stake withdraw` receives the tokens from block {due} on."),
                None if holdings().any(|held| held.token.is_some() && !held.own_shares.is_zero()) => {
                    "`stake withdraw` takes the controller's tokens out; `stake register` joins.".into()
                }
                None => "`stake register`, if you want to join.".into(),
            };
            if position.counted {
                step + " Keep the operator running: a set on L1 still counts its vote."
            } else {
                step
            }
        }
    }
}
