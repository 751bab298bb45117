"""Runs a command, and writes its wall seconds, processor seconds and peak KiB to a file: usage.py FILE PROGRAM ARGUMENT...

A child's peak includes its parent's memory, so the benchmark starts commands through this small process.
"""

import os
import sys
import time

if __name__ == "__main__":
    began = time.monotonic()
    _, status, usage = os.wait4(os.posix_spawn(sys.argv[2], sys.argv[2:], os.environ), 0)
    with open(sys.argv[1], "w") as file:
        print(time.monotonic() - began, usage.ru_utime + usage.ru_stime, usage.ru_maxrss, file=file)
    sys.exit(os.waitstatus_to_exitcode(status))
