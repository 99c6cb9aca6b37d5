# SPDX-License-Identifier: Apache-2.0
# Everyday operations on services.
