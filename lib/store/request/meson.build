# SPDX-License-Identifier: Apache-2.0
lib_request = static_library('blx-request',
  files('account.c', 'channel.c', 'invite.c', 'join.c', 'list.c', 'locate.c', 'op.c', 'pair.c',
    'protocol.c', 'query.c', 'request.c', 'surge.c', 'tally.c', 'target.c', 'update.c'),
  dependencies: [dep_jansson, dep_threads],
  include_directories: [inc_public, inc_lib], pic: true, build_by_default: false)
