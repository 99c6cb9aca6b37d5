/* SPDX-License-Identifier: Apache-2.0 */
/* Why a handle has no connection, if it has tried several addresses: all reasons in one error.
 * Pure. */
#ifndef BLX_CLIENT_REASONS_H
#define BLX_CLIENT_REASONS_H

#include "core/base/error.h"

/* A message has the reasons of the first ones, in equal parts. */
#define BLX__REASONS_MAX 4

/* Adds the reason for one of count addresses. before: number of those that failed before it; 0
 * replaces all reasons. */
void blx__reasons_add(blx_error *why, const blx_error *reason, unsigned before, unsigned count);

#endif
