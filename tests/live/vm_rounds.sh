#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# By hand, with the environment of live-vms (meson test live-vms -v prints it):
#
#   vm_rounds.sh live [ROUNDS]   a guest moves live, again and again (50), and never boots again
#   vm_rounds.sh kill [STEP...]  a member is killed, or a host loses power, at each step of a move;
#                                ROLES may name some of: source target leader initiator
#   vm_rounds.sh crash [ROUNDS]  in each of 50 live moves, the source or the target ends at a random
#                                instant: its QEMU, or in every fifth move its host. The exit code
#                                and the record must agree with the boots that the guest counts.
#                                A round whose kill comes too late is judged, and then repeated
#
# The stamps on the guest's disk prove that it never ran twice.
BLX_LIVE_DIR=/tmp # /var of the hosts is another
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/vm_hosts.sh"

vm_hosts_up
image=$dir/shared/web.img
runner web "1 2 3" --append quiet --image "$image" --net tap:br0
microvm_image "$image"
truncate -s 64M "$image"
host_on 1 pool set lan ip 10.80.0.10/24 10.80.0.20
define() { vm import web --disk "$image,shared" --stop-timeout 2s --interface address-pool=lan; }
define
vm start web --wait

node_of() { number "$(vm_field web host_node)"; }

# Exactly one host has anything of the VM.
is_settled() {
	local i here
	vm_is web Running && here=$(node_of) || return
	[ "$(count_below migrations)$(count_below reservations)$(count_below claims)" = 011 ] || return
	for i in 1 2 3; do
		if [ "$i" = "$here" ]; then
			is_up_on web "$i" || return
		else
			is_gone_from web "$i" && [ -z "$(taps_of "$i")" ] || return
		fi
	done
}

live() { # ROUNDS
	local round from
	for round in $(seq "$1"); do
		from=$(node_of)
		vm migrate web --to "n$((from % 3 + 1))" --live --wait >/dev/null 2>&1 || fail "round $round"
		guest_runs "$image"
		[ "$(stamps "$image" boots)" = 1 ] || fail "round $round: the guest has booted again"
		until_true 20 is_settled
		echo "round $round: uptime $(stamps "$image" uptime_ms) ms"
	done
}

# reach PATTERN TEXT ARGUMENT...: runs blixard, and returns when a record has the text.
reach() {
	local events=$dir/events revision
	revision=$(host_on "$via" cluster status -o json | jq .revision)
	rm -f "$events" && mkfifo "$events"
	"$BLIXARD" --socket "$dir/h$via/sock" watch "$1" --from "$revision" >"$events" 2>/dev/null &
	pids+=($!)
	"$BLIXARD" --socket "$dir/h$via/sock" --timeout 120s "${@:3}" >/dev/null 2>&1 &
	initiator=$!
	pids+=($!)
	timeout 120 grep -qF -m 1 "$2" "$events" || fail "no $2 after ${*:3}"
}

# begin STEP TO: begins the work that has the step.
begin() {
	case $1 in
	live-\"copied\") # so slow that the source writes its progress
		reach '/:migrations/*' '"copied"' vm migrate web --to "n$2" --live --bandwidth 20 --wait
		;;
	live-*) reach '/:migrations/*' "${1#*-}" vm migrate web --to "n$2" --live --wait ;;
	cold-*) reach '/:migrations/*' "${1#*-}" vm migrate web --to "n$2" --cold --wait ;;
	create) # until the VM has its address
		vm stop web --wait 2>/dev/null
		vm rm web
		define >/dev/null 2>&1
		reach /:vms/web 10.80.0. vm start web --node "n$2" --wait
		;;
	start)
		vm stop web --wait 2>/dev/null
		reach /:services/web "\"owner\":\"n$2\"" vm start web --node "n$2" --wait
		;;
	stop) reach /:vms/web Stopping vm stop web --wait ;;
	esac
}

hit() { # HOW I
	if [ "$1" = kill ]; then
		host_in "$2" systemctl kill -s KILL blixard.service
		until_true 20 host_in "$2" systemctl restart --no-block blixard.service
	else
		host_kill "$2"
		host_boot "$2"
	fi
	host_ready "$2"
}

# A start that has lost its host may have failed.
is_up_again() { is_settled || ! vm start web; false; }
settle() { until_true 180 eval 'is_settled || is_up_again'; }

