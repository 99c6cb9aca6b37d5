#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# "blixard setup --restore" and --replace on hosts that have a member: the rehearsal, the refusals,
# a backup, a lost quorum, and a lost key. tests/docs/restore.sh has newly installed hosts, and
# restore_killed.sh has interrupted runs.
# shellcheck source-path=SCRIPTDIR disable=SC2154,SC2016 # dir is of lib.sh; the hosts expand their commands
BLX_LIVE_DIR=/tmp
here=$(realpath "$(dirname "$0")")
. "$here/../lib.sh"
. "$here/fresh.sh"

setup() { host_in "$1" blixard setup "${@:2}"; }
b() { host_in "$1" blixard --timeout 60s "${@:2}"; }
paste_on() { host_in "$1" bash <<<"$line ${*:2}"; } # I OPTION...
take_line() { # I OPTION...
	prints setup setup "$@" -o json >/dev/null
	line=$(jq -er .line <<<"$printed")
}
restore() { setup 1 --restore /root/backup.db "$@"; }
stop_on() { for i in "$@"; do host_in "$i" systemctl stop blixard; done; }
# Which member runs, and all that setup could change but the log of a running member.
state_of() {
	host_in "$1" sh -c 'systemctl show -p InvocationID -p UnitFileState blixard; ls /var/lib /root
		find /etc /var/lib/blixard/member.json -type f -exec md5sum {} + | sort'
}
remember() { state_of "$1" >"$dir/state$1"; }
is_as_before() { state_of "$1" | diff "$dir/state$1" - >&2 || fail "n$1 has changed"; }
files_in() { host_in "$1" sh -c 'cd "$0"; find . -type f -exec md5sum {} + | sort' "$2"; } # I DIR
has_password() { host_in "$1" grep -qx "$2" /run/credentials/web.service/password; }

missing_library() {
	local library=/usr/lib/libmicrohttpd.so.12
	host_in 1 mv $library /root/
	host_in 1 sh -c 'echo "http = 127.0.0.1:7481" >>/etc/blixard.conf'
	expect 1 "the member cannot start: " setup 1 --trust-cluster
	expect 1 "cannot load libmicrohttpd" setup 1 --trust-cluster
	host_in 1 sed -i /^http/d /etc/blixard.conf
	expect 0 "The web page is off" setup 1 --trust-cluster
	host_in 1 mv /root/libmicrohttpd.so.12 $library
}

site() {
	take_line 1
	paste_on 2 >/dev/null
	paste_on 3 --name third >/dev/null
	b 1 secret put password <<<hunter2
	b 1 svc define web --stop-timeout 1s --secret password=password -- /bin/sleep infinity
	b 1 svc start web --node n2 --wait
	b 1 kv put /saved yes
	b 1 snapshot save /root/backup.db
	b 1 kv put /later yes
	host_in 1 sh -ec 'cd /root; cp /etc/blixard.key .; head -c 9000 backup.db >cut.db; : >empty.key'
	host_in 1 blixard secret keygen /root/other.key
	old_line=$line
}

rehearsal() {
	remember 1
	expect 0 "The key in /root/blixard.key fits" restore --key /root/blixard.key --dry-run
	expect 0 "A real restore would be refused now" restore --dry-run
	prints setup restore --replace --dry-run -o json >/dev/null
	jq -e '.plan | contains("was made is lost.\n  its last entry is of 20")' <<<"$printed" || fail "no plan: $printed"
	for key in other empty; do expect 5 "does not fit" restore --key /root/$key.key --dry-run; done
	expect 1 "read /root/none.key" restore --key /root/none.key --dry-run
	expect 1 cut.db setup 1 --restore /root/cut.db --dry-run
	expect 4 none.db setup 1 --restore /root/none.db --dry-run
	expect 2 "--replace needs" setup 1 --replace
	expect 2 "--key needs" setup 1 --key /root/blixard.key
	expect 2 --join restore --join
	is_as_before 1
}

