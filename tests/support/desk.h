/* SPDX-License-Identifier: Apache-2.0 */
/* A desk that does nothing with its requests, for tests that hand them to one part of a member. */
#ifndef BLX_TESTS_DESK_H
#define BLX_TESTS_DESK_H

#include "store/request/request.h"

extern const struct blx__desk_ops idle_desk_ops;

#endif
