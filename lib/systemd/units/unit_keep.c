/* SPDX-License-Identifier: Apache-2.0 */
/* Saves the last good list of the host. Another thread writes it, because a disk may be slow. */
#include "core/base/assert.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "systemd/units/unit_impl.h"

#include <string.h>

/* Pause after a failure, as on a full disk. */
#define RETRY_MS 5000

struct saving {
	struct blx__work work;
	struct blx__unit_bus *bus; /* borrowed; only done() may use it */
	const char *path;          /* borrowed from the list, where it never changes */
	mode_t mode;
	blx_error error;
	size_t len;
	char text[];
};

static void saving_run(struct blx__work *work)
{
	struct saving *saving = work->data;

	(void)blx__allow_copy_save(
		saving->path, saving->text, saving->len, saving->mode, &saving->error);
}

static void saving_done(struct blx__work *work)
{
	struct saving *saving = work->data;
	struct blx__unit_bus *bus = saving->bus;
	bool has_failed = saving->error.code != 0;

	INVARIANT(bus->is_saving);

	if (has_failed && bus->save_again_ms == 0) {
		blx__log(BLX__LOG_WARN, "units", "keep the list of allowed units: %s",
			saving->error.message);
	}
	bus->is_saving = false;
	bus->save_again_ms = has_failed ? blx__mono_ms(bus->env) + RETRY_MS : 0;
	bus->allow->is_unsaved = bus->allow->is_unsaved || has_failed;
	blx__free(saving);
	blx__unit_allow_save(bus); /* the list may have changed again */
	blx__unit_bus_left(bus);
}

void blx__unit_allow_save(struct blx__unit_bus *bus)
{
	struct blx__allow_list *list = bus->allow;
	struct saving *saving;

	if (list == NULL || !list->is_unsaved || bus->is_saving || bus->notice == NULL ||
		blx__mono_ms(bus->env) < bus->save_again_ms) {
		return;
	}
	saving = blx__malloc(sizeof *saving + list->kept.len);
	if (saving == NULL) {
		return; /* the next query or hold tries again */
	}
	*saving = (struct saving){.work = {.run = saving_run, .done = saving_done, .data = saving},
		.bus = bus,
		.path = list->kept_path,
		.mode = list->at.st_mode,
		.error = BLX_ERROR_INIT,
		.len = list->kept.len};
	memcpy(saving->text, list->kept.text, saving->len);
	list->is_unsaved = false;
	bus->is_saving = true;
	bus->leaving++;
	blx__env_submit(bus->env, BLX__QUEUE_HOST, &saving->work);
}
