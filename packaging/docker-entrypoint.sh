#!/bin/sh
# Adds the options that the documented `docker run --rm localhost/ditto-operator ...` commands need in a container.
# There is no terminal to ask questions on, and no file outlives the container without a volume.
command=${1:-}
[ $# = 0 ] || shift
case $command in
generate)
	# Prints the keys. With a volume and a terminal, this writes keystores instead:
	# `docker run --rm -it -v "$PWD/keys:/keys" --user "$(id -u)" localhost/ditto-operator generate --out /keys`
	if [ $# = 0 ] && ! [ -t 0 ]; then set -- --show-private-keys; fi
	;;
register | set-signer | deregister | activate | deactivate | arrange)
	# These commands send their transaction, unless an option says otherwise or only asks to see it.
	case " $* " in
	*" --send "* | *" --controller"* | *" --help "* | *" -h "*) ;;
	*) set -- --send --yes "$@" ;;
	esac
	;;
run)
	# Creates the journal of signed verdicts if there never was one. The operator itself tells OBLS when it starts and
	# stops.
	export DITTO_ACTIVATION="${DITTO_ACTIVATION:-automatic}"
	set -- --new-journal "$@"
	;;
esac
exec ditto-operator ${command:+"$command"} "$@"
