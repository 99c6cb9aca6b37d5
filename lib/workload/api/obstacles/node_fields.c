/* SPDX-License-Identifier: Apache-2.0 */
/* Judges the secret of a node's fence agent, and its addresses. */
#include "workload/api/obstacles/inquiry.h"

#include "core/base/host_text.h"
#include "store/kv/json.h"

static void add_of_node(struct inquiry *inquiry, const char *node, bool blocks, json_t *obstacle)
{
	blx__inquiry_note_json(inquiry,
		json_array_append_new(json_object_get(obstacle, "nodes"), json_string(node)) |
			json_object_set_new(obstacle, "blocks", json_boolean(blocks)));
	blx__inquiry_add(inquiry, obstacle, NULL, NULL);
}

static void judge_secret(struct inquiry *inquiry, const char *node, const char *secret)
{
	if (secret[0] != '\0' && json_is_null(blx__inquiry_get(inquiry, "/:secrets/", secret))) {
		json_t *obstacle = blx__obstacle_create("", "fence",
			"cannot be powered off until there is the secret %s; see \"blixard secret "
			"put\"",
			secret);

		blx__inquiry_note_json(
			inquiry, json_object_set_new(obstacle, "secret", json_string(secret)));
		add_of_node(inquiry, node, true, obstacle);
	}
}

/* Returns whether the label has an address. */
static bool judge_label(struct inquiry *inquiry, const char *node, const char *host)
{
	bool is_valid =
		blx__is_host(host) && strcmp(host, "0.0.0.0") != 0 && strcmp(host, "::") != 0;

	if (host[0] != '\0' && !is_valid) {
		add_of_node(inquiry, node, true,
			blx__obstacle_create("", "address",
				"has no address for its services: " BLX__ADDRESS_LABEL
				" \"%s\" must "
				"be one IP address or a host name, without a port, a prefix or "
				"brackets",
				host));
	}
	return is_valid;
}

/* A router may translate the address, or the host may be about to get it. */
static void judge_presence(struct inquiry *inquiry, const char *node, const char *host)
{
	json_t *answer = NULL;

	if (inquiry->client == NULL) {
		return;
	}
	(void)blx__inquiry_ask(inquiry, node, json_pack("{s:[s]}", "addresses", host), &answer);
	if (json_is_false(json_array_get(json_object_get(answer, "addresses"), 0))) {
		add_of_node(inquiry, node, false,
			blx__obstacle_create("", "address",
				"has no interface with the address %s, so nothing reaches it there "
				"unless a router translates that",
				host));
	}
	json_decref(answer);
}

static int on_node(const blx_list_entry *entry, void *data)
{
	json_t *record = blx__json_loadb(entry->value, entry->value_len, 0);

	if (!blx__string_is(record, "fence_agent", "")) {
		judge_secret(data, entry->name, blx__string_at(record, "fence_secret"));
	}
	(void)judge_label(data, entry->name,
		blx__string_at(json_object_get(record, "labels"), BLX__ADDRESS_LABEL));
	json_decref(record);
	return 0;
}

void blx__obstacles_of_node_fields(struct inquiry *inquiry)
{
	const char *node;
	json_t *fields;

	json_object_foreach(json_object_get(inquiry->question, "nodes"), node, fields)
	{
		const char *label = blx__string_at(fields, BLX__ADDRESS_LABEL);
		char host[ENDPOINT_HOST_SIZE];

		judge_secret(inquiry, node, blx__string_at(fields, "fence_secret"));
		if (judge_label(inquiry, node, label)) {
			judge_presence(inquiry, node, label);
		}
		if (blx__host_split(blx__string_at(fields, "address"), host) != NULL) {
			judge_presence(inquiry, node, host);
		}
	}
	if (inquiry->is_of_all) {
		(void)blx__inquiry_list(inquiry, "/:nodes", on_node, inquiry);
	}
}
