#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Mock runners on three hosts: a VM with a check and a dependency, copies of a VM, and a new runner.
BLX_LIVE_DIR=/tmp # /var of the hosts is another
# shellcheck source=tests/live/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/live/vm_hosts.sh
. "$(dirname "$0")/vm_hosts.sh"

printf '%s\n' 'unit db.service' 'command /bin/sleep' >>"$dir/units.list"
vm_hosts_up
for i in 1 2 3; do microvm_kvm $i; done
b() { host_on 1 --timeout 90s "$@"; }

# mock NAME VERSION HOSTS OPTION...: unless it is named "fixed", it takes the addresses of its record.
mock() {
	local runner i
	runner=$dir/store/$2-microvm-firecracker-$1
	[ -d "$runner" ] || "$rig/../../helper/mock_runners.py" "$dir/store" "$1" firecracker --version "$2" \
		--facts --no-socket "${@:4}" >/dev/null
	[ "$1" = fixed ] || sed -i 's/"addresses": false/"addresses": true/' "$runner/share/blixard/facts.json"
	for i in $3; do host_in "$i" "$BLIXARD" vm import-runner "$runner" --name "$1" >/dev/null 2>&1; done
}
small=(--cpu 10 --memory 1 --stop-timeout 1s)
nic=(--mac 02:00:00:00:01:01)
shows() { { b "${@:3}" -o json || true; } | jq -r "$2" | grep -F -- "$1"; } # TEXT FILTER VERB...
booted() { basename "$(readlink "$dir/h$2/microvms/$1/booted")" | cut -d- -f1; } # NAME I
b pool set lan ip 10.80.0.10/24 10.80.0.20
b pool set macs mac 02:00:00:00:00:01 02:00:00:00:00:ff

echo "-- a VM waits for its dependency, and then for its check at the guest's address"
mock web v1 "1 2 3" "${nic[@]}"
expect 0 "" vm import web "${small[@]}" --interface address=10.80.0.5/24 --ports http=8080 --after db \
	--check http=/,every=200ms,ready_only=true
expect 0 "" vm start web --node n1
until_true 30 shows "waits for db" .detail vm show web
until_true 10 shows "Pending n1" '.web | .state + " " + .node' reservation ls
b svc define db -- /bin/sleep infinity
b svc start db
until_true 30 shows "Starting CheckFailed" '.state + " " + .reason' vm show web
host_in 1 ip address add 10.80.0.5/24 dev br0
host_in 1 systemd-run --quiet --unit guest "$(realpath "$(command -v python3)")" -S -m http.server \
	--directory "$dir/shared" --bind 10.80.0.5 8080
until_true 60 vm_is web Running
until_true 10 shows Bound .web.state reservation ls
expect_soon 0 "10.80.0.5" b svc endpoints web # three late answers take it out for a moment
b svc stop db
expect 0 "" vm import web "${small[@]}" --check every=0 --after ""

echo "-- copies have addresses and volumes of their own"
mock fixed v1 "1 2 3" "${nic[@]}"
expect 0 "" vm import fixed "${small[@]}" --copies 2
mock app v1 "1 2 3" "${nic[@]}" --volume var.img
microvm_image "$dir/h1/microvms/app/var.img" # on the other hosts, the runner creates it
expect 0 "" vm import app "${small[@]}" --copies 3 --interface address-pool=lan,mac-pool=macs
expect 0 "" b deploy set app --healthy-for 0 --shutdown-delay 0 --wait
[ "$(cat "$dir"/h?/microvms/app/blixard-addresses | grep '^address0\|^mac0' | sort -u | wc -l)" = 6 ] ||
	fail "two copies share an address"
expect 0 "v1-microvm" vm status app.2
until_true 30 shows "would give all copies the same MAC" .detail deploy status fixed
for i in 1 2 3; do is_gone_from fixed $i || fail "a copy with a fixed MAC runs on n$i"; done
expect 0 "" b deploy stop fixed --wait

echo "-- a host does not repeat its answer after a new definition"
expect 0 yes vm can-run web --node n1
expect 0 "" vm import web "${small[@]}" --config-hash other
expect 1 "not other" vm can-run web --node n1
expect 0 "" vm import web "${small[@]}"

echo "-- a new runner with a further volume leaves the guest alone"
mock web more 1 "${nic[@]}" --volume new.img
expect 5 "lacks the disk new.img" vm upgrade web --dry-run
expect 5 "stays as it is" vm upgrade web
expect 5 "stays as it is" vm upgrade web --no-restart
[[ $(vm_field web 'state + " " + .config_hash') == "Running v1-"* ]] || fail "web has changed"
mock web v1 1

echo "-- a new runner on some hosts, and on all"
mock web v2 2 "${nic[@]}"
diagnosed "web can fail over to 1 of 2 nodes: n2 has another runner" b
shows n3 '.[] | select(.name == "web") | .to' failover n1 --dry-run
mock web v2 "1 3"
mock app v2 "1 2 3" "${nic[@]}" --volume var.img
diagnosed "web cannot fail over" b
expect_soon 5 "its runner there is v2" b failover n1 --dry-run
expect 0 "web: restarts on v2" vm upgrade --dry-run
[ "$(booted web 1)" = v1 ] || fail "a dry run has restarted web"
expect 0 "app: restarts on v2" vm upgrade --parallel 2
[ "$(booted web 1) $(booted app 1) $(booted app 2) $(booted app 3)" = "v2 v2 v2 v2" ] || fail "an old guest runs"
[ "$(vm upgrade -o json)" = "{}" ] || fail "something is left to upgrade"

echo "-- apply waits for a VM, restarts it once its host has the runner, and stops it to prune it"
lone() { # VERSION OPTION...
	jq -n --arg hash "$1-microvm-firecracker-lone" '{vms: {lone: {wanted: "running", on: "n2", memory: "1MiB",
		stop_timeout: "1s", config_hash: $hash}}}' | b apply - "${@:2}"
}
mock lone v1 2
expect 0 "+ vm lone" lone v1 --wait
vm_is lone Running || fail "the wait has ended before the boot"
expect 5 "n2 does not have the runner v2" lone v2 --restart
mock lone v2 2
expect 1 "vm lone is not ready: it runs with an older" lone v2 --wait
expect 0 "asked to restart vm lone" lone v2 --restart --wait
[ "$(booted lone 2)" = v2 ] || fail "the old guest runs"
b dump -o json | jq '{vms: (.vms | del(.lone))}' >"$dir/rest.json"
expect 0 "stopped vm lone" b apply "$dir/rest.json" --prune --stop
is_gone_from lone 2 || fail "the pruned guest runs"

echo "-- a failover finds the host that has the runner"
mock web v1 2
host_kill 1
via=3
has_failed_over() { [ "$(vm_field web 'state + .host_node')" = Runningn3 ]; }
until_true 90 has_failed_over
expect 0 "" host_on 3 --timeout 90s deploy stop app
for i in 2 3; do until_true 30 is_gone_from app $i; done
echo OK
