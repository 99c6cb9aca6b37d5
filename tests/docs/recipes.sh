#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# recipes.sh [RELEASE]: types the recipes of docs/ on three installed Debian systems. Each block of
# a page runs on the hosts that its first line names; only the addresses differ from the page.
# With RELEASE, a commit or the path of its command, the hosts begin with that release and are upgraded.
# shellcheck source-path=SCRIPTDIR disable=SC2154 # dir and rig are of the files that are read here
BLX_LIVE_DIR=/tmp
here=$(realpath "$(dirname "$0")")
. "$here/../live/lib.sh"
. "$here/../live/debian/hosts.sh"
release=${1:-}

# open_recipe PAGE SECTION: the blocks of the previous recipe must all have run.
blocks=()
open_recipe() {
	[ ${#blocks[@]} = 0 ] || fail "no step runs this block: ${blocks[0]}"
	echo "-- $*"
	mapfile -d '' blocks < <(awk -v section="$2" '
		/^##+ / { inside = substr($0, index($0, " ") + 1) == section }
		/^```sh$/ { is_block = inside; next }
		/^```$/ && is_block { printf "%c", 0; is_block = 0 }
		is_block' "$here/../../docs/$1" | sed 's/10\.0\.0\./10.79.0./g')
	[ ${#blocks[@]} != 0 ] || fail "$1 has no commands below \"$2\""
}

# run_block [BEFORE]: runs the next block. BEFORE is called first, with the number of each host.
run_block() {
	local block=${blocks[0]} i
	blocks=("${blocks[@]:1}")
	[ -z "$release" ] || block=${block/ --data none/} # the releases lack this option
	[[ $block == "# on n"* ]] || fail "a block names no host: $block"
	for i in $(head -n 1 <<<"$block" | tr -cs 1-3 ' '); do
		"${1:-true}" "$i"
		host_in "$i" bash -ec "cd /root; $block" </dev/null || fail "on n$i: $block"
	done
}

copy_token() { host_in 1 cat "/root/n$1.token" | host_in "$1" sh -c "cat >/root/n$1.token"; }
ask() { host_in "$1" blixard --timeout 30s "${@:2}"; }
has_three_voters() { [ "$(ask 1 cluster members | grep -c ' voter  *yes')" = 3 ]; }
has_version() { ask 1 cluster status -o json | jq -e ".cluster_version $1"; }
runs_web() { host_in "$1" systemctl is-active nginx.service && ask 3 svc owner web --is "n$1"; }
runs_web_somewhere() { runs_web 1 || runs_web 2; }

# As a package manager does, this replaces the files of running programs.
install_release() { # I
	rm -rf "$dir/shared/release"
	debian_install_programs "$dir/shared/release"
	host_in "$1" cp -r --remove-destination /srv/shared/release/usr /
}

boot() {
	"$rig/systemd.sh" start "$dir/h$1" "$net$1" "$debian" || cannot "host $1 does not boot"
	until_true 120 host_has_booted "$1"
}

install_hosts() {
	local i
	trap hosts_down EXIT
	[ "$(id -u)" = 0 ] || cannot "hosts in namespaces need root"
	net_up 3 || cannot "no network namespaces can be made"
	install -m 644 "$data/blixard.units" "$dir/units.list"
	for i in 1 2 3; do
		mkdir -p "$dir/h$i/state"
		host_unit "$i"
		: >"$dir/h$i/disk/etc/blixard.conf"
		boot "$i"
		host_in "$i" sh -ec 'systemd-sysusers 2>/dev/null; systemd-tmpfiles --create blixard.conf'
	done
}

two_hosts() {
	open_recipe operate/two-hosts.md "Two hosts and a small third voter"
	run_block
	run_block
	run_block copy_token
	run_block copy_token
	run_block
	until_true 60 has_three_voters
	until_true 60 runs_web_somewhere
	expect 4 "" ask 1 node show n3
}

maintenance() {
	runs_web 1 || ask 1 svc migrate web --to n1 --wait
	open_recipe operate/hosts.md "A host's maintenance"
	run_block
	until_true 10 runs_web 2
	host_shut_down 1
	boot 1
	run_block
	echo "-- n2 fails: n1 takes the service again, with the vote of n3"
	host_kill 2
	until_true 120 runs_web 1
	boot 2
	until_true 60 has_three_voters
}

backup_and_restore() {
	local line
	ask 1 kv put /app/saved yes
	open_recipe operate/recovery.md Save
	run_block
	ask 1 kv put /app/later yes
	open_recipe operate/recovery.md "Restore on the old hosts"
	run_block
	line=$(run_block | tail -n 1)
	blocks=("${blocks[1]/echo * --join/"$line"}")
	run_block
	until_true 60 has_three_voters
	expect 4 "" ask 1 node show n3
	expect 0 yes ask 3 kv get /app/saved --consistent
	expect 4 "" ask 3 kv get /app/later --consistent
	until_true 180 runs_web_somewhere
}

upgrade() {
	local owner=1 before
	runs_web 1 || owner=2
	before=$(host_in $owner systemctl show -P InvocationID nginx.service)
	until_true 30 has_version "== 3"
	open_recipe upgrading.md Upgrade
	run_block
	run_block install_release
	run_block
	until_true 60 has_version "> 3"
	until_true 60 runs_web $owner
	expect 0 "$before" host_in $owner systemctl show -P InvocationID nginx.service
}

if [ -n "$release" ]; then
	unset LD_LIBRARY_PATH # of Meson: the release would load the library of this build
	old=$release
	if [ ! -x "$old" ]; then
		old=$("$here/../releases/build.sh" "$release")
		ninja -C "${old%/cli/blixard}" cli/blixard-agentd >"$dir/build.log" || fail "build $release"
	fi
	BLIXARD=$old AGENTD=$old-agentd install_hosts
	two_hosts
	upgrade
else
	install_hosts
	two_hosts
	maintenance
	backup_and_restore
fi
[ ${#blocks[@]} = 0 ] || fail "no step runs this block: ${blocks[0]}"
