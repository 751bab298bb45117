//! A worker's templates: which code has one, which gets one, and which one is dropped when memory is short.

use std::{
    collections::{BTreeSet, HashMap, VecDeque},
    hash::{BuildHasher, RandomState},
    sync::Arc,
};

use super::template::{ASSUMED_BYTES, Template};

/// Maximum number of hashes in each record of failed templates.
const MAX_REMEMBERED: usize = 4_096;
/// Maximum number of sources without a template whose runs are counted. A source that runs only once among this many
/// others gets no template, which would cost two runs and half a megabyte to save a part of each rare run.
const MAX_COUNTED: usize = 1_024;
/// Counts are halved after this many runs per code: enough that equally busy codes have similar counts.
const RUNS_PER_HALVING: usize = 16;
/// A code displaces a template only if it runs this many times as often, because a template costs several runs.
const DISPLACEMENT_FACTOR: u32 = 4;

/// Identifies a template: the code, and its nesting limit.
type Key = (Arc<[u8]>, u32);

pub(crate) enum Lookup {
    /// There is a template with this token, and it can fork.
    Ready(u64),
    /// The code runs often enough: create a template, which evaluates the module unless that failed before.
    Wanted { evaluates: bool },
    /// Compile the code in the run.
    None,
}

/// The consequence of a lost template for its code.
pub(crate) enum Lost {
    /// There was no such template.
    Nothing,
    /// The code's next template must not evaluate the module.
    Evaluation(Arc<[u8]>, u32),
    Template,
}

pub(crate) struct Templates {
    /// Most private memory of all templates together, in bytes.
    budget: u64,
    by_token: HashMap<u64, Template>,
    /// Their memory at the last change.
    bytes: u64,
    /// Those that may be compiling or forking. The worker's loop does not visit the hundreds that only wait.
    active: BTreeSet<u64>,
    by_code: HashMap<Key, u64>,
    /// Finds an allocation that was probably seen before by its address, without comparing bytes.
    by_address: HashMap<(usize, usize, u32), u64>,
    hasher: RandomState,
    /// Recent runs of codes without a template, by hash.
    uses: HashMap<u64, u32>,
    runs_since_halving: usize,
    /// Code whose evaluation depends on the run: its templates leave the evaluation to the runs.
    unevaluated: Recent,
    /// Code whose template failed, and which gets no other.
    refused: Recent,
    /// A logical clock, for finding the least recently used template.
    clock: u64,
}

/// The most recent hashes. On a collision, a code may get no template.
#[derive(Default)]
struct Recent {
    order: VecDeque<u64>,
    hashes: std::collections::HashSet<u64>,
}

impl Recent {
    /// Adds a hash, and returns whether it was already present.
    fn insert(&mut self, hash: u64) -> bool {
        if !self.hashes.insert(hash) {
            return true;
        }
        self.order.push_back(hash);
        if self.order.len() > MAX_REMEMBERED
            && let Some(oldest) = self.order.pop_front()
        {
            self.hashes.remove(&oldest);
        }
        false
    }
}

impl Templates {
    pub(crate) fn new(budget: u64) -> Templates {
        Templates {
            budget,
            by_token: HashMap::new(),
            bytes: 0,
            active: BTreeSet::new(),
            by_code: HashMap::new(),
            by_address: HashMap::new(),
            hasher: RandomState::new(),
            uses: HashMap::new(),
            runs_since_halving: 0,
            unevaluated: Recent::default(),
            refused: Recent::default(),
            clock: 0,
        }
    }

    /// Finds or plans the template for this code, which is about to run.
    pub(crate) fn lookup(&mut self, code: &Arc<[u8]>, nesting: u32) -> Lookup {
        if self.budget < ASSUMED_BYTES {
            return Lookup::None;
        }
        self.decay_counts();
        let address = (code.as_ptr() as usize, code.len(), nesting);
        // A template keeps its code allocated, so no other code can have the same address.
        let existing = self.by_address.get(&address).or_else(|| self.by_code.get(&(code.clone(), nesting))).copied();
        if let Some(token) = existing {
            self.clock += 1;
            let Some(template) = self.by_token.get_mut(&token) else { return Lookup::None };
            template.last_use = self.clock;
            template.uses += 1;
            return if template.compiled() { Lookup::Ready(token) } else { Lookup::None };
        }
        let hash = self.hasher.hash_one((code, nesting));
        let uses = *self.uses.entry(hash).and_modify(|uses| *uses += 1).or_insert(1);
        if uses < 2 || self.refused.hashes.contains(&hash) || !self.admits(uses) {
            return Lookup::None;
        }
        Lookup::Wanted { evaluates: !self.unevaluated.hashes.contains(&hash) }
    }

