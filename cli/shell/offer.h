/* SPDX-License-Identifier: Apache-2.0 */
/* Collects the words that begin with what was typed. The cluster's words come from local reads, so
 * they need no quorum. If the member does not answer in time, they are missing. */
#ifndef BLX_OFFER_H
#define BLX_OFFER_H

#include "ctx.h"

#include <jansson.h>

/* The time that the member has for all its answers. */
#define OFFER_ASK_MS 120

struct offer {
	struct ctx *ctx;   /* borrowed; of the line that is completed */
	const char *typed; /* borrowed */
	json_t *found;     /* owned: each word with its summary */
	bool files;        /* the name of a file fits, too */
	bool has_asked;    /* a connection was tried */
};

void offer_word(struct offer *offer, const char *word, const char *summary);
void offer_paths(struct offer *offer);
/* Offers the names of the children of a directory. */
void offer_names(struct offer *offer, const char *directory);
void offer_members(struct offer *offer);
void offer_settings(struct offer *offer);

#endif
