# SPDX-License-Identifier: Apache-2.0
# Data and programs of earlier releases, against this build.
