# SPDX-License-Identifier: Apache-2.0
# The command sees the public headers only, and the inline functions of near.h, redact.h and utc.h.
inc_cli = include_directories('.', '../lib/core/base/spelling', 'cluster', 'frame', 'shell', 'svc')
cli_core = files('frame/exit.c', 'frame/opt.c', 'frame/text.c', 'shell/words.c')

completion_scripts = files('shell/blixard.bash', 'shell/blixard.zsh', 'shell/blixard.fish')
cli_shell = [files(dep_edit.found() ? 'shell/editor.c' : 'shell/editor_none.c'),
  custom_target('completion', input: completion_scripts,
    output: 'completion.inc', command: [embed, '@INPUT@'], capture: true)]

cli_verbs = files('acl/acl.c', 'apply/apply.c', 'apply/content.c', 'bench/bench.c',
  'cluster/cluster.c', 'cluster/cluster_make.c',
  'cluster/status.c', 'config/settings.c', 'debug/debug.c', 'debug/timeline_show.c', 'debug/trace.c',
  'deploy/deploy.c', 'deploy/deploy_status.c',
  'release/release.c', 'release/release_programs.c',
  'drbd/drbd.c',
  'frame/colour.c', 'frame/command.c', 'frame/ctx.c',
  'frame/ctx_value.c', 'frame/fail.c', 'frame/former.c',
  'frame/help.c', 'frame/input.c', 'frame/kinds.c', 'frame/not_found.c', 'frame/out.c',
  'frame/progress.c', 'frame/records.c', 'frame/run.c', 'frame/stale.c', 'frame/stopper.c', 'frame/suggest.c', 'frame/table.c',
  'frame/verb.c', 'job/job.c', 'kv/kv_export.c', 'kv/kv_import.c', 'kv/kv_read.c', 'kv/kv_txn.c',
  'kv/kv_write.c', 'lease/leases.c', 'lock/held.c', 'main.c', 'migrate/comeback.c', 'migrate/drain_v5.c',
  'migrate/drain_data.c',
  'migrate/moves.c',
  'node/allow.c',
  'node/check_list.c',
  'node/dev.c', 'node/guard.c', 'node/launch.c', 'svc/unfenceable.c', 'svc/awaited.c',
  'node/node_list.c', 'node/node_run.c', 'node/nodes.c', 'place/place.c',
  'place/reservation.c', 'pool/pools.c', 'region/region_diff.c', 'region/region_pairs.c', 'region/regions.c',
  'setup/address.c', 'setup/config.c', 'setup/dns.c', 'setup/files.c', 'setup/host.c',
  'setup/invitation.c', 'setup/key.c', 'setup/list.c', 'setup/member.c', 'setup/replace.c',
  'setup/restore.c', 'setup/setup.c', 'setup/undo.c',
  'secret/secrets.c', 'shard/shard_status.c', 'shard/shards.c', 'shell/complete.c', 'shell/completion.c',
  'shell/offer.c', 'shell/shell.c', 'snapshot/snapshot.c', 'sql/sql.c', 'status/board.c', 'status/doctor.c',
  'status/ls.c', 'status/named.c',
  'status/metrics.c', 'status/top.c', 'svc/constraints.c', 'svc/data.c', 'svc/data_copies.c',
  'svc/data_warning.c', 'svc/definition.c', 'svc/diff.c', 'svc/endpoints.c',
  'svc/exec.c',
  'svc/logs.c', 'svc/service_rm.c', 'svc/service_set.c', 'svc/services.c', 'svc/stay.c', 'svc/svc.c',
  'frame/quote.c', 'frame/replace.c', 'frame/wait.c', 'frame/wait_judges.c',
  'svc/logs_merge.c', 'svc/logs_sources.c', 'svc/program.c',
  'svc/obstacles.c', 'token/tokens.c', 'view/views.c', 'vm/console.c', 'vm/vm_define.c', 'vm/vm_hints.c',
  'vm/vm_host.c', 'vm/vm_runner.c', 'vm/vm_upgrade.c', 'vm/vms.c', 'watch/events.c', 'watch/triggers.c',
  'watch/watch.c', 'watch/why.c')

# Both fail if the code and the pages disagree about a verb or an option.
cli_checked = [command_sources, cli_core, cli_verbs]
cli_opt_names = custom_target('opt-names', output: 'opt_names.h', capture: true,
  command: [python3, '-B', command_reader, '--names'], depend_files: cli_checked)
cli_table = custom_target('verb-table', output: 'verb_table.c', capture: true,
  command: [python3, '-B', command_reader], depend_files: cli_checked)

# blixard-guard and blixard-gate are looked for beside the command, also in a build folder.
cli_guard = not dep_systemd.found() ? [] : [
  custom_target('guard-link', output: 'blixard-guard', input: guard_exe,
    command: ['ln', '-sfr', '@INPUT@', '@OUTPUT@']),
  custom_target('gate-link', output: 'blixard-gate', input: gate_exe,
    command: ['ln', '-sfr', '@INPUT@', '@OUTPUT@'])]

blixard_exe = executable('blixard', cli_core, cli_verbs, cli_shell, cli_opt_names, cli_table,
  files(dep_curses.found() ? 'status/screen.c' : 'status/screen_none.c'),
  include_directories: inc_cli, link_with: lib_drbd, link_depends: cli_guard,
  dependencies: [dep_blixard_ops, dep_curses, dep_edit, dep_jansson, dep_openssl, dep_threads],
  install: true, install_rpath: command_rpath)

if dep_systemd.found()
  # Scripts find blixard-agentd beside the command in a build folder.
  custom_target('agentd-link', output: 'blixard-agentd', input: agentd_exe, build_by_default: true,
    command: ['ln', '-sfr', '@INPUT@', '@OUTPUT@'])
endif
