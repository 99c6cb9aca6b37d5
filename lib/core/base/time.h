/* SPDX-License-Identifier: Apache-2.0 */
/* Units of time, and limits for times from outside. */
#ifndef BLX_BASE_TIME_H
#define BLX_BASE_TIME_H

#include <stdint.h>

/* Signed, so that differences of times stay signed; a product with an unsigned 64-bit value is
 * unsigned. */
#define BLX__NS_PER_MS INT64_C(1000000)
#define BLX__NS_PER_S  INT64_C(1000000000)

/* The year 2100, in milliseconds since 1970. Later clock times are not accepted, so that
 * values computed from a time (nanoseconds, sums with intervals) fit into 64 bits. */
#define BLX__TIME_MAX_MS INT64_C(4102444800000)

#endif
