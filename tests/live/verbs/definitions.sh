#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# What define, set and apply do to a definition, and what they refuse.
# shellcheck source=tests/live/lib.sh
. "$(dirname "$0")/../lib.sh"

echo "-- a bundle may lie in the data directory"
"$BLIXARD" cluster init --bundle "$dir" "a=127.0.0.1:$(port)" >/dev/null 2>&1
mkdir "$dir/a"
mv "$dir/a.bundle" "$dir/a/"
expect 0 initialised "$BLIXARD" cluster init --data-dir "$dir/a" --from "$dir/a/a.bundle"
[ ! -e "$dir/a/a.bundle" ] || fail "the bundle is left"
member a
ready a
b() { on a --timeout 20s "$@"; }
has() { # FILTER: of the record of web
	b svc show web -o json | jq -e "$1" >/dev/null || fail "not $1: $(b svc show web)"
}
has_rules() { # TEXT: its constraints, each as KIND:KEY=VALUES
	has "[.constraints[] | .kind + \":\" + .key + \"=\" + (.values | join(\",\"))] | join(\" \") == \"$1\""
}

expect 0 "" b kv put /:nodes/n2 '{}'

echo "-- define replaces, and says what it has dropped"
full=(--cpu 100 --not-on n2 --stop-timeout 60s -- /usr/bin/web --port 80)
[ -z "$(b svc define web "${full[@]}" 2>&1)" ] || fail "a new service prints something"
[ -z "$(b svc define web "${full[@]}" 2>&1)" ] || fail "the same definition prints something"
[ -z "$(b svc define web --memory 400 2>"$dir/said")" ] || fail "define prints on standard output"
for text in replaced "cpu: 100 -> 0" "memory: 0 -> 400" "stop_timeout: 60000" n2 /usr/bin/web; do
	grep -qF "$text" "$dir/said" || fail "no \"$text\" in: $(cat "$dir/said")"
done
prints svc-define b -o json svc define web "${full[@]}"
jq -e '.done == "define" and .name == "web" and .changes.memory == {from: 400, to: 0}' <<<"$printed"
expect 0 "" b vm define guest --cpu 100
expect 0 "cpu: 100 -> 0" b vm define guest --memory 64

echo "-- set changes single fields"
prints svc-set b svc set web --memory 400 -o json
jq -e '.changes | keys == ["memory"]' <<<"$printed"
has '.memory == 400 and .cpu == 100 and .stop_timeout == 60000 and .command[2] == "80"'
expect 0 /usr/bin/other b svc set web --shared -- /usr/bin/other
has '.command == ["/usr/bin/other"] and .shared'
expect 0 "" b svc set web --reset command,stop-timeout --reset shared
has '.command == [] and .stop_timeout == 0 and (.shared | not) and .cpu == 100'

echo "-- set adds, replaces and removes constraints"
expect 0 "" b svc set web --add --not-on n3 --label disk=ssd --label rack=r1
has_rules "not-node:=n2,n3 label-in:disk=ssd label-in:rack=r1"
expect 0 "" b svc set web --label disk=hdd
has_rules "not-node:=n2,n3 label-in:rack=r1 label-in:disk=hdd"
expect 0 "" b svc set web --remove --not-on n2 --label rack=r1
has_rules "not-node:=n3 label-in:disk=hdd"
expect 0 "" b svc set web --reset label
has_rules "not-node:=n3"
expect 0 "" b svc set web --reset constraints --on n1
has_rules "node:=n1"

echo "-- set refuses what makes no sense"
expect 2 "needs an option" b svc set web
expect 2 "must be command, constraints" b svc set web --reset memry
expect 2 "also gets a value" b svc set web --cpu 1 --reset cpu
expect 2 "exclude each other" b svc set web --add --remove --on n1
expect 2 "needs a constraint" b svc set web --remove --cpu 1
expect 2 "absolute path" b svc set web -- web
expect 4 "Service not found" b svc set none --cpu 1

echo "-- a dry run refuses incomplete constraints, as the real run does"
for section in services vms; do
	for constraint in '"kind": "apart-from", "key": "db"' '"values": ["n1"]' \
		'"kind": "spread", "key": "zone"' '"kind": "label-in", "values": ["a"]'; do
		echo "{\"$section\": {\"bad\": {\"constraints\": [{$constraint}]}}}" >"$dir/bad.json"
		expect 2 "bad: constraint 1" b apply -f "$dir/bad.json" --dry-run
		expect 2 "constraint 1" b apply -f "$dir/bad.json"
	done
done

echo "-- a disk must be raw, by its contents or else by its name"
echo kernel >"$dir/kernel"
create() { "$BLIXARD" vm create guest --dir "$dir/vms" --kernel "$dir/kernel" --initrd "$dir/kernel" "$@"; }
expect 2 "a qcow2 image" create --image absent.qcow2
expect 0 "" create --image disk.img
printf 'QFI\xfb\0\0\0\3' >"$dir/vms/guest/disk.img"
expect 2 "a qcow2 image" create --image disk.img
expect 2 "a qcow2 image" create --image "$dir/vms/guest/disk.img"
truncate -s 1M "$dir/vms/guest/converted.qcow2"
expect 0 "" create --image converted.qcow2

echo "-- the stop of a VM ends with its state"
expect 0 "guest: Stopped" b vm stop guest --wait

echo "-- a name that nothing has gets a warning, and the doctor finds what cannot be met"
warns() { # TEXT WORD...
	[ -z "$(b "${@:2}" 2>"$dir/said")" ] || fail "${*:2}: prints on standard output"
	grep -qF -- "$1" "$dir/said" || fail "no \"$1\" in: $(cat "$dir/said")"
}
is_calm() { [[ $(b "$@" 2>&1) != *warning* ]] || fail "$*: warns"; }
is_unmet() { [[ $(b doctor) == *"service app "*"there is no such"* ]]; }
is_calm svc define app --on n2 --together-with web --apart-from guest
! is_unmet || fail "$(b doctor)"
warns "--not-on: there is no node n7" svc define app --not-on n7
warns "--apart-from: there is no service or VM typo" svc set app --apart-from typo
warns "--on: there is no node n7" svc set app --on n2,n8,n7
is_calm svc set app --together-with guest --data none
! is_unmet || fail "$(b doctor)"
is_calm svc set app --remove --on n2,n8
expect 1 "it must run on n7, and there is no such node" b doctor
warns "there is no service or VM rediss" svc define app --together-with web,rediss
expect 1 "it must run together with rediss" b doctor
warns "--on: there is no node n7" vm define guest --on n7

echo "-- a unit's name as the name of a service gets a warning"
warns 'use "blixard svc define db"' svc define db.service
is_calm svc define db.service --unit db.service --data none
