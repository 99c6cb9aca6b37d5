# SPDX-License-Identifier: Apache-2.0
# Of the library, the helper has lib/core/base, and from lib/systemd/units the host's list of units.
helper_deps = [dep_jansson, dep_openssl, dep_systemd, dep_threads, dep_uv]
lib_helper = static_library('blx-helper',
  files(
    'balloon.c',
    'blocks.c',
    'console.c',
    'copy.c',
    'disks.c',
    'endpoint.c',
    'files.c',
    'host.c',
    'inspect.c',
    'logs.c',
    'mirror.c',
    'power.c',
    'prepare.c',
    'psk.c',
    'qemu.c',
    'qmp.c',
    'receive.c',
    'request.c',
    'runner.c',
    'send.c',
    'targets.c',
    'vm.c',
  ),
  include_directories: [inc_public, inc_lib], link_with: [lib_units, lib_os, lib_record, lib_store, lib_base],
  dependencies: helper_deps)
helper_exe = executable('blixard-helper', files('main.c'),
  include_directories: [inc_public, inc_lib], link_with: lib_helper, dependencies: helper_deps,
  install: true, install_dir: get_option('sbindir'))
