#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# split_brain.sh COMMIT: a former cluster of release 0.4 cannot report, and its successor says what it knows.
# shellcheck source-path=SCRIPTDIR disable=SC2154 # dir and at are of lib.sh
here=$(dirname "$0")
. "$here/../live/lib.sh"

old=$("$here/build.sh" "$1")
# Meson points the variable at this build's library, which the other command would load.
as_old() { BLIXARD=$old LD_LIBRARY_PATH='' "$@"; }
recover() { # SOURCE NAME ADDRESS: and starts it
	"$BLIXARD" recover --from "$dir/$1" --data-dir "$dir/$2" --name "$2" --member "$2=$3" --i-understand >/dev/null
	member "$2"
	ready "$2"
}
finds() { diagnosed "$2" on "$1"; }
alarm_is() { grep -qx "blixard_split_brain $2" <<<"$(on "$1" metrics)"; }

as_old found a b c
for name in a b c; do as_old member $name; done
ready a
settled a
status_is a cluster_version 6 || fail "the former cluster is not of release 0.4"
as_old on a kv put /:nodes/far '{"address":"192.0.2.9"}' >/dev/null
as_old on a snapshot save "$dir/a.db" >/dev/null
as_old on a kv rm /:nodes/far >/dev/null
stop a b c

echo "-- its backup lists no members, so the addresses of its nodes serve"
"$BLIXARD" recover --from "$dir/a.db" --data-dir "$dir/unstarted" --name u --member u=127.0.0.1:7411 \
	--i-understand >/dev/null
expect 0 '"member":"far@192.0.2.9:7411"' sqlite3 "$dir"/unstarted/snapshots/*.db \
	"SELECT value FROM kv WHERE path = '/:config/recovered/former'"

echo "-- a minority gets a warning"
recover a x "127.0.0.1:$(port)"
as_old member b
finds x "(b at ${at[b]}) cannot say whether it has a quorum"
alarm_is x 0 || fail "a minority has raised the alarm"

echo "-- a majority of the voters, known by their keys, raises the alarm"
as_old member c
finds x "has a majority of its voters, and cannot say what it runs"
alarm_is x 1 || fail "no alarm"
expect 0 "" on b --timeout 20s kv put /goes-on 1

echo "-- also after a second restore, and after the former cluster's upgrade"
on x snapshot save "$dir/x.db" >/dev/null
stop x b c
for name in a b c; do member $name; done
until_true 30 status_is b cluster_version 7
recover x.db y "127.0.0.1:$(port)"
finds y "has a majority of its voters, and cannot say what it runs"

echo "-- a stranger with the name and the address of a former member lacks its key"
stop y a b c
rm -r "$dir/b"
"$BLIXARD" cluster init --data-dir "$dir/b" --name b "b=${at[b]}" &>/dev/null
for name in b c; do member $name; done
for name in b c; do until_true 20 on $name cluster status; done
member y
finds y "(c at ${at[c]}) cannot say"
sleep 6 # longer than the pause between two dials
finds y "(c at ${at[c]}) cannot say"
alarm_is y 0 || fail "a stranger has counted as a voter"
