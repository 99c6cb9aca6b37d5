#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Prints the arguments with which QEMU waits for a live migration instead of booting.
[ "${BLIXARD_INCOMING:-0}" != 1 ] || echo "-incoming defer -S"
