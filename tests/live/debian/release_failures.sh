#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Which releases count as failed, what the commands say of them, and that a rollback ends a failure.
# shellcheck source-path=SCRIPTDIR disable=SC2119 # hosts_up needs no arguments
BLX_LIVE_DIR=/tmp # short, for sockets
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/hosts.sh"
. "$(dirname "$0")/shared_run.sh"

cat >"$dir/shared/run" <<'SH'
#!/bin/sh
case $2$(cat "$CREDENTIALS_DIRECTORY/conf" 2>/dev/null) in *bad*) exit 1 ;; esac
[ "$2" != slow ] || read -r _ </srv/shared/go
[ "$1" = once ] || exec sleep infinity
SH
chmod 755 "$dir/shared/run"
mkfifo -m 666 "$dir/shared/go"
printf '%s\n' 'unit app.*.service' 'unit worker.service' 'unit migrate.service' 'command /srv/shared/run' \
	'credential conf' >"$dir/units.list"

blx() { host_on 1 --timeout 120s "$@"; }
ship() { # WORKER MIGRATION APP FILE: each fails if it has "bad"
	cat >"$dir/site.yaml" <<-YAML
		services:
		  worker: {wanted: running, on: n1, command: [/srv/shared/run, stay, $1], after: [migrate]}
		  app: {copies: 1, on: n1, command: [/srv/shared/run, stay, $3], files: {conf: /:files/conf},
		        failures_max: 1, update: {healthy_for: 2s, shutdown_delay: 1ms}}
		jobs:
		  migrate: {on: n1, command: [/srv/shared/run, once, $2]}
		files:
		  conf: {content: $4}
	YAML
	blx apply "$dir/site.yaml" --restart --wait
}
answers() { # FILTER WORD...
	local filter=$1
	shift
	{ blx "$@" -o json || true; } | jq -e "$filter" >/dev/null || fail "not $filter: $(blx "$@" 2>&1)"
}
app_is_well() {
	blx deploy wait app
	answers '.rollout == "Complete" and .failure == ""' deploy status app
}

hosts_up
has_releases() { host_on 1 cluster status -o json | jq -e '.cluster_version >= 7'; }
until_true 60 has_releases
ship good good good good

echo "-- two broken workers"
expect 1 "service worker is not ready" ship bad1 good good good
expect 1 "service worker is not ready" ship bad2 good good good
expect 0 "to release 1, which undoes 2, 3" blx release rollback --wait

echo "-- two broken migrations, of which the second holds a restart back"
expect 1 "job migrate is not ready" ship good bad1 good good
expect 1 "it is not restarted, and keeps its former definition" ship next bad2 good good
[[ $(blx status worker) == *"defined, but its restart is pending"* ]] || fail "$(blx status worker)"
[[ $(blx doctor) == *"job run migrate"* ]] || fail "the doctor misses the failed job"
expect 0 "to release 1, which undoes 5, 6" blx release rollback --wait
[[ $(blx doctor) != *migrate* ]] || fail "the failure has outlived the rollback: $(blx doctor)"
[[ $(blx metrics) == *'job_is_failing{name="migrate"} 0'* ]] || fail "the metric counts a former definition"
[[ $(blx ls) != *Failed* ]] || fail "the failure has outlived the rollback: $(blx ls)"
answers '[.releases[] | select(.failed).number] == [2, 3, 5, 6]' release ls

echo "-- a bad file, which a restart tries again"
expect 1 "is reverted" ship good good good bad
expect 0 "version 4 only confirms version 3" blx deploy rollback app --wait
expect 1 "reverted to version 4" blx deploy restart app --wait
answers '[.versions[].release.number] == [1, 8, 1, 1, 8, 1]' deploy history app
blx release rollback --wait
app_is_well

echo "-- a bad program that is reverted already"
expect 1 "is reverted" ship good good bad good
pid=$(host_in 1 pgrep -fx 'sleep infinity')
blx release rollback --wait
app_is_well
[ "$(host_in 1 pgrep -fx 'sleep infinity')" = "$pid" ] || fail "the rollback has replaced a copy"

echo "-- a revert that an operator has confirmed is still a failure of its release"
expect 1 "is reverted" ship good good bad2 good
blx deploy rollback app --wait
expect 1 "is reverted" ship good good bad3 good
answers '.rollback.to == 1' release rollback --dry-run
echo OK

echo "-- a migration that still runs: ls says what the copies have, and a rollback waits for it"
blx release rollback --wait
sed -i 's/once, good/once, slow/; s/stay, bad3\]/stay, next], after: [migrate]/' "$dir/site.yaml"
blx apply "$dir/site.yaml"
is_migrating() { blx job status migrate -o json | jq -e '.runs[-1].state == "Running"'; }
until_true 60 is_migrating
[[ $(blx ls) == *"1 copy has "*release* ]] || fail "$(blx ls)"
expect 6 "from before the rollback has not ended" host_on 1 release rollback --wait --timeout 5s
echo go >"$dir/shared/go"
blx job wait migrate
[[ $(blx ls) == *"with another definition"* && $(blx ls) != *"copy has"* ]] || fail "$(blx ls)"
