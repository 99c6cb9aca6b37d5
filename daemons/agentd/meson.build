# SPDX-License-Identifier: Apache-2.0
# This program runs as root. It has the layers that it needs, and neither libraft nor SQLite.
agentd_exe = executable('blixard-agentd',
  files('agentd.c', '../../lib/ops/daemon/journal.c'),
  include_directories: [inc_public, inc_lib],
  c_args: '-DBLIXARD_COMMAND="' + get_option('prefix') / get_option('bindir') / 'blixard"',
  link_with: [lib_agentd, lib_rpc, lib_units, lib_os, lib_record, lib_store, lib_api, lib_base],
  dependencies: [dep_systemd, dep_uv, dep_jansson, dep_openssl, dep_threads],
  install: true, install_dir: get_option('sbindir'))
