/* SPDX-License-Identifier: Apache-2.0 */
/* What the verbs of "kv" share with other verbs. */
#ifndef BLX_CLI_KV_READ_H
#define BLX_CLI_KV_READ_H

#include "ctx.h"

int kv_get(struct ctx *ctx);
int kv_ls(struct ctx *ctx);
int kv_rm(struct ctx *ctx);

/* Reads the options of "kv get" and connects. */
blx_read_opts kv_get_begin(struct ctx *ctx);
/* Returns the value with its path and revisions. NULL: out of memory. */
json_t *kv_value_json(const char *path, const blx_value *value, const blx_read_info *info);
/* Prints the line of --rev-info. */
void kv_print_rev_info(const blx_value *value, const blx_read_info *info);

/* Connects, and returns the options of --limit, --after and --consistent. */
blx_list_opts kv_list_begin(struct ctx *ctx);

#endif
