/* SPDX-License-Identifier: Apache-2.0 */
/* The kinds of things that the page lists and shows. */
#ifndef BLX_OPS_DASHBOARD_PAGE_KIND_H
#define BLX_OPS_DASHBOARD_PAGE_KIND_H

#include "ops/dashboard/page.h"

struct page_kind {
	const char *name;
	const char *dir;
	/* A kind is either records, or what a call says about each value of the directory. */
	int record; /* enum blx_record_kind */
	int (*status)(blx_client *client, const char *name, const blx_read_opts *opts,
		char **ret_json, blx_error *error);
	/* Reduces such a description to a row. */
	void (*flatten)(json_t *item);
	/* The fields of a row, which are also those that a search reads. NULL ends them. */
	const char *const *fields;
	bool (*needs_attention)(const json_t *item);
};

static inline bool blx__page_kind_has_verdict(const struct page_kind *kind)
{
	return kind->status == NULL &&
	       (kind->record == BLX_RECORD_SERVICE || kind->record == BLX_RECORD_VM);
}

/* Finds the parameter "kind" of the query. NULL: BLX_EINVAL. */
const struct page_kind *blx__page_kind_of(const json_t *query, blx_error *error);

#endif
