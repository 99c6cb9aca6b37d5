/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/serve/permit.h"

#include "cluster/group/group.h"
#include "core/base/assert.h"
#include "core/base/mem.h"
#include "core/base/texts.h"
#include "store/kv/path.h"
#include "store/machine/access/access.h"
#include "store/record/cluster/lease_record.h"
#include "store/machine/shard/shard_rule.h"
#include "store/machine/view_record.h"
#include "store/request/op.h"
#include "store/request/pair.h"
#include "store/request/update.h"
#include "store/watch/views_wire.h"

#include <blixard/call.h>
#include <blixard/record.h>
#include <stdio.h>
#include <string.h>

/* The directory of functions, as access rules name them. It has no values. */
#define CALLS ":calls"

/* Functions whose names begin with this reveal as much as the audit. */
#define OWN_FUNCTIONS "blixard."

/* The right that a request needs, and where. */
struct need {
	enum blx__right right;
	bool below; /* also at everything below the key */
	struct blx__key key;
};

/* ---- the keys of requests ------------------------------------------------------------ */

/* Each function returns false if the request names no key. Its performer then refuses it. */

static bool need_get(
	struct blx__group *group, const struct blx__request *request, struct need *need)
{
	struct blx__get get;

	(void)group;
	if (blx__get_get(request->body, request->body_len, &get) != 0) {
		return false;
	}
	need->right = BLX__RIGHT_READ;
	need->key.len = get.key_len;
	memcpy(need->key.bytes, get.key, get.key_len);
	return true;
}

static bool need_lease(
	struct blx__group *group, const struct blx__request *request, struct need *need)
{
	struct blx__reader reader = blx__reader_of(request->body, request->body_len);
	uint64_t id = blx__get_u64(&reader);

	(void)group;
	need->right = BLX__RIGHT_WRITE;
	need->key.len = BLX__LEASE_KEY_LEN;
	blx__lease_key(id, need->key.bytes);
	return blx__reader_done(&reader);
}

/* Totals reveal something about all values of the view, so the subject needs the right to the
 * directory that contains them. */
static void cover(const struct blx__pattern *pattern, struct need *need)
{
	need->below = blx__pattern_dir(pattern, &need->key.len);
	INVARIANT(need->key.len <= BLX__KEY_LEN_MAX);
	memcpy(need->key.bytes, pattern->key, need->key.len);
}

static bool need_view(
	struct blx__group *group, const struct blx__request *request, struct need *need)
{
	struct blx__views_spec spec;
	struct blx__view_spec view;
	uint8_t key[BLX__KEY_LEN_MAX + BLX__VIEWS_DIR_LEN + 1] = BLX__VIEWS_DIR;
	struct blx__item *item;
	uint64_t revision;
	bool ok;

	if (blx__views_spec_get(request->body, request->body_len, &spec) != 0 ||
		spec.name_len > BLX__KEY_LEN_MAX) {
		return false;
	}
	memcpy(key + BLX__VIEWS_DIR_LEN + 1, spec.name, spec.name_len);
	if (blx__machine_get(blx__group_machine(blx__group_system(group)), key,
		    BLX__VIEWS_DIR_LEN + 1 + spec.name_len, &item, &revision) != 0) {
		return false;
	}
	ok = blx__view_spec_parse(blx__item_value(item), item->value_len, &view, NULL) == 0;
	blx__item_unref(item);
	need->right = BLX__RIGHT_READ;
	if (ok) {
		cover(&view.pattern, need);
	}
	return ok;
}

/* Reads two names from the beginning of the body. Both become texts of at most size. */
static bool names_of(const struct blx__request *request, char *ret_first, char *ret_second)
{
	struct blx__reader reader = blx__reader_of(request->body, request->body_len);
	BLX__CLEANUP_FREE char *first = blx__get_text(&reader, BLX_CALL_NAME_SIZE - 1);
	BLX__CLEANUP_FREE char *second = blx__get_text(&reader, BLX_CALL_NAME_SIZE - 1);

	if (first == NULL || second == NULL) {
		return false;
	}
	memcpy(ret_first, first, strlen(first) + 1);
	memcpy(ret_second, second, strlen(second) + 1);
	return true;
}

