# SPDX-License-Identifier: Apache-2.0
layers = ['base', 'store', 'record', 'rpc', 'request', 'sys', 'wal', 'machine', 'watch', 'plan',
  'snapshot', 'raft', 'net', 'group', 'serve', 'region', 'agentd', 'host', 'offline', 'embed', 'client', 'api', 'kit']
if get_option('b_sanitize') == 'thread'
  # The tests of all other layers run in one thread.
  layers = ['base', 'sys', 'machine', 'embed', 'client', 'api', 'kit']
endif
foreach layer : layers
  subdir(layer)
endforeach
if with_bench
  subdir('bench')
endif
