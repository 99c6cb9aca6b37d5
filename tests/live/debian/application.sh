#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# What an application gets on a Debian host that does not trust the cluster: a directory, secrets as
# variables, low ports and groups. Also what "blixard exec" takes from a unit, and users that vanish.
# shellcheck source-path=SCRIPTDIR disable=SC2154,SC2016 # dir is of lib.sh; the host expands its commands
BLX_LIVE_DIR=/tmp
here=$(realpath "$(dirname "$0")")
. "$here/../lib.sh"
. "$here/fresh.sh"

b() { host_on 1 --timeout 120s "$@"; }
on() { host_in 1 bash -c "$*"; }
x() { b exec "$@" </dev/null; }
says() { [[ $("${@:2}" 2>&1) == *"$1"* ]]; } # TEXT COMMAND...
allow() { printf '%s\n' "$@" | on 'cat >>/etc/blixard.units'; }
secret=$'s3cr3t "a" \\n $b `c` #d\n%i é\r\n'

one_host() {
	trap hosts_down EXIT
	[ "$(id -u)" = 0 ] || cannot "hosts in namespaces need root"
	net_up 1 || cannot "no network namespaces can be made"
	touch "$dir/units.list"
	fresh_disk 1
	fresh_boot 1
	until_true 120 host_has_booted 1
	on 'echo "# nothing yet" >/etc/blixard.units; groupadd --system certs'
	host_in 1 blixard setup --timeout 120s >/dev/null
	printf %s "$secret" | b secret put token >/dev/null
	"$BLIXARD" --socket "$dir/h1/sock" events -o json >"$dir/events" &
	pids+=($!)
}

# The script fails unless it has all four. Bit 10 is CAP_NET_BIND_SERVICE.
write_site() {
	cat >"$dir/shared/has-all" <<-SCRIPT
		#!/bin/sh -e
		[ "\$(printf %s "\$TOKEN" | sha256sum)" = "$(printf %s "$secret" | sha256sum)" ]
		[ "\$(id -un) \$(id -Gn)" = "shop shop certs" ]
		grep -q '^CapEff:.*0000000000000400' /proc/self/status
		touch "\$STATE_DIRECTORY/\$1"
		[ "\${UPLOADS:-/var/lib/shop/up}" = /var/lib/shop/up ]
		shift
		exec "\${@:-true}"
	SCRIPT
	chmod 755 "$dir/shared/has-all"
	cat >"$dir/shared/site.yaml" <<-'YAML'
		x-all: &all
		  user: shop
		  groups: [certs]
		  privileged_ports: true
		  state_directory: shop
		  env: {UPLOADS: "${STATE_DIRECTORY}/up"}
		  secrets: {TOKEN: token}
		  secret_env: [TOKEN]
		services:
		  one:
		    <<: *all
		    wanted: running
		    command: [/srv/shared/has-all, one, redis-server, --port, "80", --save, "", --dir, "${STATE_DIRECTORY}"]
		    check: {command: [/srv/shared/has-all, check, redis-cli, -p, "80", ping], every: 2s, timeout: 60s}
		  many:
		    <<: *all
		    wanted: running
		    copies: 1
		    command: [/srv/shared/has-all, many, sleep, infinity]
		    update: {healthy_for: 0s}
		  kept: {wanted: running, user: shop, state_directory: kept, data: /var/lib/kept,
		         command: [/bin/sh, -c, 'date >>/var/lib/kept/starts; exec sleep infinity']}
		  db: {wanted: running, unit: redis-server.service, data: none, secrets: {TOKEN: token}, secret_env: [TOKEN]}
		jobs:
		  once: {<<: *all, command: [/srv/shared/has-all, once]}
	YAML
}

has_all() {
	echo "-- a service, its check, a copy, a job and a command of exec have all four"
	expect 0 "group certs unit=one.service" b apply "$dir/shared/site.yaml" --dry-run
	expect 0 "+ directory /var/lib/shop unit=many.[0-9]*.service" on blixard node allow /srv/shared/site.yaml
	allow "exec *"
	on systemctl disable -q --now redis-server
	b apply "$dir/shared/site.yaml" --wait >/dev/null
	on systemctl daemon-reload
	expect 0 "" x one -- /srv/shared/has-all exec-one
	expect 0 "" x many -- /srv/shared/has-all exec-many
	until_true 60 on test -e /var/lib/kept/.blixard-data
	b svc restart kept --wait >/dev/null
	expect 0 "shop 750 check exec-many exec-one many once one" on 'cd /var/lib/shop; echo $(stat -c "%U %a" .) *'
}

