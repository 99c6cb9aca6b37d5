/* SPDX-License-Identifier: Apache-2.0 */
/* Asks a node for its list of allowed units, and compares definitions with it. */
#include "workload/api/allow_ask.h"

#include "client/handle/client.h"
#include "client/kit/deadline.h"
#include "client/kit/status.h"
#include "core/base/codec.h"
#include "core/base/error.h"
#include "core/base/format.h"
#include "core/base/mem.h"
#include "core/base/opts.h"
#include "store/kv/json.h"
#include "systemd/units/allow_needs.h"

#include <blixard/service.h>
#include <blixard/text.h>
#include <string.h>

#define WHAT "read the list of allowed units"

static void on_problem(void *data, size_t line, bool is_error, const char *message)
{
}

static int take_answer(const struct blx__answer *answer, struct blx__host_list *list)
{
	struct blx__reader reader = blx__reader_of(answer->body, answer->body_len);
	BLX__CLEANUP_FREE char *fault = blx__get_text(&reader, BLX_ERROR_MESSAGE_SIZE);
	size_t len = 0;
	const uint8_t *text = blx__get_bytes(&reader, answer->body_len, &len);
	int rv;

	if (!blx__reader_done(&reader) || fault == NULL) {
		return BLX_EPROTO;
	}
	(void)blx_text_escape(fault, strlen(fault), list->fault, sizeof list->fault);
	list->text = blx__strndup(len > 0 ? (const char *)text : "", len);
	rv = list->text != NULL ? blx__allow_rules_parse(text, len, "the list", on_problem, NULL,
					  &list->rules, NULL)
				: BLX_ENOMEM;
	return rv == BLX_EINVAL ? BLX_EPROTO : rv;
}

void blx__host_list_finish(struct blx__host_list *list)
{
	blx__allow_rules_finish(&list->rules);
	blx__free(list->text);
}

int blx__host_list_read(blx_client *client, const char *node, uint32_t timeout_ms,
	struct blx__host_list *ret_list, blx_error *error)
{
	struct blx__buf body;
	struct blx__ask ask = {
		.op = BLX__OP_ALLOW_LIST, .timeout_ms = timeout_ms, .encoded = &body, .what = WHAT};
	struct blx__answer answer;
	int rv;

	*ret_list = (struct blx__host_list){.text = NULL};
	blx__buf_init(&body);
	blx__put_text(&body, node);
	rv = blx__client_call(client, &ask, &answer, error);
	if (rv == 0 && (rv = take_answer(&answer, ret_list)) != 0) {
		blx__host_list_finish(ret_list);
		(void)blx__error_set(error, rv, WHAT " of %.64s: %s", node, blx_strerror(rv));
	}
	blx__answer_finish(&answer);
	return rv;
}

/* Adds the lines to the lists of root. */
static int add_lines(const struct blx__host_list *list, json_t *services, json_t *root)
{
	int rv = blx__allow_needs_find(&list->rules, services, json_object_get(root, "forbidden"));

	return rv != 0 ? rv : blx__allow_rules_list(&list->rules, json_object_get(root, "rules"));
}

static int compare(const struct blx__host_list *list, const char *node, const char *services,
	char **ret_json, blx_error *error)
{
	json_t *records = blx__json_loads(services, 0);
	json_t *root = json_pack("{s:s, s:[], s:[]}", "fault", list->fault, "forbidden", "rules");
	int rv = !json_is_object(records) ? BLX_EINVAL
		 : root == NULL           ? BLX_ENOMEM
					  : add_lines(list, records, root);
	char *text = rv == 0 ? blx__json_text(root, JSON_COMPACT) : NULL;

	json_decref(records);
	json_decref(root);
	if (text == NULL) {
		rv = rv != 0 ? rv : BLX_ENOMEM;
		return blx__error_set(error, rv, WHAT " of %.64s: %s", node,
			rv == BLX_EINVAL ? "services must be a JSON object" : blx_strerror(rv));
	}
	*ret_json = text;
	return 0;
}

/* An older member does not know the operation. */
static int check_version(blx_client *client, uint32_t timeout_ms, blx_error *error)
{
	json_t *status = NULL;
	int rv = blx__status_load(client, timeout_ms, &status, error);

	rv = rv != 0 ? rv
		     : blx__status_check_version(
			       status, BLX__FORMAT_FITNESS, WHAT ":", " first", error);
	json_decref(status);
	return rv;
}

int blx_allow_list_ask(blx_client *client, const char *node, const char *services,
	uint32_t timeout_ms, char **ret_json, blx_error *error)
{
	BLX__ENTER(error);

	uint64_t until_ns = blx__until_ns(timeout_ms);
	struct blx__host_list list;
	int rv;

	if (client == NULL || node == NULL || ret_json == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, WHAT ": client, node and ret_json must not be NULL");
	}
	rv = check_version(client, blx__left_ms(until_ns), error);
	rv = rv != 0 ? rv : blx__host_list_read(client, node, blx__left_ms(until_ns), &list, error);
	if (rv == 0) {
		rv = compare(&list, node, services != NULL ? services : "{}", ret_json, error);
		blx__host_list_finish(&list);
	}
	return rv;
}
