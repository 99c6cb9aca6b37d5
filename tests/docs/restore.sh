#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# restore.sh [lists]
# Builds the site of docs/tutorial.md, destroys its three hosts, and types the restore of
# docs/operate/recovery.md on newly installed ones. tests/live/debian/restore.sh has the other ways.
# With "lists", the new hosts do not trust the cluster, as in the table of that page.
# shellcheck source-path=SCRIPTDIR disable=SC2154,SC2119 # dir is of lib.sh; each block is to succeed
BLX_LIVE_DIR=/tmp
here=$(realpath "$(dirname "$0")")
. "$here/../live/lib.sh"
. "$here/../live/debian/fresh.sh"
. "$here/typing.sh"

open_section() { mapfile -d '' blocks < <(blocks_of sh "$1"); }
visit() { outside curl -sSf --max-time 10 http://10.79.0.40/; }
is_up() { host_in 2 blixard status db && for i in 1 2 3; do host_in "$i" ps -U blx-web || return; done; }
# The hosts share a disk with other tests.
is_well() { { host_in 2 blixard doctor -o json || true; } | jq -e '.findings | all(.check == "disk-slow")'; }

fresh_up
page=$here/../../docs/tutorial.md
open_section Install
install=${blocks[0]}
run_block
open_section "Set the hosts up"
run_block
paste_line "${output##*$'\n'}"
blocks_of yaml | tr -d '\0' | sed 's/failover.time: 3s/failover.time: 12s/' | host_in 1 sh -c 'cat >/root/site.yaml'
blocks_of perl | tr -d '\0' | host_in 1 sh -c 'cat >/root/app.pl'
open_section "Run it"
run_block

page=$here/../../docs/operate/recovery.md
open_section Save
run_block
host_in 1 cp /etc/blixard.key /root/
open_section "Rehearse a restore"
run_block
[[ $output == *"The key in blixard.key fits"* ]] || fail "the rehearsal: $output"
# A check that is cancelled or late closes its connection without a request. That is no visit.
read -r address port < <(host_in 1 blixard svc endpoints web -o json | jq -r '.endpoints[0] | "\(.address) \(.port)"')
# shellcheck disable=SC2016 # Perl's variables
outside perl -MIO::Socket::IP -e '$s = IO::Socket::IP->new(shift) or die $@; $s->shutdown(1); print <$s>' "$address:$port"
expect 0 "visit 2 on" visit
password=$(host_in 1 cut -d ' ' -f 2 /run/credentials/redis-server.service/password)
host_in 1 env REDISCLI_AUTH="$password" redis-cli --rdb /root/dump.rdb
host_in 1 tar -C /root -c backup.db blixard.key site.yaml app.pl dump.rdb >"$dir/kept.tar"

echo "-- all hosts are destroyed, and installed anew"
for i in 1 2 3; do host_kill "$i"; done
for i in 1 2 3; do
	ip -n "$net$i" address flush to 10.79.0.40
	rm -rf "$dir/h$i"
	fresh_disk "$i"
	fresh_boot "$i"
done
for i in 1 2 3; do fresh_install "$i"; done
blocks=("$install")
run_block
host_in 1 tar -C /root -x <"$dir/kept.tar"

open_section Restore
commands=$(printf '%s\n' "${blocks[@]}" | awk '/^# on / { hosts = NF - 2; next } NF { sum += hosts } END { print sum }')
[ "$commands" -le 6 ] || fail "the page takes $commands commands"
if [ "${1:-}" = lists ]; then
	host_in 1 blixard node allow /root/site.yaml
	blocks=("${blocks[@]/ --trust-cluster/}")
fi
began=$(now_ms)
run_block
[[ $output == *"Left to do"*" n2 "*" n3 "*"  data  "*"  program  "* ]] || fail "setup does not say what is left to do: $output"
line=$(grep '^echo ' <<<"$output")
[ -z "${1:-}" ] || blocks[0]=${blocks[0]/--join/"--join --copy-list ${line##* }"}
paste_line "$line"
[ -z "${1:-}" ] || expect 1 "" host_in 3 grep trust /etc/blixard.units
expect 3 "" host_in 1 systemctl is-active redis-server
mapfile -d '' recipe < <(page=$here/../../docs/operate/data.md blocks_of sh "Restoring a dump of Redis")
blocks=("${recipe[0]}" "${blocks[@]}")
run_block
run_block
[ ${#blocks[@]} = 0 ] || fail "no step runs this block: ${blocks[0]}"
until_true 200 is_up
echo "the site is back after $((($(now_ms) - began) / 1000)) s"
soon 30 is_well || fail "$(host_in 2 blixard doctor)"
expect 0 "visit 3 on" visit
for i in 1 2 3; do
	expect 0 "" host_in "$i" test ! -e /var/lib/blixard-setup -a ! -e /var/lib/blixard-former-1
done
