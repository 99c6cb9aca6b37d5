/* SPDX-License-Identifier: Apache-2.0 */
#include "store/machine/access/access_sources.h"

#include "store/kv/json.h"
#include "store/kv/path.h"
#include "store/record/input/inputs.h"
#include "store/record/rule/rule.h"
#include "store/record/service/former.h"

struct check {
	const struct blx__pass *pass;
	const struct blx__subject *subject;
	blx_error *error;
};

static int need(const struct check *check, enum blx__right right, const struct blx__key *key)
{
	return blx__pass_allows(check->pass, right, key->bytes, key->len)
		       ? 0
		       : blx__access_refuse(
				 check->subject, right, key->bytes, key->len, check->error);
}

static int check_source(enum blx__input_kind kind, const struct blx__key *key, void *data)
{
	return need(data, kind == BLX__INPUT_SECRET ? BLX__RIGHT_SVC : BLX__RIGHT_READ, key);
}

static int check_definition(const json_t *definition, struct check *check)
{
	int rv = blx__sources_each(definition, check_source, check);

	return rv != 0 || !check->pass->has_tokens
		       ? rv
		       : blx__token_each(definition, check_source, check);
}

/* A host may start the former definition. It is as new as the tokens are. */
static int check_former(
	const json_t *root, int (*step)(const json_t *, struct check *), struct check *check)
{
	json_t *former = NULL;
	int rv = check->pass->has_tokens ? blx__former_parse(root, &former) : 0;

	rv = rv != 0 ? rv : step(former, check);
	json_decref(former);
	return rv;
}

/* The rules for records refuse a name that is no key. */
static int check_colocation(const json_t *root, struct check *check)
{
	const char *name = json_string_value(json_object_get(root, "colocation"));
	struct blx__key key;

	return name != NULL && name[0] != '\0' &&
			       blx__key_child(
				       "a colocation", BLX__COLOCATIONS_DIR, name, &key, NULL) == 0
		       ? need(check, BLX__RIGHT_SVC, &key)
		       : 0;
}

int blx__access_check_sources(const struct blx__pass *pass, const struct blx__subject *subject,
	const void *value, size_t len, blx_error *error)
{
	struct check check = {.pass = pass, .subject = subject, .error = error};
	bool is_nomem = false;
	json_t *root = blx__json_parse(value, len, 0, &is_nomem);
	int rv = is_nomem ? BLX_ENOMEM : check_definition(root, &check);
	json_t *version;
	size_t i;

	rv = rv != 0 ? rv : check_former(root, check_definition, &check);
	rv = rv != 0 ? rv : check_colocation(root, &check);
	json_array_foreach(json_object_get(root, "versions"), i, version)
	{
		rv = rv != 0 ? rv : check_definition(json_object_get(version, "template"), &check);
	}
	json_decref(root);
	return rv;
}

static int check_secret(enum blx__input_kind kind, const struct blx__key *key, void *data)
{
	return kind == BLX__INPUT_SECRET ? need(data, BLX__RIGHT_SVC, key) : 0;
}

static int check_secrets(const json_t *definition, struct check *check)
{
	return blx__sources_each(definition, check_secret, check);
}

int blx__access_check_secrets(const struct blx__pass *pass, const struct blx__subject *subject,
	const struct blx__item *service, blx_error *error)
{
	struct check check = {.pass = pass, .subject = subject, .error = error};
	bool is_nomem = false;
	json_t *root = blx__json_parse(blx__item_value(service), service->value_len, 0, &is_nomem);
	int rv = is_nomem ? BLX_ENOMEM : check_secrets(root, &check);

	rv = rv != 0 ? rv : check_former(root, check_secrets, &check);
	json_decref(root);
	return rv;
}
