#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# One file runs a site on real systemds: apply waits for it, restarts what needs that, says what
# cannot get ready, and renames what runs.
BLX_LIVE_DIR=/tmp # /var of the hosts is another
# shellcheck source=tests/live/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/live/hosts.sh
. "$(dirname "$0")/hosts.sh"

# serve NAME VERSION: notes each start with its configuration, and fails for a bad one.
cat >"$dir/serve" <<-SCRIPT
	#!/bin/sh
	conf=\$(cat "\$CREDENTIALS_DIRECTORY/conf") || exit
	echo "\$2 \$conf" >>"$dir/\$1.starts"
	[ "\$conf" != bad ] || exit 1
	systemd-notify --ready
	exec sleep infinity
SCRIPT
chmod 755 "$dir/serve"
# shellcheck disable=SC2119 # the default settings
hosts_up
for i in 1 2 3; do
	host_in "$i" mount --make-rshared /run # for credentials
	printf '[Service]\nType=notify\nNotifyAccess=all\nExecStart=%s db -\n' "$dir/serve" >"$dir/h$i/units/data.service"
	printf '[Service]\nExecStart=/bin/sleep infinity\n' | tee "$dir/h$i/units/"{front,plain}.service >/dev/null
	host_in "$i" systemctl daemon-reload
done

blx() { host_on 1 --timeout 90s "$@"; }
apply() { blx apply "$dir/site.yaml" "$@"; }
edit() { sed -i "$1" "$dir/site.yaml"; }
names() { apply -o json "${@:2}" | jq -r "[.$1[].name] | join(\" \")"; } # KEY ARGUMENT...
starts() { uniq "$dir/$1.starts" | paste -sd,; }
same() { [ "$1" = "$2" ] || fail "\"$1\" instead of \"$2\""; }
has_started() { [ "$(starts "$1")" = "$2" ]; }

echo one | tee "$dir/app.conf" >"$dir/db.conf"
cat >"$dir/site.yaml" <<-YAML
	files:
	  app/conf: {path: app.conf}
	  db/conf: {path: db.conf}
	services:
	  db: {unit: data.service, wanted: running, on: n2, files: {conf: /:files/db/conf}}
	  app:
	    command: [$dir/serve, app, v1]
	    copies: 2
	    after: [db, schema]
	    files: {conf: /:files/app/conf}
	    failures_max: 1
	    update: {healthy_for: 1s, shutdown_delay: 0s, canaries: 0}
	  web: {unit: front.service, copies: each-node, update: {healthy_for: 0s, shutdown_delay: 0s}}
	  plain: {cpu: 100m}
	jobs:
	  schema: {command: [/bin/true], after: [db]}
	  long: {command: [/bin/sleep, infinity], calendar: "2199-01-01"}
YAML

echo "-- the wait ends when all is ready, and what stays stopped is named"
expect 0 "left stopped: plain;" apply --dry-run
expect 0 "left stopped: plain;" apply --wait
svc_runs 1 db n2 || fail "db does not run on n2"
for name in app web; do blx deploy status $name --consistent -o json | jq -e .settled; done
edit 's/plain: {/&wanted: running, /'
same "$(names left_stopped --wait)" ""

echo "-- a new program with its new configuration is one rollout"
edit 's/app, v1/app, v2/'
echo two >"$dir/app.conf"
expect 0 "1: + two" apply --wait
until_true 10 has_started app "v1 one,v2 two"
same "$(blx deploy status app --consistent -o json | jq .version)" 2

echo "-- a new file or a first variable needs a restart"
echo two >"$dir/db.conf"
edit 's/plain: {/&env: {A: b}, /'
same "$(names restart_pending --dry-run)" "db plain"
expect 0 "would restart service db" apply --dry-run --restart
expect 1 "service db is not ready: it runs with an older" apply --wait
is_pending() { [ "$(names restart_pending)" = "db plain" ]; }
until_true 10 is_pending
same "$(starts db)" "- one"
same "$(names restarted --restart --wait)" "db plain"
same "$(starts db)" "- one,- two"
same "$(names restarted --restart --wait)" ""

echo "-- a failure ends the wait, but that of the previous definition does not"
echo bad >"$dir/db.conf"
expect 1 "service db is not ready: " apply --restart --wait
echo three >"$dir/db.conf"
expect 0 "" apply --wait
same "$(starts db)" "- one,- two,- bad,- three"

echo "-- nor does a failure whose cause has just gone"
echo 'services: {needy: {command: [/bin/sleep, 9d], wanted: running, files: {conf: /:files/late}}}' >"$dir/late.yaml"
expect 1 "there is no file /:files/late" blx apply "$dir/late.yaml" --wait
blx kv put /:files/late here
expect 0 "" blx apply "$dir/late.yaml" --wait

