//! The sandbox's configuration. The unit of every number is in its name or comment.

use std::{collections::BTreeMap, path::PathBuf};

use serde::{Deserialize, Serialize, de::IgnoredAny};

use crate::limits::Limits;

/// Stricter limits of one workflow: each given value replaces the general one if it is smaller, and is otherwise
/// ignored.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct StricterLimits {
    /// In milliseconds, for the performer, like the general limit; attesters use a multiple.
    pub wall_ms: Option<u64>,
    /// In bytes.
    pub memory_bytes: Option<u64>,
    pub reads: Option<u32>,
    /// In bytes.
    pub read_request_bytes: Option<u32>,
    /// In bytes.
    pub read_answer_bytes: Option<u32>,
    /// In bytes.
    pub output_bytes: Option<u32>,
    /// In bytes.
    pub code_bytes: Option<u32>,
    pub code_nesting: Option<u32>,
    pub log_lines: Option<u32>,
    /// In bytes.
    pub log_line_bytes: Option<u32>,
}

impl StricterLimits {
    fn over(&self, general: &Limits) -> Limits {
        Limits {
            wall_ms: self.wall_ms.unwrap_or(u64::MAX),
            memory_bytes: self.memory_bytes.unwrap_or(u64::MAX),
            reads: self.reads.unwrap_or(u32::MAX),
            read_request_bytes: self.read_request_bytes.unwrap_or(u32::MAX),
            read_answer_bytes: self.read_answer_bytes.unwrap_or(u32::MAX),
            output_bytes: self.output_bytes.unwrap_or(u32::MAX),
            code_bytes: self.code_bytes.unwrap_or(u32::MAX),
            code_nesting: self.code_nesting.unwrap_or(u32::MAX),
            log_lines: self.log_lines.unwrap_or(u32::MAX),
            log_line_bytes: self.log_line_bytes.unwrap_or(u32::MAX),
        }
        .within(general)
    }
}

/// The number of zygotes and children, and the limits of each run.
#[derive(Clone, Debug, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct SandboxConfig {
    /// Number of worker threads, each with its own zygote. Default: the number of cores.
    pub workers: usize,
    /// Most children per worker; most of them wait for reads.
    pub children_per_worker: usize,
    /// Most children per worker that compute at once; those that wait for a read do not count. With more of them,
    /// each gets a smaller share of the core, and needs longer.
    pub running_per_worker: usize,
    /// Most jobs that wait for a worker, over all workers. A full queue returns [`crate::Busy`].
    pub queue: usize,
    /// Timeout for a zygote to load the engine or to fork, in milliseconds; after it the zygote is replaced.
    pub zygote_patience_ms: u64,
    /// First pause before a dead zygote is replaced, in milliseconds; doubles with every consecutive failure, up to
    /// 5 s.
    pub zygote_backoff_ms: u64,
    /// Most private memory of all workers' templates together, in bytes. A template is a process that has compiled
    /// a workflow, so that its runs need not; the least used ones are dropped first. Each takes about 1
    /// MiB per worker. With less than 4 MiB per worker, there are none. Another quarter of this caches the
    /// compiled JavaScript of workflows without a template.
    pub templates_bytes: u64,
    /// Maximum limits of one run.
    pub limits: Limits,
    /// Most wall clock time that a job may request, in milliseconds: attesters request a multiple of
    /// `limits.wall_ms`.
    pub longest_wall_ms: u64,
    /// Stricter limits of single workflows, by id (decimal). Operators with other values than their peers may
    /// disagree with them about a run that reaches one.
    pub stricter: BTreeMap<String, StricterLimits>,
    /// The zygote's executable: it must call [`crate::enter_if_zygote`] first in `main`. Default: this executable.
    /// Tests use a small helper.
    pub program: Option<PathBuf>,
    /// Ignored. Files from `config show` of release 1.0.0-rc.3 and earlier have this key, and must load.
    #[serde(skip_serializing)]
    #[schemars(skip)]
    pub programs: IgnoredAny,
}

impl Default for SandboxConfig {
    fn default() -> Self {
        SandboxConfig {
            workers: std::thread::available_parallelism().map_or(2, |n| n.get()),
            children_per_worker: 64,
            running_per_worker: 2,
            queue: 1_024,
            zygote_patience_ms: 10_000,
            zygote_backoff_ms: 50,
            templates_bytes: 256 << 20,
            limits: Limits::default(),
            longest_wall_ms: 30_000,
            stricter: BTreeMap::new(),
            program: None,
            programs: IgnoredAny,
        }
    }
}

impl SandboxConfig {
    /// Limits of a run of this workflow: the general ones, or stricter values.
    pub fn limits_of(&self, workflow: &str) -> Limits {
        self.stricter.get(workflow).map_or_else(|| self.limits.clone(), |stricter| stricter.over(&self.limits))
    }

    /// The effective limits of a job: never more than the general ones.
    pub(crate) fn ceiling_of(&self, asked: &Limits) -> Limits {
        asked.within(&Limits { wall_ms: self.longest_wall_ms, ..self.limits.clone() })
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn workflow_limits_can_only_be_stricter() {
        let one =
            StricterLimits { reads: Some(4), memory_bytes: Some(1 << 40), wall_ms: Some(200), ..Default::default() };
        let config = SandboxConfig { stricter: BTreeMap::from([("7".into(), one)]), ..SandboxConfig::default() };
        let general = Limits::default();
        assert_eq!(config.limits_of("8"), general);
        assert_eq!(config.limits_of("7"), Limits { reads: 4, wall_ms: 200, ..general.clone() });
        assert_eq!(config.limits_of("7").times(3).wall_ms, 600);
    }

    #[test]
    fn the_key_programs_loads_but_is_not_shown() {
        for programs in [json!({}), json!({ "one": "/usr/lib/ditto-zygote" })] {
            let config: SandboxConfig = serde_json::from_value(json!({ "workers": 3, "programs": programs })).unwrap();
            assert_eq!((config.workers, &config.program), (3, &None));
            assert_eq!(serde_json::to_value(&config).unwrap().get("programs"), None);
        }
        let schema = schemars::schema_for!(SandboxConfig).to_value();
        assert_eq!(schema["properties"].get("programs"), None);
    }

    #[test]
    fn job_limits_are_capped_by_the_sandbox() {
        let config = SandboxConfig::default();
        let least = Limits {
            wall_ms: 1,
            memory_bytes: 1,
            reads: 1,
            read_request_bytes: 1,
            read_answer_bytes: 1,
            output_bytes: 1,
            code_bytes: 1,
            code_nesting: 1,
            log_lines: 1,
            log_line_bytes: 1,
        };
        assert_eq!(config.ceiling_of(&least), least);
        let most = StricterLimits::default().over(&Limits {
            wall_ms: u64::MAX,
            memory_bytes: u64::MAX,
            reads: u32::MAX,
            read_request_bytes: u32::MAX,
            read_answer_bytes: u32::MAX,
            output_bytes: u32::MAX,
            code_bytes: u32::MAX,
            code_nesting: u32::MAX,
            log_lines: u32::MAX,
            log_line_bytes: u32::MAX,
        });
        assert_eq!(config.ceiling_of(&most), Limits { wall_ms: config.longest_wall_ms, ..config.limits.clone() });
        assert_eq!(config.ceiling_of(&config.limits.times(3)).wall_ms, 3_000);
    }
}
