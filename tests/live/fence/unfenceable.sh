#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Units that the gate or the guard cannot cover are reported, and others are not.
BLX_LEASE_MS=30000 BLX_STOP_MS=5000
# shellcheck source=tests/live/fence/host.sh
. "$(dirname "$0")/host.sh"

svc() { host_on 1 --timeout 60s svc "$@"; }
units=$dir/h1/units
sleeps='ExecStart=/bin/sleep infinity'
mount_write() { # NAME LINE...
	printf '%s\n' '[Mount]' What=tmpfs Type=tmpfs "Where=/run/$1" '[Unit]' "${@:2}" >"$units/run-$1.mount"
}
# Debian's postgresql.service has this shape.
unit_write db Type=oneshot ExecStart=/bin/true RemainAfterExit=yes '[Unit]' Wants=db@main.service
unit_write db@ "$sleeps" '[Unit]' PartOf=db.service Before=db.service
unit_write store "$sleeps" '[Unit]' RequiresMountsFor=/run/shared
mount_write shared
unit_write team "$sleeps" '[Unit]' Wants=team.target
printf '[Unit]\nWants=worker.service\n' >"$units/team.target"
unit_write worker "$sleeps"
# Only the name of the program matters.
printf '#!/bin/sh\nexec sleep infinity\n' >"$dir/podman"
chmod 755 "$dir/podman"
unit_write box "ExecStart=$dir/podman run --cgroups=no-conmon image"
unit_write split "ExecStart=$dir/podman run --cgroups=split image" Delegate=yes KillMode=mixed
# Its child leaves late, and its status changes all the time.
cat >"$dir/leave" <<'END'
#!/bin/sh
mkdir -p /sys/fs/cgroup/outside
sh -c 'sleep 1; echo $$ >/sys/fs/cgroup/outside/cgroup.procs; exec sleep infinity' &
while sleep 0.2; do systemd-notify --status=$((n = n + 1)); done
END
chmod 755 "$dir/leave"
unit_write leaver "ExecStart=$dir/leave" NotifyAccess=all
unit_write fine "$sleeps" '[Unit]' 'RequiresMountsFor=/run/always /run/bound' \
	'Wants=common.service sidecar.service fine.socket split.service none.service'
mount_write always
mount_write bound BindsTo=fine.service ConditionPathExists=/run/blixard/permits/fine.service
unit_write common "$sleeps"
unit_write sidecar "$sleeps" '[Unit]' BindsTo=fine.service After=fine.service
printf '[Socket]\nListenStream=/run/fine.sock\n' >"$units/fine.socket"
mkdir -p "$units/multi-user.target.wants"
ln -s ../common.service ../run-always.mount "$units/multi-user.target.wants/"
host_up
for name in split db store team box leaver; do service_start $name; done
service_start line -- "$dir/podman" run image
service_start copy --shared -- "$dir/podman" run image
until_true 60 all_run
service_start fine
until_true 60 all_run

says() { [[ $(svc status "$1") == *"cannot be fenced"*"$2"* ]]; }
reported() { host_on 1 doctor -o json | jq -r '.. | objects | select(.check == "unfenceable") |
	.severity + ":" + (.text | split(" ")[1])' | sort | xargs; }
reports() { [ "$(reported || true)" = "$(printf 'critical:%s\n' "$@" | xargs)" ]; }

echo "-- the status and the doctor name the cause, and nothing is stopped"
until_true 30 says db "--unit db@main.service"
until_true 30 says store "mounts run-shared.mount"
until_true 30 says team "pulls in worker.service"
until_true 30 says box "--cgroups=split"
until_true 30 says line "--cgroups=split"
until_true 60 says leaver "outside the unit's control group"
soon 30 reports box db leaver line store team || fail "the doctor reports $(reported)"
expect 0 "db@main.service" jq .unfenceable <(svc status db -o json)
all_run >/dev/null || fail "a service was stopped"

echo "-- a start warns"
expect 0 "" svc stop db --wait
expect 0 "warning: db cannot be fenced" svc start db --wait
[[ $(svc restart fine --wait 2>&1) != *warning* ]] || fail "fine has got a warning"

echo "-- a report ends with its cause"
mount_write shared BindsTo=store.service ConditionPathExists=/run/blixard/permits/store.service
host_in 1 systemctl daemon-reload
service_start worker
svc set line -- "$dir/podman" run --cgroups=split image >/dev/null
expect 0 "" svc stop leaver --wait
soon 60 reports box db || fail "the doctor reports $(reported)"
echo "all is well"
