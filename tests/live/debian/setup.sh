#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# "blixard setup" on three Debian hosts: an operator's mistakes, repairs, a mere voter, both
# resolvers, and --undo. n1 has a plain resolv.conf, and n2 has systemd-resolved.
# tests/docs/tutorial.sh has the usual way.
# shellcheck source-path=SCRIPTDIR disable=SC2154,SC2016 # dir is of lib.sh; the hosts expand their commands
BLX_LIVE_DIR=/tmp
here=$(realpath "$(dirname "$0")")
. "$here/../lib.sh"
. "$here/fresh.sh"
resolved=${BLX_RESOLVED:-$debian/../resolved}
[ -d "$resolved" ] || cannot "there is no systemd-resolved in $resolved: run scripts/deps all"

setup() { host_in "$1" blixard setup "${@:2}"; }
b() { host_in "$1" blixard --timeout 120s "${@:2}"; }
paste_on() { host_in "$1" bash <<<"$line ${*:2}"; } # I OPTION...
take_line() { # I OPTION...
	prints setup setup "$@" -o json >/dev/null
	line=$(jq -er .line <<<"$printed")
}
# The names, modes, owners and contents of all files in /etc.
etc_of() { host_in "$1" sh -c 'find /etc -printf "%p %m %u %g %l\n"; find /etc -type f -exec md5sum {} +' | sort; }
remember() { etc_of "$1" >"$dir/etc$1"; }
is_as_before() { etc_of "$1" | diff "$dir/etc$1" - >&2 || fail "/etc of n$1 has changed"; }
run_id() { host_in "$1" systemctl show -P InvocationID "${2:-blixard}"; } # I [UNIT]
has_lease() { [ "$(b 1 node show "n$1" -o json | jq .lease)" = "$2" ]; }
web_runs_on() { host_in "$1" grep -qx hunter2 /run/credentials/web.service/password; }
move_web_to_n2() { b 1 svc owner web --is n2 || b 1 svc migrate web --to n2 --wait; }
finds_web_on() { resolves "$1" web.service.blixard "10.79.0.$2"; }

install_resolved() { # I
	cp -a "$resolved" "$dir/shared/resolved"
	host_in "$1" sh -ec 'cd /srv/shared/resolved; [ ! -d lib ] || cp -a lib/. /usr/lib/; cp -a etc usr /
		systemd-sysusers 2>/dev/null
		systemctl reload dbus
		printf "DNS=%s\nLLMNR=no\nMulticastDNS=no\n" "$0" >>/etc/systemd/resolved.conf
		systemctl enable -q --now systemd-resolved
		ln -sf ../run/systemd/resolve/stub-resolv.conf /etc/resolv.conf' "$outside_ip"
	until_true 60 resolves_outside "$1"
}

refusals() {
	expect 7 "only root" host_in 1 runuser -u nobody -- blixard setup
	expect 2 "has no token" setup 1 --join
	expect 2 "for a host that joins" setup 1 --voter-only
	expect 2 "lacks that address" setup 1 --address 10.79.0.9
	expect 2 "cannot reach it" setup 1 --address n1
	expect 2 "must be 1 to 63" setup 1 --name 'a b'
	expect 2 "several addresses (10.79.0.1 on eth0, 10.80.0.1 on eth1)" setup 1
	expect 0 "would bootstrap a new cluster, as n1 at 10.79.0.1:7400" setup 1 --address 10.79.0.1 --dry-run
	expect 0 "not set up" setup 1 --undo
	expect 0 "" host_in 1 sh -c '[ -z "$(ls -A /var/lib/blixard)" ]'
	is_as_before 1
}

