/* SPDX-License-Identifier: Apache-2.0 */
/* The public functions of placement that take records or JSON. plan/ does the work. */
#include "placement/api.h"

#include "core/base/mem.h"
#include "core/base/opts.h"
#include "store/kv/json.h"
#include "store/record/table/fields.h"
#include "store/record/service/ports.h"
#include "store/record/table/public.h"
#include "store/record/table/value.h"

#include <string.h>

void blx_place_use_init(blx_place_use *use)
{
	if (use != NULL) {
		*use = (blx_place_use)BLX_PLACE_USE_INIT;
	}
}

void blx_place_node_init(blx_place_node *node)
{
	if (node != NULL) {
		*node = (blx_place_node)BLX_PLACE_NODE_INIT;
	}
}

void(blx_place_request_init)(blx_place_request *request)
{
	blx__opts_init_first(request, offsetof(blx_place_request, ports));
}

void blx_place_verdict_init(blx_place_verdict *verdict)
{
	if (verdict != NULL) {
		*verdict = (blx_place_verdict)BLX_PLACE_VERDICT_INIT;
	}
}

void blx_place_move_init(blx_place_move *move)
{
	if (move != NULL) {
		*move = (blx_place_move)BLX_PLACE_MOVE_INIT;
	}
}

/* ---- constraints ------------------------------------------------------------------------ */

/* Reads the list as a field of a service, so that the same rules apply. */
static int read_constraints(const char *json, struct blx__service *to, blx_error *error)
{
	json_t *list = blx__json_loads(json, JSON_REJECT_DUPLICATES);
	json_t *root;
	int rv;

	if (!json_is_array(list)) {
		json_decref(list);
		return blx__error_set(error, BLX_EINVAL,
			"place: constraints must be a JSON list, such as [{\"kind\": \"node\", "
			"\"values\": [\"n1\"]}]");
	}
	root = json_pack("{s:o}", "constraints", list);
	if (root == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "place: out of memory");
	}
	rv = blx__record_read(blx__record_of(BLX_RECORD_SERVICE), root, to, error);
	json_decref(root);
	return rv;
}

/* json NULL: none. */
static int parse_constraints(const char *json,
	struct blx__constraint ret_list[BLX__CONSTRAINTS_MAX], size_t *ret_count, blx_error *error)
{
	BLX__CLEANUP_FREE struct blx__service *service = NULL;
	int rv;

	if (json == NULL) {
		*ret_count = 0;
		return 0;
	}
	service = blx__calloc(1, sizeof *service);
	if (service == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "place: out of memory");
	}
	rv = read_constraints(json, service, error);
	if (rv == 0) {
		memcpy(ret_list, service->constraints, sizeof service->constraints);
		*ret_count = service->constraints_count;
	}
	return rv;
}

/* ---- requests --------------------------------------------------------------------------- */

/* json NULL: none. */
static int parse_ports(const char *json, struct blx__host_ports *ret_ports, blx_error *error)
{
	struct blx__service_use use = {.ports_count = 0};
	bool nomem = false;
	json_t *object =
		json != NULL ? blx__json_parse(json, strlen(json), JSON_REJECT_DUPLICATES, &nomem)
			     : NULL;
	const char *must_be =
		json != NULL ? blx__ports_read(object, use.ports, &use.ports_count) : NULL;

	json_decref(object);
	if (must_be != NULL) {
		return nomem ? blx__error_set(error, BLX_ENOMEM, "place: out of memory")
			     : blx__error_set(
				       error, BLX_EINVAL, "place: ports must be %s", must_be);
	}
	*ret_ports = blx__host_ports_of_use(&use);
	return 0;
}

int blx__place_ask_of(
	const blx_place_request *from, struct blx__place_ask **ret_ask, blx_error *error)
{
	struct blx__place_ask *ask;
	blx_place_request opts;
	int rv;

	if (BLX__OPTS(&opts, from, BLX_PLACE_REQUEST_INIT, error) != 0) {
		return BLX_EINVAL;
	}
	ask = blx__calloc(1, sizeof *ask);
	if (ask == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "place: out of memory");
	}
	ask->request = (struct blx__place_request){.name = opts.name,
		.group = opts.group,
		.cpu = opts.cpu,
		.memory = opts.memory,
		.strategy = opts.strategy,
		.constraints = ask->constraints};
	rv = parse_constraints(
		opts.constraints, ask->constraints, &ask->request.constraints_count, error);
	rv = rv != 0 ? rv : parse_ports(opts.ports, &ask->request.ports, error);
	if (rv != 0) {
		blx__free(ask);
		return rv;
	}
	*ret_ask = ask;
	return 0;
}

