# SPDX-License-Identifier: Apache-2.0
lib_testing = static_library('blx-testing',
  files('cluster.c', 'faults.c', 'lab.c', 'libc.c', 'pacer.c', 'scheduler.c', 'sim.c', 'testcluster.c',
    'trial.c'),
  include_directories: [inc_public, inc_lib], dependencies: [dep_threads, dep_jansson], pic: true,
  build_by_default: false, install: false)

# libc.c has these functions for threads in virtual time.
testing_link_args = []
foreach name : ['clock_gettime', 'clock_nanosleep', 'getentropy', 'getrandom', 'nanosleep', 'poll',
    'pthread_cond_broadcast', 'pthread_cond_signal', 'pthread_cond_timedwait', 'pthread_cond_wait',
    'pthread_create', 'pthread_join', 'pthread_mutex_lock', 'uv_loop_init']
  testing_link_args += '-Wl,--wrap=' + name
endforeach
