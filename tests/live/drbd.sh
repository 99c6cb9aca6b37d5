#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# The verbs for DRBD, with two real members and a mock of DRBD. tests/machines has the real one.
# shellcheck source=tests/live/lib.sh
. "$(dirname "$0")/lib.sh"
: "${MEMBER:?the path of drbd-member}"

mkdir "$dir/bin" "$dir/h1" "$dir/h2"
for name in drbdadm drbdsetup systemd-notify; do
	ln -s "$(realpath "$(dirname "$0")/drbd_mock.sh")" "$dir/bin/$name"
done
PATH=$dir/bin:$PATH

# state HOST CONNECTION ROLES DISKS [s]. The host hN has the node nN.
state() {
	printf '%s\n' 'version: 8.4.11 (api:1/proto:86-101)' 'srcversion: 96ED19D4C144624490A9AB1 ' \
		' 1: cs:StandAlone ro:Primary/Unknown ds:UpToDate/DUnknown   s-----' '' \
		"10: cs:$2 ro:$3 ds:$4 C ${5:-r}-----" "    ns:0 nr:0 dw:0 dr:0 al:8 bm:0 oos:${6:-0}" >"$dir/h$1/next"
	mv "$dir/h$1/next" "$dir/h$1/proc"
}
state_has() { grep -q "^10:.*$2" "$dir/h$1/proc"; }

# configure HOST [SED]: a safe resource, with that change to its file.
configure() {
	sed -e "${2:-}" >"$dir/h$1/dump" <<-'END'
		# /etc/drbd.conf
		common {
		    net {
		        protocol           C;
		    }
		}

		# resource r0 on h1: not ignored, not stacked
		resource r0 {
		    on h1 {
		        device           /dev/drbd10 minor 10;
		    }
		    net {
		        after-sb-1pri    disconnect;
		    }
		    disk {
		        fencing          resource-and-stonith;
		    }
		    handlers {
		        fence-peer       "/usr/bin/blixard drbd fence-peer";
		    }
		}

		resource r01 {
		    net {
		        protocol           A;
		    }
		}
	END
	printf '%b\n' 'resource r0 {' '    _this_host {' '        volume 0 {' '            device\t\t\tminor 10;' \
		'            disk {' '                fencing         \tresource-and-stonith;' '            }' \
		'        }' '    }' '}' >"$dir/h$1/show"
}

# record OWNER NODES [JQ]: n1 has written the stamp.
record() {
	jq -nc --arg owner "$1" --arg nodes "$2" '{unit: "db.service",
		state: "Starting", wanted: "Running", owner: $owner, node: $owner, epoch: 1,
		data: {path: "/srv/db", drbd: "r0"}, data_nodes: ($nodes | split(" ")),
		data_stamp: {id: 7, serial: 1, node: "n1"}} | '"${3:-.}" >"$dir/record"
	mv "$dir/record" "$dir/$(status n1 leader).record"
	until_true 30 is_stored
}
is_stored() { [ ! -e "$dir/n1.record" ] && [ ! -e "$dir/n2.record" ]; }
member() { # NAME
	"$MEMBER" "$dir/$1" "$dir/$1.sock" "$dir/$1.record" >>"$dir/$1.log" 2>&1 &
	pids+=("$!")
	pid_of[$1]=$!
}
stored() { on n1 kv get --consistent /:services/db "$@"; }
listed() { [ "$(stored | jq -r '.data_nodes // [] | sort | join(" ")')" = "$1" ]; }
assert_listed() { listed "$1" || fail "the current copies are not \"$1\": $(stored)"; }

# drbd HOST VERB ARGUMENT...: becomes that command.
drbd() {
	HOST=$dir/h$1 BLIXARD_SOCKET=$dir/n$1.sock DRBD_RESOURCE=r0 DRBD_MINOR=10 NOTIFY_SOCKET=$dir/none \
		exec "$BLIXARD" drbd "${@:2}" --proc-file "$dir/h$1/proc"
}
refused() { expect 1 "$2" drbd "$1" promote r0 --timeout "${3:-20s}"; } # HOST TEXT [TIMEOUT]
# refused_in_time HOST TEXT: for a cause that may pass, so the start waits for its timeout.
refused_in_time() {
	expect_soon 1 "$2" drbd "$1" promote r0 --timeout 300ms
	state_has "$1" ro:Secondary || fail "promoted despite: $2"
}
background() { # LOG HOST VERB ARGUMENT...
	drbd "${@:2}" >"$dir/$1.log" 2>&1 &
	pid=$!
	pids+=("$pid")
}
has_logged() { until_true 30 grep -qF "$2" "$dir/$1.log"; }
ends_with() { # PID CODE
	local status=0
	wait "$1" || status=$?
	[ "$status" -eq "$2" ] || fail "exit $status instead of $2"
}

