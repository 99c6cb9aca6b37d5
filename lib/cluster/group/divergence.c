/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/group/divergence.h"

#include "cluster/group/impl.h"
#include "cluster/group/io/io_impl.h"
#include "cluster/group/version.h"
#include "core/base/assert.h"
#include "core/base/groups.h"
#include "core/base/log_event.h"
#include "core/base/mem.h"
#include "core/os/private_file.h"
#include "core/os/small_file.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define GROUP_WORD "group "
#define TEXT_SIZE  256

/* ---- the file ---------------------------------------------------------------------- */

struct writing {
	struct blx__work work;
	struct blx__group *system; /* borrowed; its shutdown waits for the works of its io */
	char text[TEXT_SIZE];
	blx_error error;
};

static void write_run(struct blx__work *work)
{
	struct writing *writing = work->data;

	(void)blx__private_write(writing->system->info.env->files, writing->system->info.data_dir,
		BLX__DIVERGED_FILE, writing->text, &writing->error);
}

static void on_written(struct blx__work *work)
{
	struct writing *writing = work->data;

	INVARIANT(writing->system->io->works > 0);
	writing->system->io->works--;
	if (writing->error.code != 0) {
		blx__log(BLX__LOG_WARN, "group", "%s: %s; rebuild it with --force",
			writing->system->info.identity->name, writing->error.message);
	}
	blx__free(writing);
}

/* Without the file, the next run finds the divergence again. */
static void file_write(struct blx__group *group, enum blx__divergence_kind kind, const char *reason)
{
	struct writing *writing = blx__calloc(1, sizeof *writing);

	if (writing == NULL) {
		return;
	}
	if (kind == BLX__DIVERGED_STATE) {
		(void)snprintf(writing->text, sizeof writing->text, GROUP_WORD "%u\n%.200s\n",
			group->info.number, reason);
	} else {
		(void)snprintf(writing->text, sizeof writing->text, "all groups\n%.200s\n", reason);
	}
	blx_error_init(&writing->error);
	writing->system = blx__group_system(group);
	writing->system->io->works++;
	writing->work = (struct blx__work){.run = write_run, .done = on_written, .data = writing};
	blx__list_init(&writing->work.link);
	blx__env_submit(group->info.env, BLX__QUEUE_WORK, &writing->work);
}

int blx__divergence_read(const struct blx__files *files, const char *dir,
	struct blx__divergence_file *ret_file, blx_error *error)
{
	BLX__CLEANUP_FREE char *path = blx__strjoin(dir, "/", BLX__DIVERGED_FILE);
	char text[TEXT_SIZE];
	const char *reason;
	int rv;

	if (path == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "open %s: out of memory", dir);
	}
	rv = blx__small_file_read(files, path, BLX__OPEN_READ, text, sizeof text, error);
	if (rv != 0) {
		return rv;
	}
	*ret_file = (struct blx__divergence_file){.has_all_groups = true};
	if (strncmp(text, GROUP_WORD, strlen(GROUP_WORD)) == 0) {
		char *end;
		unsigned long group = strtoul(text + strlen(GROUP_WORD), &end, 10);

		ret_file->has_all_groups = *end != '\n' || group >= BLX__GROUPS_MAX;
		ret_file->group = ret_file->has_all_groups ? 0 : (unsigned)group;
	}
	reason = text + strcspn(text, "\n");
	reason += *reason == '\n';
	(void)snprintf(ret_file->reason, sizeof ret_file->reason, "%.*s",
		(int)strcspn(reason, "\n"), reason);
	return 0;
}

int blx__divergence_check_dir(const struct blx__files *files, const char *dir, blx_error *error)
{
	struct blx__divergence_file file = {0};
	int rv = blx__divergence_read(files, dir, &file, error);

	if (rv != 0) {
		return rv == BLX_ENOENT ? blx__error_leave(0, error) : rv;
	}
	return blx__error_set(error, BLX_ECORRUPT,
		"open %.100s: its replica has diverged; copy the directory to keep its data, and "
		"run \"blixard node rebuild\": %s",
		dir, file.reason);
}

/* ---- this member ------------------------------------------------------------------- */

static void announce(struct blx__group *system, uint64_t id)
{
	if (blx__group_version(system) >= BLX__FORMAT_DIGESTS) {
		(void)blx__peers_send(system->info.peers, id, BLX__KIND_DIVERGED, "", 0);
	}
}

void blx__divergence_stop(
	struct blx__group *group, enum blx__divergence_kind kind, const char *reason)
{
	struct blx__group *system = blx__group_system(group);
	const struct blx__members *members = blx__group_members(system);
	const char *own = group->info.identity->name;
	blx_error error = BLX_ERROR_INIT;
	unsigned i;

	if (system->divergence.is_own) {
		return;
	}
	system->divergence.is_own = true;
	(void)blx__error_set(&error, BLX_ECORRUPT,
		"its replica of group %u has diverged: %.120s; copy its data directory to keep its "
		"data, and run \"blixard node rebuild\"",
		group->info.number, reason);
	blx__log_event(BLX__LOGGED(DIVERGED, own, .group = group->info.number,
			       .term = blx__group_term(group)),
		"%s: its replica of group %u has diverged: %s%s", own, group->info.number, reason,
		kind == BLX__DIVERGED_LOG ? "; another member's disk went back, and acknowledged "
					    "writes may exist only here"
					  : "");
	for (i = 0; i < members->count; i++) {
		if (members->list[i].id != group->info.identity->id) {
			announce(system, members->list[i].id);
		}
	}
	blx__group_fail(group, &error);
	file_write(group, kind, reason);
}

/* ---- other members ----------------------------------------------------------------- */

bool blx__divergence_has_peer(const struct blx__group *system, uint64_t id)
{
	const struct blx__divergence *divergence = &system->divergence;
	unsigned i;

	for (i = 0; i < divergence->count; i++) {
		if (divergence->peers[i] == id) {
			return true;
		}
	}
	return false;
}

/* A member that is still diverged says so again on the new connection. */
void blx__divergence_on_link(struct blx__group *system, uint64_t id)
{
	struct blx__divergence *divergence = &system->divergence;
	unsigned i;

	PRE(system->info.system == NULL);

	for (i = 0; i < divergence->count; i++) {
		if (divergence->peers[i] == id) {
			divergence->peers[i] = divergence->peers[--divergence->count];
		}
	}
	if (divergence->is_own) {
		announce(system, id);
	}
}

void blx__divergence_on_frame(struct blx__group *system, uint64_t from)
{
	struct blx__divergence *divergence = &system->divergence;
	const char *own = system->info.identity->name;
	char buf[BLX__NAME_LEN_MAX + 32];
	const char *name;

	if (divergence->count == BLX__MEMBERS_MAX || blx__divergence_has_peer(system, from)) {
		return;
	}
	divergence->peers[divergence->count++] = from;
	name = blx__group_member_name(system, from, buf, sizeof buf);
	blx__log_event(BLX__LOGGED(DIVERGED, own, .peer = name),
		"%s: %s has stopped because its replica has diverged: see its log, and run "
		"\"blixard node rebuild\" there",
		own, name);
}
