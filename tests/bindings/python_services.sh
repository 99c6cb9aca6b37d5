#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# python_services.sh WHEEL LIBRARY: members in Python run a service on real systemds, and move it.
export BLX_LIVE_DIR=/tmp # /var of the hosts is another
# shellcheck source=/dev/null # it is checked by itself
. "$(dirname "$0")/../live/lib.sh"
# shellcheck source=/dev/null # likewise
. "$(dirname "$0")/../live/hosts.sh"
: "${dir:?}"
settings=("PYTHONPATH=$(realpath "$1")" "BLIXARD_LIBRARY=$(realpath "$2")")

cat >"$dir/member.py" <<'END'
import signal, sys
import blixard

signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
with blixard.Node(f"{sys.argv[1]}/state/data", socket=f"{sys.argv[1]}/sock", services=True):
    signal.sigwait([signal.SIGTERM])
END

host_unit() {
	mkdir -p "$dir/h$1/units/multi-user.target.wants"
	cat >"$dir/h$1/units/blixard.service" <<-UNIT
		[Service]
		Environment=${settings[*]} PATH=$(dirname "$BLIXARD"):/usr/bin
		ExecStart=/usr/bin/python3 $dir/member.py $dir/h$1
		StandardError=append:$dir/h$1.log
		KillMode=process
	UNIT
	ln -sf ../blixard.service "$dir/h$1/units/multi-user.target.wants/"
}
with_client() {
	env "${settings[@]}" /usr/bin/python3 -c "
import blixard
services = blixard.connect('unix:$dir/h3/sock').services
$1"
}

hosts_up
with_client "
services.define('job', ['/bin/sleep', '1000000'], memory='8MiB')
services.start('job', node='n1', wait=True, timeout='1m')"
[ "$(host_unit_is 1 job.service)" = active ] || fail "job does not run on n1"

echo "-- it outlasts a restart of its member"
host_in 1 systemctl restart blixard.service
[ "$(host_unit_is 1 job.service)" = active ] || fail "job has stopped with its member"
host_back 1

echo "-- it migrates"
with_client "services.migrate('job', 'n2', wait=True, timeout='1m')"
[ "$(host_unit_is 2 job.service)" = active ] || fail "job does not run on n2"
[ "$(host_unit_is 1 job.service)" != active ] || fail "job still runs on n1"
! grep Traceback "$dir"/h?.log || fail "a member has raised an exception"
