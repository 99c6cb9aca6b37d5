# SPDX-License-Identifier: Apache-2.0
# The order of these lines is the layer diagram: a layer includes only what
# stands above it in this file. tests/tidy holds the includes to it.
#
# What a program needs to use a cluster. It makes up libblixard-client.
subdir('core/base')
subdir('core/archive')
subdir('store/kv')
subdir('store/record')
subdir('core/os')
subdir('systemd/units')
subdir('core/rpc')
subdir('store/request')
subdir('store/machine')
subdir('store/watch')
subdir('cluster/plan')
subdir('placement')
subdir('workload/leader/decide')
subdir('migration/scheduler')
subdir('workload/host/decide')
subdir('client/handle')
subdir('client/api')
subdir('client/kit')
subdir('workload/define')
subdir('workload/api')
subdir('migration/api')
subdir('vm/api')
# What a member needs in addition. Only its public calls know the layers of client.
subdir('cluster/wal')
subdir('cluster/snapshot')
subdir('cluster/sql')
subdir('cluster/raft')
subdir('cluster/net')
subdir('cluster/group')
subdir('cluster/serve')
subdir('cluster/shard')
subdir('cluster/region')
subdir('cluster/offline')
subdir('cluster/member')
subdir('systemd/api')
subdir('cluster/embed')
# The modules that a member can take. Nothing above names them.
subdir('workload/leader/loop')
subdir('workload/host/check')
subdir('workload/host/run')
subdir('workload/member')
subdir('systemd/agentd')
subdir('vm/host')
subdir('systemd/member')
# What tests need in addition. Only libblixard-sim has it.
subdir('sim/world')
subdir('sim/testing')

lib_deciders = [lib_scheduler, lib_migration_scheduler, lib_host_decide]
lib_workload_calls = [lib_workload_api, lib_migration_api, lib_define, lib_workload_api_service,
  lib_define_service, lib_vm_api]

# The modules, each after those that it needs: its layers, other modules, and other libraries. core
# and os are shared by the others, so that a process has one allocator, one log and one set of hooks.
modules = {
  'core': {'about': 'Errors, the log and records, for all modules of libblixard',
    'layers': [lib_base, lib_store, lib_record], 'modules': [], 'needs': ['jansson']},
  'os': {'about': 'The event loop, files and TLS, for the modules of libblixard',
    'layers': [lib_os], 'modules': ['core'], 'needs': ['libuv', 'openssl']},
  'placement': {'about': 'Placement with explanations, over a model that the program fills',
    'layers': [lib_placement], 'modules': ['core'], 'needs': ['jansson']},
  'systemd': {'about': 'Starts, stops and watches systemd units',
    'layers': [lib_units, lib_units_api], 'modules': ['core', 'os'],
    'needs': ['libsystemd', 'libmnl', 'libuv', 'jansson']},
  'store': {'about': 'A member of a cluster that replicates a store by Raft',
    'layers': [lib_rpc, lib_request, lib_machine, lib_watch, lib_plan, lib_client, lib_api, lib_kit,
      lib_wal, lib_snapshot, lib_sql, lib_raft, lib_net, lib_group, lib_serve, lib_shard,
      lib_region, lib_offline, lib_member, lib_embed],
    'sources': files('cluster/embed/alone.c'), 'modules': ['core', 'os'],
    'needs': ['raft', 'libuv', 'sqlite3', 'jansson', 'openssl']},
  'migration': {'about': 'Placement, migration and failover of any workload in a cluster',
    'layers': lib_deciders + [lib_workload_api, lib_migration_api, lib_define, lib_leader,
      lib_check, lib_host, lib_workload_member],
    'modules': ['core', 'os', 'placement', 'store'], 'needs': ['jansson']},
  'service': {'about': 'systemd services and microVMs as workloads of a cluster',
    'layers': [lib_workload_api_service, lib_define_service, lib_vm_api, lib_agentd, lib_vm_host,
      lib_systemd_member],
    'modules': ['core', 'os', 'placement', 'systemd', 'store', 'migration'], 'needs': ['jansson']}}

blixard_layers = [lib_whole]
foreach name, module : modules
  blixard_layers += module['layers']
endforeach
blixard_deps = [dep_raft, dep_systemd, dep_uv, dep_sqlite, dep_jansson, dep_openssl,
  dep_mnl, dep_threads]
project_numbers = meson.project_version().split('.')
library_version = '.'.join([soversion, project_numbers[1], project_numbers[2]])
pkgconfig = import('pkgconfig')

# Handlers for fork() and exit(), libraft's heap and threads that wait for a resolver point into the
# libraries, so dlclose() must not unmap them.
stay_loaded = ['-Wl,-z,nodelete']

