# SPDX-License-Identifier: Apache-2.0
# The drivers of service managers. Without one, a member runs no units.
if dep_systemd.found()
  units_files = files(
    'bus.c', 'hold.c', 'stay.c', 'unit_address.c', 'unit_stay.c',
    'unit_allow.c', 'unit_bus.c', 'unit_call.c', 'unit_cause.c', 'unit_clear.c',
    'unit_dirs.c', 'unit_drop_in.c', 'unit_ends.c', 'unit_error.c', 'unit_files.c', 'unit_found.c', 'unit_gate.c',
    'unit_gate_files.c', 'unit_gater.c', 'unit_manager.c', 'unit_may.c', 'unit_notice.c',
    'unit_outcome.c', 'unit_read.c', 'unit_release.c', 'unit_reload.c', 'unit_remake.c',
    'start_permit.c', 'unit_audit.c', 'unit_command.c', 'unit_processes.c', 'unit_pulled.c',
    'unit_deliver.c', 'unit_inputs.c', 'unit_inputs_settings.c',
    'unit_setup.c', 'unit_steps.c', 'unit_watch.c', 'unit_watch_gate.c', 'unit_watch_report.c')
  units_files += files('allow_list.c', 'unit_keep.c', 'unit_tidy.c')
  units_files += files('files_dir.c', 'input_secret.c', 'reload_proof.c', 'unit_owners.c', 'unit_update.c')
  units_files += files('reload_log.c', 'secret_env.c', 'unit_privileges.c')
  units_files += files('unit_lacks.c', 'unit_needs.c', 'unit_read_exec.c')
  units_files += files('data_gate.c', 'once.c', 'unit_fence_agent.c')
  units_files += files('unit_note.c', 'unit_remains.c', 'unit_usage.c')
  units_files += files('account.c', 'unit_account.c')
  units_files += files('unit_ping.c')
  units_files += files('dpkg.c', 'unit_prepare_stop.c', 'unit_upgrades.c')
  units_files += files('unit_absent.c')
  units_files += files('unit_check.c')
  subdir('guard')
  subdir('address')
  subdir('parts')
else
  units_files = files('unit_none.c')
endif
lib_units = static_library('blx-units',
  units_files, 'allow_check.c', 'allow_needs.c', 'allow_rules.c', 'allow_user.c', 'carrier.c', 'list_choice.c',
  'gate_check.c', 'presence.c',
  dependencies: [dep_jansson, dep_systemd, dep_mnl, dep_uv, dep_openssl, dep_threads],
  include_directories: [inc_public, inc_lib], pic: true, build_by_default: false)
