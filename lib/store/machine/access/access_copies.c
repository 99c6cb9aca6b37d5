/* SPDX-License-Identifier: Apache-2.0 */
#include "store/machine/access/access_copies.h"

#include "store/kv/json.h"
#include "store/kv/path.h"
#include "store/record/deployment/deployment.h"

static int has_vm_template(const struct blx__item *item, bool *ret_has)
{
	bool is_nomem = false;
	json_t *root = blx__json_parse(blx__item_value(item), item->value_len, 0, &is_nomem);
	const json_t *versions = json_object_get(root, "versions");

	*ret_has = false;
	for (size_t i = 0; !*ret_has && i < json_array_size(versions); i++) {
		const json_t *template = json_object_get(json_array_get(versions, i), "template");

		*ret_has = blx__template_kind(template) == BLX_RECORD_VM;
	}
	json_decref(root);
	return is_nomem ? BLX_ENOMEM : 0;
}

int blx__access_check_copies(const struct blx__pass *pass, const struct blx__subject *subject,
	const struct blx__item *item, blx_error *error)
{
	size_t at = sizeof BLX__DEPLOYMENTS_DIR;
	char name[BLX__PATH_TEXT_SIZE];
	bool has_vm = false;
	struct blx__key vm;
	int rv;

	if (!blx__item_begins(item, BLX__DEPLOYMENTS_DIR, at)) {
		return 0;
	}
	(void)blx__path_format_name(blx__item_key(item) + at, item->key_len - at, name);
	/* The leader makes no copies for a name that is no key. */
	if (blx__key_child("a vm", ":vms", name, &vm, NULL) != 0 ||
		blx__pass_allows(pass, BLX__RIGHT_VM, vm.bytes, vm.len)) {
		return 0;
	}
	rv = has_vm_template(item, &has_vm);
	return rv != 0 || !has_vm
		       ? rv
		       : blx__access_refuse(subject, BLX__RIGHT_VM, vm.bytes, vm.len, error);
}
