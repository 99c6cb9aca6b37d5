/* SPDX-License-Identifier: Apache-2.0 */
/* Checks a list of allowed units before it is installed: blx_allow_list_check(). */
#ifndef BLX_SYS_ALLOW_CHECK_H
#define BLX_SYS_ALLOW_CHECK_H

#include "core/base/error.h"

int blx__allow_check(const char *path, const char *services, char **ret_json, blx_error *error);

#endif
