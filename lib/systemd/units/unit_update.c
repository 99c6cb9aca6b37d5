/* SPDX-License-Identifier: Apache-2.0 */
/* Replaces the files of a unit that runs: BLX__UNIT_UPDATE. */
#include "systemd/units/unit_update.h"

#include "systemd/units/unit_inputs.h"

static void replace(struct blx__doing *doing)
{
	const struct blx__doing_files *files = doing->files;
	blx_error error = BLX_ERROR_INIT;
	int rv = blx__files_dir_draft(&files->dir, &doing->delivery, files->owners, &error);

	rv = rv != 0 ? rv : blx__files_dir_swap(&files->dir, &error);
	blx__files_dir_settle(&files->dir);
	if (rv != 0) {
		blx__doing_fail(doing, rv, "%s", error.message);
	} else {
		blx__doing_finish(doing);
	}
}

void blx__doing_update(struct blx__doing *doing)
{
	const struct blx__unit_manager *manager = doing->manager;
	const struct blx__unit_call *call = doing->call;
	blx_error error = BLX_ERROR_INIT;
	struct blx__files_dir dir;

	blx__files_dir_init(&dir, manager->owner->run_dir, manager->name, call->unit);
	if (blx__delivery_decode(call->setup->inputs, call->setup->inputs_len, &doing->delivery) !=
		0) {
		blx__doing_fail(doing, BLX_EPROTO, "the inputs of the service are malformed");
	} else if (blx__doing_check_delivery(doing, &error) != 0) {
		blx__doing_fail(doing, error.code, "%s", error.message);
	} else if (!doing->delivery.has_files || !blx__files_dir_exists(&dir)) {
		blx__doing_fail(doing, BLX_EINVAL, "it was not started with its files; restart it");
	} else if (blx__files_dir_has(&dir, &doing->delivery)) {
		blx__doing_finish(doing);
	} else {
		blx__doing_find_owners(doing, replace);
	}
}
