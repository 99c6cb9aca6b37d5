# SPDX-License-Identifier: Apache-2.0
# The verbs of services, as an operator types them.
