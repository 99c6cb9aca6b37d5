#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# No secret, file or failed unit outlives a run, a stop or a removal, also while the member is down.
BLX_LIVE_DIR=/tmp # /var of the hosts is another
# shellcheck source=tests/live/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/live/hosts.sh
. "$(dirname "$0")/../hosts.sh"
# shellcheck source=tests/live/installed.sh
. "$(dirname "$0")/../installed.sh"

printf '%s\n' 'unit x-*.service' 'command /bin/*' 'credential pw' 'env A' >"$dir/units.list"
# Credentials need mounts that propagate, which systemd sets up only outside of containers.
host_unit() { # I
	local units=$dir/h$1/units
	installed_unit "$1"
	mkdir "$units/multi-user.target.wants"
	printf '[Unit]\nBefore=blixard-agentd.service\n[Service]\nType=oneshot\nExecStart=%s\n' \
		"mount --make-rshared /run" >"$units/share.service"
	ln -s ../share.service "$units/multi-user.target.wants/"
	printf '[Service]\nExecStart=/bin/false\n' >"$units/x-installed.service"
}
host_boot() { installed_boot "$1" election-timeout-ms=500; }
# shellcheck disable=SC2119 # host_boot has the settings
hosts_up_quick

b() { host_on 1 --timeout 60s "$@"; }
left() { # PATTERN
	host_in 2 find /run/blixard-agentd /run/systemd/transient -name "$1"
	host_in 2 systemctl list-units --failed --no-legend --plain "$1"
}
is_clean() { [ -z "$(left "$1")" ]; }
clean() { soon 40 is_clean "$1" || fail "still there: $(left "$1")"; }
secret_of() { host_in 2 cat "/run/blixard-agentd/inputs/$1.service/pw"; }
has_failed() { [ "$(field 1 "$1" failures)" -gt 0 ]; }
tidy_of() { # NAME: while the service exists, its unit stays in the guard's list
	is_tidy() { [ -z "$(left "$1.service" | grep -v /fence/ || true)" ]; }
	soon 40 is_tidy "$1" || fail "still there: $(left "$1.service")"
}

"$BLIXARD" secret keygen "$dir/key"
host_in 2 install -m 600 "$dir/key" /etc/blixard.key
# /run of these hosts is on a disk.
host_in 2 mount --mkdir -t tmpfs -o mode=700 tmpfs /run/blixard-agentd/inputs
b secret use-key "$dir/key"
printf hunter2 | b secret put db
with=(--on n2 --secret pw=db --env A=1)

echo "-- the end of a run that fails or is killed, and a stop after a crash"
b svc define x-stays "${with[@]}" --shared -- /bin/sleep infinity
b svc start x-stays --wait
b job define x-job "${with[@]}" -- /bin/sh -c 'exit 3'
b job define x-deaf "${with[@]}" --stop-timeout 100ms -- /bin/env --ignore-signal=TERM sleep infinity
b svc define x-crash "${with[@]}" -- /bin/false
b svc define x-shared "${with[@]}" --shared -- /bin/false
b svc define x-installed "${with[@]}" --shared
for name in x-crash x-shared x-installed; do b svc start $name; done
expect 1 "exit status 3" b job wait x-job
for name in x-crash x-shared x-installed; do
	until_true 40 has_failed $name
	b svc stop $name --wait
done
until_true 40 svc_runs 1 x-deaf n2
b job stop x-deaf --wait
for name in x-job x-deaf x-crash x-shared x-installed; do tidy_of $name; done
[ "$(secret_of x-stays)" = hunter2 ] || fail "a running service has lost its secret"

echo "-- the next run gets its secret again, and a removal leaves no file"
b job run x-job
expect 1 "exit status 3" b job wait x-job
until_true 20 b job rm x-job
for name in x-crash x-shared x-installed; do b svc rm $name; done
for name in x-job x-crash x-shared x-installed; do clean $name.service; done

echo "-- a removal while the member is down, of a unit that the list has forbidden meanwhile"
b svc define x-lost "${with[@]}" -- /bin/sleep infinity
b svc start x-lost --wait
b svc define x-other --on n1 -- /bin/sleep infinity
b svc start x-other --wait
until_true 20 host_in 2 test -L /run/blixard-agentd/fence/system/x-other.service
host_in 2 systemctl kill --signal KILL blixard.service
host_in 2 systemctl kill --signal KILL x-lost.service
b svc stop x-lost
b svc stop x-other --wait
b svc rm x-other
until_true 90 b svc rm x-lost
[ "$(secret_of x-lost)" = hunter2 ] || fail "nothing was left to remove"
host_in 2 sed -i 's/x-\*/x-stays/' /etc/blixard.units
host_in 2 systemctl start --no-block blixard.service
clean x-lost.service
clean x-other.service
