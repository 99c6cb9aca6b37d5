# SPDX-License-Identifier: Apache-2.0
lib_net = static_library('blx-net',
  files(
    'addresses.c', 'calls.c', 'clients.c', 'echoes.c', 'identity.c', 'keyring.c', 'keyring_file.c', 'known.c',
    'loss.c', 'meet.c', 'mtu_probe.c', 'on_behalf.c', 'peer.c', 'peers.c', 'peers_admit.c', 'peers_keys.c',
    'peers_known.c', 'quality.c', 'refusals.c',
    'server.c', 'server_admit.c', 'server_calls.c', 'server_input.c', 'server_places.c', 'trips.c'),
  dependencies: [dep_threads],
  include_directories: [inc_public, inc_lib], pic: true, build_by_default: false)