    /// Whether there is room for the template of a code with this many runs, or one that it may displace.
    fn admits(&self, uses: u32) -> bool {
        let displaced_below = (uses / DISPLACEMENT_FACTOR).saturating_sub(1);
        self.bytes + ASSUMED_BYTES <= self.budget
            || (displaced_below > 0 && self.by_token.values().any(|template| template.uses < displaced_below))
    }

    /// Halves all counts from time to time, so that they follow the current load.
    fn decay_counts(&mut self) {
        self.runs_since_halving += 1;
        let codes = self.uses.len() + self.by_token.len();
        if self.runs_since_halving <= RUNS_PER_HALVING * codes && self.uses.len() < MAX_COUNTED {
            return;
        }
        self.runs_since_halving = 0;
        for template in self.by_token.values_mut() {
            template.uses /= 2;
        }
        self.uses.retain(|_, uses| {
            *uses /= 2;
            *uses > 0
        });
    }

    /// Their number, and their memory in bytes.
    pub(crate) fn size(&self) -> (u64, u64) {
        (self.by_token.len() as u64, self.bytes)
    }

    pub(crate) fn insert(&mut self, token: u64, mut template: Template) {
        self.clock += 1;
        template.last_use = self.clock;
        template.uses = self.uses.remove(&self.hasher.hash_one((&template.code, template.nesting))).unwrap_or(0);
        template.bytes = ASSUMED_BYTES;
        self.by_code.insert((template.code.clone(), template.nesting), token);
        self.by_address.insert((template.code.as_ptr() as usize, template.code.len(), template.nesting), token);
        self.by_token.insert(token, template);
        self.active.insert(token);
        self.evict(token);
    }

    /// Drops the least used templates until the rest fits; never `keep`, nor one with pending runs.
    pub(crate) fn evict(&mut self, keep: u64) {
        self.bytes = self.by_token.values().map(|template| template.bytes).sum();
        while self.bytes > self.budget {
            let candidates = self.by_token.iter().filter(|(token, template)| **token != keep && template.idle());
            let Some((token, _)) = candidates.min_by_key(|(_, template)| (template.uses, template.last_use)) else {
                return;
            };
            self.remove(*token);
        }
    }

    pub(crate) fn get_mut(&mut self, token: u64) -> Option<&mut Template> {
        self.active.insert(token);
        self.by_token.get_mut(&token)
    }

    /// The templates that have a deadline or a descriptor to poll.
    pub(crate) fn active(&mut self) -> impl Iterator<Item = (u64, &Template)> {
        let is_active = |template: &Template| template.deadline.is_some() || template.fd().is_some();
        self.active.retain(|token| self.by_token.get(token).is_some_and(is_active));
        self.active.iter().filter_map(|token| Some((*token, self.by_token.get(token)?)))
    }

    fn remove(&mut self, token: u64) -> Option<Template> {
        let template = self.by_token.remove(&token)?;
        self.bytes -= template.bytes;
        self.by_code.remove(&(template.code.clone(), template.nesting));
        self.by_address.remove(&(template.code.as_ptr() as usize, template.code.len(), template.nesting));
        self.uses.insert(self.hasher.hash_one((&template.code, template.nesting)), template.uses.max(1));
        Some(template)
    }

    /// Handles a failed template. If it was not ready yet, the evaluation may be the cause, and the next template
    /// leaves it to the runs; otherwise the code gets no template for a long time.
    pub(crate) fn lose(&mut self, token: u64) -> Lost {
        let Some(template) = self.remove(token) else { return Lost::Nothing };
        let hash = self.hasher.hash_one((&template.code, template.nesting));
        if template.evaluates && !template.compiled() {
            self.unevaluated.insert(hash);
            return Lost::Evaluation(template.code.clone(), template.nesting);
        }
        self.refused.insert(hash);
        Lost::Template
    }

