/* SPDX-License-Identifier: Apache-2.0 */
/* The copy of a service's parts and data that the watch of its unit borrows. */
#include "workload/host/run/agent_impl.h"

#include "core/base/assert.h"
#include "core/base/mem.h"
#include "systemd/units/parts.h"

#include <string.h>

/* Moves *string, which may be NULL, to at. Returns the end of the copy. */
static char *string_move(const char **string, char *at)
{
	size_t size = *string != NULL ? strlen(*string) + 1 : 0;

	if (size > 0) {
		*string = memcpy(at, *string, size);
	}
	return at + size;
}

bool blx__agent_parts_differ(
	const struct blx__agent_entry *entry, const struct blx__service *service)
{
	struct blx__unit_parts parts = blx__unit_parts_of(service);

	return !blx__unit_parts_equal(&entry->watch.parts, &parts);
}

bool blx__agent_parts_take(struct blx__agent_entry *entry, const struct blx__service *service)
{
	struct blx__unit_parts parts = blx__unit_parts_of(service);
	char *strings = NULL;

	PRE(!entry->watching);

	if (blx__unit_parts_any(&parts)) {
		char *at = strings =
			blx__malloc(parts.count * sizeof service->parts[0] +
				    sizeof service->data.path + sizeof service->data.drbd);

		if (strings == NULL) {
			return false;
		}
		for (size_t i = 0; i < parts.count; i++) {
			at = string_move(&parts.units[i], at);
		}
		(void)string_move(&parts.drbd, string_move(&parts.data_path, at));
	}
	blx__free(entry->parts_strings);
	entry->parts_strings = strings;
	entry->watch.parts = parts;
	return true;
}
