#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Services confined by each option of systemd.exec(5) that can be tried here: the gate lets each run
# where it belongs, and none elsewhere, whatever the unit may see and do itself.
#
# Not tried: RootImage=, MountImages= and ExtensionImages= (no loop devices below a container),
# SELinuxContext= and SmackProcessLabel= (no such kernel; with "-" they are), NetworkNamespacePath=
# and IPCNamespacePath= (nothing but PrivateNetwork= and PrivateIPC= do), PAMName= (no stack of its
# own), LogNamespace= (no such journal), TTYPath= with a terminal.
#
# LimitNPROC= counts a user's threads on the whole machine, so it has a user that no other test has.
BLX_LIVE_DIR=/tmp # /var of the hosts is another
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/hosts.sh"

# shellcheck disable=SC2119 # the default settings
hosts_up
sleeper=/usr/bin/sleep
root=$dir/root # with nothing in it but what sleep needs
mkdir -p "$root"/{usr/bin,lib64,proc,sys,dev,run,tmp,var/tmp}
cp "$sleeper" "$root/usr/bin/"
ldd "$sleeper" | grep -o '/[^ ]*' | while read -r library; do
	mkdir -p "$root$(dirname "$library")"
	cp -L "$library" "$root$library"
done
chmod 755 "$root"

# What has files or devices of its own, and gives its commands those, also the ones with "+".
walls=()
while IFS= read -r line; do walls+=("$line"); done <<-OPTIONS
	TemporaryFileSystem=/run
	TemporaryFileSystem=/tmp
	TemporaryFileSystem=/run /tmp /var /home /root
	BindPaths=$root:/run
	BindReadOnlyPaths=$root:/tmp
	RootDirectory=$root
	RootDirectory=$root;MountAPIVFS=yes;WorkingDirectory=/usr/bin
	RootDirectory=$root;User=nobody;PrivateUsers=yes;ProtectSystem=strict
	RootDirectory=$root;RootDirectoryStartOnly=yes
	BindPaths=$root:/srv/box;TemporaryFileSystem=/srv;WorkingDirectory=/srv/box/usr
	WorkingDirectory=/usr
	WorkingDirectory=-/nonexistent
	WorkingDirectory=~;User=root
	DevicePolicy=strict;DeviceAllow=/dev/null rw
	ProtectSystem=strict;PrivateUsers=yes;PrivateNetwork=yes;ProtectProc=invisible;ProcSubset=pid;TemporaryFileSystem=/run /tmp;DynamicUser=yes;RestrictAddressFamilies=none;MemoryDenyWriteExecute=yes;SystemCallFilter=@system-service;NoExecPaths=/;ExecPaths=$sleeper /lib /lib64 /usr/lib
OPTIONS
options=()
while IFS= read -r line; do
	[ -z "$line" ] || options+=("$line")
done <<-OPTIONS
	User=nobody
	Group=nogroup
	User=nobody;SupplementaryGroups=nogroup
	DynamicUser=yes
	DynamicUser=yes;StateDirectory=box;CacheDirectory=box;LogsDirectory=box;ConfigurationDirectory=box
	RuntimeDirectory=box
	CapabilityBoundingSet=
	CapabilityBoundingSet=;AmbientCapabilities=;User=nobody
	NoNewPrivileges=yes
	SecureBits=noroot noroot-locked
	UMask=0777
	KeyringMode=private
	ProtectSystem=yes
	ProtectSystem=full
	ProtectSystem=strict
	ProtectHome=yes
	ProtectHome=tmpfs
	PrivateTmp=yes
	PrivateDevices=yes
	PrivateNetwork=yes
	PrivateIPC=yes
	PrivateUsers=yes
	PrivateUsers=yes;User=nobody
	PrivateMounts=yes
	MountFlags=slave
	ProtectHostname=yes
	ProtectClock=yes
	ProtectKernelTunables=yes
	ProtectKernelModules=yes
	ProtectKernelLogs=yes
	ProtectControlGroups=yes
	ProtectProc=invisible
	ProtectProc=noaccess;User=nobody
	ProcSubset=pid
	RestrictAddressFamilies=none
	RestrictAddressFamilies=AF_UNIX
	RestrictFileSystems=ext4
	RestrictNamespaces=yes
	RestrictRealtime=yes
	RestrictSUIDSGID=yes
	RemoveIPC=yes;User=nobody
	LockPersonality=yes
	Personality=x86-64
	MemoryDenyWriteExecute=yes
	SystemCallFilter=@system-service
	SystemCallFilter=@basic-io @file-system @process @signal @timer @default
	SystemCallFilter=~@network-io @ipc;SystemCallErrorNumber=EPERM
	SystemCallArchitectures=native
	SystemCallLog=@mount
	InaccessiblePaths=-/run/blixard /var /home
	InaccessiblePaths=/tmp /var /proc
	ReadOnlyPaths=/
	ReadWritePaths=/run;ProtectSystem=strict
	NoExecPaths=/;ExecPaths=$sleeper /lib /lib64 /usr/lib
	RootDirectory=/
	StandardInput=null;StandardOutput=null;StandardError=null
	StandardOutput=append:/dev/null
	StandardInputText=x
	SetCredential=a:b
	LoadCredential=a:/etc/hostname
	EnvironmentFile=-/nonexistent
	UnsetEnvironment=PATH BLIXARD_EPOCH
	Environment=LD_PRELOAD=/nonexistent LD_LIBRARY_PATH=/nonexistent
	LimitNOFILE=8
	LimitNPROC=64;User=games
	LimitFSIZE=0
	LimitAS=64M
	LimitDATA=16M
	LimitSTACK=1M
	LimitMEMLOCK=0
	LimitCPU=5
	Nice=19
	CPUSchedulingPolicy=idle
	IOSchedulingClass=idle
	CPUAffinity=0
	NUMAPolicy=default
	OOMScoreAdjust=500
	TimerSlackNSec=1s
	IgnoreSIGPIPE=no
	CoredumpFilter=none
	UtmpIdentifier=box
	AppArmorProfile=-none-such
	SELinuxContext=-none_u:none_r:none_t:s0
	SmackProcessLabel=-none
	TasksMax=1
	MemoryMax=16M
	CPUQuota=5%
	IPAddressDeny=any
	Delegate=yes
	Slice=box.slice
