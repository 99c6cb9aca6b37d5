#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Service managers of users, on real systemds: a service of a user's, moved, guarded and gated as
# one of the system's; a unit that runs already, taken into care; what they wrote, read.
BLX_LIVE_DIR=/tmp # /var of the hosts is another
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/hosts.sh"
: "${BEAT:?the path of the beat program}"

[ "$(id -u)" = 0 ] || cannot "hosts in namespaces need root"
uid=65534
setpriv --reuid $uid --regid $uid --clear-groups "$BLIXARD" --version >/dev/null ||
	fail "user $uid may not run $BLIXARD: let others into the directories above it"
# As odd as a path may be, in the quotes of systemd: the gate and the tokens are found all the same.
hosts_up_quick --election-timeout-ms 300 --run-dir '"/run/50%%n \"a\\b\x27$$HOME*[c]"'
beats=$dir/beats
touch "$beats"
chmod 666 "$beats"
chmod 755 "$dir"
for i in 1 2 3; do
	user_manager $i $uid
	# The journal finds the unit of a user's process only while that process exists.
	printf '[Service]\nType=notify\nStandardOutput=journal\nExecStart=/bin/sh -c "echo it beats; exec %s %s"\n' \
		"$BEAT" "$beats" >"$dir/h$i/user-units/mine.service"
	user_ctl $i $uid daemon-reload
	host_in $i systemctl start systemd-journald.service
done
is_up() { [ "$(user_ctl "$1" $uid is-active "$2")" = active ]; }

echo "-- of a user's manager, started and moved"
expect 0 "" host_on 1 svc define mine --manager user:$uid --stop-timeout 300ms
expect 0 "Running on n2" host_on 1 --timeout 20s svc start mine --node n2 --wait
is_up 2 mine.service || fail "the user's manager does not run it"
[ "$(stat -c %u "/proc/$(pgrep -nf "^$BEAT $beats")")" = $uid ] || fail "it is not the user's"
soon 10 grep -Eq " [0-9]+ beat" "$beats" || fail "it has no epoch: $(tail -n 1 "$beats")"
expect 0 "Running on n3" host_on 1 --timeout 20s svc migrate mine --to n3 --wait
is_up 3 mine.service || fail "it does not run on n3"

echo "-- nowhere else, whoever starts it: the gate refuses, also where the guard is up"
printf '[Service]\nExecStart=/bin/sleep infinity\n' >"$dir/h1/user-units/near.service"
user_ctl 1 $uid daemon-reload
expect 0 "" host_on 1 svc define near --manager user:$uid --on n1 --stop-timeout 300ms
expect 0 "Running on n1" host_on 1 --timeout 20s svc start near --wait
is_up 1 blixard-guard.service || fail "no guard is up there: that refuses a start, too"
# The member cancels a start whose gate needs over 5 s. That does not show the gate's answer.
is_kept_out() { (expect 1 "dependency job for mine.service failed" user_ctl 1 $uid start mine.service); }
until_true 20 is_kept_out
[ "$(user_ctl 1 $uid is-active mine.service)" = inactive ] || fail "it runs on n1, too"
is_up 1 blixard-guard.service || fail "the guard did not stay up"
gate_refused() { [[ $(host_in 1 journalctl -b --no-pager) == *"gate mine.service: permission denied"* ]]; }
until_true 20 gate_refused
! grep -q " h1 " "$beats" || fail "it ran on n1: $(grep -m 1 " h1 " "$beats")"
expect 0 "" host_on 1 --timeout 20s svc stop near --wait
expect 0 "" host_on 1 svc rm near

user_ctl 1 $uid show -P EnvironmentFiles mine.service | grep -qF '50%n "a' || fail "it has no token"

echo "-- stopped behind our back: started again"
user_ctl 3 $uid stop mine.service
until_true 10 is_up 3 mine.service
until_true 10 svc_runs 1 mine n3

echo "-- the user's manager executed anew"
user_ctl 3 $uid daemon-reexec
expect 0 "Running" host_on 1 --timeout 20s svc restart mine --wait

