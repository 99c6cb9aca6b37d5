#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# All members come back at other addresses, and stay the same cluster.
# shellcheck source=tests/live/lib.sh
. "$(dirname "$0")/../lib.sh"

up() {
	for name; do
		member "$name"
	done
}
give() { "$BLIXARD" cluster set-addresses --data-dir "$dir/$1" "${@:2}"; }
lists() { status_is "$1" 'members | map("\(.name)=\(.address)") | join(" ")' "$2"; }

found a b c
up a b c
settled a
on a --timeout 20s kv put /k 1
id=$(status a cluster_id)
# a takes the former address of b.
new=("a=${at[b]}" "b=127.0.0.1:$(port)" "c=127.0.0.1:$(port)")

echo "-- only a stopped member takes them, and only a list that can work"
expect 5 "another process runs a member" give a "${new[@]}"
stop a b c
expect 2 "not in the list" give a "${new[@]:1}"
expect 2 "given twice" give a "${new[@]}" "d=${at[b]}"
expect 2 "one host" give a a=0.0.0.0:7400
expect 4 "no member there" give nothing "${new[@]}"

echo "-- a majority is enough, and the last member follows later"
for name in a b c; do give "$name" "${new[@]}"; done
up a b
until_true 30 lists a "${new[*]}"
up c
until_true 30 on c kv put /k 2
for name in a b c; do
	until_true 30 test ! -e "$dir/$name/addresses"
	[ "$(status "$name" cluster_id)" = "$id" ] || fail "$name is in another cluster"
done

echo "-- the addresses outlast a restart without the file"
stop a b c
up a b c
until_true 30 on b kv put /k 3
lists b "${new[*]}" || fail "the addresses have changed again"
