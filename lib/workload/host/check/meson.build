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
lib_check = static_library('blx-check',
  files(
    'bound.c',
    'dead_links.c', 'endpoint.c', 'listeners.c', 'owner.c', 'probe.c', 'probe_ports.c', 'prober.c',
    'published.c', 'redirect.c', 'servers.c', dep_curl.found() ? 'http_curl.c' : 'http_none.c'),
  dependencies: [dep_jansson, dep_threads] + curl_loader,
  include_directories: [inc_public, inc_lib], pic: true, build_by_default: false)
