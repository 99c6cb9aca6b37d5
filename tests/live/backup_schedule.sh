#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# A member takes backups on a schedule, keeps the last ones and ships them. The doctor and the
# metrics tell when that fails.
. "$(dirname "$0")/lib.sh"

export SHIP=$dir/shipped
# shellcheck disable=SC2016 # the member's shell expands it
copy='cp "$1" "$SHIP/"'
run() { member a --backup-dir "$dir/backups" --backup-keep 2 "$@"; }
stop_last() {
	kill "$pid"
	wait "$pid" || fail "a did not stop well"
}
kept() { find "$dir/backups" -name 'backup-*-a-*Z.db' ! -name 'backup-00000000-*' | sort; }
has_number() { kept | grep -- "-a-0000000[$1-9]-\|-a-000000[1-9][0-9]-"; }
metric() { on a metrics | awk -v name="blixard_backup_$1" '$1 == name { print int($2) }'; }
metric_is() { [ "$(metric "$1")" = "$2" ]; }

found a
expect 2 "require --backup-dir" "$BLIXARD" node run --data-dir "$dir/a" --backup-keep 3
expect 4 "$dir/no/dir" "$BLIXARD" node run --data-dir "$dir/a" --socket none --backup-dir "$dir/no/dir"

echo "-- a command that fails is reported, and repeated until it works"
mkdir "$dir/backups"
other=$dir/backups/backup-00000000-a-00000001-20200101T000000Z.db
touch "$other"
run --backup-every 300ms --backup-command "$copy"
ready a
on a kv put /x kept >/dev/null
diagnosed "the command that ships the backups of a fails" on a
grep -q "cannot ship a backup.*exited with 1: .*shipped" "$dir/a.log" || fail "the log lacks the cause"
mkdir "$SHIP"
until_true 20 metric_is is_unshipped 0

echo "-- the last two stay, and so do the files of another cluster"
until_true 20 has_number 5
has_value() { [ "$(sqlite3 -readonly "$(kept | tail -n 1)" "SELECT value FROM kv WHERE path = '/x'")" = kept ]; }
until_true 20 has_value
stop_last
[ -e "$other" ] || fail "the backup of another cluster was removed"
run --backup-every 60m
ready a
# The stop may have come between a new file and the removal of the oldest.
[[ $(kept | wc -l) == [23] ]] || fail "kept: $(kept)"
newest=$(kept | tail -n 1)
expect 0 kept sqlite3 "$newest" "SELECT value FROM kv WHERE path = '/x'"
expect 0 ": ok" "$BLIXARD" snapshot verify "$(find "$SHIP" -name '*.db' | sort | head -n 1)"

echo "-- a restart knows the age of the newest, and makes none before it is due"
until_true 20 metric_is interval_seconds 3600
[ "$(metric age_seconds)" -lt 600 ] || fail "the age is $(metric age_seconds)"
stop_last
[ "$(kept | tail -n 1)" = "$newest" ] || fail "a backup was made before it was due"

echo "-- a file from a clock that was ahead delays nothing; a stop ends a command that hangs"
mv "$newest" "${newest%-*}-20990101T000000Z.db"
# shellcheck disable=SC2016 # the member's shell expands it
run --backup-every 60m --backup-command 'echo $$ >"$SHIP/pid"; exec sleep 600'
until_true 20 test -s "$SHIP/pid"
stop_last
is_gone() { ! grep -qs '^State:.[RSD]' "/proc/$(cat "$SHIP/pid")/status"; }
until_true 20 is_gone

echo "-- the next start ships that file"
newest=$(kept | tail -n 1)
[[ $newest != *2099* ]] || fail "the file from the future counts as the newest"
[ "$(kept | wc -l)" = 2 ] || fail "kept: $(kept)"
run --backup-every 60m --backup-command "$copy"
until_true 20 cmp "$newest" "$SHIP/${newest##*/}"
stop_last

echo "-- a directory that cannot be written is reported, until it can"
run --backup-every 300ms
ready a
until_true 20 metric_is interval_seconds 0
block() { mv "$dir/backups" "$dir/moved.$RANDOM" && ln -sT /dev/null "$dir/backups"; }
until_true 20 block
diagnosed "the backups of a fail; its newest is 0 min old" on a
rm "$dir/backups"
until_true 20 metric_is is_failing 0
