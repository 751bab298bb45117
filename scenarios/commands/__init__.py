"""Times the commands, routes and npm actions at a usual size and at ten times that. See benches/README.md."""
