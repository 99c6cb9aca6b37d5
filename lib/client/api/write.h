/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Single writes: put, put_if_absent, cas and delete. Each is a transaction with one operation
 * and at most one guard. The reply is translated back into the terms of the write.
 */
#ifndef BLX_API_WRITE_H
#define BLX_API_WRITE_H

#include "store/request/protocol.h"

#include <blixard/store.h>

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum blx__line_kind {
	BLX__LINE_PUT,
	BLX__LINE_PUT_IF_ABSENT,
	BLX__LINE_CAS,
	BLX__LINE_CAS_REVISION,
	BLX__LINE_DELETE
};

/* All pointers are borrowed until return. */
struct blx__line {
	enum blx__line_kind kind;
	const char *path;
	const void *value;
	size_t len;
	const void *expect;
	size_t expect_len;
	uint64_t expect_revision;
};

int blx__line_write(blx_client *client, const struct blx__line *line, const blx_write_opts *opts,
	uint64_t *ret_revision, blx_error *error);
int blx__line_start(blx_client *client, const struct blx__line *line, const blx_write_opts *opts,
	blx_write_cb cb, void *data, blx_op **ret_op, blx_error *error);

#endif
