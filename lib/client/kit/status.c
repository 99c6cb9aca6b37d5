/* SPDX-License-Identifier: Apache-2.0 */
/* The status of a member, and what it says about the age of the member's replica. */
#include "client/kit/status.h"

#include "client/api/read.h"
#include "client/kit/change.h"
#include "core/base/error.h"
#include "core/base/opts.h"
#include "core/os/cancel.h"
#include "store/kv/json.h"
#include "store/request/currency.h"

#include <blixard/blixard.h>
#include <string.h>

/* A leader confirms a replica in one round trip. One that lags, as with a full disk, is never
 * confirmed, so its reader would wait for the whole timeout. */
#define LAG_WAIT_MS 500

int blx__status_load(blx_client *client, uint32_t timeout_ms, json_t **ret_status, blx_error *error)
{
	char *text = NULL;
	int rv = blx_status(client, timeout_ms, &text, error);
	json_t *status = rv == 0 ? blx__json_loads(text, 0) : NULL;

	blx_free(text);
	if (rv == 0 && status == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "read the status: out of memory");
	}
	if (rv == 0) {
		*ret_status = status;
	}
	return rv;
}

int blx__status_check_version(
	const json_t *status, int version, const char *subject, const char *rest, blx_error *error)
{
	if (json_integer_value(json_object_get(status, "cluster_version")) >= version) {
		return 0;
	}
	return blx__error_set(error, BLX_EVERSION,
		"%s needs cluster version %d; upgrade all members%s", subject, version, rest);
}

void blx_staleness_init(blx_staleness *staleness)
{
	if (staleness != NULL) {
		*staleness = (blx_staleness)BLX_STALENESS_INIT;
	}
}

/* Reads the path for the sake of its group. Without a path, group 0 counts. */
static int probe(blx_client *client, const char *path, const blx_read_opts *opts,
	blx_read_info *info, blx_error *error)
{
	blx_value *value = NULL;
	int rv = path != NULL ? blx_get(client, path, opts, &value, info, error)
			      : blx_barrier(client, opts, error);

	blx_value_free(value);
	return rv;
}

/* The replica is old, but a leader may be about to confirm it. A leader that cannot commit confirms
 * reads, and yet the replica goes on aging. */
static int confirm(blx_client *client, const char *path, struct blx__currency currency,
	uint64_t until_ns, blx_staleness *staleness, blx_error *error)
{
	blx_read_info info = BLX_READ_INFO_INIT;
	blx_read_opts opts = blx__read_linearizable(blx__left_ms(until_ns));
	blx_error why = BLX_ERROR_INIT;
	int rv = probe(client, path, &opts, &info, &why);
	bool is_confirmed = rv == 0 || rv == BLX_ENOENT || rv == BLX_ENOVALUE;

	if (path != NULL && is_confirmed) {
		currency.commit_wait_ms = info.age_ms != UINT64_MAX ? info.age_ms : 0;
	}
	if (is_confirmed && blx__currency_is_stalled(currency)) {
		staleness->age_ms = currency.commit_wait_ms;
		staleness->is_stale = 1;
		staleness->has_leader = 0;
	} else if (is_confirmed) {
		staleness->age_ms = 0;
		staleness->has_leader = 1;
	} else if (rv == BLX_ENOQUORUM || rv == BLX_ETIMEOUT || rv == BLX_ENOTMEMBER ||
		   rv == BLX_EREMOVED || rv == BLX_EUNAVAILABLE) {
		staleness->is_stale = 1;
		staleness->has_leader = staleness->has_leader && rv != BLX_ENOQUORUM &&
					!blx__currency_is_stalled(currency);
	} else {
		blx__error_copy(error, &why);
		return rv;
	}
	return 0;
}

int blx_staleness_get(blx_client *client, const char *path, uint32_t timeout_ms,
	blx_staleness *ret_staleness, blx_error *error)
{
	BLX__ENTER(error);

	uint64_t until_ns = blx__until_ns(timeout_ms);
	blx_staleness found = BLX_STALENESS_INIT;
	blx_read_info info = BLX_READ_INFO_INIT;
	blx_read_opts opts = BLX_READ_OPTS_INIT;
	json_t *status = NULL;
	struct blx__currency currency;
	int rv;

	if (client == NULL || ret_staleness == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "staleness: client and ret_staleness must not be NULL");
	}
	rv = BLX__OUT_CHECK(ret_staleness, BLX_STALENESS_INIT, error);
	rv = rv != 0 ? rv : blx__status_load(client, timeout_ms, &status, error);
	if (rv != 0) {
		return rv;
	}
	currency = blx__currency_decode(status);
	found.has_leader = json_is_string(json_object_get(status, "leader"));
	found.host_lease_expired = json_is_true(json_object_get(status, "host_lease_expired"));
	if (path != NULL && json_object_get(status, "shards") != NULL) {
		opts.timeout_ms = blx__left_ms(until_ns);
		opts.consistency = BLX_READ_LOCAL;
		(void)blx__cancel_keep(probe(client, path, &opts, &info, NULL));
		currency.age_ms = info.age_ms > currency.age_ms ? info.age_ms : currency.age_ms;
	}
	found.age_ms = currency.age_ms;
	json_decref(status);
	/* At a start, a new leader is heard before it knows what is committed. */
	if (blx__currency_is_outdated(currency) && found.has_leader && currency.has_caught_up) {
		uint64_t soon_ns = blx__until_ns(LAG_WAIT_MS);

		until_ns = soon_ns < until_ns ? soon_ns : until_ns;
	}
	if (blx__currency_is_outdated(currency) || found.host_lease_expired) {
		rv = confirm(client, path, currency, until_ns, &found, error);
	}
	if (rv == 0) {
		BLX__OUT(ret_staleness, &found);
	}
	return rv;
}
