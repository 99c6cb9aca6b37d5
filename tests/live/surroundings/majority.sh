#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# No demotion, removal or leave loses the majority, unless it is forced.
# shellcheck source=tests/live/lib.sh
. "$(dirname "$0")/../lib.sh"

has_voters() { status_is a 'members | map(select(.role == "voter") | .name) | join(" ")' "$1"; }
lead() { on a cluster transfer a && status_is a state leader; }
# An election on a busy machine gives another error, and changes nothing either.
says() { [[ $(on "${@:2}" --timeout 2s 2>&1) == *"$1"* ]]; }
refused() {
	until_true 30 says "$@"
	has_voters "a b c" || fail "the voters have changed: ${*:2}"
}
# An attempt with an unknown outcome may have removed the member already.
removes() { on "$@" || [ $? = 4 ]; }

found a b c
for name in a b c; do member "$name"; done
settled a
until_true 30 lead

echo "-- a voter that has just stopped answering does not count"
freeze "${pid_of[c]}"
refused "1 of the 2 remaining voters available: c does not answer" a cluster remove b

echo "-- nor does one that is down, whoever is asked about whom"
crash c
refused "the cluster would lose its majority" b cluster demote b
refused "the cluster would lose its majority" a cluster remove a
refused "without b, no voter reaches 2 of the 2 remaining voters" b cluster leave
until_true 30 on a kv put /k 1

echo "-- a forced change is made, and the cluster continues when the voter is back"
until_true 30 lead
on a --timeout 2s cluster demote --force b && fail "a and b alone have committed it"
has_voters "a c" || fail "the forced demotion is not in the log"
member c
until_true 30 on a kv put /k 2
# b has never got the demotion, so it may have won the election and undone it.
until_true 30 removes a cluster remove --force b
until_true 30 has_voters "a c"

echo "-- the voter that is down can be removed"
join "$(invite a d voter)" d >/dev/null
member d
until_true 30 has_voters "a c d"
crash c
until_true 30 removes a cluster remove c
until_true 30 has_voters "a d"
until_true 30 on a kv put /k 3

echo "-- the last voter cannot leave"
until_true 30 removes a cluster remove d
until_true 30 says "no other voter can take over from a" a cluster leave
