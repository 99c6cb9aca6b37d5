# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154,SC2034 # dir is of lib.sh, net of hosts.sh; the times are for the reader
# A judge that stands where the client stands, for the hosts of hosts.sh. To be read after hosts.sh.
# The members must serve DNS on all addresses, and HTTP at 127.0.0.1:7480 for the token in $dir/token.
#
# judge_site DNS_PORT SERVICES   once. SERVICES is a JSON object; each service has a port, perhaps a
#                                floating address, a request, and a regular expression for its
#                                answer, whose groups tell its version and its start
# judge_begin "NAME=COUNT ..."   waits until the client has these instances; the event begins
# judge_end REPORT_MS RECOVERY_MS "NAME=COUNT ..." [OPTION...]
#                                waits for the recovery, and judges the event with the options of
#                                verdict.py. Sets $figures, and fails if a rule is broken
judge=$(dirname "${BASH_SOURCE[0]}")

# The times of docs/operate/failover.md, in ms.
judge_times() { # STOP_TIMEOUT_MS
	local lease margin degraded failed fence
	read -r lease margin degraded failed < <(host_on 1 config ls -o json | jq -r '
		def ms: capture("(?<n>[0-9]+)(?<unit>ms|s)$") | (.n | tonumber) * (if .unit == "s" then 1000 else 1 end);
		[."host.lease", ."fence.margin", ."health.degraded_after", ."health.failed_after" | .value | ms] | @tsv')
	report_ms=2000 election_ms=2000 carrier_ms=5000 list_ms=5000 join_ms=5000 pause_ms=1000
	fence=$(((lease + 2 * $1) * 5 / 4 + margin))
	failover_ms=$(((fence > failed ? fence : failed) + 1000))
	silent_ms=$((degraded + 1000 + report_ms)) expired_ms=$((lease + 1000 + report_ms))
	# The servers of these tests stop within a second, and pass their check within another.
	move_ms=2000 start_ms=$((1000 + report_ms))
}

judge_site() {
	local i
	for i in 1 2 3; do host_on 1 --timeout 60s node label "n$i" "service-address=10.80.0.$i" >/dev/null; done
	jq -n --arg blixard "$BLIXARD" --arg dir "$dir" --arg net "$net" --arg token "$(<"$dir/token")" \
		--argjson dns_port "$1" --argjson services "$2" '{$blixard, $token, $dns_port, $services,
		members: [range(1; 4) | {"n\(.)": {address: "10.80.0.\(.)", socket: "\($dir)/h\(.)/sock",
			netns: "\($net)\(.)"}}] | add}' >"$dir/site.json"
}

judge_is_served() { # "NAME=COUNT ..."
	local wanted name count
	local -A served=()
	while read -r name count; do served[$name]=$count; done <"$dir/served"
	for wanted in $1; do [ "${served[${wanted%=*}]:-0}" -ge "${wanted#*=}" ] || return; done
}
# The observer needs some seconds to sample all that the members report.
judge_has_sampled() { # SINCE_MS: a sample of each source has begun since then
	tail -n 600 "$dir/timeline" | awk -F'"' -v since="$1" '
		$6 == "source" && substr($3, 3) + 0 > since && !seen[$8]++ { sources++ } END { exit sources < 6 }'
}
judge_begin() {
	: >"$dir/served"
	ip netns exec "${net}100" "$judge/observe.py" "$dir/site.json" "$dir/served" >"$dir/timeline" &
	observer=$!
	pids+=("$observer")
	soon 120 judge_is_served "$1" || fail "the client has $(xargs <"$dir/served"), and not $1"
	until_true 60 judge_has_sampled "$(now_ms)"
	judge_now
}
# For an event that takes time to prepare: it begins only now.
judge_now() { judge_began=$(now_ms); }

# A service may go down as late as its report is due, so only a later recovery ends the wait.
judge_is_over() { # FROM_MS TO_MS "NAME=COUNT ..."
	local now
	now=$(now_ms)
	[ "$now" -ge "$2" ] || { [ "$now" -ge "$1" ] && judge_is_served "$3"; }
}
judge_end() {
	local status=0 due=$((judge_began + $2))
	until_true 600 judge_is_over $((judge_began + $1)) $((due + ${BLX_JUDGE_OVERTIME:-10} * 1000)) "$3"
	soon 60 judge_has_sampled $(($(now_ms) + report_ms + 1000)) || true # the verdict names what is missing
	kill "$observer" || fail "the observer has ended"
	wait "$observer" || true
	"$judge/verdict.py" "$dir/timeline" --began "$judge_began" --report-ms "$1" --served-by "$due" \
		--serve "$3" "${@:4}" >"$dir/verdict" || status=$?
	[ -z "${BLX_JUDGE_KEEP:-}" ] || cp "$dir/timeline" "$BLX_JUDGE_KEEP/$judge_began.jsonl"
	figures=$(head -n 1 "$dir/verdict")
	tail -n +2 "$dir/verdict" >&2
	return $status
}

# ---- faults that the rules need; rig/net.sh has the dead link ----

# Before hosts_up: the member of host I gets a disk that can fill up.
disk_small() { # I
	mkdir -p "$dir/small$1" "$dir/h$1"
	mount -t tmpfs -o size=80m,mode=755 tmpfs "$dir/small$1" # lib.sh unmounts it
	ln -s "../small$1" "$dir/h$1/state"
}
disk_is_full() { [[ $(host_on "$1" metrics) =~ blixard_disk_is_full\ 1 ]]; }
disk_has() { [[ $(host_on "$1" kv get "/filler/$2") == x* ]]; } # I NUMBER_OF_THE_WRITE
# The member has reserved space for its log and its next snapshot, with which it can store writes for
# ever unless the store grows. So each write has a key of its own. The event begins with the first
# write that the member cannot store.
disk_fill() { # I
	local i
	! dd if=/dev/zero of="$dir/small$1/filler" bs=1M 2>/dev/null || fail "the disk of n$1 is endless"
	for i in {1..200}; do
		judge_now
		head -c 500000 /dev/zero | tr '\0' x |
			host_on $(($1 % 3 + 1)) --timeout 30s kv put "/filler/$i" >/dev/null
		! disk_is_full "$1" || soon 2 disk_has "$1" "$i" || return 0
	done
	fail "the member of n$1 does not notice its full disk"
}
disk_free() { # I
	rm "$dir/small$1/filler"
	host_on $(($1 % 3 + 1)) --timeout 30s kv rm -r /filler >/dev/null
}

list_break() { host_in "$1" sh -c 'echo credentials smtp-password >>/etc/blixard.units'; } # not "credential"
list_mend() { host_in "$1" sed -i '/^credentials /d' /etc/blixard.units; }
