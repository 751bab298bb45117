//! Shows all transactions of a command, and then sends them or writes them for a Safe.

use alloy::primitives::U256;
use alloy::primitives::utils::format_ether;
use anstream::println;
use anyhow::ensure;
use ditto_host::terminal::{BOLD, DIM, GOOD, WARNING};
use ditto_tx::sender::REPLACEMENT_NOTE;
use serde_json::json;

use crate::commands::keys::ControllerOptions;
use crate::membership::{Position, Step};
use crate::transactions::{Caller, ContractView, already, confirmed, refused};

/// Gas assumed for a step that cannot be estimated yet: a deposit, with a margin.
const ASSUMED_GAS: u64 = 600_000;

pub(super) async fn show_and_send(
    options: &ControllerOptions,
    position: &Position,
    caller: &Caller,
    steps: &[Step],
) -> anyhow::Result<()> {
    let l1 = &position.l1;
    let flags = &options.sending;
    let chain = l1.rpc.chain();
    if steps.is_empty() {
        let message = if position.is_eigenlayer_operator {
            "no transaction is due"
        } else {
            "this address is no operator, and no transaction is due from it"
        };
        return already(flags, message, &json!({ "already": true, "transactions": [] }));
    }
    let view = ContractView::obls(l1.rpc.clone(), l1.obls).await?;
    let payer = view.payer(caller.address).await;
    let estimate =
        async |step: &Step| payer.estimate(&step.intent).await.map_err(|error| refused(error, step.function));
    let mut total = 0_u64;
    let mut transactions = Vec::new();
    for step @ Step { intent, function, .. } in steps {
        let gas = if step.needs_previous { ASSUMED_GAS } else { estimate(step).await? };
        total = total.saturating_add(gas);
        transactions.push(json!({ "call": function, "to": intent.to, "value": "0", "data": intent.data, "gas": gas }));
        if !flags.json {
            println!(
                "{BOLD}{}{BOLD:#}\n  call   {function}\n  to     {}\n  data   {}\n",
                intent.what, intent.to, intent.data
            );
        }
    }
    let cost = U256::from(total) * U256::from(payer.fees().max);
    let balance = payer.balance().await?;
    let role = caller.role;
    if !flags.json {
        println!("  chain  {chain}\n  from   {}   {DIM}the {role}{DIM:#}", caller.address);
        println!("  cost   about {} ether; the {role} has {}", format_ether(cost), format_ether(balance));
        println!("         {DIM}{REPLACEMENT_NOTE}{DIM:#}\n");
    }
    options.write_safe_file(&l1.rpc, &steps.iter().map(|step| step.intent.clone()).collect::<Vec<_>>()).await?;
    if flags.send
        && let Some(key) = caller.key.clone()
    {
        ensure!(balance >= cost, "send the {role} {} ether more on chain {chain}", format_ether(cost - balance));
        let sender = view.sender(key).await?.for_command();
        ensure!(flags.yes || confirmed(flags.json)?, "nothing was sent");
        for (step, shown) in steps.iter().zip(&mut transactions) {
            let hash = step.send(&sender).await?;
            shown["transaction"] = json!(hash);
            if !flags.json {
                println!("{GOOD}done{GOOD:#}  {}: transaction {hash}", step.function);
            }
        }
    } else if !flags.json && options.safe_file.is_none() {
        let hint = if caller.key.is_some() { "`--send` sends it" } else { "`--safe-file FILE` writes it for a Safe" };
        println!("{WARNING}nothing was sent{WARNING:#}: {hint}");
    }
    if flags.json {
        println!(
            "{:#}",
            json!({ "chain": chain, "from": caller.address, "cost_wei": cost.to_string(), "transactions": transactions })
        );
    }
    Ok(())
}
