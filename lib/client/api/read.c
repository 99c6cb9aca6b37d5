/* SPDX-License-Identifier: Apache-2.0 */
#include "client/api/read.h"

#include "core/base/opts.h"

int blx__read_fresh(const blx_client *client, const blx_read_opts *opts,
	struct blx__fresh *ret_fresh, blx_error *error)
{
	uint64_t written = atomic_load(&client->written);
	struct blx__fresh fresh = {
		.min_revision = opts->min_revision, .max_age_ms = opts->max_age_ms};

	if (opts->consistency < BLX_READ_LOCAL || opts->consistency > BLX_READ_LINEARIZABLE) {
		return blx__error_set(error, BLX_EINVAL,
			"invalid consistency %d: must be a value of enum blx_consistency",
			opts->consistency);
	}
	if (opts->consistency == BLX_READ_OWN_WRITES && fresh.min_revision < written) {
		fresh.min_revision = written;
	}
	if (opts->consistency != BLX_READ_LINEARIZABLE) {
		fresh.mode = fresh.max_age_ms != 0 ? BLX__FRESH_MAX_AGE : BLX__FRESH_LOCAL;
	} else if (fresh.max_age_ms == 0) {
		fresh.mode = BLX__FRESH_CONFIRMED;
	} else {
		return blx__error_set(error, BLX_EINVAL,
			"max_age_ms cannot be combined with BLX_READ_LINEARIZABLE");
	}
	*ret_fresh = fresh;
	return 0;
}

bool blx__read_is_fresh(blx_client *client, const struct blx__fresh *fresh)
{
	if (client->replica == NULL || fresh->min_revision != 0) {
		return false;
	}
	switch (fresh->mode) {
	case BLX__FRESH_CONFIRMED:
		return client->replica->lease_holds(client);
	case BLX__FRESH_MAX_AGE:
		return client->replica->current_within(client, fresh->max_age_ms);
	default:
		return true;
	}
}

bool blx__read_is_here(blx_client *client, const struct blx__fresh *fresh)
{
	return client->replica != NULL &&
	       (blx__fresh_is_any(fresh) || !client->replica->has_shards(client));
}

static int ask_barrier(blx_client *client, const struct blx__fresh *fresh, uint32_t timeout_ms,
	bool is_wide, blx_error *error)
{
	struct blx__buf body;
	struct blx__ask ask = {.op = BLX__OP_BARRIER,
		.timeout_ms = timeout_ms,
		.encoded = &body,
		.what = is_wide ? "barrier" : NULL};
	struct blx__answer answer;
	int rv;

	blx__buf_init(&body);
	blx__fresh_put(&body, fresh);
	if (is_wide) {
		blx__put_u8(&body, BLX__BARRIER_WIDE);
	}
	rv = blx__client_call(client, &ask, &answer, error);
	blx__answer_finish(&answer);
	return rv;
}

int blx__read_wait(
	blx_client *client, const struct blx__fresh *fresh, uint32_t timeout_ms, blx_error *error)
{
	if (blx__client_forked(client)) {
		return blx__client_may_wait(client, error); /* returns BLX_EFORK with its message */
	}
	return blx__read_is_fresh(client, fresh)
		       ? 0
		       : ask_barrier(client, fresh, timeout_ms, false, error);
}

int blx_barrier(blx_client *client, const blx_read_opts *user_opts, blx_error *error)
{
	BLX__ENTER(error);

	struct blx__fresh fresh;
	blx_read_opts opts;
	int rv;

	if (client == NULL) {
		return blx__error_set(error, BLX_EINVAL, "barrier: client must not be NULL");
	}
	if (BLX__OPTS(&opts, user_opts, BLX_READ_OPTS_INIT, error) != 0) {
		return BLX_EINVAL;
	}
	rv = blx__read_fresh(client, &opts, &fresh, error);
	if (rv == 0) {
		rv = ask_barrier(client, &fresh, opts.timeout_ms, true, error);
	}
	if (rv == BLX_EPROTO) {
		/* The member is too old for that, so its cluster has no shards. */
		rv = ask_barrier(client, &fresh, opts.timeout_ms, false, error);
	}
	return blx__error_leave(rv, error);
}
