# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154 # dir is of lib.sh, and net and rig are of hosts.sh
# examples/site on the hosts of hosts.sh, set up as its README.md says, and its client. To be read
# after hosts.sh and ../judge/judge.sh. Clients and services use a network of their own, apart from
# that of the members.
floating=10.80.0.50
site=/srv/shared/site
poll_ms=50 # between two requests of a kind

# The hosts do without PostgreSQL. They get libcurl, which the package recommends, and what
# secrets need of a real host's /run: it is shared, and a tmpfs.
site_disk() { # I
	local disk=$dir/h$1/disk curl library
	local units=$disk/etc/systemd/system
	curl=$(PATH=$PATH:/sbin ldconfig -p | awk '$1 == "libcurl.so.4" && !seen++ { print $NF }')
	[ -n "$curl" ] || cannot "there is no libcurl: run scripts/deps"
	for library in "$curl" $(ldd "$curl" | awk '$2 == "=>" { print $3 }'); do
		[ -e "$debian$library" ] || install -D -t "$disk/usr/lib" "$library"
	done
	mkdir -p "$units/sysinit.target.wants"
	ln -s /dev/null "$units/postgresql.service"
	printf '%s\n' '[Unit]' DefaultDependencies=no Before=sysinit.target '[Service]' Type=oneshot \
		'ExecStart=mount --make-rshared /run' \
		'ExecStart=mount --mkdir -t tmpfs -o mode=755 tmpfs /run/blixard-agentd' >"$units/share.service"
	ln -s ../share.service "$units/sysinit.target.wants/"
	printf '[Service]\nEnvironment=BLIXARD_RESET=namespace\n' | # a container has no other reset
		install -D -m 644 /dev/stdin "$units/blixard-guard.service.d/reset.conf"
	echo 'options attempts:1' >"$disk/etc/resolv.conf"
}

blixard() { # I ARGUMENT...: on host I; the output is shown only if it fails
	local out
	out=$(host_in "$1" blixard --timeout 180s "${@:2}" 2>&1) || fail "blixard ${*:2}: $out"
}
owner() { number "$(field 1 db node)"; }
other() { echo $(($1 % 3 + 1)); }

# How the judge tells who answers. nginx refuses TRACE by itself, whatever the application does.
site_judge() {
	judge_times 5000
	judge_site 53 '{
		"db": {"port": 6379, "address": "'$floating'", "answer": "run_id:(\\w{8})",
			"request": "AUTH '"$(<"$dir/password")"'\r\nINFO server\r\nQUIT\r\n"},
		"web": {"port": 80, "request": "TRACE / HTTP/1.0\r\n\r\n", "answer": "Server: (nginx\\S*)"},
		"app": {"port": 8080, "request": "GET /healthz HTTP/1.0\r\n\r\n",
			"answer": " 200 OK.*/opt/app/(?!blog)(\\w+)/serve on"},
		"blog": {"port": 8080, "request": "GET /healthz HTTP/1.0\r\n\r\n",
			"answer": " 200 OK.*/opt/app/(blog)/serve on"}}'
}

# As after "blixard setup", but at all addresses: the client and the judge ask from outside.
site_dns() { # I
	printf '[Service]\nCapabilityBoundingSet=CAP_NET_BIND_SERVICE\nAmbientCapabilities=CAP_NET_BIND_SERVICE\n' |
		host_in "$1" install -D -m 644 /dev/stdin /etc/systemd/system/blixard.service.d/dns.conf
	host_in "$1" sh -ec 'echo "dns = 0.0.0.0:53" >>/etc/blixard.conf
		sed -i "1i nameserver 127.0.0.1" /etc/resolv.conf
		systemctl daemon-reload
		systemctl restart blixard'
}

# The shared storage is a file system of its own, as on a file server. Redis' stop syncs that file system,
# and would otherwise wait for whatever all hosts and this machine have written.
site_storage() {
	truncate -s 256M "$dir/shared.img"
	mkfs.ext4 -q -E nodiscard,lazy_itable_init=0 -d "$dir/shared" "$dir/shared.img"
	mount -o loop "$dir/shared.img" "$dir/shared" || cannot "no loop device can be mounted" # lib.sh unmounts it
}

