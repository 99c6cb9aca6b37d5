/* SPDX-License-Identifier: Apache-2.0 */
/* Writes reservations. placement/place.c chooses the node. */
#include <blixard/placement.h>

#include "client/kit/change.h"
#include "client/kit/load.h"
#include "core/os/cancel.h"
#include "placement/api.h"
#include "client/api/read.h"
#include "core/base/error.h"
#include "core/base/mem.h"
#include "core/base/opts.h"
#include "core/base/texts.h"
#include "client/handle/client.h"
#include "placement/model.h"
#include "placement/reserve.h"
#include "store/kv/path.h"

#include <blixard/txn.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* Maximum number of attempts for a reservation. Each one uses the current state. */
#define TRIES_MAX 64

/* ---- reserving ------------------------------------------------------------------ */

static int commit(blx_client *client, struct blx__txn *txn, uint32_t timeout_ms, blx_error *error)
{
	struct blx__buf body;
	struct blx__ask ask = {
		.op = BLX__OP_WRITE, .timeout_ms = timeout_ms, .encoded = &body, .what = "reserve"};
	struct blx__answer answer;
	int rv;

	blx__buf_init(&body);
	blx__txn_encode(txn, &body);
	rv = blx__client_write(client, &ask, &answer, error);
	blx__answer_finish(&answer);
	return rv;
}

/* Tries to reserve once. BLX_ECONFLICT: the state has changed; try again. */
static int reserve_once(blx_client *client, blx_place_model *model,
	const struct blx__place_request *request, uint64_t lease_id, uint32_t timeout_ms,
	char ret_node[BLX_NAME_SIZE], blx_error *error)
{
	blx_place_plan *plan;
	struct blx__txn txn;
	blx_read_opts opts = blx__read_linearizable(timeout_ms);
	int rv = blx_place_model_update(client, &opts, model, error);

	if (rv != 0) {
		return rv;
	}
	rv = blx__place(model, request, &plan, error);
	if (rv == 0) {
		(void)snprintf(ret_node, BLX_NAME_SIZE, "%s", blx_place_plan_node(plan));
		rv = blx__reserve_txn(
			model, ret_node, request, lease_id, blx__wall_ns(), &txn, error);
		if (rv == 0) {
			rv = commit(client, &txn, timeout_ms, error);
		}
		blx__txn_finish(&txn);
	}
	blx_place_plan_free(plan);
	return rv;
}

/* A guard failed. Returns a final error if it would fail again, or BLX_ECONFLICT if another
 * attempt may succeed. */
static int told_conflict(blx_client *client, const char *name, uint64_t lease_id,
	uint32_t timeout_ms, blx_error *error)
{
	struct blx__reservation there;
	char lease[40];
	blx_value *value;
	blx_read_opts opts = BLX_READ_OPTS_INIT;
	int rv = blx__cancel_keep(blx__record_load_consistent(
		client, BLX_RECORD_RESERVATION, name, timeout_ms, &there, NULL, NULL));

	if (rv == 0) {
		(void)blx__error_set_write(error, BLX_ERESERVED, BLX_OUTCOME_NOT_APPLIED,
			BLX__TEXT_RESERVATION_FAILED ": %s has one, on %s, \"%s\"", name,
			there.node, blx__record_name(BLX_RECORD_RESERVATION, "state", there.state));
		blx__record_clear(BLX_RECORD_RESERVATION, &there);
		return BLX_ERESERVED;
	}
	opts.timeout_ms = timeout_ms;
	(void)snprintf(lease, sizeof lease, "/:leases/%016" PRIx64, lease_id);
	rv = blx__cancel_keep(blx_get_consistent(client, lease, &opts, &value, NULL, NULL));
	if (rv == BLX_ENOENT) {
		return blx__error_set_write(error, rv, BLX_OUTCOME_NOT_APPLIED,
			"reserve %s: lease %016" PRIx64 " has ended", name, lease_id);
	}
	if (rv == 0) {
		blx_value_free(value);
	}
	return BLX_ECONFLICT;
}

static int reserve(blx_client *client, blx_place_model *model,
	const struct blx__place_request *request, uint64_t lease_id, uint32_t timeout_ms,
	char ret_node[BLX_NAME_SIZE], blx_error *error)
{
	uint64_t until_ns = blx__until_ns(timeout_ms);
	int rv = BLX_ECONFLICT;
	int tries;

	for (tries = 0; rv == BLX_ECONFLICT && tries < TRIES_MAX; tries++) {
		rv = reserve_once(
			client, model, request, lease_id, blx__left_ms(until_ns), ret_node, error);
		if (rv == BLX_ECONFLICT) {
			rv = told_conflict(
				client, request->name, lease_id, blx__left_ms(until_ns), error);
		}
		if (rv == BLX_ECONFLICT && blx__client_now_ns() >= until_ns) {
			return blx__error_set(error, BLX_ETIMEOUT,
				"reserve %s: timed out, because others changed the node each time",
				request->name);
		}
	}
	return rv != BLX_ECONFLICT ? rv
				   : blx__error_set(error, BLX_EBUSY,
					     "reserve %s: others changed the node during each of "
					     "%d attempts; try again",
					     request->name, tries);
}

