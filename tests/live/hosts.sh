# SPDX-License-Identifier: Apache-2.0
# Three hosts, each a systemd of its own in a network namespace of its own, each with a member as a
# unit. To be read after lib.sh.
rig=$(dirname "${BASH_SOURCE[0]}")/rig
net=blxt$$x # or the name of one test could begin with that of another
. "$rig/net.sh"

cannot() {
	if [ -n "${CI:-}" ]; then
		fail "$* (in CI that is a failure)"
	fi
	echo "SKIPPED: $*"
	exit 77
}

hosts_down() {
	local i
	for i in 1 2 3; do
		"$rig/systemd.sh" kill "$dir/h$i" || true
	done
	net_down
	cleanup
}

# The socket of "blixard-helper data", at boot as a package has it. The helper is that of the build.
host_data_socket() { # I
	local units=$dir/h$1/units from=$rig/../../../data
	local helper=${BLIXARD_HELPER:-${BLIXARD%/cli/*}/daemons/helper/blixard-helper}
	mkdir -p "$units/sockets.target.wants"
	sed /^SocketUser=/d "$from/blixard-data.socket" >"$units/blixard-data.socket"
	sed "s|^ExecStart=/usr/sbin/blixard-helper|ExecStart=$helper|" "$from/blixard-data@.service" \
		>"$units/blixard-data@.service"
	ln -sf ../blixard-data.socket "$units/sockets.target.wants/"
}

# The same for "blixard-helper programs". /var is an overlay, so a host boots with an empty store.
host_programs_socket() { # I
	local units=$dir/h$1/units from=$rig/../../../data
	local helper=${BLIXARD_HELPER:-${BLIXARD%/cli/*}/daemons/helper/blixard-helper}
	sed /^SocketUser=/d "$from/blixard-programs.socket" >"$units/blixard-programs.socket"
	sed "s|^ExecStart=/usr/sbin/blixard-helper|ExecStart=$helper|; /^ProtectHome=/d" \
		"$from/blixard-programs@.service" >"$units/blixard-programs@.service"
	ln -sf ../blixard-programs.socket "$units/sockets.target.wants/"
}

# Starts the journal and the socket of "blixard-helper logs" on a host that is up. The helper has its
# real units, but may be below /tmp or /home.
host_logs_socket() { # I
	local units=$dir/h$1/units from=$rig/../../../data
	local helper=${BLIXARD_HELPER:-${BLIXARD%/cli/*}/daemons/helper/blixard-helper}
	cp "$from/blixard-logs.socket" "$units/"
	host_in "$1" id blixard &>/dev/null || sed -i /^SocketUser=/d "$units/blixard-logs.socket"
	sed "s|^ExecStart=.*|BindReadOnlyPaths=$helper:/run/helper\nExecStart=/usr/bin/env /run/helper logs|" \
		"$from/blixard-logs@.service" >"$units/blixard-logs@.service"
	host_in "$1" systemctl start blixard-logs.socket systemd-journald.service
	host_in "$1" systemd-tmpfiles --create --prefix=/run/log # as at boot: the group of the journal
}

host_unit() { # I ARGUMENT...: the member of the host, as a unit that is there at boot
	local i=$1
	shift
	mkdir -p "$dir/h$i/units/multi-user.target.wants"
	host_data_socket "$i"
	host_programs_socket "$i"
	cat >"$dir/h$i/units/blixard.service" <<-UNIT
		[Unit]
		After=dbus.service dbus.socket
		[Service]
		Type=notify
		ExecStart=$BLIXARD node run --data-dir $dir/h$i/state/data --socket $dir/h$i/sock --services --log-level info $*
		Restart=always
		RestartSec=200ms
		StandardError=append:$dir/h$i.log
		KillMode=process
		Slice=infra-members.slice
	UNIT
	ln -sf ../blixard.service "$dir/h$i/units/multi-user.target.wants/"
}

# hosts_preset NAME=VALUE...: stores settings before the first boot, by members without services.
# A host that has had the default lease needs 10 s to get a shorter one.
hosts_preset() {
	local i setting members=()
	for i in 1 2 3; do
		ip netns exec "$net$i" "$BLIXARD" node run --data-dir "$dir/h$i/state/data" \
			--socket "$dir/preset$i.sock" --election-timeout-ms 300 2>>"$dir/preset.log" &
		members+=($!)
	done
	pids+=("${members[@]}")
	for setting in "$@"; do
		until_true 30 "$BLIXARD" --socket "$dir/preset1.sock" config set "${setting%=*}" "${setting#*=}"
	done
	kill -9 "${members[@]}"
	wait "${members[@]}" 2>/dev/null || true
	rm "$dir/preset.log"
}

# hosts_up ARGUMENT...: what the members are run with.
first_times=()
hosts_up() {
	local i members=() status=0
	trap hosts_down EXIT
	[ "$(id -u)" = 0 ] || cannot "hosts in namespaces need root"
	net_up 3 || cannot "no network namespaces can be made"
	for i in 1 2 3; do members+=("n$i=10.79.0.$i:7000"); done
	"$BLIXARD" cluster init --bundle "$dir" "${members[@]}" >/dev/null 2>&1
	for i in 1 2 3; do
		mkdir -p "$dir/h$i/state"
		"$BLIXARD" cluster init --data-dir "$dir/h$i/state/data" --from "$dir/n$i.bundle" >/dev/null
	done
	[ ${#first_times[@]} = 0 ] || hosts_preset "${first_times[@]}"
	for i in 1 2 3; do
		host_unit "$i" "$@"
		host_boot "$i" || status=$?
		[ $status = 0 ] || cannot "host $i does not boot"
	done
	for i in 1 2 3; do host_ready "$i"; done
}

host_boot() { "$rig/systemd.sh" start "$dir/h$1" "$net$1"; }
host_kill() { "$rig/systemd.sh" kill "$dir/h$1"; }
host_in() {
	local i=$1
	shift
	"$rig/systemd.sh" in "$dir/h$i" "$@"
}
host_on() { # I COMMAND...: the member of host I is asked
	local i=$1
	shift
	"$BLIXARD" --socket "$dir/h$i/sock" "$@"
}
# A member writes the record of its node after it has caught up.
host_is_ready() {
	local name
	name=$(host_on "$1" --timeout 1s cluster status -o json | jq -er 'select(.caught_up) | .name') &&
		host_on "$1" --timeout 1s node show "$name"
}
host_ready() { until_true 30 host_is_ready "$1"; }

# host_back I: until a host that was cut off, paused or down can be given services. It is Active as
# soon as the leader hears it, but TCP may hold back the other direction for seconds.
host_is_back() {
	[[ $(host_on "$1" metrics) =~ blixard_host_lease_left_seconds\ [0.]*[1-9] ]] &&
		host_on "$1" node show "n$1" --consistent -o json |
		jq -e '.health == "Healthy" and .status != "Failed"'
}
host_back() { until_true 60 host_is_back "$1"; }

# user_manager I UID: a service manager of that user, as one who is logged in has it.
user_manager() {
	local i=$1 uid=$2
	cat >"$dir/h$i/units/user@$uid.service" <<-UNIT
		[Service]
		Type=notify
		User=$uid
		Slice=user-$uid.slice
		RuntimeDirectory=user/$uid
		RuntimeDirectoryMode=0700
		Delegate=yes
		KillMode=mixed
		Environment=XDG_RUNTIME_DIR=/run/user/$uid HOME=/run/user/$uid
		Environment=SYSTEMD_UNIT_PATH=/run/user/$uid/systemd/transient:$dir/h$i/user-units:/run/user/$uid/systemd/user:/usr/lib/systemd/user
		ExecStart=/lib/systemd/systemd --user
	UNIT
	mkdir -p "$dir/h$i/user-units"
	host_in "$i" systemctl daemon-reload
	host_in "$i" systemctl start "user@$uid.service"
}
user_ctl() { # I UID ARGUMENT...: systemctl of that user's manager
	local i=$1 uid=$2
	shift 2
	host_in "$i" setpriv --reuid "$uid" --regid "$uid" --clear-groups \
		env "XDG_RUNTIME_DIR=/run/user/$uid" systemctl --user "$@"
}

# Failover in some 3 s. The lease expires if its host or the leader stands still for 750 ms, so these
# times are only for steps that measure them, or that hold when services are stopped at any moment.
fast_times=(host.lease=1s health.degraded_after=1s health.failed_after=2s fence.margin=200ms)
# Failover in some 10 s. The lease outlasts a pause of 3 s.
quick_times=(host.lease=4s health.degraded_after=2s health.failed_after=5s fence.margin=200ms)

# As hosts_up, with these times from the beginning.
hosts_up_fast() {
	first_times=("${fast_times[@]}")
	hosts_up_with 1000 "$@"
}
hosts_up_quick() {
	first_times=("${quick_times[@]}")
	hosts_up_with 4000 "$@"
}
hosts_up_with() { # LEASE_MS ARGUMENT...
	local i
	hosts_up "${@:2}"
	hosts_lease "$1"
	# A host that boots later than failed_after is Failed until its first renewal.
	for i in 1 2 3; do host_back "$i"; done
}

# These change the times of hosts that are up.
hosts_fast() {
	hosts_set_fast
	hosts_are_fast
}
hosts_set_fast() { hosts_set "${fast_times[@]}"; }
hosts_are_fast() { hosts_lease 1000; }
hosts_quick() {
	hosts_set "${quick_times[@]}"
	hosts_lease 4000
}
hosts_set() { # NAME=VALUE...
	local setting
	for setting in "$@"; do until_true 20 host_on 1 config set "${setting%=*}" "${setting#*=}"; done
}
# A host reports a shorter lease when its longer ones have expired.
host_has_lease() { host_on 1 node show "n$1" -o json | jq -e ".lease == $2"; }
hosts_lease() { # MILLISECONDS
	local i
	for i in 1 2 3; do until_true 30 host_has_lease "$i" "$1"; done
}

host_unit_is() { # I UNIT: its ActiveState
	local label=${2//_/_5f} reply
	label=${label//./_2e} label=${label//-/_2d} label=${label//@/_40}
	reply=$(busctl --address="unix:path=$dir/h$1/run/dbus/system_bus_socket" get-property \
		org.freedesktop.systemd1 "/org/freedesktop/systemd1/unit/$label" \
		org.freedesktop.systemd1.Unit ActiveState 2>/dev/null) || return
	reply=${reply#*\"}
	echo "${reply%\"}"
}

field() { # I SERVICE FIELD
	host_on "$1" svc show "$2" --consistent -o json | jq -r ".$3"
}
svc_runs() { # I SERVICE NODES: it is Running on a node whose name matches that regular expression
	[[ $(field "$1" "$2" 'state + " " + .node') =~ ^Running\ ($3)$ ]]
}
last_beat() { # FILE I: the time of the last line that beat.c has written on that host, in ms
	awk -v host="h$2" '$2 == host { ms = $1 } END { print ms }' "$1"
}
now_ms() { echo $((${EPOCHREALTIME/[.,]/} / 1000)); }
number() { echo "${1#n}"; } # of a node
