# SPDX-License-Identifier: Apache-2.0
project('libblixard', 'c',
  version: '0.5.0',
  license: 'Apache-2.0',
  meson_version: '>= 1.0.0',
  default_options: ['c_std=gnu2x', 'warning_level=2', 'buildtype=debugoptimized', 'b_ndebug=false'])

# Always increase soversion on an ABI break while the version is 0.x.
soversion = '0'

cc = meson.get_compiler('c')
add_project_arguments(cc.get_supported_arguments([
  '-D_GNU_SOURCE',
  # The modules call each other's functions, so the version scripts of lib/ decide what is exported.
  '-fno-semantic-interposition',
  '-fno-strict-aliasing',
  '-Wmissing-prototypes',
  '-Wstrict-prototypes',
  '-Wundef',
  '-Wshadow',
  '-Wpointer-arith',
  '-Wwrite-strings',
  '-Wvla',
  '-Wno-unused-parameter',
  '-Wno-missing-field-initializers',
  '-Wno-format-truncation', # buffers are sized for what is meant to fit
  '-Wno-format-zero-length', # the stand-in for Criterion formats nothing where nothing is said
]), language: 'c')
add_project_link_arguments(cc.get_supported_link_arguments([
  '-Wl,-z,relro,-z,now',
]), language: 'c')

if get_option('fuzz')
  add_project_arguments('-fsanitize=fuzzer-no-link', language: 'c')
endif

# Another project that builds this one with itself gets the library only.
is_alone = not meson.is_subproject()
with_cli = get_option('cli') and is_alone
with_examples = get_option('examples') and is_alone
with_bench = get_option('bench') and is_alone
# Another project gets it only if it asks. With 32 bits, the functions of time that it replaces have
# other names.
with_sim = get_option('sim').disable_auto_if(not is_alone).require(cc.sizeof('void *') == 8,
  error_message: 'libblixard-sim needs a 64-bit host').allowed()
with_tests = get_option('tests') and is_alone

# It may also name the libraries that it uses, and then needs only their dependencies.
libraries = get_option('libraries')
assert(libraries == ['all'] or not is_alone, 'the option "libraries" is for a subproject')
if 'all' in libraries
  libraries = ['blixard', 'client', 'ops', 'placement', 'systemd', 'store', 'migration', 'service']
endif
needs_member = with_sim
needs_os = with_sim
foreach name : libraries
  needs_member = needs_member or name not in ['placement', 'systemd', 'client']
  needs_os = needs_os or name != 'placement'
endforeach

dep_none = dependency('', required: false)
dep_raft = needs_member ? dependency('raft', version: '>= 0.15') : dep_none
raft_is_bundled = dep_raft.type_name() == 'internal' # from subprojects/raft.wrap, linked statically
dep_uv = needs_os ? dependency('libuv', version: '>= 1.44') : dep_none
dep_sqlite = needs_member ? dependency('sqlite3', version: '>= 3.34') : dep_none
dep_jansson = dependency('jansson', version: '>= 2.13')
dep_openssl = needs_os ? dependency('openssl', version: '>= 3.0') : dep_none
dep_systemd = dependency('libsystemd', version: '>= 246', required: get_option('sdbus'))
dep_mnl = dependency('libmnl', version: '>= 1.0.4',
  required: get_option('netlink').disable_auto_if(not dep_systemd.found()))
dep_http = dependency('libmicrohttpd', version: '>= 0.9.71', required: get_option('http'))
dep_dns = dependency('ldns', version: '>= 1.7.1', required: get_option('dns'))
dep_yaml = dependency('yaml-0.1', version: '>= 0.2.2', required: get_option('yaml'))
dep_curl = dependency('libcurl', version: '>= 7.61', required: get_option('curl'))
dep_zlib = dependency('zlib', version: '>= 1.2.11',
  required: get_option('archive').disable_auto_if(not dep_systemd.found()))
dep_archive = dependency('libarchive', version: '>= 3.3.3',
  required: get_option('archive').disable_auto_if(not dep_zlib.found()))
dep_threads = dependency('threads')

inc_public = include_directories('include')
inc_lib = include_directories('lib')

# The loader does not apply a program's RUNPATH to what its libraries load, so each file has its own.
# They are relative, so that an installation can be moved. Distributions want none below /usr.
library_rpath = get_option('prefix') == '/usr' ? '' : '$ORIGIN'
command_rpath = library_rpath
if library_rpath != '' and get_option('bindir').startswith('/')
  command_rpath = get_option('prefix') / get_option('libdir')
elif library_rpath != ''
  foreach part : get_option('bindir').split('/')
    command_rpath = command_rpath / '..'
  endforeach
  command_rpath = command_rpath / get_option('libdir')
endif

subdir('include')
subdir('lib')
if is_alone
  subdir('bindings')
  subdir('docs/commands')
  subdir('compat')
  subdir('data/cmake')
endif
if with_cli
  dep_curses = dependency('ncursesw', version: '>= 6.0', required: get_option('curses'))
  dep_edit = dependency('libedit', version: '>= 3.1', required: get_option('editline'))
  if dep_systemd.found()
    subdir('daemons/agentd')
    subdir('daemons/gate')
    subdir('daemons/guard')
    subdir('daemons/helper')
  endif
  subdir('daemons/drbd')
  subdir('cli')
  subdir('data')
endif
if is_alone
  subdir('docs')
endif
if with_examples
  subdir('examples')
endif
if with_bench
  subdir('bench')
endif
if with_tests
  subdir('tests')
endif

summary({'systemd units': dep_systemd.found(), 'command': with_cli, 'libblixard-sim': with_sim,
  'tests': with_tests},
  section: 'Features', bool_yn: true)
