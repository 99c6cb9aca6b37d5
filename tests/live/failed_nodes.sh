#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# A program fails on one host only. A job and a service get another host, a deployment runs all its
# copies elsewhere, and each names the host.
BLX_LIVE_DIR=/tmp # /var of the hosts is another
# shellcheck source=tests/live/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/live/hosts.sh
. "$(dirname "$0")/hosts.sh"

cat >"$dir/work" <<-SCRIPT
	#!/bin/sh
	[ "\$BLIXARD_NODE" != n1 ] || [ -e "$dir/mended" ] || exit 7
	exec sleep "\$1"
SCRIPT
chmod 755 "$dir/work"
# shellcheck disable=SC2119 # the default settings
hosts_up
for i in 1 2 3; do host_back "$i"; done

blx() { host_on 1 --timeout 90s "$@"; }
failed_nodes() { blx status "$1" -o json | jq -r '[.failed_nodes[].node] | join(" ")'; }
has_failed_on() { [ "$(failed_nodes "$1")" = "$2" ]; }
is_named() { is_diagnosed "has no copy on n1" blx; }

echo "-- a job's retry and its next run avoid the host, which is the first among equals"
blx job define report --retries 1 --calendar yearly -- "$dir/work" 0
blx job run report --wait
expect 0 "failed on" blx status report
has_failed_on report n1 || fail "the job has failed on \"$(failed_nodes report)\""
blx job run report --wait
blx job status report -o json | jq -e '[.runs[].retried] == [1, 0]'

echo "-- a service names the host that it has left"
blx svc define single --failures-max 1 -- "$dir/work" infinity
blx svc start single --node n1
until_true 60 has_failed_on single n1
until_true 60 svc_runs 1 single 'n[23]'
expect 0 "failed on" blx status single
blx svc stop single --wait
blx svc start single --wait
has_failed_on single "" || fail "a start has kept \"$(failed_nodes single)\""

echo "-- so do apply, the status and the doctor for a deployment"
cat >"$dir/site.yaml" <<-YAML
	services:
	  app:
	    command: [$dir/work, infinity]
	    copies: 3
	    failures_max: 1
	    update: {healthy_for: 2s, shutdown_delay: 0s}
YAML
expect 0 "deployment app: it has no copy on n1, because it kept failing there: " \
	blx apply "$dir/site.yaml" --wait
expect 0 "exit status 7" blx status app
has_failed_on app n1 || fail "the deployment has failed on \"$(failed_nodes app)\""
diagnosed "the deployment app has no copy on n1, because it kept failing there: " blx

echo "-- the doctor's remedy ends that"
touch "$dir/mended"
blx deploy restart app --wait
has_failed_on app "" || fail "the new version has failed on \"$(failed_nodes app)\""
if is_named; then fail "the doctor still names n1"; fi
