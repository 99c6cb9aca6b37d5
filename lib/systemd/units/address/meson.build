# SPDX-License-Identifier: Apache-2.0
units_files += files('keeper.c', 'process.c', 'state.c', dep_mnl.found() ? 'kernel.c' : 'kernel_none.c')
