# SPDX-License-Identifier: Apache-2.0
# The guard against a systemd that is slow or does not answer.
