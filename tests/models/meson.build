# SPDX-License-Identifier: Apache-2.0
# The protocols, apart from the code.
test('model-services', find_program('check.sh'), suite: 'model', timeout: 300)
test('model-commit', find_program('commit.sh'), suite: 'model', timeout: 120)
