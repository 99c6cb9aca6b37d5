/* SPDX-License-Identifier: Apache-2.0 */
/* Checks the pending version of each deployment, so that the leader stops no copy for one that
 * could not start here (leader/decide/copies/preflight.c). */
#include "workload/host/run/agent_preflight.h"

#include "core/base/format.h"
#include "core/base/mem.h"
#include "store/kv/json.h"
#include "store/kv/path.h"
#include "store/record/cluster/settings.h"
#include "store/record/deployment/deployment.h"
#include "store/record/input/kept.h"
#include "store/record/input/secret.h"
#include "systemd/units/list_keys.h"
#include "workload/host/run/agent_programs.h"

#include <stdio.h>
#include <string.h>

/* No callback tells that a key or a delivered program has come. */
#define RECHECK_NS BLX__NS_PER_S

/* The most bytes of a row in the record, beside its refusal. */
#define ROW_BYTES 160

struct version {
	struct blx__list link;
	struct blx__kept_id id;
	struct blx__preflight_run run;
	char secrets[BLX__SOURCES_SIZE];
	char *definition; /* owned; JSON */
	bool is_checked;  /* row has a result */
	uint64_t due_ns;
	struct blx__unit_row row;
};

/* The record of a deployment, while it is read. */
struct draft {
	struct blx__deployment record;
	struct blx__service target;
	struct blx__service stable;
};

static struct version *version_of(struct blx__list *link)
{
	return blx__container_of(link, struct version, link);
}

static void version_destroy(struct version *version)
{
	blx__list_remove(&version->link);
	blx__free(version->definition);
	blx__free(version);
}

static void versions_clear(struct blx__agent_preflights *all)
{
	struct blx__list *at;
	struct blx__list *next;

	blx__list_foreach_safe (at, next, &all->versions) {
		version_destroy(version_of(at));
	}
	blx__mark_finish(&all->deployments);
}

void blx__agent_versions_finish(struct blx__agent *agent)
{
	if (agent->preflights != NULL) {
		versions_clear(agent->preflights);
	}
}

/* ---- the records ---------------------------------------------------------------- */

/* BLX_ENOENT: the deployment has no version to check. */
static int draft_read(struct draft *draft, const char *name, const struct blx__item *item)
{
	const struct blx__deployment *record = &draft->record;
	int rv = blx__deployment_decode(
		blx__item_value(item), item->value_len, &draft->record, NULL);
	const struct blx__version *stable = rv == 0 ? blx__deployment_stable(record, 0) : NULL;

	if (stable == NULL || blx__deployment_is_idle(record) ||
		blx__deployment_target(record)->state != BLX__VERSION_PENDING) {
		return rv != 0 ? rv : BLX_ENOENT;
	}
	rv = blx__deployment_template(name, blx__deployment_target(record), &draft->target, NULL);
	rv = rv != 0 ? rv : blx__deployment_template(name, stable, &draft->stable, NULL);
	return rv != 0 || blx__preflight_is_due(&draft->target, &draft->stable) ? rv : BLX_ENOENT;
}

/* The address has a service of its own, and belongs to no version. */
static int version_add(struct blx__agent_preflights *all, const char *name, struct draft *draft)
{
	json_t *definition = json_copy(blx__deployment_target(&draft->record)->template);
	struct version *version = blx__calloc(1, sizeof *version);

	(void)json_object_del(definition, "address");
	if (version != NULL && json_object_set_new(definition, "copies", json_integer(1)) == 0) {
		version->definition = blx__json_text(definition, JSON_COMPACT);
	}
	json_decref(definition);
	if (version == NULL || version->definition == NULL) {
		blx__free(version);
		return BLX_ENOMEM;
	}
	version->id = blx__kept_id_of(&draft->target);
	memcpy(version->secrets, draft->target.secrets, sizeof version->secrets);
	blx__preflight_run_of(name, &draft->target, &version->run);
	blx__preflight_row_name(name, version->row.service);
	version->row.gate = draft->target.copy_digest;
	blx__list_init(&version->link);
	blx__list_push_back(&all->versions, &version->link);
	return 0;
}

static struct version *version_find(struct blx__agent_preflights *all, const char *name)
{
	struct blx__list *at;

	blx__list_foreach (at, &all->versions) {
		if (strcmp(version_of(at)->id.deployment, name) == 0) {
			return version_of(at);
		}
	}
	return NULL;
}

static int on_item(const struct blx__item *item, bool is_removed, void *data)
{
	BLX__CLEANUP_FREE struct draft *draft = NULL;
	char name[BLX__PATH_TEXT_SIZE];
	struct version *known;
	int rv = BLX_ENOENT;
	bool is_same;

	(void)blx__path_format_name(blx__item_key(item) + sizeof BLX__DEPLOYMENTS_DIR,
		item->key_len - sizeof BLX__DEPLOYMENTS_DIR, name);
	if (!is_removed && blx__deployment_name_check(name, NULL) == 0) {
		draft = blx__calloc(1, sizeof *draft);
		rv = draft != NULL ? draft_read(draft, name, item) : BLX_ENOMEM;
	}
	known = version_find(data, name);
	is_same = rv == 0 && known != NULL && known->row.gate == draft->target.copy_digest;
	if (known != NULL && !is_same) {
		version_destroy(known);
	}
	if (rv == 0 && !is_same) {
		rv = version_add(data, name, draft);
	}
	if (draft != NULL) {
		blx__deployment_finish(&draft->record);
	}
	return rv == BLX_ENOMEM ? rv : 0;
}

