# SPDX-License-Identifier: Apache-2.0
foreach name : ['definition', 'job', 'secret', 'service', 'vm'] + (dep_systemd.found() ? ['mixed'] : [])
  test('unit-kit-' + name,
    executable('test-kit-' + name, files('test_' + name + '.c'), kwargs: one_args),
    suite: 'unit', timeout: 120)
endforeach