OPTIONS

# What the member writes for one service stands before each of them: they run where that may.
printf '[Service]\nExecStart=%s infinity\n' "$sleeper" | tee "$dir"/h{1,2,3}/units/box.service >/dev/null
for h in 1 2; do host_in $h systemctl daemon-reload; done
host_on 1 svc define box --stop-timeout 300ms >/dev/null
expect 0 "Running on n1" host_on 1 --timeout 20s svc start box --node n1 --wait
# And the guard is there on n2, too, for another one.
host_on 1 svc define other --stop-timeout 300ms -- "$sleeper" infinity >/dev/null
expect 0 "Running on n2" host_on 1 --timeout 20s svc start other --node n2 --wait
drop_in=box.service.d/zz-blixard.conf
until_true 10 test -s "$dir/h2/units/$drop_in"
unit_of() { # NAME OPTIONS, without what the member adds
	printf '[Service]\nType=exec\nExecStart=%s infinity\n%s\n' "$sleeper" "${2//;/$'\n'}"
}
for i in "${!walls[@]}"; do
	for h in 1 2; do unit_of "wall-$i" "${walls[i]}" >"$dir/h$h/units/wall-$i.service"; done
	host_on 1 svc define "wall-$i" --stop-timeout 300ms >/dev/null
done
boxes=()
for i in "${!options[@]}"; do
	name=$(printf 'box-%03d.service' "$i")
	boxes+=("$name")
	for h in 1 2; do
		unit_of "$name" "${options[i]}" >"$dir/h$h/units/$name"
		mkdir "$dir/h$h/units/$name.d"
		sed 's/ %n$/ box.service/' "$dir/h$h/units/$drop_in" \
			>"$dir/h$h/units/$name.d/zz-blixard.conf"
	done
done
for h in 1 2; do host_in $h systemctl daemon-reload; done

for i in "${!walls[@]}"; do host_on 1 svc start "wall-$i" --node n1 >/dev/null; done

told() { # I STATE: of those that are not so, what systemd says
	local i states
	mapfile -t states < <(host_in "$1" systemctl is-active "${boxes[@]}" || true)
	[ ${#states[@]} = ${#boxes[@]} ] || fail "systemctl tells of ${#states[@]} units"
	for i in "${!boxes[@]}"; do
		[ "${states[i]}" = "$2" ] && continue
		host_in "$1" systemctl show -p Result -p ExecMainStatus -p ExecCondition "${boxes[i]}"
		fail "${options[i]}: on n$1 it is ${states[i]}"
	done
}

echo "-- ${#boxes[@]} options: each runs where it belongs"
host_in 1 systemctl start "${boxes[@]}" || true
told 1 active
pid=$(host_in 1 systemctl show -P MainPID box-000.service)
[ "$(host_in 1 stat -c %U "/proc/$pid")" = nobody ] || fail "it is not confined"

echo "-- and none elsewhere"
host_in 2 systemctl start "${boxes[@]}" || fail "a start that is refused is no failure"
told 2 inactive

echo "-- ${#walls[@]} with files of their own, likewise"
wall_runs() { [ "$(field 1 "wall-$1" state)" = Running ]; }
for i in "${!walls[@]}"; do
	soon 30 wall_runs "$i" ||
		fail "${walls[i]}: $(field 1 "wall-$i" detail) $(tail -n 3 "$dir"/h1/units/wall-$i.service.d/*)"
done
for i in "${!walls[@]}"; do
	until_true 10 test -s "$dir/h2/units/wall-$i.service.d/zz-blixard.conf"
	host_in 2 systemctl start "wall-$i.service" 2>/dev/null || true
	is=$(host_in 2 systemctl show -P ActiveState "wall-$i.service")
	[ "$is" = inactive ] || fail "${walls[i]}: on n2 it is $is"
done
[ "$(host_in 2 systemctl list-units --state=failed --no-legend 'blixard-gate@*' | wc -l)" = 0 ] ||
	fail "a start that was refused is left as a failure"
