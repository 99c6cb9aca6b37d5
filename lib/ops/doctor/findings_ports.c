/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/doctor/findings_ports.h"

#include "core/base/hash.h"
#include "ops/base/json.h"

#include <blixard/record.h>
#include <stdio.h>
#include <stdlib.h>

/* A member has written the record of a service that has a node, so it has exactly these bytes, and
 * the names of its ports have no colon. Parsing each record again would cost much more. */
#define PORTS_BEGIN "\"ports\":{"

static json_t *summary_with_rival(json_t *summary, const char *number, json_t *rival)
{
	json_t *copy = json_copy(summary);

	if (json_object_set_new(copy, "shared_port", json_string(number)) != 0 ||
		json_object_set(copy, "shared_with", rival) != 0) {
		json_decref(copy);
		copy = NULL;
	}
	json_decref(summary);
	return copy;
}

static bool takes_ports_of_node(const json_t *summary)
{
	return json_object_get(summary, "has_ports") != NULL &&
	       json_object_get(summary, "owner") != NULL &&
	       json_object_get(summary, "address") == NULL &&
	       json_object_get(summary, "has_guest_address") == NULL;
}

/* Equal hashes of different ports only cost a second pass, so the key need not be secret. */
static uint64_t hash_of(const char *port)
{
	static const struct blx__hash_key key;

	return blx__hash(&key, port, strlen(port));
}

static int compare_hashes(const void *a, const void *b)
{
	uint64_t one = *(const uint64_t *)a;
	uint64_t other = *(const uint64_t *)b;

	return (one > other) - (one < other);
}

/* False: out of memory. */
static bool add_hash(struct taken_ports *taken, const char *port)
{
	if (taken->count == taken->capacity) {
		size_t capacity = taken->capacity + taken->capacity / 2 + 64;
		uint64_t *hashes = realloc(taken->hashes, capacity * sizeof *hashes);

		if (hashes == NULL) {
			return false;
		}
		taken->hashes = hashes;
		taken->capacity = capacity;
	}
	taken->hashes[taken->count++] = hash_of(port);
	return true;
}

bool blx__taken_ports_repeat(struct taken_ports *taken)
{
	size_t repeated = 0;

	if (taken->count > 0) {
		qsort(taken->hashes, taken->count, sizeof *taken->hashes, compare_hashes);
	}
	for (size_t i = 1; i < taken->count; i++) {
		if (taken->hashes[i] == taken->hashes[i - 1]) {
			taken->hashes[repeated++] = taken->hashes[i];
		}
	}
	taken->count = repeated;
	taken->names = repeated > 0 ? json_object() : NULL;
	return repeated > 0;
}

void blx__taken_ports_finish(struct taken_ports *taken)
{
	json_decref(taken->names);
	free(taken->hashes);
}

static bool may_repeat(const struct taken_ports *taken, const char *port)
{
	return taken->hashes == NULL ||
	       bsearch(&(uint64_t){hash_of(port)}, taken->hashes, taken->count, sizeof(uint64_t),
		       compare_hashes) != NULL;
}

json_t *blx__summary_note_ports(
	struct taken_ports *taken, const blx_list_entry *entry, json_t *summary)
{
	const char *at = takes_ports_of_node(summary) ? memmem(entry->value, entry->value_len,
								PORTS_BEGIN, strlen(PORTS_BEGIN))
						      : NULL;
	const char *end = (const char *)entry->value + entry->value_len;
	const char *owner = at != NULL ? blx__field_string(summary, "owner") : "";
	json_t *name = at != NULL ? blx__json_escaped(entry->name) : NULL;
	char key[BLX_NAME_SIZE + sizeof "65535"];

	end = name != NULL && strlen(owner) < BLX_NAME_SIZE ? memchr(at, '}', (size_t)(end - at))
							    : NULL;
	at = end != NULL ? at + strlen(PORTS_BEGIN) : NULL;
	while (summary != NULL && at != NULL &&
		(at = memchr(at, ':', (size_t)(end - at))) != NULL) {
		size_t len = strspn(++at, "0123456789");
		char *number = stpcpy(stpcpy(key, owner), ":");
		json_t *rival;

		if (len == 0 || at[0] == '0' || len >= sizeof "65535") {
			continue; /* "auto" */
		}
		memcpy(number, at, len);
		number[len] = '\0';
		rival = json_object_get(taken->names, key);
		if (taken->names == NULL && !add_hash(taken, key)) {
			json_decref(summary);
			summary = NULL;
		} else if (taken->names != NULL && rival == NULL && may_repeat(taken, key)) {
			(void)json_object_set_nocheck(taken->names, key, name);
		} else if (rival != NULL && rival != name) {
			summary = summary_with_rival(summary, number, rival);
		}
	}
	json_decref(name);
	return summary;
}

void blx__findings_check_ports(struct exam *exam, const char *name, const json_t *service)
{
	const json_t *unreachable = json_object_get(service, "unreachable_ports");
	const char *node;

	if (json_object_get(service, "has_ports") == NULL) {
		return;
	}
	node = blx__field_string(service, "owner");
	if (json_object_get(service, "shared_port") != NULL) {
		blx__exam_add(exam, WARNING, PORT_SHARED,
			"the services %s and %s both declare port %s, and both are on %s",
			blx__field_string(service, "shared_with"), name,
			blx__field_string(service, "shared_port"), node);
	}
	if (json_object_get(service, "is_ready") == NULL) {
		return;
	}
	for (size_t i = 0; i < json_array_size(unreachable); i++) {
		blx__exam_add(exam, WARNING, PORT_UNREACHABLE,
			"the service %s on %s does not listen on its port %s at the published "
			"address, "
			"as with a server on loopback only, so discovery omits that endpoint",
			name, node, json_string_value(json_array_get(unreachable, i)));
	}
	if (unreachable == NULL && json_object_get(service, "loopback_only") != NULL) {
		blx__exam_add(exam, WARNING, CHECK_LOOPBACK,
			"the check of the service %s on %s passes only on loopback, and fails at "
			"the "
			"published address",
			name, node);
	}
}
