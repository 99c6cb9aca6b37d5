/* SPDX-License-Identifier: Apache-2.0 */
/* The ids of the users that hosts make for definitions. Pure. */
#ifndef BLX_BASE_USER_ID_H
#define BLX_BASE_USER_ID_H

#include <stdint.h>

/* The range lies above those of useradd, systemd's containers, SSSD and FreeIPA, and below 2^31 and
 * systemd's range of foreign ids. */
#define BLX__USER_ID_FIRST UINT32_C(2001000000)
#define BLX__USER_ID_COUNT UINT32_C(146000000)

#endif
