/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/group/vet.h"

#include "cluster/group/impl.h"
#include "cluster/group/version.h"
#include "core/base/format.h"
#include "core/base/time.h"
#include "store/machine/access/access_effects.h"
#include "store/machine/command.h"
#include "store/machine/region/region.h"
#include "store/machine/rules.h"
#include "store/machine/shard/catalog.h"
#include "store/machine/shard/ledger_command.h"
#include "store/record/table/added.h"
#include "store/record/table/own_keys.h"
#include "store/record/rule/rule.h"
#include "store/record/cluster/settings.h"
#include "store/record/rule/together.h"
#include "store/request/account.h"

#include <string.h>

/* The first version in which settings may have the unit h. */
#define SETTING_HOURS_VERSION 4

/* Refuses a command that some members of the cluster could not apply. */
static int check_version(struct blx__group *group, const struct blx__ext *ext, blx_error *error)
{
	if (ext->len == 0 || blx__ext_check(ext, blx__format_items(BLX__FORMAT_COMMAND,
							 blx__group_version(group))) == 0) {
		return 0;
	}
	return blx__error_set(error, BLX_EVERSION,
		"some members are too old for this write; upgrade all members (see \"blixard "
		"cluster status\")");
}

/* Without a map nobody opens a gate that was left closed, and that gate would refuse the first map.
 */
static bool has_map(const struct blx__group *group)
{
	return group->info.system != NULL || blx__ledger_get(blx__group_inside(group).ledger,
						     blx__ledger_key(BLX__LEDGER_MAP)) != NULL;
}

/* Refuses a command of the ledger that its sender may not give. A part of a transaction has the
 * subject of its write, whose rights are checked like those of any write. The server has checked
 * that a voter sent it. */
static int check_verb(struct blx__group *group, const struct blx__subject *subject, uint8_t verb,
	blx_error *error)
{
	struct blx__group *system = blx__group_system(group);
	enum blx__sender sender = blx__ledger_verb_sender(verb);
	bool may = subject->kind == BLX__SUBJECT_SYSTEM || sender == BLX__SENDER_MEMBER ||
		   (sender == BLX__SENDER_HOLDER && subject->kind == BLX__SUBJECT_MEMBER &&
			   system->info.ops->may_hold(system, subject->name));

	if (group->info.system == NULL && blx__group_version(group) < BLX__FORMAT_GROUPS) {
		return blx__error_set(error, BLX_EVERSION,
			"some members are too old for shards and regions; upgrade all members");
	}
	if (verb == BLX__VERB_CLOSE && !has_map(group)) {
		return blx__error_set(error, BLX__ELOCKED, "the cluster has no shards yet");
	}
	return may ? 0
		   : blx__error_set(error, BLX_EPERM,
			     "this member may neither move slots nor end transactions");
}

/* The rules for agents bind only the subject of a member. A member that named a client instead
 * would be bound by no rule. Only voters can name an administrator. */
static int check_own(struct blx__group *group, struct blx__subject *subject, blx_error *error)
{
	bool is_unnamed = subject->kind == BLX__SUBJECT_UNKNOWN && group->info.system == NULL;

	if (is_unnamed &&
		!blx__format_has(BLX__FORMAT_CALL, blx__group_version(group), BLX__CALL_SUBJECT)) {
		return 0;
	}
	/* The sender has not yet applied the version that lets it name a subject. */
	if (is_unnamed && subject->member[0] != '\0') {
		subject->kind = BLX__SUBJECT_MEMBER;
		memcpy(subject->name, subject->member, sizeof subject->name);
	}
	return subject->is_admin || subject->kind == BLX__SUBJECT_SYSTEM ||
			       subject->kind == BLX__SUBJECT_MEMBER
		       ? 0
		       : blx__error_set(error, BLX_EPERM, "a member writes only in its own name");
}

/* A pair may have fenced the cluster while this member was down. The write is repeated while the
 * member catches up, and fails if the system group stays without a leader. */
