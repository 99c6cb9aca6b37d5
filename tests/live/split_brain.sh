#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Members of a cluster and of those that were recovered from it meet, and both sides report it.
# restore_returns.sh has services. PLAIN=1 runs the members without keys. The argument "short" ends
# the test after the first alarm.
. "$(dirname "$0")/lib.sh"

[ -z "${PLAIN:-}" ] || plain=(--insecure-transport)

run() {
	local name
	for name in "$@"; do member "$name" --log-level info --election-timeout-ms 500 "${plain[@]}"; done
}
recover() { # SOURCE NAME ADDRESS: and starts it
	"$BLIXARD" recover --from "$dir/$1" --data-dir "$dir/$2" --name "$2" --member "$2=$3" \
		"${plain[@]}" --i-understand >/dev/null
	run "$2"
	ready "$2"
}
findings() { { on "$1" doctor -o json || true; } | jq -r '.findings[] | "\(.severity) \(.check): \(.text)"'; }
has_finding() { grep -qE "^$2" <<<"$(findings "$1")"; }
finds() { soon 30 has_finding "$@" || fail "$1 does not find \"$2\": $(findings "$1")"; }
alarm_is() { grep -qx "blixard_split_brain $2" <<<"$(on "$1" metrics)"; }
alarmed() { until_true 30 alarm_is "$1" 1; }
meets_nobody() { [[ $(on "$1" metrics) == *blixard_split_brain\ 0* && $(on "$1" metrics) != *related_member_info\{* ]]; }

found a b c
run a b c
ready a
settled a
on a snapshot save "$dir/a.db" >/dev/null
# The backup does not know this member.
at[d]=127.0.0.1:$(port)
join "$(invite a d)" d "${at[d]}" >/dev/null
[ -z "${PLAIN:-}" ] || cp "$dir/a/secret" "$dir/d/"
run d
ready d
stop a b c d

echo "-- a former member without a quorum is no second cluster, also at an address that the new one lacks"
recover a.db x "127.0.0.1:$(port)"
run b
finds x "warning related-cluster: .*\(b at ${at[b]}\) has no quorum, and runs no exclusive service"
finds b "critical split-brain: .*\(x at .*\) has a quorum"
alarm_is x 0 || fail "a minority has raised the alarm"
! has_finding x critical || fail "a minority is critical: $(findings x)"

echo "-- a former majority is, and each member knows it"
run c d
for name in x b c d; do alarmed "$name"; done
finds x "critical split-brain: .*d at ${at[d]}.* has a quorum"
finds d "critical split-brain: .*\(x at .*\) has a quorum"
expect 1 "Neither stops by itself, and each that has a quorum runs the jobs with a calendar" on x doctor
[[ $(on x status || true) == *"same history"* ]] || fail "status: $(on x status)"
for name in x b; do until_true 20 grep -q "split brain: " "$dir/$name.log"; done

echo "-- neither stops"
for name in x b; do expect 0 "" on "$name" kv put /goes-on 1; done
[ "${1:-}" != short ] || exit 0

echo "-- a second restore still knows the first cluster"
on x snapshot save "$dir/x.db" >/dev/null
stop x
recover x.db y "127.0.0.1:$(port)"
finds y "critical split-brain: .*b at ${at[b]}.* has a quorum"
finds b "critical split-brain: .*\(y at "

echo "-- it is enough that the former cluster dials"
on y kv rm /:config/recovered/former >/dev/null
on y snapshot save "$dir/y.db" >/dev/null
stop y
recover y.db z "${at[a]}"
[[ $(on z kv get /:config/recovered/former) != *"${at[b]}"* ]] || fail "z knows where b is"
finds z "critical split-brain: .*b at ${at[b]}.* has a quorum"
finds c "critical split-brain: .*\(z at ${at[a]}\)"

echo "-- the alarm ends when the other side is gone; a cluster of another history there changes nothing"
stop b c d
mv "$dir/b" "$dir/b.old"
mv "$dir/b.log" "$dir/b.old.log"
"$BLIXARD" cluster init --data-dir "$dir/b" --name b "b=${at[b]}" "${plain[@]}" &>/dev/null
run b
recover a.db w "127.0.0.1:$(port)" # dials the addresses of a and b
alarmed w
on z kv rm /:ancestry/secret >/dev/null
until_true 20 on z kv get /:ancestry/secret
for name in z w; do until_true 40 meets_nobody "$name"; done
grep -q "no longer answers at ${at[c]}" "$dir/z.log" || fail "the log does not say that it has ended"
meets_nobody b || fail "a stranger has learned of w: $(findings b)"
! grep -q related "$dir/b.log" || fail "a stranger has learned of w"
! grep -q "b at ${at[b]}" "$dir/w.log" || fail "w has believed a stranger"
