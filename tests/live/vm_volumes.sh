#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Mock runners of hypervisors are imported, started, drained and failed over. Their guests count
# their boots in each volume, so the ledger shows whether one ever saw an empty or outdated volume.
# QEMU and Alioth each get a shared and a local VM. The argument "all" adds five more hypervisors.
BLX_LIVE_DIR=/tmp # /var of the hosts is another
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/vm_hosts.sh"

hypervisors=(qemu alioth)
[ "${1:-}" != all ] || hypervisors+=(cloud-hypervisor firecracker crosvm kvmtool stratovirt)
ledgers=$dir/ledgers
chmod 777 "$dir/shared"
mkdir -m 777 "$ledgers"
# shellcheck disable=SC2119 # the members need no options
hosts_up_quick
for i in 1 2 3; do microvm_kvm $i; done
host_on 1 config set drain.parallel 8

# mock NAME HYPERVISOR OPTION...: like microvm.nix, it gives each host an empty directory for a share.
mock() {
	local runner i
	runner=$("$rig/../../helper/mock_runners.py" "$dir/store" "$@" --no-socket --ledger "$ledgers/$1")
	for i in 1 2 3; do
		host_in $i sh -ec "'$BLIXARD' vm import-runner '$runner' --name $1 >/dev/null 2>&1
			install -d -o microvm /var/lib/microvms/$1/data"
	done
}
import() { vm import "$@" --cpu 10m --memory 1 --stop-timeout 1s; }
has_storage() { [[ $(vm_field "$1" 'storage | "\(.node) \(.run)"') == "${2:-n1} "[1-9]* ]]; }
is_recorded() { has_storage "$@" && vm_is "$1" Running; }
has_booted() { [ "$(awk '{ n[$1]++ } END { for (p in n) print n[p] }' "$ledgers/$1" | sort -u)" = "$2" ]; }
boots() { until_true 30 has_booted "$@"; } # NAME COUNT, in each of its volumes
runs_on() { [[ $(vm_field "$1" 'state + " " + .host_node') =~ ^Running\ ($2)$ ]]; }

echo "-- the first start creates the volumes; a local one ties its VM"
roaming=() tied=()
for h in "${hypervisors[@]}"; do
	far=() near=() declared=(--disk "$dir/shared/$h.img,shared")
	if [ "$h" != firecracker ]; then
		mkdir -m 777 "$dir/shared/$h"
		far=(--share "$dir/shared/$h") near=(--share data) declared+=(--disk "$dir/shared/$h,shared")
	fi
	mock "s-$h" "$h" --volume "$dir/shared/$h.img" "${far[@]}"
	expect 0 "the next start creates it" import "s-$h" "${declared[@]}"
	vm start "s-$h" --node n1
	roaming+=("s-$h")
	mock "l-$h" "$h" --volume var.img "${near[@]}"
	expect 0 "runs only on n1: its disk var.img is local" import "l-$h"
	vm start "l-$h"
	tied+=("l-$h")
done

echo "-- so does state that is not declared, or not understood"
mock vfkit vfkit --volume var.img
expect 0 "its hypervisor vfkit is not known" import vfkit
vm start vfkit
mock defined qemu --share data --facts
expect 0 "" vm define defined --stop-timeout 1s
vm start defined --node n1
mock twin cloud-hypervisor --volume var.img
expect 0 "" import twin --disk var.img,shared
vm start twin --node n1
mock old crosvm --volume var.img
expect 0 "" import old --disk var.img,scratch
vm start old --node n1
tied+=(vfkit defined old)
for name in "${roaming[@]}" "${tied[@]}"; do
	boots "$name" 1
	until_true 20 is_recorded "$name"
done
# Release 3565d22b has left such a record.
host_on 1 kv put /:vms/old "$(vm_field old '| del(.scratch, .storage) | tojson')"
until_true 20 is_recorded old
expect 0 "its disk var.img is not declared" vm status old
expect 0 "its share data is not declared" vm status defined
expect 5 "cannot leave n1" vm migrate defined --to n2
expect 1 "--disk .,scratch" vm can-run vfkit --node n2