site_up() {
	site_hosts_up
	site_prepare "$rig/../../.."
	site_start
}
site_hosts_up() {
	local i
	touch "$dir/units.list"
	for i in 1 2 3; do site_disk "$i"; done
	if [ "$(id -u)" = 0 ]; then
		disk_small 3
		site_storage
	fi
	# shellcheck disable=SC2119 # the installed unit has the arguments
	hosts_up
	net_clients_up 3
}
site_prepare() { # SOURCE [LINE...]: a tree with examples/site, and more lines for blixard.conf
	local i began
	began=$(now_ms)
	host_in 1 systemctl restart redis-server
	# shellcheck disable=SC2034 # for the reader of this file
	redis_restart_ms=$(($(now_ms) - began))

	cp -r "$1/examples/site" "$dir/shared/"
	sed -i "s/10\.0\.0\.50/$floating/" "$dir"/shared/site/*
	od -An -N16 -tx1 /dev/urandom | tr -d ' ' >"$dir/token"
	od -An -N16 -tx1 /dev/urandom | tr -d ' \n' >"$dir/password"
	for i in 1 2 3; do
		host_in "$i" sh -ec 'install -o blixard -m 600 /dev/stdin /etc/blixard.tokens
			printf "http = 127.0.0.1:7480\nhttp-tokens = /etc/blixard.tokens\n" >>/etc/blixard.conf' <"$dir/token"
		printf '%s\n' "${@:2}" | host_in "$i" tee -a /etc/blixard.conf >/dev/null
		host_in "$i" $site/prepare-host || fail "host $i cannot be prepared"
		host_in "$i" grep -q ^dns /etc/blixard.conf || site_dns "$i" # prepare-host of release 0.2 does that
	done
	site_judge
	host_in 1 blixard secret keygen &>/dev/null || fail "no key for secrets"
	for i in 2 3; do host_in 1 tar -cC /etc blixard.key | host_in "$i" tar -xC /etc; done
	blixard 1 secret use-key
}
site_start() {
	blixard 1 secret put app/db <"$dir/password"
	blixard 1 secret put db/conf <<<"requirepass $(<"$dir/password")"
	blixard 1 apply $site/site.yaml

	ip netns exec "${net}100" "$rig/../debian/site_client.py" $poll_ms "$dir/password" $floating \
		10.80.0.{1,2,3} >"$dir/requests" &
	client=$!
	pids+=("$client")
	site_settle
}

is_settled() { # DEPLOYMENT
	host_on 1 deploy status "$1" --consistent -o json | jq -e '.settled and .ready == 3'
}
is_served() {
	local last=$((4 * (poll_ms < 300 ? 1000 / poll_ms : 3))) # a second, or a turn of the name servers
	tail -n $last "$dir/requests" | awk -v last=$last -v since=$(($(now_ms) - 3000)) '
		$1 > since && $4 == "ok" && $5 == 0 && ($3 == "db" || split($6, _, ",") == 3) { good++ }
		END { exit good < last }'
}
site_settle() {
	local name
	for name in app web; do
		soon 120 is_settled $name || fail "$(host_on 1 deploy status $name; host_on 1 svc ls)"
	done
	soon 60 is_served || fail "the client is not served: $(tail -n 8 "$dir/requests")"
}
host_returns() { # I
	host_boot "$1"
	host_ready "$1"
	host_back "$1"
	site_settle
}

install_version() { # NAME SCRIPT: the script of sed makes it from the good program
	local i
	for i in 1 2 3; do
		sed "$2" "$dir/shared/site/serve" | host_in "$i" install -D /dev/stdin "/opt/app/$1/serve"
	done
}

# A run ignores SIGTERM and lasts for SECONDS, so only the cluster keeps two runs apart. They share a
# kernel, whose lock on a file tells a run that another one is alive. Each run adds the line
# "NODE alone|overlaps EPOCH TIME" to $dir/shared/NAME.runs.
job_define() { # NAME SECONDS OPTION...
	local i
	install -m 666 /dev/null "$dir/shared/$1.runs"
	for i in 1 2 3; do
		host_in "$i" install /dev/stdin /opt/app/tick <<-'END'
			#!/bin/sh
			trap '' TERM
			exec >>"/srv/shared/$1.runs"
			flock -n 1 && how=alone || how=overlaps
			echo "$BLIXARD_NODE $how $BLIXARD_EPOCH $(date +%s)"
			exec sleep "$2"
		END
		host_in "$i" sh -c "echo unit $1.service >>/etc/blixard.units"
	done
	blixard 1 job define "$1" --stop-timeout 500ms "${@:3}" -- /opt/app/tick "$1" "$2"
}
runs() { wc -l <"$dir/shared/$1.runs"; }              # JOB
has_run_after() { [ "$(runs "$1")" -gt "$2" ]; }      # JOB RUNS
runs_are_single() {                                   # JOB
	! awk '$2 != "alone" || seen[$3]++' "$dir/shared/$1.runs" | grep . || fail "these runs of $1 are doubled"
}

site_roll_out() { # VERSION
	sed -i "s,/opt/app/v./,/opt/app/$1/," "$dir/shared/site/site.yaml"
	blixard 1 apply $site/site.yaml --wait
}
# Its readers drop the line ends after the password, so the secret changes and Redis still accepts it.
has_secret() { host_in "$1" sh -c 'cat /run/credentials/app.*.service/db-password' | cmp - "$dir/secret"; } # I
site_change_secret() {
	local i
	[ -e "$dir/secret" ] || cp "$dir/password" "$dir/secret"
	echo >>"$dir/secret"
	blixard 1 secret put app/db <"$dir/secret"
	blixard 1 deploy wait app
	for i in 1 2 3; do until_true 60 has_secret "$i"; done
}

# From "witness_begin" on, neither Redis nor its address may be on two hosts, and no visit is lost.
witness_begin() {
	local what
	for what in redis-server $floating; do
		"$rig/../debian/witness.py" sample "$dir" "$what" 0.25 >"$dir/seen.$what" &
		pids+=($!)
		until_true 30 test -s "$dir/seen.$what"
	done
}
witness_check() {
	! grep -E '^\S+ [0-9]{2,} ' "$dir"/seen.* || fail "two hosts had it at once"
	! awk '$3 == "visit" && $4 == "ok" && seen[$NF]++' "$dir/requests" | grep . || fail "Redis has counted twice"
}

# The functions below read the requests that began between "watch_begin" and "watch_end".
watch_begin() { watch_began=$(now_ms); }
has_polled_at() { tail -n 4 "$dir/requests" | awk -v at="$1" '$1 > at { found = 1 } END { exit !found }'; }
watch_end() {
	local ended
	ended=$(now_ms)
	until_true 30 has_polled_at $((ended + 3000)) # the last request has had its time
	awk -v from="$watch_began" -v to="$ended" '$1 >= from && $1 <= to' "$dir/requests" | sort -n >"$dir/watched"
	[ "$(count 1)" -ge $(((ended - watch_began) * 3 / poll_ms)) ] ||
		fail "the client has made only $(count 1) requests in $((ended - watch_began)) ms"
}
requests() { # CONDITION of awk
	awk '{ kind = $3; failed = $4 != "ok"; silent = $5; addresses = "," $6 ","; to_copy = kind ~ /app|web/ }
		'"$1" "$dir/watched"
}
count() { requests "$1" | wc -l; }
longest_silence() { # KIND: between two answers, in ms
	requests "kind == \"$1\" && !failed" | sort -nk2 |
		awk 'last && $2 - last > most { most = $2 - last } { last = $2 } END { print most + 0 }'
}
fewest_copies() { # of app, in one answer of DNS
	requests 'kind == "app" { print gsub(/[0-9],/, "", addresses) }' | sort -n | sed -n 1p
}
