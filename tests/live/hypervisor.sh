#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# blixard-helper with a real QEMU. The directories a and b stand for two hosts. One guest boots
# once, and moves between them. Its stamps prove that it never ran twice and lost no write.
. "$(dirname "$0")/lib.sh"
here=$(cd "$(dirname "$0")" && pwd)

shared='"disks": [{"path": "disk.img", "shared": true}]'
local='"disks": [{"path": "disk.img", "shared": false}], "mirror": true'
declare -A qemu key

request() { echo "{\"verb\": \"$1\", \"name\": \"web\"${2:+, $2}}"; }
ask() { "$BLIXARD_HELPER" vm --dir "$dir/$1" --request "$(request "$2" "${3:-}")"; } # HOST VERB FIELDS
field() { ask "${@:2}" | jq -er "select(.code == \"BLX_OK\").$1" || fail "no $1: ${*:2}"; }

start() { # HOST [VARIABLE=VALUE]
	(cd "$dir/$1/web" && exec env BLIXARD_EPOCH=1 "${@:2}" current/bin/microvm-run) \
		>>"$dir/$1.log" 2>&1 &
	qemu[$1]=$!
	pids+=("$!")
}
has_ended() { ! grep -qs '^State:.[^Z]' "/proc/${qemu[$1]}/status"; }

stamps() { "$here/stamps.py" "$dir/$1/web/disk.img" | jq ".$2"; } # HOST FIELD
stamps_above() { [ "$(stamps "$1" stamps)" -gt "$2" ]; }
runs() { until_true 30 stamps_above "$1" $(($(stamps "$1" stamps) + 1)); }

# receive HOST FROM EPOCH DISKS: starts a target; $to has the fields for send.
receive() {
	local address
	start "$1" BLIXARD_INCOMING=1
	address=$(field address "$1" receive \
		"\"epoch\": $3, \"host\": \"127.0.0.1\", \"key\": \"${key[$2]}\", $4")
	to="\"epoch\": $3, \"address\": \"$address\", $4, \"timeout_ms\": 60000"
}
send() { ask "$1" send "$to, \"key\": \"${key[$2]}\"${3:+, $3}"; } # HOST TO [FIELDS]

# hand_over FROM TO EPOCH
hand_over() {
	expect 0 BLX_OK ask "$2" await "\"epoch\": $3"
	expect 0 "\"sent\":$3" ask "$1" shutdown
	has_ended "$1" || fail "QEMU outlives its shutdown"
	expect 0 '"resumed":true' ask "$2" wake "\"epoch\": $3"
	runs "$2"
}

# console HOST LINE TEXT: types the line, and waits for the text.
console() {
	rm -f "$dir/console.out"
	{
		request console
		echo "$2"
		soon 30 grep -q "$3" "$dir/console.out"
	} | "$BLIXARD_HELPER" vm --dir "$dir/$1" >"$dir/console.out" || fail "console: $2"
}

echo "== a guest boots"
for host in a b; do
	"$BLIXARD" vm create web --dir "$dir/$host" --kernel "$GUEST_KERNEL" --initrd "$GUEST_INITRD" \
		--memory 96 --image disk.img --net user --notify --append "quiet guest.deaf"
	key[$host]=$(field key $host inspect)
done
truncate -s 4M "$dir/a/web/disk.img"
ln "$dir/a/web/disk.img" "$dir/b/web/"
for host in a b; do
	expect 0 BLX_OK ask $host prepare \
		"$shared, \"networks\": [{\"address\": \"10.0.2.15/24\", \"mac\": \"02:00:00:00:00:2a\"}]"
done
start a
expect 0 BLX_OK ask a wake '"epoch": 1'
until_true 120 grep -q 'guest: ready' "$dir/a.log"
runs a
expect 0 '"cold":""' ask a inspect "$shared"
console a 'ip address show eth0' 'inet 10.0.2.15/24'
grep -q 02:00:00:00:00:2a "$dir/console.out" || fail "the guest has another MAC"
[ "$(cd "$dir/a/web" && current/bin/microvm-balloon 92)" -lt 96 ] || fail "no balloon"

echo "== a wrong key is refused, and the right one moves the guest"
receive b a 2 "$shared"
expect 1 BLX_EFAILED send a a
runs a
expect 0 '"progress":{"copied":' send a b
expect 0 BLX_OK send a b
hand_over a b 2

echo "== the source resumes after a complete migration, and the stale copy is discarded"
receive a b 3 "$shared"
expect 0 BLX_OK send b a
expect 0 BLX_OK ask a await '"epoch": 3'
expect 0 BLX_OK ask b wake '"epoch": 2'
runs b
expect 0 '"discarded":true' ask a wake '"epoch": 4'
has_ended a || fail "the stale copy still exists"

echo "== a disk is not mirrored onto itself"
sizes="\"sizes\": \"$(field sizes b inspect "$local")\""
expect 1 BLX_EINUSE ask a prepare "$local, $sizes, \"replace\": true"

echo "== a mirror is canceled halfway"
rm "$dir/a/web/disk.img"
expect 0 BLX_OK ask a prepare "$local, $sizes"
receive a b 5 "$local"
to=${to/60000/1500}
expect 1 BLX_ETIMEOUT send b a '"bandwidth": 4000000'
expect 0 BLX_OK ask b wake '"epoch": 2'
runs b
expect 1 BLX_EFAILED ask a await '"epoch": 5'
expect 0 BLX_OK ask a shutdown

echo "== a mirror moves the disk with the guest"
receive a b 6 "$local"
expect 0 BLX_OK ask a prepare "$local, $sizes"
expect 0 BLX_OK send b a
cmp "$dir"/[ab]/web/disk.img || fail "the disks differ"
hand_over b a 6
expect 1 "use --replace" ask a prepare "$local, $sizes"

echo "== shutdown has a deadline, and ends a guest that listens"
expect 1 BLX_ETIMEOUT ask a shutdown '"timeout_ms": 500'
runs a
console a "printf '#!/bin/sh\npoweroff -f\n' >/etc/acpi/PWRF/00000080; echo \$((6 * 7))!" '42!'
(cd "$dir/a/web" && timeout 60 current/bin/microvm-shutdown) || fail "microvm-shutdown"
has_ended a || fail "QEMU outlives microvm-shutdown"

expect 0 '"boots": 1, "epochs": [1]' "$here/stamps.py" "$dir/a/web/disk.img"
