"""The shipped examples in a market crash: docs/crash.md."""