echo "-- the wait restarts an earlier failure once, but never in a maintenance"
echo 'services: {broken: {command: [/bin/false], wanted: running, on: n1, failures_max: 100}}' >"$dir/broken.yaml"
has_failed() { [ "$(field 1 broken seen)" = Failed ]; }
restarts() { field 1 broken 'restart // 0'; }
expect 1 "service broken is not ready: " blx apply "$dir/broken.yaml" --wait
same "$(restarts)" 0
until_true 20 has_failed
expect 1 "service broken is not ready: " blx apply "$dir/broken.yaml" --wait
same "$(restarts)" 1
blx svc maintenance broken on
until_true 20 has_failed
! blx apply "$dir/broken.yaml" --wait --timeout 2s || fail "a failed service is ready"
same "$(restarts)" 1
blx svc maintenance broken off
expect 0 "" blx stop broken --wait
expect 0 "" blx svc rm broken

echo "-- a change names what it overbooks, an address that a host lacks, and what is not checked"
expect 0 "stop and start it, so that it gets another node" blx svc set needy --memory 900TiB
diagnosed "are reserved there" blx
expect 0 "" blx stop needy --wait
expect 0 "" blx svc rm needy
expect 0 "n2: has no interface with the address 10.79.0.22" blx node label n2 service-address=10.79.0.22
blx node label n2 service-address=10.79.0.2
jq -n '{services: ([range(66) | {"s\(.)": {command: ["/bin/true"]}}] | add)}' >"$dir/many.json"
expect 0 "have not checked the unit, program and user of the last 2" blx apply "$dir/many.json" --dry-run

echo "-- each-node names a host that it skips"
printf '[Service]\nExecStart=/bin/sleep infinity\n' >"$dir/h1/units/rare.service"
host_in 1 systemctl daemon-reload
expect 0 "n2, n3: " blx deploy define rare --copies each-node --unit rare.service
has_skipped() { [ "$(blx deploy status rare -o json | jq -r '[.skipped_nodes[].node] | join(" ")')" = "n2 n3" ]; }
until_true 20 has_skipped
expect 0 "" blx stop rare --wait
expect 0 "" blx deploy rm rare

echo "-- the wait replaces no ready copy of a first version that has failed elsewhere"
for i in 2 3; do
	printf '[Service]\nExecStart=/bin/false\n' >"$dir/h$i/units/half.service"
	host_in "$i" systemctl daemon-reload
done
cp "$dir/h1/units/"{rare,half}.service
host_in 1 systemctl daemon-reload
echo 'services: {half: {unit: half.service, copies: each-node, failures_max: 1, update: {shutdown_delay: 0s}}}' >"$dir/half.yaml"
expect 0 "" blx apply "$dir/half.yaml"
half() { blx deploy status half --consistent -o json | jq -r '"\(.rollout) \(.version) \(.ready)"' || true; }
serves_failed() { [[ $(half) == "Failed 1 "[1-3] ]]; }
until_true 30 serves_failed
! blx apply "$dir/half.yaml" --wait --timeout 1s || fail "a failed version is ready"
serves_failed || fail "$(half)"
expect 0 "" blx stop half --wait
expect 0 "" blx deploy rm half

echo "-- a service whose manager does not run can be stopped"
blx svc define absent --manager user:4242 --on n1 -- /bin/sleep 9d
blx svc start absent
is_placed() { [ "$(field 1 absent owner)" = n1 ]; }
until_true 20 is_placed
expect 0 "" blx stop absent --wait
expect 0 "" blx svc rm absent

echo "-- a crash just after the start ends it"
echo "services: {brief: {wanted: running, command: [/bin/sh, -c, 'sleep 0.5; exit 1']}}" >"$dir/brief.yaml"
expect 1 "service brief is not ready: " blx apply "$dir/brief.yaml" --wait
expect 0 "" blx stop brief --wait
expect 0 "" blx svc rm brief

echo "-- a service is not ready on a node that its constraints no longer allow"
edit 's/on: n2/on: n9/'
expect 1 "service db is not ready: it runs on n2, and no other node fits" apply --wait
edit 's/on: n9/on: n3/'
expect 0 "" apply --wait
svc_runs 1 db n3 || fail "the wait has ended before db runs on n3"

echo "-- nor is a file that another writer has replaced during the wait"
blx apply - --wait >"$dir/first" 2>&1 <<-YAML &
	files: {note: {content: first}}
	jobs: {held: {command: [/bin/sh, -c, 'until [ -e $dir/go ]; do sleep 0.1; done']}} # polls for the test
