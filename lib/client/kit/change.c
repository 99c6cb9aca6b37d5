/* SPDX-License-Identifier: Apache-2.0 */
#include "client/kit/change.h"

#include "client/handle/client.h"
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

#define TRIES_MAX 64

uint64_t blx__until_ns(uint32_t timeout_ms)
{
	return blx__client_now_ns() +
	       (timeout_ms != 0 ? timeout_ms : BLX_TIMEOUT_DEFAULT_MS) * BLX__NS_PER_MS;
}

uint32_t blx__left_ms(uint64_t until_ns)
{
	uint64_t now = blx__client_now_ns();

	return until_ns > now + BLX__NS_PER_MS ? (uint32_t)((until_ns - now) / BLX__NS_PER_MS) : 1;
}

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

static int write_back(blx_client *client, int kind, const char *path, const void *record,
	uint64_t revision, uint32_t timeout_ms, blx_error *error)
{
	blx_write_opts opts = BLX_WRITE_OPTS_INIT;
	char *text;
	int rv = blx__record_dump(kind, record, &text, error);

	if (rv != 0) {
		return rv;
	}
	opts.timeout_ms = timeout_ms;
	rv = revision != 0
		     ? blx_cas_revision(
			       client, path, revision, text, strlen(text), &opts, NULL, error)
		     : blx_put_if_absent(client, path, text, strlen(text), &opts, NULL, error);
	blx__free(text);
	return rv == BLX_EEXIST && revision == 0 ? BLX_ECONFLICT : rv;
}

static int change_once(blx_client *client, int kind, const char *name, uint64_t until_ns,
	blx__change_fn *change, void *data, uint64_t *ret_revision, blx_error *error)
{
	char path[BLX__PATH_TEXT_SIZE];
	BLX__CLEANUP_FREE void *record = blx__calloc(1, blx__record_of(kind)->size);
	uint64_t revision = 0;
	int rv;

	*ret_revision = UINT64_MAX;

	if (record == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "%s: out of memory", name);
	}
	rv = blx__record_path(kind, name, path, error);
	if (rv != 0) {
		return rv;
	}
	rv = blx__record_load_consistent(
		client, kind, name, blx__left_ms(until_ns), record, &revision, error);
	if (rv != 0 && rv != BLX_ENOENT) {
		return rv;
	}
	rv = change(record, rv == 0, data, error);
	if (rv == 0) {
		*ret_revision = revision;
		rv = write_back(
			client, kind, path, record, revision, blx__left_ms(until_ns), error);
	}
	blx__record_clear(kind, record);
	return rv;
}

int blx__record_change(blx_client *client, int kind, const char *name, uint64_t until_ns,
	blx__change_fn *change, void *data, blx_error *error)
{
	uint64_t before = UINT64_MAX;
	uint64_t revision;
	int rv = BLX_ECONFLICT;
	int tries;

	if (client == NULL || name == NULL) {
		return blx__error_set(error, BLX_EINVAL, "client and name must not be NULL");
	}
	for (tries = 0; rv == BLX_ECONFLICT && tries < TRIES_MAX; tries++) {
		if (error != NULL) {
			blx_error_init(error);
		}
		rv = change_once(client, kind, name, until_ns, change, data, &revision, error);
		if (rv == BLX_ECONFLICT && error != NULL && error->outcome == BLX_OUTCOME_NONE) {
			return rv; /* comes from the change function */
		}
		if (rv == BLX_ECONFLICT && revision == before && revision != UINT64_MAX) {
			/* the record is unchanged, so the written content itself was refused */
			return rv;
		}
		before = revision;
		if (rv == BLX_ECONFLICT && blx__client_now_ns() >= until_ns) {
			break;
		}
	}
	if (rv == BLX_ECONFLICT) {
		return blx__error_set_write(error, BLX_EBUSY, BLX_OUTCOME_NOT_APPLIED,
			"%s: too many concurrent changes; try again", name);
	}
	if (rv < 0 && error != NULL && error->outcome == BLX_OUTCOME_NONE) {
		error->outcome = BLX_OUTCOME_NOT_APPLIED; /* nothing was sent */
	}
	return rv > 0 ? 0 : rv;
}