member_library = {
  'link_whole': blixard_layers,
  'dependencies': blixard_deps,
  'link_args': stay_loaded +
    ['-Wl,--version-script=' + meson.current_source_dir() / 'libblixard.sym'],
  'link_depends': files('libblixard.sym'),
  'soversion': soversion,
  'version': library_version}

# For programs without a member of their own. Layers without public functions are linked as
# archives, so that only what the others use is in it. A reference to a member fails to link.
client_library = {
  'link_whole': [lib_placement, lib_api, lib_kit] + lib_workload_calls,
  'objects': lib_units.extract_objects('allow_needs.c', 'allow_rules.c', 'allow_user.c'),
  'link_with': [lib_client] + lib_deciders + [lib_watch, lib_machine, lib_request, lib_rpc, lib_os,
    lib_record, lib_store, lib_base],
  'dependencies': [dep_uv, dep_jansson, dep_openssl, dep_threads],
  'link_args': stay_loaded +
    ['-Wl,--version-script=' + meson.current_source_dir() / 'libblixard-client.sym'] +
    ['-Wl,--undefined=blx_parse_field'], # no other file of the library calls it
  'link_depends': files('libblixard-client.sym'),
  'soversion': soversion,
  'version': library_version}

# Packages have both kinds. A project that builds this one with itself has the kind of its own
# default_library. It builds an archive only if a program links that, and installs none.
if is_alone
  lib_blixard = both_libraries('blixard', kwargs: member_library, install: true)
  lib_blixard_client = both_libraries('blixard-client', kwargs: client_library, install: true)
  link_blixard = lib_blixard.get_shared_lib()
  link_blixard_client = lib_blixard_client.get_shared_lib()
else
  is_shared = get_option('default_library') != 'static'
  nested = {'install': is_shared, 'build_by_default': is_shared}
  link_blixard = 'blixard' not in libraries and 'ops' not in libraries ? [] : library('blixard',
    kwargs: member_library + nested)
  link_blixard_client = 'client' not in libraries ? [] : library('blixard-client',
    kwargs: client_library + nested)
endif
dep_blixard = declare_dependency(link_with: link_blixard, include_directories: inc_public)
dep_blixard_client = declare_dependency(
  link_with: link_blixard_client, include_directories: inc_public)
if 'blixard' in libraries or 'ops' in libraries
  meson.override_dependency('libblixard', dep_blixard)
endif
if 'client' in libraries
  meson.override_dependency('libblixard-client', dep_blixard_client)
endif

# The addon for Node.js, which looks for it beside the library. node has its undefined symbols.
if is_alone
  node_addon_sources = []
  foreach name : ['blocking', 'call', 'end', 'instant', 'js', 'library', 'module', 'owner', 'poller', 'requests']
    node_addon_sources += files('../bindings/node/addon' / name + '.c')
  endforeach
  node_addon = shared_library('blixard-node', node_addon_sources, include_directories: inc_public,
    dependencies: [dep_threads, cc.find_library('dl', required: false)], gnu_symbol_visibility: 'hidden',
    link_args: stay_loaded, override_options: ['b_lundef=false'],
    soversion: soversion, version: library_version, install: true)
endif

if is_alone
  pkgconfig.generate(
    name: 'libblixard',
    filebase: 'libblixard',
    description: 'Embeddable replicated store and service placement for small clusters',
    libraries: ['-L${libdir}', '-lblixard'],
    libraries_private: ['-lpthread'],
    requires_private: (raft_is_bundled ? [] : ['raft']) + ['libuv', 'sqlite3', 'jansson', 'openssl'] +
      (dep_systemd.found() ? ['libsystemd'] : []) + (dep_mnl.found() ? ['libmnl'] : []))
  pkgconfig.generate(
    name: 'libblixard-client',
    filebase: 'libblixard-client',
    description: 'Client of blixard clusters, for programs that are no member of one',
    libraries: ['-L${libdir}', '-lblixard-client'],
    libraries_private: ['-lpthread'],
    requires_private: ['libuv', 'jansson', 'openssl'])
endif

# The modules as libraries. They share internal functions, so only those of one release fit together.
outer = {'jansson': dep_jansson, 'libsystemd': dep_systemd, 'libuv': dep_uv, 'openssl': dep_openssl,
  'libmnl': dep_mnl, 'raft': dep_raft, 'sqlite3': dep_sqlite}
private_symbols = configure_file(input: 'private.sym.in', output: 'private.sym',
  configuration: {'version': meson.project_version()})
module_link_args = member_library['link_args'] + ['-Wl,-Bsymbolic-functions',
  '-Wl,--version-script=' + meson.current_build_dir() / 'private.sym'] + \
  cc.get_supported_link_arguments('-Wl,--undefined-version')
link_module = {}
dep_module = {}
wanted_modules = []
foreach name, module : modules
  wanted_modules += name in libraries ? module['modules'] + name : []