echo "-- the member paused: the guard of that manager stops it"
from=$(now_ms)
host_in 3 systemctl kill -s STOP blixard.service
is_down() { ! is_up 3 mine.service; }
until_true 8 is_down
echo "stopped after $(($(now_ms) - from)) ms"
until_true 30 svc_runs 1 mine 'n[12]'
host_in 3 systemctl kill -s CONT blixard.service
host_back 3

echo "-- a command line under a user's manager"
expect 0 "" host_on 1 svc define line --manager user:$uid --stop-timeout 300ms -- "$BEAT" "$beats.line"
touch "$beats.line"
chmod 666 "$beats.line"
expect 0 "Running on n1" host_on 1 --timeout 20s svc start line --node n1 --wait
expect 0 "Running on n2" host_on 1 --timeout 20s svc migrate line --to n2 --wait
# systemd forgets at a reload what a transient unit was given as "ExecConditionEx".
user_ctl 2 $uid daemon-reload
user_ctl 2 $uid show -p ExecCondition -p Requires line.service | grep "gate.*line.service" ||
	fail "it has no gate: $(user_ctl 2 $uid cat line.service)"

echo "-- links and fifos of the user's making lead root nowhere and keep nobody waiting"
their() { host_in 1 setpriv --reuid $uid --regid $uid --clear-groups "$@"; }
units=/run/user/$uid/systemd/user
mkdir "$dir/target"
their mkdir -p $units/fifo.service.d
their ln -s "$dir/target" $units/linked.service.d
their mkfifo $units/fifo.service.d/zz-blixard.conf $units/fifo.service.d/.blixard.new
for name in linked fifo; do
	expect 0 "" host_on 1 svc define $name --manager user:$uid --stop-timeout 300ms
	expect 0 "" host_on 1 --timeout 5s svc start $name --node n2
done
is_refused() { grep -q "linked.service is not gated: write the drop-in" "$dir/h1.log"; }
is_written() { [ "$(host_in 1 stat -c '%u %F' $units/fifo.service.d/zz-blixard.conf)" = "$uid regular file" ]; }
until_true 10 is_refused
until_true 10 is_written
[ -z "$(ls -A "$dir/target")" ] || fail "root wrote through a link: $(ls -A "$dir/target")"
expect 0 "" host_on 1 cluster status
for name in linked fifo; do
	expect 0 "" host_on 1 --timeout 20s svc stop $name --wait
	expect 0 "" host_on 1 svc rm $name
done

echo "-- no such manager on that host"
# No start was tried, so the stop needs neither that manager nor a fence.
expect 0 "" host_on 1 svc define none --manager user:12345 -- /bin/sleep 60
expect 6 "its service manager does not answer" host_on 1 --timeout 8s svc start none --wait
expect 1 "its service manager does not answer" host_on 1 svc status none
expect 5 "svc stop --wait" host_on 1 svc define none --manager user:$uid -- /bin/sleep 60
expect 0 "none: Stopped" host_on 1 --timeout 8s svc stop none --wait
expect 0 "" host_on 1 svc rm none

echo "-- a unit that runs already is taken into care, and goes on"
printf '[Service]\nStandardOutput=journal\nExecStart=/bin/sh -c "echo I am old; exec sleep infinity"\n' \
	>"$dir/h2/units/old.service"
host_in 2 systemctl daemon-reload
host_in 2 systemctl start old.service
pid_of_old() { host_in 2 systemctl show -P MainPID old.service; }
old=$(pid_of_old)
expect 4 "nowhere" host_on 1 svc adopt old --node nowhere
expect 0 "blixard svc status old" host_on 1 svc adopt old --node n2 --stop-timeout 300ms
expect 5 "" host_on 1 svc adopt old --node n2
until_true 20 svc_runs 1 old n2
[ "$(pid_of_old)" = "$old" ] || fail "it was restarted"
old_is_guarded() { host_in 2 systemctl show -P BindsTo old.service | grep -q blixard-guard; }
until_true 10 old_is_guarded
[ "$(pid_of_old)" = "$old" ] || fail "it was restarted to be guarded"