int blx_reserve_with(blx_client *client, blx_place_model *model, const blx_place_request *request,
	uint64_t lease_id, uint32_t timeout_ms, char ret_node[BLX_NAME_SIZE], blx_error *error)
{
	BLX__ENTER_WRITE(error);

	struct blx__place_ask *ask;
	int rv;

	if (client == NULL || request == NULL || ret_node == NULL) {
		return blx__error_set(error, BLX_EINVAL,
			"reserve: client, request and ret_node must not be NULL");
	}
	if (model == NULL) {
		return blx__error_set(error, BLX_EINVAL, "reserve: model must not be NULL");
	}
	rv = blx__place_ask_of(request, &ask, error);
	if (rv != 0) {
		return rv;
	}
	rv = ask->request.name != NULL
		     ? reserve(client, model, &ask->request, lease_id, timeout_ms, ret_node, error)
		     : blx__error_set(error, BLX_EINVAL, "reserve: the request needs a name");
	blx__free(ask);
	return rv;
}

int blx_reserve(blx_client *client, const blx_place_request *request, uint64_t lease_id,
	uint32_t timeout_ms, char ret_node[BLX_NAME_SIZE], blx_error *error)
{
	BLX__ENTER_WRITE(error);

	/* A client in another process may lack the right to the changes. Its retries would then
	 * fill the audits with refusals. */
	blx_place_model model = {.reader.reads_all = client != NULL && client->replica == NULL};
	int rv = blx_reserve_with(client, &model, request, lease_id, timeout_ms, ret_node, error);

	blx__model_clear(&model);
	return rv;
}

/* ---- binding, releasing --------------------------------------------------------- */

static int path_of(const char *name, char ret_path[BLX__PATH_TEXT_SIZE], blx_error *error)
{
	if (!blx__path_child(":reservations", name, ret_path)) {
		return blx__error_set_write(error, BLX_EINVAL, BLX_OUTCOME_NOT_APPLIED,
			"reservation \"%.80s\": the name must not be empty or contain \"/\"",
			name != NULL ? name : "");
	}
	return 0;
}

/* Replaces the pending reservation of that revision by a bound one, without conditions. */
static int bind_txn(blx_client *client, const char *path, const char *text, uint64_t revision,
	uint32_t timeout_ms, blx_error *error)
{
	blx_write_opts opts = BLX_WRITE_OPTS_INIT;
	blx_txn *none;
	blx_txn *txn;
	int rv = blx_txn_create(&txn);

	if (rv != 0) {
		return rv;
	}
	rv = blx_txn_create(&none);
	if (rv == 0) {
		(void)blx_txn_if_revision(txn, path, revision);
		(void)blx_txn_put_while(txn, path, text, strlen(text), none);
		opts.timeout_ms = timeout_ms;
		rv = blx_txn_commit(client, txn, &opts, NULL, error);
		blx_txn_free(none);
	}
	blx_txn_free(txn);
	return rv;
}

int blx_reservation_bind(blx_client *client, const char *name, uint64_t lease_id,
	uint32_t timeout_ms, blx_error *error)
{
	BLX__ENTER_WRITE(error);

	char path[BLX__PATH_TEXT_SIZE];
	char holder[BLX_NAME_SIZE];
	struct blx__reservation record;
	uint64_t revision;
	char *text;
	int rv = path_of(name, path, error);

	if (rv == 0) {
		rv = blx__record_load_consistent(client, BLX_RECORD_RESERVATION, name, timeout_ms,
			&record, &revision, error);
	}
	if (rv != 0) {
		return rv;
	}
	(void)snprintf(holder, sizeof holder, "%016" PRIx64, lease_id);
	if (record.state != BLX_RESERVATION_PENDING || strcmp(record.holder, holder) != 0) {
		blx__record_clear(BLX_RECORD_RESERVATION, &record);
		return blx__error_set_write(error, BLX_ECONFLICT, BLX_OUTCOME_NOT_APPLIED,
			"bind %s: the reservation is not Pending under lease %s", path, holder);
	}
	record.state = BLX_RESERVATION_BOUND;
	record.holder[0] = '\0';
	rv = blx__record_dump(BLX_RECORD_RESERVATION, &record, &text, error);
	blx__record_clear(BLX_RECORD_RESERVATION, &record);
	if (rv == 0) {
		rv = bind_txn(client, path, text, revision, timeout_ms, error);
		blx__free(text);
	}
	return rv;
}

int blx_reservation_release(
	blx_client *client, const char *name, uint32_t timeout_ms, blx_error *error)
{
	BLX__ENTER_WRITE(error);

	blx_write_opts opts = BLX_WRITE_OPTS_INIT;
	char path[BLX__PATH_TEXT_SIZE];
	int rv = path_of(name, path, error);

	opts.timeout_ms = timeout_ms;
	return rv != 0 ? rv : blx_delete(client, path, &opts, NULL, error);
}