    /// Drops all templates after their zygote died. The history of codes stays.
    pub(crate) fn clear(&mut self) {
        for token in self.by_token.keys().copied().collect::<Vec<_>>() {
            self.remove(token);
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used, clippy::expect_used)]
mod tests {
    use std::time::Duration;

    use rustix::net::{AddressFamily, SocketFlags, SocketType, socketpair};

    use super::*;

    fn code(text: &str) -> Arc<[u8]> {
        text.as_bytes().into()
    }

    fn insert(templates: &mut Templates, token: u64, text: &str) {
        let (ours, _) = socketpair(AddressFamily::UNIX, SocketType::STREAM, SocketFlags::CLOEXEC, None).unwrap();
        templates.insert(token, Template::new(code(text), 256, false, ours, Duration::from_secs(1)));
    }

    #[test]
    fn the_second_run_makes_a_template_and_a_failed_one_is_not_made_again() {
        let mut templates = Templates::new(64 << 20);
        assert!(matches!(templates.lookup(&code("a"), 256), Lookup::None));
        assert!(matches!(templates.lookup(&code("a"), 256), Lookup::Wanted { evaluates: true }));
        // Another nesting limit needs another template, because the limit applies during compilation.
        assert!(matches!(templates.lookup(&code("a"), 16), Lookup::None));
        insert(&mut templates, 1, "a");
        // While it compiles, runs compile for themselves.
        assert!(matches!(templates.lookup(&code("a"), 256), Lookup::None));
        assert!(matches!(templates.lose(1), Lost::Template));
        assert!(matches!(templates.lose(1), Lost::Nothing));
        assert!(matches!(templates.lookup(&code("a"), 256), Lookup::None));
        assert_eq!(templates.by_token.len(), 0);
    }

    #[test]
    fn the_least_recently_used_template_is_evicted_when_memory_is_short() {
        let mut templates = Templates::new(3 * ASSUMED_BYTES);
        for (token, text) in [(1, "a"), (2, "b"), (3, "c")] {
            insert(&mut templates, token, text);
        }
        assert_eq!(templates.by_token.len(), 3);
        templates.lookup(&code("a"), 256);
        insert(&mut templates, 4, "d");
        assert_eq!(templates.by_token.len(), 3);
        assert!(templates.get_mut(1).is_some() && templates.get_mut(2).is_none());
        // If one exceeds the whole budget, the others are dropped.
        templates.get_mut(4).unwrap().bytes = 100 * ASSUMED_BYTES;
        templates.evict(4);
        assert_eq!(templates.size(), (1, 100 * ASSUMED_BYTES));
        assert!(matches!(Templates::new(0).lookup(&code("a"), 256), Lookup::None));
    }

    #[test]
    fn only_a_much_busier_code_displaces_a_template() {
        let mut templates = Templates::new(10 * ASSUMED_BYTES);
        let mut made = 0;
        let mut run = |text: &str| {
            if matches!(templates.lookup(&code(text), 256), Lookup::Wanted { .. }) {
                made += 1;
                insert(&mut templates, made, text);
            }
            made
        };
        // Each round has another order, because 211 is prime.
        let rounds = (1..100).flat_map(|round| (0..211).map(move |place| place * round % 211));
        assert_eq!(rounds.map(|number| run(&number.to_string())).max(), Some(10));
        assert_eq!((0..200).map(|_| run("busy")).max(), Some(11));
    }

    #[test]
    fn among_many_rare_codes_only_a_frequent_one_gets_a_template() {
        let mut templates = Templates::new(64 << 20);
        let texts = (0..30_000).map(|run| if run % 100 == 0 { 0 } else { run % 10_000 });
        let is_wanted = |text: &u32| matches!(templates.lookup(&code(&text.to_string()), 256), Lookup::Wanted { .. });
        assert_eq!(texts.filter(is_wanted).collect::<BTreeSet<_>>(), [0].into());
    }

    #[test]
    fn the_history_of_sources_is_bounded() {
        let mut recent = Recent::default();
        for hash in 0..3 * MAX_REMEMBERED as u64 {
            assert!(!recent.insert(hash));
        }
        assert_eq!((recent.order.len(), recent.hashes.len()), (MAX_REMEMBERED, MAX_REMEMBERED));
        assert!(recent.insert(3 * MAX_REMEMBERED as u64 - 1));
    }
}
