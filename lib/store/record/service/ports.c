/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/service/ports.h"

#include "core/base/assert.h"
#include "core/base/crc32c.h"
#include "core/base/endpoint_text.h"

#include <stdlib.h>
#include <string.h>

bool blx__port_name_ok(const char *name)
{
	return blx__is_port_name(name);
}

static int by_name(const void *a, const void *b)
{
	return strcmp(((const struct blx__port *)a)->name, ((const struct blx__port *)b)->name);
}

/* Another spelling of 0, which only input has. */
static bool is_auto(const json_t *number)
{
	return json_string_length(number) == strlen("auto") &&
	       strcmp(json_string_value(number), "auto") == 0;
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
		if (!is_auto(number) &&
			(!json_is_integer(number) || json_integer_value(number) < 0 ||
				json_integer_value(number) > UINT16_MAX)) {
			return "numbers from 1 to 65535, or \"auto\"";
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

const struct blx__port *blx__ports_find(
	const struct blx__port *ports, size_t count, const char *name)
{
	for (size_t i = 0; i < count; i++) {
		if (strcmp(ports[i].name, name) == 0) {
			return &ports[i];
		}
	}
	return NULL;
}

size_t blx__service_auto_ports(const struct blx__service *service)
{
	size_t count = 0;

	for (size_t i = 0; i < service->ports_count; i++) {
		count += service->ports[i].number == 0;
	}
	return count;
}

uint16_t blx__service_port(const struct blx__service *service, const char *name)
{
	const struct blx__port *port = blx__ports_find(service->ports, service->ports_count, name);

	if (port != NULL && port->number == 0) {
		port = blx__ports_find(
			service->assigned_ports, service->assigned_ports_count, name);
	}
	return port != NULL ? port->number : 0;
}

_Static_assert(BLX__PORTS_MAX <= 8, "a set of ports fits a byte");

uint8_t blx__service_unreachable(const struct blx__service *service)
{
	unsigned set = 0;

	for (size_t k = 0; k < service->unreachable_ports_count; k++) {
		for (size_t i = 0; i < service->ports_count; i++) {
			if (strcmp(service->ports[i].name, service->unreachable_ports[k]) == 0) {
				set |= 1U << i;
			}
		}
	}
	return (uint8_t)set;
}

void blx__service_set_unreachable(struct blx__service *service, uint8_t set)
{
	memset(service->unreachable_ports, 0, sizeof service->unreachable_ports);
	service->unreachable_ports_count = 0;
	for (size_t i = 0; i < service->ports_count; i++) {
		if ((set >> i & 1) != 0) {
			memcpy(service->unreachable_ports[service->unreachable_ports_count++],
				service->ports[i].name, BLX__PORT_NAME_SIZE);
		}
	}
}

uint32_t blx__assigned_ports_digest(const struct blx__service *service)
{
	uint32_t crc = 0;

	for (size_t i = 0; i < service->assigned_ports_count; i++) {
		const struct blx__port *port = &service->assigned_ports[i];
		const uint8_t number[] = {(uint8_t)port->number, (uint8_t)(port->number >> 8)};

		crc = blx__crc32c(
			blx__crc32c(crc, port->name, sizeof port->name), number, sizeof number);
	}
	return service->assigned_ports_count > 0 ? crc | 1 : 0;
}

uint32_t blx__ports_digest(const struct blx__service *service)
{
	size_t size = service->ports_count * sizeof service->ports[0];

	return size > 0 ? blx__crc32c(blx__assigned_ports_digest(service), service->ports, size) | 1
			: 0;
}

static struct blx__host_ports host_ports_of(
	const struct blx__port *ports, size_t count, bool is_floating)
{
	struct blx__host_ports set = {.is_floating = is_floating};

	PRE(count <= BLX__PORTS_MAX);

	for (size_t i = 0; i < count; i++) {
		if (ports[i].number != 0) {
			set.numbers[set.count++] = ports[i].number;
		}
	}
	return set;
}

struct blx__host_ports blx__host_ports_of(const struct blx__service *service)
{
	bool is_in_guest = service->vm && service->guest_address[0] != '\0';

	return host_ports_of(service->ports, is_in_guest ? 0 : service->ports_count,
		service->address[0] != '\0');
}

struct blx__host_ports blx__host_ports_of_use(const struct blx__service_use *use)
{
	return host_ports_of(use->ports, use->ports_count, use->floating != 0);
}

uint16_t blx__host_ports_common(const struct blx__host_ports *a, const struct blx__host_ports *b)
{
	for (size_t i = 0; i < a->count; i++) {
		for (size_t k = 0; k < b->count; k++) {
			if (a->numbers[i] == b->numbers[k]) {
				return a->numbers[i];
			}
		}
	}
	return 0;
}
