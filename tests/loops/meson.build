# SPDX-License-Identifier: Apache-2.0
# Members and clients in the loop of their host, without threads. run.py traces the system calls.
loops_run = find_program('run.py')
loops_exe = executable('test-loops',
  files('client.c', 'cycles.c', 'flight.c', 'host.c', 'leases.c', 'main.c', 'opening.c', 'threadless.c',
    '../support/port.c'),
  include_directories: inc_tests, dependencies: dep_blixard)
foreach name : ['five', 'refusals', 'cycles', 'flight', 'leases', 'client', 'opening']
  test('loops-' + name, loops_run, args: ['case', loops_exe, name], suite: 'loops', timeout: 120)
endforeach
foreach name, example : with_examples ? example_loops : {}
  test('loops-example-' + name, loops_run, args: ['example', example], suite: 'loops', timeout: 60)
endforeach
if with_examples
  test('loops-prefork', find_program('prefork.py'), args: examples['prefork'], suite: 'loops', timeout: 120)
  test('loops-seatd', find_program('seatd.py'), args: examples['seatd'], suite: 'loops', timeout: 180)
endif
