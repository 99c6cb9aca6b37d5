# SPDX-License-Identifier: Apache-2.0
# The sources are in daemons/helper. Scripts find the program at this path of a build folder, too.
custom_target('helper-link', output: 'blixard-helper', input: helper_exe, build_by_default: true,
  command: ['ln', '-sfr', '@INPUT@', '@OUTPUT@'])
