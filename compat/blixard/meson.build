# SPDX-License-Identifier: Apache-2.0
# A stand-in for each header of release 2efc159.
foreach name : ['blixard', 'cache', 'call', 'client', 'error', 'lease', 'node', 'placement',
    'record', 'service', 'sql', 'store', 'txn', 'unit', 'view', 'watch']
  configure_file(input: 'header.h.in', output: name + '.h', configuration: {'name': name},
    install_dir: get_option('includedir') / compat_headers / 'blixard', install_tag: 'devel')
endforeach
