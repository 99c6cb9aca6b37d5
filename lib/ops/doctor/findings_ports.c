/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/doctor/findings_ports.h"

#include "ops/base/json.h"

#include <blixard/record.h>
#include <stdio.h>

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

json_t *blx__summary_note_ports(json_t *taken, const blx_list_entry *entry, json_t *summary)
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

		len = len < sizeof "65535" ? len : 0;
		memcpy(number, at, len);
		number[len] = '\0';
		rival = json_object_get(taken, key);
		if (rival == NULL) {
			(void)json_object_set_nocheck(taken, key, name);
		} else if (rival != name) {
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
