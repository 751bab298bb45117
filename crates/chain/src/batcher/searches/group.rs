//! Reads the pages of searches that share a filter, and gives each caller its part.

use std::sync::atomic::Ordering;

use alloy::eips::BlockNumHash;
use alloy::rpc::types::Log;
use futures::future::join_all;
use tokio::sync::oneshot;

use super::joining::admit;
use super::progress::{Kept, Progress};
use crate::logs::log_reader::Unverified;
use crate::logs::outage::is_filters_fault;
use crate::logs::pager::{End, page_blocks};
use crate::{Batcher, LogFilter, Page, Pager, RpcError};

pub(super) type Found = Result<Vec<Log>, RpcError>;

/// One caller's search.
#[derive(Debug)]
pub(super) struct Search {
    pub progress: Progress,
    pub reply_to: oneshot::Sender<Found>,
}

impl Search {
    fn succeed(self) {
        // The caller may have given up.
        drop(self.reply_to.send(Ok(self.progress.logs)));
    }

    pub(super) fn fail(self, error: &RpcError) {
        drop(self.reply_to.send(Err(error.clone())));
    }
}

/// Searches with one filter, at one anchor.
pub(super) struct Group<'a> {
    node: &'a Batcher,
    kept: &'a Kept,
    anchor: BlockNumHash,
    pub filter: LogFilter,
    /// Those that have no answer yet.
    searches: Vec<Search>,
}

/// Divides searches at one anchor into groups.
pub(super) fn groups<'a>(node: &'a Batcher, kept: &'a Kept, mut searches: Vec<Search>) -> Vec<Group<'a>> {
    let page_blocks = page_blocks(node.rpc());
    searches.sort_by_key(|search| search.progress.rest.from);
    let mut groups: Vec<Group> = Vec::new();
    for search in searches {
        let rest = &search.progress.rest;
        match groups.iter_mut().find_map(|group| Some((admit(&group.filter, rest, page_blocks)?, group))) {
            Some((filter, group)) => {
                group.filter = filter;
                group.searches.push(search);
            }
            None => groups.push(Group::new(node, kept, search)),
        }
    }
    groups
}

impl<'a> Group<'a> {
    fn new(node: &'a Batcher, kept: &'a Kept, search: Search) -> Self {
        let filter = search.progress.rest.clone();
        Self { node, kept, anchor: search.progress.anchor, filter, searches: vec![search] }
    }

    /// Finds the logs, in a wider filter's answer if there is one. If the merged filter is refused, each search continues
    /// alone, so that one cannot fail the others.
    pub(super) async fn resolve(mut self, wider: Option<&Unverified>) {
        let is_merged = self.searches.len() > 1;
        let Err(error) = self.read(wider).await else { return };
        if !is_merged || !is_filters_fault(self.node.rpc(), self.anchor, self.filter.to, &error).await {
            return self.fail(&error);
        }
        let alone = self.searches.into_iter().map(|search| Self::new(self.node, self.kept, search).resolve_alone());
        join_all(alone).await;
    }

    async fn resolve_alone(mut self) {
        if let Err(error) = self.read(None).await {
            self.fail(&error);
        }
    }

    /// Reads pages until every caller has its answer, or has given up.
    async fn read(&mut self, wider: Option<&Unverified>) -> Result<(), RpcError> {
        let reader = self.node.reader(self.anchor);
        // Kept pages count towards the limit on a search's size.
        let kept_bytes = self.searches.iter().map(|search| search.progress.bytes).max();
        reader.bytes.store(kept_bytes.unwrap_or_default(), Ordering::Relaxed);
        let mut pager = Pager::default();
        let mut rest = self.filter.clone();
        while !self.searches.is_empty() {
            let reading = async {
                let Some(answer) = wider else { return pager.read(&reader, &rest, End::First).await };
                let logs = reader.verify(&rest, answer.part(&rest)).await?;
                Ok(Page { from: rest.from, to: rest.to, logs })
            };
            let page = tokio::select! {
                page = reading => page?,
                () = self.abandoned() => break,
            };
            reader.check_size()?;
            self.distribute(&page);
            rest.from = page.to.saturating_add(1);
        }
        for search in std::mem::take(&mut self.searches) {
            self.keep(search.progress);
        }
        Ok(())
    }

    /// Gives each search its part of a page, and answers those that it completes.
    fn distribute(&mut self, page: &Page) {
        for mut search in std::mem::take(&mut self.searches) {
            if search.reply_to.is_closed() {
                self.keep(search.progress);
            } else if search.progress.add(page) {
                self.kept.remove(&search.progress);
                search.succeed();
            } else {
                self.searches.push(search);
            }
        }
    }

    /// Gives the error to all callers. Their next attempts continue, unless their logs are too many.
    pub(super) fn fail(mut self, error: &RpcError) {
        for search in std::mem::take(&mut self.searches) {
            if matches!(error, RpcError::TooLarge { .. }) {
                self.kept.remove(&search.progress);
            } else {
                self.keep(search.progress.clone());
            }
            search.fail(error);
        }
    }

    /// All kept logs together are no larger than one response may be.
    fn keep(&self, progress: Progress) {
        self.kept.keep(progress, self.node.rpc().limits().response_bytes);
    }

    /// Returns when all callers have given up.
    pub(super) async fn abandoned(&mut self) {
        join_all(self.searches.iter_mut().map(|search| search.reply_to.closed())).await;
    }
}
