# SPDX-License-Identifier: Apache-2.0
# What programs have compiled in: see docs/compatibility.md.
test('abi-symbols', find_program('symbols.py'), args: meson.project_source_root(), suite: 'headers')
# The descriptions are those of gcc on amd64, and abidw reads types from debug information.
if host_machine.cpu_family() == 'x86_64' and cc.get_id() == 'gcc' and get_option('debug')
  test('abi-release', find_program('../../scripts/abi'),
    args: [meson.current_source_dir(), meson.project_build_root()],
    depends: [link_blixard, link_blixard_client, link_blixard_ops], suite: 'headers', timeout: 120)
endif
test('abi-check', find_program('check.sh'), args: meson.project_source_root(), suite: 'headers',
  timeout: 120)
if cc.sizeof('void *') == 8 and meson.can_run_host_binaries()
  test('abi-layout', find_program('layout.py'), args: [meson.project_source_root(), cc.cmd_array()],
    suite: 'headers')
endif
test('abi-api', find_program('api.py'),
  args: [meson.project_source_root(), api_json, link_blixard, link_blixard_client, link_blixard_ops,
    with_sim ? lib_blixard_sim : []], suite: 'headers')
# As a program links them: the shared libblixard-ops has its own copy of the allocator's functions.
test('abi-allocator', executable('abi-allocator', files('allocator.c'), include_directories: inc_tests,
  dependencies: [dep_blixard_ops, dep_criterion, dep_threads], link_with: lib_test_support), suite: 'headers')
