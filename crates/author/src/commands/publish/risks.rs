//! The warnings that need their own confirmation, because somebody may be paid twice or not at all.

use anyhow::ensure;
use ditto_core::terminal::{BAD, hanging};
use ditto_evaluator::{Code, Diagnostic, rendered};

use crate::send::options::PublishOptions;
use crate::send::plan::Plan;
use crate::system::{self, println};

/// Refuses them with `--strict`, and otherwise asks unless `--yes` is given.
pub(super) fn accept(options: &PublishOptions, plan: &Plan, warnings: &[Diagnostic]) -> anyhow::Result<()> {
    let is_edit = !plan.replaced.is_empty();
    let risks = rendered(warnings.iter().filter(|warning| match warning.code {
        Code::EditPaysAgain | Code::EditDropsRecipients | Code::EditDropsWork => true,
        Code::RunLimit => is_edit,
        Code::Duplicate => plan.publishes.is_some() && !is_edit && !options.beside,
        _ => false,
    }));
    if risks.is_empty() {
        return Ok(());
    }
    ensure!(
        !options.strict,
        "{}\nNothing was sent or written, because of `--strict`. If this is intended, publish without that flag",
        risks.join("\n")
    );
    if options.yes || options.json || options.dry_run {
        return Ok(());
    }
    println!();
    for risk in &risks {
        println!("  {BAD}risk{BAD:#}     {}", hanging(risk, 11));
    }
    // Without a terminal, a file is still written: its signers decide.
    ensure!(system::confirm("Is this intended?")? != Some(false), "nothing was sent or written");
    Ok(())
}
