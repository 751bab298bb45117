"""An unmodified geth as a private chain: docs/test-network.md."""
