#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# The commands of "A cluster on one machine" in docs/install.md, pasted: they are run as they stand there, but for
# the place of the files, the ports and the background jobs, whose pids are kept.
. "$(dirname "$0")/lib.sh"
page=$(dirname "$0")/../../docs/install.md

first=$(port)
second=$(port)
third=$(port)
# Only the first block: later ones install things on this host.
awk '/^## A cluster on one machine/ { found = 1 } found && /^    / { print; inside = 1; next } inside { exit }' "$page" |
	sed -e "s|/tmp/|$dir/|g" -e "s|^    b=.*|b=$BLIXARD|" -e "s|:7401|:$first|" \
	-e "s|:7402|:$second|" -e "s|:7403|:$third|" -e "s|& done\$|>>$dir/run.log 2>\&1 \& pids+=(\$!); done|" \
	>"$dir/pasted"
[ "$(wc -l <"$dir/pasted")" -ge 7 ] || fail "docs/install.md has no such commands: $(cat "$dir/pasted")"
set +u
. "$dir/pasted" >"$dir/out" 2>&1 || fail "pasted: $(cat "$dir/out" "$dir/run.log")"
set -u
grep -q '^world' "$dir/out" || fail "no \"world\": $(cat "$dir/out")"
grep -q '^leader ' "$dir/out" || fail "no status: $(cat "$dir/out")"
echo "ok: $(tail -n 1 "$dir/out")"

echo "-- what is not there is waited for, as long as the timeout says"
# Each attempt is slow, as on a busy host, so the timeout cuts the last one short.
slowly=(strace -f -qq -o /dev/null -e inject=connect:delay_enter=300ms)
"${slowly[@]}" true 2>/dev/null || slowly=() # not every system allows tracing
expect 1 "start the member" "${slowly[@]}" "$BLIXARD" --socket "$dir/none.sock" --timeout 2s cluster wait
(cd "$dir" && expect 0 "world" "$BLIXARD" --socket n1.sock kv get /hello --consistent)
