#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# A voter of a group of two is lost after the map has replaced it, and before the group has. That is
# also the state after the removal of a frozen voter that still seems to be up.
# shellcheck source=tests/live/lib.sh
. "$(dirname "$0")/lib.sh"

run() {
	local name
	for name in "$@"; do
		member "$name"
	done
	for name in "$@"; do ready "$name"; done
}
shards() { on "$1" shard status -o json | jq -er "$2"; }
recover() { "$BLIXARD" recover --group 1 --data-dir "$dir/$last" --i-understand; }
has_value() { [ "$(on "$1" kv get --consistent /s/kept)" = 1 ]; }
leads() { on "$1" --timeout 5s cluster transfer "$1" && status_is "$1" leader "$1"; }
is_replaced() {
	leads "$spare" || return
	! on "$spare" --timeout 1s cluster remove "$lost" &&
		grep -q "cannot open a replica of group 1" "$dir/$spare.log"
}
remove_lost() {
	until_true 30 shards "$spare" '.groups[1].leader == null'
	until_true 30 on "$spare" kv put /plain 1
	expect 0 "" on "$spare" --timeout 30s cluster remove --force "$lost"
	# The member has stored the removal once it has applied a later write.
	on "$last" --timeout 20s kv put /plain 2 >/dev/null
}

found a b c
run a b c
on a --timeout 20s config set groups.replicas 2 >/dev/null
on a --timeout 60s shard add s /s --groups 1 --slots 2 --wait >/dev/null
last=$(shards a '.groups[1].voters[0]')
lost=$(shards a '.groups[1].voters[1]')
spare=$(shards a '(.groups[0].voters - .groups[1].voters)[0]')
on a --timeout 20s kv put /s/kept 1 >/dev/null

echo "-- $lost is to leave, but $spare cannot open a replica yet; then $lost freezes"
touch "$dir/$spare/groups"
until_true 30 is_replaced
for name in "$lost" "$last" "$spare"; do freeze "${pid_of[$name]}"; done
for name in "$last" "$spare"; do cp -a "$dir/$name" "$dir/$name.image"; done
kill -CONT "${pid_of[$last]}" "${pid_of[$spare]}"
remove_lost
until_true 20 shards "$last" ".groups[1].wanted | index(\"$spare\") == null"
on "$last" --timeout 20s kv put /plain 3 >/dev/null
crash "$last"
expect 0 "made: $last the only voter" recover
rm "$dir/$spare/groups"
run "$last"
until_true 30 has_value "$spare"
until_true 60 shards "$spare" ".groups[1].voters | sort == ([\"$last\", \"$spare\"] | sort)"

echo "-- instead all members crash, so none knows the group's voters: the advice is followed"
crash "$lost" "$last" "$spare"
for name in "$last" "$spare"; do
	rm -r "${dir:?}/$name" "$dir/$name".sock*
	mv "$dir/$name.image" "$dir/$name"
done
run "$last" "$spare"
remove_lost
crash "$last"
expect 5 'stop all members, and run "blixard recover"' recover
crash "$spare"
expect 0 "" "$BLIXARD" recover --from "$dir/$last" --from "$dir/$spare" --data-dir "$dir/new" \
	--name new --member "new=127.0.0.1:$(port)" --i-understand
run new
until_true 30 has_value new
