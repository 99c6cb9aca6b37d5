# SPDX-License-Identifier: Apache-2.0
if get_option('completions')
  install_data(completion_scripts, install_dir: get_option('datadir'),
    rename: ['bash-completion/completions/blixard', 'zsh/site-functions/_blixard',
      'fish/vendor_completions.d/blixard.fish'])
endif

if dep_systemd.found()
  # Units for systemd, with the paths of this installation.
  sed = find_program('sed')
  prefix = get_option('prefix')
  unit_paths = ['-e', 's|/usr/bin/|@0@/|'.format(prefix / get_option('bindir')),
    '-e', 's|/usr/sbin/|@0@/|'.format(prefix / get_option('sbindir'))]
  foreach unit : ['blixard.service', 'blixard-agentd.service', 'blixard-agentd.socket',
    'blixard-drbd@.service', 'blixard-drbd-monitor@.service',
    'blixard-exec.socket', 'blixard-exec@.service',
    'blixard-data.socket', 'blixard-data@.service', 'blixard-logs.socket', 'blixard-logs@.service',
    'blixard-programs.socket', 'blixard-programs@.service',
    'blixard-vm.socket', 'blixard-vm@.service', 'blixard-gates.service',
    'microvm@.service', 'microvm-virtiofsd@.service']
    configure_file(input: unit, output: unit, command: [sed, unit_paths, '@INPUT@'], capture: true,
      install_dir: prefix / get_option('systemdsystemunitdir'))
  endforeach
  # Also a member that blixard.service does not start needs it.
  install_symlink('blixard-data.socket', pointing_to: '../blixard-data.socket',
    install_dir: prefix / get_option('systemdsystemunitdir') / 'sockets.target.wants')
  foreach scope : ['system', 'user']
    install_data('blixard-generator', install_mode: 'rwxr-xr-x',
      install_dir: prefix / (scope == 'system' ? import('fs').parent(get_option('systemdsystemunitdir'))
        : 'lib/systemd') / scope + '-generators')
  endforeach
  install_data('blixard.needrestart', rename: 'blixard.conf',
    install_dir: get_option('sysconfdir') / 'needrestart' / 'conf.d')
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
