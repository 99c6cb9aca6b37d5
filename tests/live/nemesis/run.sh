#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# run.sh BUILD [--scenario NAME] [--seed N] [--rounds N] [--seconds N]: see README.md. Needs root.
build=$(realpath -e "${1:?usage: run.sh BUILD [OPTION...]; BUILD is a build folder}") || exit 2
shift
export BLIXARD=$build/cli/blixard BLIXARD_LIBRARY=$build/lib/libblixard-client.so.0
wheels=("$build"/bindings/blixard-*.whl)
for file in "$BLIXARD" "$BLIXARD_LIBRARY" "${wheels[-1]}"; do
	[ -e "$file" ] || { echo "run.sh: $file is missing; run \"ninja -C $build\"" >&2 && exit 2; }
done
# shellcheck source=tests/live/lib.sh
. "$(dirname "$0")/../lib.sh"
net=bln$$x
# shellcheck source=tests/live/rig/net.sh
. "$(dirname "$0")/../rig/net.sh"
trap 'cleanup; net_down' EXIT
net_up 12 || { echo "run.sh: cannot make network namespaces; run it as root" >&2 && exit 77; }

# The clients run at the switch. The namespace of processes ends all members with them.
ip -n "${net}sw" addr add 10.79.0.254/24 dev br0
BLX_NET=$net BLX_ROUND_DIR=$dir BLX_KEEP_DIR=$build/meson-logs PYTHONPATH=${wheels[-1]} \
	ip netns exec "${net}sw" unshare --pid --mount-proc --kill-child \
	python3 -B -u "$(dirname "$0")/main.py" "$@" &
pids+=($!)
wait $!