first_host() {
	local planned before
	planned=$(setup 1 --address 10.79.0.1 --trust-cluster --dry-run -o json | jq -c .changes)
	take_line 1 --address 10.79.0.1 --trust-cluster
	[ "$(jq -c .changes <<<"$printed")" = "$planned" ] || fail "the dry run had said $planned: $printed"
	[[ $printed == *"failover.time 3s"* ]] || fail "no advice for a LAN: $printed"
	expect 0 "" host_in 1 grep -qx 'zone = rack1 # mine' /etc/blixard.conf
	before=$(run_id 1; etc_of 1)
	expect 0 "in that cluster already" paste_on 1
	old_line=$line
	take_line 1
	[ "$(jq -c .changes <<<"$printed")" = "[]" ] || fail "a second run has changed: $printed"
	[ "$(run_id 1; etc_of 1)" = "$before" ] || fail "a second run has changed n1"
	expect 2 "is the member n1 already" setup 1 --name other
}

slow_stop() {
	local before
	before=$(run_id 1)
	host_in 1 sh -ec 'mkdir /run/systemd/system/blixard.service.d; touch /run/blixard-setup.restart /run/slow
		printf "[Service]\nExecStop=/bin/sh -c \"while [ -e /run/slow ]; do sleep 0.2; done\"\n" \
			>/run/systemd/system/blixard.service.d/slow.conf'
	expect 6 "has not stopped for its restart" setup 1 --timeout 3s
	host_in 1 sh -ec 'rm -r /run/slow /run/systemd/system/blixard.service.d; systemctl daemon-reload'
	take_line 1
	[ "$(run_id 1)" != "$before" ] || fail "setup has ended before the restart"
}

# Each of these must leave the host as it is.
odd_files() {
	echo "-- a lost list comes back with its lines"
	host_in 1 sh -c 'echo "command /opt/db user=db" >>/etc/blixard.units'
	until_true 60 host_in 1 grep -q user=db /var/lib/blixard-agentd/last-good.units
	host_in 1 mv /etc/blixard.units /root/
	expect 0 "restore /etc/blixard.units" setup 1
	expect 0 "" host_in 1 cmp /etc/blixard.units /root/blixard.units

	echo "-- a list with a byte order mark and CRLF"
	host_in 1 sh -c 'printf "\357\273\277trust cluster\r\n" >/etc/blixard.units'
	expect 0 "nothing to change" setup 1 --trust-cluster
	host_in 1 sh -c 'grep -v user=db /root/blixard.units >/etc/blixard.units'

	echo "-- a resolv.conf that links to a missing file, or rotates"
	host_in 1 sh -ec 'systemctl stop blixard-resolv-conf.path; mv /etc/resolv.conf /root/; ln -s /run/none /etc/resolv.conf'
	expect 0 "is a link to a missing file" setup 1
	host_in 1 sh -ec 'test -L /etc/resolv.conf; mv /root/resolv.conf /etc/; echo "options rotate" >>/etc/resolv.conf'
	expect 0 "remove the option rotate" setup 1
	host_in 1 sed -i /rotate/d /etc/resolv.conf

	echo "-- the member's words do not get into the line for root"
	host_in 1 sh -ec 'cp -p /var/lib/blixard/member.json /root/; sed -i "s/:7400/&;id/" /var/lib/blixard/member.json'
	expect 1 "has no valid name and address" setup 1
	host_in 1 cp -p /root/member.json /var/lib/blixard/
	take_line 1
}

failed_joins() {
	line=$old_line expect 7 "has expired, or a newer one" paste_on 2
	line="${line:0:200} | blixard setup --join" expect 2 "not the whole text" paste_on 2
	line="${line:0:200} | blixard setup --join" expect 2 "not the whole text" paste_on 2 --dry-run
	expect 0 "would join" eval 'fold -w 38 <<<"$line" | setup 2 --join --dry-run'
	expect 5 "has a member named n1 already" paste_on 2 --name n1
	net_cut 2
	expect 0 firewall eval '! paste_on 2 --timeout 3s'
	net_mend 2
	is_as_before 2

	echo "-- two clusters"
	expect 0 "bootstrap a new cluster" setup 2 --address 10.79.0.2
	expect 5 "of another cluster" paste_on 2
	expect 0 "its cluster has ended" setup 2 --undo
	is_as_before 2
	expect 0 "" host_in 2 test -s /var/lib/blixard-former-1/blixard.key -a -s /var/lib/blixard-former-1/data/member.json
}

