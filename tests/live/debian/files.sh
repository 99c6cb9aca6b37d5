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
# Asks the local balancer until the file /tmp/enough exists, and prints each answer.
cat >"$site/poll" <<-'END'
	#!/usr/bin/perl
	use IO::Socket::INET;
	do {
		my $server = IO::Socket::INET->new("127.0.0.1:80") or die;
		print $server "GET / HTTP/1.0\r\n\r\n";
		print((<$server>)[-1] // "nothing\n");
		select undef, undef, undef, 0.05;
	} until -e "/tmp/enough";
END
cat >"$site/echo" <<-'END'
	#!/usr/bin/perl
	$SIG{USR1} = sub { system "cp $ARGV[0] /tmp/echoed" };
	select undef, undef, undef, undef while 1;
END
cat >"$site/upstream" <<-'END'
	upstream app {
	{{range app http}}
	    server {{endpoint}};
	{{else}}
	    server 127.0.0.1:1 down;
	{{end}}
	}
	server { listen 80; location / { proxy_pass http://app; proxy_next_upstream off; } }
END
chmod 755 "$site"/{broker,serve,poll,echo}
cat >"$site/site.yaml" <<-'END'
	files:
	  broker/bridge: {content: "{{value passwd}}{{range app}} {{endpoint}}{{end}}"}
	  lb/upstream: {path: upstream}
	  echo/text: {content: good}
	services:
	  lb:
	    unit: nginx.service
	    copies: each-node
	    files: {upstream.conf: {template: /:files/lb/upstream}}
	    reload: true
	    update: {healthy_for: 1s}
	  echo:
	    wanted: running
	    shared: true
	    on: n2
	    command: [/srv/shared/echo, "${BLIXARD_FILES}/text"]
	    user: echo
	    files: {text: /:files/echo/text}
	    reload: true
	    reload_signal: USR1
	    reload_test: [/usr/bin/grep, -q, good, "${BLIXARD_FILES}/text"]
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
for i in 1 2 3; do
	host_in "$i" sh -ec "systemctl disable -q --now nginx; rm /etc/nginx/sites-enabled/default
		echo 'include $files/nginx.service/*.conf;' >/etc/nginx/conf.d/blixard.conf
		blixard node allow /srv/shared/site.yaml >/dev/null"
done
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
! blx apply "$site/site.yaml" 2>&1 | grep warning || fail "apply warns of a sound file"

echo "-- a template has the secret, and the endpoints of discovery"
has_bridge() { [ "$(host_in 1 cat $files/broker.service/bridge)" = "hunter2 $1" ]; }
until_true 20 has_bridge "$(blx svc endpoints app -o json | jq -r '[.endpoints[] | "\(.address):\(.port)"] | join(" ")')"

echo "-- a rollout behind nginx fails no request"
balancers() { for i in 1 2 3; do host_in "$i" systemctl show -P MainPID nginx; done; }
pids_before=$(balancers)
host_in 1 /srv/shared/poll >"$dir/answers" &
client=$!
sed -i s/v1/v2/ "$site/site.yaml"
blx apply "$site/site.yaml" --wait

echo "-- a changed template is reloaded, and one that nginx refuses stays on no host"
has_line() { for i in 1 2 3; do host_in "$i" grep -q "$1" $files/nginx.service/upstream.conf || return; done; }
echo '# second' >>"$site/upstream"
blx apply "$site/site.yaml" --wait
has_line second || fail "a host lacks the change"
sed -i 's/# second/nonsense;/' "$site/upstream"
expect 1 "has failed to reload" blx apply "$site/site.yaml" --wait
has_line second || fail "a host has lost its file"
[ "$(for i in 1 2 3; do host_in "$i" journalctl -q -u nginx; done | grep -c 'Reload failed')" = 1 ] || fail "it has not failed once"
[ "$(balancers)" = "$pids_before" ] || fail "a balancer has restarted"
host_in 1 touch /tmp/enough
wait $client
[ "$(sort -u "$dir/answers" | xargs)" = "v1 v2" ] || fail "$(sort "$dir/answers" | uniq -c)"

echo "-- a command gets a signal, unless its test fails"
printf 'as good' | blx kv put /:files/echo/text
until_true 10 host_in 2 grep -qs 'as good' /tmp/echoed
printf bad | blx kv put /:files/echo/text
is_reported() { blx doctor | grep "reload_test has failed" || [ "${PIPESTATUS[1]}" = 0 ]; }
until_true 10 is_reported
expect 0 "reload_test has failed" blx svc status echo
expect 0 "as good" host_in 2 cat $files/echo.service/text

echo "-- a missing owner fails the restart before anything stops"
pid=$(host_in 1 systemctl show -P MainPID broker)
blx svc set broker --file-option passwd=owner=nosuch
host_in 1 sh -c 'echo "credential passwd owner=nosuch" >>/etc/blixard.units'
expect 1 "this host has no user nosuch" blx svc restart broker --wait
[ "$(host_in 1 systemctl show -P MainPID broker)" = "$pid" ] || fail "the broker has stopped"
blx svc stop broker --wait
host_in 1 test ! -e $files/broker.service || fail "the stop has left the secret"
echo OK
