#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# What the cluster says about a real guest whose disk is full, whose copy is lost, or whose target
# is behind a firewall.
BLX_LIVE_DIR=/tmp # /var of the hosts is another
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/vm_hosts.sh"

vm_hosts_up
for i in 1 2; do # the directory of the documents' examples
	host_in $i sh -ec 'mount -t tmpfs -o size=6M,mode=755 srv /srv; install -d -o microvm /srv/vms'
done
db=/srv/vms/db.img web=$dir/shared/web.img
runner db "1 2" --append quiet --image $db
runner web "1 2 3" --append quiet --image "$web"
microvm_image "$web"

db_stamps() { host_in "$1" "$(realpath "$rig/../stamps.py")" $db | jq -e ".$2"; } # I FIELD
db_stamps_above() { [ "$(db_stamps "$1" stamps)" -gt "$2" ]; }
db_runs() { until_true 60 db_stamps_above "$1" $(($(db_stamps "$1" stamps) + 1)); } # I
db_says() { [ "$(host_on 1 vm show db -o json | jq -r .reason)" = "$1" ]; }
fill() { ! host_in "$1" cp /dev/zero /srv/filler 2>/dev/null; } # I

echo "-- a qcow2 image that appears after the runner was made"
host_in 1 sh -ec "printf 'QFI\373' >$db; chown microvm $db"
expect 0 "" vm import db --stop-timeout 5s
expect 1 "is a qcow2 image" vm start db --wait
host_in 1 sh -ec ": >$db; truncate -s 4M $db"

echo "-- a QEMU that exits at once fails its start, and not by a timeout"
host_in 1 chmod 400 $db
expect 1 "exit status 1" vm start db --wait
host_in 1 chmod 600 $db

echo "-- a full disk pauses the guest, until there is space"
expect 0 "Running on n1" vm start db --wait
db_runs 1
fill 1
until_true 60 db_says GuestPaused
expect 1 "Paused" vm status db
expect 1 "no space is left for its disk $db" vm status db
expect 0 "paused" vm ls
[[ $(host_on 2 doctor 2>&1) == *"the VM db on n1: its guest is paused"* ]] || fail "the doctor is silent"
sleep 3 # for some retries, which must not reach the log
host_in 1 rm /srv/filler
until_true 60 db_says None
db_runs 1
[ "$(grep -c 'service db is not ready' "$dir/h1.log")" = 1 ] || fail "not one line about the pause"

echo "-- a target's QEMU exits at once; an image that a mirror was replacing is no copy"
host_in 2 sh -ec "yes | head -c 4M >$db; chown microvm $db"
mkdir "$dir/h2/microvms/db/console.sock"
expect 1 "ended right after the start" vm migrate db --to n2 --copy-disks --replace --wait
rmdir "$dir/h2/microvms/db/console.sock"
expect 1 "could not be copied" vm migrate db --to n2 --copy-disks --replace --bandwidth 1 --copy-timeout 8s --wait
expect 0 "" vm stop db --wait
expect 0 "" vm import db --home n2
expect 1 "may be incomplete" vm start db --wait
host_in 2 rm $db
expect 0 "" vm import db --home n1
expect 0 "Running on n1" vm start db --wait
db_runs 1

echo "-- a paused guest moves live to a host that has space"
fill 1
until_true 60 db_says GuestPaused
expect 0 "" vm migrate db --to n2 --live --copy-disks --wait
db_runs 2
[ "$(db_stamps 2 boots)" = 2 ] || fail "the guest has booted again"
until_true 20 db_says None
host_in 1 rm /srv/filler
expect 0 "" vm stop db --wait
expect 0 "" vm copy-disks db --to n1 --replace
[ "$(db_stamps 1 stamps)" = "$(db_stamps 2 stamps)" ] || fail "the copy differs"

echo "-- the target's QEMU ends just as the source's does"
expect 0 "" vm import web --disk "$web,shared" --stop-timeout 2s
expect 0 "Running on n1" vm start web --node n1 --wait
# Only the member of the target can resume the guest, so it is paused for a moment.
vm migrate web --to n2 --live --wait >"$dir/moved" 2>&1 &
mover=$!
pids+=("$mover")
"$BLIXARD" --socket "$dir/h1/sock" watch '/:migrations/*' >"$dir/events" &
pids+=($!)
until_true 60 grep -q '"received"' "$dir/events"
signal_unit 2 STOP blixard.service
until_true 20 is_gone_from web 1
signal_unit 2 KILL microvm@web.service
signal_unit 2 CONT blixard.service
! wait "$mover" || fail "the move has succeeded: $(cat "$dir/moved")"
grep "the guest was lost" "$dir/moved" || fail "$(cat "$dir/moved")"
expect 0 "the guest was lost" host_on 1 migrate history
last_move | jq -e '.rebooted and (.continued | not)' >/dev/null || fail "$(last_move)"
until_true 20 grep -q "has lost the guest" "$dir/h3.log"
guest_runs "$web"
[ "$(stamps "$web" boots)" = 2 ] || fail "the guest has not booted again"

echo "-- a firewall admits only the members' ports"
from=$(number "$(vm_field web host_node)")
for i in 1 2 3; do host_in $i ip rule add ipproto tcp sport 7410-7469 blackhole; done
expect 1 "migration-ports" vm migrate web --to n3 --live --wait
last_move | jq -e '.continued and (.rebooted | not)' >/dev/null || fail "$(last_move)"
until_true 20 is_gone_from web 3
expect 0 "" host_on 1 node drain "n$from" --wait --timeout 120s
has_gone_cold() { last_move | jq -e '.reason == "drain" and .error == "" and (.cold | test("port 7410"))'; }
until_true 20 has_gone_cold
guest_runs "$web"
[ "$(stamps "$web" boots)" = 3 ] || fail "the guest has not booted exactly once more"
