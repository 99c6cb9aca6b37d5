#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Members that are not root, by the units that are installed, with blixard-agentd beside each: it
# does what the host's list allows, it may be restarted, and a copy ends with its lease.
BLX_LIVE_DIR=/tmp # /var of the hosts is another
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/hosts.sh"
. "$(dirname "$0")/installed.sh"
: "${BEAT:?the path of the beat program}"

beats=$dir/beats
touch "$beats" "$beats.cmd"
cat >"$dir/units.list" <<-LIST
	unit web.service
	unit cmd.service
	unit odd.service
	unit long.service
	command $BEAT
	command $dir/record
LIST

host_unit() { # I
	local units=$dir/h$1/units name
	installed_unit "$1"
	printf '[Service]\nExecStart=/bin/sleep infinity\n' |
		tee "$units/job.service" >"$units/plain.service"
	for name in web other; do
		printf '[Service]\nType=notify\nExecStart=%s %s\n' "$BEAT" "$beats" >"$units/$name.service"
	done
}
host_boot() { installed_boot "$1" election-timeout-ms=300; }
hosts_up_quick

echo "-- the member is not root, and cannot write where the guard reads"
pid=$(host_in 1 systemctl show -P MainPID blixard.service)
[ "$(host_in 1 stat -c %U "/proc/$pid")" = blixard ] || fail "it runs as another user"
as_member() { # I COMMAND...
	local i=$1
	shift
	host_in "$i" setpriv --reuid blixard --regid blixard --clear-groups "$@"
}
expect 1 "Permission denied" as_member 1 touch /run/blixard-agentd/hold

echo "-- it starts, moves and stops a service"
host_on 1 svc define web --stop-timeout 300ms
expect 0 "Running on n2" host_on 1 --timeout 20s svc start web --node n2 --wait
expect 0 "Running on n3" host_on 1 --timeout 20s svc migrate web --to n3 --wait
expect 0 "" host_on 1 --timeout 20s svc stop web --wait
expect 0 "Running on n2" host_on 1 --timeout 20s svc start web --node n2 --wait
host_on 1 svc define cmd --stop-timeout 300ms -- "$BEAT" "$beats.cmd"
expect 0 "Running on n3" host_on 1 --timeout 20s svc start cmd --node n3 --wait
host_in 1 systemctl start web.service 2>/dev/null || true
[ "$(host_unit_is 1 web.service)" != active ] || fail "it was started by hand on n1, too"

echo "-- it passes a long command line on"
printf '#!/bin/sh\nprintf "%%s\\n" "$@" >%s\nexec sleep infinity\n' "$dir/words" >"$dir/record"
chmod 755 "$dir/record"
install -m 666 /dev/null "$dir/words"
mapfile -t words < <(seq 300; seq -s: 1500)
host_on 1 svc define long --stop-timeout 300ms -- "$dir/record" "${words[@]}" >/dev/null
expect 0 "Running on n1" host_on 1 --timeout 20s svc start long --node n1 --wait
has_words() { printf '%s\n' "${words[@]}" | cmp - "$dir/words"; }
until_true 20 has_words
expect 0 "" host_on 1 --timeout 20s svc stop long --wait

echo "-- the member examines unit files for the doctor, without root"
echo "# another text" >>"$dir/h3/units/web.service"
host_in 3 systemctl daemon-reload
diagnosed "the files of web.service differ between n1 and n3" host_on 1

echo "-- it reports a unit that cannot be fenced"
printf '[Unit]\nWants=plain.service\n' >>"$dir/h3/units/web.service"
host_in 3 systemctl daemon-reload
diagnosed "it pulls in plain.service, which has no gate" host_on 1
printf '[Unit]\nBindsTo=web.service\nConditionPathExists=/run/blixard/permits/web.service\n' \
	>>"$dir/h3/units/plain.service"
host_in 3 systemctl daemon-reload
diagnosed "write ConditionPathExists=/run/blixard-agentd/permits/web.service" host_on 1
sed -i 's|/run/blixard/|/run/blixard-agentd/|' "$dir/h3/units/plain.service"
host_in 3 systemctl daemon-reload
is_fenceable() { [[ $(host_on 1 svc status web) == *Running* && $(host_on 1 svc status web) != *"be fenced"* ]]; }
until_true 30 is_fenceable
sed -i '/^Wants=/d' "$dir/h3/units/web.service"
host_in 3 systemctl daemon-reload

