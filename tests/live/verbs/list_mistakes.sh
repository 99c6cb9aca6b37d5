#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# A mistake in a host's list harms nothing that runs, and the doctor on another host names it. The
# lines of a list separate teams.
BLX_LIVE_DIR=/tmp # /var of the hosts is another
# shellcheck source=tests/live/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/live/hosts.sh
. "$(dirname "$0")/../hosts.sh"
# shellcheck source=tests/live/installed.sh
. "$(dirname "$0")/../installed.sh"

cat >"$dir/good" <<-LIST
	unit web.service
	unit db.service
	unit b-*.service service=b-*
	unit a-*.service
	command /usr/bin/python3 unit=web.service
	command /bin/sleep unit=db.service
	command /bin/true unit=db.service
	command /usr/bin/id user=nobody unit=b-*.service
LIST
cp "$dir/good" "$dir/units.list"
# These hosts lose /var at a reboot, so the state of blixard-agentd is elsewhere.
host_unit() { # I
	installed_unit "$1"
	mkdir "$dir/h$1/kept"
	echo "BindPaths=$dir/h$1/kept:/var/lib/blixard-agentd" >>"$dir/h$1/units/blixard-agentd.service.d/test.conf"
}
host_boot() { installed_boot "$1" election-timeout-ms=500; }
# shellcheck disable=SC2119 # host_boot has the settings
hosts_up

b() { host_on 1 --timeout 60s "$@"; }
install_list() { host_in 2 install -m 644 "$1" /etc/blixard.units; }
lists_are_fine() { [[ $(b doctor) != *"allow list"* ]]; }
is_critical() { # TEXT
	{ b doctor -o json || true; } | jq -e --arg text "$1" \
		'any(.findings[]; .severity == "critical" and .check == "allow-list" and (.text | contains($text)))'
}
critical() { soon 40 is_critical "$1" || fail "no \"$1\" in: $(b doctor 2>&1)"; }
pids_of() { host_in 2 systemctl show -P MainPID web.service db.service; }
unharmed() {
	local name
	for name in web db; do
		[ "$(field 1 $name readiness)" = Ready ] || fail "$name is not ready: $(b svc show $name)"
	done
	[ "$(pids_of)" = "$before" ] || fail "a service was restarted"
}

check=every=300ms,timeout=20s,fall=1,ready-only
until_true 20 b kv get /:config/version
b svc define web --on n2 --ports web=8080 --check "tcp=web,$check" -- /usr/bin/python3 -m http.server 8080
b svc define db --on n2 --check "command=/bin/true,$check" -- /bin/sleep infinity
b svc start web
b svc start db --wait
b svc start web --wait
before=$(pids_of)

echo "-- a list is checked before it is installed"
expect 0 "allows all services on n2" host_on 2 node check-list "$dir/good"
grep -v 'web.service$\|/bin/true' "$dir/good" >"$dir/short"
expect 0 "the service db needs a line that the list lacks: command /bin/true" host_on 2 node check-list "$dir/short"
expect 1 "the service web needs a line that the list lacks: unit web.service" b node check-list --node n2 --strict "$dir/short"
expect 4 "" b node check-list --node n9 "$dir/short"
{ cat "$dir/good" && echo credentials smtp-password; } >"$dir/typo"
expect 1 "typo:9: " "$BLIXARD" --socket "$dir/none" node check-list "$dir/typo"

echo "-- a typo, also over a restart"
install_list "$dir/typo"
critical "the allow list of n2 is broken: /etc/blixard.units:9: "
unharmed
host_in 2 systemctl restart blixard-agentd.service
host_in 2 rm /etc/blixard.units
critical "/etc/blixard.units: the list of allowed units is missing; the last good list stays in force"
unharmed
install_list /dev/null
critical "/etc/blixard.units is empty"
unharmed

echo "-- a valid list drops a unit and a check"
install_list "$dir/short"
critical "the allow list of n2 forbids the service web"
critical "the allow list of n2 forbids the check of the service db"
unharmed
install_list "$dir/good"
until_true 40 lists_are_fine
unharmed

echo "-- a team runs neither the program nor a unit of another"
b job define b-id --on n2 -- /usr/bin/id
expect 0 "" b job wait b-id
b svc define a-id -- /usr/bin/id
expect 1 "does not allow the command /usr/bin/id" b svc can-run a-id --node n2
b svc define a-peek --on n2 --unit b-free.service -- /usr/bin/id
expect 1 "only for other services than a-peek" b svc start a-peek --wait
b svc stop a-peek
b svc define b-env --on n2 --env MODE=1 -- /usr/bin/id
expect 1 'add the line "env MODE unit=b-env.service"' b svc start b-env --wait
b svc stop b-env

echo "-- a typo over a reboot, and a host that never had a list"
until_true 20 cmp "$dir/good" "$dir/h2/kept/last-good.units"
cp "$dir/typo" "$dir/units.list"
host_kill 2
host_boot 2
is_back() { [ "$(host_unit_is 2 db.service)" = active ]; }
until_true 90 is_back
critical "the allow list of n2 is broken: /etc/blixard.units:9: "
host_in 3 systemctl stop blixard.service blixard-agentd.service
host_in 3 rm /etc/blixard.units "$dir/h3/kept/last-good.units"
host_in 3 systemctl start --no-block blixard.service
critical "n3 is broken: /etc/blixard.units: the list of allowed units is missing; nothing is allowed"
