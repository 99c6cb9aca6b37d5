#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# SQL and backups over groups that the asked member does not have, and over one without a quorum.
. "$(dirname "$0")/lib.sh"

found a b c
for name in a b c; do member "$name"; done
ready a
settled a

# With one replica of each group, each member lacks some. Large values take several pieces.
on a kv put /:config/groups.replicas 1 >/dev/null
head -c 300000 /dev/zero | tr '\0' x >"$dir/large"
for i in $(seq 12); do
	on a kv put "/acct/$i/balance" 100 >/dev/null
	on a kv put "/acct/$i/photo" - <"$dir/large" >/dev/null
done
on a kv put /:shards/acct '{"prefix": "/acct", "slots": 12, "groups": [1, 2, 3]}' >/dev/null

totals="SELECT count(*) || ':' || sum(length(value)) FROM kv WHERE path GLOB '/acct/*'"
whole=24:3600036
is_spread() { [ "$(cat "$dir"/[abc].log | grep -c 'slots have moved from group 0')" -ge 3 ]; }
until_true 30 is_spread
for name in a b c; do
	expect 0 "$whole" on "$name" --timeout 20s sql "$totals"
done
expect 0 saved on b --timeout 20s snapshot save "$dir/backup.db"
expect 0 ok "$BLIXARD" snapshot verify "$dir/backup.db"

if [ "$(id -u)" = 0 ]; then # only root can become another user
	chmod 755 "$dir"
	chmod 666 "$dir/a.sock"
	on a config set acl.enabled 1 >/dev/null
	on a acl set teller uid:1234 '/acct/7/**' read,list >/dev/null
	for name in b c; do until_true 20 on "$name" kv get --consistent /:acl/teller; done
	expect 0 2:300003 setpriv --reuid=1234 --regid=1234 --clear-groups \
		"$BLIXARD" --socket "$dir/a.sock" --timeout 20s sql "$totals"
fi

# Without a group, only what needs it fails. The system group may have to elect a leader first.
for lost in c b; do
	[ -z "$(ls "$dir/$lost/groups" 2>/dev/null)" ] || break
done
group=$(ls "$dir/$lost/groups" | head -n 1)
kill -9 "${pid_of[$lost]}"
wait "${pid_of[$lost]}" 2>/dev/null || true
is_named() { [[ $(on a --timeout 3s "$@" 2>&1) == *"needs group "[123]": no quorum"* ]]; }
until_true 30 is_named sql "$totals"
until_true 30 is_named snapshot save "$dir/none.db"
[ ! -e "$dir/none.db" ] || fail "a file without group $group was saved"
expect 0 /:shards/acct on a sql "SELECT path FROM kv WHERE path GLOB '/:shards/*'"

expect 0 made "$BLIXARD" recover --from "$dir/backup.db" --data-dir "$dir/n" --name n \
	--member "n=127.0.0.1:$(port)" --i-understand
member n
until_true 30 grep -q 'slots have moved from group 0' "$dir/n.log"
expect 0 "$whole" on n --timeout 20s sql "$totals"
