#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# "apply" delivers an archive to hosts that have nothing of the application: a first version, a
# second one, one that is reverted, a host that comes later, and a program that all hosts have lost.
# shellcheck source-path=SCRIPTDIR disable=SC2119 # hosts_up needs no arguments
BLX_LIVE_DIR=/tmp # short, for sockets
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/hosts.sh"

release() { # VERSION COMMAND
	mkdir -p "$dir/app/bin"
	echo "$1" >"$dir/app/VERSION"
	printf '#!/bin/sh\n%s\n' "$2" >"$dir/app/bin/serve"
	chmod +x "$dir/app/bin/serve"
	tar -C "$dir/app" -czf "$dir/app.tar.gz" .
}
apply() { host_on 1 --timeout 120s apply "$dir/site.yaml" "$@"; }
runs() { # I VERSION: the copy on that host has the directory of that version, and is not root
	# shellcheck disable=SC2016 # for the host's shell
	[ "$(host_in "$1" sh -c 'pid=$(systemctl show -P MainPID "app.*.service" | grep -x "[1-9][0-9]*")
		echo "$(cat "/proc/$pid/cwd/VERSION") $(stat -c %U "/proc/$pid")"')" = "$2 blx-app" ]
}
doctor_says() { { host_on 1 doctor || true; } | grep -q "$1"; }

printf '%s\n' {unit,program}\ {'app.*',one,report}.service >"$dir/units.list"
cat >"$dir/site.yaml" <<-YAML
	services:
	  app:
	    copies: each-node
	    program: {path: app.tar.gz}
	    command: [./bin/serve]
	    failures_max: 1
	    update: {healthy_for: 1s, shutdown_delay: 1ms}
	jobs:
	  report: {program: {path: app.tar.gz}, command: [./bin/serve], calendar: 2199-01-01}
YAML

# Host 3 joins later.
eval "first_$(declare -f host_boot)"
eval "first_$(declare -f host_ready)"
host_boot() { [ "$1" = 3 ] || first_host_boot "$1"; }
host_ready() { [ "$1" = 3 ] || first_host_ready "$1"; }
hosts_up
host_on 1 --timeout 60s cluster remove n3 >/dev/null

release 1 'exec sleep infinity'
until_true 60 apply --dry-run # the cluster version rises
expect 0 "would send $dir/app.tar.gz" apply --dry-run

# A dry run finds the missing interpreter of a script that no host has yet.
mkdir "$dir/odd"
echo '#! /usr/bin/nosuch -x' >"$dir/odd/serve"
chmod +x "$dir/odd/serve"
tar -C "$dir/odd" -czf "$dir/odd.tar.gz" .
names_interpreter() { [[ $(host_on 1 apply "$dir/odd.yaml" --dry-run 2>&1) == *"/usr/bin/nosuch does not exist; the #!"* ]]; }
for path in odd odd/serve odd.tar.gz; do
	echo "services: {one: {wanted: running, program: {path: $path}, command: [./serve]}}" >"$dir/odd.yaml"
	until_true 60 names_interpreter
done

expect 0 "the program of app, report is on n1, n2" apply --wait
for i in 1 2; do runs "$i" 1 || fail "host $i does not run version 1"; done
apply -o json | jq -e '.changes == [] and (.programs[0].sent | not)' >/dev/null || fail "a second apply does something"

release 2 'exec sleep infinity'
cp "$dir/app.tar.gz" "$dir/good.tar.gz"
expect 0 "sent $dir/app.tar.gz" apply --wait
for i in 1 2; do runs "$i" 2 || fail "host $i does not run version 2"; done

release 3 'exit 1'
expect 1 "job report: it keeps the new program, although app has returned" apply --wait
for i in 1 2; do until_true 60 runs "$i" 2; done
expect 0 "rollout Reverted" host_on 1 ls

# The hosts find a command that its program lacks before any copy stops.
pids() { for i in 1 2; do host_in "$i" systemctl show -P MainPID 'app.*.service' | grep -vx 0; done; }
before=$(pids)
expect 1 "typo" host_on 1 --timeout 120s deploy set app --wait -- ./bin/typo
[ "$(pids)" = "$before" ] || fail "a copy has stopped for a command that does not exist"

# A single service, by the verbs. Its check finds the files too. Nothing listens at the URL.
one() { host_on 2 --timeout 120s svc "$1" one "${@:2}"; }
one_pid() { host_in 2 systemctl show -P MainPID one.service; }
# shellcheck disable=SC2016 # for the program
release 4 'test -e VERSION && test "$1" = check || exec sleep infinity'
one define --on n2 --program "$dir/app" --check '{"command": ["bin/serve", "check"]}' -- ./bin/serve >/dev/null
one start --wait >/dev/null
pid=$(one_pid)
one set --program "url=http://127.0.0.1:9/app.tar,sha256=$(printf %064d 0)" &>/dev/null
expect 1 "cannot get the program" one restart --wait
[ "$(one_pid)" = "$pid" ] || fail "a program that cannot be had has ended the old one"
one set --program "$dir/good.tar.gz" --reset check &>/dev/null
one restart --wait >/dev/null
expect 0 2 host_in 2 cat "/proc/$(one_pid)/cwd/VERSION"
expect 0 "a backup has no delivered programs" host_on 1 snapshot save "$dir/backup"
one stop --wait >/dev/null
one rm >/dev/null

mv "$dir/good.tar.gz" "$dir/app.tar.gz"
for i in 1 2; do host_in "$i" mv /var/lib/blixard-programs /var/lib/lost; done # or n1 fetches from n2
for i in 1 2; do
	host_in "$i" systemctl restart blixard.service
	host_ready "$i"
done
until_true 60 doctor_says "no node has the program of app"
expect 0 "the program of app, report is on n1, n2" apply

rm -r "$dir/h3/state/data"
ip netns exec "${net}3" "$BLIXARD" cluster join --data-dir "$dir/h3/state/data" --address 10.79.0.3:7000 \
	--timeout 60s --token "$(host_on 1 token create --name n3 2>/dev/null)" >/dev/null
first_host_boot 3
until_true 120 runs 3 2
echo "OK: the hosts run what apply has sent"
