# SPDX-License-Identifier: Apache-2.0
# One demo in the loops of several libraries. A loop whose library is missing is left out.
example_loops = {}
foreach name, deps : {'poll': [], 'epoll': [], 'libuv': [dep_uv], 'sd_event': [dep_systemd],
  'glib': [dependency('glib-2.0', required: false, include_type: 'system')]}
  if deps.length() == 0 or deps[0].found()
    example_loops += { name: executable('example-loop-' + name, files(name + '.c', 'demo.c'),
      dependencies: [dep_blixard] + deps, install: false) }
  endif
endforeach
