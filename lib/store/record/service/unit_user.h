/* SPDX-License-Identifier: Apache-2.0 */
/* A service or a deployment, reduced to the unit that it uses. Pure. */
#ifndef BLX_RECORD_UNIT_USER_H
#define BLX_RECORD_UNIT_USER_H

#include "store/kv/tree.h"
#include "store/record/table/structs.h"

#include <blixard/record.h>
#include <blixard/unit.h>
#include <stdbool.h>

struct blx__unit_user {
	char name[BLX_NAME_SIZE];
	/* Of a deployment, that of its last version. It may be a family (service/unit_of.h). */
	char unit[BLX_UNIT_NAME_SIZE];
	char manager[sizeof(((struct blx__service *)0)->manager)];
	bool is_deployment;
};

/* Sets the name and is_deployment from the item's key. False: it is that of neither kind. */
bool blx__unit_user_identify(const struct blx__item *item, struct blx__unit_user *ret_user);

/* Sets the rest. BLX_ENOENT: the record is invalid, or that of a copy, for which its deployment
 * stands. BLX_ENOMEM. */
int blx__unit_user_read(const struct blx__item *item, struct blx__unit_user *user);

/* Returns whether the two would run the same unit, now or after a rollout. */
bool blx__unit_users_collide(const struct blx__unit_user *a, const struct blx__unit_user *b);

#define BLX__UNIT_USERS_SERVICES ":services"

/* Finds the first record that collides and has another name. dir is the above, or
 * BLX__DEPLOYMENTS_DIR. BLX_ENOENT, BLX_ENOMEM. */
int blx__unit_rival_find(const struct blx__tree *tree, const char *dir,
	const struct blx__unit_user *own, struct blx__unit_user *ret_rival);

#endif
