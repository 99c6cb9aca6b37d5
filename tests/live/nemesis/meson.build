# SPDX-License-Identifier: Apache-2.0
# Random rounds on real processes: see README.md.
test('live-nemesis-checker', find_program('test_check.py'), suite: 'live')
nemesis = find_program('run.sh')
nemesis_depends = [blixard_exe, link_blixard_client, python_wheel]
test('live-nemesis', nemesis,
  args: [meson.project_build_root(), '--scenario', 'plain', '--seed', '900', '--seconds', '4'],
  depends: nemesis_depends, suite: 'live', timeout: 240)
foreach scenario : ['plain', 'shards', 'membership', 'access', 'regions', 'mixed', 'everything']
  test('live-nemesis-' + scenario, nemesis,
    args: [meson.project_build_root(), '--scenario', scenario, '--rounds', '3'],
    depends: nemesis_depends, suite: ['live', 'all'], timeout: 900)
endforeach
