#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# One voter becomes two, three, two and one, with writes all the while. During each change a member
# is killed (SIGKILL) at a random instant, and comes back. No acknowledged write may be lost, and
# each change comes to its end. BLX_SEED repeats the instants, as far as the machine does.
. "$(dirname "$0")/lib.sh"

seed=${BLX_SEED:-$$}
echo "BLX_SEED=$seed"
RANDOM=$seed
names=()

run() { member "$1" --snapshot-entries 300; }
crash() { # NAME: at a random instant, and back a little later
	sleep "0.$(printf %03d $((RANDOM % 250)))" # the random instant
	kill -9 "${pid_of[$1]}"
	wait "${pid_of[$1]}" 2>/dev/null || true
	sleep "0.$(printf %03d $((RANDOM % 400)))" # it is away
	run "$1"
}

# write NUMBER: key after key, via whoever takes it; those that were acknowledged are written down.
write() {
	local i=0 name
	while [ -d "$dir" ] && [ ! -e "$dir/enough" ]; do
		i=$((i + 1))
		for name in a b c; do
			[ -S "$dir/$name.sock" ] || continue
			if on "$name" --timeout 2s kv put "/w/$1/$i" "$i" >/dev/null 2>&1; then
				echo "$i" >>"$dir/acked.$1"
				break
			fi
		done
		sleep 0.05 # a steady load, not the greatest
	done
}

# As any member tells that has a leader. That may be outdated, or not committed yet, unless a write
# through the member comes first.
is_exact=false
voters() {
	local name
	for name in "${names[@]}"; do
		! $is_exact || on "$name" kv put /exact 1 &>/dev/null || continue
		on "$name" --timeout 1s cluster members -o json 2>/dev/null |
			jq -r 'select(.leader != null) | [.members[] | select(.role == "voter") | .name] | sort | join(" ")' |
			grep . && return
	done
	echo none
}

# change VERB NAME VOTERS: asks again until those are the voters.
change() {
	local verb=$1 name=$2 wanted=$3 tries=0 deadline=$((SECONDS + 60)) via code
	until [ "$(voters)" = "$wanted" ]; do
		tries=$((tries + 1))
		[ $SECONDS -lt $deadline ] || fail "$verb $name: the voters are $(voters), not $wanted"
		via=${names[$((RANDOM % ${#names[@]}))]}
		code=0
		on "$via" --timeout 2s cluster "$verb" "$name" >"$dir/said" 2>&1 || code=$?
		# 2: it is no voter any more; 4: it is no member any more. The others may pass.
		case $code in
		0 | 1 | 3 | 5 | 6) ;;
		2) [ "$verb" = demote ] || fail "$verb $name: exit $code: $(cat "$dir/said")" ;;
		4) [ "$verb" = remove ] || fail "$verb $name: exit $code: $(cat "$dir/said")" ;;
		*) fail "$verb $name: exit $code: $(cat "$dir/said")" ;;
		esac
		sleep 0.05 # before it asks again
	done
	echo "ok: $verb $name: the voters are $wanted, after $tries asked"
}

# amid VICTIM VERB NAME VOTERS: the change, with a kill in it.
amid() {
	local victim=$1
	shift
	change "$@" &
	local changer=$!
	crash "$victim"
	wait "$changer" || fail "$* did not come to its end with $victim killed"
	is_exact=true change "$@" # the kill may have undone it
}

joins() { # MEMBER NAME
	local token said
	ready "$1" # it may have been killed a moment ago
	token=$(invite "$1" "$2") || fail "no token for $2"
	said=$(join "$token" "$2" 2>&1) || fail "$2 did not join: $said"
	names+=("$2")
	run "$2"
	ready "$2"
}

found a
names+=(a)
run a
ready a
for writer in 1 2 3; do
	write $writer &
	writers+=($!)
	pids+=($!)
done

joins a b
for victim in a b a; do
	echo "-- one voter becomes two and one again, $victim is killed"
	amid $victim promote b "a b"
	amid $victim demote b "a"
done
amid a promote b "a b"
joins a c
for victim in a b c; do
	echo "-- two voters become three and two again, $victim is killed"
	amid $victim promote c "a b c"
	amid $victim demote c "a b"
done

echo "-- two become one, another one: the first leaves"
amid b remove a "b"
kill -9 "${pid_of[a]}"
wait "${pid_of[a]}" 2>/dev/null || true
rm -f "$dir/a.sock"
names=(b c)
amid b promote c "b c"

touch "$dir/enough"
wait "${writers[@]}"
for name in b c; do kill -9 "${pid_of[$name]}"; wait "${pid_of[$name]}" 2>/dev/null || true; done
run b
run c
ready b
ready c
for writer in 1 2 3; do
	on b --timeout 10s kv ls "/w/$writer" | awk '{ print $1 }' | sed 's|.*/||' | sort >"$dir/kept" ||
		fail "the list cannot be read"
	sort "$dir/acked.$writer" >"$dir/asked"
	lost=$(comm -23 "$dir/asked" "$dir/kept" | wc -l)
	[ "$lost" -eq 0 ] || fail "$lost acknowledged writes of writer $writer are lost"
	echo "ok: writer $writer: $(wc -l <"$dir/asked") acknowledged writes, none lost"
done

echo "-- all are lost but one, which is recovered alone, and grows again"
kept=$(on b --timeout 10s kv ls /w/1 | wc -l)
for name in b c; do kill -9 "${pid_of[$name]}"; wait "${pid_of[$name]}" 2>/dev/null || true; done
expect 0 "" "$BLIXARD" recover --from "$dir/b" --data-dir "$dir/d" --name d \
	--member "d=127.0.0.1:$(port)" --i-understand
names=(d)
run d
ready d
joins d e
amid d promote e "d e"
ready d # it was killed a moment ago
ready e
expect 0 "revision" on e --timeout 10s kv put /after recovery
[ "$(on e --timeout 10s kv ls /w/1 | wc -l)" -ge "$kept" ] || fail "the recovery lost writes"
