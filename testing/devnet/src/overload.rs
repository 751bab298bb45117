//! Measures a network under two, five and ten times the workflows that it sustains, and how soon it recovers.
//!
//! All steps are made in one network, so they have the same chain state and, as far as possible, the same machine.

use std::fmt::{Display, Formatter};

use anyhow::ensure;
use serde::Serialize;

use crate::options::{MOST_WORKFLOWS, Options};
use crate::ramp::Step;
use crate::run::{self, Outcome};
use crate::setup::growth::{BURST, PEAK};

/// The least share of the best step's executions that an overloaded network must reach.
const LEAST_SHARE: f64 = 0.9;

/// The result, as it is written to the report.
#[derive(Clone, Debug, Serialize)]
pub struct Overload {
    /// Whether the network sustained the first step, was overloaded later, did not collapse, and recovered.
    pub ok: bool,
    /// The most executions per slot of any step.
    pub best_per_slot: f64,
    /// The share of that in the worst step with too much work, if there was one.
    pub least_share: Option<f64>,
    /// The slots of the burst.
    pub burst_slots: u64,
    /// Slots from the end of the burst to the first step in which everything was on time again.
    pub recovered_after_slots: Option<u64>,
    /// The first step, those of the burst, and those after it.
    pub steps: Vec<Step>,
}

/// Runs the network, prints the result, and writes the report. `true` if it is [`Overload::ok`].
///
/// # Errors
/// When the network would be too large, or could not be brought up or watched.
pub async fn show(options: &Options) -> anyhow::Result<bool> {
    let most = MOST_WORKFLOWS / PEAK;
    ensure!(options.workflows <= most, "--overload publishes {PEAK} times --workflows, which can be {most} at most");
    let all = Options { workflows: options.workflows * PEAK, ..options.clone() };
    let Outcome::Grown(steps) = run::network(&all).await? else { anyhow::bail!("the network had no burst") };
    let overload = Overload::of(steps, options.slots);
    if !options.quiet {
        println!("{overload}");
    }
    run::write(options, &overload)?;
    Ok(overload.ok)
}

impl Overload {
    /// Evaluates steps of `slots` slots each.
    fn of(steps: Vec<Step>, slots: u64) -> Self {
        let best_per_slot = best(&steps).map_or(0.0, |best| best.executed_per_slot);
        let least_share = worst(&steps).map(|worst| worst.executed_per_slot / best_per_slot.max(f64::MIN_POSITIVE));
        let recovered = steps.iter().skip(1 + BURST.len()).position(|step| step.in_time);
        let carried = steps.first().is_some_and(|step| step.in_time);
        Self {
            ok: carried && least_share.is_some_and(|share| share >= LEAST_SHARE) && recovered.is_some(),
            best_per_slot,
            least_share,
            burst_slots: BURST.len() as u64 * slots,
            recovered_after_slots: recovered.map(|steps| steps as u64 * slots),
            steps,
        }
    }
}

/// The step with the most executions.
fn best(steps: &[Step]) -> Option<&Step> {
    steps.iter().max_by(|a, b| a.executed_per_slot.total_cmp(&b.executed_per_slot))
}

/// Of the burst's steps with too much work, the one with the fewest executions.
fn worst(steps: &[Step]) -> Option<&Step> {
    let too_much = steps.iter().skip(1).take(BURST.len()).filter(|step| !step.in_time);
    too_much.min_by(|a, b| a.executed_per_slot.total_cmp(&b.executed_per_slot))
}

impl Display for Overload {
    fn fmt(&self, f: &mut Formatter<'_>) -> std::fmt::Result {
        writeln!(f, "\nworkflows  executed in a slot  of the best  processors  machine's speed")?;
        let best_speed = best(&self.steps).map_or(0.0, |best| best.signatures_per_second);
        let speed = |step: &Step| 100.0 * step.signatures_per_second / best_speed.max(f64::MIN_POSITIVE);
        for step @ Step { workflows, executed_per_slot, bottleneck, in_time, .. } in &self.steps {
            let share = 100.0 * executed_per_slot / self.best_per_slot.max(f64::MIN_POSITIVE);
            let (busy, verdict) = (100.0 * bottleneck.processors, if *in_time { "  all in time" } else { "" });
            let speed = speed(step);
            writeln!(
                f,
                "{workflows:>9}  {executed_per_slot:>18.0}  {share:>9.0} %  {busy:>8.0} %  {speed:>13.0} %{verdict}"
            )?;
        }
        if self.steps.first().is_some_and(|step| !step.in_time) {
            writeln!(
                f,
                "FAILED: the first step was too much already. Use fewer --workflows; --find-limit says how many."
            )?;
        }
        let wanted = 100.0 * LEAST_SHARE;
        match self.least_share.map(|share| (100.0 * share).floor()) {
            None => writeln!(f, "FAILED: no step was too much. Use more --workflows; --find-limit says how many.")?,
            Some(share) if share < wanted => {
                writeln!(
                    f,
                    "FAILED: with too much work, it executed {share} % of its best. The target is {wanted} %."
                )?;
                if let Some(speed) = worst(&self.steps).map(speed).filter(|speed| *speed < wanted) {
                    writeln!(
                        f,
                        "The machine itself had {speed:.0} % of its speed in that step. Repeat the run on a steadier one."
                    )?;
                }
            }
            Some(share) => writeln!(f, "With too much work, the network executed at least {share} % of its best.")?,
        }
        let burst = self.burst_slots;
        match self.recovered_after_slots {
            Some(slots) => write!(f, "After a burst of {burst} slots, it was in time again within {slots} slots."),
            None => write!(f, "FAILED: after a burst of {burst} slots, it was not in time again within as many."),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Steps with these executions per slot; negative if not all were in time.
    fn judged(steps: &[i32]) -> Overload {
        let step = |of: &i32| Step { executed_per_slot: f64::from(of.abs()), in_time: *of > 0, ..Step::default() };
        Overload::of(steps.iter().map(step).collect(), 10)
    }

    #[test]
    fn every_step_with_too_much_work_is_compared_with_the_best() {
        let well = judged(&[40, 80, -100, -92, -70, 40]);
        assert!(well.ok, "{well}");
        assert_eq!((well.least_share, well.recovered_after_slots), (Some(0.92), Some(10)));
        let collapsed = judged(&[100, -95, -89, -99, 100]);
        assert!(!collapsed.ok && collapsed.to_string().contains("executed 89 % of its best"), "{collapsed}");
    }

    #[test]
    fn a_failure_reports_a_slower_machine() {
        let mut judged = judged(&[100, -95, -70, -99, 100]);
        judged.steps.iter_mut().for_each(|step| step.signatures_per_second = 1_000.0);
        assert!(!judged.to_string().contains("steadier"), "{judged}");
        judged.steps[2].signatures_per_second = 720.0;
        assert!(judged.to_string().contains("had 72 % of its speed"), "{judged}");
    }

    #[test]
    fn an_inconclusive_run_suggests_a_change() {
        for (steps, advice) in [
            (&[-50, -50, -50, -50, 50][..], "Use fewer"),
            (&[10, 20, 50, 100, 10], "Use more"),
            (&[50, -50, -50, -50, -50, -50, -50], "not in time again"),
        ] {
            let judged = judged(steps);
            assert!(!judged.ok && judged.to_string().contains(advice), "{judged}");
        }
    }
}
