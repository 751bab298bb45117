//! A registry that continues from its store.

use std::path::Path;

use ditto_daemon::store::{Store, StoreIdentity, Writer, WriterConfig};

use super::*;

fn restarted(directory: &Path) -> Registry {
    let identity = StoreIdentity { network: "test".into(), key: "key".into(), kind: "index".into(), schema: 1 };
    let store = Store::open(directory.join("index.redb"), &identity).unwrap();
    Registry::stored(Address::ZERO, 0, Writer::start("index", Arc::new(store), &WriterConfig::default()).unwrap())
}

#[tokio::test]
async fn a_restart_needs_no_old_logs() {
    let (node, directory) = (Node::start(21_000), tempfile::tempdir().unwrap());
    node.chain().published = vec![(20, 1), (2_500, 2), (4_500, 3), (20_950, 4)];
    node.chain().cancelled = vec![(9_000, 2), (20_800, 1)];
    assert_eq!(node.sync(&mut restarted(directory.path()), 20_900).await.unwrap().0, [3]);
    node.chain().pruned_before = 20_000;
    let mut registry = restarted(directory.path());
    assert_eq!(node.sync(&mut registry, 21_000).await.unwrap(), (vec![3, 4], vec![(20_837, 21_000)]));
    assert_eq!(registry.workflows().next().unwrap().published_at, 4_500);
}

#[tokio::test]
async fn stored_events_of_another_fork_are_deleted() {
    let (node, directory) = (Node::start(5_000), tempfile::tempdir().unwrap());
    node.chain().published = vec![(20, 1), (2_500, 2)];
    node.chain().cancelled = vec![(3_000, 1)];
    assert_eq!(node.sync(&mut restarted(directory.path()), 5_000).await.unwrap().0, [2]);
    *node.chain() = Chain { head: 5_000, forks: (2_000, 1), published: vec![(20, 1)], ..Chain::default() };
    assert_eq!(node.sync(&mut restarted(directory.path()), 5_000).await.unwrap().0, [1]);
    assert_eq!(node.sync(&mut restarted(directory.path()), 5_000).await.unwrap(), (vec![1], vec![(4_937, 5_000)]));
}
