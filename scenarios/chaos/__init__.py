"""The soak test: scenarios/chaos/README.md."""
