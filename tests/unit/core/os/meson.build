# SPDX-License-Identifier: Apache-2.0
sys_tests = ['address', 'as_user', 'crypto', 'env', 'files', 'keys', 'names', 'next_key', 'small_file',
  'memory_limit', 'spare_fds',
  'stalls', 'stream', 'text_file', 'thread', 'tls', 'tls_ca', 'tls_files', 'tls_step', 'trust']
# A sanitizer keeps freed memory, and does not let a test look at all of it.
if get_option('b_sanitize') == 'none'
  sys_tests += 'dumped'
endif
foreach name : sys_tests
  test('unit-sys-' + name,
    executable('test-sys-' + name, files('test_' + name + '.c'),
      include_directories: [inc_public, inc_lib, inc_tests],
      link_with: [lib_units, lib_os, lib_record, lib_base, lib_test_support],
      link_args: name == 'env' ? ['-Wl,--wrap=uv_hrtime'] : [],
      dependencies: [dep_criterion, dep_systemd, dep_uv, dep_openssl, dep_threads]),
    suite: 'unit', timeout: 120)
endforeach

# The calls of the system that system.c stands in for; libc has most under two names.
sys_wraps = []
foreach name : ['fallocate', 'fallocate64', 'fdatasync', 'ftruncate', 'ftruncate64', 'pread',
    'pread64', 'pwrite', 'pwrite64']
  sys_wraps += '-Wl,--wrap=' + name
endforeach
test('unit-sys-files-faults',
  executable('test-sys-files-faults',
    files('test_files_faults.c', 'test_unlink.c', 'system.c'),
    include_directories: [inc_public, inc_lib, inc_tests],
    link_with: [lib_units, lib_os, lib_record, lib_base, lib_test_support], link_args: sys_wraps,
    dependencies: [dep_criterion, dep_uv, dep_openssl, dep_threads]),
  suite: 'unit', timeout: 120)
