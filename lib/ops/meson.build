# SPDX-License-Identifier: Apache-2.0
ops_sources = files('base/deprecated.c', 'base/json.c', 'base/pager.c', 'base/status.c', 'base/verdicts.c')
ops_sources += files('blackbox/blackbox.c', 'blackbox/blackbox_line.c', 'blackbox/recorder.c',
  'blackbox/timeline.c', 'blackbox/timeline_api.c', 'blackbox/timeline_draw.c')
ops_sources += files('command/child.c', 'command/child_limit.c', 'command/command.c', 'command/process_tree.c',
  'command/supervisor.c')
ops_sources += files('logs/job_logs.c', 'logs/logs.c')
ops_sources += files('bench/disk.c', 'bench/load.c', 'bench/times.c')
ops_sources += files('admin/delete.c', 'admin/host_set.c', 'admin/leave.c', 'admin/region_wait.c',
  'admin/as_wanted.c', 'admin/service_patch.c')
ops_sources += files('history/event.c', 'history/search.c', 'history/trace.c')
ops_sources += files('daemon/await_host.c', 'daemon/config.c', 'daemon/daemon.c', 'daemon/journal.c')
ops_sources += files('daemon/start_limit.c', 'doctor/findings_failover.c')
ops_sources += files('daemon/recorder.c', 'daemon/temporary.c', 'daemon/trim.c', 'daemon/watchdog.c')
ops_sources += files('dashboard/board.c', 'dashboard/dashboard.c', 'dashboard/panels.c')
ops_sources += files('doctor/exam.c', 'doctor/examiner.c', 'doctor/findings.c', 'doctor/findings_backup.c',
  'doctor/findings_data.c', 'doctor/findings_list.c', 'doctor/findings_users.c',
  'doctor/findings_host.c', 'doctor/findings_locked.c', 'doctor/findings_modules.c',
  'doctor/findings_fence_agent.c', 'doctor/findings_related.c', 'doctor/findings_rights.c',
  'doctor/findings_pending.c', 'doctor/findings_stay.c', 'doctor/findings_storage.c',
  'doctor/findings_colocation.c', 'doctor/findings_site.c', 'doctor/host_lacks.c',
  'doctor/findings_ports.c', 'doctor/findings_unfenceable.c', 'doctor/findings_replaced.c',
  'doctor/findings_late_writes.c', 'doctor/findings_links.c', 'doctor/findings_disks.c',
  'doctor/findings_units.c', 'doctor/overview.c', 'doctor/report.c', 'doctor/scrape.c', 'doctor/survey.c',
  'doctor/findings_record.c', 'doctor/sieve.c', 'doctor/summary.c', 'doctor/survey_site.c',
  'doctor/confined.c', 'doctor/findings_serving.c', 'doctor/reach.c', 'doctor/sources.c', 'doctor/unmet.c')
ops_sources += files('discovery/dns_opts.c', 'discovery/endpoint_list.c', 'discovery/endpoints.c',
  'discovery/follow.c',
  'discovery/render.c', 'discovery/targets.c')
ops_sources += files('discovery/dns_names.c', 'discovery/draft.c')
ops_sources += files('doctor/findings_fitness.c', 'doctor/findings_obstacles.c')
ops_sources += files('apply/program_files.c', 'apply/programs.c', 'apply/run_programs.c', 'doctor/findings_programs.c')
ops_sources += files('doctor/findings_recovery.c', 'doctor/recovery_data.c', 'apply/run_recovery.c')
ops_sources += files('doctor/findings_dns.c', 'doctor/findings_job.c')
if dep_dns.found()
  ops_sources += files('discovery/dns.c', 'discovery/dns_answer.c', 'discovery/dns_cache.c',
    'discovery/dns_datagram.c', 'discovery/dns_forward.c', 'discovery/dns_relay.c', 'discovery/dns_route.c')
else
  ops_sources += files('discovery/dns_none.c')
