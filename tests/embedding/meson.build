# SPDX-License-Identifier: Apache-2.0
# The library in host programs with habits: docs/embed/library.md.
embedding_exe = executable('test-embedding',
  files('confined.c', 'forks.c', 'host.c', 'leases.c', 'libraries.c', 'life.c', 'process.c',
    'seccomp.c', 'settings.c', 'threads.c', '../support/port.c'),
  include_directories: inc_tests,
  dependencies: [dep_blixard_ops, dep_jansson, dep_openssl, dep_raft, dep_sqlite, dep_uv, dep_threads])
foreach name : ['closed-stdio', 'fork-exit', 'fork-stay', 'uv-pool', 'few-descriptors', 'no-random',
    'ramfs', 'sqlite-extension', 'sqlite-writing-extension', 'sqlite-single-thread',
    'sqlite-default-vfs', 'sqlite-no-statistics', 'openssl-errors', 'openssl-exit', 'small-stacks',
    'decimal-comma', 'wide-point', 'dotless-i', 'chdir', 'raft-heap', 'sqlite-heap-limit',
    'sqlite-failing-extension', 'settings', 'drop-root', 'drop-root-idle', 'drop-root-early',
    'drop-root-chown', 'drop-root-log', 'blocked-loop', 'blocked-threadless', 'lease-races',
    'chroot-before', 'chroot-after', 'chroot-denied', 'drop-root-again', 'drop-root-no-chown',
    'closed-parent', 'fork-crash', 'fork-connections', 'fork-daemon', 'fork-close-all',
    'fork-close-all-freed', 'fork-close-all-created',  'drop-root-no-wait', 'drop-root-socket', 'foreign-links', 'umask', 'quiet-first-start']
  test('embedding-' + name, embedding_exe, args: [name], suite: 'embedding', timeout: 120)
endforeach
# The sanitizers make system calls of their own, and their threads prevent a new user namespace
# and keep capabilities.
if get_option('b_sanitize') == 'none'
  foreach name : ['shared-uid', 'drop-root-keepcaps', 'drop-root-capset']
    test('embedding-' + name, embedding_exe, args: [name], suite: 'embedding', timeout: 120)
  endforeach
  test('embedding-filter', find_program('filter.py'),
    args: [files('../../docs/embed/confinement.md'), embedding_exe], suite: 'embedding', timeout: 120)
endif
test('embedding-unload',
  executable('test-embedding-unload', files('unload.c'),
    dependencies: cc.find_library('dl', required: false)),
  args: [lib_blixard.get_shared_lib(), lib_blixard_client.get_shared_lib()], suite: 'embedding')
