# SPDX-License-Identifier: Apache-2.0
# The command sees the public headers only.
cli_core = files('blackbox.c', 'blackbox_line.c', 'config.c', 'exam.c', 'exit.c',
  'findings.c', 'findings_backup.c', 'findings_host.c', 'findings_locked.c',
  'findings_pending.c', 'findings_units.c',
  'http_tokens.c', 'journal.c', 'near.c', 'notify.c', 'opt.c', 'panels.c', 'scrape.c', 'status_read.c',
  'timeline.c',
  'timeline_draw.c', 'trim.c', 'txn_file.c', 'utc.c', 'words.c') + files('definition_next.c', 'desired.c',
  'import_file.c', 'json_text.c', 'plan.c')
cli_http = files('http_none.c')
if dep_http.found()
  cli_http = [files('http.c', 'http_listen.c', 'http_routes.c', 'http_stream.c'),
    custom_target('page', input: files('page/index.html', 'page/page.css', 'page/page.js'),
      output: 'page.inc', command: [find_program('page/embed'), '@INPUT@'], capture: true)]
endif
cli_runner = [files('runner.c', 'runner_create.c'),
  custom_target('runner', input: files('runner/balloon.sh', 'runner/incoming.sh', 'runner/run.sh',
      'runner/shutdown.sh', 'runner/tap_down.sh', 'runner/tap_up.sh'),
    output: 'runner.inc', command: [find_program('page/embed'), '@INPUT@'], capture: true)]
completion_scripts = files('completion/blixard.bash', 'completion/blixard.zsh', 'completion/blixard.fish')
cli_shell = [files('complete.c', 'offer.c', 'shell.c', dep_edit.found() ? 'editor.c' : 'editor_none.c'),
  custom_target('completion', input: completion_scripts,
    output: 'completion.inc', command: [find_program('page/embed'), '@INPUT@'], capture: true)]
blixard_exe = executable('blixard',
  cli_shell, files('colour.c', 'command.c', 'dev.c', 'progress.c', 'suggest.c'),
  files('apply.c', 'kv_export.c', 'kv_import.c'),
  cli_core, cli_http, cli_runner, files(dep_curses.found() ? 'screen.c' : 'screen_none.c'),
  files(
    'acl.c', 'audit.c', 'bench.c', 'board.c', 'changes.c', 'check.c', 'child.c', 'cluster.c',
    'cluster_make.c', 'completion.c', 'constraints.c', 'ctx.c', 'debug.c', 'definition.c',
    'doctor.c', 'events.c', 'examiner.c', 'pools.c', 'vm_define.c', 'vms.c',
    'guard.c', 'held.c', 'help.c', 'input.c', 'kv_read.c', 'kv_txn.c', 'kv_write.c', 'leases.c',
    'load.c', 'main.c', 'members.c', 'metrics.c', 'moves.c', 'node_list.c', 'node_rebuild.c', 'node_run.c', 'nodes.c',
    'out.c', 'overview.c', 'place.c', 'recorder.c', 'records.c', 'services.c', 'settings.c',
    'snapshot.c', 'sql.c', 'status.c', 'stopper.c', 'survey.c', 'svc.c', 'timeline_show.c',
    'tokens.c', 'top.c', 'trace.c', 'triggers.c', 'verb.c', 'verb_opts.c', 'views.c', 'wait.c',
    'watch.c', 'watchdog.c', 'why.c'),
  files('console.c', 'logs.c', 'region_diff.c', 'region_pairs.c', 'regions.c'),
  files('diff.c', 'service_rm.c', 'service_set.c', 'stale.c', 'unknown.c',
    'verb_opts_backup.c', 'verb_opts_services.c'),
  files('process_tree.c', 'redact.c', 'supervisor.c'),
  files('shard_status.c', 'shards.c', 'vm_host.c'),
  dependencies: [dep_blixard, dep_curses, dep_edit, dep_http, dep_jansson, dep_openssl, dep_sqlite, dep_threads],
  install: true)

if dep_systemd.found()
  # The program that is root has the layers that it needs, and neither libraft nor SQLite. So it is
  # the one here that sees the library's own headers.
  agentd_exe = executable('blixard-agentd', files('agentd.c', 'journal.c', 'utc.c'),
    include_directories: [inc_public, inc_lib],
    c_args: '-DBLIXARD_COMMAND="' + get_option('prefix') / get_option('bindir') / 'blixard"',
    link_with: [lib_agentd, lib_rpc, lib_units, lib_os, lib_record, lib_store, lib_api, lib_base],
    dependencies: [dep_systemd, dep_uv, dep_jansson, dep_threads],
    install: true, install_dir: get_option('sbindir'))
endif