/* ---- the checks ----------------------------------------------------------------- */

static bool lacks_key(const struct version *version, const struct blx__tree *tree,
	const char *rules, struct blx__unit_row *row)
{
	BLX__DICT_FOREACH (name, version->secrets) {
		const char *source = blx__dict_value(name);
		const struct blx__item *item =
			blx__kept_resolve(tree, &version->id, BLX__INPUT_SECRET, source);
		BLX__CLEANUP_FREE struct blx__secret *secret = NULL;

		if (item != NULL &&
			blx__secret_decode(blx__item_value(item), item->value_len, &secret, NULL) ==
				0 &&
			blx__list_lacks_key(rules, secret->key)) {
			row->fault = BLX__UNIT_FAULT_NO_KEY;
			(void)snprintf(row->refusal, sizeof row->refusal, "%.127s", source);
			return true;
		}
	}
	return false;
}

/* Fills a zeroed row. False: the list and the keys have nothing against the version. */
static bool check_rules(const struct blx__agent *agent, const struct version *version,
	const struct blx__tree *tree, struct blx__unit_row *row)
{
	struct blx__units *units = agent->units;
	struct blx__list_rules rules;
	char line[BLX__REFUSAL_SIZE - sizeof "lacks this line in its list: "];

	if (units->ops->list_rules == NULL || units->ops->list_rules(units, &rules) != 0) {
		return false;
	}
	if (agent->find_unlisted != NULL && agent->find_unlisted(rules.text, version->id.deployment,
						    version->definition, line, sizeof line)) {
		row->fault = BLX__UNIT_FAULT_FORBIDDEN;
		(void)snprintf(
			row->refusal, sizeof row->refusal, "lacks this line in its list: %s", line);
		return true;
	}
	return lacks_key(version, tree, rules.text, row);
}

/* The last result stands while the next one is pending. Placement keeps a version away from a host
 * that has yet to get its program, and the command can be checked only afterwards. */
static void version_check(
	struct blx__agent *agent, struct version *version, const struct blx__tree *tree)
{
	const char *sha256 = version->run.sha256;
	const blx_error *error;
	struct blx__unit_row row;

	memset(&row, 0, sizeof row);
	if (check_rules(agent, version, tree, &row) ||
		((sha256[0] == '\0' || blx__agent_program_state(agent, sha256, &error) ==
					       BLX__DELIVERY_PRESENT) &&
			blx__agent_preflight(agent, &version->run, &row))) {
		version->is_checked = true;
		version->row.fault = row.fault;
		memcpy(version->row.refusal, row.refusal, sizeof row.refusal);
	}
}

static bool awaits_arrived_program(const struct blx__agent *agent, const struct version *version)
{
	const blx_error *error;

	return !version->is_checked && version->run.sha256[0] != '\0' &&
	       blx__agent_program_state(agent, version->run.sha256, &error) ==
		       BLX__DELIVERY_PRESENT;
}

static void versions_follow(struct blx__agent *agent, const struct blx__tree *tree)
{
	struct blx__agent_preflights *all = agent->preflights;

	if (all->revision == agent->revision ||
		blx__setting_of(tree, BLX__SETTING_VERSION) < BLX__FORMAT_PREFLIGHT) {
		return;
	}
	all->revision = agent->revision;
	if (blx__mark_move(&all->deployments, tree, BLX__DEPLOYMENTS_DIR, on_item, all) != 0) {
		versions_clear(all);
		all->revision = 0;
	}
}

void blx__agent_versions_poll(struct blx__agent *agent, const struct blx__tree *tree)
{
	struct blx__agent_preflights *all = blx__agent_preflights_get(agent);
	struct blx__list *at;

	if (all == NULL) {
		return;
	}
	versions_follow(agent, tree);
	blx__list_foreach (at, &all->versions) {
		struct version *version = version_of(at);
		uint64_t now_ns = agent->ops->mono_ns(agent->data);

		if (all->has_news || now_ns >= version->due_ns ||
			awaits_arrived_program(agent, version)) {
			version->due_ns = now_ns + RECHECK_NS;
			version_check(agent, version, tree);
		}
	}
	all->has_news = false;
}

size_t blx__agent_versions_report(const struct blx__agent *agent, struct blx__unit_report *report)
{
	struct blx__list *at;
	size_t bytes = 0;

	if (agent->preflights == NULL) {
		return 0;
	}
	blx__list_foreach (at, &agent->preflights->versions) {
		const struct version *version = version_of(at);

		if (version->is_checked && report->units_count < BLX__PREFLIGHTS_MAX) {
			memcpy(&report->units[report->units_count++], &version->row,
				sizeof version->row);
			bytes += ROW_BYTES + 2 * strlen(version->row.refusal); /* with escapes */
		}
	}
	return bytes;
}
