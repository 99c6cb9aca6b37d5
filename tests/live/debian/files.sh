#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# The files of docs/operate/files.md on Debian's own units, through blixard-agentd.
# shellcheck source-path=SCRIPTDIR disable=SC2119 # hosts_up needs no arguments
BLX_LIVE_DIR=/tmp # short, for sockets
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/hosts.sh"

site=$dir/shared
files=/run/blixard-agentd/files

# The broker drops root by itself, as Mosquitto does.
cat >"$site/broker" <<-'END'
	#!/bin/sh
	exec setpriv --reuid www-data --regid www-data --clear-groups sh -ec \
		'[ "$(cat "$BLIXARD_FILES/passwd")" = hunter2 ]; exec sleep infinity'
END
chmod 755 "$site/broker"
cat >"$site/site.yaml" <<-'END'
	services:
	  broker:
	    wanted: running
	    shared: true
	    on: n1
	    secrets: {passwd: {from: broker/passwd, owner: www-data, mode: 0440}}
END

touch "$dir/units.list"
for i in 1 2 3; do
	units=$dir/h$i/disk/etc/systemd/system
	mkdir -p "$units/sysinit.target.wants"
	for name in postgresql redis-server; do ln -s /dev/null "$units/$name.service"; done
	printf '[Service]\nExecStart=/srv/shared/broker\n' >"$units/broker.service"
	printf '%s\n' '[Unit]' DefaultDependencies=no Before=sysinit.target '[Service]' Type=oneshot \
		'ExecStart=mount --mkdir -t tmpfs -o mode=755 tmpfs /run/blixard-agentd' >"$units/run.service"
	ln -s ../run.service "$units/sysinit.target.wants/"
done
hosts_up

blx() { host_on 1 --timeout 60s "$@"; }
for i in 1 2 3; do host_in "$i" blixard node allow /srv/shared/site.yaml >/dev/null; done
host_in 1 blixard secret keygen &>/dev/null
host_in 1 blixard secret use-key >/dev/null
printf hunter2 | blx secret put broker/passwd

echo "-- a daemon that drops root reads its secret, and no other user does"
blx apply "$site/site.yaml" --wait
expect 0 "www-data:www-data 440" host_in 1 stat -c '%U:%G %a' $files/broker.service/passwd
expect 1 "Permission denied" host_in 1 runuser -u nobody -- cat $files/broker.service/passwd
expect 1 "Permission denied" host_in 1 runuser -u www-data -- touch $files/broker.service/other
blx dump >"$dir/dump.yaml"
expect 0 "no changes" blx apply "$dir/dump.yaml"

echo "-- a missing owner fails the restart before anything stops"
pid=$(host_in 1 systemctl show -P MainPID broker)
blx svc set broker --file-option passwd=owner=nosuch
expect 1 "this host has no user nosuch" blx svc restart broker --wait
[ "$(host_in 1 systemctl show -P MainPID broker)" = "$pid" ] || fail "the broker has stopped"
blx svc stop broker --wait
host_in 1 test ! -e $files/broker.service || fail "the stop has left the secret"
echo OK
