//! `ditto-operator stake status`.

use alloy::primitives::Address;
use alloy::primitives::utils::format_units;
use alloy::sol_types::SolCall;
use anyhow::ensure;
use ditto_chain::bindings::obls::OBLS;
use serde_json::json;

use super::next::next_step;
use super::seat_or_warn;
use crate::config::OperatorConfig;
use crate::duties::stake::own_key;
use crate::keyring::Keys;
use crate::membership::L1;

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
        "L1 does not know this consensus key: give `--controller ADDRESS`, or send `ditto-operator stake register` from the \
         operator's own address, never from an admin"
    );
    let position = l1.position(controller).await?;
    let seat = seat_or_warn(position.seat(config).await);
    let chain = position.l1.rpc.chain();
    let block = position.block_number();
    let next = next_step(&position, seat);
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
    if let Some(seat) = seat {
        report["seat_power"] = json!(seat.needed.to_string());
        text += &format!("  {:<21}power {}\n", "a seat needs", seat.needed);
    }
    let admins = position.admins().await?;
    report["admins"] = json!(admins);
    if admins != [controller] {
        text += &format!("  {:<21}{admins:?}\n", "admins");
    }
    if let Some((_, points)) = position.current_split().await? {
        let percent = f64::from(points) / 100.0;
        report["split_percent"] = json!(percent);
        text += &format!("  {:<21}{percent}% of the stakers' pay\n", "split");
    }
    let mut strategies = Vec::new();
    for holding in &position.holdings {
        let percent =
            |magnitude: u64| (magnitude as f64 * 10_000.0 / holding.max_magnitude.max(1) as f64).round() / 100.0;
        let now = percent(holding.allocation.magnitude);
        let future = percent(holding.future_magnitude());
        let from = (holding.allocation.pending != 0).then_some(holding.allocation.effectBlock);
        let shares = format_units(holding.shares, holding.decimals)?;
        let own = format_units(holding.own_shares, holding.decimals)?;
        let pending = from.map_or_default(|from| format!(", {future}% from block {from}"));
        text += &format!(
            "\n  strategy {}, with power {} for each token\n    {shares} shares, {own} deposited by the controller\n    {now}% allocated{pending}\n",
            holding.strategy, holding.weight
        );
        strategies.push(json!({
            "strategy": holding.strategy, "token": holding.token, "weight": holding.weight.to_string(),
            "shares": holding.shares.to_string(),
            "own_shares": holding.own_shares.to_string(), "percent": now, "future_percent": future, "from_block": from,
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
