#!/usr/bin/env bash
# Builds target/debian/ditto-{operator,aggregator,network}_*.deb. They contain the binaries, their units,
# example configurations, documentation, man pages and completions, the notices of dependencies, and the list of
# dependencies (CycloneDX), which is also stored next to each package. packaging/test.sh tests them.
# PROFILE=release builds them faster, for trials. Published packages have the default, maxperf.
set -euo pipefail
cd "$(dirname "$0")/.."
# The oldest C library that the binaries support: Debian 12 has 2.36, Ubuntu 24.04 has 2.39. docs/operator/install.md
# promises it.
glibc=2.36
target=x86_64-unknown-linux-gnu
profile=${PROFILE:-maxperf}

scripts/tools.sh cargo-deb cargo-about cargo-cyclonedx
tools=target/tools/bin
# For `workflow new`.
scripts/pack.sh >/dev/null
# The allocator's C code and the bill of materials would otherwise contain the time of the build.
SOURCE_DATE_EPOCH=$(git log -1 --format=%ct 2>/dev/null || echo 0)
export SOURCE_DATE_EPOCH
# For `--version`. Other builds leave it unset, so that a new commit compiles nothing.
if commit=$(git describe --always --dirty --abbrev=12 --exclude '*' 2>/dev/null); then
  package_id=$(cargo pkgid --locked --package ditto-operator)
  export VERSION_WITH_COMMIT="${package_id##*[@#]} ($commit)"
fi
scripts/programs.sh
rm -rf target/package target/debian
mkdir -p target/package/man target/package/contracts target/debian
# cargo-deb's postinst refers to this file by the name of its source, which must therefore be the installed one.
for name in operator aggregator; do cp systemd/ditto-tmpfiles.conf target/package/ditto-$name.conf; done
# The Solidity project, for `ditto-network sources`.
(cd contracts && find foundry.toml src node_modules/@openzeppelin/contracts/ -type f \( -name '*.sol' -o -name foundry.toml \) \
  -exec cp --parents --target-directory ../target/package/contracts {} +)

# Equal sources must give an equal list, without the path of this directory. The tool writes it next to each
# Cargo.toml, however deep that is.
trap 'find . \( -path ./target -o -path ./node_modules -o -path ./.git \) -prune -o -name bill.ditto-sbom.json -exec rm -f {} +' EXIT
$tools/cargo-cyclonedx cyclonedx --quiet --format json --spec-version 1.5 \
  --no-build-deps --target $target --override-filename bill.ditto-sbom
for name in ditto-operator ditto-aggregator ditto-network; do
  directory=.
  [ $name = ditto-operator ] || directory=${name#ditto-}
  sed "s|file://$PWD|file://|g" $directory/bill.ditto-sbom.json >target/package/$name.cdx.json
  # Comparing the texts takes minutes, so the result is kept until the crates change. Offline, so that it uses what
  # the crates contain and not what a web service says about them.
  notices=target/notices/$(cat Cargo.lock packaging/about.toml packaging/third-party.hbs | sha256sum | cut -c1-16)-$name.txt
  if ! [ -s "$notices" ]; then
    mkdir -p target/notices
    # The tool also reads crates for other platforms, which no build downloads.
    cargo fetch --quiet --locked
    $tools/cargo-about generate --locked --offline --fail --config packaging/about.toml --manifest-path $directory/Cargo.toml \
      --output-file "$notices.new" packaging/third-party.hbs
    mv "$notices.new" "$notices"
  fi
  cp "$notices" target/package/$name.third-party.txt
  gzip -9nk target/package/$name.cdx.json target/package/$name.third-party.txt
  target/$profile/$name man target/package/man
  for shell in bash:$name.bash zsh:_$name fish:$name.fish; do
    target/$profile/$name completions "${shell%%:*}" >"target/package/${shell#*:}"
  done
done

for name in ditto-operator ditto-aggregator ditto-network; do
  # The libraries that the binary needs on the machine.
  needs=$(objdump -T target/$profile/$name | grep -o 'GLIBC_[0-9.]*' | cut -d_ -f2 | sort -Vu | tail -1)
  if [ "$(printf '%s\n' "$needs" $glibc | sort -V | tail -1)" != $glibc ]; then
    echo "scripts/deb.sh: $name needs glibc $needs, but must run with $glibc: build it on Debian 12" >&2
    exit 1
  fi
  echo "$name needs glibc $needs"
  $tools/cargo-deb --profile $profile --no-build --no-strip --package $name --output target/debian/
  package=$(basename target/debian/${name}_*.deb .deb)
  cp target/package/$name.cdx.json "target/debian/$package.cdx.json"
done
ls -l target/debian
