#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# What systemd thinks of the units that are installed: the less a process may do, the less it says.
set -euo pipefail
data=$(dirname "$0")/../../data

if ! systemd-analyze security --offline=true "$data/blixard.service" >/dev/null 2>&1; then
	echo "SKIPPED: systemd-analyze cannot look at a file"
	exit 77
fi
# Tenths, as --threshold has them.
systemd-analyze security --offline=true --threshold=15 "$data/blixard.service" | tail -n 1
systemd-analyze security --offline=true --threshold=20 "$data/blixard-agentd.service" | tail -n 1
systemd-analyze security --offline=true --threshold=25 "$data/blixard-vm@.service" | tail -n 1
systemd-analyze security --offline=true --threshold=35 "$data/blixard-data@.service" | tail -n 1
systemd-analyze security --offline=true --threshold=30 "$data/blixard-programs@.service" | tail -n 1
