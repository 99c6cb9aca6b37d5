/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A retry is the start of a service that is wanted already, and has failed. It is stored as a
 * restart, which ends the host's back-off and gets an answer of its own. Unlike a restart, it
 * replaces no process: the record still says Failed while the host's own next try runs. Pure.
 *
 * From BLX__FORMAT_OUTCOMES on, restart_digest tells the two apart. The value of a retry is above
 * all digests of a host, and holds for one value of restart, so a later restart is a real one.
 */
#ifndef BLX_RECORD_RETRY_H
#define BLX_RECORD_RETRY_H

#include <stdint.h>

static inline int64_t blx__retry_digest(int64_t restart)
{
	return (INT64_C(1) << 33) + (uint32_t)restart;
}

#endif
