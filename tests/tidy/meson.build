# SPDX-License-Identifier: Apache-2.0
python = find_program('python3')
test('tidy', python,
  args: [files('tidy.py'), meson.project_source_root(), lib_blixard.get_shared_lib(),
    lib_blixard_client.get_shared_lib()],
  suite: 'tidy')
test('tidy-itself', python, args: [files('test_tidy.py'), files('tidy.py')], suite: ['tidy', 'all'])
test('tidy-packages', python, args: [files('packages.py'), meson.project_source_root()], suite: 'tidy')
test('tidy-system-dirs', python, args: [files('system_dirs.py'), meson.project_source_root()], suite: 'tidy')
test('tidy-links', python,
  args: [files('links.py'), meson.project_source_root(), meson.project_build_root(),
    lib_blixard_client.get_shared_lib()],
  depends: lib_blixard.get_shared_lib(), suite: 'tidy')
test('tidy-links-itself', python, args: [files('test_links.py'), files('links.py')], suite: ['tidy', 'all'])
test('tidy-standin', find_program('standin.sh'), suite: 'tidy')
test('tidy-format', find_program('../../scripts/format'), args: '--check', suite: 'tidy', timeout: 120)
# Adds one thing of each kind to a copy of the tree; the second name is a program to link it like.
foreach name, like : {
    'counter': 'unit/cluster/embed/test-embed-life',
    'cure': 'unit/cluster/raft/test-raft-guard_recv',
    'decider': 'unit/cluster/embed/test-embed-life',
    'driver': 'unit/cluster/embed/test-embed-life',
    'guard': 'unit/cluster/embed/test-embed-life',
    'operation': 'unit/cluster/embed/test-embed-life'}
  test('tidy-walk-' + name, python,
    args: [files('walk/walk.py'), meson.project_source_root(), meson.project_build_root(), name,
      like],
    depends: member_libs + [lib_raft_sim, fixtures['one']], suite: ['walk', 'all'], timeout: 600)
endforeach
if with_cli
  foreach name : ['field', 'verb']
    test('tidy-walk-' + name, python,
      args: [files('walk/walk.py'), meson.project_source_root(), meson.project_build_root(), name],
      depends: blixard_exe, suite: ['walk', 'all'], timeout: 600)
  endforeach
endif
