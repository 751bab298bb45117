//! The price of storage at a slot's pin, read once for all operations of the slot.

use std::collections::VecDeque;

use alloy::primitives::B256;
use ditto_chain::{Batcher, RpcError, StoragePrice};
use futures::FutureExt;
use futures::future::{BoxFuture, Shared};
use parking_lot::Mutex;

/// The number of blocks whose prices are cached. Behind a remote endpoint, work at several pins is in progress.
const BLOCKS: usize = 16;

type PriceRequest = Shared<BoxFuture<'static, Result<StoragePrice, RpcError>>>;

/// The prices of one chain.
#[derive(Debug)]
pub(super) struct Prices {
    pub node: Batcher,
    /// The last blocks and their prices, the newest first.
    last: Mutex<VecDeque<(B256, PriceRequest)>>,
}

impl Prices {
    pub(super) fn new(node: Batcher) -> Self {
        Self { node, last: Mutex::default() }
    }

    /// The price at a block. After a failure, the next caller asks again.
    pub(super) async fn at(&self, block: B256) -> Result<StoragePrice, RpcError> {
        let request = {
            let mut last = self.last.lock();
            let cached = last.iter().find(|(hash, request)| *hash == block && !matches!(request.peek(), Some(Err(_))));
            match cached {
                Some((_, request)) => request.clone(),
                None => {
                    let node = self.node.clone();
                    let request = async move { node.storage_price(block).await }.boxed().shared();
                    last.truncate(BLOCKS - 1);
                    last.push_front((block, request.clone()));
                    request
                }
            }
        };
        request.await
    }
}
