/* SPDX-License-Identifier: Apache-2.0 */
/* The parts of a start that bind a unit to the guard or unbind it, also while the unit runs. */
#include "core/base/buf.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/os/text_file.h"
#include "systemd/units/guard/list.h"
#include "systemd/units/stay.h"
#include "systemd/units/unit_doing.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>

#define BINDING  "\nBindsTo=" BLX__GUARD_UNIT "\n"
#define FILE_MAX ((size_t)1024 * 1024)

bool blx__unit_stays(const struct blx__unit_manager *manager, const char *unit)
{
	return !manager->owner->holds_nothing &&
	       blx__stay_get(manager->owner->run_dir, manager->name, unit) != 0;
}

static bool goes_on(struct blx__doing *doing, int rv)
{
	if (rv != 0) {
		blx__doing_finish(doing);
	}
	return rv == 0;
}

static int fence_set(struct blx__doing *doing)
{
	const struct blx__unit_call *call = doing->call;

	return blx__unit_fence_set(
		doing->manager, call->unit, call->setup->stop_timeout_ms, &doing->error);
}

/* A unit that has stayed runs already. It is listed before the guard is found active, so that this
 * guard's killer is sure to see it. */
bool blx__doing_list(struct blx__doing *doing)
{
	return !blx__unit_stays(doing->manager, doing->call->unit) ||
	       goes_on(doing, fence_set(doing));
}

bool blx__doing_note_stay(struct blx__doing *doing)
{
	const struct blx__unit_manager *manager = doing->manager;
	const struct blx__unit_call *call = doing->call;
	int rv = call->setup->stays ? 0 : fence_set(doing);

	if (rv == 0) {
		rv = blx__stay_set(manager->owner->run_dir, manager->name, call->unit,
			call->setup->stays ? call->setup->epoch : 0, &doing->error);
	}
	if (rv == 0 && call->setup->stays) {
		blx__unit_fence_clear(manager, call->unit);
	}
	return goes_on(doing, rv);
}

/* No call and no drop-in removes a dependency of a transient unit. But a reload reads the file in
 * which systemd keeps the unit. */
static int rewrite_transient(const struct blx__doing *doing, blx_error *error)
{
	char path[sizeof BLX__TRANSIENT_DIR + BLX_UNIT_NAME_SIZE];
	BLX__CLEANUP_FREE char *old = NULL;
	struct blx__buf text;
	const char *at;
	int rv;

	(void)snprintf(path, sizeof path, BLX__TRANSIENT_DIR "/%s", doing->call->unit);
	old = blx__file_read(path, O_NOFOLLOW, FILE_MAX);
	at = old != NULL ? strstr(old, BINDING) : NULL;
	if (at == NULL) {
		return 0; /* a drop-in has bound it */
	}
	blx__buf_init(&text);
	blx__buf_append(&text, old, (size_t)(at - old) + 1);
	blx__unit_stay_text(doing->manager, doing->call->unit, &text);
	at += strlen(BINDING);
	blx__buf_append(&text, at, strlen(at));
	rv = blx__buf_ok(&text)
		     ? blx__file_replace(path, (const char *)text.data, text.len, error)
		     : blx__error_set(error, BLX_ENOMEM, "write %s: out of memory", path);
	blx__buf_finish(&text);
	return rv;
}

/* A unit that remains bound is no danger, and its watch reports that. */
void blx__doing_unbind(struct blx__doing *doing, const struct blx__unit_loaded *loaded)
{
	const struct blx__unit_manager *manager = doing->manager;
	const char *name = manager->name[0] != '\0' ? manager->name : manager->owner->manager;
	blx_error error = BLX_ERROR_INIT;

	if (!loaded->is_transient) {
		blx__doing_next(doing);
		return;
	}
	if ((name == NULL || strcmp(name, "system") == 0) &&
		rewrite_transient(doing, &error) != 0) {
		blx__log(BLX__LOG_WARN, "unit", "%s stays only after a restart: %s",
			doing->call->unit, error.message);
	}
	blx__doing_reload(doing);
}
