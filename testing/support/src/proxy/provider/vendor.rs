//! Each vendor's prices and forms of errors. Where a vendor's form is not known, it has a common one.

use axum::http::StatusCode;

use super::Limit;

#[derive(Clone, Copy, Debug)]
pub(super) enum Vendor {
    Alchemy,
    Infura,
    Quicknode,
    Drpc,
    Base,
    Publicnode,
    Geth,
    Reth,
}

/// A JSON-RPC error for an exceeded limit.
#[derive(Debug)]
pub(super) struct Refusal {
    pub limit: Limit,
    pub code: i64,
    pub message: String,
    /// Applies unless the error is one of a batch's answers.
    pub status: StatusCode,
}

impl Vendor {
    /// What a request counts towards the rate.
    pub fn units(self, method: &str) -> u64 {
        match (self, method) {
            (Self::Alchemy | Self::Infura, _) if method.starts_with("debug_trace") => 1_000,
            (Self::Alchemy, "eth_getBlockReceipts") => 500,
            (Self::Alchemy, "eth_getLogs") => 60,
            (Self::Alchemy, "eth_call") => 26,
            (Self::Alchemy, _) => 20,
            (Self::Infura, "eth_getBlockReceipts") => 1_000,
            (Self::Infura, "eth_getLogs") => 255,
            (Self::Infura, _) => 80,
            _ => 1,
        }
    }

    /// `most` is the limit's value.
    pub fn refusal(self, limit: Limit, most: u64) -> Refusal {
        let error =
            |code, message: &str| Refusal { limit, code, message: message.to_owned(), status: self.status(limit) };
        match (limit, self) {
            (Limit::LogBlocks, Self::Alchemy) => error(
                -32_600,
                &format!(
                    "Under the Free tier plan, you can make eth_getLogs requests with up to a {most} block range."
                ),
            ),
            (Limit::LogBlocks, Self::Infura) => error(-32_602, &format!("range exceeds limit of {most}")),
            (Limit::LogBlocks, Self::Quicknode | Self::Base) => {
                error(-32_614, &format!("eth_getLogs is limited to a {} range", grouped(most)))
            }
            (Limit::LogBlocks, Self::Drpc) => {
                error(35, &format!("ranges over {most} blocks are not supported on free plan"))
            }
            (Limit::LogBlocks, _) => error(-32_602, &format!("query exceeds max block range {most}")),
            (Limit::LogResults, Self::Base) => error(-32_020, "backend response too large"),
            (Limit::LogResults, Self::Reth) => error(-32_602, &format!("query exceeds max results {most}")),
            (Limit::LogResults, _) => error(-32_005, &format!("query returned more than {most} results")),
            (Limit::Rate, Self::Alchemy) => error(429, "Your app has exceeded its compute units per second capacity."),
            (Limit::Rate, Self::Quicknode) => error(-32_007, &format!("{most}/second request limit reached")),
            (Limit::Rate, Self::Drpc) => error(15, "Too many requests"),
            (Limit::Rate, Self::Base) => error(-32_016, "over rate limit"),
            (Limit::Rate, _) => error(-32_005, "Too Many Requests"),
            (Limit::Batch, Self::Drpc) => {
                error(31, &format!("Batch of more than {most} requests are not allowed on free tier"))
            }
            (Limit::Batch, Self::Base) => error(-32_014, &format!("maximum {most} calls in 1 batch")),
            (Limit::Batch, _) => error(-32_600, "batch too large"),
            (Limit::StateDepth | Limit::LogDepth, Self::Publicnode) => {
                error(-32_602, "Archive requests require a personal token.")
            }
            (Limit::StateDepth, Self::Reth) => error(-32_603, "state at this block is pruned"),
            (Limit::StateDepth, _) => error(-32_000, "historical state is not available"),
            (Limit::LogDepth, _) => error(4_444, "pruned history unavailable"),
        }
    }

    fn status(self, limit: Limit) -> StatusCode {
        match (limit, self) {
            (Limit::Rate, _) => StatusCode::TOO_MANY_REQUESTS,
            (Limit::LogBlocks, Self::Alchemy | Self::Drpc) => StatusCode::BAD_REQUEST,
            (Limit::LogBlocks, Self::Quicknode | Self::Base) => StatusCode::PAYLOAD_TOO_LARGE,
            (Limit::Batch, Self::Drpc) => StatusCode::INTERNAL_SERVER_ERROR,
            (Limit::StateDepth | Limit::LogDepth, Self::Publicnode) => StatusCode::FORBIDDEN,
            _ => StatusCode::OK,
        }
    }
}

/// Such as `10,000`.
fn grouped(number: u64) -> String {
    if number < 1_000 { number.to_string() } else { format!("{},{:03}", grouped(number / 1_000), number % 1_000) }
}
