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
cat >"$site/serve" <<-'END'
	#!/usr/bin/perl
	use IO::Socket::INET;
	my $listener = IO::Socket::INET->new(LocalPort => 8080, Listen => 16, ReuseAddr => 1) or die;
	while (my $client = $listener->accept) {
		1 while (<$client> // "\r\n") ne "\r\n";
		print $client "HTTP/1.0 200 OK\r\n\r\n$ARGV[0]\n";
	}
END
chmod 755 "$site/broker" "$site/serve"
cat >"$site/site.yaml" <<-'END'
	files:
	  broker/bridge: {content: "{{value passwd}}{{range app}} {{endpoint}}{{end}}"}
	services:
	  app:
	    command: [/srv/shared/serve, v1]
	    copies: 3
	    ports: {http: 8080}
	    check: {tcp: http, every: 200ms}
	    update: {healthy_for: 0, shutdown_delay: 3s}
	  broker:
	    wanted: running
	    shared: true
	    on: n1
	    secrets: {passwd: {from: broker/passwd, owner: www-data, mode: 0440}}
	    files: {bridge: {template: /:files/broker/bridge}}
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

echo "-- a template has the secret, and the endpoints of discovery"
has_bridge() { [ "$(host_in 1 cat $files/broker.service/bridge)" = "hunter2 $1" ]; }
until_true 20 has_bridge "$(blx svc endpoints app -o json | jq -r '[.endpoints[] | "\(.address):\(.port)"] | join(" ")')"

echo "-- a missing owner fails the restart before anything stops"
pid=$(host_in 1 systemctl show -P MainPID broker)
blx svc set broker --file-option passwd=owner=nosuch
expect 1 "this host has no user nosuch" blx svc restart broker --wait
[ "$(host_in 1 systemctl show -P MainPID broker)" = "$pid" ] || fail "the broker has stopped"
blx svc stop broker --wait
host_in 1 test ! -e $files/broker.service || fail "the stop has left the secret"
echo OK
