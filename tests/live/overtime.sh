#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Units whose own settings have them, or a part of them, go on when the agreed time to stop is over:
# each is dead before another host starts it, though its host is cut off and the member paused.
BLX_LIVE_DIR=/tmp # /var of the hosts is another
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/hosts.sh"
: "${BEAT:?the path of the beat program}"

hosts_up_quick --election-timeout-ms 300
chmod 755 "$dir"
names=()
unit() { # NAME LINE...: BEATS is the program, which needs 7 s to stop; its lines are in beats-NAME
	local h name=$1
	shift
	names+=("$name")
	touch "$dir/beats-$name"
	for h in 1 2 3; do
		printf '%s\n' '[Service]' "$@" |
			sed "s#BEATS#$BEAT $dir/beats-$name slow-stop 7000#" >"$dir/h$h/units/$name.service"
	done
}
behind() { # NAME LINE...: as "systemctl edit" writes it
	local h name=$1
	shift
	for h in 1 2 3; do
		mkdir -p "$dir/h$h/units/$name.service.d"
		printf '%s\n' '[Service]' "$@" >"$dir/h$h/units/$name.service.d/override.conf"
	done
}
child="ExecStart=/bin/sh -c 'BEATS & systemd-notify --ready; exec sleep infinity'"
sleeps='ExecStop=/bin/sleep 0.9'

unit none Type=notify KillMode=none ExecStart=BEATS
unit process Type=notify NotifyAccess=all KillMode=process "$child"
unit mixed Type=notify NotifyAccess=all KillMode=mixed "$child"
unit stops Type=notify ExecStart=BEATS "$sleeps" "$sleeps" "$sleeps" "$sleeps" "$sleeps" "$sleeps"
unit extends Type=notify 'ExecStart=BEATS extend yes'
unit no-kill Type=notify SendSIGKILL=no ExecStart=BEATS
unit final Type=notify FinalKillSignal=SIGTERM ExecStart=BEATS
unit aborts Type=notify TimeoutStopFailureMode=abort TimeoutAbortSec=9s WatchdogSignal=SIGTERM \
	ExecStart=BEATS
unit infinite Type=notify ExecStart=BEATS
behind infinite TimeoutStopSec=infinity KillMode=none
unit post Type=notify ExecStart=BEATS ExecStopPost=BEATS
unit delegates Type=notify NotifyAccess=all Delegate=yes KillMode=process \
	"ExecStart=/bin/sh -c 'g=/sys/fs/cgroup\$\$(cut -d: -f3 /proc/self/cgroup)/sub; mkdir \$\$g; BEATS & echo \$\$! >\$\$g/cgroup.procs; systemd-notify --ready; exec sleep infinity'"
unit remains Type=oneshot RemainAfterExit=yes KillMode=process "ExecStart=/bin/sh -c 'BEATS &'"
unit theirs Type=notify 'ExecStart=BEATS extend yes'
chmod 666 "$dir/beats-theirs"
uid=65534
for i in 1 2 3; do
	user_manager $i $uid
	mv "$dir/h$i/units/theirs.service" "$dir/h$i/user-units/"
	user_ctl $i $uid daemon-reload
	host_in $i systemctl daemon-reload
done

state_is() { # STATE NODE...: all of them, on one of these nodes
	local want=$1
	shift
	host_on 1 svc ls -o json | jq -e --arg state "$want" --arg on " $* " --argjson all ${#names[@]} \
		'[.[] | select(.state == $state) | select(.node as $n | $on | contains(" " + $n + " "))]
		| length == $all'
}
never_two() {
	local silent
	silent=$(grep -L beat "$dir"/beats-*) || true
	[ -z "$silent" ] || fail "these never ran: $silent"
	"$(dirname "$0")/beats.py" "$dir"/beats-* || fail "there were two"
}
migrate_all() { # NODE
	local name
	local -A pid_of
	for name in "${names[@]}"; do
		host_on 1 --timeout 60s svc migrate "$name" --to "$1" --wait &>"$dir/moved-$name" &
		pid_of[$name]=$!
	done
	for name in "${names[@]}"; do
		wait "${pid_of[$name]}" || fail "$name has not moved to $1: $(cat "$dir/moved-$name")"
	done
	until_true 30 state_is Running "$1"
}
for name in "${names[@]}"; do
	manager=()
	[ "$name" != theirs ] || manager=(--manager "user:$uid")
	host_on 1 svc define "$name" --stop-timeout 1s "${manager[@]}" >/dev/null
	host_on 1 svc start "$name" --node n2 >/dev/null
done
until_true 60 state_is Running n2

echo "-- ${#names[@]} units on a host that is cut off, with a member that stands still"
host_in 2 systemctl kill -s STOP blixard.service
net_cut 2
until_true 60 state_is Running n1 n3
sleep 1 # a second copy would have time to tell
never_two

echo "-- the host starts what it is given when it is back, and each is moved from there"
host_in 2 systemctl kill -s CONT blixard.service
net_mend 2
host_back 2
migrate_all n2
migrate_all n1
sleep 1 # a second copy would have time to tell
never_two
echo "no two at once"
