# SPDX-License-Identifier: Apache-2.0
bench_dir = meson.project_source_root() / 'bench'
foreach name : ['loop', 'etcd_events']
  test('unit-bench-' + name,
    executable('test-bench-' + name, files('test_' + name + '.c', bench_dir / name + '.c'),
      include_directories: include_directories('../../../bench'),
      dependencies: [dep_criterion, dep_threads]),
    suite: 'unit')
endforeach
foreach name : ['report', 'journals', 'page']
  test('unit-bench-' + name, find_program('python3'), args: [files('test_' + name + '.py'), bench_dir],
    suite: 'unit')
endforeach
