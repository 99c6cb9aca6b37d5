/* SPDX-License-Identifier: Apache-2.0 */
/* What rule.c and the files rule_*.c share. */
#ifndef BLX_RECORD_RULE_IMPL_H
#define BLX_RECORD_RULE_IMPL_H

#include "store/kv/path.h"
#include "store/record/rule/rule.h"

/* Which rules are checked: all, those about the records of one name, or the others. */
enum scope { ALL = 0, WITHIN, ACROSS };

/* A change of one record. */
struct change {
	const struct blx__tree *tree;
	struct blx__unit_filter *units; /* NULL: none */
	const struct blx__item *item;   /* the new item, or the removed one */
	char name[BLX__PATH_TEXT_SIZE];
	enum scope scope;
	blx_error *error;
};

int blx__rule_refuse(const struct change *change, int code, const char *why);
/* Refuses with BLX_EPERM, and names the command that does it, such as "job rm" with its name. */
int blx__rule_redirect(
	const struct change *change, const char *why, const char *verb, const char *name);

/* Decodes the item's record. The result is zeroed if there is no item, or no valid record.
 * Free it with blx__rule_free(). */
int blx__rule_decode(int kind, const struct blx__item *item, void **ret);

void blx__rule_free(int kind, void *record);

/* Returns NULL if there is no such record. */
const struct blx__item *blx__rule_item_of(const struct change *change, int kind, const char *name);

bool blx__rule_knows_shards(const struct change *change);

/* Returns whether the item, which may be NULL, has conditions. */
bool blx__rule_is_kept(const struct blx__item *item);
int blx__rule_refuse_conditions(const struct change *change);

bool blx__rule_is_node(const struct change *change, const char *name);
/* For a field that names a node, or is empty. BLX_EINVAL: it now names one that does not exist. */
int blx__rule_check_node(const struct change *change, const char *before, const char *after);

/* These need the record after the change. before is NULL if it is new. */
int blx__rule_check_service_across(const struct change *change, const struct blx__service *before,
	const struct blx__service *after);
int blx__rule_check_vm_nodes(
	const struct change *change, const struct blx__vm *before, const struct blx__vm *after);

/* before and after are NULL where there is no record. */
int blx__rule_check_service(const struct change *change, const struct blx__service *before,
	const struct blx__service *after);
int blx__rule_check_vm(
	const struct change *change, const struct blx__vm *before, const struct blx__vm *after);
int blx__rule_check_migration(const struct change *change, const struct blx__migration *before,
	const struct blx__migration *after);
int blx__rule_check_host(
	const struct change *change, const struct blx__host *before, const struct blx__host *after);

int blx__rule_check_copy(const struct change *change, const struct blx__service *before,
	const struct blx__service *after);
int blx__rule_check_guest(const struct change *change, const struct blx__service *before,
	const struct blx__service *after);
int blx__rule_check_vm_copy(
	const struct change *change, const struct blx__vm *before, const struct blx__vm *after);
int blx__rule_check_job(const struct change *change, const struct blx__service *before,
	const struct blx__service *after);

int blx__rule_check_fence(const struct change *change, const struct blx__service *before,
	const struct blx__service *after);

int blx__rule_check_waiver(const struct change *change, const struct blx__service *before,
	const struct blx__service *after);

int blx__rule_check_colocation(const struct change *change, const struct blx__service *before,
	const struct blx__service *after);

int blx__rule_check_data(const struct change *change, const struct blx__service *before,
	const struct blx__service *after);
/* BLX_ECONFLICT: another service has this unit of the system's manager as a part. */
int blx__rule_check_not_part(const struct change *change, const char *unit);

/* For any new item. */
int blx__rule_check_deployment(const struct change *change);
/* For any put. old_item may be NULL. */
int blx__rule_check_vip(const struct change *change, const struct blx__item *old_item);

/* before and after are NULL where there is no record. */
int blx__rule_check_address(const struct change *change, const struct blx__service *before,
	const struct blx__service *after);

#endif
