/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/apply/sources.h"

#include "core/base/source_digest.h"
#include "ops/apply/desired.h"
#include "ops/base/json.h"

#include <blixard/blixard.h>
#include <stdio.h>
#include <stdlib.h>

/* BLX_ENOENT also if the source cannot be had for another lasting reason. */
static int source_get(const struct sources *sources, const char *path, blx_value **ret_value)
{
	blx_read_opts opts = {sizeof opts, .timeout_ms = sources->timeout_ms};
	int rv = blx_get_consistent(sources->client, path, &opts, ret_value, NULL, NULL);

	return rv == BLX_ENOVALUE || rv == BLX_EPERM || rv == BLX_EINVAL ? BLX_ENOENT : rv;
}

/* Many services may share one secret. */
static int secret_read(struct sources *sources, const char *name)
{
	char path[BLX_PATH_LEN_MAX + 1];
	blx_value *value = NULL;
	json_t *record = NULL;
	int rv;

	(void)snprintf(path, sizeof path, "/:secrets/%s", name);
	rv = source_get(sources, path, &value);
	if (rv == 0) {
		record = json_loadb(blx_value_data(value), blx_value_len(value), 0, NULL);
		blx_value_free(value);
	} else if (rv != BLX_ENOENT) {
		return rv;
	}
	if (sources->secrets == NULL) {
		sources->secrets = json_object();
	}
	rv = json_object_set_new(sources->secrets, name, record != NULL ? record : json_null());
	return rv == 0 ? 0 : BLX_ENOMEM;
}

static int add_secret(struct sources *sources, const char *name, struct blx__source_digest *digest)
{
	int rv = json_object_get(sources->secrets, name) == NULL ? secret_read(sources, name) : 0;
	const json_t *record = json_object_get(sources->secrets, name);

	if (rv != 0 || !json_is_object(record)) {
		return rv != 0 ? rv : BLX_ENOENT;
	}
	blx__source_digest_add_secret(digest,
		json_integer_value(json_object_get(record, "version")),
		blx__field_time_us(record, "updated_at") * 1000);
	return 0;
}

static int add_file(struct sources *sources, const char *path, struct blx__source_digest *digest)
{
	blx_value *value = NULL;
	int rv = source_get(sources, path, &value);

	if (rv == 0) {
		blx__source_digest_add_file(digest, blx_value_data(value), blx_value_len(value));
		blx_value_free(value);
	}
	return rv;
}

static int add_all(struct sources *sources, json_t *dict, struct blx__source_digest *digest,
	int (*add)(struct sources *sources, const char *source, struct blx__source_digest *digest))
{
	const char **names;
	int rv = 0;

	if (json_object_size(dict) == 0) {
		return 0;
	}
	names = blx__names_sorted(dict);
	if (names == NULL) {
		return BLX_ENOMEM;
	}
	for (size_t i = 0; names[i] != NULL && rv == 0; i++) {
		rv = add(sources, blx__field_string(dict, names[i]), digest);
	}
	free((void *)names);
	return rv;
}

int blx__sources_digest_read(struct sources *sources, const json_t *service, int64_t *ret_digest)
{
	struct blx__source_digest now = {0};
	int rv = sources->client != NULL
			 ? add_all(sources, json_object_get(service, "secrets"), &now, add_secret)
			 : BLX_ENOENT;

	if (rv == 0) {
		rv = add_all(sources, json_object_get(service, "files"), &now, add_file);
	}
	*ret_digest = rv == 0 ? blx__source_digest_value(&now) : 0;
	return rv == BLX_ENOENT ? 0 : rv;
}

int blx__sources_have_changed(struct sources *sources, const json_t *service, bool *ret_have)
{
	int64_t started = json_integer_value(json_object_get(service, "inputs_digest"));
	int64_t now = 0;
	int rv = started != 0 ? blx__sources_digest_read(sources, service, &now) : 0;

	*ret_have = now != 0 && now != started;
	return rv;
}

void blx__sources_finish(struct sources *sources)
{
	json_decref(sources->secrets);
	sources->secrets = NULL;
}