static bool need_can_run(
	struct blx__group *group, const struct blx__request *request, struct need *need)
{
	char node[BLX_CALL_NAME_SIZE];
	char service[BLX_CALL_NAME_SIZE];

	(void)group;
	need->right = BLX__RIGHT_READ;
	return names_of(request, node, service) &&
	       blx__key_child("a service", ":services", service, &need->key, NULL) == 0;
}

static bool need_service_wait(
	struct blx__group *group, const struct blx__request *request, struct need *need)
{
	struct blx__reader reader = blx__reader_of(request->body, request->body_len);
	BLX__CLEANUP_FREE char *service = blx__get_text(&reader, BLX_NAME_SIZE - 1);

	(void)group;
	need->right = BLX__RIGHT_READ;
	return service != NULL &&
	       blx__key_child("a service", ":services", service, &need->key, NULL) == 0;
}

/* A host's list names the units and programs of all teams. */
static bool need_allow_list(
	struct blx__group *group, const struct blx__request *request, struct need *need)
{
	need->right = BLX__RIGHT_READ;
	need->below = true;
	need->key = (struct blx__key){.bytes = ":services", .len = sizeof ":services" - 1};
	return true;
}

/* The answer tells which files and users a host has. */
static bool need_preflight(
	struct blx__group *group, const struct blx__request *request, struct need *need)
{
	(void)need_allow_list(group, request, need);
	need->right = BLX__RIGHT_SVC;
	return true;
}

/* A unit without a service has no name that a rule could match. */
static bool need_release(
	struct blx__group *group, const struct blx__request *request, struct need *need)
{
	(void)group;
	(void)request;
	need->right = BLX__RIGHT_SVC;
	need->below = true;
	need->key = (struct blx__key){.bytes = ":services", .len = sizeof ":services" - 1};
	return true;
}

static bool need_call(
	struct blx__group *group, const struct blx__request *request, struct need *need)
{
	char member[BLX_CALL_NAME_SIZE];
	char function[BLX_CALL_NAME_SIZE];
	char dir[sizeof CALLS + BLX_CALL_NAME_SIZE];

	(void)group;
	need->right = BLX__RIGHT_WRITE;
	if (!names_of(request, member, function)) {
		return false;
	}
	(void)snprintf(dir, sizeof dir, CALLS "/%s", member);
	if (strncmp(function, OWN_FUNCTIONS, strlen(OWN_FUNCTIONS)) == 0) {
		*need = (struct need){.right = BLX__RIGHT_ADMIN, .below = true};
	} else if (blx__key_child("a function", dir, function, &need->key, NULL) != 0) {
		need->below = true; /* no rule can name such a function */
		need->key.len = 0;
	}
	return true;
}

/* No value is there, but rules can name the path. */
static bool need_metrics(
	struct blx__group *group, const struct blx__request *request, struct need *need)
{
	(void)group;
	(void)request;
	need->right = BLX__RIGHT_READ;
	need->key = (struct blx__key){.bytes = ":metrics", .len = sizeof ":metrics" - 1};
	return true;
}

static bool need_shards(
	struct blx__group *group, const struct blx__request *request, struct need *need)
{
	(void)group;
	(void)request;
	need->right = BLX__RIGHT_READ;
	need->below = true;
	need->key = (struct blx__key){.bytes = BLX__SHARDS_DIR, .len = sizeof BLX__SHARDS_DIR - 1};
	return true;
}

static const struct {
	uint8_t op;
	bool (*need)(
		struct blx__group *group, const struct blx__request *request, struct need *need);
} needs[] = {
	{BLX__OP_GET, need_get},
	{BLX__OP_LEASE_KEEP, need_lease},
	{BLX__OP_VIEW, need_view},
	{BLX__OP_CAN_RUN, need_can_run},
	{BLX__OP_ALLOW_LIST, need_allow_list},
	{BLX__OP_PREFLIGHT, need_preflight},
	{BLX__OP_SERVICE_WAIT, need_service_wait},
	{BLX__OP_RELEASE, need_release},
	{BLX__OP_CALL, need_call},
	{BLX__OP_METRICS, need_metrics},
	{BLX__OP_SHARDS, need_shards},
	{BLX__OP_LOCATE, need_get},
};

/* ---- decisions --------------------------------------------------------------------- */

