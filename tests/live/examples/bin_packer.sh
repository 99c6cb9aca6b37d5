#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# bin_packer.sh PROGRAM: the example fills the fullest host that fits, and gives all its reasons.
. "$(dirname "$0")/../lib.sh"
program=$1

pack() { printf '%s\n' "$@" | "$program"; } # LINE...

status=0
pack '# two hosts' '' \
	'host big {"cpu": 8000, "memory": 16384}' \
	'host fast {"cpu": 4000, "memory": 8192, "labels": {"disk": "ssd"}}' \
	'item cache 1000 1024' \
	'item web 1000 2048 [{"kind": "apart-from", "values": ["db"]}]' \
	'item index 3000 3072 [{"kind": "label-in", "key": "disk", "values": ["ssd"]}]' \
	'item db 2000 6144' >"$dir/packed" || status=$?
diff -u - "$dir/packed" <<-'END'
	db -> fast
	  big: fits, score -68750
	  fast: fits, score -37500
	index -> nowhere
	  big: its label disk is "", and not one of: ssd
	  fast: has 2000 of cpu left, 3000 needed
	  fast: has 2048 MiB of memory left, 3072 needed
	web -> big
	  big: fits, score -87500
	  fast: runs a workload to keep apart from: db
	cache -> fast
	  big: fits, score -78125
	  fast: fits, score -18750
	big: items 1, free cpu 7000, free memory 14336
	fast: items 2, free cpu 1000, free memory 1024
END
[ $status = 1 ] || fail "exit $status although an item fits nowhere"

expect 0 "a -> h" pack 'host h {"cpu": 1, "memory": 1}' 'item a 1 1'
expect 2 "bin_packer: h: " pack 'host h {"cpu": "many"}'
expect 2 "bin_packer: a: " pack 'item a 1 1 [{"kind": "nearby"}]'
expect 2 "a: expected CPU and MEMORY" pack 'item a 1'
expect 2 'rack: expected "host NAME JSON"' pack 'rack r 1'
