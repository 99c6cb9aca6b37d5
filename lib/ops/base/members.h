/* SPDX-License-Identifier: Apache-2.0 */
/* A member that runs no services, such as a mere voter, is no node. Header only, so that the
 * command can use it too. */
#ifndef BLX_OPS_BASE_MEMBERS_H
#define BLX_OPS_BASE_MEMBERS_H

#include <blixard/blixard.h>
#include <jansson.h>
#include <stdbool.h>
#include <string.h>

/* status is that of blx_status(), or NULL. */
static inline bool blx__status_has_member(const json_t *status, const char *name)
{
	const json_t *members = json_object_get(status, "members");

	for (size_t i = 0; i < json_array_size(members); i++) {
		const char *own =
			json_string_value(json_object_get(json_array_get(members, i), "name"));

		if (own != NULL && strcmp(own, name) == 0) {
			return true;
		}
	}
	return false;
}

/* For messages. Also false if the status cannot be read. */
static inline bool blx__is_member(blx_client *client, const char *name, uint32_t timeout_ms)
{
	char *text = NULL;
	json_t *status =
		blx_status(client, timeout_ms, &text, NULL) == 0 ? json_loads(text, 0, NULL) : NULL;
	bool is_member = blx__status_has_member(status, name);

	json_decref(status);
	blx_free(text);
	return is_member;
}

#endif
