/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/group/lost_entry.h"

#include "cluster/group/impl.h"
#include "cluster/group/io/io_impl.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/os/private_file.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#define NAME_FORMAT "lost-entry-%03u"
#define NAME_SIZE   32

struct job {
	struct blx__work work;
	struct blx__group *system; /* borrowed; its shutdown waits for the job */
	char name[NAME_SIZE];
	char text[48]; /* "TERM INDEX\n" */
	blx_error error;
};

static void warn(const struct blx__group *system, const char *cause)
{
	blx__log(BLX__LOG_WARN, "node",
		"%s: cannot record which entry it has lost, so a recovery may not report that: %s",
		system->info.identity->name, cause);
}

static void job_run(struct blx__work *work)
{
	struct job *job = work->data;
	const struct blx__group_info *info = &job->system->info;

	(void)blx__private_write(
		info->env->files, info->data_dir, job->name, job->text, &job->error);
}

static void on_job_done(struct blx__work *work)
{
	struct job *job = work->data;

	if (job->error.code != 0) {
		warn(job->system, job->error.message);
	}
	job->system->io->works--;
	blx__free(job);
}

void blx__lost_entry_write(struct blx__group *group, struct blx__io_floor entry)
{
	struct blx__group *system = blx__group_system(group);
	struct job *job = blx__malloc(sizeof *job);

	if (job == NULL) {
		warn(system, "out of memory");
		return;
	}
	*job = (struct job){.work = {.run = job_run, .done = on_job_done, .data = job},
		.system = system,
		.error = BLX_ERROR_INIT};
	(void)snprintf(job->name, sizeof job->name, NAME_FORMAT, group->info.number);
	(void)snprintf(
		job->text, sizeof job->text, "%" PRIu64 " %" PRIu64 "\n", entry.term, entry.index);
	system->io->works++;
	blx__list_init(&job->work.link);
	blx__env_submit(system->info.env, BLX__QUEUE_DISK, &job->work);
}

struct blx__io_floor blx__lost_entry_read(
	const struct blx__files *files, const char *data_dir, unsigned group)
{
	struct blx__io_floor entry = {.index = 0};
	char name[NAME_SIZE];
	char *text = NULL;
	char *end;

	(void)snprintf(name, sizeof name, NAME_FORMAT, group);
	if (blx__public_read(files, data_dir, name, &text, NULL) == 0) {
		entry.term = strtoull(text, &end, 10);
		entry.index = strtoull(end, NULL, 10);
	}
	blx__private_free(text);
	return entry.index != 0 ? entry : (struct blx__io_floor){.index = 0};
}