echo "-- what the host's list does not allow is refused, and told before it is tried"
host_on 1 svc define other
expect 1 "other.service: this host does not allow it" host_on 1 svc can-run other --node n2
host_on 1 svc define odd -- /bin/sleep infinity
expect 1 "does not allow the command /bin/sleep" host_on 1 svc can-run odd --node n2
host_on 1 svc rm odd
host_on 1 svc define odd --manager user:65534
expect 1 "does not allow units of user 65534" host_on 1 svc can-run odd --node n2
expect 0 "" host_on 1 svc can-run web --node n2

echo "-- another user is refused, even one who may open the socket"
group=$(host_in 1 id -g blixard)
expect 7 "admits only root and user" host_in 1 setpriv --reuid 65534 --regid "$group" --clear-groups \
	"$BLIXARD" --socket /run/blixard-agentd/socket cluster status
expect 7 "ermission denied" host_in 1 setpriv --reuid 65534 --regid 65534 --clear-groups \
	"$BLIXARD" --socket /run/blixard-agentd/socket cluster status

echo "-- a rule is about one user of the host"
as_user() { # UID COMMAND...
	local uid=$1
	shift
	host_in 1 setpriv --reuid "$uid" --regid "$group" --clear-groups "$BLIXARD" "$@"
}
host_on 1 acl set app uid:1234 '/app/**' read,write
host_on 1 config set acl.enabled 1
host_on 1 kv get --consistent /:config/acl.enabled >/dev/null # n1 has applied it
expect 0 "" as_user 1234 kv put /app/x 1
expect 7 "uid:1235 has no right" as_user 1235 kv put /app/x 2
host_on 1 config unset acl.enabled

echo "-- blixard-agentd is restarted and killed: the service goes on"
pid_of_web() { host_in 2 systemctl show -P MainPID web.service; }
pid=$(pid_of_web)
host_in 2 systemctl restart blixard-agentd.service
is_connected() { [ "$(grep -c "a member is connected" "$dir/h2-agentd.log")" = "$1" ]; }
until_true 10 is_connected 2
host_in 2 systemctl kill -s KILL blixard-agentd.service
until_true 10 is_connected 3
sleep 5 # longer than a lease: nothing may happen
[ "$(pid_of_web)" = "$pid" ] || fail "it was restarted"
expect 0 "Running" host_on 1 --timeout 20s svc restart web --wait

is_down() { [ "$(host_unit_is 2 web.service)" != active ]; }
ends_by() { # SIGNAL: for the member of n2; the service ends with the lease, and runs elsewhere
	local from took
	host_in 2 systemctl kill -s "$1" blixard.service
	from=$(last_beat "$beats" 2)
	until_true 10 is_down
	until_true 30 svc_runs 1 web 'n[13]'
	took=$(($(last_beat "$beats" 2) - from))
	echo "stopped after $took ms"
	[ $took -lt 5500 ] || fail "it took $took ms, with a lease of 4000"
}
echo "-- the member is killed"
ends_by KILL
host_in 2 systemctl start blixard.service
host_back 2
echo "-- the member is paused"
expect 0 "Running on n2" host_on 1 --timeout 20s svc migrate web --to n2 --wait
ends_by STOP
host_in 2 systemctl kill -s CONT blixard.service
host_back 2

echo "-- without blixard-agentd, a member that is not root says so"
echo agentd=none | host_in 2 tee -a /etc/blixard.conf >/dev/null
host_in 2 systemctl restart blixard.service
# It can give no lease to a guard, so host_back does not apply.
is_active() { host_on 2 node show n2 --consistent -o json | jq -e '.status == "Active" and .health == "Healthy"'; }
until_true 30 is_active
until_true 20 host_on 1 debug rpc n2 ping
expect 1 "needs root: run blixard-agentd" host_on 1 --timeout 10s svc can-run web --node n2

if [ -x /usr/lib/polkit-1/polkitd ]; then
	echo "-- polkit lets it manage what its rule names, if that is shared and installed"
	cp /lib/systemd/system/polkit.service "$dir/h2/units/"
	host_in 2 cp "$data/blixard.rules" /etc/polkit-1/rules.d/50-blixard.rules
	host_in 2 systemctl daemon-reload
	host_on 1 svc define job --shared
	host_on 1 svc define plain --shared
	expect 0 "Running on n2" host_on 1 --timeout 20s svc start job --node n2 --wait
	expect 1 "systemd does not let user" host_on 1 --timeout 10s svc can-run plain --node n2
	expect 0 "" host_on 1 --timeout 20s svc stop job --wait
fi

"$(dirname "$0")/beats.py" "$beats" "$beats.cmd" || fail "there were two"
echo "no two at once"
