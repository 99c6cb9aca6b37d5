# SPDX-License-Identifier: Apache-2.0
# libblixard uses struct raft_io, which upstream calls the v0 interface.
configure_file(input: 'raft.h.in', output: 'raft.h', configuration: {'enable_v0': 'yes'})
