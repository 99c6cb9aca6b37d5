# SPDX-License-Identifier: Apache-2.0
# Three hosts that run microVMs by the installed units. To be read after lib.sh, with
# BLX_LIVE_DIR=/tmp. All hosts reach $dir/shared, as they would reach a file server.
. "$(dirname "${BASH_SOURCE[0]}")/hosts.sh"
. "$rig/../installed.sh"
. "$rig/microvm.sh"

echo 'unit microvm@*.service' >"$dir/units.list"
mkdir -m 755 "$dir/shared"

host_unit() { installed_unit "$1"; }
host_boot() { # I
	installed_boot "$1" && microvm_host "$1" || return
	# The network of a host outlasts its power failure here, unlike a real one.
	host_in "$1" sh -ec 'for link in $(ls /sys/class/net); do
			[ $link = lo ] || [ $link = eth0 ] || ip link delete $link
		done
		ip link add br0 up type bridge
		ip address add 10.80.0.1/24 dev br0'
}

# Guests that boot take both processors, so these times are longer than those of hosts_fast.
vm_hosts_up() {
	hosts_up
	hosts_quick
}

# runner NAME HOSTS OPTION...: makes the same runner on each of the hosts, such as "1 2".
runner() {
	local i
	for i in $2; do
		host_in "$i" "$BLIXARD" vm create "$1" --kernel "$GUEST_KERNEL" --initrd "$GUEST_INITRD" \
			--memory 96 --cpu 100 --notify "${@:3}" >/dev/null
	done
}

via=1 # the host whose member is asked
vm() { host_on "$via" --timeout 120s vm "$@"; }
vm_field() { host_on "$via" kv get "/:vms/$1" --consistent | jq -r ".$2"; }
vm_is() { [ "$(vm_field "$1" state)" = "$2" ]; }
count_below() { host_on "$via" sql "SELECT count(*) AS n FROM kv WHERE path GLOB '/:$1/*'" | tail -n 1; }

stamps() { "$rig/../stamps.py" "$1" | jq -e ".$2" || fail "the stamps of $1 show a fault"; } # IMAGE FIELD
stamps_above() { [ "$(stamps "$1" stamps)" -gt "$2" ]; }
guest_runs() { until_true "${2:-60}" stamps_above "$1" $(($(stamps "$1" stamps) + 1)); } # IMAGE [SECONDS]

last_move() { host_on "$via" migrate history --consistent -o json | jq 'to_entries | max_by(.key).value'; }
signal_unit() { host_in "$1" systemctl kill --kill-whom=main -s "$2" "$3"; } # I SIGNAL UNIT

is_up_on() { [ "$(host_unit_is "$2" "microvm@$1.service")" = active ]; } # NAME I
taps_of() { host_in "$1" ip -o link show master br0; }

# Nothing of the VM is on the host.
is_gone_from() { # NAME I
	local files=$dir/h$2/microvms/$1
	[[ $(host_unit_is "$2" "microvm@$1.service") =~ ^(inactive|failed)$ ]] && [ ! -L "$files/booted" ] &&
		[ ! -e "$files/qmp.sock" ] && [ ! -e "$files/console.sock" ]
}

fail() {
	local i
	echo "FAILED: $*" >&2
	tail -n 12 "$dir"/h?.log >&2 || true
	for i in 1 2 3; do host_in $i journalctl -q -n 12 -u 'microvm@*' -u 'blixard-vm@*' >&2 || true; done
	exit 1
}
