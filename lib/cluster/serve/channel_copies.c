/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/serve/channel_copies.h"

#include "core/base/mem.h"
#include "store/kv/path.h"
#include "store/record/deployment/copy.h"
#include "store/record/deployment/deployment.h"
#include "store/record/service/unit_of.h"
#include "store/record/service/unit_user.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>

struct search {
	char name[BLX_NAME_SIZE]; /* of the deployment */
	unsigned number;          /* of the copy; 0: all */
	const char *present;      /* the unit of that copy; "": it has no record */
	struct blx__image *image; /* owned */
	struct blx__deployment record;
	struct blx__service copy;                                /* scratch */
	char manager[sizeof((struct blx__service *)0)->manager]; /* of the newest version */
	json_t *families;                                        /* owned */
};

static const struct blx__item *find(struct blx__catalog *catalog, const char *name)
{
	struct blx__key key;

	return blx__key_child("deployment", BLX__DEPLOYMENTS_DIR, name, &key, NULL) == 0
		       ? blx__catalog_get(catalog, &key)
		       : NULL;
}

bool blx__channel_names_deployment(struct blx__catalog *catalog, const char *name)
{
	return find(catalog, name) != NULL;
}

/* Returns false unless the name is that of a deployment, or exactly that of a copy. */
static bool take_name(struct search *search, const char *name)
{
	unsigned long number = blx__copy_number(name);
	size_t len = strcspn(name, ".");
	char again[BLX_NAME_SIZE];

	if (len > BLX__DEPLOYMENT_NAME_MAX || number > INT_MAX) {
		return false;
	}
	(void)snprintf(search->name, sizeof search->name, "%.*s", (int)len, name);
	search->number = (unsigned)number;
	blx__copy_name(search->name, search->number, again);
	return name[len] == '\0' || (number != 0 && strcmp(again, name) == 0);
}

/* Only the last version reserves its unit. Another service or deployment may have taken that of an
 * earlier one, and the right to read those logs is then another. Returns 0 if one has, BLX_ENOENT,
 * or BLX_ENOMEM. */
static int find_rival(const struct search *search, const struct blx__version *version,
	const char family[BLX_UNIT_NAME_SIZE])
{
	const struct blx__tree *tree = blx__image_tree(search->image);
	struct blx__unit_user own = {.is_deployment = search->number == 0};
	struct blx__unit_user rival;
	int rv;

	if (own.is_deployment ? version == blx__deployment_target(&search->record)
			      : strcmp(family, search->present) == 0) {
		return BLX_ENOENT;
	}
	memcpy(own.name, search->name, sizeof own.name);
	memcpy(own.unit, family, sizeof own.unit);
	memcpy(own.manager, search->copy.manager, sizeof own.manager);
	rv = blx__unit_rival_find(tree, BLX__DEPLOYMENTS_DIR, &own, &rival);
	return rv == BLX_ENOENT ? blx__unit_rival_find(tree, BLX__UNIT_USERS_SERVICES, &own, &rival)
				: rv;
}

/* A unit that no number changes stands for itself, also if its name ends with a number. */
static int add_version(struct search *search, const struct blx__version *version, blx_error *error)
{
	struct blx__service *copy = &search->copy;
	char before[sizeof copy->unit];
	char family[BLX_UNIT_NAME_SIZE];
	int rv = blx__deployment_template(search->name, version, copy, error);

	if (rv != 0) {
		return rv;
	}
	if (json_array_size(search->families) == 0) {
		memcpy(search->manager, copy->manager, sizeof search->manager);
	} else if (!blx__manager_is(search->manager, copy->manager)) {
		return 0;
	}
	memcpy(before, copy->unit, sizeof before);
	blx__copy_make(copy, search->number != 0 ? search->number : 1, "", 0);
	if (search->number == 0 && strcmp(before, copy->unit) != 0) {
		(void)blx__unit_family(copy->unit, family);
	} else {
		(void)snprintf(family, sizeof family, "%s", copy->unit);
	}
	for (size_t i = 0; i < json_array_size(search->families); i++) {
		if (strcmp(json_string_value(json_array_get(search->families, i)), family) == 0) {
			return 0;
		}
	}
	rv = find_rival(search, version, family);
	if (rv != BLX_ENOENT) {
		return rv;
	}
	return json_array_append_new(search->families, json_string(family)) == 0 ? 0 : BLX_ENOMEM;
}

static int add_versions(struct search *search, int kind, blx_error *error)
{
	int rv = 0;

	for (size_t i = search->record.versions_count; rv == 0 && i-- > 0;) {
		const struct blx__version *version = &search->record.versions[i];

		if (blx__template_kind(version->template) == kind) {
			rv = add_version(search, version, error);
		}
	}
	return rv == 0 && json_array_size(search->families) == 0 ? BLX_ENOENT : rv;
}

int blx__channel_copies_select(struct blx__catalog *catalog, int kind, const char *name,
	const char *present, json_t **ret_fields, blx_error *error)
{
	BLX__CLEANUP_FREE struct search *search = blx__calloc(1, sizeof *search);
	const struct blx__item *item;
	json_t *fields;
	int rv;

	if (search == NULL) {
		return BLX_ENOMEM;
	}
	item = take_name(search, name) ? find(catalog, search->name) : NULL;
	if (item == NULL) {
		return BLX_ENOENT;
	}
	rv = blx__deployment_decode(blx__item_value(item), item->value_len, &search->record, error);
	if (rv != 0) {
		return rv;
	}
	search->families = json_array();
	search->present = present;
	search->image = blx__catalog_pin(catalog);
	rv = search->image != NULL ? add_versions(search, kind, error) : BLX_ENOMEM;
	blx__image_unref(search->image);
	fields = rv == 0 ? json_pack("{s:O, s:s}", "families", search->families, "manager",
				   search->manager)
			 : NULL;
	json_decref(search->families);
	blx__deployment_finish(&search->record);
	if (fields != NULL) {
		*ret_fields = fields;
	}
	return rv == 0 && fields == NULL ? BLX_ENOMEM : rv;
}
