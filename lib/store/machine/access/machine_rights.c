/* SPDX-License-Identifier: Apache-2.0 */
/* The access rules of a machine. */
#include "store/machine/access/access.h"
#include "core/base/assert.h"
#include "core/base/format.h"
#include "store/machine/keeps_impl.h"
#include "store/record/cluster/lease_record.h"
#include "store/machine/machine_impl.h"
#include "store/kv/path.h"

#include <string.h>

int blx__machine_compile_rights(struct blx__machine *machine)
{
	struct blx__rights *rights = NULL;
	int rv = machine->version >= BLX__ACL_VERSION ? blx__rights_of(machine->tree, &rights) : 0;

	if (rv == 0) {
		/* At a follower rules have the revisions of the source, and changes have its own.
		 */
		if (rights != NULL && machine->region.role == BLX__REGION_FOLLOWER) {
			blx__rights_begin_at(rights, machine->meta.revision);
		}
		if (rights != NULL && machine->rights != NULL) {
			blx__rights_continue(rights, machine->rights);
		}
		blx__rights_unref(machine->rights);
		machine->rights = rights;
		machine->has_rights = rights != NULL;
	}
	return rv;
}

bool blx__machine_has_rules(struct blx__machine *machine)
{
	return machine->has_rights;
}

void blx__permit_begin(struct blx__machine *machine, const struct blx__subject *subject,
	struct blx__permit *ret_permit)
{
	ret_permit->rights = NULL;
	if (machine->has_rights) {
		blx__machine_lock(machine);
		ret_permit->rights = blx__rights_ref(machine->rights);
		blx__machine_unlock(machine);
	}
	ret_permit->pass = blx__pass_of(ret_permit->rights, subject);
}

void blx__permit_end(struct blx__permit *permit)
{
	blx__rights_unref(permit->rights);
}

bool blx__machine_is_admin(struct blx__machine *machine, const struct blx__subject *subject)
{
	struct blx__permit permit;
	bool is;

	blx__permit_begin(machine, subject, &permit);
	is = blx__pass_allows_below(&permit.pass, BLX__RIGHT_ADMIN, NULL, 0);
	blx__permit_end(&permit);
	return is;
}

uint64_t blx__machine_rights_lost(struct blx__machine *machine, const struct blx__rights_look *look)
{
	uint64_t revision;

	blx__machine_lock(machine);
	revision = blx__rights_log_lost(&machine->rights_log, look);
	blx__machine_unlock(machine);
	return revision;
}

/* Finds a value that lives only while the key exists, and that the pass does not allow to write.
 * Checks at most *left values, and subtracts their number. NULL: all checked values are allowed. */
static const struct blx__item *find_denied(const struct blx__machine *machine,
	const struct blx__pass *pass, const uint8_t *key, size_t key_len, unsigned *left)
{
	struct blx__asked *asked = blx__asked_find(&machine->keeps, key, key_len, false);
	struct blx__cursor cursor;
	const struct blx__item *item =
		asked != NULL ? blx__cursor_seek(&cursor, asked->askers, NULL, 0) : NULL;

	for (; item != NULL && *left > 0; item = blx__cursor_next(&cursor)) {
		const uint8_t *bound = blx__item_key(item);

		if (!blx__pass_allows(pass, blx__access_to_write(bound, item->key_len), bound,
			    item->key_len)) {
			return item;
		}
		(*left)--;
	}
	return NULL;
}

/* Refuses to end or renew a lease to which the item is bound. The message names the item only if
 * the subject may list it. */
static int refuse_bound(const struct blx__pass *pass, const struct blx__subject *subject,
	const uint8_t *lease, size_t lease_len, const struct blx__item *item, blx_error *error)
{
	const uint8_t *key = blx__item_key(item);
	char who[BLX__SUBJECT_TEXT_SIZE];
	char path[BLX__PATH_TEXT_SIZE];

	if (blx__pass_allows(pass, BLX__RIGHT_LIST, key, item->key_len)) {
		return blx__access_refuse(subject, blx__access_to_write(key, item->key_len), key,
			item->key_len, error);
	}
	(void)blx__path_format(lease, lease_len, path);
	return blx__error_set(error, BLX_EPERM,
		"%.80s: %s has no right to write a value that is bound to this lease", path,
		blx__subject_text(subject, who));
}

struct lease_check {
	const struct blx__machine *machine;
	const struct blx__pass *pass;
	const struct blx__subject *subject;
	unsigned left; /* number of values that may still be checked */
	blx_error *error;
};

/* The end of a lease removes the values bound to it, so the subject needs the right to write them,
 * too. The right to write leases is not enough: anyone can compute the id of a value's own
 * lease. */
static int check_lease(struct lease_check *check, const uint8_t *key, size_t key_len)
{
	const struct blx__item *item =
		find_denied(check->machine, check->pass, key, key_len, &check->left);

	if (item != NULL) {
		return refuse_bound(check->pass, check->subject, key, key_len, item, check->error);
	}
	return check->left > 0
		       ? 0
		       : blx__error_set(check->error, BLX_ETOOBIG,
				 "%d values or more are bound to the leases; let the leases expire",
				 BLX__MACHINE_BOUND_MAX);
}

