#!/bin/sh
# Checks units and example configurations without starting anything: `systemd-analyze verify` must print nothing,
# `systemd-analyze security` must stay below the limit, and the binaries must accept the examples, with keystores and
# with bare keys. Needs systemd's tools in version 252 or later; systemd need not run.
#
#   systemd/check.sh [DIRECTORY OF THE BINARIES]        default: target/debug
#
# `make packages-test` runs the units.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
bin=$(cd "${1:-$here/../target/debug}" && pwd)
limit=15 # tenths: systemd's scale is from 0 (confined) to 10
root=$(mktemp -d)
trap 'rm -rf "$root"' EXIT
failed=0
fail() {
	echo "FAILED $*" >&2
	failed=1
}

# verify looks for the programs at the paths that the units name.
mkdir -p "$root/usr/bin" "$root/bin" "$root/usr/lib/systemd" "$root/etc/systemd/system" "$root/etc/ditto"
cp -r /usr/lib/systemd/system "$root/usr/lib/systemd/"
for program in bin/kill usr/bin/install; do
	printf '#!/bin/sh\n' >"$root/$program"
	chmod 755 "$root/$program"
done
cp "$here"/*.service "$root/etc/systemd/system/"
for name in operator aggregator; do
	[ -x "$bin/ditto-$name" ] || fail "$bin/ditto-$name is not there"
	printf '#!/bin/sh\n' >"$root/usr/bin/ditto-$name"
	chmod 755 "$root/usr/bin/ditto-$name"
done
for name in operator aggregator verifier; do
	"$here/template.sh" $name | cmp -s - "$here/ditto-$name@.service" || fail "ditto-$name@.service: write it again with template.sh"
done
for unit in "$here"/*.service; do
	unit=${unit##*/}
	said=$(systemd-analyze verify --man=no --recursive-errors=no --root="$root" "$root/etc/systemd/system/$unit" 2>&1) ||
		fail "$unit: systemd-analyze verify: $said"
	[ -z "$said" ] || fail "$unit: systemd-analyze verify says: $said"
	systemd-analyze security --offline=true --threshold="$limit" "$here/$unit" >"$root/security" 2>&1 ||
		fail "$unit is more exposed than $limit tenths"
	sed -n 's/^.*Overall exposure level/exposure/p' "$root/security"
done

# Publicly known keys, bare and in keystores. A consensus key must be below the curve's order.
umask 077
etc=$root/etc/ditto
mkdir "$root/bare" "$root/sealed"
echo 59c6995e998f97a5a0044966f0945389dc9e86dae88c7a8412f4603b6b78690d >"$root/bare/submitter.json"
echo 0000000000000000000000000000000000000000000000000000000000000001 >"$root/bare/signer.json"
cp "$root/bare/signer.json" "$root/bare/consensus.json"
echo 'correct horse' >"$root/sealed/keystore-password"
for name in submitter signer consensus; do
	kind=ecdsa
	[ $name = consensus ] && kind=bls
	"$bin/ditto-operator" keys import "$root/sealed/$name.json" --kind $kind --from "$root/bare/$name.json" --light \
		--password-file "$root/sealed/keystore-password" >"$root/said" 2>&1 || fail "keys import: $(cat "$root/said")"
done

accepts() { # name of the test, program, configuration, environment variables
	what=$1 program=$2 config=$3
	shift 3
	env "$@" "$bin/$program" config check --offline --config "$config" >"$root/said" 2>&1 </dev/null ||
		fail "$what: $(cat "$root/said")"
}
refuses() { # as accepts
	what=$1 program=$2 config=$3
	shift 3
	env "$@" "$bin/$program" config check --offline --config "$config" >"$root/said" 2>&1 </dev/null && fail "$what: was accepted"
	grep -q 'password of .* is needed' "$root/said" || fail "$what: $(cat "$root/said")"
}
# The binaries refuse the examples' own address.
addresses=s/0000a0/0001a0/
for name in operator aggregator; do
	program=ditto-$name
	unit=$here/$program.service
	# Run by hand, as root.
	for keys in bare sealed; do
		rm -f "$etc"/*
		cp "$root/$keys"/* "$etc"
		sed "s|/etc/ditto/|$etc/|g; $addresses" "$here/$name.toml" >"$etc/$name.toml"
		accepts "$name.toml, $keys keys" $program "$etc/$name.toml"
	done
	# Run as the unit does: its commands copy the configuration and the keys, and the service cannot read /etc/ditto.
	grep -q '^Environment=' "$unit" "$here/$program@.service" && fail "a unit of $program overrides the configuration"
	for keys in bare sealed locked; do
		rm -rf "$root/run" "${etc:?}"/*
		copies=$root/run/$(sed -n 's/^RuntimeDirectory=//p' "$unit" | tail -1)
		mkdir -p "$root/run/$program" "$copies"
		check=accepts
		if [ $keys = locked ]; then
			check=refuses
			cp "$root"/sealed/*.json "$etc"
			: >"$etc/keystore-password"
		else
			cp "$root/$keys"/* "$etc"
		fi
		sed "s|/etc/ditto/|$etc/|g; $addresses" "$here/$name.toml" >"$etc/$name.toml"
		sed -n 's/^ExecStartPre=+//p' "$unit" | sed 's|%t|"$root"/run|; s|/etc/ditto|"$root"&|; s|/usr/bin/ditto|"$bin"/ditto|' |
			env root="$root" bin="$bin" RUNTIME_DIRECTORY="$copies" sh -eu || fail "$program.service does not copy its files"
		rm "$etc"/*
		$check "$program.service, $keys keys" $program "$root/run/$program/$name.toml" RUNTIME_DIRECTORY="$copies"
	done
done
[ $failed = 0 ] && echo "units and examples are valid, with keystores and with bare keys"
exit $failed