echo "-- a guest with a shared disk that was down during a restart of its member boots again"
mock idle alioth --volume "$dir/shared/idle.img"
expect 0 "" import idle --disk "$dir/shared/idle.img,shared"
vm start idle --node n2 --wait
boots idle 1
host_on 1 svc maintenance idle on
is_held_back() { [[ $(host_on 2 svc show idle -o json | jq -r '"\(.maintenance) \(.seen)"') == "true "$1 ]]; }
until_true 20 is_held_back Running
host_in 2 systemctl stop microvm@idle.service
until_true 20 is_held_back '@(Stopped|Failed)'
host_in 2 systemctl restart blixard.service
host_back 2
host_on 1 svc maintenance idle off
boots idle 2
vm stop idle --wait
vm rm idle

echo "-- a drive has one writer, and a share may have several"
mock rival alioth --volume "$dir/shared/qemu.img"
expect 0 "" import rival --disk "$dir/shared/qemu.img,shared"
expect 1 "the VM s-qemu has the same disk" vm can-run rival --node n2
expect 1 "the VM s-qemu has the same disk" vm start rival --node n2 --wait
[ ! -s "$ledgers/rival" ] || fail "a second guest has booted from the image"
ln -s qemu.img "$dir/shared/soft.img"
ln "$dir/shared/qemu.img" "$dir/shared/hard.img"
for link in soft hard; do
	mock "$link" alioth --volume "$dir/shared/$link.img"
	expect 0 "" import "$link" --disk "$dir/shared/$link.img,shared"
	expect 1 "the VM s-qemu has the same disk" vm can-run "$link" --node n2
	expect 1 "the VM s-qemu has the same disk" vm start "$link" --node n2 --wait
	[ ! -s "$ledgers/$link" ] || fail "a second guest has booted through a $link link"
	vm rm "$link"
	rm "$dir/shared/$link.img"
done
mock reader alioth --share "$dir/shared/qemu"
expect 0 "" import reader --disk "$dir/shared/qemu,shared"
expect 0 "" vm can-run reader --node n2
vm rm rival
vm rm reader

echo "-- a volume is recorded before the start has ended, so no other host creates it again"
mute=$("$rig/../../helper/mock_runners.py" "$dir/store" mute qemu --volume var.img) # QMP does not answer
for i in 1 2; do host_in $i "$BLIXARD" vm import-runner "$mute" --name mute >/dev/null; done
expect 0 "" import mute --disk var.img,shared
vm start mute --node n1
until_true 30 has_storage mute
expect 0 "" vm stop mute --wait
expect 1 "var.img does not exist there" vm start mute --node n2 --wait

echo "-- an import corrects a wrong path, and says that a renamed volume would be empty"
expect 0 "no writable disk ./var.img" import mute --disk ./var.img,shared
expect 1 "its runner has no disk ./var.img" vm start mute --node n1 --wait
expect 0 "" import mute --disk var.img,shared
mock mute qemu --volume new.img --version bbbb
expect 0 "new.img does not exist on n1: the next start creates it" import mute --disk new.img

echo "-- a namesake of a shared disk is refused"
until_true 20 is_recorded twin
boots twin 1
cp -a "$dir/h1/microvms/twin/var.img" "$dir/h2/microvms/twin"
expect 1 "is another file than on n1" vm migrate twin --to n2 --wait
expect 1 "does not exist there" vm can-run twin --node n3
expect 0 "" vm stop twin --wait
expect 1 "is another file than on n1" vm start twin --node n2 --wait
expect 0 "" import twin --node n2 --accept-disks
vm start twin --node n2
boots twin 2

echo "-- a drain moves only the VMs whose volumes are shared"
host_on 1 node drain n3
expect 0 "l-alioth runs only on n1" host_on 1 node drain n1
for name in "${roaming[@]}"; do
	until_true 60 runs_on "$name" n2
	boots "$name" 2