/* Returns whether a member changes only its own keys, which needs no right. */
static bool is_of_own_keys(const struct blx__request *request)
{
	struct blx__update update;

	return request->op == BLX__OP_UPDATE && request->subject.kind == BLX__SUBJECT_MEMBER &&
	       blx__update_get(request->body, request->body_len, &update) == 0 &&
	       update.address[0] == '\0' && strcmp(update.name, request->subject.name) == 0;
}

/* Sets *need to the right that the request needs. Returns false if there is nothing to check
 * here. */
static bool need_of(struct blx__group *group, const struct blx__request *request, struct need *need)
{
	uint8_t kind = blx__op_row(request->op)->needs;
	size_t i;

	need->right = BLX__RIGHT_ADMIN;
	need->below = true;
	need->key.len = 0;
	if (kind != BLX__NEEDS_KEY) {
		return kind == BLX__NEEDS_ADMIN && !is_of_own_keys(request);
	}
	need->below = false;
	for (i = 0; needs[i].op != request->op; i++) {
		INVARIANT(i + 1 < sizeof needs / sizeof needs[0]);
	}
	return needs[i].need(group, request, need);
}

/* Returns BLX_EPERM if the pass does not allow what the request needs. */
static int check(struct blx__group *group, const struct blx__request *request,
	const struct blx__pass *pass, blx_error *error)
{
	struct need need;
	bool ok = !need_of(group, request, &need) ||
		  (need.below ? blx__pass_allows_below : blx__pass_allows)(
			  pass, need.right, need.key.bytes, need.key.len);

	if (!ok) {
		return blx__access_refuse(
			&request->subject, need.right, need.key.bytes, need.key.len, error);
	}
	/* A subject that has lost the right to a lock must not keep the lock by renewing its
	 * lease. */
	return request->op == BLX__OP_LEASE_KEEP
		       ? blx__machine_may_renew(blx__group_machine(group), pass, &request->subject,
				 need.key.bytes, need.key.len, error)
		       : 0;
}

static bool is_pair_or_admin(struct blx__request *request)
{
	char who[BLX__SUBJECT_TEXT_SIZE];
	bool ok = request->subject.is_admin || blx__subject_is_pair(&request->subject);

	if (!ok) {
		blx__request_fail(request, BLX_EPERM, "%s: %s is no paired cluster",
			blx__op_row(request->op)->name, blx__subject_text(&request->subject, who));
	}
	return ok;
}

/* The member may have applied that change before its restart, and have refused this subject. An
 * operation that members ask only for themselves names no subject, and no access rule binds it. A
 * leader may need the voter that fetches its snapshot to commit anything, and so to catch up. */
static bool may_have_lost_access(
	const struct blx__group *system, const struct blx__request *request)
{
	const struct blx__subject *subject = &request->subject;

	return blx__group_info(system)->lacks_access && !blx__group_info(system)->caught_up &&
	       blx__op_row(request->op)->askers != BLX__ASKER_MEMBER && !subject->is_admin &&
	       subject->kind != BLX__SUBJECT_SYSTEM && subject->kind != BLX__SUBJECT_MEMBER;
}

bool blx__request_permitted(struct blx__group *group, struct blx__request *request)
{
	struct blx__machine *machine = blx__group_machine(blx__group_system(group));
	struct blx__permit permit;
	blx_error why;
	int rv;

	if (may_have_lost_access(blx__group_system(group), request)) {
		blx__request_fail(request, BLX_ENOQUORUM,
			BLX__TEXT_NO_QUORUM
			": %s does not know whether the last change of clients or access rules is "
			"committed, and serves only administrators until it hears a leader",
			blx__group_own_name(group));
		return false;
	}
	if (blx__op_row(request->op)->needs == BLX__NEEDS_PAIR) {
		return is_pair_or_admin(request);
	}
	if (!blx__subject_is_bound(&request->subject, blx__machine_has_rules(machine))) {
		return true;
	}
	blx__error_clear(&why);
	blx__permit_begin(machine, &request->subject, &permit);
	rv = permit.pass.is_bound ? check(group, request, &permit.pass, &why) : 0;
	blx__permit_end(&permit);
	if (rv != 0) {
		blx__request_fail(request, rv, "%s", why.message);
	}
	return rv == 0;
}
