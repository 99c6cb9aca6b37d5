# SPDX-License-Identifier: Apache-2.0
examples = {}
foreach name : ['hello', 'cluster', 'poll', 'tinyblix']
  examples += { name: executable('example-' + name, files(name + '.c'),
    dependencies: [dep_blixard], install: false) }
endforeach
subdir('loops')
foreach name : with_sim ? ['fencing', 'testcluster'] : []
  examples += { name: executable('example-' + name, files(name + '.c'),
    dependencies: [dep_blixard_sim], install: false) }
endforeach
