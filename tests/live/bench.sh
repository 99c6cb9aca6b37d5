#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# The benchmark runs to its last section, gives a figure for each load, and fails where a section
# fails. What it measures here is nothing: the loads are short.
. "$(dirname "$0")/lib.sh"
bench=$(dirname "$0")/../../bench/run
: "${BLX_BENCH_BUILD:?the build directory}"

mkdir "$dir/data"
measure() { "$bench" -d "$dir/data" -o "$dir/results" -t 400 -k 5000 -r 1 "$@" >"$dir/out" 2>"$dir/err"; }
figure() { # SECTION WHAT: whether there is one
	jq -se --arg section "$1" --arg what "$2" \
		'any(.section == $section and (.what | startswith($what)) and .median > 0)' \
		"$dir/results/figures.jsonl" >/dev/null || fail "no figure of $1: $2"
}

echo "-- the quick sections measure, and leave nothing"
measure process sockets place query || fail "bench/run: $(cat "$dir/err")"
figure process "put 256 B at the follower, 512 writers"
figure process "leadership transferred"
figure sockets "linearizable read, 64 readers"
figure sockets "put 1 MiB"
figure sockets "the disk"
figure place "place one service among 10,000 nodes"
figure query "read a group of the view"
jq -se 'map(select(.peer == "libraft")) | length >= 6 and all(.ratio > 0)' \
	"$dir/results/figures.jsonl" >/dev/null || fail "ratios to libraft are missing"
grep -q 'of libraft' "$dir/out" || fail "the table has no ratios"
python3 -c 'import sys, xml.dom.minidom; xml.dom.minidom.parse(sys.argv[1])' \
	"$dir/results/puts-by-writers.svg" || fail "the picture is not XML"
[ -z "$(ls "$dir/data")" ] || fail "it left $(ls "$dir/data")"
echo "ok $(tail -n 1 "$dir/out")"

echo "-- another build takes the place of the peers"
measure -c "$BLX_BENCH_BUILD" process sockets || fail "bench/run: $(cat "$dir/err")"
jq -se 'map(select(.what | startswith("put 256 B"))) | (map(.section) | unique) == ["process", "sockets"]
	and all(.peer == "other" and .ratio > 0)' "$dir/results/figures.jsonl" >/dev/null ||
	fail "ratios to the other build are missing: $(cat "$dir/out")"

echo "-- services start and fail over, and dqlite is compared if it was built"
measure -s 40 -m 4 services dqlite || fail "bench/run: $(cat "$dir/err")"
figure services "40 services, 4 members: a host is killed"
[ ! -e "$BLX_BENCH_BUILD/bench/bench-dqlite" ] || figure dqlite "put 256 B, 512 writers, batched"

echo "-- 24 members share the puts, and group 0 has no part in them"
measure scaling || fail "bench/run: $(cat "$dir/err")"
jq -se 'map(select(.what == "128 writers a member, 24 members")) | INDEX(.unit)
	| (.["kB sent per 1,000 puts"].ratio // 1) < 0.25
	and (.["entries of group 0 per 1,000 puts"].median // 1000) < 10' \
	"$dir/results/figures.jsonl" >/dev/null || fail "shards do not scale: $(cat "$dir/out")"

echo "-- a section that fails, fails the run; the others measure"
mkdir -p "$dir/broken/bench"
printf '#!/bin/sh\necho no luck >&2\nexit 1\n' >"$dir/broken/bench/bench-store"
chmod +x "$dir/broken/bench/bench-store"
ln -s "$BLX_BENCH_BUILD"/bench/bench-{place,load} "$dir/broken/bench"
if BLX_BENCH_BUILD="$dir/broken" measure query place; then
	fail "bench/run ended well: $(cat "$dir/out")"
fi
grep -q "query failed: bench-store.*no luck" "$dir/err" || fail "it does not say what failed: $(cat "$dir/err")"
figure place "place one service among 10,000 nodes"
expect 2 "no such directory" "$BLX_BENCH_BUILD/bench/bench-members" "$dir/nowhere" 100 1000
expect 1 "bench: " "$BLX_BENCH_BUILD/bench/bench-load" "unix:$dir/nowhere"
