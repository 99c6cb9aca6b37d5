#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Presses the power button, and waits until QEMU has ended. The unit sets the deadline.
exec "${BLIXARD_HELPER:-blixard-helper}" vm --dir .. \
	--request "{\"verb\":\"shutdown\",\"name\":\"${PWD##*/}\",\"timeout_ms\":86400000}"
