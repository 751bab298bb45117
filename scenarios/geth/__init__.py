"""An unmodified geth as a private chain: scenarios/README.md."""
