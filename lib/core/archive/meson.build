# SPDX-License-Identifier: Apache-2.0
# Only blixard-helper and libblixard-ops have this layer. libarchive and zlib are loaded when a
# program needs them, so only their headers are used here.
archive_sources = files('archive_none.c')
archive_deps = []
if dep_archive.found()
  archive_sources = files('archive_libarchive.c', 'archive_stream.c', 'archive_zip.c')
  foreach name, dep : {'ARCHIVE': dep_archive, 'ZLIB': dep_zlib}
    archive_deps += [dep.partial_dependency(compile_args: true, includes: true),
      declare_dependency(compile_args: '-DBLX__@0@_DIR="@1@"'.format(name,
        dep.get_variable(pkgconfig: 'libdir', default_value: '/usr/lib')))]
  endforeach
  archive_deps += cc.has_function('dlopen') ? [] : cc.find_library('dl')
endif
lib_archive = static_library('blx-archive', archive_sources, files('listing.c'),
  dependencies: archive_deps,
  implicit_include_directories: false, # or <archive.h> is the one here
  include_directories: [inc_public, inc_lib], pic: true, build_by_default: false)
