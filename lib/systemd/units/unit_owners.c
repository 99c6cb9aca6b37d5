/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the ids of the owners of a unit's files. */
#include "core/base/assert.h"
#include "core/base/mem.h"
#include "store/record/service/run_user.h"
#include "store/record/table/words.h"
#include "systemd/units/unit_account.h"
#include "systemd/units/unit_update.h"

#include <grp.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define ENTRY_SIZE 16384 /* for an entry of the databases of users and groups */

/* ---- the worker ----------------------------------------------------------------- */

static bool is_number(const char *name)
{
	return name[strspn(name, "0123456789")] == '\0';
}

/* A number needs no entry. */
static bool find_user(const char *name, struct blx__file_owner *ret_owner)
{
	struct passwd *found = NULL;
	char buffer[ENTRY_SIZE];
	struct passwd entry;

	if (is_number(name)) {
		ret_owner->uid = (uid_t)strtoul(name, NULL, 10);
		(void)getpwuid_r(ret_owner->uid, &entry, buffer, sizeof buffer, &found);
	} else {
		(void)getpwnam_r(name, &entry, buffer, sizeof buffer, &found);
	}
	if (found != NULL) {
		*ret_owner = (struct blx__file_owner){entry.pw_uid, entry.pw_gid};
	}
	return found != NULL || is_number(name);
}

static bool find_group(const char *name, gid_t *ret_gid)
{
	struct group *found = NULL;
	char buffer[ENTRY_SIZE];
	struct group entry;

	if (is_number(name)) {
		*ret_gid = (gid_t)strtoul(name, NULL, 10);
		return true;
	}
	(void)getgrnam_r(name, &entry, buffer, sizeof buffer, &found);
	if (found != NULL) {
		*ret_gid = entry.gr_gid;
	}
	return found != NULL;
}

static void search_run(struct blx__work *work)
{
	struct blx__doing_files *files = work->data;

	for (size_t i = 0; files->error.code == 0 && i < files->count; i++) {
		const char *user = files->names[i].user;
		const char *group = files->names[i].group;

		if (user[0] != '\0' && !find_user(user, &files->owners[i])) {
			files->lacks_own_user = strcmp(user, files->user) == 0;
			(void)blx__error_set(&files->error, BLX_EDEPENDENCY,
				"this host has no user %s, who is to own a file", user);
		} else if (group[0] != '\0' && !find_group(group, &files->owners[i].gid)) {
			(void)blx__error_set(&files->error, BLX_EDEPENDENCY,
				"this host has no group %s, which is to own a file", group);
		}
	}
}

/* ---- the loop ------------------------------------------------------------------- */

static void files_free(struct blx__doing_files *files)
{
	blx__free((void *)files->argv);
	blx__free(files);
}

void blx__doing_files_drop(struct blx__doing *doing)
{
	struct blx__doing_files *files = doing->files;

	doing->files = NULL;
	if (files != NULL && doing->call->verb == BLX__UNIT_UPDATE) {
		blx__files_dir_restore(&files->dir);
	}
	if (files != NULL && files->is_searching) {
		files->doing = NULL;
	} else if (files != NULL) {
		files_free(files);
	}
}

static void search_done(struct blx__work *work)
{
	struct blx__doing_files *files = work->data;
	struct blx__unit_bus *bus = files->bus;

	files->is_searching = false;
	if (files->doing == NULL) {
		files_free(files);
	} else if (files->lacks_own_user && files->is_user_made && !files->doing->has_remade_user) {
		blx__doing_remake_user(files->doing, files->user);
	} else if (files->error.code != 0) {
		blx__doing_fail(files->doing, files->error.code, "%s", files->error.message);
	} else {
		files->next(files->doing);
	}
	blx__unit_bus_left(bus);
}

/* A dynamic user does not exist before the start, so it can read a file only as one of a group or
 * as anybody. Returns false if the operation has failed. */
static bool name_owner(struct blx__doing *doing, const struct blx__input *input, bool is_dynamic)
{
	struct blx__doing_files *files = doing->files;
	size_t at = files->count++;
	struct blx__file_form form;

	INVARIANT(at < BLX__DIR_FILES_MAX);
	(void)blx__file_form_parse(input->options, &form);
	if (is_dynamic && form.user[0] == '\0' && (form.mode & 0004) == 0) {
		blx__doing_fail(doing, BLX_EINVAL,
			"it has DynamicUser=, which cannot own the file %.64s; give that an owner "
			"with one of the unit's groups, or the mode 0444",
			input->name);
		return false;
	}
	(void)snprintf(files->names[at].user, sizeof files->names[at].user, "%s",
		form.user[0] != '\0' ? form.user : (is_dynamic ? "" : files->user));
	memcpy(files->names[at].group, form.group, sizeof form.group);
	files->owners[at] = (struct blx__file_owner){(uid_t)-1, (gid_t)-1};
	return true;
}

