/* SPDX-License-Identifier: Apache-2.0 */
#include "client/kit/guarded.h"

#include "client/handle/client.h"
#include "client/kit/deadline.h"
#include "core/base/assert.h"
#include "core/base/mem.h"
#include "client/api/vet.h"

#include <blixard/store.h>
#include <string.h>

#define TRIES_MAX 64

struct run {
	struct blx__guarded *write;
	blx_client *client;
	uint64_t until_ns;
	blx__guarded_plan *plan;
	void *data;
	bool is_outdated; /* the last attempt may have lost against another writer */
};

void blx__guarded_add(const struct blx__guarded *write, blx_txn *txn)
{
	for (size_t i = 0; i < write->count; i++) {
		const struct blx__guarded_item *item = &write->items[i];

		PRE(!item->is_deleted || (item->stored != NULL && item->text == NULL));
		PRE(item->is_deleted || item->deleted_too[0] == '\0');

		if (item->stored != NULL) {
			(void)blx_txn_if_revision(txn, item->path, item->revision);
		} else {
			(void)blx_txn_if_absent(txn, item->path);
		}
		if (item->text != NULL) {
			(void)blx_txn_put(txn, item->path, item->text, strlen(item->text));
		}
		if (item->is_deleted) {
			(void)blx_txn_delete(txn, item->path);
		}
		if (item->deleted_too[0] != '\0') {
			(void)blx_txn_delete(txn, item->deleted_too);
		}
	}
}

void blx__guarded_finish(struct blx__guarded *write)
{
	for (size_t i = 0; i < write->count; i++) {
		blx__free(write->items[i].text);
		write->items[i].text = NULL;
		write->items[i].is_deleted = false;
		write->items[i].deleted_too[0] = '\0';
	}
}

/* The item borrows from *ret_value, which stays NULL if the path has no value. */
static int read_item(const struct run *run, struct blx__guarded_item *item, blx_value **ret_value,
	blx_error *error)
{
	blx_read_opts opts = {.size = sizeof opts, .timeout_ms = blx__left_ms(run->until_ns)};
	blx_error why = BLX_ERROR_INIT;
	int rv = blx_get_consistent(run->client, item->path, &opts, ret_value, NULL, &why);

	if (rv != 0 && rv != BLX_ENOENT) {
		blx__error_copy(error, &why);
		return rv;
	}
	item->stored = rv == 0 ? blx_value_data(*ret_value) : NULL;
	item->len = rv == 0 ? blx_value_len(*ret_value) : 0;
	item->revision = rv == 0 ? blx_value_revision(*ret_value) : 0;
	return 0;
}

static int vet(const struct run *run, const struct blx__guarded_item *item, blx_error *error)
{
	struct blx__txn_line put = {.kind = BLX__TXN_PUT,
		.value = (const uint8_t *)item->text,
		.value_len = strlen(item->text)};
	struct blx__key key;

	if (blx__path_parse(item->path, strlen(item->path), key.bytes, &key.len, NULL, NULL) != 0) {
		return 0; /* the write says why */
	}
	put.key = key.bytes;
	put.key_len = key.len;
	return blx__vet_put(run->client, &put, blx__left_ms(run->until_ns), error);
}

/* The errors of a single write name its path, and those of a transaction do not. */
static int commit_put(const struct run *run, const blx_write_opts *opts, blx_error *error)
{
	const struct blx__guarded_item *item = &run->write->items[0];
	size_t len = strlen(item->text);
	int rv = vet(run, item, error);

	if (rv != 0) {
		return rv;
	}
	if (item->stored != NULL) {
		return blx_cas_revision(run->client, item->path, item->revision, item->text, len,
			opts, NULL, error);
	}
	rv = blx_put_if_absent(run->client, item->path, item->text, len, opts, NULL, error);
	return rv == BLX_EEXIST ? BLX_ECONFLICT : rv;
}

/* Several values were read one after the other. Only their guards show that they belong together,
 * so those are committed even without a write. */
static int commit(const struct run *run, blx_error *error)
{
	blx_write_opts opts = {.size = sizeof opts, .timeout_ms = blx__left_ms(run->until_ns)};
	const struct blx__guarded *write = run->write;
	blx_txn *txn;
	int rv;

	if (write->count == 1 && !write->items[0].is_deleted) {
		return write->items[0].text != NULL ? commit_put(run, &opts, error) : 0;
	}
	if (blx_txn_create(&txn) != 0) {
		return blx__error_set(error, BLX_ENOMEM, "%.64s: out of memory", write->name);
	}
	blx__guarded_add(write, txn);
	rv = blx_txn_commit(run->client, txn, &opts, NULL, error);
	blx_txn_free(txn);
	return rv;
}

/* The store also refuses a write with BLX_ECONFLICT. That was the case if it happens twice with the
 * same revisions. */
static int attempt(struct run *run, blx_error *error)
{
	blx_value *values[BLX__GUARDED_MAX] = {NULL};
	struct blx__guarded *write = run->write;
	bool is_repeated = run->is_outdated;
	int rv = 0;

	run->is_outdated = false;
	for (size_t i = 0; rv == 0 && i < write->count; i++) {
		uint64_t before = write->items[i].revision;

		rv = read_item(run, &write->items[i], &values[i], error);
		is_repeated = is_repeated && write->items[i].revision == before;
	}
	if (rv == 0) {
		rv = run->plan(write, run->data, error);
	}
	if (rv == 0) {
		rv = commit(run, error);
		run->is_outdated = rv == BLX_ECONFLICT && !is_repeated;
	}
	blx__guarded_finish(write);
	for (size_t i = 0; i < write->count; i++) {
		write->items[i].stored = NULL;
		blx_value_free(values[i]);
	}
	return rv;
}

int blx__guarded_run(struct blx__guarded *write, blx_client *client, uint64_t until_ns,
	blx__guarded_plan *plan, void *data, blx_error *error)
{
	struct run run = {
		.write = write, .client = client, .until_ns = until_ns, .plan = plan, .data = data};
	blx_error why;
	int tries = 0;
	int rv;

	PRE(client != NULL && write->count > 0 && write->count <= BLX__GUARDED_MAX);

	do {
		blx_error_init(&why);
		rv = attempt(&run, &why);
		tries++;
	} while (run.is_outdated && tries < TRIES_MAX && blx__client_now_ns() < until_ns);
	if (run.is_outdated) {
		return blx__error_set_write(error, BLX_EBUSY, BLX_OUTCOME_NOT_APPLIED,
			"%.64s: too many concurrent changes; try again", write->name);
	}
	if (rv == 0) {
		return blx__error_leave(0, error);
	}
	why.code = rv;
	blx__error_outcome(&why, BLX_OUTCOME_NOT_APPLIED);
	blx__error_copy(error, &why);
	return rv;
}
