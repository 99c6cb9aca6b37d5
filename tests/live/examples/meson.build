# SPDX-License-Identifier: Apache-2.0
# The example of each module does its job. A script takes the path of its program as the argument.
foreach name : ['config_store', 'bin_packer', 'unit_supervisor', 'tenants']
  test('example-' + name, find_program(name + '.sh'), args: examples[name], depends: blixard_exe,
    env: {'BLIXARD': blixard_exe.full_path()}, suite: 'live', is_parallel: true, timeout: 180)
endforeach
if dep_systemd.found()
  test('live-store_only', find_program('store_only.sh'), args: examples['config_store'],
    depends: blixard_exe, env: {'BLIXARD': blixard_exe.full_path()}, suite: 'live',
    is_parallel: true, timeout: 300)
endif
# It bounds the time of a request.
test('example-counters',
  executable('test-counters', files('test_counters.c'), include_directories: inc_tests,
    link_with: lib_test_support, dependencies: [dep_blixard, dep_criterion, dep_threads]),
  env: {'COUNTERS': examples['counters'].full_path()}, depends: examples['counters'],
  suite: 'live', is_parallel: false, timeout: 300)
