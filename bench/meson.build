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

bench_disk = executable('bench-disk', files('disk.c'))

# The same load for this store, for dqlite and, if their libraries are there, for etcd and ZooKeeper.
dep_nghttp2 = dependency('libnghttp2', required: false)
peer_files = []
peer_args = []
if dep_nghttp2.found()
  peer_files += files('etcd.c', 'etcd_events.c', 'grpc.c')
  peer_args += '-DBENCH_ETCD'
endif
dep_zookeeper = meson.get_compiler('c').find_library('zookeeper_mt', required: false)
if dep_zookeeper.found()
  peer_files += files('zookeeper.c')
  peer_args += '-DBENCH_ZOOKEEPER'
  executable('bench-zookeeper-lock', files('zookeeper_lock.c'), dependencies: dep_zookeeper)
endif
bench_load = executable('bench-load', files('load.c', 'watchers.c', 'dqlite.c', 'dqlite_wire.c'),
  loop_files, peer_files, c_args: peer_args,
  dependencies: [dep_blixard_client, dep_nghttp2, dep_zookeeper, dep_threads])
bench_bulk = executable('bench-bulk', files('bulk.c'), loop_files,
  dependencies: [dep_blixard_client, dep_threads])
