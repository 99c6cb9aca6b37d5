# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154 # dir and pids are of lib.sh, rig is of hosts.sh
# A switched power distribution unit for the hosts of ../hosts.sh, and its fence agent. Plug I feeds
# $dir/hI. It can reach nothing else: it only calls host_kill.
#
# pdu_up DIRECTORY [PASSWORD]   starts it. The hosts must see the directory, which gets the agent
#                               fence_rig. The agent has the option plug, and any user can run it
# DIRECTORY/log                 has a line "ACTION PLUG" for each request

pdu_serve() { # DIRECTORY
	local id action plug answer is_fed=() # a plug stays on when its host crashes
	while read -r id action plug; do
		[[ $id =~ ^[0-9]+$ && $plug =~ ^[0-9]+$ ]] || continue
		echo "$action $plug" >>"$1/log"
		[ ! -e "$dir/h$plug/init" ] || is_fed[plug]=yes
		if [ "$action" = off ]; then
			host_kill "$plug"
			[ -e "$dir/h$plug/init" ] || is_fed[plug]=''
		fi
		answer=off
		[ -z "${is_fed[plug]:-}" ] || answer=on
		echo "$answer" >"$1/new"
		mv "$1/new" "$1/answer.$id"
	done <>"$1/requests"
}

pdu_up() { # DIRECTORY [PASSWORD]
	mkdir -m 755 "$1"
	mkfifo -m 666 "$1/requests"
	: >"$1/log"
	printf %s "${2:-}" | cksum >"$1/password.sum"
	install "$rig/fence_rig" "$1/"
	pdu_serve "$1" &
	pids+=($!)
}
