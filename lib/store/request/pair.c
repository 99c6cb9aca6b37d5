/* SPDX-License-Identifier: Apache-2.0 */
#include "store/request/pair.h"

#include "core/os/address.h"
#include "store/kv/json.h"

#include <jansson.h>
#include <stdio.h>
#include <string.h>

#define SUBJECT_PREFIX "cluster/"

static json_t *host_write(const struct blx__host_at *host)
{
	json_t *pins = json_array();
	char text[BLX__PIN_TEXT_SIZE];
	unsigned i;

	for (i = 0; i < host->pins.count; i++) {
		if (json_array_append_new(
			    pins, json_string(blx__pin_text(&host->pins.list[i], text))) != 0) {
			json_decref(pins);
			return NULL;
		}
	}
	return json_pack("{s:s, s:o}", "address", host->address, "pins", pins);
}

char *blx__pair_text(const struct blx__pair *pair)
{
	char token[BLX__PIN_TEXT_SIZE];
	char id[BLX__CLUSTER_ID_TEXT];
	json_t *members = json_array();
	json_t *root;
	char *text;
	unsigned i;

	for (i = 0; i < pair->count; i++) {
		if (json_array_append_new(members, host_write(&pair->hosts[i])) != 0) {
			json_decref(members);
			return NULL;
		}
	}
	blx__cluster_id_text(pair->id, id);
	root = json_pack("{s:s, s:s, s:I, s:s, s:o}", "cluster_id", id, "cluster", pair->name,
		"index", (json_int_t)pair->index, "token", blx__pin_text(&pair->token, token),
		"members", members);
	text = blx__json_text(root, JSON_COMPACT);
	json_decref(root);
	return text;
}

/* The other cluster chooses the address, so it must not name a socket of this host. */
static bool host_read(const json_t *member, struct blx__host_at *host)
{
	const char *text = json_string_value(json_object_get(member, "address"));
	const char *role = json_string_value(json_object_get(member, "role"));
	struct blx__address address;
	const json_t *pin;
	size_t i;

	*host = (struct blx__host_at){.pins.count = 0};
	if (text == NULL || strlen(text) >= sizeof host->address ||
		blx__address_parse(text, &address, NULL) != 0 || address.is_unix ||
		(role != NULL && strcmp(role, "voter") != 0)) {
		return false;
	}
	memcpy(host->address, text, strlen(text));
	json_array_foreach(json_object_get(member, "pins"), i, pin)
	{
		if (host->pins.count < BLX__PINS_MAX &&
			json_string_length(pin) == BLX__PIN_TEXT_LEN &&
			blx__pin_parse(
				json_string_value(pin), &host->pins.list[host->pins.count])) {
			host->pins.count++;
		}
	}
	return host->pins.count > 0;
}

static bool pair_read(const json_t *root, struct blx__pair *pair)
{
	const char *id = json_string_value(json_object_get(root, "cluster_id"));
	const char *name = json_string_value(json_object_get(root, "cluster"));
	const json_t *token = json_object_get(root, "token");
	json_int_t index = json_integer_value(json_object_get(root, "index"));
	const json_t *member;
	size_t i;

	*pair = (struct blx__pair){.index = index > 0 ? (uint64_t)index : 0};
	if (id == NULL || !blx__cluster_id_parse(id, pair->id) || name == NULL ||
		strlen(name) >= sizeof pair->name ||
		(token != NULL &&
			(json_string_length(token) != BLX__PIN_TEXT_LEN ||
				!blx__pin_parse(json_string_value(token), &pair->token)))) {
		return false;
	}
	memcpy(pair->name, name, strlen(name));
	json_array_foreach(json_object_get(root, "members"), i, member)
	{
		if (pair->count < BLX__PAIR_HOSTS_MAX &&
			host_read(member, &pair->hosts[pair->count])) {
			pair->count++;
		}
	}
	return pair->count > 0;
}

bool blx__pair_parse(const void *text, size_t len, struct blx__pair *ret_pair)
{
	json_t *root =
		len > 0 && !blx__json_is_too_deep(text, len) ? blx__json_loadb(text, len, 0) : NULL;
	bool ok = pair_read(root, ret_pair);

	json_decref(root);
	return ok;
}

bool blx__pair_of_status(const char *status, struct blx__pair *ret_pair)
{
	bool ok = blx__pair_parse(status, strlen(status), ret_pair);

	ret_pair->index = 0; /* the status may show a configuration that is not committed */
	return ok;
}

bool blx__pair_has(const struct blx__pair *pair, const struct blx__pin *pin)
{
	unsigned i;

	for (i = 0; i < pair->count; i++) {
		if (blx__pins_have(&pair->hosts[i].pins, pin)) {
			return true;
		}
	}
	return false;
}

void blx__subject_pair_name(
	const uint8_t id[BLX__CLUSTER_ID_LEN], char ret_name[BLX__SUBJECT_NAME_SIZE])
{
	memset(ret_name, 0, BLX__SUBJECT_NAME_SIZE);
	strcpy(ret_name, SUBJECT_PREFIX);
	blx__cluster_id_text(id, ret_name + strlen(SUBJECT_PREFIX));
}

bool blx__subject_is_pair(const struct blx__subject *subject)
{
	return subject->kind == BLX__SUBJECT_CLIENT &&
	       strncmp(subject->name, SUBJECT_PREFIX, strlen(SUBJECT_PREFIX)) == 0;
}
