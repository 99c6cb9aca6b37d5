#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# services.sh RELEASE BUILD: dpkg upgrades three Debian hosts from that release, one after the other,
# while clients poll and write. The hosts run plain services, and the release's examples/site with a
# frequent job, if it has one. Nothing restarts, fails or is lost. Afterwards all changes, moves and fails over.
# shellcheck source-path=SCRIPTDIR source-path=SCRIPTDIR/../live disable=SC2016 # some texts are for jq or a host
set -euo pipefail
here=$(dirname "$0") live=$(dirname "$0")/../live
# Meson points it at this build's library, which the old programs would load instead of their own.
unset LD_LIBRARY_PATH
build=$(realpath "${2:?usage: services.sh RELEASE BUILD}")
BLIXARD=$("$here/build.sh" "$1") AGENTD=$build/cli/blixard-agentd
old=${BLIXARD%/build/cli/blixard}
BLX_LIVE_DIR=/tmp # short, for sockets
. "$live/lib.sh"
. "$live/debian/hosts.sh"
. "$live/judge/judge.sh"
. "$live/debian/site.sh"
. "$here/package.sh"
hash dh_installsystemd || cannot "there is no debhelper: run scripts/deps all"
poll_ms=100
has_site() { [ -d "$dir/shared/site" ]; }

# ---- What every release can run: installed units s1 to s3, and a command with a client ----

plain_start() {
	local i service
	install "$build/tests/live/beat" "$dir/shared/"
	install /dev/stdin "$dir/shared/greet" <<-'END'
		#!/usr/bin/perl
		use IO::Socket::IP;
		my $listener = IO::Socket::IP->new(LocalHost => '0.0.0.0', LocalPort => $ARGV[0], Listen => 9) or die;
		while (my $client = $listener->accept) { print $client "hello\n" }
	END
	for i in 1 2 3; do
		for service in s1 s2 s3; do
			printf '[Service]\nType=notify\nExecStart=/srv/shared/beat /srv/shared/%s.beats\n' $service \
				>"$dir/h$i/units/$service.service"
		done
		touch "$dir/shared/s$i.beats"
		host_in "$i" systemctl daemon-reload
	done
	for i in 1 2 3; do
		blixard 1 svc define "s$i" --stop-timeout 300ms
		blixard 1 svc start "s$i" --node "n$i" --wait
	done
	blixard 1 svc define greet1 -- /srv/shared/greet 8001
	blixard 1 svc define greet2 --shared -- /srv/shared/greet 8002
	for i in 1 2; do blixard 1 svc start "greet$i" --node "n$i" --wait; done
	until_true 30 greets
}
greets() {
	ip netns exec "${net}100" timeout 5 bash -c 'read -r </dev/tcp/10.80.0.1/8001 && read -r </dev/tcp/10.80.0.2/8002'
}
poll() {
	while sleep 0.2; do # between two requests
		if greets; then echo ok; else echo failed; fi
	done
}
# The members take turns, so the writes go on while one restarts.
write() {
	local n=0
	while sleep 0.1; do # between two writes
		n=$((n + 1))
		! host_on $((n % 3 + 1)) kv put "/written/$n" "$n" &>/dev/null || echo "$n"
	done
}
has_written_after() { [ "$(wc -l <"$dir/written")" -gt "$1" ]; }

# ---- The upgrade ----

processes() {
	local i
	for i in 1 2 3; do
		host_in "$i" systemctl show -p Id,MainPID,InvocationID --state active \
			's?.service' 'greet?.service' 'app.*.service' redis-server.service nginx.service |
			awk -v RS= -v host="n$i" '!/MainPID=0\n/ { $1 = $1; print host, $0 }'
	done | sort
}
# The names of all records, and the values of definitions and secrets.
records() {
	host_on 1 kv ls --tree --consistent -o json / | jq -r '.entries[].name'
	host_on 1 svc ls --consistent -o json | jq -c 'to_entries[] | select(.key != "tock") |
		[.key, (.value | .node, .epoch, .unit, .command, .address, .secrets)]'
	! has_site || for name in app/db db/conf; do host_on 1 kv get "/:secrets/$name" | sha256sum; done
}
version() { host_on 1 --timeout 20s kv get --consistent /:config/version; }
is_of_own_version() { [ "$(version)" = "$(host_on 1 cluster status -o json | jq '[.members[].format] | max')" ]; }