found n1 n2
member n1
member n2
ready n1
ready n2
settled n1
for i in 1 2; do
	configure $i
	on n1 kv put "/:nodes/n$i" '{}' >/dev/null
done

echo "== without a service nothing is promoted or fenced"
state 1 WFConnection Secondary/Unknown UpToDate/DUnknown
refused_in_time 1 "define one with --data PATH,drbd=r0"
expect 1 "no service declares it" drbd 1 fence-peer

echo "== unsafe options"
record n1 "n1 n2"
state 1 Connected Secondary/Secondary UpToDate/UpToDate
while IFS='#' read -r change text; do
	configure 1 "$change"
	refused 1 "$text"
	grep -qF "$text" "$dir/h1/status" || fail "the unit's status text lacks: $text"
done <<'END'
s/ C;/ B;/#set "protocol C;" under net
s/after-sb-1pri.*/protocol A;/#"protocol A" acknowledges
/fencing/d#"fencing dont-care"
s/resource-and-stonith/resource-only/#set "fencing resource-and-stonith;" under disk
/fence-peer/d#fence-peer "/usr/bin/blixard drbd fence-peer"
s|/usr/bin/blixard drbd fence-peer|/usr/lib/drbd/crm-fence-peer.sh|#would not learn
s/fence-peer";/fence-peer; exit 4";/#would not learn
s/after-sb-1pri.*/allow-two-primaries yes;/#lets both hosts write
s/ disconnect/ discard-secondary/#may discard the current copy
s/after-sb-1pri.*/become-primary-on h1;/#promotes without the cluster
s/^resource r0 /resource r2 /#write /etc/drbd.d/r0.res
END
configure 1
sed -i /fencing/d "$dir/h1/show"
refused 1 'run "drbdadm adjust r0"'
configure 1
sed -i 's/8\.4\.11/9.2.5/' "$dir/h1/proc"
refused 1 "the kernel has DRBD 9.2.5"
! grep -q "^drbdsetup primary" "$dir/h1/calls" || fail "an unsafe resource was promoted"

echo "== a start brings the resource up, and a stop demotes it"
state 1 Connected Secondary/Secondary UpToDate/UpToDate
mv "$dir/h1/proc" "$dir/h1/proc-when-up"
expect 0 "" drbd 1 demote r0
configure 1 's/after-sb-1pri.*/disk-flushes no;/'
expect 0 '"disk-flushes no" loses acknowledged writes' drbd 1 promote r0
configure 1
state_has 1 ro:Primary || fail "not promoted"
assert_listed "n1 n2"
touch "$dir/h1/open"
expect 1 "held open" drbd 1 demote r0 --timeout 1ms
rm "$dir/h1/open"
expect 0 "" drbd 1 demote r0
state_has 1 ro:Secondary || fail "not demoted"

echo "== only the owner with a current copy is promoted"
state 2 WFConnection Secondary/Unknown UpToDate/DUnknown
refused 2 "n2 does not own db"
expect 1 "n2 does not own db" drbd 2 fence-peer
record n2 n1
refused 2 "the copy on n2 is outdated"
expect 1 "the copy on n2 is outdated" drbd 2 fence-peer
assert_listed n1
record n2 "n1 n2"
expect 0 "promoted for db" drbd 2 promote r0
assert_listed n2

echo "== a restarted Secondary waits for its peer, and the last Primary does not"
record n2 "n1 n2"
state 2 WFConnection Secondary/Unknown Consistent/DUnknown
refused_in_time 2 "blixard svc data db --accept n2"
expect 1 "may lack writes" drbd 2 fence-peer
state 2 Connected Secondary/Primary UpToDate/UpToDate
refused_in_time 2 "the peer is Primary"
state 2 SyncTarget Secondary/Secondary Inconsistent/UpToDate
background resync 2 promote r0
has_logged resync "until the resync from the peer ends"
state 2 Connected Secondary/Secondary UpToDate/UpToDate
ends_with "$pid" 0
record n1 "n1 n2"
state 1 WFConnection Secondary/Unknown Consistent/DUnknown
expect 0 "promoted for db" drbd 1 promote r0
assert_listed n1

echo "== a first start needs the peer, as no record says which copy is current"
for disk in Consistent UpToDate; do
	record n2 "" 'del(.data_stamp)'
	state 2 WFConnection Secondary/Unknown $disk/DUnknown
	refused_in_time 2 "blixard svc data db --accept n2"
	expect 1 "may lack writes" drbd 2 fence-peer
done
state 2 Connected Secondary/Secondary UpToDate/UpToDate
expect 0 "promoted for db" drbd 2 promote r0
record n2 "" 'del(.data_stamp) | .data_accepted = "n2"'
state 2 WFConnection Secondary/Unknown Consistent/DUnknown
expect 0 "promoted for db" drbd 2 promote r0
assert_listed n2

