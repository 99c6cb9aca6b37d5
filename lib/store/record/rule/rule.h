/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Limits what clients may do to records that members act on. Only members know a service's
 * owner, its token and what its host has reported. If a client could write these facts, or
 * remove a record that a host still uses, a service that must run once could run twice. Such
 * changes are therefore refused when the transaction is applied, against the state at that
 * moment. The kind of operation does not matter: a put, a delete, or the delete of a whole
 * subtree. Pure.
 */
#ifndef BLX_RECORD_RULE_H
#define BLX_RECORD_RULE_H

#include "core/base/error.h"
#include "store/kv/tree.h"
#include "store/kv/txn.h"
#include "store/record/table/structs.h"
#include "store/record/service/on_node.h"
#include "store/record/service/unit_filter.h"

#include <stdbool.h>

/* Has no records. Access rules for its children say who may add a service to a colocation. */
#define BLX__COLOCATIONS_DIR ":colocations"

/* Returns whether the service may go from one state to the other. See the table in
 * docs/design/services.md. */
bool blx__service_state_follows(int from, int to);

/* Returns whether any rule applies to what the operation may change. */
bool blx__rule_concerns(const struct blx__txn_line *op);

/* Checks whether a client may replace old_item by new_item (NULL: none). tree already has
 * the new item. BLX_EPERM: only members may make this change. BLX_ECONFLICT: another service
 * has the unit. BLX_EINVAL: the state or the node is not possible. BLX_ENOMEM.
 * units, which may be NULL, must have been given each earlier change of the transaction. */
int blx__rule_check(const struct blx__tree *tree, struct blx__unit_filter *units,
	const struct blx__item *old_item, const struct blx__item *new_item, blx_error *error);

/* The same in two halves, for sharded services. The first needs only the records of one name, and
 * assumes that a service may run on any node. The second checks against nodes and other services.
 */
int blx__rule_check_within(const struct blx__tree *tree, const struct blx__item *old_item,
	const struct blx__item *new_item, blx_error *error);
int blx__rule_check_across(const struct blx__tree *tree, struct blx__unit_filter *units,
	const struct blx__item *old_item, const struct blx__item *new_item, blx_error *error);

/* BLX_ECONFLICT: the change lets a deployment share its unit with a service or another deployment.
 * A later change of the transaction may resolve that. BLX_ENOMEM. */
int blx__rule_check_deployment_units(const struct blx__tree *tree, struct blx__unit_filter *units,
	const struct blx__item *old_item, const struct blx__item *new_item, blx_error *error);

/* Sets *ret_decides to whether the change decides what a host runs, by the rules of that cluster
 * version. That is so for a new service, whose unit may be any unit of the host, and for a change
 * of a service or a VM in a field of rule/run_fields.h. BLX_ENOMEM. */
int blx__rule_decides_run(const struct blx__item *old_item, const struct blx__item *new_item,
	uint32_t version, bool *ret_decides);

/* Sets *ret_may to whether a process of the item's service may have its secrets now. BLX_ENOMEM. */
int blx__rule_may_have_secrets(const struct blx__item *item, bool *ret_may);

/* A VM's claims end when a transaction leaves no record of it. Refuses to create one that the same
 * transaction has removed. before: the tree before that transaction. */
int blx__rule_check_created(
	const struct blx__tree *before, const struct blx__item *item, blx_error *error);

/* BLX_EINVAL: the item is a migration whose id does not end in the hash of its service. With
 * sharded services it would be in another slot. BLX_ENOMEM. */
int blx__rule_check_id(const struct blx__item *item, blx_error *error);

/* Sets *ret_vm to the record of the VM that a new migration would move; NULL: none. BLX_ENOMEM. */
int blx__rule_moved_vm(const struct blx__tree *tree, const struct blx__item *item,
	const struct blx__item **ret_vm);

#endif