endif
ops_sources += files('http/http_opts.c', 'http/http_tokens.c')
embed = find_program('http/page/embed')
if dep_http.found()
  ops_sources += [files('http/http.c', 'http/http_listen.c', 'http/http_origin.c', 'http/http_page.c',
      'http/http_routes.c', 'http/http_stream.c', 'dashboard/page.c', 'dashboard/page_act.c',
      'dashboard/page_detail.c', 'dashboard/page_keys.c', 'dashboard/page_kind.c', 'dashboard/page_list.c',
      'dashboard/page_events.c', 'dashboard/page_usage.c', 'dashboard/sampler.c'),
    custom_target('page', input: files('http/page/index.html', 'http/page/page.css', 'http/page/page.js',
        'http/page/details.js', 'http/page/dom.js', 'http/page/overview.js', 'http/page/lists.js',
        'http/page/actions.js', 'http/page/causes.js', 'http/page/releases.js'),
      output: 'page.inc', command: [embed, '@INPUT@'], capture: true)]
else
  ops_sources += files('http/http_none.c')
endif
ops_sources += files('apply/after.c', 'apply/copies.c', 'apply/jobs.c', 'doctor/findings_copies.c', 'doctor/runners.c')
ops_sources += files('apply/apply.c', 'apply/definition.c', 'apply/desired.c', 'apply/desired_path.c',
  'apply/dump.c', 'apply/plan.c', 'apply/problems.c', 'apply/run.c', 'apply/run_check.c',
  'apply/run_names.c', 'apply/run_retry.c', 'apply/shape.c', 'apply/slips.c', 'apply/slips_data.c',
  'apply/slips_fields.c', 'apply/slips_words.c',
  'apply/stored.c', 'apply/syntax.c',
  'apply/syntax_format.c', 'apply/names.c', 'apply/syntax_json.c')
ops_sources += files('apply/release_writes.c', 'apply/releases.c', 'apply/releases_list.c', 'apply/rollback.c',
  'apply/release_failed.c', 'apply/run_release.c')
ops_sources += files('apply/program_check.c', 'apply/slips_variables.c')
ops_sources += files('apply/file_entry.c', 'apply/run_templates.c')
ops_sources += files('apply/effects.c', 'apply/files.c', 'apply/nodes.c', 'apply/on.c', 'apply/plan_files.c', 'apply/readiness.c',
  'apply/readiness_job.c', 'apply/readiness_rollout.c', 'apply/reloads.c',
  'apply/misplaced.c', 'apply/run_act.c', 'apply/run_obstacles.c', 'apply/sources.c', 'apply/wait.c',
  'apply/wait_failures.c', 'apply/wait_reverts.c')
if dep_yaml.found()
  ops_sources += files('apply/syntax_yaml.c', 'apply/yaml_write.c')
else
  ops_sources += files('apply/yaml_none.c')
endif
ops_sources += files('base/json_text.c',
  'runner/runner.c', 'runner/runner_create.c', 'transfer/export.c', 'transfer/import.c', 'transfer/put.c',
  'transfer/expiring.c', 'transfer/import_file.c', 'transfer/replay.c', 'txn/txn_build.c', 'txn/txn_file.c')
ops_sources += files('runner/gc_root.c')
ops_sources += files('vm/addresses.c', 'vm/call.c', 'vm/describe.c', 'vm/disks.c', 'vm/import.c', 'vm/origin.c',
  'vm/console.c', 'vm/moves.c', 'vm/target.c', 'vm/upgrade.c')
ops_sources += custom_target('runner', input: files('runner/balloon.sh', 'runner/incoming.sh',
    'runner/run.sh', 'runner/shutdown.sh', 'runner/tap_down.sh', 'runner/tap_up.sh'),
  output: 'runner.inc', command: [embed, '@INPUT@'], capture: true)

ops_deps = [dep_sqlite, dep_http, dep_dns, dep_yaml, dep_jansson, dep_openssl, dep_threads]
ops_deps += archive_deps
lib_ops = static_library('blx-ops', ops_sources, dependencies: ops_deps,
  objects: [lib_kit.extract_objects('leave.c'), lib_record.extract_objects('vm/vm_fit.c'),
    lib_archive.extract_all_objects(recursive: false)],
  include_directories: [inc_public, inc_lib], pic: true, build_by_default: false)
