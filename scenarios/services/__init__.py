"""The packages under a real systemd: systemd/README.md."""
