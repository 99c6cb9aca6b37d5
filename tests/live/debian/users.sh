#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Users of definitions and "blixard exec", on two Debian hosts that do not trust the cluster.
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
	host_in 1 sh -c 'echo "# nothing yet" >/etc/blixard.units'
	expect 0 "+ command /bin/sleep user=app unit=app.[0-9]*.service" \
		host_in 1 blixard node allow /srv/shared/site.yaml
	line=$(join_line)
	b apply "$dir/shared/site.yaml" >/dev/null
	expect 5 "has changed since the line was printed" \
		host_in 2 bash -c "${line%:*}:$(printf %032d 0) --trust-cluster --timeout 120s"
	expect 1 "" host_in 2 grep -q "^trust cluster" /etc/blixard.units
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
	expect 0 "hides line" host_in 2 blixard node check-list --strict
}

x() { b exec "$@"; }
group_of() { echo "$(cat "$dir/h2/cgroup")/system.slice/$1"; } # UNIT of n2
commands_in() { cat "$(group_of "$1")"/blixard-exec-*/cgroup.procs 2>/dev/null || true; } # UNIT
has_command() { [ -n "$(commands_in "$1")" ]; }
has_no_command() { ! compgen -G "$(group_of "$1")/blixard-exec-*"; }
has_no_helper() { [ -z "$(host_in 2 systemctl list-units --no-legend 'blixard-exec@*')" ]; }

consent() {
	echo "-- exec needs the host's consent, and root must be named"
	cat >"$dir/h2/units/own.service" <<-'UNIT'
		[Service]
		ExecStart=/bin/sleep infinity
		Environment=T_UNIT=1 T_BOTH=unit
		EnvironmentFile=/srv/shared/own.env
		PrivateTmp=yes
		ExecStartPre=/bin/touch /tmp/private
	UNIT
	printf '%s\n' '# T_NO=1' 'T_BOTH = file  ' "T_A='a\\ b'\"c\\\"\\n\"" 'T_B=a\ "b" \' 'c' 'T_C="two' 'lines"' \
		'no assignment' 'T_D=' >"$dir/shared/own.env"
	host_in 2 sh -c 'printf "%s\n" own.service db.service "command /bin/sleep unit=db.service" "env T_*" \
		"credential pw" >>/etc/blixard.units'
	printf hunter2 | b secret put pw >/dev/null
	b apply --wait - >/dev/null <<-YAML
		services:
		  own: {on: n2, shared: true, wanted: running, env: {T_OURS: 'a "b" \$c'}}
		  db: {on: n2, command: [/bin/sleep, infinity], user: app, stop_timeout: 1s, wanted: running,
		       env: {T_X: x}, secrets: {pw: pw}}
	YAML
	expect 7 'add the line "exec db.service user=app"' x db -- true
	expect 7 'add the line "exec app.[0-9]*.service user=app"' x app -- true
	host_in 2 sh -c 'echo "exec *" >>/etc/blixard.units'
	host_in 1 sh -c 'echo "exec *" >>/etc/blixard.units'
	expect 7 'add the line "exec own.service user=root"' x own -- true
	host_in 2 sh -c 'echo "exec own.service user=root" >>/etc/blixard.units'
}

inside() {
	local pid
	echo "-- a command has what its service has"
	expect 0 "app x hunter2" x db -- sh -c 'echo $(id -un) $T_X $(cat $CREDENTIALS_DIRECTORY/pw)'
	expect 0 "app app." x app -- sh -c 'echo $USER $BLIXARD_SERVICE'
	expect 127 "execute nope" x db -- nope
	expect 4 "no such service or deployment" x nope -- true
	expect 5 "does not run" x disk -- true
	expect 0 "" x own -- test -e /tmp/private
	pid=$(cat "$(group_of own.service)/cgroup.procs")
	diff -a <(grep -z ^T_ "/proc/$pid/environ" | sort -z) <(x own -- env -0 </dev/null | grep -z ^T_ | sort -z) ||
		fail "systemd has read other variables"
	"$here/exec.py" "$BLIXARD" --socket "$dir/h1/sock" --timeout 60s exec db
	expect 0 "" x db -- sh -c 'setsid sleep 600 & sleep 600 &'
	until_true 60 has_no_command db.service
	expect 0 'in db: runs as app: "nope"' host_in 2 journalctl -t blixard-exec SUBJECT=uid:0
	host_in 2 mv /run/systemd/journal/socket{,.away}
	says "does not take the audit entry" x db -- true || fail "a command has run without its audit"
	host_in 2 mv /run/systemd/journal/socket{.away,}
}

