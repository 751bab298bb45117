"""The shipped examples in a market crash: scenarios/crash/README.md."""
