# SPDX-License-Identifier: Apache-2.0
# The command prints the script itself, which takes a machine that can run it.
if get_option('completions') and meson.can_run_host_binaries()
  custom_target('completions', command: [blixard_exe, 'completion', 'bash'], capture: true,
    output: 'blixard', install: true,
    install_dir: get_option('datadir') / 'bash-completion' / 'completions')
endif

if dep_systemd.found()
  # Units for systemd, with the paths of this installation.
  sed = find_program('sed')
  prefix = get_option('prefix')
  unit_paths = ['-e', 's|/usr/bin/|@0@/|'.format(prefix / get_option('bindir')),
    '-e', 's|/usr/sbin/|@0@/|'.format(prefix / get_option('sbindir'))]
  foreach unit : ['blixard.service', 'blixard-agentd.service', 'blixard-agentd.socket',
    'blixard-logs.socket', 'blixard-logs@.service',
    'blixard-vm.socket', 'blixard-vm@.service', 'microvm@.service']
    configure_file(input: unit, output: unit, command: [sed, unit_paths, '@INPUT@'], capture: true,
      install_dir: prefix / get_option('systemdsystemunitdir'))
  endforeach
  install_data('blixard.sysusers', rename: 'blixard.conf',
    install_dir: prefix / get_option('sysusersdir'))
  install_data('blixard.tmpfiles', rename: 'blixard.conf',
    install_dir: prefix / get_option('tmpfilesdir'))
  install_data('blixard.conf', 'blixard.units', 'blixard.rules',
    install_dir: get_option('datadir') / 'doc' / 'blixard' / 'examples')
endif

if get_option('docs')
  install_subdir('prometheus', install_dir: get_option('datadir') / 'doc' / 'blixard' / 'examples')
endif
