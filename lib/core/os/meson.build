# SPDX-License-Identifier: Apache-2.0
lib_os = static_library('blx-os',
  files(
    'absolute_path.c', 'address.c', 'as_user.c', 'cancel.c', 'data_dir.c', 'data_path.c', 'dir_owner.c',
    'fd.c', 'fiber.c', 'files_fail.c', 'files_posix.c',
    'boot_id.c', 'link.c', 'memory_limit.c', 'private_file.c', 'process.c', 'resident.c', 'shell.c', 'small_file.c',
    'spare_fds.c', 'stack.c', 'stalls.c', 'suspension.c',
    'tcp_far.c', 'tcp_stats.c', 'text_file.c', 'thread.c', 'tls/crypto.c',
    'tls/keys.c', 'tls/next_key.c', 'tls/openssl.c', 'tls/openssl_gate.c',
    'tls/seal.c', 'tls/seal_file.c', 'tls/sha256.c', 'tls/tls.c',
    'tls/tls_codec.c', 'tls/tls_context.c', 'tls/tls_files.c', 'tls/tls_step.c',
    'tls/tls_stream.c', 'trust.c', 'umask.c', 'unlink.c',
    'uv_env.c', 'uv_listen.c', 'uv_lookup.c', 'uv_loop.c',
    'uv_nested.c',
    'uv_pipe_guard.c',
    'uv_stream.c', 'uv_timer.c', 'uv_work.c'),
  dependencies: [dep_uv, dep_openssl, dep_threads],
  include_directories: [inc_public, inc_lib], pic: true, build_by_default: false)
