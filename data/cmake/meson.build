# SPDX-License-Identifier: Apache-2.0
# The CMake package. Meson's module for this would need CMake to build the library.
cmake_values = {'version': meson.project_version(), 'soversion': soversion,
  'pointer_size': cc.sizeof('void *'),
  'libdir': get_option('prefix') / get_option('libdir'),
  'includedir': get_option('prefix') / get_option('includedir')}
foreach name : ['blixard-config.cmake', 'blixard-config-version.cmake']
  configure_file(input: name + '.in', output: name, configuration: cmake_values,
    install_dir: get_option('libdir') / 'cmake' / 'blixard')
endforeach
