# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154,SC2016,SC2119,SC2120 # dir and page are of the test; the hosts expand their commands; EXIT is optional
# Types the blocks of $page on the hosts of ../live/debian/fresh.sh. The array blocks has those that
# have yet to run.

blocks_of() { # LANGUAGE [SECTION]
	awk -v start='```'"$1" -v section="${2:-}" '/^##+ / { title = substr($0, index($0, " ") + 1) }
		$0 == start && (section == "" || section == title) { inside = 1; next }
		/^```$/ && inside { printf "%c", 0; inside = 0 }
		inside' "$page" | sed 's/10\.0\.0\./10.79.0./g'
}

# fresh.sh has masked nginx.
apt='apt() {
	for name in "${@:2}"; do [ "$name" = "./build-packages/*.deb" ] && name=blixard; hash "$name"; done
	rm /etc/systemd/system/nginx.service
}'

shortened() { sed -E 's/(blxkey|blxtoken)-\S+/\1-.../g'; }

# run_block [EXIT]: runs the next block on all its hosts at once, from standard input as at a
# terminal. Sets $output.
run_block() {
	local block=${blocks[0]} hosts shells=() i status
	blocks=("${blocks[@]:1}")
	[[ $block == "# on n"* ]] || fail "a block names no host: $block"
	hosts=$(head -n 1 <<<"$block" | tr -cs 1-4 ' ')
	for i in $hosts; do
		host_in "$i" bash -e -o pipefail &>"$dir/output$i" <<<"cd /root; $apt; $block" &
		shells[i]=$!
	done
	for i in $hosts; do
		status=0
		wait "${shells[i]}" || status=$?
		output=$(<"$dir/output$i")
		[ $status = "${1:-0}" ] || fail "exit $status on n$i: $block$output"
		shortened <<<"$output"
	done
}

# The page shortens the secret words of the line.
paste_line() { # LINE
	local line=$1 shown
	shown=$(shortened <<<"$line")
	[[ ${blocks[0]} == *$'\n'"$shown"$'\n' ]] || fail "the page has another line than: $shown"
	blocks[0]=${blocks[0]/"$shown"/"$line"}
	run_block
}