delivered() {
	local digest
	echo "-- a delivered program has a user of its own, and a command runs in its directory"
	mkdir -p "$dir/shared/shop/bin"
	printf '#!/bin/sh\n[ $# = 0 ] && exec sleep infinity\necho "$(id -un) in $PWD"\n' >"$dir/shared/shop/bin/serve"
	chmod +x "$dir/shared/shop/bin/serve"
	host_in 2 sh -c 'printf "%s\n" shop.service "program shop.service" "env LD_LIBRARY_PATH" >>/etc/blixard.units'
	b apply --wait - >/dev/null <<-YAML
		services:
		  shop: {on: n2, program: {path: $dir/shared/shop}, command: [./bin/serve], wanted: running,
		         env: {LD_LIBRARY_PATH: ./lib}}
	YAML
	digest=$(b svc status shop -o json | jq -er '.. | .sha256? // empty' | head -n 1)
	expect 0 "blx-shop ($(host_in 2 id -u blx-shop))" b svc status shop
	expect 0 "blx-shop in /" x shop -- ./bin/serve where
	expect 0 "$digest" x shop -- pwd
	[ -z "${WHEEL:-}" ] || PYTHONPATH=$WHEEL python3 - "$dir" "$digest" <<-'END' || fail "the Python binding"
		import sys, blixard
		services = blixard.connect(f"unix:{sys.argv[1]}/h1/sock").services
		assert services.upload("shop", f"{sys.argv[1]}/shared/shop", node="n2") == {"sha256": sys.argv[2]}
		done = services.exec("shop", ["sh", "-c", "cat; id -un >&2; exit 3"], input=b"x" * 100000, timeout=60)
		assert done == blixard.ExecResult(3, b"x" * 100000, b"blx-shop\n"), done
	END
	expect 0 ./lib x shop -- printenv LD_LIBRARY_PATH
	grep -qzx LD_LIBRARY_PATH=./lib "/proc/$(head -n 1 "$(group_of shop.service)/cgroup.procs")/environ" ||
		fail "the program lacks its variable"
	[[ " $(host_in 2 systemctl show -P Environment shop)" != *" LD_"* ]] || fail "the gate has the variable"
	expect 1 "" x shop -- touch bin/other
	b svc set shop --user root >/dev/null
	until_true 60 says "lacks the line: program shop.service user=root" b svc can-run shop --node n2
	expect 1 "does not allow a delivered program as the user root" b svc restart shop --wait
	expect 0 blx-shop x shop -- id -un
}

# The helper and systemd are paused, so only the guard's killer is left to end the command.
fenced() {
	local client helper init status=0
	echo "-- a command does not outlast the fence of its service"
	x db -- sh -c "trap '' TERM; exec sleep 600" </dev/null 2>"$dir/fenced" &
	client=$!
	pids+=("$client")
	until_true 60 has_command db.service
	helper=$(awk '$1 == "PPid:" { print $2 }' "/proc/$(commands_in db.service)/status")
	init=$(awk '$1 == "PPid:" { print $2 }' "/proc/$helper/status")
	freeze "$helper"
	freeze "$init"
	kill -9 "$(sort -n "$(group_of blixard-guard.service)/cgroup.procs" | head -n 1)"
	until_true 60 grep -qx 'populated 0' "$(group_of db.service)/cgroup.events"
	kill -CONT "$helper" "$init"
	wait "$client" || status=$?
	[ $status = 5 ] || fail "exit $status: $(cat "$dir/fenced")"
	expect 0 "the service has stopped" cat "$dir/fenced"
}

two_hosts
joins_and_serves
refusals
differences
consent
inside
delivered
echo "-- a command ends with a client that is killed"
"$BLIXARD" --socket "$dir/h1/sock" --timeout 60s exec own -- sleep 600 </dev/null &
pids+=($!)
until_true 60 has_command own.service
kill -9 "${pids[-1]}"
wait "${pids[-1]}" 2>/dev/null || true
fenced
until_true 60 has_no_command own.service
until_true 60 has_no_helper
echo "OK"
