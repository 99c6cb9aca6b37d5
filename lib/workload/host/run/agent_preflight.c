/* SPDX-License-Identifier: Apache-2.0 */
/* Finds what this host lacks for a run, by a watch that touches nothing. Equal questions share the
 * watch, which outlasts the last of them by some seconds. */
#include "workload/host/run/agent_preflight.h"

#include "core/base/mem.h"
#include "core/base/program_dir.h"
#include "store/record/table/names.h"
#include "workload/host/run/agent_programs.h"

#include <stdio.h>
#include <string.h>

/* A manager that is silent for this long says nothing against the run. */
#define SILENT_NS (2 * BLX__NS_PER_S)

/* Likewise one that cannot be reached, such as that of a user who is not logged in. */
#define LOST_NS   (BLX__NS_PER_S / 10)

#define UNUSED_NS (3 * BLX__NS_PER_S)

/* A refused watch tells of no change, so its result counts only for this long, and for one list. */
#define REFUSED_NS (BLX__NS_PER_S / 2)

/* Bounds what clients can make this host watch. */
#define PROBES_MAX (4 * (size_t)BLX__PREFLIGHTS_MAX)

struct probe {
	struct blx__list link;
	struct blx__agent *agent; /* borrowed */
	struct blx__preflight_run run;
	struct blx__unit_watch watch;
	bool is_watching;
	bool is_known; /* load is valid */
	bool is_lost;  /* by its last status */
	int load;
	blx_error refused;
	uint64_t list_generation; /* when the watch began */
	uint64_t begun_ns;
	uint64_t used_ns;
};

static struct probe *probe_of(struct blx__list *link)
{
	return blx__container_of(link, struct probe, link);
}

struct blx__agent_preflights *blx__agent_preflights_get(struct blx__agent *agent)
{
	if (agent->preflights == NULL) {
		agent->preflights = blx__calloc(1, sizeof *agent->preflights);
		if (agent->preflights != NULL) {
			blx__list_init(&agent->preflights->probes);
			blx__list_init(&agent->preflights->versions);
		}
	}
	return agent->preflights;
}

/* ---- one watch ------------------------------------------------------------------ */

static void probe_unwatch(struct probe *probe)
{
	if (probe->is_watching) {
		probe->is_watching = false;
		probe->agent->units->ops->unwatch(probe->agent->units, &probe->watch);
	}
}

static void probe_notify(const struct probe *probe)
{
	probe->agent->preflights->has_news = true;
	probe->agent->ops->wake(probe->agent->data);
}

static void on_changed(struct blx__unit_watch *watch, const blx_unit_status *status)
{
	struct probe *probe = watch->data;

	probe->is_lost = status->active == BLX_UNIT_LOST;
	probe->is_known = !probe->is_lost;
	probe->load = status->load;
	probe_notify(probe);
}

static void on_refused(struct blx__unit_watch *watch, const blx_error *error)
{
	struct probe *probe = watch->data;

	probe->refused = *error;
	probe->begun_ns = probe->agent->ops->mono_ns(probe->agent->data);
	probe_unwatch(probe);
	probe_notify(probe);
}

/* 0: not known. */
static uint64_t list_generation_of(const struct blx__agent *agent)
{
	struct blx__units *units = agent->units;
	struct blx__list_rules rules;

	return units->ops->list_rules != NULL && units->ops->list_rules(units, &rules) == 0
		       ? rules.generation
		       : 0;
}

static struct probe *probe_create(struct blx__agent *agent, const struct blx__preflight_run *run)
{
	struct probe *probe = blx__calloc(1, sizeof *probe);

	if (probe == NULL) {
		return NULL;
	}
	probe->agent = agent;
	memcpy(&probe->run, run, sizeof *run);
	probe->list_generation = list_generation_of(agent);
	probe->begun_ns = agent->ops->mono_ns(agent->data);
	probe->watch = (struct blx__unit_watch){.manager = probe->run.manager,
		.unit = probe->run.unit,
		.program = run->program[0] != '\0' ? probe->run.program : NULL,
		.user = run->program[0] != '\0' && run->user[0] != '\0' ? probe->run.user : NULL,
		.is_delivered = run->program[0] != '\0' && run->sha256[0] != '\0',
		.privileges = run->privileges,
		.is_preflight = true,
		.changed = on_changed,
		.refused = on_refused,
		.data = probe};
	probe->is_watching =
		blx__unit_name_check(run->unit, &probe->refused) == 0 &&
		agent->units->ops->watch(agent->units, &probe->watch, &probe->refused) == 0;
	blx__list_init(&probe->link);
	blx__list_push_back(&agent->preflights->probes, &probe->link);
	agent->preflights->probes_count++;
	return probe;
}

static void probe_destroy(struct probe *probe)
{
	probe_unwatch(probe);
	blx__list_remove(&probe->link);
	probe->agent->preflights->probes_count--;
	blx__free(probe);
}

/* ---- its result ----------------------------------------------------------------- */

/* People know a file of a delivered program by its relative path. */
static const char *lack_text_of(const struct probe *probe)
{
	char dir[BLX__PROGRAM_DIR_SIZE + 1];
	const char *text = probe->watch.lack_text;

	(void)snprintf(dir, sizeof dir, BLX__PROGRAM_DIR_FORMAT "/", probe->run.sha256);
	return strncmp(text, dir, strlen(dir)) == 0 ? text + strlen(dir) : text;
}

