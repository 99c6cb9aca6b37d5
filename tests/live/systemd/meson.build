# SPDX-License-Identifier: Apache-2.0
# Reloads, gates and the host's own life.
