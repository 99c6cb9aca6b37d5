/* SPDX-License-Identifier: Apache-2.0 */
/* The parts of "kv get" that "config get" shares. */
#ifndef BLX_CLI_KV_READ_H
#define BLX_CLI_KV_READ_H

#include "ctx.h"

/* Reads the options of "kv get" and connects. Returns 0, or the exit code after printing the
 * error. */
int kv_get_begin(struct ctx *ctx, blx_read_opts *ret_opts);
/* Returns the value with its path and revisions. NULL: out of memory. */
json_t *kv_value_json(const char *path, const blx_value *value, const blx_read_info *info);
/* Prints the line of --rev-info. */
void kv_print_rev_info(const blx_value *value, const blx_read_info *info);

#endif
