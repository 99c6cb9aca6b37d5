#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# A host that shuts down hands its services over within 3 s plus their time to stop, also if it
# leads. Its copies leave the endpoints before they stop. A stop of the member hands nothing over,
# and no shutdown hangs.
#
#   shutdown.sh [installed]     installed: by the installed units, with blixard-agentd
export BLX_LIVE_DIR=/tmp # /var of the hosts is another
live=$(dirname "$0")/..
# shellcheck source=tests/live/lib.sh
. "$live/lib.sh"
# shellcheck source=tests/live/hosts.sh
. "$live/hosts.sh"
: "${BEAT:?the path of the beat program}"

uid=65534
moving=(unit command shared user slow)
declare -A stop_ms=([slow]=4000)
chmod 755 "$dir"
for name in "${moving[@]}" pinned; do install -m 666 /dev/null "$dir/beats.$name"; done
deployments=(of-unit of-command)
for name in "${deployments[@]}"; do install -m 666 /dev/null "$dir/copies.$name"; done

if [ "${1:-}" = installed ]; then
	# shellcheck source=tests/live/installed.sh
	. "$live/installed.sh"
	printf 'unit %s.service\n' "${moving[@]}" pinned of-unit 'of-command.*' >"$dir/units.list"
	printf 'command %s\nuser %s\n' "$BEAT" $uid >>"$dir/units.list"
	host_unit() { installed_unit "$1"; }
	host_boot() { installed_boot "$1"; }
fi

beat_unit() { printf '[Service]\nType=notify\nExecStart=%s %s\n' "$BEAT" "$dir/beats.$*"; }
monotonic_ms() { python3 -c 'import time; print(time.monotonic_ns() // 1000000)'; }
shut_down() { "$rig/systemd.sh" stop "$dir/h$1"; }
boot() {
	host_boot "$1"
	user_manager "$1" $uid
}
runs() { host_on "$1" svc status "$2" --consistent; } # I SERVICE
runs_beside() { [ "$(field "$1" "$2" node)" != "n$3" ] && runs "$1" "$2"; }
starts() { cat "$dir"/beats.* | grep -c ' start$'; }
has_version() { [ "$(host_on 1 kv get /:config/version)" -ge 4 ]; }

for i in 1 2 3; do
	mkdir -p "$dir/h$i/units" "$dir/h$i/user-units"
	for name in unit shared pinned; do beat_unit $name >"$dir/h$i/units/$name.service"; done
	beat_unit slow slow-stop "${stop_ms[slow]}" >"$dir/h$i/units/slow.service"
	beat_unit of-unit | sed s,/beats,/copies, >"$dir/h$i/units/of-unit.service"
	beat_unit user >"$dir/h$i/user-units/user.service"
done
# shellcheck disable=SC2119 # the default settings
hosts_up
for i in 1 2 3; do user_manager $i $uid; done
until_true 20 has_version

leaving=$(number "$(host_on 1 cluster status -o json | jq -r .leader)")
other=$((leaving % 3 + 1))
host_on $other svc define unit
host_on $other svc define command -- "$BEAT" "$dir/beats.command"
host_on $other svc define shared --shared
host_on $other svc define user --manager user:$uid
host_on $other svc define slow --stop-timeout 20s
host_on $other svc define pinned --on "n$leaving"
for name in "${moving[@]}" pinned; do
	expect 0 "Running" host_on $other --timeout 60s svc start "$name" --node "n$leaving" --wait
done

each=(--copies each-node --healthy-for 0s --shutdown-delay 3s --wait)
expect 0 "" host_on $other --timeout 60s deploy define of-unit "${each[@]}"
expect 0 "" host_on $other --timeout 60s deploy define of-command "${each[@]}" -- "$BEAT" "$dir/copies.of-command"

echo "-- a restart or a stop of the member disturbs nothing"
host_in "$leaving" systemctl restart blixard.service
host_in "$leaving" systemctl stop blixard.service
host_in "$leaving" systemctl start blixard.service
host_ready "$leaving"
expect 0 "" host_on $other --timeout 20s cluster transfer "n$leaving"
for name in "${moving[@]}" pinned; do expect 0 "n$leaving" runs $other "$name"; done
[ "$(starts)" = 6 ] || fail "a service was started again"

echo "-- the host of the leader shuts down"
is_withdrawn() {
	host_on $other svc endpoints "$1" -o json | jq -e "[.endpoints[].node] | . - [\"n$leaving\"] == . and length == 2"
}
from=$(monotonic_ms)
shut_down "$leaving" &
going=$!
for name in "${deployments[@]}"; do until_true 30 is_withdrawn "$name"; done
withdrawn=$(monotonic_ms)
wait $going
echo "the host is off after $(($(monotonic_ms) - from)) ms"
for name in "${deployments[@]}"; do
	stopped=$(last_beat "$dir/copies.$name" "$leaving")
	echo "the copy $name is withdrawn after $((withdrawn - from)) ms, and stops after $((stopped - from)) ms"
	((stopped > withdrawn && stopped - from >= 3500)) || fail "the copy $name has stopped too early"
	host_on $other deploy stop "$name" >/dev/null
done
late=()
for name in "${moving[@]}"; do
	until_true 90 runs_beside $other "$name" "$leaving"
	took=$(($(grep ' start$' "$dir/beats.$name" | tail -n 1 | cut -d' ' -f1) - from))
	echo "$name runs elsewhere after $took ms"
	[ "$took" -le $((3000 + ${stop_ms[$name]:-0})) ] || late+=("$name")
done
[ ${#late[@]} = 0 ] || fail "handed over too late: ${late[*]}"
expect 1 "n$leaving is shutting down" runs $other pinned

echo "-- after its boot it takes services again"
boot "$leaving"
until_true 30 runs $other pinned

echo "-- a power failure is no failure of the unit"
host_kill "$leaving"
before=$(starts)
boot "$leaving"
has_started() { [ "$(starts)" -gt "$before" ] && runs $other pinned; }
until_true 60 has_started

echo "-- the whole site shuts down; the last host has no quorum"
from=$(monotonic_ms)
shut_down 1 &
first=$!
shut_down 2
wait $first
shut_down 3
took=$(($(monotonic_ms) - from))
echo "all hosts are off after $took ms"
[ "$took" -le 25000 ] || fail "the shutdown hangs"
for i in 1 2 3; do boot $i; done
for name in "${moving[@]}" pinned; do until_true 90 runs 1 "$name"; done
for i in 1 2 3; do
	[ -s "$dir/h$i/state/data/boot-ended" ] || fail "host $i has not ended its boot"
	! grep "it has crashed, or\|cannot read /proc" "$dir/h$i.log" || fail "host $i has waited for a fence"
done

for name in "${moving[@]}" pinned; do
	[ "$(field 1 "$name" failures)" = 0 ] || fail "$name has failed: $(runs 1 "$name")"
	[ "$name" = shared ] || "$live/beats.py" "$dir/beats.$name" || fail "there were two of $name"
done
echo "none failed, and none ran twice"
