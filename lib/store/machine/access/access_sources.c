/* SPDX-License-Identifier: Apache-2.0 */
#include "store/machine/access/access_sources.h"

#include "store/kv/json.h"
#include "store/record/inputs.h"

struct check {
	const struct blx__pass *pass;
	const struct blx__subject *subject;
	blx_error *error;
};

static int check_source(enum blx__input_kind kind, const struct blx__key *key, void *data)
{
	const struct check *check = data;
	enum blx__right right = kind == BLX__INPUT_SECRET ? BLX__RIGHT_SVC : BLX__RIGHT_READ;

	return blx__pass_allows(check->pass, right, key->bytes, key->len)
		       ? 0
		       : blx__access_refuse(
				 check->subject, right, key->bytes, key->len, check->error);
}

int blx__access_check_sources(const struct blx__pass *pass, const struct blx__subject *subject,
	const void *value, size_t len, blx_error *error)
{
	struct check check = {.pass = pass, .subject = subject, .error = error};
	bool is_nomem = false;
	json_t *root = blx__json_parse(value, len, 0, &is_nomem);
	int rv = is_nomem ? BLX_ENOMEM : blx__sources_each(root, check_source, &check);
	json_t *version;
	size_t i;

	json_array_foreach(json_object_get(root, "versions"), i, version)
	{
		rv = rv != 0 ? rv
			     : blx__sources_each(
				       json_object_get(version, "template"), check_source, &check);
	}
	json_decref(root);
	return rv;
}
