/* SPDX-License-Identifier: Apache-2.0 */
/* Warnings for words that release 3565d22b accepted with another meaning. Each names a spelling for
 * either meaning. docs/upgrading.md lists them. parsed is today's reading of text. */
#ifndef BLX_CLI_FORMER_H
#define BLX_CLI_FORMER_H

#include "ctx.h"

void former_warn_list(
	const struct ctx *ctx, const char *label, const char *text, const json_t *parsed);
void former_warn_labels(const struct ctx *ctx, const char *text, const json_t *parsed);
void former_warn_selector(
	const struct ctx *ctx, const char *label, const char *text, const json_t *parsed);
/* input is a valid transaction, from the file of that name. Warns of the first such line. */
void former_warn_txn(const struct ctx *ctx, const char *name, struct input input);

#endif
