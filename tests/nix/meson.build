# SPDX-License-Identifier: Apache-2.0
test('nix-modules', find_program('python3'), args: ['-B', files('modules.py')], suite: ['cli', 'all'],
  timeout: 120)
