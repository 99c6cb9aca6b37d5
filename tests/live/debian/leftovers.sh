# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154,SC2016 # dir is of lib.sh, floating of site.sh; some texts are for a host
# What examples/site has added to the hosts and to their store since "leftovers_begin". To be read after site.sh.

# Prints "HOST KIND NAME" for each thing. Debian's own timers start their services at any time.
inventory() {
	local i
	for i in 1 2 3; do
		host_in "$i" sh -c '
			timed=$(cd /lib/systemd/system && ls *.timer | sed s/timer$/service/)
			{
				systemctl list-units --plain --no-legend --type service,mount,scope,slice,timer |
					sed -E "s/^(\S+) +\S+ +(failed)?.*/unit \1 \2/; s/ $//"
				ip -o -4 address | sed -E "s/.* inet (\S+).*/address \1/"
				find /sys/fs/cgroup -type d -printf "cgroup %P\n"
				find /etc/systemd/system /run/systemd/system /run/systemd/transient /run/credentials /run/blixard* \
					/var/lib/blixard* -printf "file %p\n" 2>/dev/null
			} | grep -vF "$timed"' | sed "s/^/n$i /" || return
	done
	host_on 1 kv ls --tree --consistent -o json / | jq -r '"store record /" + .entries[].name'
}
# A member writes its watermark up to an election timeout after it has joined.
leftovers_begin() {
	local i
	for i in 1 2 3; do until_true 30 host_in "$i" test -e /run/blixard/blixard.sock.watermark; done
	inventory >"$dir/inventory"
}

# What is made for the first service that needs it, and stays.
made_once=(
	'[ /]blixard-(guard|delay-[0-9]+ms)\.service$'
	'[ /]system-blixard\\x2d\w+\.slice$'
	'cgroup .*\.mount$'
	'file /run/(systemd/transient|blixard-data)$'
	'file /run/blixard-agentd/([a-z-]+|(fence|once|repeated)/system|fence/system/\.guard.*)$'
	'file (/run/blixard-agentd/files/\.drafts|/var/lib/blixard-programs)$' # the folders, not what is in them
	'record /:(capacity|units)/n.$'
	'record /:waits/(members|hosts|services|copies)$' # one for all waits of a kind
	'file .*/boot-ended$'
	'file /var/lib/blixard-stamps(/\w+)?$' # one for each service with data
	# One for each unit with data until the next boot, and one for each address.
	'file /run/blixard-data/(redis-server\.service|\w+\.lock)$'
	"record /:uses/addresses/$floating\$"
)
at_most() { awk -v most="$1" -v kind="$2" '$0 !~ kind || ++count[$1] > most'; } # COUNT PATTERN: drops that many
# The store keeps the last 10 releases, also of what was removed.
kept_releases() {
	awk -F/ '$2 != ":releases" { print; next } $3 != "count" && !seen[$4]++ && ++count > 10'
}
except() { grep -vEf <(printf '%s\n' "$@") || true; }                           # PATTERN...
has_added_only() {                                                              # PATTERN...
	inventory >"$dir/inventory.now" || return
	{ grep -vxFf "$dir/inventory" "$dir/inventory.now" || true; } | except "${made_once[@]}" "$@" | kept_releases |
		at_most 12 /data/wal/wal- | at_most 3 /data/snapshots/snapshot- | at_most 64 /:migrated/ >"$dir/left"
	[ ! -s "$dir/left" ]
}
# The hosts tidy up after a unit has stopped.
await_only() { soon 30 has_added_only "$@" || { cat "$dir/left" >&2 && false; }; } # PATTERN...

# While the site runs, a host has the gates, and what belongs to the units that run there.
nothing_beside_site() {
	local running
	mapfile -t running < <(host_on 1 svc ls --consistent -o json | jq -r '.[] | select(.state == "Running") |
		"^\(.node) .*\(.unit | rtrimstr(".service") | sub("-"; "(-|.x2d)"))\\.service(\\.service|\\.mount|/.*)?$"')
	await_only "${running[@]}" "^n$(owner) address $floating/" \
		'file /etc/systemd/system/(redis-server\.service\.d.*|blixard-gate@\.service)$' \
		'file /run/systemd/system/(nginx|redis-server)\.service\.d(/zz-blixard-inputs-\w+\.conf)?$' \
		'file /run/blixard-agentd/data-units/redis-server\.service$' \
		'file /run/blixard-agentd/fence/system/(redis-server|backup|tick|tock)\.service$' \
		'record /:(services|placement|deployments|jobs)/((app|web)(\.[1-3])?|db|backup|tick|tock)$' \
		'file /var/lib/blixard/data/unit-sources$' \
		'record /:(secrets|files|inputs)/' || return
	# A deployment keeps 10 versions, and the contents of its file and its secret for each. web has one.
	! grep /:inputs/ "$dir/inventory.now" | at_most 21 . | grep . >&2
}
nothing_of_site() { await_only; }
