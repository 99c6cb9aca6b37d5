#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# "apply" names all lines that the hosts' lists lack, and one "node allow" on each host adds them.
BLX_LIVE_DIR=/tmp # /var of the hosts is another
# shellcheck source=tests/live/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/live/hosts.sh
. "$(dirname "$0")/../hosts.sh"
# shellcheck source=tests/live/installed.sh
. "$(dirname "$0")/../installed.sh"

site=$dir/site.json
cat >"$site" <<-'SITE'
	{"services": {
	  "shop": {"command": ["/bin/sleep", "infinity"], "copies": 2, "env": {"MODE": "a"},
	    "update": {"healthy_for": "100ms"},
	    "constraints": [{"kind": "not-node", "values": ["n3"]}]},
	  "db": {"wanted": "running", "command": ["/bin/sleep", "infinity"], "on": ["n2"],
	    "check": {"command": ["/bin/true"], "every": "1s"}}},
	 "jobs": {"report": {"command": ["/bin/true"], "calendar": "2099-01-01", "on": ["n2", "n3"]}}}
SITE

echo "-- without a cluster"
list=$dir/draft
alone() { "$BLIXARD" --socket "$dir/none" node allow --allow-units "$list" "$@"; }
printf '# ours\nunit db.service' >"$list"
chmod 640 "$list"
expect 0 "would add 7 lines" alone --dry-run "$site"
expect 0 "+ env MODE unit=shop.[0-9]*.service" alone "$site"
[ "$(head -2 "$list")" = $'# ours\nunit db.service' ] || fail "the list begins otherwise: $(cat "$list")"
[ "$(stat -c %a "$list")" = 640 ] || fail "the list has another mode"
before=$(stat -c %i "$list")
expect 0 "lacks no line" alone "$site"
echo '{"services": {"x": {"unit": "x.service"}}}' >"$dir/more.json"
expect 0 "+ unit x.service" alone --dry-run "$site" "$dir/more.json"
echo '{"services": {"x": {"command": ["/opt/../bin/sh"]}}}' >"$dir/odd.json"
expect 2 "/opt/../bin/sh" alone "$dir/odd.json"
echo '{"services": {"x": {"comand": ["/bin/sh"]}}}' >"$dir/odd.json"
expect 2 'did you mean "command"' alone "$dir/odd.json"
echo "unti x.service" >>"$list"
expect 2 "correct the list first" alone "$site"
[ "$(stat -c %i "$list")" = "$before" ] || fail "the list was replaced"
ln -s missing "$dir/link"
list=$dir/link expect 1 "a link to a missing file" alone "$site"

# n1 has an empty list, n2 has none, and n3 trusts the cluster.
host_unit() { installed_unit "$1"; }
host_boot() { # I
	case $1 in
	1) echo "# nothing" >"$dir/units.list" ;;
	2) rm "$dir/units.list" ;;
	3) echo "trust cluster" >"$dir/units.list" ;;
	esac
	installed_boot "$1" election-timeout-ms=500
}
# shellcheck disable=SC2119 # host_boot has the settings
hosts_up
b() { host_on 1 --timeout 60s "$@"; }
allow() { host_in "$1" "$BLIXARD" node allow "${@:2}"; }
until_true 20 b kv get /:config/version

echo "-- a dry run names each line once, for the hosts that may get the entry"
unlisted_is() { b apply --dry-run -o json "$site" | jq -e "[.unlisted[]? | [.nodes, (.lines | length)]] == $1"; }
until_true 30 unlisted_is '[[["n1"], 3], [["n2"], 8]]'
prints apply b apply --dry-run -o json "$site"
expect 2 "blixard node allow $site" b apply --dry-run --strict "$site"
expect 0 "n2: /etc/blixard.units: the list of allowed units is missing" b apply --dry-run "$site"

echo "-- a missing list is named"
expect 1 "    command /bin/true unit=db.service" b apply --wait "$site"
diagnosed "/etc/blixard.units: the list of allowed units is missing" b
expect_soon 1 "the list of allowed units is missing" b svc status db
expect 1 "the list of allowed units is missing" b svc can-run db --node n2
expect 1 "lacks the line: env MODE unit=shop.[0-9]*.service" b svc can-run shop --node n1
expect_soon 1 "n1 does not allow the unit shop." b deploy status shop

echo "-- the hints follow the list"
host_in 1 sh -c 'echo "unit shop.*.service" >>/etc/blixard.units'
expect_soon 1 "n1 does not allow the command /bin/sleep" b deploy status shop
host_in 1 sh -c 'echo "command /bin/sleep" >>/etc/blixard.units'
expect_soon 1 "does not allow the variable MODE" b deploy status shop
host_in 2 sh -c 'echo "unit db.service" >/etc/blixard.units'
expect_soon 1 "does not allow the command /bin/sleep" b svc status db

echo "-- one command on each host; the cluster's definitions need a confirmation"
expect 2 "nothing was added" allow 1
expect 0 "added 5 lines" allow 1 --yes
expect 0 "added 7 lines" allow 2 "$site"
expect 0 "lacks no line" allow 3 "$site"
until_true 30 unlisted_is '[]'
expect 0 "no changes" b apply --dry-run --strict "$site"
expect_soon 0 "" b apply --wait "$site"
expect 0 "yes" b svc can-run shop --node n1
expect 1 "n3" b svc can-run shop --node n3

echo "-- a host that trusts the cluster runs anything but its own units"
b svc define any --on n3 --env LD_LIBRARY_PATH=/opt -- /bin/sleep infinity
expect 0 "" b svc start any --wait
b svc define own --on n3 --unit blixard-agentd.service
expect 1 "belongs to the host itself" b svc can-run own --node n3

echo "-- a list that was lost comes back with all its lines"
host_in 1 rm /etc/blixard.units
expect 0 "begins with the last good list" allow 1 "$site"
host_in 1 grep -qx "command /bin/sleep" /etc/blixard.units || fail "a line is lost"
