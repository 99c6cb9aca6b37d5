/* SPDX-License-Identifier: Apache-2.0 */
/* The time that a shutdown gives a unit's storage. */
#ifndef BLX_SYS_RELEASE_TIME_H
#define BLX_SYS_RELEASE_TIME_H

#include <stdint.h>

/* From the end of the unit, for its parts and the proof. The member keeps its lease and the guard
 * keeps running for that long, so only storage that hangs resets the host. */
#define BLX__RELEASE_NS UINT64_C(300000000000)

#endif
