"""Ordinary jobs at their real size: docs/jobs.md."""