/* Members before cluster version 6 apply the delete of a tree, whatever is bound to its leases. */
static int check_lease_tree(struct lease_check *check, const struct blx__txn_line *line)
{
	struct blx__cursor cursor;
	const struct blx__item *item;
	int rv = 0;

	if (check->machine->version < BLX__FORMAT_EFFECT_RIGHTS ||
		!blx__key_is_within(
			line->key, line->key_len, BLX__LEASES_DIR, BLX__LEASES_DIR_LEN)) {
		return 0;
	}
	item = blx__cursor_seek(&cursor, check->machine->tree, line->key, line->key_len);
	for (; rv == 0 && blx__access_line_covers(line, item); item = blx__cursor_next(&cursor)) {
		rv = check_lease(check, blx__item_key(item), item->key_len);
	}
	return rv;
}

static int on_lease(void *data, const struct blx__txn_line *line)
{
	uint64_t id;

	if (line->kind == BLX__TXN_DELETE_TREE) {
		return check_lease_tree(data, line);
	}
	return (line->kind == BLX__TXN_PUT || line->kind == BLX__TXN_PUT_WHILE ||
		       line->kind == BLX__TXN_DELETE) &&
			       blx__lease_key_is(line->key, line->key_len, &id)
		       ? check_lease(data, line->key, line->key_len)
		       : 0;
}

int blx__machine_admit(const struct blx__machine *machine, const struct blx__pass *pass,
	const struct blx__subject *subject, const struct blx__command *command, size_t *ret_bound,
	blx_error *error)
{
	struct lease_check check = {.machine = machine,
		.pass = pass,
		.subject = subject,
		.left = BLX__MACHINE_BOUND_MAX,
		.error = error};
	int rv = blx__access_check(pass, subject, command->body, command->body_len, error);

	*ret_bound = 0;
	if (rv != 0 || !pass->is_bound) {
		return rv;
	}
	rv = blx__txn_each_line(command->body, command->body_len, on_lease, &check);
	INVARIANT(check.left <= BLX__MACHINE_BOUND_MAX);
	*ret_bound = BLX__MACHINE_BOUND_MAX - check.left;
	return rv == BLX_EPERM || rv == BLX_ETOOBIG ? rv : 0;
}

/* Returns BLX_EBUSY if the command needs a new session, and the subject began too many. */
static int check_session(const struct blx__machine *machine, const struct blx__subject *subject,
	const struct blx__command *command, blx_error *error)
{
	const struct blx__callers *callers = &machine->callers;
	char who[BLX__SUBJECT_TEXT_SIZE];

	if (command->session == 0 ||
		blx__openings_allow(
			&callers->openings, blx__subject_number(subject), machine->meta.time_ms) ||
		blx__callers_have(callers, command->session)) {
		return 0;
	}
	return blx__error_set(error, BLX_EBUSY,
		"%s began too many sessions; try again in some seconds, and make more than one "
		"write with each handle",
		blx__subject_text(subject, who));
}

static int stop_at_line(void *data, const struct blx__txn_line *line)
{
	(void)data;
	(void)line;
	return BLX_EEXIST;
}

/* A transaction without a path needs no right. Any subject could fill the log and the sessions with
 * them. */
static int check_not_empty(
	const struct blx__subject *subject, const struct blx__command *command, blx_error *error)
{
	char who[BLX__SUBJECT_TEXT_SIZE];

	if (blx__txn_each_line(command->body, command->body_len, stop_at_line, NULL) != 0) {
		return 0;
	}
	return blx__error_set(error, BLX_EPERM,
		"the transaction names no path, so no access rule allows it to %s",
		blx__subject_text(subject, who));
}

int blx__machine_may(struct blx__machine *machine, struct blx__machine *system,
	const struct blx__subject *subject, const struct blx__command *command,
	struct blx__effort *effort, blx_error *error)
{
	struct blx__permit permit;
	size_t bound = 0;
	int rv = 0;

	if (!blx__subject_is_bound(subject, system->has_rights)) {
		return 0;
	}
	blx__permit_begin(system, subject, &permit);
	if (permit.pass.is_bound && command->kind == BLX__COMMAND_TXN) {
		blx__machine_lock(machine);
		rv = blx__machine_admit(machine, &permit.pass, subject, command, &bound, error);
		if (rv == 0 && command->digest == 0) { /* the rest of a transaction may be empty */
			rv = check_not_empty(subject, command, error);
		}
		if (rv == 0) {
			rv = check_session(machine, subject, command, error);
		}
		blx__machine_unlock(machine);
	}
	effort->ns += (effort->lines + bound) * blx__pass_rules(&permit.pass) * BLX__ACCESS_RULE_NS;
	blx__permit_end(&permit);
	return rv;
}

int blx__machine_may_renew(struct blx__machine *machine, const struct blx__pass *pass,
	const struct blx__subject *subject, const uint8_t *key, size_t key_len, blx_error *error)
{
	unsigned left = BLX__MACHINE_BOUND_MAX;
	const struct blx__item *item;
	int rv = 0;

	blx__machine_lock(machine);
	item = find_denied(machine, pass, key, key_len, &left);
	if (item != NULL) {
		rv = refuse_bound(pass, subject, key, key_len, item, error);
	}
	blx__machine_unlock(machine);
	return rv;
}
