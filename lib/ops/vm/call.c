/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/vm/call.h"

#include "ops/base/status.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

void blx__vm_notice(const struct vm_call *call, const char *format, ...)
{
	char text[1024];
	va_list args;

	va_start(args, format);
	(void)vsnprintf(text, sizeof text, format, args);
	va_end(args);
	if (call->on_notice != NULL) {
		call->on_notice(text, call->data);
	}
}

int blx__vm_no_memory(blx_error *error)
{
	(void)blx__error_set(error, BLX_ENOMEM, "work on a VM: out of memory");
	return BLX_ENOMEM;
}

int blx__vm_read(const struct vm_call *call, int kind, blx_record **ret_record, blx_error *error)
{
	blx_read_opts opts = {.size = sizeof opts,
		.timeout_ms = blx__vm_left_ms(call),
		.consistency = BLX_READ_LINEARIZABLE};

	return blx_record_get(call->client, kind, call->name, &opts, ret_record, error);
}

int blx__vm_own_node(const struct vm_call *call, char ret_node[BLX_NAME_SIZE], blx_error *error)
{
	json_t *status = NULL;
	int rv = blx__status_read(call->client, blx__vm_left_ms(call), &status, error);

	(void)snprintf(ret_node, BLX_NAME_SIZE, "%s", blx__field_string(status, "name"));
	json_decref(status);
	return rv;
}

/* Takes the text, which may be NULL. */
static json_t *parse_result(char *text)
{
	BLX__JSON_LOCALE;
	json_t *value = json_loads(text, 0, NULL);

	blx_free(text);
	return value;
}

int blx__vm_ask_runner(
	const struct vm_call *call, const char *node, json_t **ret_runner, blx_error *error)
{
	char own[BLX_NAME_SIZE];
	char *text = NULL;
	int rv = node[0] == '\0' ? blx__vm_own_node(call, own, error) : 0;

	if (rv == 0) {
		rv = blx_vm_inspect(call->client, call->name, node[0] == '\0' ? own : node,
			blx__vm_left_ms(call), &text, error);
	}
	if (rv != 0) {
		return rv;
	}
	*ret_runner = parse_result(text);
	return *ret_runner != NULL ? 0 : blx__vm_no_memory(error);
}

json_t *blx__vm_get_json(const blx_record *vm, const char *field)
{
	char *text = NULL;

	(void)blx_record_json(vm, field, &text, NULL);
	return parse_result(text);
}

int blx__vm_set_json(blx_record *vm, const char *field, const json_t *value, blx_error *error)
{
	char *text = blx__json_text_dump(value, JSON_COMPACT | JSON_ENCODE_ANY);
	int rv = text != NULL ? blx_record_set_json(vm, field, text, error)
			      : blx__vm_no_memory(error);

	free(text);
	return rv;
}

int blx__vm_place_request(const char *name, const blx_record *vm, blx_place_request *ret_request,
	char **ret_constraints, blx_error *error)
{
	int rv = blx_record_json(vm, "constraints", ret_constraints, error);

	if (rv == 0) {
		*ret_request = (blx_place_request){.size = sizeof *ret_request,
			.name = name,
			.group = blx_record_text(vm, "group"),
			.cpu = blx_record_integer(vm, "cpu"),
			.memory = blx_record_integer(vm, "memory"),
			.constraints = *ret_constraints};
	}
	return rv;
}

bool blx__vm_is_stopped(const blx_record *vm)
{
	return blx_record_integer(vm, "wanted") != BLX_SERVICE_RUNNING &&
	       strcmp(blx_record_text(vm, "phase"), "Idle") == 0;
}
