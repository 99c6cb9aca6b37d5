/* SPDX-License-Identifier: Apache-2.0 */
/* Questions about a service: whether it is on a node, and whether it could run there. */
#include <blixard/service.h>

#include "client/api/read.h"
#include "client/handle/client.h"
#include "client/kit/await.h"
#include "client/kit/change.h"
#include "client/kit/load.h"
#include "core/base/codec.h"
#include "core/base/error.h"
#include "core/base/mem.h"
#include "core/base/opts.h"
#include "core/base/texts.h"
#include "workload/api/deployment_vip.h"
#include "workload/api/service.h"
#include "placement/place.h"
#include "store/kv/json.h"
#include "store/record/deployment/deployment.h"

#include <blixard/deployment.h>
#include <blixard/placement.h>
#include <blixard/region.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>

/* The records of any other cluster name nodes that run nothing, or those of its source. */
static int check_primary(blx_client *client, uint32_t timeout_ms, blx_error *error)
{
	blx_error why = BLX_ERROR_INIT;
	char *text = NULL;
	int rv = blx_region_status(client, timeout_ms, &text, &why);
	json_t *status = rv == 0 ? blx__json_loads(text, 0) : NULL;
	const char *role = json_string_value(json_object_get(status, "role"));

	if (rv == BLX_ENOSYS) { /* a member that knows no regions cannot follow one */
		rv = 0;
	} else if (rv != 0) {
		blx__error_copy(error, &why);
	} else if (status == NULL) {
		rv = blx__error_set(
			error, BLX_ENOMEM, "check the node of a service: out of memory");
	} else if (role != NULL && strcmp(role, "primary") != 0) {
		rv = blx__error_set(error, BLX_EREADONLY,
			"check the node of a service: this cluster runs none; ask the primary");
	}
	json_decref(status);
	blx_free(text);
	return rv;
}

int blx_service_is_on(blx_client *client, const char *name, const char *node, uint32_t timeout_ms,
	int *ret_is, blx_error *error)
{
	BLX__ENTER(error);

	BLX__CLEANUP_FREE struct blx__service *service = blx__calloc(1, sizeof *service);
	uint64_t until_ns = blx__until_ns(timeout_ms);
	bool is;
	int rv;

	if (client == NULL || name == NULL || node == NULL || ret_is == NULL) {
		return blx__error_set(error, BLX_EINVAL,
			"check the node of a service: client, name, node and ret_is must not be "
			"NULL");
	}
	if (service == NULL) {
		return blx__error_set(
			error, BLX_ENOMEM, "check the node of a service: out of memory");
	}
	rv = blx__record_load_consistent(
		client, BLX_RECORD_SERVICE, name, timeout_ms, service, NULL, error);
	if (rv != 0) {
		return rv == BLX_ENOENT ? blx__service_absent(error, name) : rv;
	}
	is = strcmp(service->node, node) == 0;
	blx__record_clear(BLX_RECORD_SERVICE, service);
	rv = is ? check_primary(client, blx__left_ms(until_ns), error) : 0;
	if (rv == 0) {
		*ret_is = is;
	}
	return rv;
}

struct verdict {
	const char *name;
	const char *node;
	struct blx__buf reasons; /* against the node, one on each line */
	char remark[BLX__DETAIL_MAX];
};

static void add_line(struct blx__buf *text, const char *line)
{
	blx__buf_append(text, line, strlen(line));
	blx__buf_append(text, "\n", 1);
}

static bool has_line(const struct blx__buf *text, const char *line)
{
	size_t len = strlen(line);

	for (size_t at = 0; at + len < text->len; at++) {
		if ((at == 0 || text->data[at - 1] == '\n') && text->data[at + len] == '\n' &&
			memcmp(text->data + at, line, len) == 0) {
			return true;
		}
	}
	return false;
}

/* Adds the reasons against the node that follow from the records. */
static int judge(const blx_place_model *model, const char *name, const struct blx__service *service,
	const char *node, struct blx__buf *text, blx_error *error)
{
	struct blx__place_request request = blx__place_request_of(name, service);
	blx_place_verdict verdict = {.size = sizeof verdict};
	char reason[BLX_PLACE_REASON_SIZE];
	blx_place_plan *plan = NULL;
	bool there = false;
	size_t i;
	size_t k;
	int rv;

	request.ignores_units = true; /* the node's member is asked */
	rv = blx__place(model, &request, &plan, error);
	for (i = 0; plan != NULL && blx_place_plan_at(plan, i, &verdict) == 0; i++) {
		if (strcmp(verdict.node, node) != 0) {
			continue;
		}
		there = true;
		for (k = 0; k < verdict.reasons; k++) {
			if (blx_place_plan_reason(plan, i, k, reason) == 0) {
				add_line(text, reason);
			}
		}
	}
	blx_place_plan_free(plan);
	if (rv != 0 && rv != BLX_ENOPLACE) {
		return rv;
	}
	return there ? 0 : blx__error_set(error, BLX_ENOENT, "there is no node %s", node);
}

