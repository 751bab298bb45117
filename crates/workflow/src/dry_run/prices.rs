//! The price of storage at a slot's pin, read once for all operations of the slot.

use alloy::primitives::B256;
use ditto_chain::{Batcher, RpcError, StoragePrice};
use futures::FutureExt;
use futures::future::{BoxFuture, Shared};
use parking_lot::Mutex;

type Asked = Shared<BoxFuture<'static, Result<StoragePrice, RpcError>>>;

/// The prices of one chain.
#[derive(Debug)]
pub(super) struct Prices {
    pub node: Batcher,
    /// The last block and its price.
    last: Mutex<Option<(B256, Asked)>>,
}

impl Prices {
    pub(super) fn new(node: Batcher) -> Self {
        Self { node, last: Mutex::default() }
    }

    /// The price at a block. After a failure, the next caller asks again.
    pub(super) async fn at(&self, block: B256) -> Result<StoragePrice, RpcError> {
        let asked = {
            let mut last = self.last.lock();
            let known = last.as_ref().filter(|(of, asked)| *of == block && !matches!(asked.peek(), Some(Err(_))));
            match known {
                Some((_, asked)) => asked.clone(),
                None => {
                    let node = self.node.clone();
                    let asked = async move { node.storage_price(block).await }.boxed().shared();
                    *last = Some((block, asked.clone()));
                    asked
                }
            }
        };
        asked.await
    }
}
