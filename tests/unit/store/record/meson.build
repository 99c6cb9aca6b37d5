# SPDX-License-Identifier: Apache-2.0
foreach name : ['acl', 'added', 'field_text', 'health_check', 'host_id', 'delivery', 'lists', 'on_node', 'pool', 'records', 'rule',
    'explanation', 'foreign_keys', 'outcome', 'own_keys', 'render', 'writers',
    'owned', 'port_variables', 'privileges',
    'command_escape', 'gate_token', 'data', 'invariants', 'rule_unit', 'unit_strings', 'words',
    'failover_times', 'run_fields', 'calendar', 'data_dir', 'decode', 'packed', 'setting_text', 'settings', 'together', 'unit_filter', 'vm_fit', 'vm_storage']
  test('unit-record-' + name,
    executable('test-record-' + name, files('test_' + name + '.c'),
      link_with: [lib_record, lib_store, lib_base, lib_test_support], kwargs: pure_args),
    suite: 'unit')
endforeach
