# SPDX-License-Identifier: Apache-2.0
# Each public header compiles alone, twice in a row, as a user of any dialect would have it.
headers_script = find_program('compile.sh')
header_compilers = {
  'c99': [cc.cmd_array(), '-std=c99'],
  'c11': [cc.cmd_array(), '-std=c11'],
  'c23': [cc.cmd_array(), '-std=c2x'],
}
if add_languages('cpp', native: false, required: false)
  cxx = meson.get_compiler('cpp')
  header_compilers += { 'cpp98': [cxx.cmd_array(), '-std=c++98', '-Wno-long-long'],
    'cpp17': [cxx.cmd_array(), '-std=c++17'] }
endif
clang = find_program('clang', required: false)
if clang.found()
  header_compilers += { 'clang-c99': [clang.full_path(), '-std=c99'] }
endif

foreach file : public_headers + ops_headers + sim_headers
  header = import('fs').stem(file)
  foreach dialect, command : header_compilers
    language = dialect.startswith('cpp') ? 'c++' : 'c'
    test('header-' + header + '-' + dialect, headers_script,
      args: [meson.project_source_root() / 'include', 'blixard/' + header + '.h', language, command],
      suite: dialect.startswith('clang') ? ['headers', 'all'] : 'headers')
  endforeach
endforeach

if host_machine.cpu_family() == 'x86_64'
  foreach target : ['m32', 'musl', 'clang']
    test('compiles-for-' + target, find_program('targets.sh'),
      args: [meson.project_source_root(), target, meson.project_build_root()], depends: blixard_exe,
      suite: ['headers', 'all'], timeout: 300)
  endforeach
endif
