# SPDX-License-Identifier: Apache-2.0
# Against the installed library; a sanitizer's build cannot be linked without it.
if get_option('b_sanitize') == 'none'
  foreach kind : ['shared', 'static']
    test('consumer-' + kind, find_program('run.sh'),
      args: [meson.project_build_root(), files('consumer.c'), files('client.c'),
        files('../../README.md'), kind, cc.cmd_array()],
      suite: kind == 'shared' ? 'consumer' : ['consumer', 'all'], timeout: 120)
  endforeach
  test('consumer-modules', find_program('modules.py'),
    args: [meson.project_source_root(), meson.project_build_root(), cc.cmd_array()],
    suite: 'consumer', timeout: 120)
  if with_cli and find_program('cmake', required: false).found()
    test('consumer-linking', find_program('linking.py'),
      args: [meson.project_source_root(), meson.project_build_root()], suite: 'consumer', timeout: 180)
  endif
  test('consumer-subproject', find_program('subproject.py'),
    args: [meson.project_source_root(), 'whole', cc.cmd_array()], suite: ['consumer', 'all'], timeout: 120)
  test('consumer-subproject-modules', find_program('subproject.py'),
    args: [meson.project_source_root(), 'modules', cc.cmd_array()], suite: ['consumer', 'all'],
    timeout: 600)
  raft_archive = meson.project_source_root() / 'build-tools/raft/raft_0.22.1.orig.tar.gz'
  has_raft_archive = import('fs').is_file(raft_archive) # from "scripts/deps all"
  test('consumer-wraps', find_program('wraps.py'),
    args: [meson.project_source_root(), has_raft_archive ? raft_archive : []], suite: 'consumer')
  if has_raft_archive
    test('consumer-raft-fallback', find_program('raft_fallback.sh'),
      args: [meson.project_source_root(), raft_archive], suite: ['consumer', 'all'], timeout: 1800)
  endif
endif
