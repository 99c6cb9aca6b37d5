# SPDX-License-Identifier: Apache-2.0
# Hosts that are an installed Debian, with its own packages.
