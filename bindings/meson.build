# SPDX-License-Identifier: Apache-2.0
python3 = find_program('python3')

# The public interface for programs: see api/README.md.
api_json = custom_target('api.json', output: 'api.json',
  command: [python3, files('api/api_json.py'), meson.project_source_root(), '@OUTPUT@'],
  depend_files: [public_headers, ops_headers, sim_headers, files('api/headers.py', 'api/rules.py', '../lib/libblixard.sym',
    '../lib/libblixard-client.sym', '../lib/libblixard-ops.sym', '../lib/libblixard-sim.sym',
    '../docs/symbols-in-versions')],
  install: true, install_dir: get_option('datadir') / 'blixard', install_tag: 'devel')

# The package for Python, which pip installs: see python/README.md.
python_sources = []
foreach name : ['__init__', '_convert', '_events', '_group', '_handle', '_interpreter', '_library', '_listed', '_log',
  '_opening', '_pending', '_programs', '_record_json', '_requests', '_trigger', 'aio', 'client', 'deployments', 'discovery',
  'errors', 'held', 'jobs', 'members', 'node', 'placement', 'records', 'results', 'secrets', 'services', 'testing', 'txn', 'views',
  'vms', 'workloads']
  python_sources += files('python/blixard' / name + '.py')
endforeach
python_wheel = custom_target('python-wheel',
  output: 'blixard-@0@-py3-none-any.whl'.format(meson.project_version()),
  command: [python3, files('python/backend.py'), '@OUTDIR@'], input: api_json,
  depend_files: [python_sources, files('python/generate.py', 'python/README.md')],
  build_by_default: with_tests)

# The C interface for LuaJIT: see lua/README.md.
lua_api = custom_target('lua-api', output: 'blixard_api.lua', input: api_json,
  command: [python3, files('lua/generate.py'), '@INPUT@', '@OUTPUT@'], build_by_default: with_tests)
