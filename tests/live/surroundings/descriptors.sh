#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Neither its clients nor a passing lack of file descriptors end a member.
# shellcheck source=tests/live/lib.sh
. "$(dirname "$0")/../lib.sh"

snapshots() { grep -c "snapshot at index" "$dir/a.log" || true; }
has_more_snapshots() { [ "$(snapshots)" -gt "$1" ]; }
write_some() { for i in $(seq 40); do echo "kv put /k $i"; done >&7; }
is_refused() { [[ $(on a --timeout 1s kv get /k 2>&1) == *"too few file descriptors"* ]]; }
add_client() {
	"$BLIXARD" --socket "$dir/a.sock" watch /w &>/dev/null 7>&- &
	watchers+=($!)
	pids+=($!)
	is_refused
}

found a
member a --snapshot-entries 20
settled a
mkfifo "$dir/in"
"$BLIXARD" --socket "$dir/a.sock" shell <"$dir/in" &>"$dir/shell.log" &
pids+=($!)
exec 7>"$dir/in"
echo "kv put /k 0" >&7
until_true 20 on a kv get /k

echo "-- clients are refused before they have all descriptors"
prlimit --pid "$pid" --nofile=48:
watchers=()
until_true 60 add_client
count=$(snapshots)
write_some
until_true 30 has_more_snapshots "$count"
kill "${watchers[@]}" 2>/dev/null || true

echo "-- without any descriptor the member waits, and then continues"
prlimit --pid "$pid" --nofile=3:
write_some
until_true 30 grep -q "no file descriptor is free" "$dir/a.log"
prlimit --pid "$pid" --nofile=256:
count=$(snapshots)
write_some
until_true 30 has_more_snapshots "$count"
expect 0 "revision" on a --timeout 20s kv put /after 1
