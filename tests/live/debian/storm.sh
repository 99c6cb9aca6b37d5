#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# storm.sh [--quick] [--debian] COUNT SECONDS STYLE [FAULT...]
#
# n1 runs COUNT exclusive services of a STYLE of rig/faults.sh. A reload takes SECONDS. Then n1 has
# the faults, and is cut off. No service may run twice, and all must be dead within the host lease
# and twice the stop timeout. The first starts may cost a host 10 reloads, and the rest none.
#
#   --quick     a host lease of 4 s and a stop timeout of 1 s, instead of the defaults
#   --debian    the hosts are an installed Debian
#   loaded      systemd keeps the units loaded, as it does with enabled ones
#   restart     the member of n1 restarts
#   bystander   the member of n3 restarts, which runs none of the services
#   queued      other programs ask for reloads all the time
#   init, dbus  process 1, or the bus, is paused
#   nobus       the bus is stopped
#   cpu, memory pressure
# shellcheck source-path=SCRIPTDIR disable=SC2119 # hosts_up needs no arguments
BLX_LIVE_DIR=/tmp # /var of the hosts is another
here=$(dirname "$0")
. "$here/../lib.sh"
quick='' lease=10 stop=5
[ "${1:-}" != --quick ] || { quick=1 lease=4 stop=1 && shift; }
if [ "${1:-}" = --debian ]; then
	shift
	. "$here/hosts.sh"
else
	. "$here/../hosts.sh"
	. "$here/../installed.sh"
	host_unit() { installed_unit "$1"; }
	host_boot() { installed_boot "$1"; }
fi
. "$here/../rig/faults.sh"
count=${1:?the number of services} cost=${2:?the seconds of a reload} style=${3:?a style of units}
faults=" ${*:4} "
for fault in $faults; do
	[[ $fault =~ ^(loaded|restart|bystander|queued|init|dbus|nobus|cpu|memory)$ ]] ||
		fail "unknown fault \"$fault\"; the head of $0 lists them"
done
has() { [[ $faults == *" $1 "* ]]; }

# One run shows all that is wrong.
broken=()
at_most() { # LIMIT NUMBER WHAT
	echo "$3: $2 (at most $1)"
	[ "$2" -le "$1" ] || broken+=("$3: $2, above $1;")
}

all_reloads() { echo "$(reloads 1) $(reloads 2) $(reloads 3)"; }
is_quiet() {
	local before
	before=$(all_reloads)
	sleep 3 # in which no reload may begin
	[ "$before" = "$(all_reloads)" ]
}
runs_all() { [ "$(app_copies 1 | wc -l)" = "$count" ]; }
is_led_by_n2() {
	host_on 2 cluster transfer n2 || true # it may lead already
	host_on 2 cluster status -o json | jq -e '.leader == "n2"'
}

first_starts() {
	local i n
	for i in 1 2 3; do
		! has loaded || fault_load_units "$i" "$count"
		fault_slow_reloads "$i" 0
	done
	for ((n = 1; n <= count; n++)); do
		host_on 1 --timeout 60s svc define "app$n" --stop-timeout "${stop}s" >/dev/null
		host_on 1 --timeout 60s svc start "app$n" --node n1 &>"$dir/start.log" || fail "start app$n"
	done
	until_true 300 runs_all
	until_true 300 is_quiet
	for i in 1 2 3; do at_most 10 "$(reloads "$i")" "reloads of n$i for the first starts"; done
}

restart_bystander() {
	fault_slow_reloads 3 "$cost"
	host_in 3 systemctl restart blixard
	host_ready 3
	soon 10 is_quiet || true
	at_most 0 "$(reloads 3)" "reloads of n3 for the restart of its member"
}

# The faults that need systemd come first.
begin_faults() {
	fault_slow_reloads 1 "$cost"
	! has restart || host_in 1 systemctl restart blixard
	! has nobus || fault_stop_dbus 1
	! has memory || fault_memory 1 $((lease + 2 * stop + 5))
	! has cpu || fault_cpu 1 $((lease + 2 * stop + 5))
	! has queued || fault_queue_reloads 1 300
	! has dbus || fault_pause_dbus 1
	! has init || fault_pause_init 1
}
# The OOM killer may take the member too, just after the hog. The shipped unit would restart it, but the rig's
# does not, so that a crash shows.
is_member_killed() { [ "$(host_in 1 systemctl show -P ExecMainStatus blixard)" = 9 ]; }
end_faults() {
	faults_end 1
	! has init || fault_resume_init 1
	! has dbus || fault_resume_dbus 1
	! has nobus || fault_start_dbus 1
	! has memory || ! is_member_killed || host_in 1 systemctl start --no-block blixard
}

# Sets old and new. n1 is read last, so what is in both ran on two hosts at once.
declare -A twice=()
alive=0 dead=''
sample() {
	local at n
	local -A seen=()
	new=$(app_copies 2 && app_copies 3)
	at=$(now_ms)
	old=$(app_copies 1)
	[ -z "$old" ] || alive=$((at - cut))
	[ -n "$old" ] || dead=${dead:-$(($(now_ms) - cut))}
	for n in $old $new; do
		[ -z "${seen[$n]:-}" ] || twice[$n]=1
		seen[$n]=1
	done
	sleep 0.2 # between two samples
}
has_failed_over() { sample && [ -z "$old" ] && [ "$(grep -c . <<<"$new")" = "$count" ]; }
is_back() { sample && host_is_ready 1; }

echo 'unit app*.service' >"$dir/units.list"
for i in 1 2 3; do fault_units "$i" "$count" "$style"; done
if [ -n "$quick" ]; then hosts_up_quick; else hosts_up; fi
first_starts
until_true 30 is_led_by_n2
! has bystander || restart_bystander
for controller in cpu memory; do # to move the processes takes long, and is not the fault
	! has "$controller" || fault_group 1 "$controller" >/dev/null
done
runs_all || fail "services have stopped before the faults"

begin_faults
net_cut 1
cut=$(now_ms)
soon 200 has_failed_over || broken+=("no failover within 200 s;")
echo "n1 was seen empty after $dead ms, and the failover took $(($(now_ms) - cut)) ms"
# A restart takes a lease of at least 10 s, which the cut may keep the new member from shortening.
! has restart || lease=$((lease > 10 ? lease : 10))
# The kernel gets a second to end what was killed at the last moment.
at_most $(((lease + 2 * stop + 1) * 1000)) "$alive" "ms after the cut at which n1 still ran a service"
has queued || at_most 0 "$(reloads 1)" "reloads of n1 since the first starts"

end_faults
net_mend 1
soon 120 is_back || fail "n1 is not back: $(host_in 1 systemctl status -n 0 blixard)"
for _ in {1..10}; do sample; done
at_most 0 "${#twice[@]}" "services that ran twice"
[ ${#broken[@]} = 0 ] || fail "${broken[*]}"
