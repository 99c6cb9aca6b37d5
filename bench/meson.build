# SPDX-License-Identifier: Apache-2.0
# bench/run starts these and compares; nothing here is a timed test.
inc_bench = include_directories('../tests')
port_file = files('../tests/support/port.c')
loop_files = files('loop.c', 'own.c')
if not raft_is_bundled # the fallback has no raft_uv
  bench_baseline = executable('bench-baseline', files('baseline.c'), port_file,
    include_directories: inc_bench, dependencies: [dep_raft, dep_uv])
endif
bench_members = executable('bench-members', files('members.c'), loop_files, port_file,
  include_directories: inc_bench, dependencies: [dep_blixard, dep_jansson, dep_threads])
bench_store = executable('bench-store', files('store.c'), port_file,
  include_directories: inc_bench, dependencies: [dep_blixard, dep_sqlite, dep_threads])
bench_place = executable('bench-place', files('place.c'), port_file,
  include_directories: inc_bench, dependencies: [dep_blixard])
bench_size = executable('bench-size', files('size.c', 'reads.c'), port_file,
  include_directories: inc_bench, dependencies: [dep_blixard, dep_threads])
bench_web = executable('bench-web', files('web.c'))
bench_link = executable('bench-link', files('../tests/live/rig/link.c'))
# A history of what members answered, for a checker; tests/live/record.sh runs it.
blixard_bench = executable('blixard-bench', files('record.c'),
  dependencies: [dep_blixard, dep_jansson, dep_threads])

bench_host = executable('bench-host', files('host.c', 'fake_units.c'),
  include_directories: [inc_public, inc_lib], link_with: blixard_layers, dependencies: blixard_deps)

dep_dqlite = dependency('dqlite', required: false)
if dep_dqlite.found()
  executable('bench-dqlite', files('dqlite_node.c'), dependencies: dep_dqlite)
endif

# The same load for this store, for dqlite and, if libnghttp2 is there, for etcd.
dep_nghttp2 = dependency('libnghttp2', required: false)
etcd_files = []
etcd_args = []
if dep_nghttp2.found()
  etcd_files += files('etcd.c', 'etcd_events.c', 'grpc.c')
  etcd_args += '-DBENCH_ETCD'
endif
bench_load = executable('bench-load', files('load.c', 'watchers.c', 'dqlite.c', 'dqlite_wire.c'),
  loop_files, etcd_files, c_args: etcd_args,
  dependencies: [dep_blixard_client, dep_nghttp2, dep_threads])
bench_bulk = executable('bench-bulk', files('bulk.c'), loop_files,
  dependencies: [dep_blixard_client, dep_threads])
