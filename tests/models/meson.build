# SPDX-License-Identifier: Apache-2.0
# The protocols, apart from the code.
test('model-services', find_program('check.sh'), suite: ['model', 'all'], timeout: 900)
# Its mutants take a minute: see CONTRIBUTING.md.
test('model-fence', find_program('check.sh'), args: ['fence', '0', '0'], suite: ['model', 'all'], timeout: 120)
test('model-stay', find_program('check.sh'), args: ['stay', '10', '6'], suite: ['model', 'all'], timeout: 300)
test('model-fence-time', find_program('check.sh'), args: ['fence_time', '10', '4'], suite: ['model', 'all'], timeout: 300)
test('model-drbd', find_program('check.sh'), args: ['drbd', '6', '1'], suite: ['model', 'all'], timeout: 120)
test('model-late', find_program('check.sh'), args: ['late', '10', '4'], suite: ['model', 'all'], timeout: 120)
test('model-checkpoints', find_program('check.sh'), args: ['checkpoints', '11', '5'], suite: ['model', 'all'], timeout: 120)
test('model-boot', find_program('check.sh'), args: ['boot', '8', '3'], suite: ['model', 'all'], timeout: 300)
test('model-power', find_program('check.sh'), args: ['power', '8', '4'], suite: ['model', 'all'], timeout: 120)
test('model-leave', find_program('check.sh'), args: ['leave', '9', '3'], suite: ['model', 'all'], timeout: 300)
test('model-commit', find_program('commit.sh'), suite: ['model', 'all'], timeout: 120)
test('model-lock-order', find_program('lock_order.sh'), suite: ['model', 'all'], timeout: 300)
