#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# The watermarks tell "recover" which directories are old copies.
. "$(dirname "$0")/lib.sh"

recover() { # SOURCE... [-- OPTION...]
	local from=()
	while [ $# -gt 0 ] && [ "$1" != -- ]; do
		from+=(--from "$dir/$1")
		shift
	done
	rm -rf "$dir/new"
	BLIXARD_SOCKET=$dir/${host:-none}.sock "$BLIXARD" recover "${from[@]}" --data-dir "$dir/new" \
		--name new --member new=127.0.0.1:7400 --i-understand "${@:2}"
}
run() {
	local name
	for name in "$@"; do member "$name" --election-timeout-ms 300; done
	for name in "$@"; do ready "$name"; done
}

found other
run other
settled other
stop other
found a b c
run a b c
settled a
on a snapshot save "$dir/a.db" >/dev/null
stop a b c
for name in a b; do cp -a "$dir/$name" "$dir/$name.old"; done
run a b c
on a kv put /late 1 >/dev/null
for name in a b c; do until_true 20 on "$name" kv get /late; done
stop a b c

echo "-- a group is complete without a condition only if watermarks vouch for a majority"
expect 0 $'2 of 3 voters were read: complete\n' recover a b a.sock.watermark b.sock.watermark
expect 0 "complete, unless a directory is an old copy" recover a b a.sock.watermark
expect 0 "b.old comes without its watermark" recover a.old b.old

echo "-- old copies lack an acknowledged write, by any watermark of their cluster"
expect 5 "by the watermark $dir/a.sock.watermark" recover a.sock.watermark a.old b.old
expect 5 "lacks acknowledged writes" recover a.old b.old c.sock.watermark
expect 0 "1 of 3 voters were read: may be behind" recover a.old b.old a.sock.watermark -- --accept-loss

echo "-- the watermark of this host needs no option, and changes nothing for a backup"
host=a expect 5 "lacks acknowledged writes" recover a.old
host=a expect 0 "a has all that its watermark names" recover a
host=a expect 0 "a snapshot file" recover a.db

echo "-- an old copy does not count beside a current directory"
host=a expect 0 "1 of 3 voters were read: may be behind" recover a.old b
host=a expect 0 "a.old lacks entries that its member had stored" recover a.old b

echo "-- other files"
host=other expect 0 "is not of these members" recover a.old
printf damage | dd of="$dir/a.sock.watermark" bs=1 seek=20 conv=notrunc status=none
host=a expect 0 "is damaged, and is not used" recover a.old
echo text >"$dir/a.sock.watermark"
host=a expect 0 "comes without its watermark" recover a.old
expect 2 "it is a watermark; give the data directory too" recover b.sock.watermark
