#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Kills "blixard setup" at each step of a restore and of a join with --replace, and repeats the
# command. Each step that changes the host runs a program or precedes one, so wrappers of these
# programs count the steps. The one that kills does so in turn before and after its program.
# shellcheck source-path=SCRIPTDIR disable=SC2154,SC2016 # dir is of lib.sh; the hosts expand their commands
BLX_LIVE_DIR=/tmp
here=$(realpath "$(dirname "$0")")
. "$here/../lib.sh"
. "$here/fresh.sh"

b() { host_in "$1" blixard --timeout 60s "${@:2}"; }
on() { host_in "$1" bash -ec "cd /root; $2"; } # I COMMAND
files_in() { on "$1" "cd $2; find . -type f -exec md5sum {} + | sort"; }

install_wrappers() { # I
	host_in "$1" sh -ec 'mkdir /root/bin; cat >/root/bin/cp; chmod +x /root/bin/cp
		for name in rm sync find chown systemctl; do ln /root/bin/cp /root/bin/$name; done' <<'EOF'
#!/bin/sh
PATH=${PATH#*:}
case $1 in show | cat | is-*) exec "${0##*/}" "$@" ;; esac
left=$(($(cat /root/left) - 1))
echo $left >/root/left
[ $left = 0 ] || exec "${0##*/}" "$@"
[ -e /root/early ] || "${0##*/}" "$@"
echo "${0##*/} $*" >/root/killed
kill -9 $PPID
EOF
}

# Puts the stopped member of /root/former back.
reset() { # I
	on "$1" 'systemctl stop blixard; systemctl enable -q blixard; rm -rf /var/lib/blixard-former-* killed
		find /var/lib/blixard -mindepth 1 -delete; cp -a former/. /var/lib/blixard'
}

reinstall() { on "$1" 'blixard setup --undo --force >/dev/null; rm -rf /var/lib/blixard-former-* killed'; } # I

# each_step I RESET COMMAND JUDGE
each_step() {
	local step
	for ((step = 1; ; step++)); do
		$2 "$1"
		on "$1" "echo $step >left; rm -f early; [ $((step % 2)) = 0 ] || touch early"
		on "$1" "PATH=/root/bin:\$PATH; $3" &>"$dir/output" && break
		on "$1" 'printf "killed at "; cat killed' || fail "step $step: $(<"$dir/output")"
		if ! grep -q "is a voter" "$dir/output" || on "$1" 'test -e /var/lib/blixard-setup'; then
			expect 0 "is a voter" on "$1" "$3"
		fi
		expect 0 "" on "$1" 'test ! -e /var/lib/blixard-former-2 -a ! -e /var/lib/blixard-setup; systemctl is-enabled blixard'
		$4 "$1"
	done
	[ "$step" -gt 15 ] || fail "only $step steps were counted"
}

has_kept_former() { # I
	[ "$(files_in "$1" /var/lib/blixard-former-1/data)" = "$(files_in "$1" former)" ] || fail "the former member is not kept"
}

is_restored() { # I
	expect 0 yes b "$1" kv get /saved --consistent
	expect 0 "$old_id" b "$1" kv get /:config/recovered
	expect 0 "first is a voter" b "$1" setup # which needs the key
	[ "$1" = 3 ] || has_kept_former "$1"
}

has_joined() {
	has_kept_former 2
	until_true 60 has_voters 1 2
	expect 0 yes b 2 kv get /saved --consistent
	b 1 cluster demote second
	b 1 cluster remove second
}

fresh_up
line=$(b 1 setup --name first --trust-cluster -o json | jq -r .line)
on 2 "$line --name second" >/dev/null
b 1 secret put password <<<hunter2
b 1 kv put /saved yes
old_id=$(b 1 cluster status -o json | jq -r .cluster_id)
on 1 'blixard snapshot save backup.db >&2; cp /etc/blixard.key .; tar -c backup.db blixard.key' | on 3 'tar -x'
for i in 1 2; do on "$i" 'systemctl stop blixard; cp -a /var/lib/blixard former'; done
for i in 1 2 3; do install_wrappers "$i"; done

echo "-- a restore on a new host"
each_step 3 reinstall "blixard setup --restore backup.db --key blixard.key --name first" is_restored
reinstall 3

echo "-- a restore from the host's own directory, which the restore replaces"
each_step 1 reset "blixard setup --restore /var/lib/blixard --replace" is_restored

echo "-- a join"
line=$(b 1 setup -o json | jq -r .line)
each_step 2 reset "$line --replace" has_joined

echo "-- no run takes a directory that is being replaced for an empty one"
reset 1
on 1 'mkdir failing; printf "#!/bin/sh\nexit 1\n" >failing/chown; chmod +x failing/chown'
expect 1 "has failed" on 1 'PATH=/root/failing:$PATH blixard setup --restore /var/lib/blixard --replace'
expect 0 "would complete the new member" b 1 setup --dry-run
expect 0 "complete the new member" b 1 setup
is_restored 1
