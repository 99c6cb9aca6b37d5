/* SPDX-License-Identifier: Apache-2.0 */
#include "placement/reserve.h"

#include "core/base/assert.h"
#include "core/base/mem.h"
#include "store/kv/keep.h"
#include "store/kv/path.h"
#include "store/record/cluster/lease_record.h"
#include "store/record/table/fields.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

static int add(struct blx__txn *txn, uint8_t kind, const struct blx__key *key, uint64_t revision)
{
	struct blx__txn_line line = {
		.kind = kind, .key = key->bytes, .key_len = key->len, .revision = revision};

	return blx__txn_add(txn, &line);
}

static int add_value(
	struct blx__txn *txn, uint8_t kind, const struct blx__key *key, const char *value)
{
	struct blx__txn_line line = {.kind = kind,
		.key = key->bytes,
		.key_len = key->len,
		.value = (const uint8_t *)value,
		.value_len = strlen(value)};

	return blx__txn_add(txn, &line);
}

/* Returns the encoded record. The caller frees it. */
static char *record_of(const char *node, const struct blx__place_request *request,
	uint64_t lease_id, int64_t time_ns, blx_error *error)
{
	struct blx__reservation record = {.cpu = request->cpu,
		.memory = request->memory,
		.state = BLX_RESERVATION_PENDING,
		.timestamp = time_ns};

	(void)snprintf(record.node, sizeof record.node, "%s", node);
	(void)snprintf(record.holder, sizeof record.holder, "%016" PRIx64, lease_id);
	if (request->group != NULL) {
		(void)snprintf(record.group, sizeof record.group, "%s", request->group);
	}
	return blx__record_encode(blx__record_of(BLX_RECORD_RESERVATION), &record, error);
}

int blx__reserve_put_while(struct blx__txn *txn, const struct blx__key *key, const char *value,
	const struct blx__key *other)
{
	struct blx__txn_line exists = {
		.kind = BLX__TXN_IF_EXISTS, .key = other->bytes, .key_len = other->len};
	struct blx__txn_line put = {.key = key->bytes,
		.key_len = key->len,
		.value = (const uint8_t *)value,
		.value_len = strlen(value)};
	int rv = blx__txn_add(txn, &exists);

	return rv != 0 ? rv : blx__keep_add_put(txn, &put, other->bytes, other->len);
}

static int add_leased(
	struct blx__txn *txn, const struct blx__key *key, const char *value, uint64_t lease_id)
{
	struct blx__key lease = {.len = BLX__LEASE_KEY_LEN};

	PRE(lease_id != 0); /* 0 is no lease */

	blx__lease_key(lease_id, lease.bytes);
	return blx__reserve_put_while(txn, key, value, &lease);
}

int blx__reserve_guard_node(const char *name, uint64_t revision, struct blx__txn *txn)
{
	struct blx__key key;
	int rv = blx__key_child("reserve", ":nodes", name, &key, NULL);

	return rv != 0 ? rv : add(txn, BLX__TXN_IF_REVISION, &key, revision);
}

int blx__reserve_claim(const struct blx__plan_node *node, const char *name, struct blx__txn *txn)
{
	return blx__reserve_claim_after(node, name, NULL, "1", txn);
}

int blx__reserve_claim_after(const struct blx__plan_node *node, const char *name,
	const char *previous, const char *mark, struct blx__txn *txn)
{
	struct blx__key capacity;
	int rv = blx__key_child("reserve", BLX__CAPACITY_DIR, name, &capacity, NULL);

	if (rv == 0) {
		rv = blx__reserve_guard_node(name, node->revision, txn);
	}
	if (rv == 0) {
		rv = previous != NULL
			     ? add_value(txn, BLX__TXN_IF_VALUE, &capacity, previous)
			     : add(txn, BLX__TXN_IF_REVISION, &capacity, node->capacity_revision);
	}
	return rv != 0 ? rv : add_value(txn, BLX__TXN_PUT, &capacity, mark);
}

int blx__reserve_txn(const blx_place_model *model, const char *node_name,
	const struct blx__place_request *request, uint64_t lease_id, int64_t time_ns,
	struct blx__txn *txn, blx_error *error)
{
	const struct blx__plan_node *node = blx__model_node(model, node_name);
	struct blx__key reservation;
	blx_error why = BLX_ERROR_INIT;
	char *value;
	int rv;

	blx__txn_init(txn);
	if (node == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "reserve: there is no node %.80s", node_name);
	}
	rv = blx__key_child("reserve", ":reservations", request->name, &reservation, error);
	if (rv != 0) {
		return rv;
	}
	value = record_of(node_name, request, lease_id, time_ns, &why);
	if (value == NULL) {
		return blx__error_set(error, why.code, "%s", why.message);
	}
	if ((rv = add(txn, BLX__TXN_IF_ABSENT, &reservation, 0)) == 0 &&
		(rv = blx__reserve_claim(node, node_name, txn)) == 0) {
		rv = add_leased(txn, &reservation, value, lease_id);
	}
	blx__free(value);
	return rv == 0 ? 0 : blx__error_set(error, rv, "reserve: %s", blx_strerror(rv));
}
