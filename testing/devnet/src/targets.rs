//! Lists the nodes for Prometheus.

use std::path::{Path, PathBuf};

use anyhow::Context;
use serde_json::json;

use crate::nodes::{Node, Nodes};

/// A target file in the format of `file_sd_configs`; dropping it removes the file, because other processes may
/// reuse the ports.
#[derive(Debug)]
pub struct Targets(PathBuf);

impl Targets {
    /// Writes to another name first, because Prometheus reads the file whenever it changes.
    ///
    /// # Errors
    /// When it cannot be written.
    pub fn write(path: &Path, nodes: &Nodes) -> anyhow::Result<Self> {
        let operators = group("ditto-operator", nodes.operators.iter());
        let aggregators = group("ditto-aggregator", std::iter::once(&nodes.aggregator).chain(&nodes.standby));
        let text = json!([operators, aggregators]).to_string();
        let draft = path.with_extension("draft");
        std::fs::write(&draft, text).with_context(|| format!("cannot write {}", draft.display()))?;
        std::fs::rename(&draft, path).with_context(|| format!("cannot write {}", path.display()))?;
        Ok(Self(path.to_owned()))
    }
}

impl Drop for Targets {
    fn drop(&mut self) {
        // If this fails, Prometheus reports the targets as down.
        std::fs::remove_file(&self.0).ok();
    }
}

/// The nodes of one job, with the job names that dashboards and alerts use.
fn group<'a>(job: &str, nodes: impl Iterator<Item = &'a Node>) -> serde_json::Value {
    let addresses: Vec<_> = nodes.map(|node| node.http.trim_start_matches("http://")).collect();
    json!({ "targets": addresses, "labels": { "job": job } })
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn the_file_lists_every_node_by_job_and_is_removed_on_drop() {
        let node =
            |port| Node { name: "n".into(), http: format!("http://127.0.0.1:{port}"), authors: None, byzantine: false };
        let nodes = Nodes { aggregator: node(1), standby: Some(node(2)), operators: vec![node(3), node(4)] };
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("normal.json");
        let targets = Targets::write(&path, &nodes).unwrap();
        let written: serde_json::Value = serde_json::from_str(&std::fs::read_to_string(&path).unwrap()).unwrap();
        assert_eq!(
            written,
            json!([
                { "targets": ["127.0.0.1:3", "127.0.0.1:4"], "labels": { "job": "ditto-operator" } },
                { "targets": ["127.0.0.1:1", "127.0.0.1:2"], "labels": { "job": "ditto-aggregator" } },
            ])
        );
        drop(targets);
        assert!(std::fs::read_dir(dir.path()).unwrap().next().is_none());
    }
}
