# SPDX-License-Identifier: Apache-2.0
lib_sim = static_library('blx-sim',
  files('conn.c', 'content.c', 'disk.c', 'env.c', 'inode.c', 'memory.c', 'net.c', 'world.c'),
  # gcc's own copies of pages take several times as long as those of the C library.
  c_args: cc.get_supported_arguments('-mstringop-strategy=libcall'),
  include_directories: [inc_public, inc_lib], pic: true, build_by_default: false, install: false)
