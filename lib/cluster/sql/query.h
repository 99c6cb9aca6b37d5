/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Runs SQL on a pinned image. Each query has its own connection with no database behind it, one
 * virtual table, and one statement that only reads. What SQLite stores temporarily for sorting
 * goes to memory with a limit, because a statement must not take the memory that the host
 * needs. Blocks as long as the statement runs. Any thread.
 */
#ifndef BLX_SNAPSHOT_QUERY_H
#define BLX_SNAPSHOT_QUERY_H

#include "core/base/buf.h"
#include "core/base/error.h"
#include "core/base/fresh.h"
#include "store/machine/access/rights.h"
#include "store/machine/image.h"
#include "store/request/query.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The limit for temporary data of sorting and grouping. */
#define BLX__QUERY_TEMP_MAX ((size_t)256 * 1024 * 1024)

struct blx__query_opts {
	const struct blx__image *image; /* borrowed until return */
	/* What the caller may see, borrowed likewise. The table lacks other rows. NULL: all. */
	const struct blx__pass *pass;
	/* Called every few steps and before slow operations. If it returns true, the query ends
	 * with BLX_ECANCELED. */
	bool (*stop)(void *data);
	void *data;
	size_t temp_max; /* 0: BLX__QUERY_TEMP_MAX */
};

/* Appends the names and the rows to buf. Returns the codes of blx_sql_query(). BLX__EMOVED: the
 * statement reads below a sharded prefix, so it needs the image of a cut (shard/read/cut.h). */
int blx__query_run(const struct blx__query *query, const struct blx__query_opts *opts,
	struct blx__query_head *ret_head, struct blx__buf *buf, blx_error *error);

#endif
