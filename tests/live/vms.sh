#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Three hosts and three guests that really boot: started, moved cold and live, failed over and
# stopped. The stamps on their disks prove that none ran twice.
BLX_LIVE_DIR=/tmp # /var of the hosts is another
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/vm_hosts.sh"

vm_hosts_up
web=$dir/shared/web.img deaf=$dir/shared/deaf.img
runner web "1 2 3" --append quiet --image "$web" --net tap:br0
runner deaf "1 2 3" --append "quiet guest.deaf" --image "$deaf"
runner db "1 2" --append quiet --image db.img
for image in "$web" "$deaf" "$dir/h1/microvms/db/db.img"; do microvm_image "$image"; done
expect 0 "" host_on 1 pool set lan ip 10.80.0.10/24 10.80.0.10
expect 0 "" host_on 1 pool set macs mac 02:00:00:00:00:01 02:00:00:00:00:ff
expect 2 "broadcast" host_on 1 pool set all ip 10.80.0.10/24 10.80.0.255

echo "-- a start that fails leaves nothing"
expect 4 "there is no VM" vm start none
expect 0 "" vm define none --memory 1 --interface address-pool=lan
expect 1 "Failed to start VM: n" vm start none --wait
expect 1 "Failed" vm status none
[ "$(count_below claims)$(count_below placement)" = 00 ] || fail "an address or a place is left"
expect 0 "" vm define none --memory 100000000
expect 5 "No suitable nodes available" vm start none --wait
expect 0 "" vm rm none
expect 0 "" vm import web --config-hash other --disk "$web,shared" --stop-timeout 2s
expect 1 "not other" vm start web --wait
expect 1 "not other" vm can-run web --node n2
expect 7 "derives this service from a VM" host_on 1 svc start web

echo "-- of 20 starts at once, one wins"
expect 0 "" vm import web --interface address-pool=lan,mac-pool=macs
starts=()
for i in $(seq 20); do
	via=$((i % 3 + 1)) vm start web --node n1 --wait >"$dir/start.$i" 2>&1 &
	starts+=($!)
done
won=0
for start in "${starts[@]}"; do wait "$start" && won=$((won + 1)); done
told=$(cat "$dir"/start.* | grep -c 'Resource reservation failed: web was already started by process')
[ "$won $told" = "1 19" ] || fail "$won have won, $told were refused: $(cat "$dir"/start.*)"
expect 0 "10.80.0.10/24" vm status web
expect 1 "refused" host_in 1 timeout 30 bash -c ': </dev/tcp/10.80.0.10/1'
expect 5 "stop it first" vm rm web
expect 5 "can only be raised while" vm import web --memory 100000
expect 0 "" vm import deaf --disk "$deaf,shared" --stop-timeout 2s --interface address-pool=lan
expect 1 "has no free value" vm start deaf --wait
expect 0 "" vm define deaf --disk "$deaf,shared" --stop-timeout 2s --config-hash other
expect 0 "Running on n1" vm start deaf --node n1 --force --wait
expect 0 "runs only on n1" vm import db --stop-timeout 5s
expect 0 "Running on n1" vm start db --wait

echo "-- live: the guest does not notice"
expect 0 "Copying" vm migrate web --to n2 --live --wait
[ "$(vm_field web host_node)" = n2 ] || fail "the record still names the source"
guest_runs "$web"
[ "$(stamps "$web" boots)" = 1 ] || fail "the guest has booted again"
expect 1 "refused" host_in 2 timeout 30 bash -c ': </dev/tcp/10.80.0.10/1'
is_gone_from web 1 && [ -z "$(taps_of 1)" ] || fail "something of web is left on n1"

echo "-- console, logs and balloon, at a member on another host"
answers() { echo 'echo $((6 * 7))!' | via=3 vm console web | grep -a '42!'; }
until_true 30 answers
via=3 expect 0 "" vm balloon web 92
via=3 expect 0 "42!" vm logs web

echo "-- a copy that takes too long is rolled back"
# The source and the leader have the same limit, and either may notice first.
said=$(! vm migrate web --to n3 --bandwidth 1 --copy-timeout 3s --wait 2>&1) || fail "it has moved"
[[ $said =~ "took too long"|"not done in time" ]] || fail "$said"
guest_runs "$web"
until_true 20 is_gone_from web 3
[ "$(stamps "$web" boots)" = 1 ] || fail "the guest has booted again"

echo "-- local disks move only when that is asked for"
expect 0 "only with its disks" vm status db
expect 5 "the disks of db are on n1" vm migrate db --to n2
expect 1 "cannot accept" vm migrate db --to n3 --copy-disks --wait
expect 0 "Copying" vm migrate db --to n2 --copy-disks --wait
guest_runs "$dir/h2/microvms/db/db.img"
[ "$(vm_field db home) $(stamps "$dir/h2/microvms/db/db.img" boots)" = "n2 1" ] || fail "db has not moved"
expect 0 "" vm stop db --wait
host_in 2 journalctl -o cat -u microvm@db.service | grep -a 'guest: powering off' ||
	fail "db has not shut down"

echo "-- another runner: a restart is pending, and the move is cold; the deaf guest is killed"
runner deaf "1 2 3" --append "quiet guest.deaf other" --image "$deaf"
expect 0 "restart pending" vm status deaf
expect 1 "cannot move live" vm migrate deaf --to n3 --live --wait
expect 0 ", cold (" vm migrate deaf --to n3 --wait
grep "deaf has not shut down in time" "$dir/h1.log" || fail "it was not killed"
guest_runs "$deaf"
[ "$(stamps "$deaf" boots)" = 2 ] || fail "the guest has not booted again"

echo "-- a host dies"
began=$(now_ms)
host_kill 2
has_failed_over() { vm_is web Running && [ "$(vm_field web host_node)" != n2 ]; }
until_true 120 has_failed_over
echo "web is ready again after $(($(now_ms) - began)) ms; its fence is 10200 ms"
guest_runs "$web"
host_boot 2
host_ready 2
host_in 2 systemctl start microvm@web.service || true # as an autostart would
is_gone_from web 2 || fail "web starts on n2, too"
[ "$(stamps "$web" boots)" = 2 ] || fail "web has not booted exactly once more"
expect 0 "Running on n2" vm start db --wait

echo "-- nothing is left"
for name in web deaf db; do vm stop $name; done
for name in web deaf db; do
	expect 0 "" vm stop $name --wait
	expect 0 "" vm rm $name
	for i in 1 2 3; do is_gone_from $name $i && [ -z "$(taps_of $i)" ] || fail "$name is left on n$i"; done
done
is_empty() { [ "$(count_below "$1")" = 0 ]; }
for records in claims reservations placement migrations services; do until_true 10 is_empty $records; done
for image in "$web" "$deaf" "$dir/h2/microvms/db/db.img"; do
	"$rig/../stamps.py" "$image" || fail "the stamps of $image show a fault"
done
[ -s "$dir/h1/microvms/db/db.img" ] || fail "a disk was deleted"
