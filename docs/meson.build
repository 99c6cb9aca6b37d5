# SPDX-License-Identifier: Apache-2.0
reference_examples = files('../examples/reference/async.c', '../examples/reference/lease.c',
  '../examples/reference/member.c', '../examples/reference/ops.c', '../examples/reference/query.c',
  '../examples/reference/service.c', '../examples/reference/store.c')
reference_sources = [reference_examples,
  files('tools/blocks.py', 'tools/reference.py', 'tools/tiers.py')]

# Section 1 is made from commands/, 3 from the headers, and parts of 5 and 7 from the guides.
made_manual = custom_target('manual', input: api_json, output: ['man1', 'man3', 'man5', 'man7'],
  command: [python3, files('tools/man.py'), meson.project_source_root(), '@INPUT@', '@OUTDIR@'],
  depend_files: [reference_sources, command_sources,
    files('overview.md', 'embed/store.md', 'operate/services.md', 'operate/network.md',
    'operate/security.md', 'operate/privileges.md', 'reference/limits.md',
    'reference/glossary.md', 'reference/formats.md')],
  build_by_default: get_option('man') or with_tests, install: get_option('man'),
  install_dir: [with_cli ? get_option('mandir') : false, get_option('mandir'), get_option('mandir'),
    get_option('mandir')],
  install_tag: 'man')

if get_option('man') and with_cli
  install_subdir('man/man1', install_dir: get_option('mandir'))
  install_subdir('man/man5', install_dir: get_option('mandir'))
  install_subdir('man/man8', install_dir: get_option('mandir'),
    exclude_files: dep_systemd.found() ? [] : ['blixard-agentd.8', 'blixard-helper.8'])
endif

if get_option('docs') and with_cli
  install_subdir('../docs', install_dir: get_option('datadir') / 'doc' / 'blixard',
    strip_directory: true, exclude_directories: ['man', 'tools'],
    exclude_files: ['meson.build', 'commands/meson.build'])
endif

# "ninja schema" writes the fields of schema/apply-file.json, after a change of their tables.
apply_schema = [files('tools/apply_schema.py'), link_blixard_client]
run_target('schema', command: [python3, apply_schema])

# Only on request: ninja docs/html.
doxygen = find_program('doxygen', required: false)
if doxygen.found()
  custom_target('html', input: api_json, output: 'html', depend_files: reference_sources,
    command: [python3, files('tools/doxygen.py'), meson.project_source_root(), '@INPUT@', '@OUTPUT@',
      doxygen])
endif
