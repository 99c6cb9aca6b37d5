# SPDX-License-Identifier: Apache-2.0
# libcurl is loaded when a check needs it, so only its headers are used here.
curl_loader = []
if dep_curl.found()
  curl_dir = dep_curl.get_variable(pkgconfig: 'libdir', default_value: '/usr/lib')
  curl_loader = [dep_curl.partial_dependency(compile_args: true, includes: true),
    declare_dependency(compile_args: '-DBLX__CURL_DIR="@0@"'.format(curl_dir))]
  if not cc.has_function('dlopen')
    curl_loader += cc.find_library('dl')
  endif
endif
lib_host = static_library('blx-host',
  files(
    'agent.c', 'agent_do.c', 'agent_hold.c', 'agent_index.c', 'agent_report.c', 'agent_room.c', 'agent_shards.c',
    'agent_inputs.c', 'agent_migrate.c', 'agent_list.c', 'agent_tidy.c',
    'agent_fitness.c', 'agent_ports.c', 'lease_fault.c', 'steward_fault.c',
    'agent_units.c', 'agent_watch.c', 'chronicle.c', 'driver_unit.c', 'hosts.c', 'lease_length.c', 'measures.c', 'measures_serving.c',
    'overseer.c', 'reconcile.c', 'record.c', 'shutdown.c', 'shutdown_delay.c', 'steward.c',
    'steward_drivers.c', 'workloads.c',
    'agent_check.c', 'agent_published.c', 'agent_order.c',
    'probe/endpoint.c', 'probe/listeners.c', 'probe/owner.c', 'probe/probe.c', 'probe/probe_ports.c',
    'probe/dead_links.c', 'probe/published.c', 'probe/redirect.c', 'probe/servers.c',
    'probe/prober.c', dep_curl.found() ? 'probe/http_curl.c' : 'probe/http_none.c'),
  dependencies: [dep_jansson, dep_threads] + curl_loader,
  include_directories: [inc_public, inc_lib], pic: true, install: false)
