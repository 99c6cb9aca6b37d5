# SPDX-License-Identifier: Apache-2.0
# The command links this, because unit files and the configuration of DRBD run "blixard drbd".
lib_drbd = static_library('blx-drbd', files('config.c', 'copies.c', 'host.c', 'monitor.c', 'role.c'),
  include_directories: [inc_public, inc_lib], dependencies: dep_jansson)
