#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Users of definitions, on two Debian hosts that do not trust the cluster.
# shellcheck source-path=SCRIPTDIR disable=SC2154,SC2016,SC1003 # dir is of lib.sh; the hosts expand their commands
BLX_LIVE_DIR=/tmp
here=$(realpath "$(dirname "$0")")
. "$here/../lib.sh"
. "$here/fresh.sh"

b() { host_on 1 --timeout 120s "$@"; }
join_line() { host_in 1 blixard setup --timeout 120s -o json | jq -er .line; }
users_are() { [ "$(b deploy status "$1" -o json | jq -r '[.copies[].user] | sort | join(" ")')" = "$2" ]; }
says() { [[ $("${@:2}" 2>&1) == *"$1"* ]]; } # TEXT COMMAND...

two_hosts() {
	local i
	trap hosts_down EXIT
	[ "$(id -u)" = 0 ] || cannot "hosts in namespaces need root"
	net_up 2 || cannot "no network namespaces can be made"
	touch "$dir/units.list"
	for i in 1 2; do
		fresh_disk "$i"
		fresh_boot "$i"
	done
	for i in 1 2; do until_true 120 host_has_booted "$i"; done
}

joins_and_serves() {
	local line
	echo "-- a host that joins gets the list and the user"
	cat >"$dir/shared/site.yaml" <<-YAML
		services:
		  app:
		    command: [/bin/sleep, infinity]
		    user: app
		    check: {command: [/bin/sh, -c, 'test "\$(id -un)" = app'], every: 60s}
		    copies: each-node
		    update: {healthy_for: 0s}
		    wanted: running
	YAML
	host_in 1 sh -c 'echo "program none.service" >/etc/blixard.units'
	expect 0 "+ command /bin/sleep user=app unit=app.[0-9]*.service" \
		host_in 1 blixard node allow /srv/shared/site.yaml
	line=$(join_line)
	b apply "$dir/shared/site.yaml" >/dev/null
	expect 5 "has changed since the line was printed" \
		host_in 2 bash -c "${line%:*}:$(printf %032d 0) --timeout 120s"
	expect 0 "add to /etc/blixard.units: command /bin/sleep user=app" host_in 2 bash -c "$line --timeout 120s"
	until_true 120 users_are app "app app"
	b deploy wait app >/dev/null
	expect 0 "app:x:$(host_in 1 id -u app):$(host_in 1 id -u app):" host_in 2 getent passwd app
	expect 0 "app ($(host_in 1 id -u app))" b svc status app.1
}

refusals() {
	echo "-- a definition gets no more than the list grants"
	host_in 2 sh -c 'printf "%s\n" disk.service root.service "command /bin/sleep unit=disk.service" \
		"command /bin/sleep user=app unit=root.service" >>/etc/blixard.units'
	b svc define root --user root -- /bin/sleep infinity
	until_true 60 says "does not allow the user root" b svc can-run root --node n2
	b svc define disk --user disk --on n2 -- /bin/sleep infinity
	until_true 60 says "a local group has its name" b svc can-run disk --node n2
	expect 2 "needs a command" b svc define installed --user app
}

differences() {
	echo "-- the doctor finds a hidden line, and the copy that it leaves to root"
	host_in 1 sh -c 'printf "%s\n" "old.*" "command /bin/sleep user=app unit=old.*" >>/etc/blixard.units'
	host_in 2 sh -c 'printf "%s\n" "old.*" "command /bin/sleep unit=old.*" \
		"command /bin/* user=app unit=old.*" >>/etc/blixard.units'
	b deploy define old --copies each-node -- /bin/sleep infinity >/dev/null
	b deploy start old >/dev/null
	until_true 120 users_are old "app root"
	diagnosed "the copies of old run as different users" b
	diagnosed "so the command runs as root, and not as app" b
	expect 1 "hides line" host_in 2 blixard node check-list --strict
}

two_hosts
joins_and_serves
refusals
differences
echo "OK"
