/* SPDX-License-Identifier: Apache-2.0 */
#include "stage_watch.h"

#include "core/base/assert.h"
#include "handles.h"
#include "store/watch/position.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct sim_stage_watch {
	struct sim_handles *handles; /* a reference */
	blx_watch *watch;            /* owned; NULL: none is open */
	char pattern[64];
	char events[256]; /* that were not told yet, each after a space */
};

static void on_event(int code, const blx_error *error, const blx_event *event, void *data)
{
	struct sim_stage_watch *own = data;
	size_t len = strlen(own->events);

	if (code != 0) {
		(void)snprintf(
			own->events + len, sizeof own->events - len, " %s", blx_err_name(code));
	} else if (event->kind == BLX_EVENT_PUT) {
		(void)snprintf(own->events + len, sizeof own->events - len, " %s=%.*s", event->path,
			(int)event->value_len, (const char *)event->value);
	}
}

/* Without a position and a revision, it begins now. */
static bool open_at(
	struct sim_stage *stage, struct sim_member *member, const char *position, uint64_t revision)
{
	struct sim_stage_watch *own = stage->watch;
	blx_watch_opts opts = BLX_WATCH_OPTS_INIT;
	blx_error error = BLX_ERROR_INIT;
	int rv;

	sim_stage_watch_close(stage);
	opts.from_position = position;
	opts.from_revision = revision;
	opts.on_event = on_event;
	opts.data = own;
	sim_env_enter(&member->env, false);
	rv = blx_watch_open(
		sim_handles_local(own->handles, member), own->pattern, &opts, &own->watch, &error);
	sim_env_leave(&member->env);
	(void)snprintf(stage->answer, stage->answer_size, "%s", rv == 0 ? "ok" : error.message);
	return rv == 0 || rv == BLX_EBUSY; /* "until" can then try again */
}

bool sim_stage_watch_open(
	struct sim_stage *stage, struct sim_member *member, const char *pattern, uint64_t revision)
{
	if (stage->watch == NULL) {
		stage->watch = sim_alloc(sizeof *stage->watch);
		stage->watch->handles = sim_handles_ref(&stage->cluster);
	}
	(void)snprintf(stage->watch->pattern, sizeof stage->watch->pattern, "%s", pattern);
	return open_at(stage, member, NULL, revision);
}

bool sim_stage_watch_seek(struct sim_stage *stage, struct sim_member *member)
{
	char text[BLX_WATCH_POSITION_SIZE];
	struct blx__position position;
	unsigned i;

	if (stage->watch == NULL ||
		blx_watch_position(stage->watch->watch, text, sizeof text, NULL) != 0 ||
		!blx__position_parse(text, &position) || position.move <= 1) {
		(void)snprintf(stage->answer, stage->answer_size, "no watch has left group 0");
		return false;
	}
	for (i = BLX__SYSTEM_GROUP + 1; i < BLX__GROUPS_MAX; i++) {
		position.revisions[i] = 0;
	}
	blx__position_format(&position, text);
	return open_at(stage, member, text, 0);
}

bool sim_stage_watch_tell(struct sim_stage *stage)
{
	struct sim_stage_watch *own = stage->watch;

	if (own == NULL) {
		(void)snprintf(stage->answer, stage->answer_size, "there is no watch");
		return false;
	}
	(void)snprintf(stage->answer, stage->answer_size, "%s",
		own->events[0] != '\0' ? own->events + 1 : "none");
	own->events[0] = '\0';
	return true;
}

void sim_stage_watch_close(struct sim_stage *stage)
{
	if (stage->watch != NULL) {
		blx_watch_free(stage->watch->watch);
		stage->watch->watch = NULL;
	}
}

void sim_stage_watch_finish(struct sim_stage *stage)
{
	if (stage->watch != NULL) {
		PRE(stage->watch->watch == NULL);
		sim_handles_unref(stage->watch->handles);
		free(stage->watch);
	}
}