joins() {
	expect 0 "join the cluster, as n2 at 10.79.0.2:7400" paste_on 2
	echo "-- a join that is interrupted when the member has been created"
	host_in 3 sh -c 'mkdir -p /etc/blixard.conf.blixard-new/in-the-way'
	expect 1 "write /etc/blixard.conf" paste_on 3 --voter-only
	host_in 3 rm -r /etc/blixard.conf.blixard-new
	expect 0 "has 3 voters" paste_on 3 --voter-only
	expect 4 "" b 1 node show n3
	expect 0 "" host_in 3 test ! -e /etc/blixard.key -a ! -e /etc/blixard.units
	expect 0 "lacks the key for secrets" setup 3
	b 1 secret put password <<<hunter2
	b 1 svc define web --secret password=password --ports http=8080 -- /usr/bin/perl -MIO::Socket::IP \
		-e 'my $s = IO::Socket::IP->new(LocalPort => 8080, Listen => 9); 1 while $s->accept'
	b 1 svc start web --node n2 --wait
	until_true 60 web_runs_on 2
}

resolvers() {
	local i
	expect 0 "" host_in 2 test -L /etc/resolv.conf -a -e /etc/systemd/system/blixard-dns-link.service
	echo "-- a client of DHCP rewrites resolv.conf, and the host with systemd-resolved reboots"
	host_in 1 sh -c 'echo "nameserver $0" >/etc/new; mv /etc/new /etc/resolv.conf' "$outside_ip"
	host_shut_down 2
	fresh_boot 2
	until_true 120 has_voters 1 3
	host_back 2
	until_true 120 move_web_to_n2
	for i in 1 2 3; do
		until_true 60 finds_web_on "$i" 2
		resolves_outside "$i" || fail "n$i does not resolve other names"
	done
	for i in 1 2; do
		host_in "$i" systemctl stop blixard
		resolves_outside "$i" || fail "n$i does not resolve other names while its member is down"
		expect 0 "start blixard.service" setup "$i"
	done
}

repairs() {
	host_in 2 sh -ec 'rm /etc/blixard.key /etc/blixard.tokens; sed -i /^dns/d /etc/blixard.conf
		systemctl disable -q blixard blixard-dns-link'
	expect 1 "lacks the cluster's key" setup 2
	expect 0 "add to /etc/blixard.key" eval 'setup 1 | setup 2 --join'
	expect 0 "nothing to change" setup 2
	b 2 node set-address n2 10.79.0.22:7400
	expect 0 "n2 is a voter at 10.79.0.22:7400" setup 2 --address 10.79.0.22
	b 2 node set-address n2 10.79.0.2:7400
	host_back 2
	until_true 120 move_web_to_n2
	b 1 svc restart web --wait
	until_true 60 web_runs_on 2
	until_true 60 finds_web_on 2 2
}

short_lease() {
	local before member
	echo "-- a setup that restarts the member keeps its services, also under a short lease"
	b 1 config set host.lease 4s >/dev/null
	until_true 60 has_lease 2 4000
	before=$(run_id 2 web) member=$(run_id 2)
	host_in 2 sh -ec 'mkdir /run/systemd/system/blixard.service.d; touch /run/blixard-setup.restart
		printf "[Service]\nExecStartPre=/bin/sleep 4.5\n" >/run/systemd/system/blixard.service.d/slow.conf'
	expect 0 "restart blixard.service" setup 2
	[ "$(run_id 2)" != "$member" ] || fail "setup has ended before the restart"
	[ "$(run_id 2 web)" = "$before" ] || fail "web was stopped"
	web_runs_on 2 || fail "web was stopped"
	host_in 2 sh -c 'rm -r /run/systemd/system/blixard.service.d; systemctl daemon-reload'
	b 1 config set host.lease 10s >/dev/null
}

