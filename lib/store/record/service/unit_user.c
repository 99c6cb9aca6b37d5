/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/service/unit_user.h"

#include "core/base/mem.h"
#include "store/kv/path.h"
#include "store/record/deployment/copy.h"
#include "store/record/deployment/deployment.h"
#include "store/record/service/on_node.h"
#include "store/record/service/unit_of.h"

#include <stdio.h>
#include <string.h>

bool blx__unit_user_identify(const struct blx__item *item, struct blx__unit_user *ret_user)
{
	const size_t dir_size = sizeof BLX__DEPLOYMENTS_DIR; /* the NUL separates the components */
	bool is_deployment =
		item->key_len > dir_size && blx__item_begins(item, BLX__DEPLOYMENTS_DIR, dir_size);
	char name[BLX__PATH_TEXT_SIZE];
	const uint8_t *own;
	size_t len;

	if (is_deployment) {
		own = blx__item_key(item) + dir_size;
		len = item->key_len - dir_size;
	} else if (blx__record_kind_of_key(blx__item_key(item), item->key_len, &own, &len) !=
		   BLX_RECORD_SERVICE) {
		return false;
	}
	len = blx__path_format_name(own, len, name);
	if (len >= sizeof ret_user->name) {
		return false;
	}
	memcpy(ret_user->name, name, len + 1);
	ret_user->is_deployment = is_deployment;
	return true;
}

static int read_template(const struct blx__item *item, const char *name, struct blx__service *to)
{
	BLX__CLEANUP_FREE struct blx__deployment *deployment = blx__malloc(sizeof *deployment);
	int rv;

	if (deployment == NULL) {
		return BLX_ENOMEM;
	}
	rv = blx__deployment_decode(blx__item_value(item), item->value_len, deployment, NULL);
	if (rv != 0) {
		return rv;
	}
	rv = blx__deployment_template(name, blx__deployment_target(deployment), to, NULL);
	blx__deployment_finish(deployment);
	if (rv == 0 && to->unit[0] == '\0') {
		(void)snprintf(to->unit, sizeof to->unit, "%.63s..service", name);
	}
	return rv;
}

static int read_service(const struct blx__item *item, struct blx__service *to)
{
	int rv = blx__record_decode(blx__record_of(BLX_RECORD_SERVICE), blx__item_value(item),
		item->value_len, to, NULL);

	if (rv != 0) {
		return rv;
	}
	blx__free(to->extra);
	return blx__service_is_copy(to) ? BLX_ENOENT : 0;
}

int blx__unit_user_read(const struct blx__item *item, struct blx__unit_user *user)
{
	BLX__CLEANUP_FREE struct blx__service *service = blx__malloc(sizeof *service);
	int rv;

	if (service == NULL) {
		return BLX_ENOMEM;
	}
	rv = user->is_deployment ? read_template(item, user->name, service)
				 : read_service(item, service);
	if (rv != 0) {
		return rv == BLX_ENOMEM ? rv : BLX_ENOENT;
	}
	blx__unit_of(user->name, service, user->unit);
	(void)snprintf(user->manager, sizeof user->manager, "%s", service->manager);
	return 0;
}

/* The leader skips the number of a copy whose name is taken. */
static bool is_of_family(const struct blx__unit_user *one, const struct blx__unit_user *deployment)
{
	char family[BLX_UNIT_NAME_SIZE];
	unsigned long number = blx__unit_family(one->unit, family);

	return deployment->is_deployment && number > 0 && strcmp(family, deployment->unit) == 0 &&
	       !(blx__copy_name_is_of(one->name, deployment->name) &&
		       blx__copy_number(one->name) == number);
}

bool blx__unit_users_collide(const struct blx__unit_user *a, const struct blx__unit_user *b)
{
	return blx__manager_may_be(a->manager, b->manager) &&
	       (strcmp(a->unit, b->unit) == 0 || is_of_family(a, b) || is_of_family(b, a));
}

/* Sets what all units that collide with this one begin with. */
static void stem_of(const char *unit, char ret_stem[BLX_UNIT_NAME_SIZE])
{
	char *suffix;

	(void)blx__unit_family(unit, ret_stem);
	suffix = strrchr(ret_stem, '.');
	if (suffix != NULL) {
		*suffix = '\0';
	}
}

/* Skips decoding a record that neither names such a unit, nor has it by its own name. */
static bool may_collide(const struct blx__item *item, const char *name, const char *stem)
{
	return strstr(stem, name) != NULL || strncmp(name, stem, strlen(stem)) == 0 ||
	       blx__record_may_name(item, stem);
}

int blx__unit_rival_find(const struct blx__tree *tree, const char *dir,
	const struct blx__unit_user *own, struct blx__unit_user *ret_rival)
{
	struct blx__cursor cursor;
	const struct blx__item *item =
		blx__cursor_seek(&cursor, tree, (const uint8_t *)dir, strlen(dir));
	char stem[BLX_UNIT_NAME_SIZE];

	stem_of(own->unit, stem);
	for (; blx__item_begins(item, dir, strlen(dir)); item = blx__cursor_next(&cursor)) {
		int rv;

		if (!blx__unit_user_identify(item, ret_rival) ||
			strcmp(ret_rival->name, own->name) == 0 ||
			!may_collide(item, ret_rival->name, stem)) {
			continue;
		}
		rv = blx__unit_user_read(item, ret_rival);
		if (rv == BLX_ENOMEM || (rv == 0 && blx__unit_users_collide(own, ret_rival))) {
			return rv;
		}
	}
	return BLX_ENOENT;
}
