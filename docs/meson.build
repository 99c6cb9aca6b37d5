# SPDX-License-Identifier: Apache-2.0
if get_option('man') and with_cli
  install_man('blixard.1')
  install_subdir('man/man1', install_dir: get_option('mandir'))
  install_subdir('man/man8', install_dir: get_option('mandir'),
    exclude_files: dep_systemd.found() ? [] : ['blixard-agentd.8', 'blixard-helper.8'])
endif
