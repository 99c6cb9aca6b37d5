/* SPDX-License-Identifier: Apache-2.0 */
#include "client/api/txn_result.h"

#include "client/api/refusal.h"
#include "client/api/write.h"
#include "core/base/error.h"
#include "core/base/mem.h"
#include "core/base/opts.h"
#include "store/kv/txn.h"

#include <string.h>

struct blx_txn_result {
	bool succeeded;
	uint64_t revision;
	size_t count;
	struct blx__txn_op_result *ops; /* owned; their values point into bytes */
	uint8_t *bytes;                 /* owned */
};

void blx_txn_result_free(blx_txn_result *result)
{
	if (result != NULL) {
		blx__free(result->ops);
		blx__free(result->bytes);
		blx__free(result);
	}
}

static int result_read(blx_txn_result *result, size_t len)
{
	struct blx__reader reader = blx__reader_of(result->bytes, len);
	struct blx__txn_result_head head;
	size_t i;

	if (blx__txn_result_head_get(&reader, &head) != 0 || head.count > BLX_TXN_OPS_MAX) {
		return BLX_EPROTO;
	}
	result->ops = blx__calloc(head.count > 0 ? head.count : 1, sizeof *result->ops);
	if (result->ops == NULL) {
		return BLX_ENOMEM;
	}
	for (i = 0; i < head.count; i++) {
		if (blx__txn_op_result_get(&reader, &result->ops[i]) != 0) {
			return BLX_EPROTO;
		}
	}
	result->succeeded = head.succeeded;
	result->count = head.count;
	return blx__reader_done(&reader) ? 0 : BLX_EPROTO;
}

/*
 * Builds the result. For a retry the machine may no longer have a long reply; the body is
 * then empty. Without an else, the guards must have held. With an else, it is unknown which
 * branch was applied.
 */
static int result_make(const struct blx__response *response, bool has_else,
	blx_txn_result **ret_result, blx_error *error)
{
	blx_txn_result *result = blx__calloc(1, sizeof *result);
	int rv = result != NULL ? 0 : BLX_ENOMEM;

	if (rv == 0) {
		result->revision = response->revision;
		result->succeeded = true;
		result->bytes = blx__memdup(response->body, response->body_len);
		rv = result->bytes != NULL ? 0 : BLX_ENOMEM;
	}
	if (rv == 0 && response->body_len > 0) {
		rv = result_read(result, response->body_len);
	} else if (rv == 0 && has_else) {
		rv = BLX_EPROTO;
	}
	if (rv != 0) {
		blx_txn_result_free(result);
		return blx__error_set_write(error, rv, BLX_OUTCOME_UNKNOWN,
			"transaction: applied, but its result is not available (%s); read the "
			"paths again, at revision %llu or later",
			blx_strerror(rv), (unsigned long long)response->revision);
	}
	*ret_result = result;
	return 0;
}

int blx__txn_result_get(const struct blx__response *response, bool has_else,
	blx_txn_result **ret_result, blx_error *error)
{
	if (response->code == 0) {
		return ret_result != NULL ? result_make(response, has_else, ret_result, error) : 0;
	}
	if (response->code == BLX_ECONFLICT && !blx__is_of_rule(response)) {
		/* Revision 0 need not mean that a path has no value. It is also that of a group of
		 * guards, and of a guard outside the home of a transaction over shards. */
		(void)blx__error_set_write(error, BLX_ECONFLICT, BLX_OUTCOME_NOT_APPLIED,
			response->revision == 0
				? "transaction: a guard did not hold; a get in an else-branch "
				  "shows why"
				: "transaction: a guard did not hold: its path has a value of "
				  "revision %llu",
			(unsigned long long)response->revision);
		if (error != NULL) {
			error->revision = response->revision;
		}
		return BLX_ECONFLICT;
	}
	(void)blx__error_set_write(error, response->code, response->outcome, "transaction: %.*s",
		(int)response->message_len, response->message != NULL ? response->message : "");
	blx__refusal_reword(error, NULL, response->message, response->message_len);
	return response->code;
}

void blx_txn_op_result_init(blx_txn_op_result *op)
{
	if (op != NULL) {
		*op = (blx_txn_op_result)BLX_TXN_OP_RESULT_INIT;
	}
}

int blx_txn_result_succeeded(const blx_txn_result *result)
{
	return result != NULL ? result->succeeded : 0;
}

uint64_t blx_txn_result_revision(const blx_txn_result *result)
{
	return result != NULL ? result->revision : 0;
}

size_t blx_txn_result_count(const blx_txn_result *result)
{
	return result != NULL ? result->count : 0;
}

int blx_txn_result_at(const blx_txn_result *result, size_t i, blx_txn_op_result *ret_op)
{
	blx_txn_op_result op = {.size = sizeof op};
	const struct blx__txn_op_result *from;

	if (result == NULL || ret_op == NULL || i >= result->count ||
		BLX__OUT_CHECK(ret_op, BLX_TXN_OP_RESULT_INIT, NULL) != 0) {
		return BLX_EINVAL;
	}
	from = &result->ops[i];
	op.existed = from->existed;
	op.count = from->count;
	op.value = from->value;
	op.value_len = from->value_len;
	op.revision = from->mod_revision;
	op.create_revision = from->create_revision;
	op.version = from->version;
	BLX__OUT(ret_op, &op);
	return 0;
}