/* The address of a deployment goes only to a node with a ready copy. */
static int judge_vip(blx_client *client, const struct blx__service *vip, uint64_t until_ns,
	struct verdict *verdict, blx_error *error)
{
	blx_read_opts opts = blx__read_linearizable(blx__left_ms(until_ns));
	char reason[BLX_PLACE_REASON_SIZE];
	char *text = NULL;
	int rv = blx_deployment_status(client, vip->copy_of, &opts, &text, error);
	json_t *status = rv == 0 ? blx__json_loads(text, 0) : NULL;

	if (rv == 0 && status == NULL) {
		rv = blx__error_set(
			error, BLX_ENOMEM, "check whether a service can run: out of memory");
	}
	if (rv == 0 &&
		blx__ready_copy_on(json_object_get(status, "copies"), verdict->node)[0] == '\0') {
		(void)snprintf(reason, sizeof reason, "has no ready copy of %s", vip->copy_of);
		add_line(&verdict->reasons, reason);
	}
	json_decref(status);
	blx_free(text);
	return rv;
}

/* The member of such a node may not be able to read the service, so the record must answer. */
static bool lacks_lease(const blx_place_model *model, const char *name)
{
	const struct blx__plan_node *node = blx__model_node(model, name);

	return node != NULL && node->lacks_lease;
}

/* Returns whether to ask the member again. It may not know the state of the unit yet, or its
 * replica may not have the service that this call has just read. */
static bool is_to_come(int code)
{
	return code == BLX_EBUSY || code == BLX_ENOENT;
}

/* Adds a line to the text if the member refuses. Otherwise keeps what it says. */
static int take_answer(const struct blx__answer *answer, struct verdict *verdict, blx_error *error)
{
	struct blx__reader reader = blx__reader_of(answer->body, answer->body_len);
	uint32_t reason = blx__get_u32(&reader);
	BLX__CLEANUP_FREE char *why = blx__get_text(&reader, BLX__DETAIL_MAX);

	if (!blx__reader_done(&reader) || why == NULL) {
		return blx__error_set(error, BLX_EPROTO,
			"check whether a service can run: the answer is malformed");
	}
	if (reason == BLX_REASON_ACCEPTED) {
		(void)snprintf(verdict->remark, sizeof verdict->remark, "%s", why);
	} else if (!has_line(&verdict->reasons, why)) { /* the member reads the record, too */
		add_line(&verdict->reasons, why);
	}
	return 0;
}

/* The longest pause before the node's member is asked again. */
#define ASK_PAUSE_MS 50

static int ask_once(struct blx__await *await, blx_error *error)
{
	struct verdict *verdict = await->data;
	struct blx__buf body;
	struct blx__ask ask = {.op = BLX__OP_CAN_RUN,
		.timeout_ms = blx__left_ms(await->until_ns),
		.encoded = &body,
		.what = "can a service run"};
	struct blx__answer answer;
	int rv;

	blx__buf_init(&body);
	blx__put_text(&body, verdict->node);
	blx__put_text(&body, verdict->name);
	rv = blx__client_call(await->client, &ask, &answer, error);
	if (rv == 0) {
		rv = take_answer(&answer, verdict, error);
	}
	blx__answer_finish(&answer);
	return is_to_come(rv) ? BLX__AWAIT_PENDING : rv;
}

/* Asks the node's own member whether it can run the unit. */
static int ask_member(
	blx_client *client, uint64_t until_ns, struct verdict *verdict, blx_error *error)
{
	struct blx__await await = {.client = client,
		.until_ns = until_ns,
		.poll_ms = ASK_PAUSE_MS,
		.check = ask_once,
		.data = verdict};
	int rv = blx__await(&await, error);

	if (rv == BLX_ENOTMEMBER || rv == BLX_ENOSYS) {
		add_line(&verdict->reasons, "no member that runs services");
		rv = 0;
	}
	return rv;
}

/* ---- a deployment --------------------------------------------------------------- */

/* The copies that stand for a deployment. Empty: there is none. */
struct stand_ins {
	char there[BLX_NAME_SIZE];   /* on the node; the next copy would get its resources */
	char current[BLX_NAME_SIZE]; /* of the last version, if possible on the node */
};

static int stand_ins_find(blx_client *client, const struct verdict *verdict,
	const blx_read_opts *opts, struct stand_ins *found, blx_error *error)
{
	char *text = NULL;
	int rv = blx_deployment_status(client, verdict->name, opts, &text, error);
	json_t *status = rv == 0 ? blx__json_loads(text, 0) : NULL;
	const json_t *copies = json_object_get(status, "copies");

	for (size_t i = 0; i < json_array_size(copies); i++) {
		json_t *version = NULL;
		const char *name = "";
		const char *node = "";
		bool is_there;

		(void)json_unpack(json_array_get(copies, i), "{s:s, s:s, s:o}", "name", &name,
			"node", &node, "version", &version);
		is_there = strcmp(node, verdict->node) == 0;
		if (is_there) {
			(void)snprintf(found->there, sizeof found->there, "%s", name);
		}
		if (json_equal(version, json_object_get(status, "version")) &&
			(is_there || found->current[0] == '\0')) {
			(void)snprintf(found->current, sizeof found->current, "%s", name);
		}
	}
	if (rv == 0 && status == NULL) {
		rv = blx__error_set(
			error, BLX_ENOMEM, "check whether a service can run: out of memory");
	}
	json_decref(status);
	blx_free(text);
	return rv;
}

