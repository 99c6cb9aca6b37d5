/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/service/data_define.h"

#include "store/record/service/data_dir.h"
#include "store/record/service/on_node.h"
#include "store/record/service/unit_of.h"
#include "store/record/table/names.h"

#include <stdio.h>
#include <string.h>

#define COUNT(list) (sizeof(list) / sizeof((list)[0]))

static bool is(const char *a, const char *b)
{
	return strcmp(a, b) == 0;
}

static bool begins(const char *text, const char *prefix)
{
	return strncmp(text, prefix, strlen(prefix)) == 0;
}

static bool is_within(const char *path, const char *dir)
{
	return begins(path, dir) && (path[strlen(dir)] == '\0' || path[strlen(dir)] == '/');
}

/* ---- one declaration ------------------------------------------------------------- */

/* Each directory has one spelling, so that paths can be compared. */
static const char *path_fault(const char *path)
{
	if (path[0] != '/') {
		return "the path must be absolute";
	}
	if (is(path, "/") || is_within(path, "/proc") || is_within(path, "/sys") ||
		is_within(path, "/dev")) {
		return "the path must be a directory of the service, such as /srv/db; for a "
		       "device, "
		       "name its mount point";
	}
	for (const char *at = path; *at != '\0'; at++) {
		if ((unsigned char)*at < ' ' || *at == 0x7f) {
			return "the path must have no control characters";
		}
		if (is_within(at, "/") || is_within(at, "/.") || is_within(at, "/..")) {
			return "the path must have no \"//\", \".\" or \"..\", and no \"/\" at its "
			       "end";
		}
	}
	return NULL;
}

