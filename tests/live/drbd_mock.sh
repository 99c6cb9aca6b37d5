#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# drbdadm, drbdsetup and systemd-notify for drbd.sh, by the name of the link. They print as those of
# drbd-utils 9.22 do with DRBD 8.4.11. The directory $HOST has the state of one host.
set -euo pipefail
echo "${0##*/} $*" >>"$HOST/calls"

state_edit() { sed -i "/^10:/ $1" "$HOST/proc"; }

# As drbd_set_role() in the kernel.
promote() {
	local status=0
	if grep -q '^10:.* ds:Outdated' "$HOST/proc"; then
		[ "${1:-}" = --force ] || refuse "(-2) Need access to UpToDate data"
		state_edit 's|ds:[^ ]*|ds:UpToDate/Outdated|'
	elif grep -q '^10:.*/DUnknown' "$HOST/proc"; then
		DRBD_RESOURCE=r0 DRBD_MINOR=10 "$BLIXARD" drbd fence-peer --proc-file "$HOST/proc" || status=$?
		[ "$status" -eq 4 ] || refuse "(-7) Refusing to be Primary while peer is not outdated"
		state_edit 's|ds:[^ ]*|ds:UpToDate/Outdated|'
	fi
	state_edit 's|ro:Secondary|ro:Primary|'
}

refuse() {
	echo "10: State change failed: $1" >&2
	exit 11
}

case "${0##*/} $*" in
"systemd-notify --status="*) echo "${1#--status=}" >"$HOST/status" ;;
"drbdadm dump all") cat "$HOST/dump" ;;
"drbdadm adjust r0") cp "$HOST/proc-when-up" "$HOST/proc" ;;
"drbdsetup show all")
	printf 'resource r01 {\n    _this_host {\n        volume 0 {\n            device\t\t\tminor 1;\n        }\n    }\n}\n\n'
	if grep -q '^10:' "$HOST/proc"; then cat "$HOST/show"; fi
	;;
"drbdsetup get-gi 10") echo "$(<"$HOST/uuid"):0000000000000000:0000000000000000:0000000000000000:1:1:0:1:0:0:0" ;;
"drbdsetup primary 10" | "drbdsetup primary 10 --force") promote "${3:-}" ;;
"drbdsetup secondary 10")
	[ ! -e "$HOST/open" ] || refuse "(-12) Device is held open by someone"
	state_edit 's|ro:Primary|ro:Secondary|'
	;;
"drbdsetup resume-io 10") state_edit 's| s-----| r-----|' ;;
"drbdsetup down r0") state_edit d ;;
*)
	echo "unknown command: $*" >&2
	exit 20
	;;
esac
