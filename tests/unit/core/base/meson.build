# SPDX-License-Identifier: Apache-2.0
foreach name : ['array', 'base', 'base64', 'cluster_id', 'ext', 'hash', 'metric', 'pin', 'pool', 'quantity', 'rwlock', 'subject', 'table',
  'deque', 'file_form', 'freelist', 'margin', 'mutex', 'template', 'text', 'typed', 'wide']
  test('unit-base-' + name,
    executable('test-base-' + name, files('test_' + name + '.c'),
      include_directories: [inc_public, inc_lib, inc_tests],
      link_args: name == 'pool' ? ['-Wl,--wrap=madvise,--wrap=sysconf'] : [],
      link_with: [lib_base, lib_test_support], dependencies: [dep_criterion, dep_threads]),
    suite: 'unit')
endforeach