int blx_place(const blx_place_model *model, const blx_place_request *request,
	blx_place_plan **ret_plan, blx_error *error)
{
	BLX__ENTER(error);

	struct blx__place_ask *ask;
	int rv;

	if (model == NULL || request == NULL || ret_plan == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "place: model, request and ret_plan must not be NULL");
	}
	*ret_plan = NULL;
	rv = blx__place_ask_of(request, &ask, error);
	if (rv != 0) {
		return rv;
	}
	ask->request.data = blx__model_data_tie(model, ask->request.name);
	rv = blx__place(model, &ask->request, ret_plan, error);
	blx__free(ask);
	return rv;
}

/* ---- the model -------------------------------------------------------------------------- */

static int put_node(blx_place_model *model, const char *name, const blx_record *record,
	int (*put)(blx_place_model *, const char *, const struct blx__host *), blx_error *error)
{
	BLX__ENTER(error);

	BLX__CLEANUP_FREE struct blx__host *host = NULL;
	int rv;

	if (model == NULL || name == NULL || name[0] == '\0') {
		return blx__error_set(error, BLX_EINVAL,
			"place: model must not be NULL, and name must not be empty");
	}
	host = blx__calloc(1, sizeof *host);
	if (host == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "place: out of memory");
	}
	rv = blx__record_unwrap(record, BLX_RECORD_HOST, host, error);
	if (rv == 0) {
		rv = put(model, name, host);
		blx__record_clear(BLX_RECORD_HOST, host);
		rv = rv == 0 ? 0 : blx__error_set(error, rv, "place: %s", blx_strerror(rv));
	}
	return rv;
}

int blx_place_model_add_node(
	blx_place_model *model, const char *name, const blx_record *record, blx_error *error)
{
	return put_node(model, name, record, blx__model_add_node, error);
}

int blx_place_model_set_node(
	blx_place_model *model, const char *name, const blx_record *record, blx_error *error)
{
	return put_node(model, name, record, blx__model_change_node, error);
}

int blx_place_model_add_use(
	blx_place_model *model, const char *node, const blx_place_use *use, blx_error *error)
{
	BLX__ENTER(error);

	BLX__CLEANUP_FREE struct blx__place_ask *ask = NULL;
	struct blx__place_use own;
	blx_place_use opts;
	int rv;

	if (model == NULL || node == NULL || use == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "place: model, node and use must not be NULL");
	}
	if (BLX__OPTS(&opts, use, BLX_PLACE_USE_INIT, error) != 0) {
		return BLX_EINVAL;
	}
	if (opts.name == NULL || opts.name[0] == '\0' || opts.cpu < 0 || opts.memory < 0) {
		return blx__error_set(error, BLX_EINVAL,
			"place: a use needs a name, and its amounts must not be negative");
	}
	ask = blx__calloc(1, sizeof *ask);
	if (ask == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "place: out of memory");
	}
	own = (struct blx__place_use){.name = opts.name,
		.group = opts.group,
		.cpu = opts.cpu,
		.memory = opts.memory,
		.constraints = ask->constraints};
	rv = parse_constraints(opts.constraints, ask->constraints, &own.constraints_count, error);
	if (rv != 0) {
		return rv;
	}
	rv = blx__model_add_use(model, node, &own);
	return rv == 0 ? 0
		       : blx__error_set(error, rv, "place: %s",
				 rv == BLX_ENOENT   ? "there is no such node"
				 : rv == BLX_EINVAL ? "the sum of the node's uses would overflow"
						    : blx_strerror(rv));
}

int blx_place_model_remove_use(
	blx_place_model *model, const char *node, const char *name, blx_error *error)
{
	BLX__ENTER(error);

	struct blx__plan_node *found;

	if (model == NULL || node == NULL || name == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "place: model, node and name must not be NULL");
	}
	found = blx__model_node(model, node);
	if (found == NULL) {
		return blx__error_set(error, BLX_ENOENT, "place: there is no node %.64s", node);
	}
	return blx__model_remove_use(model, found, name)
		       ? 0
		       : blx__error_set(
				 error, BLX_ENOENT, "place: %.64s has no use %.64s", node, name);
}

int blx_place_model_use_at(
	const blx_place_model *model, const char *node, size_t i, blx_place_use *ret_use)
{
	blx_place_use use = BLX_PLACE_USE_INIT;
	const struct blx__plan_node *found;
	const struct blx__plan_use *from;

	if (model == NULL || node == NULL || ret_use == NULL ||
		BLX__OUT_CHECK(ret_use, BLX_PLACE_USE_INIT, NULL) != 0) {
		return BLX_EINVAL;
	}
	found = blx__model_node(model, node);
	if (found == NULL || i >= found->uses_count) {
		return found == NULL ? BLX_ENOENT : BLX_EINVAL;
	}
	from = &found->uses[i];
	use.name = blx__word_text(&model->words, from->name);
	use.group = from->group != 0 ? blx__word_text(&model->words, from->group) : NULL;
	use.cpu = from->cpu;
	use.memory = from->memory;
	BLX__OUT(ret_use, &use);
	return 0;
}
