#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# A migration fails on real systemds. The old release still starts, a rollback says where it goes,
# and apply tries the job again.
BLX_LIVE_DIR=/tmp # /var of the hosts is another
# shellcheck source=tests/live/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/live/hosts.sh
. "$(dirname "$0")/hosts.sh"

# shellcheck disable=SC2119 # the default settings
hosts_up

cat >"$dir/serve" <<-SCRIPT
	#!/bin/sh
	echo "\$2 \$\$ \$BLIXARD_NODE" >>"$dir/\$1.starts"
	exec sleep infinity
SCRIPT
chmod 755 "$dir/serve"

blx() { host_on 1 --timeout 90s "$@"; }
apply() { blx apply "$dir/site.yaml" "$@"; }
release() {
	cat >"$dir/site.yaml" <<-YAML
		services:
		  app: {copies: 1, command: [$dir/serve, app, $1], after: [migrate], update: {healthy_for: 1s}}
		  worker: {wanted: running, command: [$dir/serve, worker, $1], after: [migrate]}
		jobs:
		  migrate: {command: [/usr/bin/test, -e, $dir/$1.works]}
	YAML
}
has_started() { [ "$(cut -d' ' -f1 "$dir/$1.starts" | paste -sd' ')" = "$2" ]; }
crash() {
	local pid node
	read -r _ pid node < <(tail -n 1 "$dir/$1.starts")
	host_in "${node#n}" kill -KILL "$pid"
}

touch "$dir/v1.works"
release v1
expect 0 "" apply --wait

echo "-- the old release starts again after a failed migration"
release v2
expect 1 "apply with --retry" apply --restart --wait
expect 1 "waits for migrate, which is a job whose last run has not succeeded" blx deploy wait app
crash app
crash worker
until_true 60 has_started app "v1 v1"
until_true 60 has_started worker "v1 v1"
expect 0 "version 3 returns to version 1" blx deploy rollback app --wait

echo "-- only --retry runs the job again"
touch "$dir/v2.works"
expect 0 "blixard job run migrate" apply
expect 0 "would retry job migrate" apply --retry --dry-run
[ "$(blx job status migrate -o json | jq '.runs | length')" = 2 ] || fail "the job has run again"
expect 0 "retried job migrate" apply --retry --restart --wait
has_started app "v1 v1 v2" || fail "app has started as $(cat "$dir/app.starts")"
has_started worker "v1 v1 v2" || fail "worker has started as $(cat "$dir/worker.starts")"
[ "$(apply --retry -o json | jq .retried)" = null ] || fail "a job that has succeeded is retried"

echo "-- a rollback skips a restart"
blx deploy restart app
[ "$(blx deploy rollback app --wait -o json | jq .to)" = 3 ] || fail "the rollback has not returned to v1"
[ "$(tail -n 1 "$dir/app.starts" | cut -d' ' -f1)" = v1 ] || fail "v1 does not run"