static const char *data_fault(const struct blx__data *data)
{
	static const char chars[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
				    "0123456789_.-";
	int kinds = (data->shared != 0) + (data->drbd[0] != '\0') + (data->replicated != 0);

	if (data->none && (data->path[0] != '\0' || kinds > 0 || data->allow_late_writes)) {
		return "\"none\" must stand alone";
	}
	if (data->path[0] == '\0') {
		return kinds > 0 || data->allow_late_writes
			       ? "the path is missing; example: /srv/db,shared"
			       : NULL;
	}
	if (kinds > 1) {
		return "give only one of shared, drbd and replicated";
	}
	if (data->allow_late_writes && !blx__data_risks_late_writes(blx__data_kind(data))) {
		return "allow-late-writes is only for shared and drbd";
	}
	if (data->drbd[strspn(data->drbd, chars)] != '\0' || data->drbd[0] == '-' ||
		data->drbd[0] == '.' || is(data->drbd, "all")) {
		return "drbd must name one resource, such as r0";
	}
	return path_fault(data->path);
}

/* Returns the rest of a sentence that begins with the part. Each host refuses further units. */
static const char *part_fault(const char *unit, const struct blx__service *service, size_t i)
{
	static const char *const of_host[] = {"-.mount", "usr.mount", "run.mount", "blixard.",
		"blixard@", "blixard-agentd.", "blixard-guard.", "dbus.", "dbus-broker.",
		"systemd-", "user@"};
	const char *part = service->parts[i];
	const char *suffix = strrchr(part, '.');

	if (!blx__unit_name_ok(part) || suffix[-1] == '@' ||
		!(is(suffix, ".service") || is(suffix, ".mount"))) {
		return "must be a unit such as srv-db.mount or lvm-db.service";
	}
	if (is(part, unit)) {
		return "is the unit of the service itself";
	}
	if (begins(part, "blixard-drbd@")) {
		return "follows from the data: declare it as PATH,drbd=NAME";
	}
	for (size_t k = 0; k < COUNT(of_host); k++) {
		if (begins(part, of_host[k])) {
			return "belongs to the host itself";
		}
	}
	for (size_t k = 0; k < i; k++) {
		if (is(part, service->parts[k])) {
			return "is given twice";
		}
	}
	return NULL;
}

static const char *service_fault(const struct blx__service *service)
{
	if (service->vm || blx__service_is_job(service) || service->copy_of[0] != '\0') {
		return "a VM, a job or a copy cannot have that";
	}
	if (service->shared) {
		return "only an exclusive service can have that, and this one is shared";
	}
	return blx__manager_is(service->manager, "system")
		       ? NULL
		       : "only a unit of the system's service manager can have that";
}

bool blx__data_is_valid(
	const char *name, const struct blx__service *service, char ret_why[BLX__DETAIL_MAX])
{
	bool has_path = service->data.path[0] != '\0';
	const char *fault = data_fault(&service->data);
	char unit[BLX_UNIT_NAME_SIZE];

	if (fault != NULL) {
		(void)snprintf(ret_why, BLX__DETAIL_MAX, "data: %s", fault);
		return false;
	}
	fault = has_path || service->parts_count > 0 ? service_fault(service) : NULL;
	if (fault != NULL) {
		(void)snprintf(
			ret_why, BLX__DETAIL_MAX, "%s: %s", has_path ? "data" : "parts", fault);
		return false;
	}
	for (size_t i = 0; i < service->parts_count; i++) {
		blx__unit_of(name, service, unit);
		fault = part_fault(unit, service, i);
		if (fault != NULL) {
			(void)snprintf(ret_why, BLX__DETAIL_MAX, "parts: \"%.80s\" %s",
				service->parts[i], fault);
			return false;
		}
	}
	return true;
}

/* ---- a change -------------------------------------------------------------------- */

static bool has_same_parts(const struct blx__service *a, const struct blx__service *b)
{
	bool is_same = a->parts_count == b->parts_count;

	for (size_t i = 0; is_same && i < a->parts_count; i++) {
		is_same = is(a->parts[i], b->parts[i]);
	}
	return is_same;
}

bool blx__data_is_unchanged(const struct blx__service *before, const struct blx__service *after)
{
	return blx__data_is_same(&before->data, &after->data) &&
	       before->data.allow_late_writes == after->data.allow_late_writes &&
	       has_same_parts(before, after);
}

bool blx__data_needs_stop(const struct blx__service *before, const struct blx__service *after)
{
	if (blx__data_is_unchanged(before, after) || blx__service_is_at_rest(before)) {
		return false;
	}
	return before->data.path[0] != '\0' || before->migration[0] != '\0' ||
	       !has_same_parts(before, after);
}

static void forget_nodes(struct blx__service *service)
{
	memset(service->data_nodes, 0, sizeof service->data_nodes);
	service->data_nodes_count = 0;
}

void blx__data_carry_over(const struct blx__service *before, struct blx__service *after)
{
	enum blx__data_kind was = blx__data_kind(&before->data);
	enum blx__data_kind kind = blx__data_kind(&after->data);
	const char *writer = before->data_stamp.node;

	if (blx__data_is_same(&before->data, &after->data)) {
		return;
	}
	memset(after->data_accepted, 0, sizeof after->data_accepted); /* of another directory */
	memset(after->data_left, 0, sizeof after->data_left);
	after->data_left_count = 0;
	if (kind == BLX__DATA_NONE) {
		memset(&after->data_stamp, 0, sizeof after->data_stamp);
	}
	if (kind == BLX__DATA_NONE || kind == BLX__DATA_SHARED) {
		forget_nodes(after);
	} else if (was == BLX__DATA_NONE && before->owner[0] != '\0' &&
		   before->seen == BLX_SERVICE_RUNNING) {
		blx__data_set_only_node(after, before->owner);
	} else if (writer[0] != '\0' && kind != was &&
		   (was == BLX__DATA_SHARED || blx__data_is_current(before, writer))) {
		blx__data_set_only_node(after, writer);
	} else if (kind == BLX__DATA_LOCAL && before->data_nodes_count > 1) {
		blx__data_set_only_node(after, before->data_nodes[0]);
	}
}

void blx__data_lose_trace(struct blx__service *service)
{
	memset(service->data_accepted, 0, sizeof service->data_accepted);
	if (blx__data_stamp_is_moved(&service->data_stamp)) { /* it may have moved on since */
		memset(service->data_stamp.identity, 0, sizeof service->data_stamp.identity);
	}
	if (service->data_stamp.id != 0 && blx__data_kind(&service->data) != BLX__DATA_LOCAL) {
		forget_nodes(service);
	}
}

void blx__data_recover(struct blx__service *service)
{
	enum blx__data_kind kind = blx__data_kind(&service->data);

	if (kind != BLX__DATA_NONE && kind != BLX__DATA_SHARED && service->data_stamp.id == 0) {
		/* Its first start may have followed, on a host that this cluster does not know. */
		service->data_stamp = blx__data_stamp_of_lost(service->seen_node);
	}
	blx__data_lose_trace(service);
	forget_nodes(service);
	if (kind == BLX__DATA_NONE) { /* see blx__data_is_chosen() */
		memset(service->prefer, 0, sizeof service->prefer);
	}
}

bool blx__data_forget_node(struct blx__service *service, const char *node)
{
	struct blx__data_tie tie = blx__data_tie_of(service);
	bool is_accepted = is(service->data_accepted, node);
	bool has_run_there = tie.cause == BLX__TIE_FIRST && is(tie.nodes[0], node) &&
			     is(service->seen_node, node);

	if (!is_accepted && !has_run_there && !blx__data_is_current(service, node)) {
		return false;
	}
	if (is_accepted) {
		memset(service->data_accepted, 0, sizeof service->data_accepted);
	}
	blx__data_remove_node(service, node);
	/* Without a stamp, the next start would count as the first, and take any directory. */
	if (tie.cause != BLX__TIE_NONE && blx__data_kind(&service->data) != BLX__DATA_SHARED &&
		service->data_stamp.id == 0 && service->data_nodes_count == 0) {
		service->data_stamp = blx__data_stamp_of_lost(node);
	}
	return true;
}

bool blx__data_lacks_node(const struct blx__service *service)
{
	return blx__data_kind(&service->data) == BLX__DATA_LOCAL &&
	       service->data_nodes_count == 0 && service->data_stamp.id != 0 &&
	       !blx__data_stamp_is_blank(&service->data_stamp);
}

/* ---- two services ---------------------------------------------------------------- */

static bool have_common_value(const struct blx__constraint *a, const struct blx__constraint *b)
{
	for (size_t i = 0; i < a->values_count * b->values_count; i++) {
		if (is(a->values[i / b->values_count], b->values[i % b->values_count])) {
			return true;
		}
	}
	return false;
}

/* Only a list of nodes counts. Labels change without a write of either service. */
static bool may_meet(const struct blx__service *a, const struct blx__service *b)
{
	for (size_t i = 0; i < a->constraints_count * b->constraints_count; i++) {
		const struct blx__constraint *of_a = &a->constraints[i / b->constraints_count];
		const struct blx__constraint *of_b = &b->constraints[i % b->constraints_count];

		if (of_a->kind == BLX__CONSTRAINT_ON_NODE &&
			of_b->kind == BLX__CONSTRAINT_ON_NODE && !have_common_value(of_a, of_b)) {
			return false;
		}
	}
	return true;
}

const char *blx__data_clash(const struct blx__service *a, const struct blx__service *b)
{
	if (a->data.path[0] == '\0' || b->data.path[0] == '\0' || !may_meet(a, b)) {
		return NULL;
	}
	if (is_within(a->data.path, b->data.path) || is_within(b->data.path, a->data.path)) {
		return b->data.path;
	}
	return a->data.drbd[0] != '\0' && is(a->data.drbd, b->data.drbd) ? b->data.drbd : NULL;
}
