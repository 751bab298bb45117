"""Networks whose voting power follows stake on a second chain: docs/slashing.md."""
