#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# A member that starts without the latest entries: rebuilt, new, or with a disk that went back. Keys,
# addresses and access rules have changed since the beginning of the log.
# shellcheck source=tests/live/lib.sh
. "$(dirname "$0")/lib.sh"

up() { # NAME...
	local name
	for name in "$@"; do
		member "$name" --log-bytes 1073741824 # so that an idle member takes no snapshot
	done
	for name in "$@"; do until_true 20 on "$name" cluster status; done
}
rebuild() { "$BLIXARD" node rebuild --data-dir "$dir/$1" "${@:2}"; }
ask() { on "$1" --timeout 30s "${@:2}" >/dev/null; }
is_quiet() { ! grep 'diverged\|went back\|differs' "$dir/$1.log"; }
has_ended() { ! kill -0 "${pid_of[$1]}"; }
alice_reads() { "$BLIXARD" --credentials "$dir/alice.cred" --socket "tls://${at[$1]}" --timeout "$2" kv get /x; }

echo "== no rebuild while a member might still be downgraded"
found a b c
up a b
ready a
ask a kv put /x secret
crash b
expect 1 "needs cluster version 4" rebuild b --force
up b c
settled a

echo "== a disk that went back does not bring a removed client back"
token=$(on a token create --name alice --role client 2>/dev/null)
expect 0 "" "$BLIXARD" client enroll --token "$token" --credentials "$dir/alice.cred"
ask a acl set alice client:alice /x read
ask a config set acl.enabled 1
ask a kv put /x secret
until_true 20 same_status a c revision
expect 0 secret alice_reads c 20s
crash c
cp -a "$dir/c" "$dir/c.image"
up c
ask c client rm alice
kill "${pid_of[c]}" # it completes its watermark
wait "${pid_of[c]}"
crash a b
rm -r "$dir/c"
mv "$dir/c.image" "$dir/c"
up c
alice_reads c 1s && fail "the removed client reads again"
up a b
for name in a b c; do ready "$name"; done

echo "== the keys and addresses change, after more entries than one message takes"
head -c 900000 /dev/urandom >"$dir/large"
for i in {1..4}; do ask a kv put "/large$i" - <"$dir/large"; done
for name in a b c; do ask "$name" node rotate-key; done
crash a b c
addresses=()
for name in a b c; do addresses+=("$name=127.0.0.1:$(port)"); done
for name in a b c; do
	expect 0 "" "$BLIXARD" cluster set-addresses --data-dir "$dir/$name" "${addresses[@]}"
done
up b c
ready b
ask b kv put /last 1

echo "== a rebuilt member gets the whole log, and so does a new one"
if [ "$(id -u)" -eq 0 ]; then
	chown -R 1 "$dir/a"
	expect 7 "run this as that user" rebuild a --force
	chown -R 0 "$dir/a"
fi
cp -a "$dir/a" "$dir/a.trial"
expect 0 emptied rebuild a.trial --force
copy=$dir/a/$(basename "$dir"/a.trial/before-rebuild-*)
mkdir "$copy" # so the copy of the replica cannot be written
expect 0 "warning: the replica of group 0 is emptied without a copy" rebuild a --force
rmdir "$copy"
up a
join "$(invite b d)" d >/dev/null
up d
for name in a d; do
	until_true 30 on "$name" kv get /last
	on "$name" metrics | grep -x 'blixard_snapshots_installed_total 0' || fail "$name got a snapshot"
done
for name in a b d; do is_quiet "$name" || fail "a false alarm at $name"; done
crash a b c d

echo "== a replica of another group differs, and is rebuilt"
# The learner forwards its reads of that group, so only its log shows what it has.
learner_has() { grep -rqaP ":services\\x00$1" "$dir/learner/wal"; }
found one
up one
settled one
join "$(invite one learner)" learner >/dev/null
up learner # it has a replica of each group with services
ask one shard add svc /:services --groups 1 --wait
ask one svc define first
until_true 20 learner_has first
crash one
cp -a "$dir/one" "$dir/one.image"
up one
ask one svc define lost
until_true 20 learner_has lost
crash one learner
rm -r "$dir/one"
cp -a "$dir/one.image" "$dir/one"
up one
for i in {1..4}; do ask one svc define "second$i"; done
member learner
until_true 30 has_ended learner
grep -qx "group 1" "$dir/learner/diverged" || fail "$(cat "$dir/learner/diverged")"
expect 0 emptied rebuild learner
plan_recovery() {
	"$BLIXARD" recover --from "$dir/learner" --from "$dir/one.image" --data-dir "$dir/unused" \
		--name one --member one=127.0.0.1:1
}
expect 1 "that replica may have diverged" plan_recovery
expect 1 "To take the replica of one instead" plan_recovery
up learner
until_true 30 on learner shard status --wait
learner_has second4 || fail "the learner is settled before it has refilled its replica"
until_true 30 on learner svc status second4
expect 4 "" on learner svc status lost
