//! The requests of a start, when the previous text lies many pages back.

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use super::*;
use crate::show::render;

const PAGE: u64 = 10_000;

fn paged() -> Endpoint {
    Endpoint { page_blocks: Some(PAGE), ..Endpoint::default() }
}

/// Governance names another registry this many pages after the founding.
fn with_new_registry(pages: u64) -> Chain {
    let mut chain = founded();
    chain.head += pages * PAGE;
    announce(&mut chain, &mut founding(), Edit::Set(REGISTRY.into(), format!("\"{}\"", REGISTRIES[1])));
    chain
}

async fn read(chain: &Chain, endpoint: Endpoint, depth: Depth, state_dir: Option<&Path>) -> (Announcement, usize) {
    let requests = Arc::<AtomicUsize>::default();
    let rpc = chain.counted_rpc(endpoint, requests.clone());
    let head = chain.hash(chain.head);
    let stored = Announcement::stored(&rpc, CENTER, head).await.unwrap();
    (stored.in_force(&rpc, head, depth, state_dir).await.unwrap(), requests.load(Ordering::Relaxed))
}

fn registry(announcement: &Announcement) -> Option<Address> {
    let mut layers = Layers::new();
    announcement.lay(&mut layers).ok()?;
    layers.address(REGISTRY)
}

#[tokio::test]
async fn old_state_locates_the_previous_text_at_any_age() {
    for pages in [100, 100_000] {
        let archive = Endpoint { has_old_state: true, ..paged() };
        let (announcement, requests) = read(&with_new_registry(pages), archive, Depth::Whole, None).await;
        assert_eq!(registry(&announcement), Some(REGISTRIES[0]));
        assert!(requests < 50, "{requests}");
    }
}

#[tokio::test]
async fn without_old_state_a_search_resumes_and_forgets_what_a_pruned_endpoint_said() {
    let state = tempfile::tempdir().unwrap();
    let chain = with_new_registry(1_000);
    for endpoint in [Endpoint { kept_blocks: Some(PAGE), ..paged() }, Endpoint { fails_after: Some(1_000), ..paged() }]
    {
        assert_eq!(registry(&read(&chain, endpoint, Depth::Node, Some(state.path())).await.0), None);
    }
    let (announcement, requests) = read(&chain, paged(), Depth::Node, Some(state.path())).await;
    assert_eq!(registry(&announcement), Some(REGISTRIES[0]));
    assert!(requests < 700, "{requests}");
}

#[tokio::test]
async fn config_show_sets_no_unconfirmed_registry() {
    let (announcement, requests) = read(&with_new_registry(100_000), paged(), Depth::Show, None).await;
    assert!(requests < 300, "{requests}");
    let mut layers = Layers::new();
    announcement.lay(&mut layers).unwrap();
    let shown = layers.load::<Value>().unwrap().shown().unwrap();
    let text = render(shown.clone(), Some(&announcement), false);
    let line = text.lines().find(|line| line.contains(REGISTRY)).unwrap();
    assert!(line.starts_with("# unconfirmed: "), "{text}");
    let list: Vec<Value> = serde_json::from_str(&render(shown, Some(&announcement), true)).unwrap();
    let entry = list.iter().find(|entry| entry["key"] == REGISTRY).unwrap();
    assert!(entry["value"].is_null() && entry["unconfirmed"].is_string(), "{entry}");
}
