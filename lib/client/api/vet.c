/* SPDX-License-Identifier: Apache-2.0 */
#include "client/api/vet.h"

#include "core/base/error.h"
#include "core/base/format.h"
#include "store/record/table/added.h"
#include "store/record/table/own_keys.h"

#include <blixard/store.h>
#include <stdio.h>
#include <stdlib.h>

/* Members of the release with this version do not refuse what later versions have added. */
#define UNCHECKED_VERSION 4

struct vetting {
	blx_client *client;
	uint32_t timeout_ms;
	uint32_t version; /* 0: not read yet */
	blx_error why;
};

static int read_version(struct vetting *vetting)
{
	blx_read_opts opts = {.size = sizeof opts, .timeout_ms = vetting->timeout_ms};
	blx_value *value = NULL;
	char text[16];
	int rv = blx_get_consistent(
		vetting->client, "/:config/version", &opts, &value, NULL, &vetting->why);

	if (rv == BLX_EPERM || rv == BLX_ENOENT) {
		vetting->version = BLX__FORMAT;
		return 0;
	}
	if (rv != 0) {
		return rv;
	}
	(void)snprintf(text, sizeof text, "%.*s", (int)blx_value_len(value),
		(const char *)blx_value_data(value));
	blx_value_free(value);
	vetting->version = (uint32_t)strtoul(text, NULL, 10);
	return 0;
}

/* The stored record may have the key already, as a user's own. */
static int vet_change(struct vetting *vetting, const struct blx__txn_line *line)
{
	blx_read_opts opts = {.size = sizeof opts, .timeout_ms = vetting->timeout_ms};
	char path[BLX__PATH_TEXT_SIZE];
	blx_value *value = NULL;
	int rv = BLX_EVERSION;

	(void)blx__path_format(line->key, line->key_len, path);
	if (blx_get_consistent(vetting->client, path, &opts, &value, NULL, NULL) == 0) {
		rv = blx__own_keys_check_put(line, blx_value_data(value), blx_value_len(value),
			vetting->version, &vetting->why);
		blx_value_free(value);
	}
	return rv;
}

static int vet_line(void *data, const struct blx__txn_line *line)
{
	struct vetting *vetting = data;
	int rv;

	if (vetting->version >= BLX__FORMAT ||
		blx__added_check_put(line, UNCHECKED_VERSION, NULL) != BLX_EVERSION) {
		return 0;
	}
	rv = read_version(vetting);
	if (rv != 0 || vetting->version >= BLX__FORMAT) {
		return rv;
	}
	rv = blx__added_check_put(line, vetting->version, &vetting->why);
	return rv == BLX_EVERSION ? vet_change(vetting, line) : rv;
}

static int conclude(const struct vetting *vetting, int rv, blx_error *error)
{
	return rv == 0 ? 0
		       : blx__error_set_write(
				 error, rv, BLX_OUTCOME_NOT_APPLIED, "%s", vetting->why.message);
}

int blx__vet_put(
	blx_client *client, const struct blx__txn_line *put, uint32_t timeout_ms, blx_error *error)
{
	struct vetting vetting = {
		.client = client, .timeout_ms = timeout_ms, .why = BLX_ERROR_INIT};

	return conclude(&vetting, vet_line(&vetting, put), error);
}

/* The member explains what is wrong with an invalid transaction. */
int blx__vet_txn(
	blx_client *client, const struct blx__buf *txn, uint32_t timeout_ms, blx_error *error)
{
	struct vetting vetting = {
		.client = client, .timeout_ms = timeout_ms, .why = BLX_ERROR_INIT};
	struct blx__txn_reader reader;

	if (blx__txn_read(txn->data, txn->len, false, &reader, NULL) != 0 ||
		reader.ops.records + reader.else_ops.records == 0) {
		return 0;
	}
	return conclude(&vetting, blx__txn_visit(&reader, vet_line, &vetting), error);
}
