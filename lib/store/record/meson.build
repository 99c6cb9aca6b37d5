# SPDX-License-Identifier: Apache-2.0
lib_record = static_library('blx-record',
  files(
    'acl.c', 'added.c', 'by_agent.c', 'check.c', 'definition.c', 'exempt.c', 'fields.c',
    'health_limits.c', 'lease_record.c', 'names.c', 'on_node.c', 'pair_names.c', 'pool.c',
    'promote.c', 'public.c', 'recover.c', 'replace.c', 'rule.c', 'rule_item.c', 'run_fields.c', 'rule_waiver.c', 'same.c',
    'settings.c', 'time.c', 'together.c', 'types.c', 'unit_filter.c', 'unit_of.c',
    'unit_report.c', 'use.c', 'value.c', 'vm.c', 'vm_storage.c', 'zone.c',
    'copy.c', 'deployment.c', 'movable.c', 'ready.c', 'rule_copy.c', 'verdict.c',
    'command_escape.c', 'unit_strings.c',
    'health_check.c', 'ports.c', 'start_order.c',
    'address.c', 'net.c', 'rule_address.c', 'rule_colocation.c', 'scan.c',
    'decode.c', 'delivery.c', 'dict.c', 'encode.c', 'inputs.c', 'label.c', 'packed.c', 'print.c', 'secret.c',
    'calendar.c', 'job.c', 'rule_job.c', 'time_zone.c',
    'driver_name.c', 'field_text.c', 'lists.c', 'setting_text.c'),
  include_directories: [inc_public, inc_lib], dependencies: [dep_jansson], pic: true, install: false)
