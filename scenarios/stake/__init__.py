"""Networks whose voting power follows stake on a second chain: docs/operator/stake.md."""