stays_secret() {
	echo "-- the value of a secret variable shows nowhere"
	expect 0 "s3cr3t" x db -- printenv TOKEN
	expect 0 "LimitCORE=1" on systemctl show -p LimitCORE one
	printf 's3cr3t\377' | b secret put binary >/dev/null
	allow bad.service "command /bin/sleep" "credential B" "env B"
	b svc define bad --secret B=binary --secret-env B -- /bin/sleep infinity
	expect 1 "the secret binary cannot be the variable B" b svc start bad --wait
	b svc stop bad >/dev/null
	on 'systemctl show "*"; systemctl cat one "many.*" redis-server; journalctl -o export
		blixard dump; blixard svc ls -o json' >"$dir/public"
	grep -q 'EnvironmentFiles=.*secret-env' "$dir/public" || fail "the units were not shown"
	until_true 60 grep -q "cannot be the variable" "$dir/events"
	! grep -a s3cr3t "$dir/public" "$dir/events" || fail "the secret shows"
	expect 0 "" on '! setpriv --reuid nobody --regid nogroup --clear-groups grep -rqs s3cr3t /run/blixard-agentd /run/systemd/transient'
}

refused() { # TEXT OPTION...
	b svc define bad --user shop "${@:2}" -- /bin/sleep infinity >/dev/null
	expect 1 "$1" b svc start bad --wait
	b svc stop bad --wait >/dev/null
}

lacks() { # TEXT FIELDS
	echo "services: {bad: {wanted: running, command: [/bin/sleep, infinity], $2}}" >"$dir/shared/bad.yaml"
	until_true 60 says "$1" b apply "$dir/shared/bad.yaml" --dry-run
}

refusals() {
	echo "-- a host gives no more than it allows and has"
	refused 'add the line "group disk unit=bad.service"' --groups disk
	refused 'add the line "capability CAP_NET_BIND_SERVICE' --privileged-ports
	refused 'add the line "directory /var/lib/redis' --state-directory redis
	allow "group none" "directory /var/lib/*"
	lacks "shop cannot have /var/lib/redis, which belongs to redis" "user: shop, state_directory: redis"
	lacks "shop cannot have the group none" "user: shop, groups: [none]"
	on ln -s redis /var/lib/link
	refused "cannot have /var/lib/link, which belongs to redis" --state-directory link
	expect 0 redis on stat -c %U /var/lib/redis
}

execs() {
	local show='grep -E "^Max (file size|open files|core)" /proc/$1/limits; cat /proc/$1/oom_score_adj
		grep -E "^Cap(Eff|Amb|Bnd)" /proc/$1/status; grep -zE "^(PATH|A|B)=" /proc/$1/environ | sort -z | xargs -0'
	echo "-- exec enters Debian's Redis, and has the limits of a unit"
	expect 0 PONG x db -- sh -c 'redis-cli ping'
	expect 0 "$(on 'readlink /proc/$(systemctl show -P MainPID redis-server)/ns/user')" x db -- readlink /proc/self/ns/user
	expect 0 noexec on 'findmnt -N $(systemctl show -P MainPID redis-server) -no OPTIONS /'
	expect 1 "Read-only" x db -- touch /var/tmp/../file
	printf '%s\n' '[Service]' 'ExecStart=/bin/sleep infinity' User=www-data LimitFSIZE=1M LimitNOFILE=500:600 \
		LimitCORE=0 OOMScoreAdjust=700 AmbientCapabilities=CAP_NET_RAW ExecSearchPath=/opt/t:/usr/bin \
		'Environment=A=1 B=2' 'UnsetEnvironment=A=1 B=1' >"$dir/h1/units/box.service"
	allow box.service own.service "command /usr/bin/unshare"
	b apply --wait - >/dev/null <<-YAML
		services:
		  box: {wanted: running, shared: true}
		  own: {wanted: running, user: shop, command: [/usr/bin/unshare, -Urm, sleep, infinity]}
	YAML
	diff <(host_in 1 sh -c "$show" sh "$(on systemctl show -P MainPID box)") \
		<(x box -- sh -c "set -- \$\$; $show") || fail "the command differs from its unit"
	until_true 60 says "has made a user namespace of its own" x own -- true
}

