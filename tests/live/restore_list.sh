#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# A site is restored on hosts that were reinstalled, each with a package's empty database. The test
# does only what the list in "blixard status" says, and the list gets shorter each time.
BLX_LIVE_DIR=/tmp # /var of the hosts is another
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/hosts.sh"

hosts_up_quick --election-timeout-ms 300
b() { host_on 1 --timeout 40s "$@"; }
list_is() { b status -o json | jq -e "(.recovery // []) | $1"; }
lists() { list_is "map(.kind + \":\" + .name) == ($1)"; }
runs_of() { wc -l <"$dir/$1.runs"; }
install_packages() { # I
	printf '%s\n' 'data /run/db' 'program web.*.service' | host_in "$1" tee /etc/blixard.units >/dev/null
	echo empty | host_in "$1" install -D /dev/stdin /run/db/table
}
describe() { # VERSION of the job
	cat >"$dir/site.yaml" <<-SITE
		services:
		  db: {wanted: running, command: [/bin/sleep, infinity], on: n1, data: /run/db}
		  web: {copies: 2, program: {path: app.sh}, command: [./app.sh], after: [db, migrate]}
		jobs:
		  migrate: {command: [/bin/sh, -c, "echo $1 >>$dir/migrate.runs"]}
	SITE
}
join() { # I
	host_in "$1" "$BLIXARD" cluster join --data-dir "$dir/h$1/state/data" --address "10.79.0.$1:7000" --timeout 30s \
		--token "$(b token create --name "n$1" 2>/dev/null)"
	host_in "$1" systemctl start blixard
}

printf '#!/bin/sh\nexec sleep infinity\n' >"$dir/app.sh"
chmod +x "$dir/app.sh"
for i in 1 2 3; do install_packages $i; done
for i in 2 3; do host_in $i rm /run/db/table; done
describe 1
b apply "$dir/site.yaml" --wait
expect 4 "nothing waits for the hosts of a former cluster" b node confirm-off --former
expect 2 "either NAME or --former" b node confirm-off
b svc define stays --without-quorum stay -- /bin/sleep infinity
b svc start stays --wait
b snapshot save "$dir/backup.db"
describe 2
b apply "$dir/site.yaml" --wait
[ "$(runs_of migrate)" = 2 ]

echo "-- the hosts are reinstalled, and the first one restores the backup"
for i in 1 2 3; do
	host_kill $i
	rm -r "$dir/h$i/state/data" "$dir/h$i/units/multi-user.target.wants/blixard.service"
	host_boot $i
	install_packages $i
done
"$BLIXARD" recover --from "$dir/backup.db" --data-dir "$dir/h1/state/data" --name n1 --member n1=10.79.0.1:7000 --i-understand
host_in 1 systemctl start blixard
host_ready 1
until_true 30 list_is 'map(select(.kind == "host") | .command) == ["blixard node confirm-off n2", "blixard node confirm-off n3"]'
list_is 'any(.kind == "leases" and .left_ms > 30000 and .command == "blixard node confirm-off --former")'
list_is 'any(.kind == "data" and (.text | contains("may be on n2")))'
b status

echo "-- one host joins, and one command ends all waits for the old ones"
join 2
until_true 30 list_is 'map(select(.kind == "host") | .name) == ["n3"] and any(.kind == "service" and .name == "stays")'
b node confirm-off --former
until_true 20 svc_runs 1 stays 'n.'
until_true 60 lists '["data:db", "program:web"]'
b node confirm-off --former
expect 1 "Left to do after the recovery" b doctor
b doctor || true

echo "-- no advice names a host with the package's database"
list_is '.[0].command == "blixard svc data db --accept NODE"'
if { b doctor || true; b status db; b svc data db; } | grep -e '--accept n[0-9]'; then fail "that would take an empty database"; fi
echo dump | host_in 1 tee /run/db/table >/dev/null
b svc data db --accept n1
lists '["program:web"]'

echo "-- the job that the old cluster has run is named, and does not run again"
b apply - <<<'{"files": {"other": {"content": "a release that lacks the job"}}}'
expect 0 "may have run these jobs: migrate" b apply "$dir/site.yaml" --dry-run --strict
expect 5 "migrate; add --retry to run them, or --jobs-done" b apply "$dir/site.yaml" --wait
b apply "$dir/site.yaml" --jobs-done --wait
[ "$(runs_of migrate)" = 2 ] || fail "the job has run again"
until_true 20 lists '[]'
describe 3
b apply "$dir/site.yaml" --wait
[ "$(runs_of migrate)" = 3 ] || fail "a new definition has not run"
