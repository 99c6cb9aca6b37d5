/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/member/audit.h"

#include "cluster/group/group.h"
#include "core/base/log_event.h"
#include "core/base/mem.h"
#include "core/base/time.h"
#include "store/kv/path.h"
#include "store/machine/command.h"
#include "store/request/protocol.h"
#include "store/request/target.h"
#include "store/request/update.h"

#include <blixard/error.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define LIMIT_MS 60000

bool blx__log_limit_allows(struct blx__log_limit *limit, const struct blx__group *group)
{
	uint64_t now = blx__group_now_ns(group);

	if (now - limit->since_ns >= (uint64_t)LIMIT_MS * BLX__NS_PER_MS) {
		limit->since_ns = now;
		limit->told = 0;
	}
	if (limit->told == BLX__LOG_LIMIT_LINES) {
		limit->left_out++;
		return false;
	}
	limit->told++;
	if (limit->left_out > 0) {
		blx__log(BLX__LOG_WARN, "cluster", "%s: %llu lines were left out here",
			blx__group_own_name(group), (unsigned long long)limit->left_out);
		limit->left_out = 0;
	}
	return true;
}

/* The cluster records that a write changes. */
struct written {
	char path[BLX__PATH_TEXT_SIZE]; /* the first changed path */
	bool removed;                   /* the first path was removed */
	unsigned count;
};

static int on_op(void *data, const struct blx__txn_line *line)
{
	struct written *written = data;

	/* Records that programs maintain for themselves (views, leases) do not matter to an
	 * operator. */
	static const char *const dirs[] = {":services", ":nodes", ":migrations", ":config",
		":reservations", ":vms", ":pools", ":acl", ":tokens", ":clients", ":pairs",
		":zones", ":deployments", ":jobs"};
	size_t i;

	for (i = 0; i < sizeof dirs / sizeof dirs[0] && line->kind != BLX__TXN_GET; i++) {
		size_t len = strlen(dirs[i]);

		if (line->key_len >= len && memcmp(line->key, dirs[i], len) == 0) {
			if (written->count == 0) {
				(void)blx__path_format(line->key, line->key_len, written->path);
				written->removed = line->kind != BLX__TXN_PUT &&
						   line->kind != BLX__TXN_PUT_WHILE;
			}
			written->count++;
			break;
		}
	}
	return 0;
}

/* A transaction also ends well if its guards fail, as those of a dry run do. */
static bool took_else_branch(const struct blx__response *response)
{
	struct blx__reader reader = blx__reader_of(response->body, response->body_len);
	struct blx__txn_result_head head;

	return response->code == 0 && response->body_len > 0 &&
	       blx__txn_result_head_get(&reader, &head) == 0 && !head.succeeded;
}

/* Describes the branch that was taken. Returns false if the write is not worth a line. */
static bool what_written(const struct blx__request *request, const struct blx__response *response,
	char *ret_text, size_t size)
{
	bool is_else = took_else_branch(response);
	BLX__CLEANUP_FREE struct written *written = NULL;
	struct blx__command command;
	struct blx__txn_reader txn;

	if (request->is_plain ||
		blx__command_decode(request->body, request->body_len, &command) != 0 ||
		blx__txn_read(command.body, command.body_len, true, &txn, NULL) != 0 ||
		!(is_else ? txn.has_else && txn.else_ops.system : txn.ops.system)) {
		return false;
	}
	written = blx__calloc(1, sizeof *written);
	if (written == NULL ||
		blx__txn_each_op(command.body, command.body_len, is_else, on_op, written) != 0 ||
		written->count == 0) {
		return false;
	}
	(void)snprintf(ret_text, size, "%s %.400s%s", written->removed ? "remove" : "write",
		written->path, written->count > 1 ? " and more" : "");
	return true;
}

/* Describes a change of a member's address or keys. */
static bool what_updated(const struct blx__request *request, char *ret_text, size_t size)
{
	struct blx__update update;

	if (blx__update_get(request->body, request->body_len, &update) != 0 ||
		!blx__name_valid(update.name)) {
		return false;
	}
	(void)snprintf(ret_text, size, "change the %s of the member %s",
		update.address[0] != '\0' ? "address" : "keys", update.name);
	return true;
}

