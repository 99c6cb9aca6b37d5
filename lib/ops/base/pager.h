/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the children of a directory page by page, so that a large one takes little memory. */
#ifndef BLX_OPS_PAGER_H
#define BLX_OPS_PAGER_H

#include <blixard/store.h>
#include <stdbool.h>

/* Set the first four fields, and leave the others zero. */
struct pager {
	blx_client *client;   /* borrowed */
	const char *dir;      /* borrowed */
	blx_list_opts opts;   /* for the next page */
	int64_t deadline_ms;  /* of base/timeout.h, for all pages; 0: each has opts.timeout_ms */
	blx_list_entry entry; /* valid until the next call */
	blx_list *page;       /* owned */
	size_t next;
	int code;
};

/* Moves to the next child that has a value. False: there is none, or a read has failed. */
bool blx__pager_next(struct pager *pager, blx_error *error);

/* Returns whether the entry's JSON may have this word, without parsing it. */
bool blx__entry_may_have(const blx_list_entry *entry, const char *word);

/* Returns whether these bytes, such as "a":[ first occur as a field of the entry's object itself,
 * and not within a value. */
bool blx__entry_has_field(const blx_list_entry *entry, const char *start);

/* Returns the code of the read that has failed, or else code. */
int blx__pager_finish(struct pager *pager, int code);

#endif