echo "== only an accepted copy is forced"
record n2 "n1 n2"
state 2 WFConnection Secondary/Unknown Outdated/DUnknown
refused_in_time 2 "the disk is Outdated"
record n2 n1 '.data_accepted = "n2"'
expect 0 "by force" drbd 2 promote r0
assert_listed n2
state 2 WFConnection Secondary/Unknown Inconsistent/DUnknown
refused_in_time 2 "the disk is Inconsistent"
[ "$(cat "$dir"/h?/calls | grep -c -- --force)" -eq 1 ] || fail "forced more than once"

echo "== the handler writes also if the peer is not listed"
record n1 n1
state 1 WFConnection Primary/Unknown UpToDate/DUnknown s
before=$(stored -o json | jq .revision)
expect 4 "only n1 has a current copy" drbd 1 fence-peer
[ "$(stored -o json | jq .revision)" -gt "$before" ] || fail "a delayed confirmation could still commit"

echo "== the handler of a former owner ends only when the peer is back"
record n2 "n1 n2"
background former 1 fence-peer
has_logged former "the owner is n2"
state 1 Connected Primary/Secondary UpToDate/UpToDate
ends_with "$pid" 1
assert_listed "n1 n2"

echo "== the handler waits for its member and for a quorum"
record n1 "n1 n2"
state 1 WFConnection Primary/Unknown UpToDate/DUnknown s
stop n1 n2
background handler 1 fence-peer --timeout 1s
handler=$pid
has_logged handler "no member answers"
member n1
has_logged handler "quorum"
member n2
ends_with "$handler" 4
assert_listed n1

echo "== the monitors confirm only the peer, and only while both are in sync"
echo 1111111111111111 >"$dir/h1/uuid"
echo 2222222222222222 >"$dir/h2/uuid"
state 1 Connected Primary/Secondary UpToDate/UpToDate
state 2 Connected Secondary/Primary UpToDate/UpToDate
mv "$dir/h2/proc" "$dir/h2/proc-when-up"
background monitor1 1 monitor r0
monitor1=$pid
background monitor2 2 monitor r0
monitor2=$pid
compared_twice() { [ "$(grep -c get-gi "$dir/h1/calls")" -ge 2 ]; }
until_true 30 compared_twice
assert_listed n1
state 1 WFConnection Primary/Unknown UpToDate/Outdated
has_logged monitor1 "UpToDate/Outdated"
echo 1111111111111110 >"$dir/h2/uuid"
record n1 n1
is_requested() { on n1 kv get /:drbd/db/n2 | grep -q ^1111111111111110; }
until_true 30 is_requested
sleep 1.5 # a pass of the monitor, in which nothing may happen
assert_listed n1
state 1 Connected Primary/Secondary UpToDate/UpToDate
until_true 30 listed "n1 n2"

echo "== the monitors record what calls no handler"
# outdated_by HOST CONNECTION ROLES DISKS NODE: only that host notices, and only NODE stays listed.
outdated_by() {
	state "$1" "$2" "$3" "$4"
	has_logged "monitor$1" "$2 $3 $4"
	until_true 30 listed "$5"
	state 1 Connected Primary/Secondary UpToDate/UpToDate
	state 2 Connected Secondary/Primary UpToDate/UpToDate
	until_true 30 listed "n1 n2"
}
record n1 "n1 n2" '.state = "Running" | .seen = "Running" | .seen_node = "n1"'
# The host that notices nothing would ask to be listed again, and its peer must not confirm that.
outdated_by 1 Connected Primary/Secondary UpToDate/Diskless n1
outdated_by 1 StandAlone Primary/Unknown UpToDate/Outdated n1
outdated_by 1 Connected Primary/Secondary Diskless/UpToDate n2
outdated_by 2 Connected Secondary/Primary UpToDate/Diskless n2
outdated_by 2 WFConnection Secondary/Unknown Consistent/DUnknown n1
state 1 Connected Primary/Secondary UpToDate/UpToDate r 4 # a verify has found 4 KiB that differ
has_logged monitor1 "drbdadm disconnect r0"
until_true 30 listed n1
state 1 Connected Primary/Secondary UpToDate/UpToDate
until_true 30 listed "n1 n2"

echo "== the monitor stands in for a handler that has died"
state 1 WFConnection Primary/Unknown UpToDate/DUnknown s
until_true 30 state_has 1 " r-----"
assert_listed n1

echo "== a monitor that stops takes down only a Secondary"
kill "$monitor1" "$monitor2"
ends_with "$monitor1" 0
ends_with "$monitor2" 0
state_has 1 ro:Primary || fail "the Primary was taken down"
! state_has 2 ro: || fail "the Secondary is still up"

echo "== another pair of hosts may have a resource of the same name"
record n1 "n1 n2" '.constraints = [{kind: "node", values: ["n1", "n2"]}]'
expect 0 "" on n1 svc define app --on n3,n4 --data /srv/app,drbd=r0
expect 4 "only n1 has a current copy of db" drbd 1 fence-peer
