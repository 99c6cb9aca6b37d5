# SPDX-License-Identifier: Apache-2.0
lib_base = static_library('blx-base',
  files(
    'abort.c', 'array.c', 'assert.c', 'base64.c', 'buf.c', 'c_locale.c', 'cluster_id.c', 'codec.c', 'crc32c.c',
    'error.c', 'ext.c', 'format.c', 'fresh.c', 'hash.c', 'heap.c', 'library.c', 'log.c',
    'log_event.c', 'margin.c', 'mem.c', 'metric.c', 'mutex.c', 'opts.c', 'package.c', 'pin.c', 'pool.c', 'rng.c',
    'rwlock.c', 'shorten.c', 'subject.c', 'table.c',
    'deque.c', 'file_form.c', 'freelist.c', 'notify.c', 'quantity.c', 'typed.c', 'unshared_fd.c',
    'template.c', 'template_slips.c', 'text.c', 'text_decode.c', 'text_escape.c', 'text_word.c',
    'thread_create.c'),
  # Or <time.h> is the one here.
  implicit_include_directories: false,
  include_directories: [inc_public, inc_lib], pic: true, build_by_default: false)
