"""Networks of earlier releases take their paths to this one: docs/operator/upgrading.md."""
