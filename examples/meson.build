# SPDX-License-Identifier: Apache-2.0
examples = {}
foreach name : ['hello', 'cluster', 'poll', 'prefork', 'seatd', 'tinyblix']
  examples += { name: executable('example-' + name, files(name + '.c'),
    dependencies: [dep_blixard], install: false) }
endforeach
# Each of these needs one module only.
foreach name, module : {'config_store': dep_module['store'],
    'counters': dep_module['migration'],
    'bin_packer': dep_module['placement'],
    'unit_supervisor': dep_module['systemd']}
  examples += { name: executable('example-' + name, files(name + '.c'),
    dependencies: [module], install: false) }
endforeach
examples += { 'observed': executable('example-observed', files('observed.c'),
  dependencies: [dep_blixard_ops], install: false) }
examples += { 'tenants': executable('example-tenants', files('tenants.c'),
  dependencies: [dep_module['migration'], dep_threads], install: false) }
redis_module = shared_module('example-redis', files('redis/module.c'), name_prefix: '',
  dependencies: [dep_blixard], install: false)
subdir('loops')
foreach name : with_sim ? ['fencing', 'testcluster'] : []
  examples += { name: executable('example-' + name, files(name + '.c'),
    dependencies: [dep_blixard_sim], install: false) }
endforeach
