# SPDX-License-Identifier: Apache-2.0
# The interface of release 2efc159 on today's public calls: see docs/upgrading.md. The library is
# static, because its programs are built again anyway.
lib_blixard_compat = static_library('blixard-compat',
  files('base.c', 'fields.c', 'founding.c', 'node.c', 'placement.c', 'record.c', 'service.c',
    'store.c', 'tables.c'),
  include_directories: inc_public, dependencies: [dep_jansson, dep_threads],
  implicit_include_directories: false, pic: true, install: true)

compat_headers = 'blixard' / 'compat'
install_headers('blixard-compat.h', 'blixard-compat-calls.h', 'blixard-compat-structs.h',
  subdir: compat_headers)
subdir('blixard')

meson.override_dependency('libblixard-compat', declare_dependency(link_with: lib_blixard_compat,
  include_directories: [include_directories('.'), inc_public],
  dependencies: [dep_blixard, dep_jansson, dep_threads]))

pkgconfig.generate(
  name: 'libblixard-compat',
  filebase: 'libblixard-compat',
  description: 'The interface of release 2efc159 on top of libblixard',
  subdirs: compat_headers,
  libraries: [lib_blixard_compat, '-pthread'],
  requires: ['libblixard', 'jansson'])
