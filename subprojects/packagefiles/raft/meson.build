# SPDX-License-Identifier: Apache-2.0
# libraft as a static library with hidden symbols. libblixard has its own log and transport, so this
# leaves out raft_uv, and needs neither libuv nor LZ4.
project('raft', 'c', version: '0.22.1', license: 'LGPL-3.0-only WITH LGPL-3.0-linking-exception',
  default_options: ['c_std=gnu11', 'warning_level=0', 'werror=false'])

subdir('include')
sources = []
foreach name : ['byte', 'client', 'configuration', 'convert', 'election', 'entry', 'err', 'heap',
    'legacy', 'log', 'membership', 'message', 'progress', 'raft', 'random', 'recv',
    'recv_append_entries', 'recv_append_entries_result', 'recv_install_snapshot', 'recv_request_vote',
    'recv_request_vote_result', 'recv_timeout_now', 'replication', 'restore', 'snapshot', 'state',
    'timeout', 'tracing', 'trail']
  sources += files('src' / name + '.c')
endforeach

# NDEBUG is upstream's default, and so that of the distributions' builds that libblixard is tested with.
inc_raft = include_directories('include', is_system: true)
lib_raft = static_library('raft', sources, c_args: ['-D_GNU_SOURCE', '-DNDEBUG', '-DRAFT_API='],
  include_directories: inc_raft, gnu_symbol_visibility: 'hidden', pic: true, install: false)
dep_raft = declare_dependency(link_with: lib_raft, include_directories: inc_raft)
