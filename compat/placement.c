/* SPDX-License-Identifier: Apache-2.0 */
/* Models, plans and reservations, with constraints as structs. */
#include "fields.h"
#include "record.h"

/* *ret_text is for blx_free(), and stays NULL without constraints. */
static int encode_constraints(
	const blx_constraint *constraints, size_t count, char **ret_text, blx_error *error)
{
	json_t *list;
	size_t i;
	int rv = 0;

	if (count == 0) {
		return 0;
	}
	if (constraints == NULL) {
		return blx__compat_fail(error, BLX_EINVAL,
			"place: constraints is NULL, but its count is %zu", count);
	}
	list = json_array();
	for (i = 0; rv == 0 && i < count; i++) {
		json_t *object = NULL;

		rv = blx__compat_struct_encode(
			blx__compat_constraint_fields, &constraints[i], &object, error);
		if (rv == 0 && json_array_append_new(list, object) != 0) {
			rv = blx__compat_no_memory(error, "place");
		}
	}
	if (rv == 0) {
		rv = blx__compat_json_text(list, ret_text, error);
	}
	json_decref(list);
	return rv;
}

/* ---- the model ------------------------------------------------------------------------ */

int blx_compat_place_model_read(blx_client *client, int consistent, uint32_t timeout_ms,
	blx_place_model **ret_model, blx_error *error)
{
	blx_read_opts read = blx__compat_read_opts(consistent, timeout_ms);

	return blx_place_model_read(client, &read, ret_model, error);
}

int blx_compat_place_model_add_node(
	blx_place_model *model, const char *name, const blx_node_info *info)
{
	blx_record *host = NULL;
	int rv = blx__compat_to_record(BLX_RECORD_HOST, info, &host, NULL);

	if (rv == 0) {
		rv = blx_place_model_add_node(model, name, host, NULL);
	}
	blx_record_free(host);
	return rv;
}

int blx_compat_place_model_add_use(
	blx_place_model *model, const char *node, const blx_compat_place_use *use)
{
	blx_compat_place_use old;
	char *constraints = NULL;
	int rv;

	BLX__COMPAT_OPTS(&old, use);
	rv = encode_constraints(old.constraints, old.constraints_count, &constraints, NULL);
	if (rv == 0) {
		blx_place_use today = {.size = sizeof today,
			.name = old.name,
			.group = old.group,
			.cpu = old.cpu,
			.memory = old.memory,
			.constraints = constraints};

		rv = blx_place_model_add_use(model, node, &today, NULL);
	}
	blx_free(constraints);
	return rv;
}

/* ---- requests ------------------------------------------------------------------------- */

struct request {
	blx_place_request today;
	char *constraints; /* owned */
};

static int convert_request(
	const blx_compat_place_request *from, struct request *to, blx_error *error)
{
	blx_compat_place_request old;
	int rv;

	if (from == NULL) {
		return blx__compat_fail(error, BLX_EINVAL, "place: request must not be NULL");
	}
	BLX__COMPAT_OPTS(&old, from);
	rv = encode_constraints(old.constraints, old.constraints_count, &to->constraints, error);
	to->today = (blx_place_request){.size = sizeof to->today,
		.name = old.name,
		.group = old.group,
		.cpu = old.cpu,
		.memory = old.memory,
		.strategy = old.strategy,
		.constraints = to->constraints};
	return rv;
}

int blx_compat_place(const blx_place_model *model, const blx_compat_place_request *request,
	blx_place_plan **ret_plan, blx_error *error)
{
	struct request converted = {.constraints = NULL};
	int rv = convert_request(request, &converted, error);

	if (rv == 0) {
		rv = blx_place(model, &converted.today, ret_plan, error);
	}
	blx_free(converted.constraints);
	return rv;
}

int blx_compat_reserve(blx_client *client, const blx_compat_place_request *request,
	uint64_t lease_id, uint32_t timeout_ms, char ret_node[BLX_NAME_MAX], blx_error *error)
{
	struct request converted = {.constraints = NULL};
	int rv = convert_request(request, &converted, error);

	rv = rv == 0 ? blx_reserve(client, &converted.today, lease_id, timeout_ms, ret_node, error)
		     : blx__compat_not_applied(error, rv);
	blx_free(converted.constraints);
	return rv;
}
