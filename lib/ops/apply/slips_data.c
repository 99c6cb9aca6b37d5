/* SPDX-License-Identifier: Apache-2.0 */
/* The slips in the field "data". Each leaves a service with another directory or kind than was
 * meant.
 */
#include "ops/apply/slips_impl.h"

#include "core/base/data_path.h"

#include <stdio.h>

bool blx__data_has_slip(const struct node *data, char ret_text[BLX_ERROR_MESSAGE_SIZE])
{
	const struct node *path = data->kind != NODE_MAP ? data : NULL;
	const char *slip;

	if (data->kind == NODE_MAP && data->count == 0) {
		(void)snprintf(ret_text, BLX_ERROR_MESSAGE_SIZE,
			"it is empty, so nothing ties the service to its files; give a path, or "
			"none");
		return true;
	}
	for (size_t i = 0; data->kind == NODE_MAP && i < data->count; i += 2) {
		path = strcmp(data->items[i]->text, "path") == 0 ? data->items[i + 1] : path;
	}
	if (path == NULL || path->is_single_quoted) {
		return false;
	}
	/* In the short form, a comma ends the path. */
	slip = blx__data_path_slip(path->text, strcspn(path->text, path == data ? "," : ""));
	if (slip != NULL) {
		(void)snprintf(ret_text, BLX_ERROR_MESSAGE_SIZE, "\"%.60s\": %s", path->text, slip);
	}
	return slip != NULL;
}