static bool what_asked(const struct blx__request *request, const struct blx__response *response,
	char *ret_text, size_t size)
{
	static const char *const verbs[] = {[BLX__OP_PROMOTE] = "promote",
		[BLX__OP_DEMOTE] = "demote",
		[BLX__OP_REMOVE] = "remove",
		[BLX__OP_TRANSFER] = "hand leadership to"};
	struct blx__target target;

	if (request->op == BLX__OP_WRITE) {
		return what_written(request, response, ret_text, size);
	}
	if (request->op == BLX__OP_UPDATE) {
		return what_updated(request, ret_text, size);
	}
	if (request->op == BLX__OP_SNAP_MAKE) {
		(void)snprintf(ret_text, size, "save all values in a snapshot");
		return true;
	}
	if (request->op == BLX__OP_ROTATE) {
		(void)snprintf(ret_text, size, "replace the key of this member");
		return true;
	}
	if (request->op >= sizeof verbs / sizeof verbs[0] || verbs[request->op] == NULL) {
		return false;
	}
	if (blx__target_decode(request->body, request->body_len, &target) != 0 ||
		(target.name[0] != '\0' && !blx__name_valid(target.name))) {
		return false;
	}
	(void)snprintf(ret_text, size, "%s the member %s%s", verbs[request->op],
		target.name[0] != '\0' ? target.name : "that has most of the log",
		target.is_forced ? " by force" : "");
	return true;
}

/* Writes the id of a write, which its retries share. Other requests have none. */
static void request_id(const struct blx__request *request, char ret_text[BLX_REQUEST_SIZE])
{
	struct blx__command command;

	ret_text[0] = '\0';
	if (request->op == BLX__OP_WRITE &&
		blx__command_decode(request->body, request->body_len, &command) == 0) {
		blx__command_id(command.session, command.seq, ret_text);
	}
}

static void log_asked(const struct blx__audit *audit, const struct blx__request *request,
	const struct blx__response *response, const char *what)
{
	const char *own = blx__group_own_name(audit->group);
	const char *result = response->code == 0 ? "done" : blx_err_name(response->code);
	struct blx__subject subject = request->subject;
	char who[BLX__SUBJECT_TEXT_SIZE];
	char origin[BLX__SUBJECT_ORIGIN_SIZE];
	char id[BLX_REQUEST_SIZE];
	char revision[24];
	struct blx__log_field fields[] = {{"SUBJECT", blx__subject_text(&subject, who)},
		{"ORIGIN", origin}, {"OPERATION", what}, {"REQUEST", id}, {"REVISION", revision},
		{"RESULT", result}};
	struct blx__log_event event = {
		.kind = response->code == BLX_EPERM ? BLX__LOGGED_REFUSAL : BLX__LOGGED_REQUEST,
		.member = own,
		.request = id,
		.code = response->code,
		.more = fields,
		.more_count = sizeof fields / sizeof fields[0]};

	(void)snprintf(subject.member, sizeof subject.member, "%s", own);
	(void)blx__subject_origin(&subject, origin);
	request_id(request, id);
	(void)snprintf(revision, sizeof revision, "%" PRIu64, response->revision);
	blx__log_event(&event, "%s: %s asked to %.300s: %s", own, who, what, result);
}

void blx__audit_request(struct blx__audit *audit, const struct blx__request *request,
	const struct blx__response *response)
{
	const struct blx__op_row *row = blx__op_row(request->op);
	char what[512];

	if (!what_asked(request, response, what, sizeof what)) {
		if (response->code != BLX_EPERM || row == NULL) {
			return;
		}
		(void)snprintf(what, sizeof what, "%s: %.*s", row->name, (int)response->message_len,
			response->message != NULL ? response->message : "");
	}
	if (blx__log_limit_allows(
		    response->code == BLX_EPERM ? &audit->refused : &audit->asked, audit->group)) {
		log_asked(audit, request, response, what);
	}
}
