# SPDX-License-Identifier: Apache-2.0
# For the scripts here: a directory of their own, members that end with them, checks with words.
set -euo pipefail

: "${BLIXARD:?the path of the blixard command}"
dir=$(mktemp -d "${BLX_LIVE_DIR:-/var/tmp}/blixard-live.XXXXXX")
pids=()

cleanup() {
	local pid folder
	for pid in "${pids[@]}"; do
		# After a long test, the pid of a child that has ended may be that of any process.
		if grep -qsx "PPid:.$$" "/proc/$pid/status"; then
			kill -9 "$pid" 2>/dev/null || true
			wait "$pid" 2>/dev/null || true
		fi
	done
	for folder in "$dir"/small* "$dir/shared"; do
		if mountpoint -q "$folder" 2>/dev/null; then
			umount "$folder"
		fi
	done
	rm -rf "$dir"
}
trap cleanup EXIT

fail() {
	echo "FAILED: $*" >&2
	tail -n 5 "$dir"/*.log >&2 2>/dev/null || true
	exit 1
}

# A port is free until its member starts, so those that any test was given are remembered.
port() {
	local number
	touch "$dir/.ports"
	until number=$("$(dirname "${BASH_SOURCE[0]}")/../support/port.py") || return
		! grep -qsx "$number" "$dir/.ports" {/tmp,/var/tmp}/blixard-live.*/.ports; do :; done
	echo "$number" | tee -a "$dir/.ports"
}

# expect CODE TEXT COMMAND...: the exit code, and TEXT somewhere in what it says.
expect() {
	local code=$1 text=$2 out status=0
	shift 2
	out=$("$@" 2>&1 </dev/null) || status=$?
	[ "$status" -eq "$code" ] || fail "exit $status instead of $code: $*: $out"
	case "$out" in
	*"$text"*) ;;
	*) fail "no \"$text\" in what \"$*\" says: $out" ;;
	esac
	out=${out%%$'\n'*}
	echo "ok $status: ${out:0:180}"
}

# soon SECONDS COMMAND...: whether the command succeeds in that time. What it prints is lost.
soon() {
	local soon_began_us=${EPOCHREALTIME/[.,]/} soon_limit_ms=$(($1 * 1000)) soon_ms
	shift
	until "$@" >/dev/null 2>&1; do
		soon_ms=$(((${EPOCHREALTIME/[.,]/} - soon_began_us) / 1000))
		[ "$soon_ms" -lt "$soon_limit_ms" ] || return 1
		# A poll starts processes, so the pause grows to an eighth of the time that has passed.
		sleep "$((soon_ms < 400 ? 50 : soon_ms < 3200 ? soon_ms / 8 : 400))e-3" # between two polls
	done
}

# until_true SECONDS COMMAND...: waits for a fact. No other wait is needed, but where nothing may
# happen: there a sleep says so.
until_true() {
	soon "$@" || fail "not so within $1 s: ${*:2}"
}

# expect_soon CODE TEXT COMMAND...: as expect, for a command that tells its cause when a short timeout
# ends. A member that stands still meanwhile gives a plain timeout, so the command is repeated.
is_expected() { (expect "$@"); }
expect_soon() { soon 30 is_expected "$@" || expect "$@"; }

# freeze PID: SIGSTOP. Its threads may run on for a moment, so this waits for them.
is_frozen() { ! grep -qs '^State:.[^TZ]' "/proc/$1"/task/*/status; }
freeze() {
	kill -STOP "$1"
	until_true 20 is_frozen "$1"
}

# member NAME ARGUMENT...: runs the member in $dir/NAME; its pid is in $pid and ${pid_of[NAME]}.
declare -A pid_of
member() {
	local name=$1
	shift
	"$BLIXARD" node run --data-dir "$dir/$name" --socket "$dir/$name.sock" "$@" \
		>>"$dir/$name.log" 2>&1 &
	pid=$!
	pids+=("$pid")
	pid_of[$name]=$pid
}

# stop NAME...: ends the members gracefully, at the same time.
stop() {
	local name
	for name in "$@"; do kill "${pid_of[$name]}"; done
	for name in "$@"; do wait "${pid_of[$name]}" || fail "$name did not stop well"; done
}

# crash NAME...: kills the members at the same time.
crash() {
	local name
	for name in "$@"; do kill -9 "${pid_of[$name]}"; done
	for name in "$@"; do wait "${pid_of[$name]}" 2>/dev/null || true; done
}

# found NAME...: makes their directories, all voters of one cluster on this machine. $at has their
# addresses.
declare -A at
plain=() # --insecure-transport: without keys
found() {
	local name members=()
	for name in "$@"; do
		at[$name]=127.0.0.1:$(port)
		members+=("$name=${at[$name]}")
	done
	"$BLIXARD" cluster init --bundle "$dir" "${plain[@]}" "${members[@]}" &>"$dir/.found" ||
		fail "$(cat "$dir/.found")"
	for name in "$@"; do
		"$BLIXARD" cluster init --data-dir "$dir/$name" --from "$dir/$name.bundle" >/dev/null
	done
}

# invite MEMBER NAME [ROLE]: prints a token for a new member.
invite() { on "$1" --timeout 20s token create --name "$2" --role "${3:-learner}" 2>/dev/null; }

# join TOKEN NAME [ADDRESS]: makes its directory.
join() {
	"$BLIXARD" cluster join --data-dir "$dir/$2" --token "$1" --timeout 20s \
		--address "${3:-127.0.0.1:$(port)}"
}

on() { # NAME COMMAND...
	local name=$1
	shift
	"$BLIXARD" --socket "$dir/$name.sock" "$@"
}

is_ready() { on "$1" --timeout 1s cluster status -o json | jq -e .caught_up; }
# Until the member has caught up.
ready() { until_true 20 is_ready "$1"; }

# Until the cluster has written its format version, which takes a key and a revision.
settled() { until_true 20 on "$1" kv get /:config/version; }

status() { # NAME FIELD
	on "$1" cluster status -o json | jq -r ".$2"
}
status_is() { [ "$(status "$1" "$2")" = "$3" ]; }        # NAME FIELD VALUE
status_above() { [ "$(status "$1" "$2")" -gt "$3" ]; }    # NAME FIELD NUMBER
same_status() { [ "$(status "$1" "$3")" = "$(status "$2" "$3")" ]; } # NAME NAME FIELD

# diagnosed TEXT COMMAND...: waits until "COMMAND doctor" prints the text.
is_diagnosed() { [[ $("${@:2}" doctor) == *"$1"* ]]; }
diagnosed() { soon 20 is_diagnosed "$@" || fail "no \"$1\" in: $("${@:2}" doctor 2>&1)"; }

# schema ARGUMENT...: schema.py, with a Python that has what it needs.
schemas=$(dirname "${BASH_SOURCE[0]}")/../../docs/schema
schema() {
	local python
	for python in python3 /usr/bin/python3; do
		if "$python" -c 'import importlib.util as u; assert u.find_spec("jsonschema")' 2>/dev/null; then
			"$python" -W ignore "$(dirname "${BASH_SOURCE[0]}")/schema.py" "$@"
			return
		fi
	done
	fail "there is no jsonschema for Python: run scripts/deps"
}

# prints VERB COMMAND...: what the command prints is of the schema of the verb; it is in $printed.
prints() {
	local verb=$1
	shift
	printed=$("$@") || fail "exit $?: $*"
	schema --of "$verb" "$schemas" <<<"$printed" || fail "$verb: $printed"
	echo "ok: $verb: ${printed:0:160}"
}
