"""Ordinary jobs at their real size: scenarios/jobs/README.md."""