static int refuse_unknown_role(const struct blx__group *system, blx_error *error)
{
	uint64_t election_ns = 2 * BLX__NS_PER_MS * (uint64_t)system->info.opts.election_timeout_ms;
	bool is_leaderless =
		system->info.leader == 0 && system->info.leaderless_since_ns != 0 &&
		blx__group_now_ns(system) - system->info.leaderless_since_ns > election_ns;

	return blx__error_set(error, is_leaderless ? BLX_ENOQUORUM : BLX__ELOCKED,
		"%s has heard no leader of group 0 since its start, and a paired cluster may have "
		"become the primary meanwhile; start a majority of the voters",
		system->info.identity->name);
}

static int check_role(
	const struct blx__group *system, const struct blx__command *command, blx_error *error)
{
	const struct blx__region *region = blx__machine_region(system->info.machine);
	int rv = blx__region_check_write(
		region, BLX__FORMAT, command->body, command->body_len, error);

	if (rv != 0) {
		blx__region_name_voters(region, blx__group_inside(system).tree, error);
	} else if (!system->info.caught_up && blx__machine_has_pairs(system->info.machine)) {
		rv = refuse_unknown_role(system, error);
	}
	return rv;
}

/* A member that forwards a step cannot speak for the system. But only voters send steps, and only
 * for the deciders do these lack a session. */
static void correct_subject(struct blx__subject *subject, const struct blx__command_first *first)
{
	subject->lacks_svc = false;
	subject->lacks_vm = false;
	if (first->verb >= 0 && first->command.kind == BLX__COMMAND_OWN) {
		*subject = (struct blx__subject){.kind = BLX__SUBJECT_SYSTEM};
	}
}

/* Checks what a group with only some services cannot check when it applies a client's write. */
static int check_services(struct blx__group *group, struct blx__subject *subject,
	const struct blx__command *command, const struct blx__tree *tree, blx_error *error)
{
	struct blx__rules_txn txn = {.tree = (struct blx__tree *)(uintptr_t)tree,
		.revision = BLX__REVISION_PENDING,
		.data = command->body,
		.len = command->body_len,
		.subject = subject,
		.units = &group->info.catalog->units};
	struct blx__permit permit;
	int rv = 0;

	if (group->info.system != NULL && !group->info.system->info.caught_up) {
		return blx__error_set(
			error, BLX__ELOCKED, "the member does not know the nodes yet");
	}
	if (group->info.system != NULL) {
		blx__permit_begin(group->info.system->info.machine, subject, &permit);
		rv = blx__rules_note_rights(&txn, &permit.pass, subject);
		blx__permit_end(&permit);
	}
	rv = rv != 0 ? rv : blx__rules_admit_across(&txn, error);
	return rv == BLX_ENOMEM ? blx__error_set(error, rv, "write: out of memory") : rv;
}

/* No group has all sharded services, so none can check this when it applies the write. */
static int check_effects(struct blx__group *group, const struct blx__subject *subject,
	const struct blx__command *command, const struct blx__tree *tree, blx_error *error)
{
	struct blx__effects_view view = {
		.tree = tree, .may_lack_services = !blx__catalog_is_whole(group->info.catalog)};
	int rv = blx__access_check_effects(blx__group_system(group)->info.machine, &view, subject,
		command->body, command->body_len, error);

	return rv == BLX_ENOMEM ? blx__error_set(error, rv, "write: out of memory") : rv;
}

static int check_records(struct blx__group *group, struct blx__request *request,
	const struct blx__command_first *first, blx_error *error)
{
	uint64_t lease_min_ns = BLX__LEASE_ELECTIONS * BLX__NS_PER_MS *
				(uint64_t)group->info.opts.election_timeout_ms;
	const struct blx__command *command = &first->command;
	bool is_sharded =
		group->info.catalog != NULL &&
		(blx__catalog_is_sharded(group->info.catalog) || group->info.system != NULL);
	bool has_services = is_sharded && command->kind == BLX__COMMAND_TXN &&
			    blx__txn_has_op(command->body, command->body_len, blx__rule_concerns);
	bool has_effects =
		is_sharded && command->kind == BLX__COMMAND_TXN &&
		blx__subject_is_bound(&request->subject,
			blx__machine_has_rules(blx__group_system(group)->info.machine)) &&
		blx__txn_has_op(command->body, command->body_len, blx__access_has_effects);
	struct blx__image *image;
	int rv = 0;

	if (!has_services && !has_effects && first->together == NULL) {
		return 0;
	}
	image = is_sharded ? blx__catalog_pin(group->info.catalog)
			   : blx__machine_pin(group->info.machine);
	if (image == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "write: out of memory");
	}
	if (has_services) {
		rv = check_services(
			group, &request->subject, command, blx__image_tree(image), error);
	}
	if (rv == 0 && has_effects) {
		rv = check_effects(
			group, &request->subject, command, blx__image_tree(image), error);
	}
	if (rv == 0 && first->together != NULL) {
		rv = blx__together_check(first->together, first->together_len,
			blx__image_tree(image), lease_min_ns, error);
	}
	blx__image_unref(image);
	return rv;
}

