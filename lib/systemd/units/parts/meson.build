# SPDX-License-Identifier: Apache-2.0
units_files += files('gate.c', 'list.c', 'scan.c', 'steps.c', 'volume.c', 'watch.c')
