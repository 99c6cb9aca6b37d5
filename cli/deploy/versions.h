/* SPDX-License-Identifier: Apache-2.0 */
/* Describes the versions in the status of a deployment. */
#ifndef BLX_CLI_DEPLOY_VERSIONS_H
#define BLX_CLI_DEPLOY_VERSIONS_H

#include "cli.h"

/* Returns the names of the fields and inputs in which a version differs from the one before it. */
const char *version_changes(const struct ctx *ctx, const json_t *version, const json_t *before);

#endif