watch_all() {
	local i
	processes >"$dir/processes"
	records >"$dir/records"
	poll >"$dir/polled" &
	watchers=($!)
	write >"$dir/written" &
	watchers+=($!)
	for i in 1 2 3; do
		ip -n "$net$i" -o -4 monitor address >"$dir/addresses$i" &
		watchers+=($!)
	done
	pids+=("${watchers[@]}")
	watch_begin
}
undisturbed() { # WHEN
	until_true 60 has_written_after $(($(wc -l <"$dir/written") + 6))
	! has_site || until_true 60 has_run_after tock "$(runs tock)"
	processes | diff "$dir/processes" - || fail "services have other processes $1"
	! grep -q failed "$dir/polled" || fail "requests have failed $1"
	! grep Deleted "$dir"/addresses? || fail "an address has left $1"
}
# Only the guard and the programs of the site may still be the old ones.
upgrade() { # I
	package_install "$1" new
	blixard "$1" cluster wait
	host_back "$1"
	! host_in "$1" sh -c 'for unit in blixard blixard-agentd; do
		readlink "/proc/$(systemctl show -P MainPID $unit)/exe"; done' | grep deleted || fail "n$1 runs an old daemon"
}
# The calendar has a time every 10 s. Each has had one run, which has succeeded and has written one line.
no_run_is_missed() {
	blixard 1 job suspend tock
	blixard 1 job wait tock
	host_on 1 job status tock --consistent -o json >"$dir/tock"
	jq -e --argjson lines "$(runs tock)" '.skipped == 0 and all(.runs[]; .state == "Succeeded") and
		([.runs[].number] | max) == $lines and
		([.runs[].due_at | sub("\\.\\d+"; "") | fromdate] | sort | . == [range(.[0]; .[-1] + 1; 10)])' \
		"$dir/tock" >/dev/null || fail "the job has run $(runs tock) times: $(host_on 1 job status tock)"
	blixard 1 job resume tock
}
nothing_is_lost() {
	kill "${watchers[@]}"
	host_on 1 kv ls /written --values --consistent -o json | jq -r '.entries[].value' >"$dir/stored"
	! grep -vxFf "$dir/stored" "$dir/written" || fail "these acknowledged writes are lost"
	records >"$dir/records.now"
	! grep -vxFf "$dir/records.now" "$dir/records" || fail "these records are lost or changed"
	echo "$(wc -l <"$dir/processes") processes, $(wc -l <"$dir/records") records, $(wc -l <"$dir/written") writes" \
		"and $(wc -l <"$dir/polled") requests to plain services"
	has_site || return 0
	watch_end
	[ "$(count failed)" = 0 ] || fail "requests have failed: $(requests failed | head -n 20)"
	no_run_is_missed
	echo "$(count 1) requests to the site, and $(runs tock) runs"
}
# A slow disk is the fault of this machine.
is_clean() {
	host_on 1 status >"$dir/status" || [ $? = 1 ] || return
	grep -E '^services +.* 0 migrating' "$dir/status" &&
		! grep -E '^(warning|critical) ' "$dir/status" | grep -Ev 'the disk of n. (is|has been) slow'
}
await_clean() { soon 60 is_clean || fail "$(host_on 1 doctor; host_on 1 status)"; }

# ---- The site ----

site_add() { # SOURCE
	local i
	site_prepare "$1"
	sed -i 's/healthy_for: 10s/healthy_for: 2s/' "$dir/shared/site/site.yaml"
	# The application looks Redis up for each visit, also while the member of its host restarts.
	for i in 1 2 3; do host_in "$i" tee -a /etc/resolv.conf <<<"nameserver 10.80.0.$(other "$i")" >/dev/null; done
	site_start
	[ "$(owner)" = 3 ] || blixard 1 svc migrate db --to n3 --wait
	site_settle
	witness_begin
	job_define tock 4 --calendar '*:*:0/10' --overlap queue --history 50
	until_true 60 has_run_after tock 0
}
serves_v2() { [ "$(tail -n 200 "$dir/requests" | awk '$3 == "app" && /v2/ { print $9 }' | sort -u | wc -l)" = 3 ]; }
site_change() {
	echo "-- a rollout, and a new secret"
	site_roll_out v2
	until_true 30 serves_v2
	site_change_secret
	site_settle
}

package_make old 1 "$old/source" "$old/build"
package_make new 2 "$here/../.." "$build"
printf '%s\n' 'unit s?.service' 'unit greet?.service' 'command /srv/shared/greet' >"$dir/units.list"
site_hosts_up
[ ! -d "$old/source/examples/site" ] || site_add "$old/source"
plain_start
blixard 1 snapshot save /root/before-upgrade.db

watch_all
old_version=$(version)
for i in 1 2 3; do
	echo "-- n$i is upgraded, while $(host_on 1 cluster status -o json | jq -r .leader) leads"
	[ "$(version)" = "$old_version" ] || fail "the cluster is at version $(version) before the upgrade of n$i"
	upgrade "$i"
	undisturbed "after the upgrade of n$i"
done
until_true 30 is_of_own_version
sleep 12 # nothing may happen when the leases of the old members have run out
undisturbed "after the upgrade"
nothing_is_lost
BLIXARD=$build/cli/blixard # until here, the clients outside were the old ones
await_clean
! has_site || site_change

echo "-- with its old guard, a host still refuses a second copy, hands over, and is fenced"
host_in 1 systemctl start s2.service || true
[ "$(host_unit_is 1 s2.service)" != active ] || fail "s2 runs on n1, too"
blixard 1 svc migrate s1 --to n2 --wait
svc_runs 1 s1 n2 || fail "s1 is $(field 1 s1 state) on $(field 1 s1 node)"
host_in 3 systemctl kill --kill-who=main -s STOP blixard.service
net_cut 3 # systemd restarts a member that stands still, at about the time of the failover
until_true 120 svc_runs 1 s3 'n1|n2'
! has_site || until_true 120 svc_runs 1 db 'n1|n2'
host_in 3 systemctl kill --kill-who=main -s CONT blixard.service || true # it may be restarting
net_mend 3
host_back 3

echo "-- the guards are replaced"
blixard 1 svc stop greet2 --wait
for i in 1 2; do
	blixard 1 node drain "n$i" --wait
	host_in "$i" systemctl kill blixard-guard.service
	blixard 1 node undrain "n$i"
done
if has_site; then
	site_settle
else
	site_add "$here/../.."
	site_change
fi

echo "-- the host of Redis loses power"
lost=$(owner)
host_kill "$lost"
until_true 120 svc_runs "$(other "$lost")" db "n[^$lost]"
host_returns "$lost"
blixard 1 node undrain "n$lost" # n3 is on probation if this was its second failure
until_true 60 has_run_after tock "$(runs tock)"
await_clean
runs_are_single tock
witness_check
for service in s1 s2 s3; do
	python3 "$live/beats.py" "$dir/shared/$service.beats" || fail "$service ran twice"
done
echo "services: ok"
