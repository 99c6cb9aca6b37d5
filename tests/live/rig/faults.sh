# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154 # dir and pids are of lib.sh
# What makes a host of hosts.sh slow or deaf, as real hosts can be. To be read after hosts.sh.
# I is the number of a host that has booted. A fault affects that host only, and ends with it.
#
# fault_slow_reloads I SECONDS      each reload takes that much longer (0: none), and is counted anew
# reloads I                         prints how many have begun since
# fault_queue_reloads I SECONDS [N] N other programs (4) ask for one reload after the other
# fault_pause_init I                SIGSTOP for process 1; fault_resume_init I
# fault_pause_dbus I                SIGSTOP for the bus; fault_resume_dbus I
# fault_stop_dbus I                 the bus and its socket are stopped; fault_start_dbus I
# fault_cpu I SECONDS [N]           the host has a quarter of a core, and N busy processes (16)
# fault_memory I SECONDS [MIB]      the host has MIB more (64), and a process takes all, repeatedly
# faults_end I                      ends the faults that have SECONDS, which run in the background
#
# fault_units I COUNT [STYLE [SECONDS]]
#     writes app1.service to appCOUNT.service, also before the boot. They run as nobody. STYLE:
#     plain     they stop at once
#     slow      ExecStop= takes SECONDS (2)
#     pairs     as slow, and every second one is ordered after the one before
#     chain     as slow, and each is ordered after the one before
#     deaf      they ignore SIGTERM
# fault_load_units I COUNT          systemd keeps them loaded, so that a drop-in needs a reload
# app_copies I                      prints the numbers of those that run, in the order of their names
# host_pids I                       prints the processes of the host, by their pids outside

# Neither of these two needs anything of the host.
host_pids() {
	local group
	group=$(cat "$dir/h$1/cgroup" 2>/dev/null) || return 0
	find "$group" -name cgroup.procs -exec cat {} + 2>/dev/null || true
}
# Tests poll this, so it starts no process. Hosts, cgroups and processes end at any time.
app_copies() {
	local group file members pid words
	read -r group <"$dir/h$1/cgroup" || return 0
	for file in "$group"/system.slice/app*.service/cgroup.procs; do
		mapfile -t members <"$file" || continue
		for pid in "${members[@]}"; do
			mapfile -d '' words <"/proc/$pid/cmdline" || continue
			[[ ${words[*]} != /bin/sleep\ 9???? ]] || echo $((words[1] - 90000))
		done
	done
} 2>/dev/null

fault_units() {
	local style=${3:-plain} n start more
	mkdir -p "$dir/h$1/units"
	for ((n = 1; n <= $2; n++)); do
		start="/bin/sleep $((90000 + n))" more="ExecStop=/bin/sleep ${4:-2}"
		case $style in
		plain) more= ;;
		slow) ;;
		pairs) ((n % 2)) || more+=$'\n[Unit]\n'"After=app$((n - 1)).service" ;;
		chain) ((n == 1)) || more+=$'\n[Unit]\n'"After=app$((n - 1)).service" ;;
		deaf) start="/usr/bin/env --ignore-signal=TERM $start" more= ;;
		*) fail "fault_units: unknown style \"$style\"; use plain, slow, pairs, chain or deaf" ;;
		esac
		printf '[Service]\nUser=nobody\nExecStart=%s\n%s\n' "$start" "$more" \
			>"$dir/h$1/units/app$n.service"
	done
}

fault_load_units() {
	{ echo '[Unit]' && seq -f 'After=app%g.service' "$2"; } >"$dir/h$1/units/apps.target"
	host_in "$1" systemctl start apps.target
}

# A small host runs the generators of "empty", and an installed system those of /run. A small host
# also runs them as generators of the environment, without arguments: that is the same reload.
fault_slow_reloads() {
	local host=$dir/h$1 to
	for to in "$host/empty" "$host/run/systemd/system-generators"; do
		mkdir -p "$to"
		printf '#!/bin/sh\n[ $# -gt 0 ] || exit 0\necho >>/run/reloads\nexec sleep %s\n' "$2" \
			>"$host/generator"
		chmod 755 "$host/generator"
		mv "$host/generator" "$to/slow"
	done
	: >"$host/run/reloads"
}
reloads() { wc -l <"$dir/h$1/run/reloads"; }