with_file() { # CONTENT
	b apply --wait - >/dev/null <<-YAML
		services:
		  v: {wanted: running, user: vanishes, command: [/bin/sh, -c, 'trap "" HUP; exec sleep infinity'],
		      files: {c: /:files/c}, reload: true}
		files:
		  c: {content: $1}
	YAML
}

reloads() {
	echo "-- a changed file is reloaded, and a changed variable takes a restart"
	cat >"$dir/shared/both" <<-'SCRIPT'
		#!/usr/bin/perl
		sub note { system "echo $ENV{WORD} `cat $ENV{BLIXARD_FILES}/c` >>$ENV{STATE_DIRECTORY}/seen" }
		$SIG{HUP} = \&note;
		note();
		select undef, undef, undef, undef while 1;
	SCRIPT
	chmod 755 "$dir/shared/both"
	cat >"$dir/shared/both.yaml" <<-'YAML'
		x-both: &both {user: shop, command: [/srv/shared/both], files: {c: /:files/both}, secrets: {WORD: word},
		               secret_env: [WORD], reload: true}
		services:
		  single: {<<: *both, wanted: running, state_directory: single}
		  copied: {<<: *both, copies: 1, state_directory: copied, update: {healthy_for: 0s}}
	YAML
	printf a | b secret put word >/dev/null
	b kv put /:files/both 1 >/dev/null
	on blixard node allow /srv/shared/both.yaml >/dev/null
	b apply "$dir/shared/both.yaml" --wait >/dev/null
	b kv put /:files/both 2 >/dev/null
	b apply "$dir/shared/both.yaml" --wait >/dev/null
	until_true 60 says "a 2" on cat /var/lib/copied/seen
	printf b | b secret put word >/dev/null
	expect 1 "apply with --restart" b apply "$dir/shared/both.yaml" --wait
	b apply "$dir/shared/both.yaml" --wait --restart >/dev/null
	for name in single copied; do
		until_true 60 says "b 2" on cat /var/lib/$name/seen
		[ "$(on cat /var/lib/$name/seen | xargs)" = "a 1 a 2 b 2" ] || fail "$(on cat /var/lib/$name/seen)"
	done
}

like_nixos() {
	echo "-- where NixOS has its programs, a command, its check and exec find them"
	on 'mkdir -p /run/current-system/sw/bin; ln -s /bin/sleep /run/current-system/sw/bin/nap'
	allow nix.service mine.service "command /bin/sh" "env PATH"
	b apply --wait - >/dev/null <<-YAML
		services:
		  nix: {wanted: running, user: shop, command: [/bin/sh, -c, nap infinity], check: {command: [/bin/sh, -c, nap 0]}}
		  mine: {wanted: running, user: shop, command: [/bin/sh, -c, sleep infinity], env: {PATH: /usr/bin}}
	YAML
	expect 0 "" x nix -- nap 0
	expect 0 "" x mine -- sh -c '[ "$PATH" = /usr/bin ]'
	on rm -r /run/current-system
	b svc stop nix --wait >/dev/null
}

users() {
	echo "-- a user that was removed is made again, and the log says why one cannot be made"
	allow v.service "command /bin/sh" "credential c"
	with_file one
	on 'sed -i /^vanishes:/d /etc/passwd /etc/group /etc/shadow /etc/gshadow'
	with_file two
	until_true 60 says two on cat /run/blixard-agentd/files/v.service/c
	expect 0 vanishes on stat -c %U /run/blixard-agentd/files/v.service/c
	on mount --bind /etc/group /etc/group
	refused 'see "journalctl -t blixard-user"' --user never
	until_true 60 says "Failed to" on journalctl -t blixard-user
	on mount --bind -o ro /etc/passwd /etc/passwd
	lacks "/etc/passwd is read-only" "user: neither"
}

one_host
write_site
has_all
stays_secret
refusals
execs
reloads
like_nixos
users
echo "OK"
