#!/bin/sh
# Prints the template for further target chains that follows from a unit: systemd/template.sh operator
set -eu
name=$1
echo "# One instance for each further target chain. systemd/template.sh writes this from ditto-$name.service, which has the reasons."
sed -E "/^(#|\$)/d
s|^Description=.*|& for %i|
s#/etc/ditto/$name\\.(toml|env)#/etc/ditto/$name-%i.\\1#
s|%t/ditto-$name/|%t/ditto-$name-%i/|
s|^(Runtime\|State)Directory=.*|&-%i|" "$(dirname "$0")/ditto-$name.service"
