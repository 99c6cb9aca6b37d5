/* SPDX-License-Identifier: Apache-2.0 */
/* The slips in the field "data". Each leaves a service with another directory or kind than was
 * meant.
 */
#include "ops/apply/slips_impl.h"

#include "core/base/data_path.h"

void blx__slips_of_data(const struct search *search, const struct node *data)
{
	const struct node *path = data->kind != NODE_MAP ? data : NULL;
	const char *slip;

	for (size_t i = 0; data->kind == NODE_MAP && i < data->count; i += 2) {
		path = strcmp(data->items[i]->text, "path") == 0 ? data->items[i + 1] : path;
	}
	if (data->kind == NODE_MAP && data->count == 0) {
		blx__slip_warn(search, data,
			"data: it is empty, so nothing ties the service to its files; give a path, "
			"or "
			"none");
	}
	if (path == NULL || path->is_single_quoted) {
		return;
	}
	/* In the short form, a comma ends the path. */
	slip = blx__data_path_slip(path->text, strcspn(path->text, path == data ? "," : ""));
	if (slip != NULL) {
		blx__slip_warn(search, path, "data: \"%.60s\": %s", path->text, slip);
	}
}