struct added {
	uint32_t version;
	const struct blx__tree *tree; /* NULL: the subject may not put an own key back */
	blx_error *error;
};

static int check_added_line(void *data, const struct blx__txn_line *line)
{
	const struct added *added = data;
	const struct blx__item *item = NULL;

	if (blx__added_check_put(line, added->version, NULL) == 0) {
		return 0;
	}
	if (added->tree != NULL) {
		item = blx__tree_get(added->tree, line->key, line->key_len);
	}
	return item != NULL ? blx__own_keys_check_put(line, blx__item_value(item), item->value_len,
				      added->version, added->error)
			    : blx__added_check_put(line, added->version, added->error);
}

/* Refuses a record that some members of the cluster could not read. An own key may be put back, but
 * not by a client under access rules: that one could remove it in a write that is still in flight,
 * and so put it back after the version has risen. */
static int check_added(struct blx__group *group, const struct blx__subject *subject,
	const struct blx__command *command, blx_error *error)
{
	struct added added = {.version = blx__group_version(group), .error = error};

	if (added.version >= BLX__FORMAT) {
		return 0;
	}
	if (command->kind == BLX__COMMAND_OWN ||
		!blx__subject_is_bound(
			subject, blx__machine_has_rules(blx__group_system(group)->info.machine))) {
		added.tree = blx__group_inside(group).tree;
	}
	return blx__txn_each_line(command->body, command->body_len, check_added_line, &added);
}

int blx__vet_write(struct blx__group *group, struct blx__request *request, blx_error *error)
{
	struct blx__command_first first;
	int rv = blx__command_check_first(request->body, request->body_len, &first, error);

	if (rv != 0) {
		/* A member of a later version may have applied an earlier copy. */
		request->is_at_fault = rv != BLX_ENOMEM && rv != BLX_EVERSION;
		return rv;
	}
	request->is_plain = first.verb < 0 && !first.is_system;
	correct_subject(&request->subject, &first);
	rv = check_version(group, &first.command.ext, error);
	if (rv == 0 && first.verb >= 0) {
		rv = check_verb(group, &request->subject, (uint8_t)first.verb, error);
	} else if (rv == 0 && first.command.kind == BLX__COMMAND_OWN) {
		rv = check_own(group, &request->subject, error);
	}
	/* The system group refuses when it applies. The slots of the others move back to it. */
	if (rv == 0 && group->info.system != NULL && first.command.kind != BLX__COMMAND_LEDGER) {
		rv = check_role(group->info.system, &first.command, error);
	}
	if (rv == 0) {
		rv = blx__machine_may(group->info.machine, blx__group_system(group)->info.machine,
			&request->subject, &first.command, &first.effort, error);
	}
	if (rv == 0 && blx__trace_is_wanted(&first.command)) {
		rv = blx__trace_receive(group, request, &first.command, error);
	}
	if (rv != 0) {
		return rv;
	}
	request->effort = first.effort;
	rv = blx__account_charge(request, first.effort.ns, error);
	/* The deciders change no setting, and claim each address that they give to a VM. */
	if (rv != 0 || !first.is_system || request->subject.kind == BLX__SUBJECT_SYSTEM) {
		return rv;
	}
	if (first.command.kind == BLX__COMMAND_TXN &&
		blx__group_version(group) < SETTING_HOURS_VERSION) {
		rv = blx__txn_check_puts(
			first.command.body, first.command.body_len, blx__setting_v3_check, error);
	}
	if (rv == 0) {
		rv = check_added(group, &request->subject, &first.command, error);
	}
	return rv != 0 ? rv : check_records(group, request, &first, error);
}