YAML
pids+=($!)
until_true 20 blx kv get /:files/note
blx apply - <<<'files: {note: {content: second}}'
touch "$dir/go"
status=0
wait $! || status=$?
same "$status $(grep -c "another writer has changed file note" "$dir/first")" "5 1"

echo "-- a failed rollout ends it, and the former file is ready again"
edit 's/app, v2/app, v3/'
echo bad >"$dir/app.conf"
expect 1 "deployment app is not ready: its new version has failed, and is reverted" apply --wait
edit 's/app, v3/app, v2/'
echo two >"$dir/app.conf"
expect 0 "" apply --wait

echo "-- so does a bad file alone, also when it is applied again"
echo bad >"$dir/app.conf"
expect 1 "its new version has failed" apply --wait
expect 1 "older content of /:files/app/conf" apply --wait
echo two >"$dir/app.conf"
expect 0 "" apply --wait

echo "-- a first version that has failed is awaited again once its cause is gone"
cat >"$dir/first.yaml" <<-YAML
	services:
	  first:
	    command: [/bin/sh, -c, 'test -e $dir/mended && exec sleep infinity']
	    copies: 1
	    on: n1
	    failures_max: 1
		    update: {healthy_for: 3s, shutdown_delay: 0s}
YAML
expect 0 "" blx apply "$dir/first.yaml"
expect 1 "version 1 has failed" blx deploy wait first
expect 0 "" blx stop first --wait
touch "$dir/mended"
sed -i 's/copies: 1/&\n    wanted: running/' "$dir/first.yaml"
said=$(blx apply "$dir/first.yaml" --wait 2>&1) || fail "the old failure has ended the wait: $said"
[[ $said != *$'\n'first:* || $said == *"all is ready" ]] || fail "the last line is a cause: $said"
expect 0 "" blx stop first --wait
expect 0 "" blx deploy rm first

echo "-- canaries, a node that does not fit, and what comes after them end it"
cp "$dir/site.yaml" "$dir/good.yaml"
edit 's/app, v2/app, v4/; s/canaries: 0/canaries: 1/'
edit 's|^jobs:|  huge: {command: [/bin/sleep, 9d], wanted: running, memory: 900TiB}\n&|'
edit 's|^jobs:|  late: {command: [/bin/sleep, 9d], wanted: running, after: huge}\n&|'
edit 's|^jobs:|&\n  wrong: {command: [/bin/false]}|'
status=0
apply --wait -o json >"$dir/result" || status=$?
same "$status $(jq -r '[.not_ready[].name] | join(" ")' "$dir/result")" "1 huge late app wrong"
jq -e '[.not_ready[].cause] | (.[1] | test("huge")) and (.[2] | test("deploy promote app"))' "$dir/result"
expect 0 "deploy promote app" blx deploy scale app 3 --wait
same "$(blx deploy status app --consistent -o json | jq .ready)" 3
expect 0 "" blx deploy scale app 2 --wait
blx deploy promote app

echo "-- one command renames and removes what runs, unless the file has an error"
blx job run long
is_long() { [ "$(field 1 long state)" = Running ]; }
until_true 20 is_long
cp "$dir/good.yaml" "$dir/site.yaml"
edit 's/app, v2/app, v4/; s/^  web:/  www:/; s/^  plain: {/  other: {unit: plain.service, /; /long:/d'
expect 5 "or apply with --stop" apply --prune
expect 5 "belongs to service db" blx apply "$dir/site.yaml" <(echo 'services: {twin: {unit: data.service}}') --prune --stop
svc_runs 1 plain 'n.' || fail "a refused file has stopped plain"
plan=$(apply --prune --stop --dry-run -o json)
same "$(jq -r '[.stopped[].name] | sort | join(" ")' <<<"$plan")" "late long plain web"
expect 0 "stopped deployment web" apply --prune --stop --wait --plan "$(jq -r .plan <<<"$plan")"
svc_runs 1 other 'n.' || fail "the renamed service does not run"
for i in 1 2 3; do same "$(host_unit_is "$i" front.service)" active; done
blx dump >"$dir/dump.yaml"
expect 0 "no changes" blx apply "$dir/dump.yaml" --prune --wait

echo "-- it also waits for a stop"
edit '/other:/s/running/stopped/; /www:/s/copies/wanted: stopped, &/'
expect 0 "" apply --wait
for i in 1 2 3; do same "$(host_unit_is "$i" front.service) $(host_unit_is "$i" plain.service)" "inactive inactive"; done

echo "-- a mistyped address of a member is named"
expect 0 "n2: has no interface with the address 10.79.0.22" blx node set-address n2 10.79.0.22:7000
echo OK
