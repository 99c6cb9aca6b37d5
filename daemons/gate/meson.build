# SPDX-License-Identifier: Apache-2.0
# The linker takes only the files that this program calls, and only their libraries.
gate_exe = executable('blixard-gate', files('gate.c'),
  include_directories: [inc_public, inc_lib],
  link_with: [lib_units, lib_os, lib_record, lib_store, lib_api, lib_base],
  dependencies: [dep_systemd, dep_mnl, dep_uv, dep_jansson, dep_openssl, dep_threads],
  install: true)
