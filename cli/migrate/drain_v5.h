/* SPDX-License-Identifier: Apache-2.0 */
#ifndef BLX_CLI_DRAIN_V5_H
#define BLX_CLI_DRAIN_V5_H

#include "cli.h"

/* Returns how long the state of a drain may last that has no stored outcome. */
enum patience drain_v5_patience(const struct ctx *ctx, const char *node);

#endif
