/* SPDX-License-Identifier: Apache-2.0 */
#include "last_run.h"

#include "core/base/clock.h"
#include "files.h"
#include "identity.h"
#include "storage.h"

#include "core/base/mem.h"
#include "store/kv/json.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define LAST_RUN_FILE "blixard-last-run"

/* NULL: there is none. */
static json_t *last_run_read(void)
{
	BLX__CLEANUP_FREE char *text = file_read(".", LAST_RUN_FILE);

	return text != NULL ? json_loads(text, 0, NULL) : NULL;
}

int64_t last_run_time_ms(void)
{
	json_t *run = last_run_read();
	int64_t time_ms = json_integer_value(json_object_get(run, "time_ms"));

	json_decref(run);
	return time_ms;
}

/* ---- writing ---------------------------------------------------------------------- */

/* Returns false without memory. */
static bool add_disk(const struct vm *vm, json_t *ids, const char *path)
{
	const char *key = disk_short_path(vm, path);
	bool is_scratch = storage_is_scratch(vm, path);
	struct identity identity;

	return (!is_scratch && json_string_length(json_object_get(ids, key)) > 0) ||
	       json_object_set_new(ids, key,
		       !is_scratch && identity_read(path, &identity)
			       ? identity_encode(key, &identity)
			       : json_string("")) == 0;
}

static bool add_disks(
	const struct vm *vm, const struct facts *facts, const struct disks *disks, json_t *ids)
{
	bool is_whole = true;

	for (size_t i = 0; is_whole && i < facts->volumes_count; i++) {
		is_whole =
			facts->volumes[i].is_read_only || add_disk(vm, ids, facts->volumes[i].path);
	}
	for (size_t i = 0; is_whole && i < disks->count; i++) {
		is_whole = disks->at[i].volume != NULL || add_disk(vm, ids, disks->at[i].path);
	}
	return is_whole;
}

int last_run_write(struct vm *vm, const struct runner *runner, const struct disks *disks)
{
	bool is_mirror = json_is_true(json_object_get(vm->request->body, "mirror"));
	json_t *before = storage_is_survey(vm) ? last_run_read() : NULL;
	json_t *known = json_object_get(before, "disks");
	json_t *run = json_pack("{s:I,s:o}", "time_ms",
		is_mirror ? 0 : blx__read_clock_ms(CLOCK_REALTIME), "disks",
		json_is_object(known) ? json_incref(known) : json_object());
	bool is_whole =
		run != NULL && add_disks(vm, &runner->facts, disks, json_object_get(run, "disks"));
	BLX__CLEANUP_FREE char *text = is_whole ? blx__json_text(run, JSON_COMPACT) : NULL;

	json_decref(before);
	json_decref(run);
	return text != NULL ? file_write(vm->request, LAST_RUN_FILE, text, false) : BLX_ENOMEM;
}

/* ---- the mode "check" ------------------------------------------------------------- */

static int check_noted(struct vm *vm, json_t *ids)
{
	const char *path;
	json_t *id;

	json_object_foreach(ids, path, id)
	{
		struct identity noted;
		struct identity found;

		if (!identity_decode(json_string_value(id), path, &noted)) {
			continue;
		}
		if (!identity_read(path, &found)) {
			return disk_fail(vm, "its disk", path);
		}
		if (!identity_is_same_file(&noted, &found)) {
			return request_fail(vm->request, BLX_ECONFLICT,
				"its disk %.120s has been replaced since the last start", path);
		}
	}
	return 0;
}

/* The host may have got a new runner, which has another name for a volume. */
static int check_runner(struct vm *vm, const json_t *ids)
{
	struct runner runner;
	int rv = runner_read(vm, "current", &runner);

	for (size_t i = 0; rv == 0 && i < runner.facts.volumes_count; i++) {
		const struct volume *volume = &runner.facts.volumes[i];

		if (!volume->is_read_only &&
			json_object_get(ids, disk_short_path(vm, volume->path)) == NULL) {
			rv = request_fail(vm->request, BLX_ECONFLICT,
				"its new runner has the further disk %.120s", volume->path);
		}
	}
	runner_finish(&runner);
	return rv;
}

/* Only a unit that the cluster controls has an epoch. */
int last_run_check(void)
{
	json_t *run = getenv("BLIXARD_EPOCH") != NULL ? last_run_read() : NULL;
	json_t *ids = json_object_get(run, "disks");
	struct request request = {.in = -1, .out = -1, .error = BLX_ERROR_INIT};
	struct vm vm = {.request = &request};
	int rv = getcwd(vm.dir, sizeof vm.dir) != NULL ? 0 : disk_fail(&vm, "open", ".");

	vm.name = base_name(vm.dir);
	if (rv == 0 && ids != NULL) {
		rv = check_noted(&vm, ids);
		rv = rv != 0 ? rv : check_runner(&vm, ids);
	}
	if (rv != 0) {
		(void)fprintf(stderr, "%s does not boot: %s; see \"blixard vm status %s\"\n",
			vm.name, request.error.message, vm.name);
	}
	json_decref(run);
	return rv == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
