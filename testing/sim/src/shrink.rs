//! Shrinks a failing seed: leaves out faults and steps for as long as the same kind of violation remains.

use std::mem::discriminant;
use std::process::Command;

use crate::link::LinkQuality;
use crate::plan::{FaultEvent, Setting, USUAL_FEE};

/// Parts of a network that are left out as a whole. They come before the faults and the steps.
const SWITCHES: [fn(&mut Setting); 8] = [
    |setting| setting.liars.clear(),
    |setting| setting.link_quality = LinkQuality::default(),
    |setting| setting.seats = 0,
    |setting| setting.mute = false,
    |setting| setting.workflows = 0,
    |setting| setting.abstainer = None,
    |setting| setting.provider = None,
    |setting| setting.base_fee = USUAL_FEE,
];

impl Setting {
    fn parts(&self) -> usize {
        SWITCHES.len() + self.happenings.len() + self.story.len()
    }

    /// The setting without the parts that have these numbers. The ends of faults stay.
    #[must_use]
    pub fn without(mut self, omitted: &[usize]) -> Self {
        let mut omits = (0..).map(|part| omitted.contains(&part));
        SWITCHES.iter().filter(|_| omits.next() == Some(true)).for_each(|switch| switch(&mut self));
        self.happenings.retain(|(_, fault)| omits.next() == Some(false) || fault.is_end());
        self.story.retain(|_| omits.next() == Some(false));
        self
    }

    /// The network in one line, and then what happens in it.
    #[must_use]
    pub fn tell(&self) -> String {
        let Self { members, workflows, slot_seconds, block_seconds, pin_lag, finality, liars, age, .. } = self;
        let mut lines: Vec<(i64, String)> =
            self.story.iter().map(|step| (step.second * 1_000, step.act.to_string())).collect();
        // Without its fault, an end changes nothing.
        let has_fault = |end: &FaultEvent| {
            self.happenings.iter().any(|(_, fault)| match (*fault, *end) {
                (FaultEvent::Kill(at) | FaultEvent::Stop(at), FaultEvent::Start(started)) => at == started,
                _ => !fault.is_end() && discriminant(fault) == discriminant(end),
            })
        };
        let faults = self.happenings.iter().filter(|(_, fault)| !fault.is_end() || has_fault(fault));
        lines.extend(faults.map(|(ms, fault)| (ms.cast_signed(), format!("{fault:?}"))));
        lines.extend(self.abstainer.map(|(at, name)| (0, format!("operator {at} has {name} on its abstain list"))));
        lines.extend(self.provider.map(|provider| (0, format!("{provider:?}"))));
        lines.extend((self.base_fee != USUAL_FEE).then(|| (0, format!("the base fee is {} wei", self.base_fee))));
        lines.sort_by_key(|(ms, _)| *ms);
        let head = format!(
            "{members} operators, {workflows} steady workflows, slots of {slot_seconds} s, blocks of {block_seconds} s, \
             pin lag {pin_lag} s, finality {finality} s, liars {liars:?}, {age:?}, {:?}",
            self.distance
        );
        lines.iter().fold(head, |text, (ms, line)| format!("{text}\n{:>9.1} s  {line}", *ms as f64 / 1e3))
    }
}

/// Runs the network that these arguments select, and returns its shortest failing story.
///
/// # Errors
/// When a process cannot be started.
pub fn shrink(setting: &Setting, arguments: [&str; 2]) -> anyhow::Result<String> {
    let run = |omitted: &[usize]| {
        let mut all = arguments.map(str::to_owned).to_vec();
        if !omitted.is_empty() {
            all.extend(["--omit".to_owned(), omitted.iter().map(usize::to_string).collect::<Vec<_>>().join(",")]);
        }
        let output = Command::new(std::env::current_exe()?).args(&all).output()?;
        let text = String::from_utf8_lossy(&output.stdout);
        anyhow::Ok(format!("{text}  replay it: ditto-sim {} --log", all.join(" ")))
    };
    let mut shortest = run(&[])?;
    let Some(kind) = kind_of(&shortest).map(str::to_owned) else { return Ok(shortest) };
    let (mut omitted, mut size) = (Vec::new(), setting.parts());
    while size > 1 {
        size = size.div_ceil(2);
        let left: Vec<usize> = (0..setting.parts()).filter(|part| !omitted.contains(part)).collect();
        for parts in left.chunks(size) {
            let output = run(&[&omitted, parts].concat())?;
            if kind_of(&output) == Some(&kind) {
                shortest = output;
                omitted.extend(parts);
            }
        }
    }
    Ok(shortest)
}

/// The first word of the first violation in a run's output.
#[must_use]
pub fn kind_of(output: &str) -> Option<&str> {
    output.lines().find_map(|line| line.strip_prefix("  BROKEN: "))?.split([' ', ':']).next()
}
