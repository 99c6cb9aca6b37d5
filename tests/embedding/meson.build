# SPDX-License-Identifier: Apache-2.0
# The library in host programs with habits: docs/embedding.md, "The host's process".
embedding_exe = executable('test-embedding', files('host.c', 'process.c', '../support/port.c'),
  include_directories: inc_tests, dependencies: [dep_blixard, dep_uv, dep_threads])
foreach name : ['closed-stdio', 'fork-exit', 'fork-stay', 'uv-pool', 'few-descriptors', 'no-random',
    'ramfs']
  test('embedding-' + name, embedding_exe, args: [name], suite: 'embedding', timeout: 120)
endforeach
