# SPDX-License-Identifier: Apache-2.0
sys_files = files(
  'absolute_path.c', 'address.c', 'as_user.c', 'crypto.c', 'fd.c', 'fiber.c', 'files_posix.c', 'host.c', 'keys.c', 'next_key.c',
  'openssl.c', 'openssl_gate.c', 'private_file.c', 'resident.c', 'shell.c', 'small_file.c', 'stack.c',
  'stalls.c', 'tcp_far.c',
  'text_file.c', 'thread.c', 'tls.c',
  'tls_codec.c', 'tls_context.c', 'tls_files.c', 'tls_step.c', 'tls_stream.c', 'trust.c',
  'uv_env.c', 'uv_listen.c', 'uv_lookup.c', 'uv_loop.c', 'uv_stream.c', 'uv_timer.c', 'uv_work.c')
sys_files += files('memory_limit.c', 'spare_fds.c')
# The drivers of service managers. Without one, a member runs no units.
if dep_systemd.found()
  sys_files += files(
    'bus.c', 'hold.c', 'unit_allow.c', 'unit_bus.c', 'unit_call.c',
    'unit_cause.c', 'unit_clear.c', 'unit_drop_in.c', 'unit_error.c', 'unit_files.c', 'unit_found.c',
    'unit_gate.c', 'unit_dirs.c', 'unit_gate_files.c', 'unit_gater.c', 'unit_notice.c',
    'unit_remake.c', 'unit_release.c', 'unit_reload.c',
    'unit_manager.c', 'unit_may.c', 'unit_outcome.c', 'unit_read.c', 'unit_setup.c',
    'unit_steps.c', 'unit_watch.c')
  subdir('guard')
else
  sys_files += files('unit_none.c')
endif
lib_sys = static_library('blx-sys', sys_files,
  include_directories: [inc_public, inc_lib],
  dependencies: [dep_systemd, dep_uv, dep_openssl, dep_threads], pic: true, install: false)