static int probe_fault(const struct probe *probe, const char **ret_text)
{
	const struct blx__preflight_run *run = &probe->run;
	unsigned lacks = probe->watch.lacks;

	*ret_text = "";
	if (probe->refused.code == BLX_EPERM || probe->refused.code == BLX_EINVAL) {
		*ret_text = probe->refused.message;
		return probe->refused.code == BLX_EPERM ? BLX__UNIT_FAULT_FORBIDDEN
							: BLX__UNIT_FAULT_INVALID;
	}
	if (!probe->is_known) {
		return BLX__UNIT_FAULT_NONE;
	}
	*ret_text = run->unit;
	if (probe->load == BLX_UNIT_MASKED || probe->load == BLX_UNIT_BAD) {
		return probe->load == BLX_UNIT_MASKED ? BLX__UNIT_FAULT_MASKED
						      : BLX__UNIT_FAULT_INVALID;
	}
	if (probe->load == BLX_UNIT_NOT_FOUND && run->program[0] == '\0') {
		return BLX__UNIT_FAULT_NOT_INSTALLED;
	}
	*ret_text = lack_text_of(probe);
	if ((lacks & BLX__UNIT_LACKS_PROGRAM) != 0) {
		return !run->may_mount || run->sha256[0] != '\0' ||
				       blx__path_is_packaged(run->program)
			       ? BLX__UNIT_FAULT_NO_PROGRAM
			       : BLX__UNIT_FAULT_NONE;
	}
	return (lacks & BLX__UNIT_LACKS_USER) != 0 ? BLX__UNIT_FAULT_NO_USER : BLX__UNIT_FAULT_NONE;
}

/* ---- all watches ---------------------------------------------------------------- */

/* The table of units checks a command of a delivered program only by its absolute path. */
static void locate_program(const struct blx__agent *agent, struct blx__preflight_run *run)
{
	char path[BLX__PROGRAM_DIR_SIZE + sizeof run->program];
	const blx_error *error;

	if (run->sha256[0] == '\0' || run->program[0] == '/' ||
		blx__agent_program_state(agent, run->sha256, &error) != BLX__DELIVERY_PRESENT) {
		return;
	}
	(void)snprintf(path, sizeof path, BLX__PROGRAM_DIR_FORMAT "/%s", run->sha256,
		run->program + (strncmp(run->program, "./", 2) == 0 ? 2 : 0));
	if (strlen(path) < sizeof run->program) {
		memset(run->program, 0, sizeof run->program);
		memcpy(run->program, path, strlen(path));
	}
}

static bool is_same_run(const struct blx__preflight_run *a, const struct blx__preflight_run *b)
{
	return strcmp(a->manager, b->manager) == 0 && strcmp(a->unit, b->unit) == 0 &&
	       strcmp(a->program, b->program) == 0 && strcmp(a->user, b->user) == 0 &&
	       strcmp(a->sha256, b->sha256) == 0 && a->may_mount == b->may_mount &&
	       blx__privileges_equal(&a->privileges, &b->privileges);
}

/* NULL: there are too many, or out of memory. */
static struct probe *probe_get(
	struct blx__agent *agent, const struct blx__preflight_run *run, uint64_t now_ns)
{
	struct blx__agent_preflights *all = blx__agent_preflights_get(agent);
	struct blx__list *at;

	if (all == NULL) {
		return NULL;
	}
	blx__list_foreach (at, &all->probes) {
		struct probe *probe = probe_of(at);

		if (!is_same_run(&probe->run, run)) {
			continue;
		}
		if (probe->refused.code == 0 ||
			(now_ns < probe->begun_ns + REFUSED_NS &&
				probe->list_generation == list_generation_of(agent))) {
			return probe;
		}
		probe_destroy(probe);
		break;
	}
	return all->probes_count < PROBES_MAX ? probe_create(agent, run) : NULL;
}

bool blx__agent_preflight(
	struct blx__agent *agent, const struct blx__preflight_run *run, struct blx__unit_row *row)
{
	uint64_t now_ns = agent->ops->mono_ns(agent->data);
	struct blx__preflight_run located;
	const char *text = "";
	struct probe *probe;

	memcpy(&located, run, sizeof located);
	locate_program(agent, &located);
	probe = probe_get(agent, &located, now_ns);
	if (probe != NULL) {
		probe->used_ns = now_ns;
		if (probe->is_watching && !probe->is_known &&
			now_ns < probe->begun_ns + (probe->is_lost ? LOST_NS : SILENT_NS)) {
			return false;
		}
	}
	row->fault = probe != NULL ? probe_fault(probe, &text) : BLX__UNIT_FAULT_NONE;
	memset(row->refusal, 0, sizeof row->refusal);
	if (row->fault != BLX__UNIT_FAULT_NONE) {
		memcpy(row->refusal, text, strnlen(text, sizeof row->refusal - 1));
		blx__text_cut_whole(row->refusal);
		memset(row->refusal + strlen(row->refusal), 0,
			sizeof row->refusal - strlen(row->refusal));
	}
	return true;
}

void blx__agent_preflights_expire(struct blx__agent *agent)
{
	struct blx__list *at;
	struct blx__list *next;

	if (agent->preflights == NULL) {
		return;
	}
	blx__list_foreach_safe (at, next, &agent->preflights->probes) {
		if (agent->ops->mono_ns(agent->data) >= probe_of(at)->used_ns + UNUSED_NS) {
			probe_destroy(probe_of(at));
		}
	}
}

void blx__agent_preflights_finish(struct blx__agent *agent)
{
	struct blx__list *at;
	struct blx__list *next;

	if (agent->preflights == NULL) {
		return;
	}
	blx__list_foreach_safe (at, next, &agent->preflights->probes) {
		probe_of(at)->is_watching = false; /* a closed table needs no unwatch */
		probe_destroy(probe_of(at));
	}
	blx__free(agent->preflights);
	agent->preflights = NULL;
}
