//! Delivers signed values to the operators' route for authors.

use alloy::primitives::{B256, Bytes, hex};
use axum::body::Body;
use axum::http::{Request, StatusCode};
use tower::ServiceExt;

use crate::os::{self, SECOND};
use crate::world::{World, with};

impl World {
    /// Delivers the values of a name's feed, each until one operator has accepted it.
    pub fn deliver_values(&mut self, name: u64) {
        let (feed, values) = self.authors.signed(name);
        for value in values {
            self.deliver_value(feed, value);
        }
    }

    fn deliver_value(&mut self, feed: B256, value: Bytes) {
        let at = self.random.within(1, self.nodes.len() as u64 - 1) as usize;
        let node = &self.nodes[at];
        let (answer, mut answered) = tokio::sync::oneshot::channel();
        let request = Request::post(format!("/feeds/{feed}")).body(Body::from(hex::encode(&value)));
        if let (Some(handle), Ok(request), None) = (&node.handle, request, &node.liar) {
            let routes = node.deliveries.clone().routes();
            handle.spawn(async move {
                let Ok(response) = routes.oneshot(request).await;
                // The process runs to the end of its step, but its machine is already off.
                if os::power() == 0 {
                    return;
                }
                with(|world| world.checker.note(format_args!("{at} answers a value with {}", response.status())));
                // The courier may have stopped waiting.
                answer.send(response.status()).ok();
            });
            self.touch(at);
        }
        self.after(SECOND, move |world| {
            // An expired value is a bad request.
            if !matches!(answered.try_recv(), Ok(StatusCode::NO_CONTENT | StatusCode::BAD_REQUEST)) {
                world.deliver_value(feed, value);
            }
        });
    }
}
