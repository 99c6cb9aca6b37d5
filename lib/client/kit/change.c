/* SPDX-License-Identifier: Apache-2.0 */
#include "client/kit/change.h"

#include "client/handle/client.h"
#include "client/kit/guarded.h"
#include "client/kit/load.h"
#include "core/base/clock.h"
#include "core/base/error.h"
#include "core/base/mem.h"
#include "core/base/texts.h"
#include "core/base/time.h"
#include "store/kv/path.h"
#include "store/record/table/fields.h"

#include <blixard/store.h>
#include <stdio.h>
#include <string.h>

int64_t blx__wall_ns(void)
{
	return blx__read_clock_ns(CLOCK_REALTIME);
}

int blx__error_prefix(blx_error *error, const char *prefix)
{
	char text[BLX_ERROR_MESSAGE_SIZE];

	if (error == NULL) {
		return 0;
	}
	(void)snprintf(text, sizeof text, "%s%s", prefix, error->message);
	memcpy(error->message, text, sizeof text);
	return error->code;
}

bool blx__is_no_agreement(int code)
{
	bool is_refusal = code == BLX_EBUSY || code == BLX_ESESSION || code == BLX_ECHANGING;

	return code == BLX_ECANCELED || (blx_err_is_temporary(code) && !is_refusal);
}

int blx__consensus_failed(int code, blx_error *error)
{
	if (blx__is_no_agreement(code)) {
		(void)blx__error_prefix(error, BLX__TEXT_CONSENSUS_FAILED);
	}
	return code;
}

struct change {
	int kind;
	blx__change_fn *change;
	void *data;
};

static int plan_change(struct blx__guarded *write, void *data, blx_error *error)
{
	const struct change *change = data;
	struct blx__guarded_item *item = &write->items[0];
	BLX__CLEANUP_FREE void *record = blx__calloc(1, blx__record_of(change->kind)->size);
	int rv;

	if (record == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "%s: out of memory", write->name);
	}
	rv = item->stored != NULL
		     ? blx__record_parse(change->kind, item->stored, item->len, record, error)
		     : 0;
	if (rv == 0) {
		rv = change->change(record, item->stored != NULL, change->data, error);
	}
	if (rv == 0) {
		rv = blx__record_dump(change->kind, record, &item->text, error);
	}
	blx__record_clear(change->kind, record);
	return rv > 0 ? 0 : rv;
}

int blx__record_change(blx_client *client, int kind, const char *name, uint64_t until_ns,
	blx__change_fn *change, void *data, blx_error *error)
{
	struct blx__guarded write = {.name = name, .count = 1};

	if (client == NULL || name == NULL) {
		return blx__error_set(error, BLX_EINVAL, "client and name must not be NULL");
	}
	if (blx__record_path(kind, name, write.items[0].path, error) != 0) {
		blx__error_outcome(error, BLX_OUTCOME_NOT_APPLIED);
		return BLX_EINVAL;
	}
	return blx__guarded_run(
		&write, client, until_ns, plan_change, &(struct change){kind, change, data}, error);
}
