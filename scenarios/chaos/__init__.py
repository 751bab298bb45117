"""The soak test: docs/chaos.md."""
