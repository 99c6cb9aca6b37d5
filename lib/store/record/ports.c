/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/ports.h"

#include <stdlib.h>
#include <string.h>

#define LETTERS "abcdefghijklmnopqrstuvwxyz"

bool blx__port_name_ok(const char *name)
{
	size_t len = strspn(name, LETTERS "0123456789-");

	return name[len] == '\0' && len < BLX__PORT_NAME_SIZE && strpbrk(name, LETTERS) != NULL &&
	       name[0] != '-' && name[len - 1] != '-' && strstr(name, "--") == NULL;
}

static int by_name(const void *a, const void *b)
{
	return strcmp(((const struct blx__port *)a)->name, ((const struct blx__port *)b)->name);
}

const char *blx__ports_read(
	const json_t *json, struct blx__port ret_ports[BLX__PORTS_MAX], size_t *ret_count)
{
	json_t *object = (json_t *)(uintptr_t)json;
	const char *name;
	json_t *number;
	size_t count = 0;

	if (!json_is_object(json) || json_object_size(json) > BLX__PORTS_MAX) {
		return "at most 8 names with their numbers, such as {\"http\": 8080}";
	}
	json_object_foreach(object, name, number)
	{
		if (!blx__port_name_ok(name)) {
			return "named like \"http\": up to 15 of a-z, 0-9 and inner hyphens, with "
			       "a "
			       "letter";
		}
		if (json_integer_value(number) < 1 || json_integer_value(number) > UINT16_MAX) {
			return "numbers from 1 to 65535";
		}
		memcpy(ret_ports[count].name, name, strlen(name));
		ret_ports[count++].number = (uint16_t)json_integer_value(number);
	}
	qsort(ret_ports, count, sizeof ret_ports[0], by_name);
	*ret_count = count;
	return NULL;
}

json_t *blx__ports_write(const struct blx__port *ports, size_t count)
{
	json_t *object = json_object();

	for (size_t i = 0; i < count; i++) {
		if (json_object_set_new(object, ports[i].name, json_integer(ports[i].number)) !=
			0) {
			json_decref(object);
			return NULL;
		}
	}
	return object;
}

uint16_t blx__service_port(const struct blx__service *service, const char *name)
{
	for (size_t i = 0; i < service->ports_count; i++) {
		if (strcmp(service->ports[i].name, name) == 0) {
			return service->ports[i].number;
		}
	}
	return 0;
}
