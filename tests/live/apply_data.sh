#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# A refused directory counts as no failure of its service. A wait for a changed definition must end all
# the same. That takes a minute.
BLX_LIVE_DIR=/tmp # /var of the hosts is another
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/hosts.sh"

# shellcheck disable=SC2119 # the members need no options
hosts_up_quick
b() { host_on 1 "$@"; }
is_stamped() { host_in 1 test -e /run/db/.blixard-data; }
is_refused() { [ "$(field 1 db reason)" = NoData ]; }

host_in 1 sh -c 'mkdir /run/db; touch /run/db/table; echo data /run/db >/etc/blixard.units'
echo 'services: {db: {command: [/bin/sleep, 8d], wanted: running, on: n1, data: /run/db}}' >"$dir/site.yaml"
b apply "$dir/site.yaml" --wait
until_true 20 is_stamped
b svc stop db --wait
host_in 1 sh -c 'mv /run/db /run/away; mkdir /run/db'
b svc start db
until_true 20 is_refused

sed -i s/8d/9d/ "$dir/site.yaml"
expect 1 "service db is not ready: " b apply "$dir/site.yaml" --wait --timeout 90s

echo "-- but it outlasts the host's next check of a directory that is back"
host_in 1 sh -c 'rmdir /run/db; mv /run/away /run/db'
sed -i s/9d/10d/ "$dir/site.yaml"
b apply "$dir/site.yaml" --wait --timeout 90s
echo OK
