"""The generators of `scripts/references.py`, one for each page."""
