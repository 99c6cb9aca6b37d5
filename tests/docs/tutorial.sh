#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# tutorial.sh [FAILOVER-TIME]
# Types docs/tutorial.md on four Debian hosts, and judges the site from outside. Each block runs on
# the hosts that its first line names. The hosts have the files of the packages already, so apt only
# checks that. tests/live/debian/setup.sh has the other ways through "blixard setup".
# A machine that runs other tests meanwhile needs a longer FAILOVER-TIME than that of the page.
# shellcheck source-path=SCRIPTDIR disable=SC2154,SC2016 # dir is of lib.sh; the hosts expand their commands
BLX_LIVE_DIR=/tmp outside_number=5
here=$(realpath "$(dirname "$0")")
. "$here/../live/lib.sh"
. "$here/../live/debian/fresh.sh"
. "$here/typing.sh"
page=$here/../../docs/tutorial.md

mapfile -d '' blocks < <(blocks_of sh)

ask() { outside curl -sSf --max-time 10 "$@"; }
balancer=10.79.0.40
has_copies() { # I...: each has a ready copy, finds these hosts by name, and balances over four copies that answer
	local i addresses endpoints endpoint
	addresses=$(printf '10.79.0.%s\n' "$@" | xargs)
	for i in "$@"; do
		resolves "$i" web.service.blixard "$addresses" || return
		mapfile -t endpoints < <(host_in "$i" grep -o '10\.79[0-9.:]*' /run/blixard-agentd/files/nginx.service/upstream.conf)
		[ ${#endpoints[@]} = 4 ] || return
	done
	for endpoint in "${endpoints[@]}"; do [ "$(ask "http://$endpoint/healthz")" = healthy ] || return; done
}
# The count never goes back, so no acknowledged visit is lost.
visits=1
visit() { # BALANCER I...: eight visits succeed, and exactly these hosts answer
	local answers answer hosts=()
	answers=$(ask --fail-early "http://$1/[1-8]") || return
	while read -r answer; do
		[[ $answer =~ ^visit\ ([0-9]+)\ on\ n([1-4])$ ]] || return
		[ "${BASH_REMATCH[1]}" -gt "$visits" ] || fail "after $visits visits: $answer"
		visits=${BASH_REMATCH[1]}
		hosts+=("${BASH_REMATCH[2]}")
	done <<<"$answers"
	[ "$(printf '%s\n' "${hosts[@]}" | sort -u | xargs)" = "${*:2}" ]
}
has_no_database() { [ "$(outside curl -sS --max-time 10 http://$balancer/)" = "no database" ]; }
has_address() { [ -n "$(ip -n "$net$1" addr show to $balancer)" ]; }
nginx_pids() { for i in "$@"; do host_in "$i" cat /run/nginx.pid; done; }
is_failed() { host_on 2 node show n1 --consistent -o json | jq -e '.status == "Failed"'; }

# Neither the member's files nor its processes have the key or the password.
check_secrecy() { # I
	local search='grep -rlsFf - -D skip /etc /run /var /tmp /proc/[0-9]*/cmdline /proc/[0-9]*/environ; :'
	host_in 1 sh -c 'grep -o "^blxkey-[^ ]*" /etc/blixard.key | cut -c 8-
		cut -d " " -f 2 /run/credentials/redis-server.service/password' >"$dir/secret-words"
	[ "$(grep -c '.\{32\}' "$dir/secret-words")" = 2 ] || fail "n1 lacks the key or the password"
	[[ $(host_in "$1" sh -c "$search" <"$dir/secret-words") == */etc/blixard.key* ]] ||
		fail "the search does not even find root's key on n$1"
	expect 1 "Permission denied" host_in "$1" runuser -u blixard -- cat /etc/blixard.key
	host_in "$1" runuser -u blixard -- sh -c "$search" <"$dir/secret-words" >"$dir/leaks"
	[ ! -s "$dir/leaks" ] || fail "the user blixard on n$1 can read a secret in: $(<"$dir/leaks")"
	expect 0 blixard host_in "$1" sh -c 'ps -o user= -p "$(systemctl show -P MainPID blixard)"'
}

fresh_up
trap 'host_kill 4 || true; hosts_down' EXIT
install=${blocks[0]}
run_block
run_block
join=${output##*$'\n'}
paste_line "$join"
has_voters 1 3 >/dev/null || fail "setup has ended before the cluster had three voters"
blocks_of yaml | tr -d '\0' | sed "${1:+s/failover.time: 3s/failover.time: $1/}" |
	host_in 1 sh -c 'cat >/root/site.yaml'
blocks_of perl | tr -d '\0' | host_in 1 sh -c 'cat >/root/app.pl'
run_block
[[ $output == *$'\n'"visit 1 on n"[1-3] ]] || fail "the first visit: $output"
until_true 60 has_copies 1 2 3
until_true 60 visit $balancer 1 2 3
expect 0 NOAUTH outside bash -c 'exec 3<>/dev/tcp/10.79.0.1/6379; printf "PING\r\n" >&3; head -n 1 <&3'
for i in 1 2; do check_secrecy "$i"; done
run_block
[[ $output == *"Ready to accept connections"* ]] || fail "n2 does not show the log of Redis: $output"
token=$(host_in 1 grep -o '^[0-9a-f]\{32\}' /etc/blixard.tokens)
expect 0 n3 host_in 1 curl -sSf -H "Authorization: Bearer $token" http://127.0.0.1:7480/api/nodes
expect 22 401 host_in 1 curl -sSf http://127.0.0.1:7480/api/nodes
expect 7 "" outside curl -sS http://10.79.0.1:7480/
expect 0 "nothing to change" host_in 2 blixard setup
expect 5 "only this host has the data of db" host_in 1 blixard setup --undo
host_in 3 blixard setup --dry-run -o json | schema --of setup "$schemas" || fail "the JSON of setup"

echo "-- a host with a copy loses its power"
lost=3
! has_address 2 || lost=2
began=$(now_ms)
host_kill "$lost"
until_true 120 has_copies 1 $((5 - lost))
echo "four copies answer and resolve again after $(($(now_ms) - began)) ms"
until_true 60 visit $balancer 1 $((5 - lost))
fresh_boot "$lost"
until_true 120 has_voters 1 3
host_back "$lost"

echo "-- the host with the database loses its power"
host_kill 1
fresh_disk 4 # while the cluster waits for n1
fresh_boot 4
fresh_install 4
blocks=("${install/n1, n2, n3/n4}" "${blocks[@]}")
run_block
until_true 120 is_failed
until_true 60 has_no_database
run_block 1
[[ $output == *n1*data* || $output == *data*n1* ]] || fail "the status does not name the host with the data: $output"
for i in 2 3; do expect 3 "" host_in "$i" systemctl is-active redis-server; done
fresh_boot 1
until_true 120 visit $balancer 1 2 3

echo "-- a fourth host serves the application after the join command alone"
before=$(nginx_pids 2 3)
began=$(now_ms)
paste_line "$join"
until_true 120 has_copies 1 2 3 4
for at in $balancer 10.79.0.{2,4}; do until_true 60 visit "$at" 1 2 3 4; done
echo "n4 answers through the balancers after $(($(now_ms) - began)) ms"
[ "$(nginx_pids 2 3)" = "$before" ] || fail "a balancer was restarted instead of reloaded"
[ ${#blocks[@]} = 0 ] || fail "no step runs this block: ${blocks[0]}"
