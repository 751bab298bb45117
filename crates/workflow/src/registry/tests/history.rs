//! A first sync over a thousand pages.

use super::*;

const HEAD: u64 = 10_000;

fn old_node() -> Node {
    let node = Node::limited(HEAD, 10);
    node.chain().published = vec![(5, 1), (500, 2), (500, 3), (2_500, 4), (3_000, 5), (HEAD - 10, 6)];
    node.chain().cancelled = vec![(1_500, 1), (9_000, 3), (HEAD - 20, 4)];
    node
}

#[tokio::test]
async fn state_locates_the_publications_and_shows_the_cancellations() {
    for (state_from, most_pages) in [(0, 12), (HEAD - 128, 320), (HEAD, 1_002)] {
        let node = old_node();
        node.chain().state_from = state_from;
        let mut registry = Registry::new(Address::ZERO, 0);
        let (workflows, pages) = node.sync(&mut registry, HEAD).await.unwrap();
        assert_eq!(workflows, [2, 5, 6]);
        assert!(pages.len() <= most_pages, "{} pages", pages.len());
        assert_eq!(registry.workflow(5).unwrap().published_at, 3_000);
    }
}

#[tokio::test]
async fn a_history_resumes_after_an_error_and_recent_events_can_be_undone() {
    let node = old_node();
    let mut registry = Registry::new(Address::ZERO, 0);
    node.chain().broken_from = Some(2_900);
    node.sync(&mut registry, HEAD).await.unwrap_err();
    node.chain().broken_from = None;
    node.chain().pruned_before = 2_900;
    assert_eq!(node.sync(&mut registry, HEAD).await.unwrap().0, [2, 5, 6]);
    node.chain().forks = (HEAD - 30, 1);
    node.chain().published.pop();
    node.chain().cancelled.pop();
    assert_eq!(node.sync(&mut registry, HEAD).await.unwrap().0, [2, 4, 5]);
}