# The gates of exclusive units stay on purpose.
is_undone() { # I
	host_in "$1" sh -c 'rm -rf /etc/systemd/system/web.service.d /etc/systemd/system/blixard-gate@.service'
	is_as_before "$1"
	expect 3 "" host_in "$1" systemctl is-active blixard web
	resolves_outside "$1" || fail "n$1 does not resolve names"
}

undo() {
	expect 0 "would move the services of n2 away" setup 2 --undo --dry-run
	web_runs_on 2 || fail "a dry run has moved the service"
	host_in 2 sh -c 'sed -i "/blixard setup$/s/$/ \r/" /etc/blixard.conf' # as an editor may
	expect 0 blixard-former-2 setup 2 --undo
	until_true 60 web_runs_on 1
	is_undone 2
	echo "-- an undo that is interrupted when the member has left"
	host_in 3 mkdir -p /etc/blixard.conf.blixard-new/in-the-way
	expect 1 "write /etc/blixard.conf" setup 3 --undo
	host_in 3 rm -r /etc/blixard.conf.blixard-new
	expect 5 "was interrupted" setup 3
	expect 0 "" setup 3 --undo
	expect 0 "" host_in 3 test -s /var/lib/blixard-former-1/data/member.json
	is_undone 3
	has_voters 1 1 >/dev/null || fail "the others have not left"

	echo "-- a member that was set up by hand"
	b 1 token create --name n3 --role learner 2>/dev/null |
		host_in 3 runuser -u blixard -- blixard cluster join --token - --address 10.79.0.3:7400
	host_in 3 systemctl enable -q --now blixard
	expect 0 "n3 is a learner" setup 3
	expect 4 "" b 1 node show n3
	until_true 60 finds_web_on 3 1
	host_in 3 systemctl stop blixard
	host_in 3 mv /var/lib/blixard/member.json /root/
	expect 1 "was set up, but /var/lib/blixard has no member" setup 3
	host_in 3 mv /root/member.json /var/lib/blixard/
	host_in 3 systemd-run -q -u by-hand -p User=blixard -p AmbientCapabilities=CAP_NET_BIND_SERVICE \
		blixard node run --config /etc/blixard.conf
	until_true 60 b 3 kv get /:config/version
	expect 5 "blixard.service does not run it" setup 3 --undo --force
	host_in 3 systemctl stop by-hand
	expect 1 "cannot leave its cluster" setup 3 --undo
	expect 0 "blixard cluster remove n3" setup 3 --undo --force
	b 1 cluster remove n3

	echo "-- the last member"
	expect 5 "still runs web" setup 1 --undo
	web_runs_on 1 || fail "a refused undo has stopped the service"
	host_in 1 sh -c 'mv /etc/blixard.units /root/; echo "unit other.service" >/etc/blixard.units'
	expect 0 "web.service may still run here" setup 1 --undo --force --dry-run
	host_in 1 mv /root/blixard.units /etc/
	expect 0 "stop web.service" setup 1 --undo --force
	is_undone 1
	expect 0 "" host_in 1 test -s /var/lib/blixard-former-1/blixard.key -a -d /var/lib/blixard-former-1/data/wal
}

# n1 begins a new cluster, and n2 gets its directory of the former one back.
left_over() {
	take_line 1 --address 10.79.0.1
	host_in 1 systemctl stop blixard
	host_in 2 cp -a /var/lib/blixard-former-2/data/. /var/lib/blixard/
	expect 5 "of another cluster" paste_on 2
	is_undone 2
}

fresh_up
net_clients_up 2
install_resolved 2
host_in 1 sh -c 'echo "zone = rack1 # mine" >>/etc/blixard.conf'
for i in 1 2 3; do remember "$i"; done
for step in refusals first_host slow_stop odd_files failed_joins joins resolvers repairs short_lease undo left_over; do
	echo "-- $step"
	$step
done