quorum() {
	expect 5 "has a quorum (running: n1, n2, third)" restore --replace
	is_as_before 1
	echo "-- the member is stopped, and the others go on"
	stop_on 1
	remember 1
	expect 5 "has a quorum (running: n2, third)" restore --replace
	stop_on 3
	expect 5 "add --replace" restore
	expect 5 "does not fit" restore --replace --key /root/other.key
	is_as_before 1
}

from_backup() {
	local former
	former=$(files_in 1 /var/lib/blixard)
	take_line 1 --restore /root/backup.db --replace
	[ "$(files_in 1 /var/lib/blixard-former-1/data)" = "$former" ] || fail "the former member is not kept"
	expect 0 "NOTHING was restored" restore
	expect 5 "has a quorum (running: n1)" restore --replace
	take_line 1

	echo "-- two members of the old cluster have a quorum again"
	host_in 3 systemctl start blixard
	until_true 60 b 2 kv get /later --consistent
	remember 2
	expect 5 "again with --replace" paste_on 2
	expect 5 "has a quorum (running: n2, third)" paste_on 2 --replace
	stop_on 3
	echo "-- a line that is refused costs nothing"
	old_line=$line
	take_line 1
	line=$old_line expect 7 "has expired" paste_on 2 --replace
	host_in 2 rm -r /var/lib/blixard-setup
	expect 0 "would move the content" paste_on 2 --replace --dry-run
	is_as_before 2

	echo "-- the new members at the old addresses are no quorum of the old cluster"
	expect 0 blixard-former-1/data paste_on 2 --replace
	expect 0 "third is a voter" paste_on 3 --replace
	expect 0 "in that cluster already" paste_on 3 --replace
	expect 0 yes b 3 kv get /saved --consistent
	expect 4 "" b 3 kv get /later --consistent
}

lost_quorum() {
	stop_on 1
	b 3 kv put /without-n1 yes
	stop_on 2
	host_in 1 tar -C /var/lib/blixard -c . | host_in 3 sh -c 'mkdir /root/n1; tar -C /root/n1 -x'
	echo "-- a refused restore starts the member again"
	expect 4 "start blixard.service again" setup 3 --restore /var/lib/blixard --restore /root/none --replace
	until_true 60 b 3 kv get /without-n1
	take_line 3 --restore /root/n1 --restore /var/lib/blixard --replace
	[[ $printed == *"2 of 3 voters were read"* && $printed == *"/var/lib/blixard has all that its watermark"* ]] ||
		fail "the plan: $printed"
	echo "-- a damaged member is replaced too"
	host_in 1 sh -c 'echo garbage >/var/lib/blixard/member.json'
	host_in 2 rm /var/lib/blixard/member.json /etc/blixard.key
	for i in 1 2; do expect 0 blixard-former-2/data paste_on "$i" --replace; done
	expect 0 yes b 1 kv get /without-n1 --consistent
	b 1 svc stop web
	b 1 node confirm-off --former
	b 1 svc start web --node n2
	until_true 60 has_password 2 hunter2
}

removed() {
	b 1 svc stop web --wait
	stop_on 2
	b 1 cluster remove n2
	expect 0 blixard-former-3/data paste_on 2 --replace
	has_voters 1 3 >/dev/null || fail "n2 has not joined again"
}

lost_key() {
	stop_on 1 2 3
	host_in 1 rm /etc/blixard.key
	expect 5 "such as password" restore --replace
	take_line 1 --restore /root/backup.db --replace --key none
	[[ $printed == *"LOST, so put them again: password"* && $line == *blxkey-* ]] || fail "$printed"
	b 1 secret ls -o json | jq -e '.secrets == []' || fail "a secret without a key is left"
	echo "-- a backup without secrets needs no key"
	b 1 snapshot save /root/plain.db
	stop_on 1
	host_in 1 rm /etc/blixard.key
	expect 0 "gets a new key" setup 1 --restore /root/plain.db --replace
	b 1 secret put password <<<hunter3
}

fresh_up
for step in missing_library site rehearsal quorum from_backup lost_quorum removed lost_key; do
	echo "-- $step"
	$step
done
