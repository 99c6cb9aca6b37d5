# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# One host whose member is a cluster by itself. Pausing the member ends the lease.
here=$(dirname "${BASH_SOURCE[0]}")
BLX_LIVE_DIR=/tmp # /var of the host is another
# shellcheck source=tests/live/lib.sh
. "$here/../lib.sh"
# shellcheck source=tests/live/hosts.sh
. "$here/../hosts.sh"
# shellcheck source=tests/live/rig/faults.sh
. "$here/../rig/faults.sh"

lease_ms=${BLX_LEASE_MS:-3000}
stop_ms=${BLX_STOP_MS:-1000}
# What the leader waits beyond the deadline, without fence.margin.
slack_ms=$(((lease_ms + 2 * stop_ms) / 4))

host_up() {
	trap hosts_down EXIT
	[ "$(id -u)" = 0 ] || cannot "hosts in namespaces need root"
	net_up 1 || cannot "no network namespaces can be made"
	chmod 755 "$dir"
	mkdir -p "$dir/h1/state"
	"$BLIXARD" cluster init --bundle "$dir" n1=10.79.0.1:7000 &>/dev/null
	"$BLIXARD" cluster init --data-dir "$dir/h1/state/data" --from "$dir/n1.bundle" >/dev/null
	host_unit 1 --election-timeout-ms 300
	host_boot 1 || cannot "the host does not boot"
	host_ready 1
	host_on 1 config set host.lease "${lease_ms}ms" >/dev/null
	# The member is the leader too, and must not take itself for failed after a pause.
	host_on 1 config set health.failed_after 10m >/dev/null
	groups=$(cat "$dir/h1/cgroup")
	member_pid=$(unit_pids blixard)
}

lease_is_set() { [ $(($(lease_end_ns) - $(mono_ns))) -le $((lease_ms * 1000000)) ]; }
lease_end_ns() { sed -n '1s/^until //p' "$dir/h1/run/blixard/hold"; }
mono_ns() { awk '/^now at/ { print $3; exit }' /proc/timer_list; }

unit_write() { # NAME LINE...
	mkdir -p "$dir/h1/units"
	printf '%s\n' '[Service]' "${@:2}" >"$dir/h1/units/$1.service"
}
service_start() { # NAME ARGUMENT...
	host_on 1 svc define "$1" --stop-timeout "${stop_ms}ms" "${@:2}" >/dev/null
	host_on 1 svc start "$1" &>/dev/null
}
all_run() { host_on 1 svc ls -o json | jq -e 'all(.state == "Running")'; }

# These need nothing of the host. Pids are those outside.
unit_pids() { # PATTERN
	{ find "$groups" -path "*/$1.service/*" -name cgroup.procs -exec cat {} + 2>/dev/null || true; } | sort
}
unit_runs() { [ -n "$(unit_pids "$1")" ]; }
guard_pid() { # blixard|blixard-killer
	ps -o pid=,comm= -p "$(paste -sd, "$groups/system.slice/blixard-guard.service/cgroup.procs")" |
		awk -v name="$1" '$2 == name { print $1; found = 1 } END { exit !found }'
}

is_paused() { [[ $(ps -o stat= -p "$1") == T* ]]; }
# Sets deadline_ns.
member_pause() {
	kill -STOP "$member_pid"
	until_true 10 is_paused "$member_pid"
	deadline_ns=$(($(lease_end_ns) + 2 * stop_ms * 1000000))
}
member_resume() { kill -CONT "$member_pid"; }

deaths_watch() { # PID...
	watched=$#
	exec {deaths}< <(exec "$here/deaths.py" "$@")
	pids+=($!)
	read -r -u "$deaths" _ || fail "cannot watch $*"
}
# The watched processes die by deadline_ns. Sets first_ms and last_ms, counted from it.
die_in_time() {
	local first last
	read -r -t $(((lease_ms + 2 * stop_ms) / 1000 + 20)) -u "$deaths" first last ||
		fail "processes outlive the fence"
	exec {deaths}<&-
	first_ms=$(((first - deadline_ns) / 1000000)) last_ms=$(((last - deadline_ns) / 1000000))
	echo "$watched processes died from $first_ms to $last_ms ms after the deadline"
	[ "$last_ms" -le "$slack_ms" ] || fail "the leader waits only $slack_ms ms beyond the deadline"
}

# apps_start COUNT: units that ignore SIGTERM, and that systemd stops one after the other, in
# chains of eight.
apps_start() {
	local n
	apps=$1
	for ((n = 1; n <= apps; n++)); do service_start "app$n"; done
	apps_await
	until_true 20 lease_is_set
}
apps_write() { # COUNT
	local n
	fault_units 1 "$1" deaf
	for ((n = 2; n <= $1; n++)); do
		((n % 8 == 1)) ||
			printf '[Unit]\nAfter=app%d.service\n' $((n - 1)) >>"$dir/h1/units/app$n.service"
	done
}
apps_run() { [ "$(app_copies 1 | wc -l)" = "$apps" ] && guard_pid blixard-killer && all_run; }
# Sets app_pids.
apps_await() {
	soon $((60 + apps)) apps_run || fail "the units do not run: $(host_on 1 svc ls | grep -v Running | head)"
	# shellcheck disable=SC2034 # for the scripts that read this one
	mapfile -t app_pids < <(unit_pids 'app*')
}
