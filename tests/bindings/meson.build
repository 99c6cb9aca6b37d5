# SPDX-License-Identifier: Apache-2.0
# Each binding adds ['--', NAME, COMMAND...], and what must be built for it: see README.md.
interpreters = []
interpreter_depends = []

foreach mode : ['blocking', 'asyncio']
  interpreters += ['--', 'python-' + mode, python3.full_path(), files('interpreter.py'), python_wheel,
    mode]
endforeach
test('bindings-python', python3, args: [files('test_python.py'), python_wheel, link_blixard],
  depends: link_blixard_client, suite: 'bindings', timeout: 120)
test('bindings-python-cluster', python3,
  args: [files('test_python_cluster.py'), python_wheel, link_blixard], depends: link_blixard_ops,
  suite: 'bindings', timeout: 180)
if dep_systemd.found()
  test('bindings-python-services', find_program('python_services.sh'), args: [python_wheel, link_blixard],
    env: {'BLIXARD': blixard_exe.full_path()}, depends: blixard_exe, suite: ['bindings', 'all'],
    is_parallel: false, timeout: 180)
endif
if with_sim
  test('bindings-python-testing', python3,
    args: [files('test_python_testing.py'), python_wheel, link_blixard], depends: lib_blixard_sim,
    suite: 'bindings', timeout: 120)
endif
test('bindings-python-types', find_program('types.sh'),
  args: [python_wheel, meson.project_source_root()], suite: 'bindings', timeout: 120)

# A binding whose toolchain is missing is left out. Those of Debian for Rust and Go are too old.
bindings_dir = meson.project_source_root() / 'bindings'
library_dir = meson.project_build_root() / 'lib'
with_member = find_program('with_member.sh')
command_and_client = [blixard_exe, link_blixard_client]

test('bindings-python-owners', with_member,
  args: [blixard_exe, link_blixard, python3.full_path(), files('test_python_owners.py'), python_wheel],
  suite: 'bindings', timeout: 300)

foreach language : ['python', 'node', 'rust', 'go', 'lua']
  test('bindings-installed-' + language, with_member,
    args: [command_and_client, python3.full_path(), files('installed.py'), language, meson.project_build_root()],
    depends: [link_blixard, node_addon, api_json, with_sim ? lib_blixard_sim : []],
    suite: ['bindings', 'all'], timeout: 300)
endforeach

rustc = find_program('rustc', version: '>= 1.100', required: false)
if rustc.found() and not meson.is_cross_build()
  rust_sources = files('interpreter.rs', '../../bindings/rust/blixard-sys/generate.py')
  foreach name : ['-sys/src/lib', '/examples/daemon', '/tests/api', '/tests/driver', '/src/client',
    '/src/driver', '/src/error', '/src/lease', '/src/lib', '/src/members', '/src/node', '/src/parse',
    '/src/raw', '/src/run', '/src/services', '/src/store', '/src/testcluster', '/src/txn', '/src/watch']
    rust_sources += files(bindings_dir / 'rust/blixard' + name + '.rs')
  endforeach
  rust = custom_target('rust',
    output: ['rust-interpreter', 'rust-layout', 'rust-api', 'rust-daemon', 'rust-driver'],
    command: [find_program('build_rust.sh'), rustc, '@OUTDIR@', library_dir,
      with_sim ? 'blixard-sim' : 'blixard'],
    depend_files: rust_sources, depends: [api_json, link_blixard, with_sim ? lib_blixard_sim : []],
    build_by_default: false)
  interpreters += ['--', 'rust', rust[0]]
  test('bindings-rust', find_program('rust.sh'), args: [rust[1], rust[2], rust[3]],
    env: {'LD_LIBRARY_PATH': library_dir}, suite: ['bindings', 'all'], timeout: 120)
  test('bindings-rust-driver', find_program('env'), args: [rust[4], '--test-threads=1'],
    env: {'LD_LIBRARY_PATH': library_dir}, suite: ['bindings', 'all'], timeout: 300)
endif

luajit = find_program('luajit', required: false)
if luajit.found()
  lua_dirs = [bindings_dir / 'lua', meson.project_build_root() / 'bindings']
  interpreters += ['--', 'lua', luajit.full_path(), files('interpreter.lua'), lua_dirs]
  interpreter_depends += lua_api
  test('bindings-lua', with_member, args: [command_and_client, luajit.full_path(), files('handles.lua'), lua_dirs],
    depends: lua_api, suite: ['bindings', 'all'], timeout: 120)
endif

node = [files('node.sh'), api_json]
interpreters += ['--', 'node', node, files('interpreter.js')]
interpreter_depends += node_addon
test('bindings-node', with_member, args: [command_and_client, node, files('handles.js')],
  depends: node_addon, suite: 'bindings', timeout: 120)
test('bindings-node-waiting', with_member, args: [command_and_client, node, files('waiting.js')],
  depends: node_addon, suite: ['bindings', 'all'], is_parallel: false, timeout: 180)
test('bindings-node-native', with_member, args: [command_and_client, node, files('native.js')],
  depends: node_addon, suite: ['bindings', 'all'], timeout: 120)
foreach name, arguments : {'': ['15'], '-ends': ['250'], '-terminations': ['1000', 'terminate']}
  test('bindings-node-workers' + name, with_member, args: [command_and_client, node, files('workers.js'), arguments],
    depends: node_addon, suite: name == '' ? 'bindings' : ['bindings', 'all'], timeout: name == '' ? 240 : 1800)
endforeach
test('bindings-node-api', find_program('napi.sh'), args: cc.cmd_array(), suite: ['bindings', 'all'])

go = find_program('go', required: false)
go_version = go.found() ? run_command(go, 'env', 'GOVERSION', env: {'GOTOOLCHAIN': 'local'}, check: true).stdout().strip() : 'go0'
if go_version.substring(2).version_compare('>= 1.27') and not meson.is_cross_build()
  go_sources = files('go/interpreter.go', 'go/context_test.go', 'go/handle_test.go', 'go/options_test.go')
  foreach name : ['blixard', 'context', 'convert', 'error', 'example/main', 'handle', 'lease', 'parse',
    'store', 'trigger', 'txn', 'watch']
    go_sources += files(bindings_dir / 'go' / name + '.go')
  endforeach
  go_programs = custom_target('go', output: ['go-interpreter', 'go-example', 'go-tests'],
    command: [find_program('build_go.sh'), go, '@OUTDIR@', library_dir],
    depend_files: go_sources, depends: [api_json, link_blixard_client], build_by_default: false)
  interpreters += ['--', 'go', go_programs[0]]
  test('bindings-go', with_member,
    args: [command_and_client, 'sh', '-c', '"$0" "$BLIXARD_ADDRESS" | grep "^hello from Go"', go_programs[1]],
    suite: ['bindings', 'all'], timeout: 120)
  test('bindings-go-context', with_member, args: [command_and_client, go_programs[2]],
    suite: ['bindings', 'all'], timeout: 300)
endif

test('bindings-conformance', find_program('conformance.py'),
  args: [blixard_exe, link_blixard, interpreters], depends: interpreter_depends,
  suite: ['bindings', 'all'], is_parallel: false, timeout: 120)
