#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# An old host comes back at each step of a restore, and nothing runs twice. An old majority and a
# false confirmation do run services twice, and both sides then raise the alarm.
BLX_LIVE_DIR=/tmp # /var of the hosts is another
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/hosts.sh"

: "${BEAT:?the path of beat}"

b() { host_on 1 --timeout 60s "$@"; }
findings() { { host_on "$1" doctor -o json || true; } | jq -r '.findings[] | "\(.severity) \(.check): \(.text)"'; }
has_finding() { grep -qE "^$2" <<<"$(findings "$1")"; }
finds() { soon 90 has_finding "$@" || fail "n$1 does not find \"$2\": $(findings "$1")"; }
alarm_is() { grep -qx "blixard_split_brain $2" <<<"$(host_on "$1" metrics)"; }
runs_on() { [ "$(host_unit_is "$1" "$2.service")" = active ]; } # I SERVICE
never_twice() { "$(dirname "$0")/beats.py" "${@/#/$dir/}" || fail "a service has run twice"; }
ran_twice() { ! "$(dirname "$0")/beats.py" "$dir/$1" >/dev/null; }
boot() { # I...
	local i
	for i in "$@"; do host_boot "$i"; done
	for i in "$@"; do until_true 30 host_on "$i" cluster status; done
}
is_met() { grep -q '^blixard_related_member_info.*state="idle"' <<<"$(host_on "$1" metrics)"; }
visit() { # I: the old host boots, meets the new cluster, and loses its power again
	boot "$1"
	until_true 30 is_met 1
	finds "$1" "critical split-brain: .*n1 at .* has a quorum"
	finds 1 "warning related-cluster: .*n$1 at .* has no quorum, and runs no exclusive service"
	sleep 5 # longer than a host lease: nothing may start
	alarm_is 1 0 || fail "an old minority has raised the alarm: $(findings 1)"
	host_kill "$1"
	never_twice web keep
}
restore() { # on n1, whose member is stopped
	rm -r "$dir/h1/state/data"
	"$BLIXARD" recover --from "$dir/backup.db" --data-dir "$dir/h1/state/data" --name n1 \
		--member n1=10.79.0.1:7000 --i-understand >/dev/null
	host_in 1 systemctl start blixard
	host_ready 1
}
rejoin() { # I
	host_in "$1" systemctl stop blixard
	rm -r "$dir/h$1/state/data"
	host_in "$1" "$BLIXARD" cluster join --data-dir "$dir/h$1/state/data" --address "10.79.0.$1:7000" \
		--timeout 30s --token "$(b token create --name "n$1" 2>/dev/null)"
	host_in "$1" systemctl start blixard
	host_ready "$1"
}
stays_twice_on() { runs_on 2 keep && { runs_on 1 keep || runs_on 3 keep; }; }

hosts_up_quick --election-timeout-ms 300
for name in web keep; do
	for i in 1 2 3; do
		printf '[Service]\nExecStart=%s\n' "$BEAT $dir/$name" >"$dir/h$i/units/$name.service"
		host_in $i systemctl daemon-reload
	done
done
b svc define web --unit web.service --stop-timeout 1s
b svc define keep --unit keep.service --stop-timeout 1s --without-quorum stay
for name in web keep; do b svc start $name --node n2 --wait; done
b snapshot save "$dir/backup.db"
host_kill 2
host_kill 3
host_in 1 systemctl stop blixard

echo "-- an old host returns before the restore"
boot 2
restore
host_kill 2

echo "-- while the new cluster waits for it"
visit 2

echo "-- between the confirmations"
b node confirm-off n3
visit 3
b node confirm-off --former

echo "-- after them, and after the services have started"
visit 2
for name in web keep; do until_true 60 runs_on 1 $name; done
visit 2

echo "-- an old majority runs them twice, and both sides say so"
boot 2 3
for i in 1 2 3; do
	finds $i "critical split-brain: .* has a quorum; running twice: (web, keep|keep, web)"
	until_true 20 alarm_is $i 1
done
ran_twice web || fail "web has not run twice"
until_true 20 grep -q "split brain: .*these run on both hosts: .*web" "$dir/h1.log"

echo "-- a second restore beside an old host whose service stays: it waits, and warns"
host_kill 3
host_kill 1
until_true 60 eval '! runs_on 2 web'
runs_on 2 keep || fail "keep has not stayed on n2"
: >"$dir/web"
: >"$dir/keep"
mv "$dir/h1/units/multi-user.target.wants/blixard.service" "$dir/"
host_boot 1
restore
finds 1 "critical split-brain: .*n2 at .* has no quorum, but runs exclusive services; it runs keep"

echo "-- a host joins meanwhile"
rm "$dir/h3/units/multi-user.target.wants/blixard.service"
host_boot 3
rejoin 3
until_true 30 alarm_is 3 1
never_twice web keep

echo "-- a false confirmation runs that service twice, and both sides say so"
b node confirm-off --former
until_true 60 svc_runs 1 web 'n[13]'
until_true 60 stays_twice_on
for i in 1 2 3; do finds $i "critical split-brain: .*running twice: keep($|;)"; done
never_twice web

echo "-- the alarm ends when the old host has joined"
rejoin 2
for i in 1 2 3; do until_true 60 alarm_is $i 0; done
until_true 30 eval '! stays_twice_on'
