# SPDX-License-Identifier: Apache-2.0
ops_sources = files('base/json.c')

ops_deps = [dep_jansson, dep_threads]
lib_ops = static_library('blx-ops', ops_sources, dependencies: ops_deps,
  include_directories: [inc_public, inc_lib], pic: true, install: false)