endforeach
foreach name, module : modules
  if name not in wanted_modules
    continue
  endif
  lower = []
  lower_names = []
  foreach other : module['modules']
    lower = [link_module[other]] + lower
    lower_names = ['libblixard-' + other] + lower_names
  endforeach
  needs = [dep_threads]
  needs_names = []
  foreach other : module['needs']
    needs += outer[other]
    needs_names += outer[other].found() and outer[other].type_name() == 'pkgconfig' ? [other] : []
  endforeach
  common = {'sources': module.get('sources', []), 'link_whole': module['layers'],
    'include_directories': inc_public, 'dependencies': needs}
  if is_alone or not is_shared
    built = static_library('blixard-' + name, kwargs: common, link_with: is_alone ? [] : lower,
      install: is_alone, build_by_default: is_alone)
  endif
  if is_alone or is_shared
    built = shared_library('blixard-' + name, kwargs: common, link_with: lower,
      link_args: module_link_args, link_depends: [files('libblixard.sym'), private_symbols],
      soversion: soversion, version: library_version, install: true, install_rpath: library_rpath)
  endif
  link_module += {name: built}
  dep_module += {name: declare_dependency(link_with: [built] + lower, include_directories: inc_public)}
  meson.override_dependency('libblixard-' + name, dep_module[name])
  if is_alone
    pkgconfig.generate(name: 'libblixard-' + name, filebase: 'libblixard-' + name,
      description: module['about'], libraries: ['-L${libdir}', '-lblixard-' + name],
      libraries_private: ['-lpthread'], requires: lower_names, requires_private: needs_names)
  endif
endforeach

# For tests, which link it instead of libblixard. Its functions have the same symbol versions, so it
# also serves a shared library that was linked with libblixard. It has no static form, because
# virtual time rests on how it is linked.
if with_sim
  lib_blixard_sim = shared_library('blixard-sim',
    link_whole: blixard_layers + [lib_sim, lib_testing],
    dependencies: blixard_deps,
    link_args: testing_link_args + member_library['link_args'] +
      ['-Wl,--version-script=' + meson.current_source_dir() / 'libblixard-sim.sym'],
    link_depends: files('libblixard.sym', 'libblixard-sim.sym'),
    soversion: soversion, version: library_version, install: is_alone)
  dep_blixard_sim = declare_dependency(link_with: lib_blixard_sim, include_directories: inc_public)
  meson.override_dependency('libblixard-sim', dep_blixard_sim)
endif
if with_sim and is_alone
  pkgconfig.generate(
    name: 'libblixard-sim',
    filebase: 'libblixard-sim',
    description: 'libblixard with simulated clusters, for the tests of programs',
    libraries: ['-L${libdir}', '-lblixard-sim'])
endif

# The tools of an operator, on the public calls alone. The static form names no library, so that it
# also serves a program that links libblixard-client.
if 'ops' not in libraries
  subdir_done()
endif
subdir('ops')
if is_alone or not is_shared
  link_blixard_ops = static_library('blixard-ops', link_with: lib_base, link_whole: lib_ops,
    dependencies: ops_deps, install: is_alone, build_by_default: is_alone)
endif
if is_alone or is_shared
  lazy_sources = []
  lazy_args = []
  if dep_http.found()
    lazy_sources = files('ops/http/microhttpd_lazy.c')
    lazy_args = '-DBLX__MICROHTTPD_DIR="@0@"'.format(
      dep_http.get_variable(pkgconfig: 'libdir', default_value: '/usr/lib'))
  endif
  # The linker drops libmicrohttpd, because that file defines all that is used of it.
  link_blixard_ops = shared_library('blixard-ops', lazy_sources, c_args: lazy_args,
    include_directories: [inc_public, inc_lib], link_whole: lib_ops,
    dependencies: ops_deps + cc.find_library('dl', required: false),
    link_with: [link_blixard, lib_base],
    link_args: '-Wl,--version-script=' + meson.current_source_dir() / 'libblixard-ops.sym',
    link_depends: files('libblixard-ops.sym'),
    soversion: soversion, version: library_version, install: true, install_rpath: library_rpath)
endif
dep_blixard_ops = declare_dependency(link_with: link_blixard_ops, dependencies: dep_blixard)
meson.override_dependency('libblixard-ops', dep_blixard_ops)
if is_alone
  pkgconfig.generate(
    name: 'libblixard-ops',
    filebase: 'libblixard-ops',
    description: 'The tools of an operator of blixard clusters, as calls for daemons',
    libraries: ['-L${libdir}', '-lblixard-ops'],
    requires: ['libblixard'],
    # ldns.pc does not name OpenSSL, which its archive needs after it.
    requires_private: (dep_dns.found() ? ['ldns'] : []) + ['jansson', 'openssl', 'sqlite3'] +
      (dep_http.found() ? ['libmicrohttpd'] : []) + (dep_yaml.found() ? ['yaml-0.1'] : []))
endif