kills() { # STEP...
	local step how role from to boots
	local -A host
	for step in "$@"; do
		for how in kill power; do
			for role in ${ROLES:-source target leader initiator}; do
				from=$(node_of) to=$((from % 3 + 1)) via=$((to % 3 + 1))
				host=([source]=$from [target]=$to [leader]=$via [initiator]=$via)
				case "$step $role" in "create source" | "start source" | "stop target") continue ;; esac
				case $role in
				leader) until_true 20 host_on "$via" cluster transfer "n$via" ;;
				initiator) until_true 20 host_on "$via" cluster transfer "n$from" ;;
				esac
				boots=$(stamps "$image" boots)
				begin "$step" "$to"
				[ "$role" != initiator ] || kill -9 "$initiator" 2>/dev/null || true
				hit "$how" "${host[$role]}"
				settle
				guest_runs "$image"
				echo "$step, $how of the $role: on n$(node_of), from n$from to n$to," \
					"$(($(stamps "$image" boots) - boots)) boots"
			done
		done
	done
}

# Each step is as likely as the others, although the copy takes most of the time.
crash_step() { # ROLE
	local steps=(Preparing Copying '"address"' '"sent"' Stopping) # in which it has a QEMU
	[ "$1" = source ] || steps=("${steps[@]:2}" Starting)
	step=${steps[RANDOM % ${#steps[@]}]}
	case $step in
	Preparing | Copying) delay_ms=$((RANDOM % 100)) ;;
	'"address"') delay_ms=$((RANDOM % 500)) ;;
	*) delay_ms=$((RANDOM % 10)) ;;
	esac
}

# crash QEMU|host I: fails if there is nothing to kill. It starts no program, because the last steps
# of a move take only milliseconds.
crash() {
	local group pid name
	if [ "$1" = host ]; then
		read -r pid <"$dir/h$2/init"
		kill -KILL "$pid"
		return
	fi
	read -r group <"$dir/h$2/cgroup"
	while read -r pid; do
		read -r name <"/proc/$pid/comm" && [[ $name == qemu* ]] && kill -KILL "$pid" && return
	done <"$group/system.slice/system-microvm.slice/microvm@web.service/cgroup.procs"
	return 1
}

ended_ms() { last_move | jq '.ended_at | (.[:19] + "Z" | fromdate) * 1000 + (.[20:23] | tonumber)'; }

# judge STATUS BOOTS KILLED_MS: prints the outcome of a round; one in capitals is wrong.
judge() {
	last_move | jq -r --argjson status "$1" --argjson boots "$2" --argjson killed "$3" --argjson ended "$(ended_ms)" '
		if ($status == 0) != (.error == "") then "EXIT CODE AND RECORD DIFFER"
		elif $boots == 0 and .rebooted then "KEPT, AND REPORTED AS A REBOOT"
		elif $boots == 0 then if $status == 0 then "moved" else "failed, guest kept" end
		elif .continued and $killed >= $ended then "moved before the kill had returned"
		elif $status == 0 or .continued then "REBOOTED, AND REPORTED AS KEPT"
		elif .rebooted then "failed, reboot reported"
		else "failed, reboot not recorded" end'
}

crashes() { # ROUNDS
	local round=1 role from to victim step delay_ms boots killed status outcome what
	echo "seed ${BLX_SEED:=$$}"
	RANDOM=$BLX_SEED
	while ((round <= $1)); do
		from=$(node_of) to=$((from % 3 + 1)) via=$((to % 3 + 1))
		role=source victim=$from what=QEMU status=0
		((round % 2)) || role=target victim=$to
		((round % 5)) || what=host
		crash_step $role
		boots=$(stamps "$image" boots)
		begin "live-$step" "$to"
		sleep "${delay_ms}e-3" # the random instant
		crash $what "$victim" 2>/dev/null || what=nothing
		killed=$((${EPOCHREALTIME/[.,]/} / 1000))
		[ $what != host ] || { host_kill "$victim" && host_boot "$victim" && host_ready "$victim"; }
		wait "$initiator" || status=$?
		guest_runs "$image" 180
		settle
		host_back "$victim"
		guest_runs "$image"
		outcome=$(judge $status $(($(stamps "$image" boots) - boots)) "$killed")
		[ $what != nothing ] && ((killed < $(ended_ms))) || outcome+=" (too late)"
		echo "round $round: $what of the $role, $delay_ms ms after $step: exit $status, $outcome"
		echo "$outcome" >>"$dir/outcomes"
		[[ $outcome == *"(too late)" ]] || round=$((round + 1))
	done
	sort "$dir/outcomes" | uniq -c
	! grep -q '^[A-Z]' "$dir/outcomes" || fail "a move has not told the truth"
}

case ${1:-} in
crash) crashes "${2:-50}" ;;
live) live "${2:-50}" ;;
kill)
	shift
	[ $# -gt 0 ] || set -- create start stop cold-{Preparing,Stopping,Starting} \
		live-{Preparing,Copying,\"copied\",Stopping,Starting}
	kills "$@"
	;;
*) fail "usage: vm_rounds.sh live [ROUNDS] | kill [STEP...] | crash [ROUNDS]" ;;
esac
"$rig/../stamps.py" "$image"