# fault_repeat I SECONDS N COMMAND: N processes of the host repeat a line of shell. It returns when
# the time is over, /run/faults is gone, or the host is.
fault_repeat() {
	host_in "$1" timeout -s KILL "$2" sh -c "for _ in \$(seq $3); do
			while [ -e /run/faults ]; do $4; done &
		done; wait" </dev/null &>/dev/null || true
}
faults_end() { rm -f "$dir/h$1/run/faults"; }

fault_queue_reloads() {
	local ask='systemctl daemon-reload || sleep 0.1' # after a refusal
	touch "$dir/h$1/run/faults"
	fault_repeat "$1" "$2" "${3:-4}" "$ask" </dev/null &>/dev/null &
	pids+=($!)
}

fault_pause_init() { kill -STOP "$(cat "$dir/h$1/init")"; }
fault_resume_init() { kill -CONT "$(cat "$dir/h$1/init")"; }

fault_signal_dbus() { # I SIGNAL
	xargs kill "-$2" <"$(cat "$dir/h$1/cgroup")/system.slice/dbus.service/cgroup.procs"
}
fault_pause_dbus() { fault_signal_dbus "$1" STOP; }
fault_resume_dbus() { fault_signal_dbus "$1" CONT; }
fault_stop_dbus() { host_in "$1" systemctl stop dbus.socket dbus.service; }
fault_start_dbus() { host_in "$1" systemctl start dbus.socket dbus.service; }

# fault_group I CONTROLLER: prints a cgroup with that controller and all processes of the host.
# With version 1 it is a new one below our own, which systemd.sh removes with the host.
fault_group() {
	local host own group pid
	host=$(cat "$dir/h$1/cgroup")
	if grep -qw "$2" "$host/cgroup.controllers"; then
		echo "$host"
		return
	fi
	own=$(sed -nE "s/^[0-9]+:([^:]*,)?$2(,[^:]*)?://p" /proc/self/cgroup)
	[ -n "$own" ] || fail "cannot limit host $1: no cgroup has the controller $2"
	group=/sys/fs/cgroup/$2${own%/}/${host##*/}
	[ ! -d "$group" ] || { echo "$group" && return; }
	mkdir "$group"
	echo "$group" >>"$dir/h$1/cgroups-v1"
	# Without a budget, a group refuses processes that have a real-time priority.
	[ ! -e "$group/cpu.rt_runtime_us" ] || echo 50000 >"$group/cpu.rt_runtime_us"
	for pid in $(cat "$dir/h$1/init") $(host_pids "$1"); do
		echo "$pid" 2>/dev/null >"$group/cgroup.procs" || [ ! -d "/proc/$pid" ] ||
			echo "fault_group: process $pid stays outside $group" >&2
	done
	echo "$group"
}

# fault_press I SECONDS N COMMAND FILE LIMIT NO_LIMIT: fault_repeat, while a cgroup's FILE has LIMIT.
fault_press() {
	local group=${5%/*}
	# With version 2, only leaves have processes.
	[ ! -e "$group/cgroup.controllers" ] || group+=/pressure
	mkdir -p "$group"
	echo "$6" >"$5"
	touch "$dir/h$1/run/faults"
	{
		(echo "$BASHPID" >"$group/cgroup.procs" && fault_repeat "${@:1:4}") || true
		echo "$7" >"$5"
	} </dev/null &>/dev/null &
	pids+=($!)
}

fault_cpu() {
	local group
	group=$(fault_group "$1" cpu)
	if [ -e "$group/cpu.max" ]; then
		fault_press "$1" "$2" "${3:-16}" : "$group/cpu.max" 25000 max
	else
		fault_press "$1" "$2" "${3:-16}" : "$group/cpu.cfs_quota_us" 25000 -1
	fi
}

# tail(1) keeps the endless line, until the kernel has reclaimed what it can and kills it.
fault_memory() {
	local group more=$((${3:-64} << 20))
	local hog='choom -n 1000 -- tail /dev/zero; sleep 0.2' # between two rounds
	group=$(fault_group "$1" memory)
	if [ -e "$group/memory.max" ]; then
		fault_press "$1" "$2" 1 "$hog" "$group/memory.max" \
			$(($(cat "$group/memory.current") + more)) max
	else
		fault_press "$1" "$2" 1 "$hog" "$group/memory.limit_in_bytes" \
			$(($(cat "$group/memory.usage_in_bytes") + more)) -1
	fi
}
