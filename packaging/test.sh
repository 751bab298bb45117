#!/usr/bin/env bash
# Installs, configures, upgrades, removes and purges the packages in a clean Debian root, and runs the binaries there,
# without a network and without this machine's files. Before that, scenarios/services boots such a root and runs the
# services. Builds the packages and installs the tools that are missing, and becomes root by sudo. The first run needs a
# network: it makes the root and keeps it in target/.
#
#   packaging/test.sh [suite]        by default bookworm, whose glibc 2.36 is the oldest that is promised
#
# PACKAGES, OLD_PACKAGES and LAST_PACKAGES name directories with finished packages of this commit, of release 0.4 and of
# the last release.
set -euo pipefail
cd "$(dirname "$0")/.."
suite=${1:-bookworm}
include=ca-certificates,curl,dbus,nats-server,procps,systemd,systemd-sysv
old_release=f9175a91
last_release=7fdf426e
base=target/debian-root-$suite-${include//,/-}.tar
say() { echo "packaging/test.sh: $*" >&2; exit 1; }
if [ -z "${DITTO_PACKAGES_INSIDE:-}" ]; then
  [ -n "${PACKAGES:-}" ] || scripts/deb.sh
  [ -n "${OLD_PACKAGES:-}" ] || OLD_PACKAGES=$(scripts/earlier-release.sh $old_release packages)
  [ -n "${LAST_PACKAGES:-}" ] || LAST_PACKAGES=$(scripts/earlier-release.sh $last_release packages)
  export PACKAGES=${PACKAGES:-target/debian} OLD_PACKAGES LAST_PACKAGES
  # The devnet is not in a package.
  [ -x target/debug/ditto-devnet ] || cargo build --workspace --bin ditto-devnet
  # The PATH of sudo may have an older one.
  export PYTHON=${PYTHON:-$(python3 -c 'import sys; print(sys.executable)')}
  # It makes a root file system, and changes into it.
  [ "$(id -u)" = 0 ] || exec sudo --preserve-env=PACKAGES,OLD_PACKAGES,LAST_PACKAGES,PYTHON "$PWD/packaging/test.sh" "$@"
  if ! [ -s "$base" ]; then
    packaging/tools.sh mmdebstrap
    echo "making a clean $suite (once; needs a Debian mirror)"
    mmdebstrap --quiet --format=tar --variant=minbase --include=$include "$suite" "$base.new" || say "$suite cannot be made; is there a network?"
    mv "$base.new" "$base"
  fi
  command -v systemd-nspawn >/dev/null || packaging/tools.sh systemd-container
  "$PYTHON" -B -m scenarios.services "$base" "$PACKAGES" "$OLD_PACKAGES" "$LAST_PACKAGES"
  # The mounts disappear with this process, and nothing in it reaches a network.
  DITTO_PACKAGES_INSIDE=yes exec unshare --mount --net --pid --fork --kill-child --propagation private "$0" "$@"
fi

root=$(mktemp -d)
trap 'umount "$root/proc" 2>/dev/null; rm -rf --one-file-system "$root"' EXIT
tar -C "$root" -xf "$base"
mount -t proc proc "$root/proc"
for node in null zero full random urandom; do
  [ -e "$root/dev/$node" ] || { touch "$root/dev/$node" && mount --bind "/dev/$node" "$root/dev/$node"; }
done
mkdir "$root/packages"
inside() { chroot "$root" env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin HOME=/root DEBIAN_FRONTEND=noninteractive "$@" </dev/null; }
fail() { echo "FAILED: $*" >&2; [ ! -s "$root/said" ] || cat "$root/said" >&2; exit 1; }
quietly() { "$@" >"$root/said" 2>&1; }

# An older release to upgrade from: the same package with a lower number.
for package in "$PACKAGES"/*.deb; do
  name=$(basename "$package")
  cp "$package" "$root/packages/$name"
  dpkg-deb --raw-extract "$package" "$root/older"
  sed -i 's/^Version: .*/Version: 0.0.1-1/' "$root/older/DEBIAN/control"
  dpkg-deb -Zgzip -z1 --root-owner-group --build "$root/older" "$root/packages/${name%%_*}.older" >/dev/null
  rm -rf "$root/older"
done

inside sh -c 'dpkg --install /packages/*.older' || fail "installation"
quietly inside ditto-network --version || fail "ditto-network does not run"
for file in foundry.toml src/OBLS.sol node_modules/@openzeppelin/contracts/access/Ownable.sol; do
  [ -s "$root/usr/share/ditto-network/contracts/$file" ] || fail "ditto-network lacks $file"
done
for name in operator aggregator; do
  unit=ditto-$name.service
  doc=$root/usr/share/doc/ditto-$name
  quietly inside ditto-$name --version || fail "ditto-$name does not run"
  [ "$(stat -c %a "$root/etc/ditto")" = 700 ] || fail "/etc/ditto is open to others"
  [ "$(stat -c %a "$root/etc/ditto/$name.toml")" = 600 ] || fail "$name.toml is open to others"
  zgrep -q "^.TH ditto-$name 1" "$root/usr/share/man/man1/ditto-$name.1.gz" || fail "no man page"
  for place in bash-completion/completions/ditto-$name zsh/vendor-completions/_ditto-$name fish/vendor_completions.d/ditto-$name.fish; do
    [ -s "$root/usr/share/$place" ] || fail "no completion: $place"
  done
  bash -n "$root/usr/share/bash-completion/completions/ditto-$name" || fail "the completion for bash is broken"
  grep -q '^License: Expat or Apache-2.0' "$doc/copyright" || fail "no copyright"
  zgrep -q '^blst ' "$doc/third-party.txt.gz" || fail "no notices of other people's crates"
  zgrep -q '"bomFormat": "CycloneDX"' "$doc/sbom.cdx.json.gz" || fail "no bill of materials"
  zgrep -q "$PWD" "$doc/sbom.cdx.json.gz" && fail "the bill of materials tells where it was built"
  for file in prometheus/{alerts,prometheus,targets/operators}.yml provisioning/datasources/ditto.yml dashboards/overview.json dashboards/$name.json; do
    [ -s "$root/usr/share/ditto-$name/grafana/$file" ] || fail "ditto-$name lacks $file"
  done
  for page in introduction operator/join operator/aggregator reference/runbook spec/decisions/README; do
    [ -s "$doc/$page.md" ] || fail "ditto-$name lacks the page $page.md"
  done
  [ "$(inside systemctl is-enabled $unit 2>/dev/null || true)" = disabled ] || fail "$unit is enabled by itself"
  quietly inside systemctl enable $unit || fail "$unit cannot be enabled"
  quietly inside systemd-analyze verify --man=no --recursive-errors=no "/usr/lib/systemd/system/$unit" || fail "$unit is not good where it was installed"
done

# From nothing to an accepted configuration, as the guide describes it.
(umask 077 && echo 'correct horse battery' >"$root/etc/ditto/keystore-password")
quietly inside ditto-operator generate --light --out /root/keys --password-file /etc/ditto/keystore-password || fail "generate"
cp -p "$root/root/keys/consensus.json" "$root/root/keys/signer.json" "$root/etc/ditto"
(umask 077 && echo 59c6995e998f97a5a0044966f0945389dc9e86dae88c7a8412f4603b6b78690d >"$root/root/submitter.key")
quietly inside ditto-aggregator keys import /etc/ditto/submitter.json --kind ecdsa --from /root/submitter.key --light \
  --password-file /etc/ditto/keystore-password || fail "import"
for name in operator aggregator; do
  quietly inside ditto-$name config check --config /etc/ditto/$name.toml && fail "the example of $name passes with the example's address"
  sed -i s/0000a0/0001a0/ "$root/etc/ditto/$name.toml"
  quietly inside ditto-$name config check --offline --config /etc/ditto/$name.toml || fail "the example of $name is refused"
  # The journal belongs to a network, and there is no chain here to read one from.
  systemd/offline-example.sh $name >"$root/etc/ditto/$name.toml"
  quietly inside ditto-$name config check --config /etc/ditto/$name.toml || fail "$name.toml is refused with a network written out"
  echo "# mine" >>"$root/etc/ditto/$name.toml"
done
quietly inside ditto-operator journal init || fail "journal init"
quietly inside ditto-operator journal check || fail "journal check"
# As after the service's first start. What root creates there must still be the service's.
chown -R 997:997 "$root/var/lib/ditto-operator"
quietly inside ditto-operator journal init --replace || fail "journal init --replace"
[ -z "$(find "$root/var/lib/ditto-operator" ! -uid 997)" ] || fail "the service cannot open what root creates for it"
# Without network, node and stake the doctor finds many problems, but nothing may crash. The sandbox must run.
code=0
quietly inside ditto-operator doctor --json || code=$?
[ $code = 1 ] || fail "doctor ended with $code, not 1"
python3 - "$root/said" <<'PYTHON' || fail "what doctor says is not as it should be"
import json, sys
told = json.load(open(sys.argv[1]))
findings = told["findings"] if isinstance(told, dict) else told
assert len(findings) > 10, findings
bad = [finding for finding in findings if finding.get("status", finding.get("level")) == "fail"]
assert bad, findings
PYTHON
quietly inside ditto-operator-as-service journal check && fail "as-service ran without a systemd"
grep -q '^ditto-operator-as-service: ' "$root/said" || fail "as-service does not say what is missing"

# A network of the installed nodes, on the namespace's loopback.
anvil=node_modules/@foundry-rs/anvil-linux-amd64/bin/anvil
cp --dereference --parents target/debug/ditto-devnet $anvil node_modules/@account-abstraction/contracts/artifacts/EntryPoint.json "$root"
python3 - <<'PYTHON'
import fcntl, socket, struct
SIOCSIFFLAGS, UP = 0x8914, 1
fcntl.ioctl(socket.socket(), SIOCSIFFLAGS, struct.pack("16sH14x", b"lo", UP))
PYTHON
quietly inside /target/debug/ditto-devnet --bin-dir /usr/bin --operators 4 --workflows 8 --watchers 20 --vaults 2 --slots 6 || fail "the devnet"
grep -E '^ +(due|executed|lost) ' "$root/said"

# An upgrade keeps what the operator wrote, and does not print the first steps again.
quietly inside sh -c 'dpkg --install /packages/*.deb' || fail "upgrade"
grep -q 'neither enabled nor started' "$root/said" && fail "an upgrade begins from the beginning"
for name in operator aggregator; do
  grep -qx "# mine" "$root/etc/ditto/$name.toml" || fail "the upgrade overwrote $name.toml"
  [ "$(inside systemctl is-enabled ditto-$name.service)" = enabled ] || fail "the upgrade disabled ditto-$name"
done
quietly inside ditto-operator journal check || fail "the upgrade took the journal"

quietly inside dpkg --remove ditto-operator ditto-aggregator ditto-network || fail "removal"
[ -e "$root/usr/bin/ditto-operator" ] && fail "the binary stayed"
[ -e "$root/etc/ditto/operator.toml" ] || fail "removing took the configuration"
quietly inside dpkg --purge ditto-operator ditto-aggregator ditto-network || fail "purge"
[ -e "$root/etc/ditto/operator.toml" ] && fail "purging left the configuration"
[ -s "$root/etc/ditto/consensus.json" ] || fail "purging took a key"
[ -s "$root/var/lib/ditto-operator/journal.redb" ] || fail "purging took the journal"
left=$(find "$root/usr" "$root/etc/systemd" "$root/var/lib/systemd" -iname '*ditto*' | sed "s|^$root||")
[ -z "$left" ] || fail "purging left $left"

# Like a slim image: without documentation, and with a name server (NodeLocal DNSCache) that the units do not allow.
echo 'nameserver 169.254.20.10' >"$root/etc/resolv.conf"
quietly inside sh -c 'dpkg --path-exclude="/usr/share/doc/*" --install /packages/*.deb' || fail "installation without documentation"
for name in operator aggregator; do
  [ -s "$root/etc/ditto/$name.toml" ] || fail "no configuration of ditto-$name without documentation"
  grep -qx 'IPAddressAllow=169.254.20.10 ' "$root/etc/systemd/system/ditto-$name.service.d/resolver.conf" || fail "ditto-$name finds no names"
done
quietly inside dpkg --purge ditto-operator ditto-aggregator ditto-network || fail "purge without documentation"
[ -e "$root/etc/systemd/system/ditto-operator.service.d" ] && fail "purging left the drop-in"
echo "the packages install, run, upgrade, go and leave keys and journal alone, on $suite ($(inside ldd --version | head -1))"
