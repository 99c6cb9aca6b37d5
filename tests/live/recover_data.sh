#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# A restored cluster starts no service on local data that was given up after the backup. Each start
# adds its host to the file "starts" in the data.
BLX_LIVE_DIR=/tmp # /var of the hosts is another
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/hosts.sh"

hosts_up_quick --election-timeout-ms 300
b() { host_on 1 --timeout 30s "$@"; }
says() { [[ $(field 1 "$1" detail) == *"$2"* ]]; }                        # SERVICE TEXT
has_starts() { [ "$(host_in "$1" cat "/run/$2/starts" | wc -l)" = "$3" ]; } # I SERVICE COUNT
node_is() { b node show "$1" -o json | jq -e "$2"; }

for i in 1 2 3; do printf 'data /run/%s\n' kept replaced unused later undeclared wiped | host_in $i tee /etc/blixard.units >/dev/null; done
for name in kept replaced wiped; do
	for i in 1 2; do host_in $i install -D /dev/null "/run/$name/starts"; done
	b svc define $name --data "/run/$name" --stop-timeout 1s -- /bin/sh -c "hostname >>/run/$name/starts; exec sleep infinity"
	b svc start $name --node n1 --wait
	until_true 20 has_starts 1 $name 1
done
b svc define other --stop-timeout 1s -- /bin/sleep infinity
b svc start other --node n3 --wait
b svc define unused --data /run/unused -- /bin/sleep infinity
host_in 2 install -D /dev/null /run/undeclared/table
b svc define undeclared --stop-timeout 1s -- /bin/sleep infinity
b svc start undeclared --node n2 --wait
b snapshot save "$dir/backup.db"
b svc stop replaced --wait
b svc data replaced --accept n2
b svc start replaced --wait
until_true 20 has_starts 2 replaced 1
b svc set undeclared --data /run/undeclared
until_true 20 host_in 2 test -e /run/undeclared/.blixard-data
for name in kept replaced wiped other undeclared; do b svc stop $name --wait; done

echo "-- the plan names the services, and they wait"
for i in 1 2 3; do host_in $i systemctl stop blixard; done
rm -r "$dir"/h?/state/data
expect 0 "where their data is: kept replaced unused wiped." "$BLIXARD" recover --from "$dir/backup.db" \
	--data-dir "$dir/h1/state/data" --name n1 --member n1=10.79.0.1:7000 --i-understand
host_in 1 systemctl start blixard
host_ready 1
expect 0 "blixard svc data kept --current NODE" b svc data kept

fence_says() { [[ $(b kv get /:config/recovered.fence) == *"$1"* ]]; }
until_true 20 fence_says "blixard node confirm-off n2"
b node confirm-off n2
until_true 20 fence_says "wait for n3 to join"

echo "-- what would end with a former member is refused"
node_is n3 .gone
expect 5 "still belongs to a former member" b svc data replaced --accept n3
expect 5 "still belongs to a former member" b svc data kept --current n3
expect 4 "belongs to a former member" b node drain n3 --copy-data --wait

echo "-- the hosts get their nodes at once, and a service that the backup lacks finds its files"
for i in 2 3; do
	host_in $i "$BLIXARD" cluster join --data-dir "$dir/h$i/state/data" --address "10.79.0.$i:7000" --timeout 30s \
		--token "$(b token create --name "n$i" 2>/dev/null)"
	host_in $i systemctl start blixard
done
for i in 1 2 3; do until_true 30 node_is "n$i" '.status == "Active" and .lease > 0'; done
host_in 3 install -D /dev/null /run/later/table
b svc define later --data /run/later -- /bin/sleep infinity
b svc start later
host_back 1
host_back 2
advises() { # SERVICE COMMAND
	[ "$(b status -o json | jq -r --arg name "$1" '.recovery[]? | select(.name == $name) | .command')" = "$2" ]
}
until_true 30 advises kept "blixard svc data kept --current n1"
until_true 30 advises replaced "blixard svc data replaced --accept n2"
until_true 30 advises undeclared "blixard svc set undeclared --data /run/undeclared"
b node confirm-off --former
until_true 30 svc_runs 1 later 'n.'
svc_runs 1 later n3 || fail "it runs on an empty directory"
until_true 30 says kept "blixard svc data kept --current NODE"
b svc data kept --current n1
advises kept "" || fail "advice that was followed is repeated"
until_true 30 has_starts 1 kept 2

echo "-- the hosts know the data that was declared or accepted after the backup"
until_true 30 says undeclared "n2 has run it with data in /run/undeclared"
expect 0 "n2 has a newer copy" b svc data replaced --current n1 </dev/null
until_true 30 says replaced "blixard svc data replaced --accept n2"
b svc data replaced --accept n2 -o json | jq -e '.warning == null' || fail "the newer copy gets a warning"
until_true 30 has_starts 2 replaced 2
has_starts 1 replaced 1 || fail "the service has started on the copy that was given up"

echo "-- a service that had never run may have had its first start on any host"
expect 0 "blixard svc data unused --accept NODE" b svc data unused
expect 5 "blixard svc data unused --accept NODE" b svc start unused --wait
b svc data unused --accept n2
until_true 30 svc_runs 1 unused n2

echo "-- a directory without a stamp needs --accept, and the first advice says so"
host_in 1 rm /run/wiped/.blixard-data
expect 0 "no host has a copy with a stamp" b svc data wiped
expect 0 "has no stamp, so a start there fails" b svc data wiped --current n1 </dev/null
until_true 30 says wiped "blixard svc data wiped --accept n1"
advises wiped "blixard svc data wiped --accept NODE" || fail "the list names a directory without a stamp"
b svc data wiped --accept n1
until_true 30 has_starts 1 wiped 2
