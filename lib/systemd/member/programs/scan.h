/* SPDX-License-Identifier: Apache-2.0 */
/* Reads which programs the disk has, and removes those that are not wanted. */
#ifndef BLX_PROGRAMS_SCAN_H
#define BLX_PROGRAMS_SCAN_H

#include "systemd/member/programs/store.h"

/* Begins a scan or a removal, if one is due and none is in flight. */
void blx__program_scan_step(struct blx__host_programs *programs);

#endif
