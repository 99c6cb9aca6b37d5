/* SPDX-License-Identifier: Apache-2.0 */
/* Stands in for syntax_yaml.c and yaml_write.c in a build without libyaml. */
#include "core/base/error.h"
#include "ops/apply/syntax.h"
#include "ops/apply/yaml_write.h"

#define WITHOUT_YAML "libblixard-ops was built without libyaml"

int blx__syntax_read_yaml(struct syntax *syntax, const char *text, size_t len)
{
	(void)text;
	(void)len;
	return blx__syntax_refuse(
		syntax, 1, "this is not JSON, and " WITHOUT_YAML "; convert the file to JSON");
}

int blx__yaml_write(json_t *root, char **ret_text, blx_error *error)
{
	(void)root;
	(void)ret_text;
	return blx__error_set(error, BLX_ENOSYS, WITHOUT_YAML "; ask for JSON");
}
