# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154,SC2034 # the variables are of rig.sh
# For rig.sh. The variants are "exclusive", "fenced", which adds a fence agent, and "balancer", which has a
# copy on each host.
units='blixard[^/]*' daemon=blixard.service
check=http=/,every=1s,fall=2,timeout=500ms # as that of keepalived.sh

blixard() { # I ARGUMENT...: its progress is shown only if it fails
	host_on "$1" --timeout 60s "${@:2}" 2>"$dir/progress" || fail "blixard ${*:2}: $(<"$dir/progress")"
}
product_boot() { host_boot "$1"; }

product_up() {
	local i
	printf '%s\n' 'unit web.service' "address $floating" \
		'command /srv/shared/pdu/fence_rig user=nobody unit=blixard-fence.service' >"$dir/units.list"
	# shellcheck disable=SC2119 # the installed unit has the arguments
	hosts_up
	net_clients_up 3
	hosts_set failover.time=3s
	hosts_lease 1500
	if [ "$variant" = fenced ]; then
		for i in 1 2 3; do blixard 1 node set "n$i" fence_agent=/srv/shared/pdu/fence_rig fence_options="plug=$i"; done
	fi
	if [ "$variant" = balancer ]; then
		blixard 1 deploy define web --unit web.service --copies each-node --address "$floating/24" \
			--ports http=80 --check "$check,ready_only" --wait
	else
		blixard 1 svc define web --unit web.service --data none --address "$floating/24" \
			--ports http=80 --check "$check,restart_after=1s"
		blixard 1 svc start web --wait
	fi >/dev/null
	for i in 2 3; do until_true 60 is_whole "$i"; done
}

product_repair() { [ "$variant" != balancer ] || host_on "$1" --timeout 2s node undrain "n$1"; }

is_whole() { # I
	host_is_back "$1" || return
	[ "$variant" != fenced ] || host_on 1 node show "n$1" -o json | jq -e '.fencing.state == "Ready"' || return
	if [ "$variant" = balancer ]; then
		host_on 1 deploy status web --consistent -o json | jq -e '.settled and .ready == 3'
	else
		svc_runs 1 web 'n.'
	fi
}

leader() { number "$(blixard 1 cluster status -o json | jq -er .leader)"; }
lead() { host_on "$1" cluster transfer "n$1"; }

move() { # FROM TO
	if [ "$variant" = balancer ]; then
		blixard "$2" node drain "n$1" --wait
	else
		blixard "$2" svc migrate web --to "n$2" --wait
	fi
}
