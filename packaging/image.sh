#!/usr/bin/env bash
# Builds the image of packaging/Dockerfile without Docker's daemon, and runs the documented commands in it. buildah
# executes the same instructions, with two replacements for what only a registry has: `debian:trixie-slim` is a
# clean root from mmdebstrap, and the build stage is the binary in the operator's package.
# Installs these tools if they are missing, becomes root by sudo, and needs a network for the image's own apt-get.
#
#   packaging/image.sh [DIRECTORY OF THE PACKAGES]        default: target/debian
set -euo pipefail
cd "$(dirname "$0")/.."
packages=${1:-target/debian}
say() { echo "packaging/image.sh: $*" >&2; exit 1; }
[ "$(id -u)" = 0 ] || exec sudo "$PWD/packaging/image.sh" "$@"
packaging/tools.sh buildah
package=$(compgen -G "$packages/ditto-operator_*.deb") || say "there is no operator's package in $packages; run \`make deb\` first"
base=target/debian-root-trixie.tar
if ! [ -s $base ]; then
  packaging/tools.sh mmdebstrap
  echo "making a clean trixie (once; needs a Debian mirror)"
  mmdebstrap --quiet --format=tar --variant=minbase trixie $base.new || say "trixie cannot be made; is there a network?"
  mv $base.new $base
fi

work=$(mktemp -d)
buildah() { command buildah --storage-driver vfs --root "$work/storage" --runroot "$work/run" "$@"; }
export BUILDAH_ISOLATION=chroot
trap 'buildah rm --all >/dev/null 2>&1; rm -rf --one-file-system "$work"' EXIT
fail() { echo "FAILED: $*" >&2; [ ! -s "$work/said" ] || cat "$work/said" >&2; exit 1; }
quietly() { "$@" >"$work/said" 2>&1; }

# The files for the first stage (.dockerignore) must still form a workspace.
printf 'FROM scratch\nCOPY . /\n' >"$work/Sources"
quietly buildah build --ignorefile .dockerignore --file "$work/Sources" --output "type=local,dest=$work/source" . || fail "the build's context"
[ ! -e "$work/source/.git" ] || fail "the build's context has more than sources"
quietly cargo metadata --offline --no-deps --format-version 1 --manifest-path "$work/source/Cargo.toml" || fail "the sources are not whole"

root=$(buildah from scratch)
quietly buildah add "$root" "$base" / || fail "the clean Debian"
quietly buildah commit --rm "$root" docker.io/library/debian:trixie-slim || fail "the clean Debian"
mkdir -p "$work/build/source/target/maxperf"
dpkg-deb --extract "$package" "$work/package"
cp "$work/package/usr/bin/ditto-operator" "$work/build/source/target/maxperf/"
sed -n '/^FROM debian:trixie-slim/,$p' packaging/Dockerfile >"$work/Dockerfile"
quietly buildah build --pull-never --network host --ignorefile .dockerignore --build-context "build=$work/build" \
  --file "$work/Dockerfile" --tag localhost/ditto-operator . || fail "the image is not built"

container=$(buildah from --pull-never localhost/ditto-operator)
entrypoint=$(buildah inspect --format '{{index .OCIv1.Config.Entrypoint 0}}' "$container")
inside() { buildah run "$container" -- "$@"; }
run() { inside "$entrypoint" "$@"; }
[ "$(inside id -u)" = 999 ] || fail "it runs as another user"
quietly run generate || fail "generate"
for key in controller signer consensus; do grep -q "^$key  *0x" "$work/said" || fail "generate prints no $key"; done
# The volume belongs to the user, and the sandbox runs in the image. Without configuration and endpoint the command
# must say so, and end with 1.
quietly inside sh -c 'touch /var/lib/ditto-operator/mine && ! touch /usr/bin/theirs' || fail "who may write where"
quietly run doctor --json && fail "doctor misses that there is no configuration"
grep -A1 '"what": "a run"' "$work/said" | grep -q '"status": "ok"' || fail "no workflow runs in the sandbox"
quietly run register --node-url http://127.0.0.1:1 --contract-addr 0x0000000000000000000000000000000000000a01 && fail "register needs no node"
grep -q 'does not answer' "$work/said" || fail "register does not say what is missing"
echo "the image is built, and the operator runs in it as user 999"