static int template_load(blx_client *client, const char *name, const blx_read_opts *opts,
	struct blx__service *ret_template, blx_error *error)
{
	BLX__CLEANUP_FREE struct blx__deployment *record = blx__calloc(1, sizeof *record);
	char path[sizeof BLX__DEPLOYMENTS_DIR + 2 + BLX_NAME_SIZE];
	blx_value *value = NULL;
	int rv;

	if (record == NULL) {
		return blx__error_set(
			error, BLX_ENOMEM, "check whether a service can run: out of memory");
	}
	(void)snprintf(path, sizeof path, "/" BLX__DEPLOYMENTS_DIR "/%s", name);
	rv = blx_get(client, path, opts, &value, NULL, error);
	rv = rv != 0 ? rv
		     : blx__deployment_decode(
			       blx_value_data(value), blx_value_len(value), record, error);
	rv = rv != 0 ? rv
		     : blx__deployment_template(
			       name, blx__deployment_target(record), ret_template, error);
	blx__deployment_finish(record);
	blx_value_free(value);
	return rv;
}

/* Loads the service, or else the template of the deployment with that name. */
static int subject_load(blx_client *client, const struct verdict *verdict, uint64_t until_ns,
	struct blx__service *service, struct stand_ins *stand_ins, blx_error *error)
{
	const char *name = verdict->name;
	blx_read_opts opts = blx__read_linearizable(blx__left_ms(until_ns));
	int rv = blx__record_load(client, BLX_RECORD_SERVICE, name, &opts, service, NULL, error);

	if (rv == 0) {
		(void)snprintf(stand_ins->current, sizeof stand_ins->current, "%s", name);
	}
	if (rv == BLX_ENOENT && blx__deployment_name_check(name, NULL) == 0) {
		opts.timeout_ms = blx__left_ms(until_ns);
		rv = template_load(client, name, &opts, service, error);
		rv = rv == BLX_EPERM ? BLX_ENOENT : rv;
		rv = rv != 0 ? rv : stand_ins_find(client, verdict, &opts, stand_ins, error);
	}
	return rv == BLX_ENOENT ? blx__service_absent(error, name) : rv;
}

/* ---- either --------------------------------------------------------------------- */

int blx_service_can_run(blx_client *client, const char *name, const char *node, uint32_t timeout_ms,
	char **ret_text, blx_error *error)
{
	BLX__ENTER(error);

	BLX__CLEANUP_FREE struct blx__service *service = blx__calloc(1, sizeof *service);
	uint64_t until_ns = blx__until_ns(timeout_ms);
	blx_place_model *model = NULL;
	struct verdict verdict = {.name = name, .node = node};
	struct stand_ins stand_ins = {.there = ""};
	blx_read_opts opts;
	int rv;

	if (client == NULL || name == NULL || node == NULL || ret_text == NULL) {
		return blx__error_set(error, BLX_EINVAL,
			"check whether a service can run: client, name, node and ret_text must not "
			"be NULL");
	}
	if (service == NULL) {
		return blx__error_set(
			error, BLX_ENOMEM, "check whether a service can run: out of memory");
	}
	*ret_text = NULL;
	blx__buf_init(&verdict.reasons);
	rv = subject_load(client, &verdict, until_ns, service, &stand_ins, error);
	if (rv == 0) {
		opts = blx__read_linearizable(blx__left_ms(until_ns));
		rv = blx_place_model_read(client, &opts, &model, error);
	}
	if (rv == 0) {
		rv = judge(model, stand_ins.there[0] != '\0' ? stand_ins.there : name, service,
			node, &verdict.reasons, error);
	}
	if (rv == 0 && blx__service_is_vip(service)) {
		rv = judge_vip(client, service, until_ns, &verdict, error);
	}
	if (rv == 0 && !lacks_lease(model, node) && stand_ins.current[0] != '\0') {
		verdict.name = stand_ins.current;
		rv = ask_member(client, until_ns, &verdict, error);
	}
	if (rv == 0 && verdict.reasons.len > 0) {
		*ret_text = blx__strndup((const char *)verdict.reasons.data, verdict.reasons.len);
		rv = blx__error_set(
			error, BLX_ENOPLACE, BLX__TEXT_TARGET_CANNOT "%s on %s", name, node);
	} else if (rv == 0 && service->vm && stand_ins.current[0] != '\0') {
		*ret_text = blx__strdup(verdict.remark);
	}
	blx_place_model_free(model);
	blx__record_clear(BLX_RECORD_SERVICE, service);
	blx__buf_finish(&verdict.reasons);
	return rv;
}
