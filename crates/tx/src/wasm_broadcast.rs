//! [`Broadcast`] in WebAssembly, which has no relays and no builders.

use std::sync::Arc;

use ditto_chain::{Answer, Rpc};

use crate::submission::Signed;

pub struct Broadcast {
    pub(crate) rpc: Arc<Rpc>,
}

impl Broadcast {
    pub fn public(rpc: Arc<Rpc>) -> Self {
        Self { rpc }
    }

    pub async fn send(&self, transactions: &[&Signed]) -> Vec<Answer> {
        self.rpc.ask_all(transactions.iter().map(|signed| signed.request()).collect()).await
    }
}
