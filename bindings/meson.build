# SPDX-License-Identifier: Apache-2.0
python3 = find_program('python3')

# The public interface for programs: see api/README.md.
api_json = custom_target('api.json', output: 'api.json',
  command: [python3, files('api/api_json.py'), meson.project_source_root(), '@OUTPUT@'],
  depend_files: [public_headers, sim_headers, files('api/headers.py', 'api/rules.py', '../lib/libblixard.sym',
    '../lib/libblixard-client.sym', '../lib/libblixard-sim.sym', '../docs/symbols-in-versions')],
  install: true, install_dir: get_option('datadir') / 'blixard', install_tag: 'devel')