echo "-- what they wrote"
expect 0 "I am old" host_in 2 "$BLIXARD" --socket "$dir/h2/sock" svc logs old --lines 5
expect 1 "blixard-helper is not available" host_on 1 svc logs old
for name in mine line; do until_true 30 svc_runs 1 $name n.; done # the failover may have moved them
node=$(number "$(field 1 mine node)")
has_logged() { [[ $(host_in "$node" "$BLIXARD" --socket "$dir/h$node/sock" svc logs mine) == *"it beats"* ]]; }
until_true 20 has_logged

echo "-- the same from any member, by the helper with its real units"
for i in 1 2 3; do
	printf '%s\n' "unit old.service" "unit mine.service" "unit talk.service" "unit chat*" "unit systemd-*" "user $uid" |
		host_in $i tee /etc/blixard.units >/dev/null
	printf '[Service]\nStandardOutput=journal\nExecStart=/bin/sh -c "echo said on n%s; exec sleep infinity"\n' $i \
		>"$dir/h$i/units/talk.service"
	printf '[Service]\nStandardOutput=journal\nExecStart=/bin/sh -c "echo %s; exec sleep infinity"\n' \
		"%i is up on n$i" >"$dir/h$i/units/chat@.service"
	printf '[Service]\nStandardOutput=journal\nExecStart=/bin/sh -c "echo tried on n%s; %s"\n' $i \
		"$([ $i = 1 ] && echo 'sleep 0.5; exit 1' || echo 'exec sleep infinity')" >"$dir/h$i/units/chatter.service"
	printf '[Service]\nStandardOutput=journal\nType=notify\nExecStart=/bin/sh -c "echo %s; sleep 0.3; exit 3"\n' \
		"%i lacks a setting" >"$dir/h$i/units/chatbad@.service"
	host_in $i systemctl daemon-reload
	host_logs_socket $i
done
expect 0 "I am old" host_on 1 svc logs old
expect 0 '"MESSAGE":"I am old"' host_on 3 svc logs old -o json
expect 0 "beats" host_on $((node % 3 + 1)) svc logs mine
[ -z "$(host_on 1 svc logs old --lines 0)$(host_on 2 svc logs old --node n1)" ] || fail "too many lines"
expect 7 "does not allow it" host_on 1 svc logs line
asks() { printf '{"verb":"logs",%s}\n' "$1" | host_in 1 "$BLIXARD_HELPER" logs; }
expect 0 "belongs to the host itself" asks '"unit":"systemd-journald.service"'
expect 0 BLX_EINVAL asks '"unit":"systemd-*"'
expect 0 "does not allow units of user 0" asks '"unit":"mine.service","manager":"user:0"'

echo "-- the copies of a deployment, merged by time"
expect 0 "" host_on 1 deploy define chat --copies each-node --unit chat@.service --healthy-for 0 \
	--shutdown-delay 0 --stop-timeout 300ms --wait --timeout 60s
chats() { host_on 1 --timeout 30s logs chat "$@"; }
all_are_up() { [ "$(chats | grep -Ec '^[-0-9T:.]+Z chat\.[^ ]+ n([123]) sh: .* is up on n\1$')" = 3 ]; }
until_true 30 all_are_up
chats >"$dir/chats"
sort -c -s -k 1,1 "$dir/chats" || fail "the lines are not in the order of their times: $(cat "$dir/chats")"
[ "$(chats --lines 2)" = "$(tail -n 2 "$dir/chats")" ] || fail "--lines does not count over all copies"
[ "$(host_on 2 --timeout 30s svc logs chat --since 1h)" = "$(cat "$dir/chats")" ] || fail "svc logs differs"
[ "$(chats --node n2 -o json | jq -rs 'map(.node) | unique | join(",")')" = n2 ] || fail "--node gives other nodes"
last=$(tail -n 1 "$dir/chats")
[ "$(chats --since "${last%% *}")" = "$(grep -F "${last%% *}" "$dir/chats")" ] || fail "--since $last gives more or less"
expect 0 "I am old" host_on 1 svc logs old --since 1h
[ -z "$(host_on 1 svc logs old --since 1ms)" ] || fail "svc logs ignores --since"

