#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Removes the taps, also after a tap-up that has failed halfway.
while read -r tap; do
	ip link delete "$tap" 2>/dev/null || true
done <"$(dirname "$(readlink -f "$0")")/../share/microvm/tap-interfaces"