static void search_begin(struct blx__doing *doing, bool is_dynamic)
{
	struct blx__doing_files *files = doing->files;
	struct blx__reader inputs = doing->delivery.inputs;
	struct blx__input input;

	while (blx__delivery_next(&inputs, &input)) {
		if (input.options != NULL && !name_owner(doing, &input, is_dynamic)) {
			return;
		}
	}
	for (size_t i = 0; i < files->count; i++) {
		files->is_searching |= files->names[i].user[0] != '\0';
	}
	if (!files->is_searching) {
		files->next(doing);
		return;
	}
	files->work = (struct blx__work){.run = search_run, .done = search_done, .data = files};
	files->bus->leaving++;
	blx__env_submit(files->bus->env, BLX__QUEUE_HOST, &files->work);
}

static void on_read(struct blx__unit_read *read, const blx_unit_status *status)
{
	struct blx__doing *doing = read->data;

	doing->reading = false;
	if (status == NULL) {
		blx__doing_fail(doing, BLX_ECONNECT, "the state of the unit cannot be read");
		return;
	}
	if (doing->call->verb == BLX__UNIT_UPDATE &&
		(status->active != BLX_UNIT_ACTIVE || status->job)) {
		blx__doing_fail(doing, BLX_EBUSY, "it does not run, or systemd has a job for it");
		return;
	}
	(void)snprintf(doing->files->user, sizeof doing->files->user, "%.*s",
		BLX__USER_NAME_SIZE - 1, read->facts.exec.user);
	blx__reload_proof_init(&doing->files->proof, status, &read->facts,
		doing->delivery.reload != NULL ? doing->delivery.reload : "",
		blx__files_dir_was_restored(&doing->files->dir));
	doing->files->is_user_made = doing->call->verb == BLX__UNIT_UPDATE &&
				     blx__rule_user.ok(doing->files->user) &&
				     read->facts.uid == blx__user_id(doing->files->user);
	doing->files->up_us = read->facts.up_from;
	search_begin(doing, read->facts.exec.is_user_dynamic);
}

const char **blx__files_argv_expand(const struct blx__files_dir *dir, const char *const *argv)
{
	const char **result = NULL;
	size_t count = 0;
	size_t made = 1;
	char **words;

	while (argv[count] != NULL) {
		count++;
	}
	words = (char **)blx__calloc(count + 1, sizeof *words);
	while (words != NULL && made < count &&
		(words[made] = blx__files_dir_expand(dir, argv[made])) != NULL) {
		made++;
	}
	if (words != NULL && made == count) {
		words[0] = (char *)(uintptr_t)argv[0];
		result = blx__argv_copy((const char *const *)words);
	}
	while (words != NULL && --made > 0) {
		blx__free(words[made]);
	}
	blx__free((void *)words);
	return result;
}

void blx__doing_find_owners(struct blx__doing *doing, void (*next)(struct blx__doing *doing))
{
	const struct blx__unit_manager *manager = doing->manager;
	const char *const *argv = doing->call->setup->argv;
	struct blx__doing_files *files = blx__calloc(1, sizeof *files);

	blx__doing_files_drop(doing);
	doing->files = files;
	if (files != NULL) {
		files->doing = doing;
		files->bus = manager->owner;
		files->next = next;
		blx__files_dir_init(
			&files->dir, manager->owner->run_dir, manager->name, doing->call->unit);
		files->argv = argv != NULL ? blx__files_argv_expand(&files->dir, argv) : NULL;
	}
	if (files == NULL || (argv != NULL && files->argv == NULL)) {
		blx__doing_fail(doing, BLX_ENOMEM, "out of memory");
	} else if (argv != NULL && doing->call->verb != BLX__UNIT_UPDATE) {
		memcpy(files->user, doing->user, sizeof files->user);
		search_begin(doing, false);
	} else {
		blx__doing_read(doing, on_read);
		doing->read.wants_exec = true;
	}
}