echo "-- a host that cannot answer hides no other, and new copies are followed"
host_in 3 systemctl stop blixard-logs.socket
expect 1 "is up on n2" chats
expect 1 "on n3: blixard-helper is not available" chats
host_in 3 systemctl start blixard-logs.socket
"$BLIXARD" --socket "$dir/h1/sock" --timeout 30s logs chat --follow >"$dir/chats.log" 2>&1 &
follower=$!
pids+=("$follower")
has_said() { [ "$(grep -c "is up on" "$dir/chats.log")" -ge "$1" ]; }
until_true 30 has_said 3
expect 0 "" host_on 1 deploy restart chat --wait --timeout 60s
until_true 30 has_said 6
kill "$follower"
wait "$follower"
[ -z "$(sort "$dir/chats.log" | grep "is up on" | uniq -d)" ] || fail "lines came twice: $(cat "$dir/chats.log")"

echo "-- a failed rollout quotes its copy, whose logs outlast it"
expect 1 "lacks a setting" host_on 1 deploy set chat --unit chatbad@.service --failures-max 1 --wait --timeout 60s
failed=$(host_on 1 deploy history chat -o json | jq -er '.versions[].failed_copy // empty')
[[ $(host_on 1 get /:deployments/chat) != *"lacks a setting"* ]] || fail "the record has a line of the logs"
expect 0 "" host_on 1 deploy stop chat --wait --timeout 60s
expect 0 "$failed n" chats
expect 0 "sh: ${failed#chat.} lacks a setting" host_on 2 logs "$failed"
[ "$(chats | grep -c "is up on")" -ge 6 ] || fail "the lines of replaced copies are missing: $(chats)"
expect 4 "on no node" host_on 1 logs chat.99

echo "-- also from the node where it has failed"
expect 0 "" host_on 1 svc define chatter --failures-max 1 --stop-timeout 300ms
expect 0 "" host_on 1 svc start chatter --node n1
until_true 60 svc_runs 1 chatter 'n[23]'
expect_soon 0 "chatter n1 sh: tried on n1" host_on 2 logs chatter

echo "-- followed from node to node, and over a restart of the node's member"
# The helper of the next node takes longer to start than the service.
sed -i 's|^ExecStart=|ExecStartPre=/bin/sleep 2\n&|' "$dir/h3/units/blixard-logs@.service"
host_in 3 systemctl daemon-reload
host_in 3 systemctl stop 'blixard-logs@*'
expect 0 "" host_on 1 svc define talk --stop-timeout 300ms
expect 0 "Running on n2" host_on 1 --timeout 20s svc start talk --node n2 --wait
"$BLIXARD" --socket "$dir/h1/sock" svc logs talk --follow >"$dir/follow.log" 2>&1 &
follower=$!
pids+=("$follower")
until_true 20 grep "said on n2" "$dir/follow.log"
expect 0 "Running on n3" host_on 1 --timeout 20s svc migrate talk --to n3 --wait
until_true 20 grep "said on n3" "$dir/follow.log"
expect 0 "talk n2 sh: said on n2" host_on 1 --timeout 30s logs talk
host_in 3 systemctl restart blixard.service
has_come_back() { grep -q "trying again" "$dir/follow.log" && helpers "$(number "$(field 1 talk node)")"; }
helpers() { [[ $(host_in "$1" systemctl status 'blixard-logs@*') == *"journalctl --quiet"* ]]; }
until_true 20 has_come_back
kill "$follower"
wait "$follower"
has_none() { ! helpers "$1"; }
for i in 1 2 3; do until_true 10 has_none $i; done

"$(dirname "$0")/beats.py" "$beats" "$beats.line" || fail "there were two"
echo "no two at once"

echo "-- a member that logs to the journal gives its events fields"
"$BLIXARD" cluster init --data-dir "$dir/h1/state/sole" --name sole sole=127.0.0.1:7001 >/dev/null
host_in 1 systemctl start systemd-journald.service # the host may have been booted again
host_in 1 systemd-run -q -p StandardError=journal \
	"$BLIXARD" node run --data-dir "$dir/h1/state/sole" --socket none
has_led() { host_in 1 journalctl BLX_MEMBER=sole BLX_EVENT=leader | grep "leader is sole"; }
until_true 20 has_led
