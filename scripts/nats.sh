#!/usr/bin/env bash
# Prints the path of `nats-server`: the one in PATH, or Debian's, unpacked below target/.
set -euo pipefail
command -v nats-server || "$(dirname "$0")/unpack-deb.sh" nats-server usr/sbin/nats-server