done
findings=$(host_on 1 doctor 2>&1) || true
for text in "defined cannot leave n1: its share" "vfkit cannot leave n1: its runner" \
	"l-qemu cannot leave n1, which drains"; do
	[[ $findings == *"$text"* ]] || fail "the doctor does not say \"$text\": $findings"
done
for name in "${tied[@]}"; do runs_on "$name" n1 || fail "$name has left"; done
host_on 1 node undrain n1
host_on 1 node undrain n3

echo "-- a cold move copies images and shares; the copies that stay behind are outdated"
for name in "${tied[@]}"; do vm stop "$name"; done
for name in "${tied[@]}"; do vm stop "$name" --wait >/dev/null 2>&1; done
expect 5 "not understood" vm copy-disks vfkit --to n2
expect 0 "" import vfkit --disk .,scratch
expect 0 "yes" vm can-run vfkit --node n3
via=3 expect 0 "runs only on n1: its disk data is local" import defined
via=3 expect 0 "runs only on n1: its disk var.img is local" import old
tied=("${hypervisors[@]/#/l-}" defined old)
for name in "${tied[@]}"; do expect 0 "" vm copy-disks "$name" --to n2; done
expect 0 "" import l-alioth --home n1
expect 1 "it was moved to n2" vm start l-alioth --wait
expect 0 "" import l-alioth --home n2
for name in "${tied[@]}"; do vm start "$name"; done
for name in "${tied[@]}"; do boots "$name" 2; done
for name in l-qemu twin; do until_true 20 is_recorded "$name" n2; done
expect 0 "" vm stop l-qemu --wait
expect 0 "" import l-qemu --home n1
expect 1 "is outdated there" vm start l-qemu --wait
expect 5 "is outdated there" vm copy-disks l-qemu --to n3
expect 0 "" import l-qemu --home n2
rm "$dir/h2/microvms/l-qemu/var.img"
expect 1 "var.img does not exist there" vm start l-qemu --wait

echo "-- they stay outdated after the VM was removed"
expect 0 "" vm stop l-alioth --wait
expect 0 "" vm rm l-alioth
expect 0 "runs only on n2" import l-alioth
expect 0 "yes" vm can-run l-alioth --node n2
expect 0 "ran last on n2" import l-alioth --home n3
expect 1 "is empty there" vm start l-alioth --wait
expect 0 "" vm rm l-alioth
expect 0 "" vm define l-alioth --disk var.img --disk data --home n1
expect 1 "a move has left it behind" vm start l-alioth --wait
expect 0 "" vm rm l-alioth

echo "-- a restart by systemd does not create a lost volume again"
until_true 20 is_recorded old n2
mkdir -p "$dir/h2/units/microvm@old.service.d"
printf '[Service]\nRestartSec=10ms\n' >"$dir/h2/units/microvm@old.service.d/test.conf"
host_in 2 systemctl daemon-reload
rm "$dir/h2/microvms/old/var.img"
signal_unit 2 KILL microvm@old.service
lacks_volume() { [[ $(vm_field old detail) == *"var.img does not exist"* ]]; }
until_true 60 lacks_volume
[ ! -e "$dir/h2/microvms/old/var.img" ] || fail "the volume was created again"

echo "-- a failover starts no guest without its state"
host_kill 2
for name in "${roaming[@]}"; do
	until_true 60 runs_on "$name" 'n1|n3'
	boots "$name" 3
done
is_refused() { [[ $(vm_field twin detail) =~ "is another file"|"does not exist" ]]; }
until_true 30 is_refused
expect 0 "n2 does not answer" import l-alioth
expect 1 "a move has left it behind" vm start l-alioth --force --wait
for name in "${tied[@]}" twin; do has_booted "$name" 2 || fail "$name has booted again"; done
for ledger in "$ledgers"/*; do
	awk '$2 != ++n[$1] { exit 1 }' "$ledger" || fail "a guest has lost its state: $ledger: $(cat "$ledger")"
done
