# SPDX-License-Identifier: Apache-2.0
examples = {}
foreach name : ['hello', 'cluster', 'poll', 'tinyblix']
  examples += { name: executable('example-' + name, files(name + '.c'),
    dependencies: [dep_blixard], install: false) }
endforeach
subdir('loops')
