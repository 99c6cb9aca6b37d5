/* SPDX-License-Identifier: Apache-2.0 */
#include "client/handle/hosts.h"

#include "core/os/address.h"

#include <stdio.h>
#include <string.h>

static bool is_address(const char *text)
{
	struct blx__address address;

	return strlen(text) < BLX__JOIN_ADDRESS_SIZE &&
	       blx__address_parse(text, &address, NULL) == 0 && !address.is_unix;
}

bool blx__host_read(const json_t *member, struct blx__host_at *ret_host)
{
	const char *address = json_string_value(json_object_get(member, "address"));
	struct blx__pins pins = {.count = 0};
	const json_t *text;
	size_t i;

	if (address == NULL || !is_address(address)) {
		return false;
	}
	json_array_foreach(json_object_get(member, "pins"), i, text)
	{
		if (pins.count < BLX__PINS_MAX && json_is_string(text) &&
			blx__pin_parse(json_string_value(text), &pins.list[pins.count])) {
			pins.count++;
		}
	}
	*ret_host = (struct blx__host_at){.pins = pins};
	memcpy(ret_host->address, address, strlen(address));
	return true;
}

/* Appends the host, unless it has no pins or the list is full. */
static void keep(struct blx__hosts *hosts, const struct blx__host_at *host, const char *zone)
{
	if (host->pins.count > 0 && hosts->count < BLX__HOSTS_MAX) {
		(void)snprintf(hosts->zones[hosts->count], BLX_NAME_SIZE, "%s",
			zone != NULL && strlen(zone) < BLX_NAME_SIZE ? zone : "");
		hosts->list[hosts->count++] = *host;
	}
}

void blx__hosts_read(const json_t *members, struct blx__hosts *ret_hosts)
{
	struct blx__host_at host;
	const json_t *member;
	size_t i;

	ret_hosts->count = 0;
	json_array_foreach(members, i, member)
	{
		if (blx__host_read(member, &host)) {
			keep(ret_hosts, &host, json_string_value(json_object_get(member, "zone")));
		}
	}
}

bool blx__hosts_get(struct blx__reader *reader, struct blx__hosts *ret_hosts)
{
	uint32_t left = blx__get_u32(reader);
	struct blx__host_at host;

	ret_hosts->count = 0;
	for (; left > 0 && blx__host_get(reader, &host); left--) {
		if (is_address(host.address)) {
			keep(ret_hosts, &host, NULL);
		}
	}
	return left == 0 && blx__reader_done(reader);
}

/* ---- writing ------------------------------------------------------------------------- */

static json_t *host_write(const struct blx__host_at *host, const char *zone)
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
	return json_pack("{s:s, s:o, s:s*}", "address", host->address, "pins", pins, "zone",
		zone[0] != '\0' ? zone : NULL);
}

json_t *blx__hosts_write(const struct blx__hosts *hosts)
{
	json_t *members = json_array();
	unsigned i;

	for (i = 0; i < hosts->count; i++) {
		if (json_array_append_new(members, host_write(&hosts->list[i], hosts->zones[i])) !=
			0) {
			json_decref(members);
			return NULL;
		}
	}
	return members;
}

/* ---- comparing ------------------------------------------------------------------------ */

bool blx__hosts_equal(const struct blx__hosts *a, const struct blx__hosts *b)
{
	unsigned i;

	for (i = 0; i < a->count && i < b->count; i++) {
		if (strcmp(a->list[i].address, b->list[i].address) != 0 ||
			strcmp(a->zones[i], b->zones[i]) != 0 ||
			!blx__pins_equal(&a->list[i].pins, &b->list[i].pins)) {
			return false;
		}
	}
	return a->count == b->count;
}

bool blx__hosts_have(const struct blx__hosts *hosts, const struct blx__pin *pin)
{
	unsigned i;

	for (i = 0; i < hosts->count; i++) {
		if (blx__pins_have(&hosts->list[i].pins, pin)) {
			return true;
		}
	}
	return false;
}
