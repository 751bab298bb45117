#!/usr/bin/env bash
# Builds the named cargo tools into target/tools/bin, each in a fixed version, if they are missing: scripts/tools.sh
# cargo-deny … Most are compiled with little optimisation, because they run for seconds. The exception compares 500
# licence texts.
set -euo pipefail
cd "$(dirname "$0")/.."
declare -A version=([cargo-deb]=3.8.0 [cargo-deny]=0.22.3 [cargo-about]=0.9.3 [cargo-cyclonedx]=0.5.10 [mdbook]=0.5.4
  [cargo-mutants]=27.1.0)
declare -A features=([cargo-about]=cli) level=([cargo-about]=3 [cargo-mutants]=0)

tools=target/tools
mkdir -p $tools
exec 9>$tools/.lock
flock 9
built=
for name in "$@"; do
  wanted=${version[$name]:?"scripts/tools.sh knows no $name"}
  # .crates.toml lists the installed versions; each tool prints its own version in a different format.
  if [ -x "$tools/bin/$name" ] && grep -q "^\"$name $wanted " "$tools/.crates.toml"; then continue; fi
  echo "building $name $wanted into $tools (some minutes, once)"
  CARGO_PROFILE_RELEASE_OPT_LEVEL=${level[$name]:-1} CARGO_PROFILE_RELEASE_LTO=off CARGO_PROFILE_RELEASE_DEBUG=0 \
    cargo install --quiet --locked --root $tools --target-dir $tools/build --features "${features[$name]:-}" "$name@$wanted"
  built=yes
done
[ -z "$built" ] || rm -rf $tools/build
