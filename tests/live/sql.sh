#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Two members: SQL over the live store, and what other programs make of what is exported.
. "$(dirname "$0")/lib.sh"

names=(a b)
found "${names[@]}"
# Of two voters, either causes an election if it is paused for most of this timeout.
for name in "${names[@]}"; do member "$name" --election-timeout-ms 2000; done
for name in "${names[@]}"; do ready "$name"; done

on a kv put /instances/web '{"node": "n1", "mem": 100}' >/dev/null
on a kv put /instances/db '{"node": "n2", "mem": 300}' >/dev/null
on a kv put /instances/cache '{"node": "n1", "mem": 50}' >/dev/null
printf '\xff\x00' | on a kv put /blob >/dev/null
on a kv put '/odd%2Aname' 'two words' >/dev/null
by_node="SELECT json_extract(value,'\$.node') AS node, count(*) AS n FROM kv \
WHERE path GLOB '/instances/*' GROUP BY node ORDER BY node"

settled a
echo "-- SQL"
[ "$(on b sql --consistent "$by_node" -o json | jq -c '[.node, .n]' | paste -sd' ')" = '["n1",2] ["n2",1]' ] ||
	fail "by node: $(on b sql "$by_node")"
expect 0 "node  n" on b sql "$by_node"
expect 0 "/instances/db" on b sql "SELECT path FROM kv WHERE json_extract(value,'\$.mem') > ?1 + 0 \
AND path GLOB '/instances/*'" 200
[ "$(echo 'SELECT count(*) AS n FROM kv' | on a sql - -o json)" = '{"n":7}' ] || fail "from standard input"
expect 2 "no such column" on a sql "SELECT color FROM kv"
expect 2 "may not be modified" on a sql "DELETE FROM kv"
expect 2 "only statements that read" on a sql "PRAGMA user_version"
[ "$(on a sql "SELECT count(*) AS n FROM kv" -o json)" = '{"n":7}' ] || fail "something was changed"

endless="WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n) SELECT count(*) FROM n"
ask_endless() { # COUNT TIMEOUT: in the background; their pids are in $many
	local i
	many=()
	for ((i = 0; i < $1; i++)); do
		"$BLIXARD" --socket "$dir/a.sock" --timeout "$2" sql "$endless" >>"$dir/endless" 2>&1 &
		many+=("$!")
		pids+=("$!")
	done
}

echo "-- many without an end: some have to try again, and writes do not wait for the others"
ask_endless 20 2m
until_true 20 grep -q "statements are under way here" "$dir/endless"
for i in 1 2 3; do expect 0 "revision" on a kv put /while "$i"; done
expect 1 "statements are under way here" on a sql "SELECT 1" # so they have run all the time

echo "-- they end with their clients"
kill "${many[@]}" 2>/dev/null || true # those that were refused have ended
until_true 20 on a sql "SELECT 1"

echo "-- and at their timeout, whether they run or wait"
began=$(date +%s%3N)
ask_endless 3 1s
for one in "${many[@]}"; do
	status=0
	wait "$one" || status=$?
	[ "$status" -eq 6 ] || fail "it ended with $status: $(cat "$dir/endless")"
done
took=$(($(date +%s%3N) - began))
[ "$took" -lt 3000 ] || fail "they took $took ms"
expect 0 "8" on a sql "SELECT count(*) FROM kv"

echo "-- what is exported is read by others"
on a --timeout 30s snapshot save "$dir/export.db" >/dev/null
[ "$(sqlite3 "$dir/export.db" "$by_node")" = $'n1|2\nn2|1' ] || fail "sqlite3 reads something else"
python3 - "$dir/export.db" <<'END' || fail "Python reads something else"
import json, sqlite3, sys
db = sqlite3.connect("file:%s?mode=ro" % sys.argv[1], uri=True)
rows = dict(db.execute("SELECT path, value FROM kv"))
assert rows["/blob"] == b"\xff\x00", rows
assert rows["/odd%2Aname"] == "two words", rows
assert json.loads(rows["/instances/db"])["mem"] == 300, rows
assert db.execute("SELECT count(*) FROM meta WHERE key = 'cluster_id'").fetchone() == (1,)
END
[ "$(on a kv ls /instances --values -o json | jq -c '[.entries[] | .value | fromjson | .mem] | add')" = 450 ] ||
	fail "jq reads something else: $(on a kv ls /instances --values -o json)"
[ "$(sqlite3 -json "$dir/export.db" "SELECT path, value FROM kv WHERE path LIKE '/instances/%'" |
	jq '[.[].value | fromjson | .mem] | add')" = 450 ] || fail "jq behind sqlite3 reads something else"
echo "ok"
