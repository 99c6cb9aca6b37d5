/* SPDX-License-Identifier: Apache-2.0 */
#include "client/api/bind.h"

#include "core/base/error.h"
#include "store/kv/keep.h"
#include "store/record/cluster/lease_record.h"

#include <blixard/lease.h>
#include <stdio.h>

/* The record of the lease of a value with a time to live. */
#define RECORD      "{\"ttl_ms\":%u,\"holder\":\"time to live of a value\"}"
#define RECORD_SIZE (sizeof RECORD + 10)

int blx__binding_get(const blx_write_opts *opts, const char *what, bool puts,
	struct blx__binding *ret_binding, blx_error *error)
{
	if (opts->lease_id == 0 && opts->ttl_ms == 0) {
		*ret_binding = (struct blx__binding){0};
		return 0;
	}
	if (!puts) {
		return blx__error_set_write(error, BLX_EINVAL, BLX_OUTCOME_NOT_APPLIED,
			"%s: lease_id and ttl_ms are for blx_put() and similar functions; in a "
			"transaction, use blx_txn_put_leased()",
			what);
	}
	if (opts->lease_id != 0 && opts->ttl_ms != 0) {
		return blx__error_set_write(error, BLX_EINVAL, BLX_OUTCOME_NOT_APPLIED,
			"%s: lease_id and ttl_ms exclude each other", what);
	}
	if (opts->ttl_ms != 0 &&
		(opts->ttl_ms < BLX_LEASE_TTL_MIN_MS || opts->ttl_ms > BLX_LEASE_TTL_MAX_MS)) {
		return blx__error_set_write(error, BLX_EINVAL, BLX_OUTCOME_NOT_APPLIED,
			"%s: a time to live of %u ms: must be from %d to %d", what,
			(unsigned)opts->ttl_ms, BLX_LEASE_TTL_MIN_MS, BLX_LEASE_TTL_MAX_MS);
	}
	*ret_binding = (struct blx__binding){.lease_id = opts->lease_id, .ttl_ms = opts->ttl_ms};
	return 0;
}

/* Adds a line for the key of a lease. */
static int lease_add(struct blx__txn *txn, uint8_t kind, uint64_t lease_id)
{
	uint8_t key[BLX__LEASE_KEY_LEN];
	struct blx__txn_line line = {.kind = kind, .key = key, .key_len = sizeof key};

	blx__lease_key(lease_id, key);
	return blx__txn_add(txn, &line);
}

int blx__binding_add_guard(struct blx__txn *txn, const struct blx__binding *binding)
{
	return binding->lease_id != 0 ? lease_add(txn, BLX__TXN_IF_EXISTS, binding->lease_id) : 0;
}

int blx__binding_add_look(struct blx__txn *txn, const struct blx__binding *binding)
{
	return binding->lease_id != 0 ? lease_add(txn, BLX__TXN_GET, binding->lease_id) : 0;
}

/* Grants the lease for the value's time to live, or renews it. */
static int lease_put(struct blx__txn *txn, const struct blx__txn_line *put,
	const uint8_t key[BLX__LEASE_KEY_LEN], uint32_t ttl_ms)
{
	char record[RECORD_SIZE];
	int len = snprintf(record, sizeof record, RECORD, (unsigned)ttl_ms);
	struct blx__txn_line lease = {.key = key,
		.key_len = BLX__LEASE_KEY_LEN,
		.value = (const uint8_t *)record,
		.value_len = (size_t)len};

	return blx__keep_add_put(txn, &lease, put->key, put->key_len);
}

int blx__binding_add_put(
	struct blx__txn *txn, const struct blx__txn_line *put, const struct blx__binding *binding)
{
	uint64_t own_id = blx__lease_of_value(put->key, put->key_len);
	uint8_t key[BLX__LEASE_KEY_LEN];
	int rv;

	if (binding->ttl_ms != 0) {
		blx__lease_key(own_id, key);
		rv = lease_put(txn, put, key, binding->ttl_ms);
	} else if (binding->lease_id != 0) {
		/* The value may have had a time to live, which ends here. */
		rv = lease_add(txn, BLX__TXN_DELETE, own_id);
		blx__lease_key(binding->lease_id, key);
	} else {
		return blx__txn_add(txn, put);
	}
	return rv == 0 ? blx__keep_add_put(txn, put, key, sizeof key) : rv;
}
