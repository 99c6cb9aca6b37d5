/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Binds each version to the contents of its secrets and files (deployment/binding.h), and adds a
 * version when one of them is put.
 *
 * - A revert and a rollback have the contents of the version whose template they take. Any other
 *   version gets the current ones, before its first copy is made.
 * - A content gets a version only if it was put since the leader has last seen its source. So what
 *   a revert or a rollback has left behind stays there until a client puts it again.
 * - Contents that have failed together may not all be bad. If a client puts one back after the
 *   revert, the others get a version without it.
 */
#include "workload/leader/decide/copies/contents.h"

#include "core/base/assert.h"
#include "store/record/deployment/binding.h"
#include "store/record/deployment/serial.h"
#include "store/record/input/render.h"

#include <stdio.h>

/* A full quota refuses contents. After these tries the version goes on without them, and the
 * leader tries again now and then. */
#define KEEP_TRIES_MAX 3
#define KEEP_RETRY_NS  (60 * BLX__NS_PER_S)

/* The most passes in which the copies wait for one record to change. */
#define HELD_PASSES_MAX 8

/* The least time between two versions for puts, so that the copies get passes too. */
#define VERSIONS_APART_NS BLX__NS_PER_S

/* The most reloads in a row that puts supersede. The next one runs to its end. */
#define SUPERSEDED_MAX 16

static bool is_variable(const struct blx__service *template, const struct blx__content *content)
{
	BLX__DICT_FOREACH (name, template->secrets) {
		if (content->kind == BLX__INPUT_SECRET &&
			strcmp(blx__dict_value(name), content->source) == 0 &&
			blx__secret_is_variable(template, name)) {
			return true;
		}
	}
	return false;
}

/* Returns the serial for a template with the current contents. No reload changes a variable. */
static const char *serial_of(const struct blx__copies *copies)
{
	const struct blx__service *template = &copies->templates[BLX__TARGET];
	struct blx__contents contents;

	blx__contents_gather(copies, BLX__TARGET, &contents);
	for (size_t i = 0; i < contents.count; i++) {
		const struct blx__content *content = &contents.list[i];

		if ((content->is_outdated || content->kept == NULL) &&
			is_variable(template, content)) {
			return BLX__TEMPLATE_RESTART;
		}
	}
	return blx__template_serial_of_contents(template);
}

static bool is_bound(const struct blx__copies *copies)
{
	return blx__binding_version(&copies->record) == copies->versions[BLX__TARGET]->version;
}

static bool takes_current_contents(const struct blx__copies *copies)
{
	int cause = copies->versions[BLX__TARGET]->cause;

	return !is_bound(copies) && cause != BLX__CAUSE_REVERT && cause != BLX__CAUSE_ROLLBACK;
}

/* Returns 0 if a source is missing. */
static int64_t current_digest(const struct blx__copies *copies)
{
	const struct blx__service *template = &copies->templates[BLX__TARGET];
	const struct blx__kept_id none = {.digest = 0};

	return blx__sources_digest(copies->scene->tree, &none, template->secrets, template->files);
}

/* The copies that a revert has spared keep their inputs. Another try would fail again. */
static bool was_reverted(const struct blx__deployment *record, int64_t digest)
{
	const struct blx__version *target = blx__deployment_target(record);

	return target->cause == BLX__CAUSE_REVERT && record->versions_count > 1 &&
	       target[-1].inputs_digest == digest;
}

/* Returns whether only puts have followed the stable version, and the store has its contents again.
 */
static bool returns_to_stable(const struct blx__copies *copies)
{
	const struct blx__version *stable = copies->versions[BLX__STABLE];
	struct blx__contents contents;

	if (stable == NULL) {
		return false;
	}
	for (const struct blx__version *at = copies->versions[BLX__TARGET]; at > stable; at--) {
		if (at->cause != BLX__CAUSE_INPUTS || at->from != at[-1].version) {
			return false;
		}
	}
	blx__contents_gather(copies, BLX__STABLE, &contents);
	for (size_t i = 0; i < contents.count; i++) {
		if (contents.list[i].kept == NULL || contents.list[i].is_outdated) {
			return false;
		}
	}
	return true;
}

static bool add_version(struct blx__copies *copies, int64_t digest)
{
	const struct blx__version *target = copies->versions[BLX__TARGET];
	bool is_return = returns_to_stable(copies);
	struct blx__version next = {.cause = BLX__CAUSE_INPUTS,
		.from = target->version,
		.created_at = copies->scene->time_ns,
		.inputs_digest = digest,
		.template = json_copy(
			copies->versions[is_return ? BLX__STABLE : BLX__TARGET]->template)};
	bool is_added = is_return || json_object_set_new(next.template, serial_of(copies),
					     json_integer(target->version + 1)) == 0;

	is_added = is_added && blx__deployment_add_version(copies->record.root, &next) == 0;
	json_decref(next.template);
	return is_added;
}

/* ---- keeping -------------------------------------------------------------------- */

static bool has_stale_content(const struct blx__contents *contents)
{
	for (size_t i = 0; i < contents->count; i++) {
		if (contents->list[i].kept != NULL && contents->list[i].is_outdated) {
			return true;
		}
	}
	return false;
}

/* If an earlier version has the template, the contents are that version's, and the target gets a
 * template of its own. Otherwise a source has changed while the leader kept the others. */
static void leave_stale_contents(struct blx__copies *copies, const struct blx__contents *contents)
{
	const struct blx__version *target = copies->versions[BLX__TARGET];
	const struct blx__version *first = copies->record.versions;

	PRE(takes_current_contents(copies));

	while (first->digest != target->digest) {
		first++;
	}
	if (first == target || target->state != BLX__VERSION_PENDING ||
		json_integer_value(json_object_get(target->template, serial_of(copies))) ==
			target->version) {
		blx__contents_drop(copies, &contents->id);
	} else if (json_object_set_new(target->template, serial_of(copies),
			   json_integer(target->version)) == 0) {
		blx__copies_write_record(copies);
	}
}

/* The stable version lacks contents after an upgrade. Returns whether some are on their way. */
static bool keep_contents(struct blx__copies *copies, const struct blx__contents *target)
{
	const struct blx__scene_deployment *entry = copies->entry;
	struct blx__waits *waits = copies->scene->waits;
	size_t before = copies->moves->count;
	struct blx__contents stable;

	if (entry->notes->keep_tries >= KEEP_TRIES_MAX &&
		blx__waits_elapsed(waits, BLX__WAIT_KEEP_RETRY, entry->name, entry->revision) <
			KEEP_RETRY_NS) {
		return false;
	}
	if (!target->is_contradicted) {
		blx__contents_keep(copies, target);
	}
	blx__contents_gather(copies, BLX__STABLE, &stable);
	if (stable.is_confirmed && !stable.is_contradicted) {
		blx__contents_keep(copies, &stable);
	}
	if (blx__moves_full(copies->moves)) {
		return true;
	}
	entry->notes->keep_tries = copies->moves->count > before ? entry->notes->keep_tries + 1 : 0;
	(void)blx__waits_begin(waits, BLX__WAIT_KEEP_RETRY, entry->name, entry->revision, 0);
	return copies->moves->count > before;
}

/* ---- puts ----------------------------------------------------------------------- */

/* One source, against the notes in the record. */
struct sighting {
	char path[BLX__PATH_TEXT_SIZE];
	const json_t *note; /* borrowed; NULL: the last bound version lacks the source */
	int64_t seen;
	int64_t mark; /* 0: the source is missing */
};

static struct sighting sight(const struct blx__copies *copies, const struct blx__content *content)
{
	const struct blx__item *item = content->current;
	struct sighting sighting = {.mark = 0};

	blx__source_path(content->kind, content->source, sighting.path);
	sighting.note = json_object_get(blx__binding_sources(&copies->record), sighting.path);
	sighting.seen = json_integer_value(json_object_get(sighting.note, BLX__SOURCE_SEEN));
	if (item != NULL) {
		sighting.mark = blx__source_mark(
			content->kind, blx__item_value(item), item->value_len, item->mod_revision);
	}
	return sighting;
}

/* Returns whether a client has just put back a content that the revert has returned to. */
static bool has_put_back(const struct blx__copies *copies, const struct blx__contents *contents)
{
	if (copies->versions[BLX__TARGET]->cause != BLX__CAUSE_REVERT || !is_bound(copies)) {
		return false;
	}
	for (size_t i = 0; i < contents->count; i++) {
		const struct blx__content *content = &contents->list[i];
		const json_t *note = sight(copies, content).note;

		if (content->current != NULL && content->kept != NULL && !content->is_outdated &&
			json_is_true(json_object_get(note, BLX__SOURCE_OUTDATED))) {
			return true;
		}
	}
	return false;
}

/* Returns whether the current content is to get a version. */
static bool is_due(const struct blx__copies *copies, const struct blx__contents *contents,
	const struct blx__content *content)
{
	struct sighting sighting;

	if (!content->is_outdated) {
		return false;
	}
	sighting = sight(copies, content);
	if (sighting.note == NULL) { /* it may have been put before the upgrade */
		return content->kept == NULL &&
		       !was_reverted(&copies->record, current_digest(copies));
	}
	if (sighting.mark != sighting.seen || has_put_back(copies, contents)) {
		return true;
	}
	/* A rollback overrides the puts before it. */
	return json_is_true(json_object_get(sighting.note, BLX__SOURCE_DUE)) &&
	       (is_bound(copies) || copies->versions[BLX__TARGET]->cause != BLX__CAUSE_ROLLBACK);
}

/* Contents that were put one after the other may fit only together, as a certificate and its key
 * do. So a reload yields to newer contents before its own reach further copies. The numbers count
 * the versions, because a large record drops some. */
static bool yields_to_puts(const struct blx__copies *copies)
{
	const struct blx__version *target = copies->versions[BLX__TARGET];
	const struct blx__version *first = target;

	if (!copies->templates[BLX__TARGET].reload || target->cause != BLX__CAUSE_INPUTS) {
		return false;
	}
	while (first > copies->record.versions && first[-1].state == BLX__VERSION_SUPERSEDED) {
		first--;
	}
	return first > copies->record.versions &&
	       target->version - first[-1].version <= SUPERSEDED_MAX;
}

/* Any other rollout that advances ends first, or frequent puts would never reach the last copy. One
 * that has no ready copy may be waiting for this very put. */
static bool may_add_version(const struct blx__copies *copies)
{
	const struct blx__version *target = copies->versions[BLX__TARGET];
	int64_t age_ns = copies->scene->time_ns - target->created_at;

	if (target->state != BLX__VERSION_PENDING) {
		return true;
	}
	if (target->cause == BLX__CAUSE_INPUTS && age_ns >= 0 && age_ns < VERSIONS_APART_NS) {
		return false;
	}
	if (copies->record.paused || copies->record.waits_for != BLX__WAITS_FOR_NOTHING ||
		yields_to_puts(copies)) {
		return true;
	}
	for (size_t i = 0; i < copies->count; i++) {
		if (copies->list[i].service->copy_digest == target->digest &&
			copies->list[i].is_ready) {
			return false;
		}
	}
	return true;
}

/* False: the record stays as it is. */
static bool follow_puts(struct blx__copies *copies, const struct blx__contents *contents)
{
	bool has_due = false;
	int64_t digest;

	for (size_t i = 0; !has_due && i < contents->count; i++) {
		has_due = is_due(copies, contents, &contents->list[i]);
	}
	if (!has_due || !may_add_version(copies)) {
		return false;
	}
	digest = current_digest(copies);
	return digest != 0 && add_version(copies, digest);
}

/* ---- notes ---------------------------------------------------------------------- */

/* Returns -1 if out of memory. */
static int note_source(const struct blx__copies *copies, const struct blx__contents *contents,
	const struct blx__content *content, json_t *sources)
{
	struct sighting sighting = sight(copies, content);
	json_t *note = json_pack("{s:I, s:o*, s:o*, s:o*, s:o*}", BLX__SOURCE_SEEN,
		(json_int_t)sighting.mark, BLX__SOURCE_OUTDATED,
		content->is_outdated ? json_true() : NULL, BLX__SOURCE_MISSING,
		content->current == NULL ? json_true() : NULL, BLX__SOURCE_UNKEPT,
		content->kept == NULL ? json_true() : NULL, BLX__SOURCE_DUE,
		is_due(copies, contents, content) ? json_true() : NULL);

	return json_object_set_new(sources, sighting.path, note);
}

/* Notes in the target which contents differ from those of the version before it. Returns -1 if out
 * of memory. */
static int note_changes(const struct blx__copies *copies, const struct blx__contents *contents)
{
	const struct blx__version *target = copies->versions[BLX__TARGET];
	const struct blx__version *before = target;
	struct blx__kept_id id = contents->id;
	json_t *changed = json_array();
	int rv = changed != NULL ? 0 : -1;

	while (before > copies->record.versions &&
		before->version > blx__binding_version(&copies->record)) {
		before--;
	}
	id.digest = before->digest;
	for (size_t i = 0; rv == 0 && i < contents->count; i++) {
		const struct blx__content *content = &contents->list[i];
		const struct blx__item *now =
			content->kept != NULL ? content->kept : content->current;
		const struct blx__item *then =
			blx__kept_item(copies->scene->tree, &id, content->kind, content->source);
		struct sighting sighting = sight(copies, content);

		if (now != NULL &&
			(then != NULL ? !blx__kept_is_same(content->kind, then, now)
				      : sighting.note != NULL && sighting.seen != sighting.mark)) {
			rv = json_array_append_new(changed, json_string(sighting.path));
		}
	}
	if (rv == 0 && json_array_size(changed) > 0) {
		rv = json_object_set(target->json, BLX__BINDING_CHANGED, changed);
	}
	json_decref(changed);
	return rv;
}

/* Binds the target, if it is not yet. False: the record stays as it is. */
static bool note_sources(struct blx__copies *copies, const struct blx__contents *contents)
{
	json_t *root = copies->record.root;
	json_t *sources = json_object();
	json_t *binding = json_pack("{s:I, s:o}", "version",
		(json_int_t)copies->versions[BLX__TARGET]->version, "sources", sources);
	int rv = binding != NULL ? 0 : -1;
	bool is_changed;

	for (size_t i = 0; rv == 0 && i < contents->count; i++) {
		rv = note_source(copies, contents, &contents->list[i], sources);
	}
	if (rv == 0 && !is_bound(copies)) {
		rv = note_changes(copies, contents);
	}
	is_changed = rv == 0 && !json_equal(binding, json_object_get(root, BLX__BINDING)) &&
		     json_object_set(root, BLX__BINDING, binding) == 0;
	json_decref(binding);
	POST(!is_changed || is_bound(copies));
	return is_changed;
}

/* ---- one pass ------------------------------------------------------------------- */

/* Returns whether the copies have to wait for its moves. */
static bool bind_target(struct blx__copies *copies)
{
	bool was_bound = is_bound(copies);
	struct blx__contents contents;

	blx__contents_gather(copies, BLX__TARGET, &contents);
	if (takes_current_contents(copies) && has_stale_content(&contents)) {
		leave_stale_contents(copies, &contents);
		return true;
	}
	if (keep_contents(copies, &contents) && !was_bound) {
		return true;
	}
	if (follow_puts(copies, &contents)) {
		blx__copies_write_record(copies);
		return true;
	}
	for (size_t i = 0; i < contents.count; i++) {
		copies->withholds_inputs |= contents.list[i].is_outdated;
	}
	copies->has_input_notes = note_sources(copies, &contents);
	if (!was_bound && copies->has_input_notes) {
		blx__copies_write_record(copies);
	}
	return !was_bound;
}

bool blx__copies_bind_inputs(struct blx__copies *copies)
{
	const struct blx__scene_deployment *entry = copies->entry;

	if (entry == NULL || !blx__kept_is_allowed(copies->scene->tree)) {
		return false;
	}
	blx__contents_drop_unneeded(copies);
	if (copies->versions[BLX__TARGET] == NULL) {
		return false;
	}
	entry->notes->has_sources = blx__service_has_sources(&copies->templates[BLX__TARGET]);
	if (!entry->notes->has_sources &&
		json_object_get(copies->record.root, BLX__BINDING) == NULL) {
		return false;
	}
	if (!bind_target(copies)) {
		return false;
	}
	if (blx__moves_full(copies->moves)) {
		return true;
	}
	/* The store may refuse these moves for good. If it takes a new record after all, it refuses
	 * the moves that depend on the old one. */
	entry->notes->held_passes += entry->notes->held_passes <= HELD_PASSES_MAX;
	return entry->notes->held_passes <= HELD_PASSES_MAX;
}

bool blx__rollout_lacks_inputs(const struct blx__copies *copies, struct blx__why *ret_why)
{
	blx_error error = BLX_ERROR_INIT;

	if (blx__render_check(&copies->templates[BLX__TARGET], copies->scene->tree, &error) == 0) {
		return false;
	}
	if (ret_why != NULL) {
		(void)snprintf(ret_why->text, sizeof ret_why->text, "%.*s",
			(int)sizeof ret_why->text - 1, error.message);
	}
	return true;
}

/* ---- reports of the copies ------------------------------------------------------ */

/* The owner's report may be older than the leader's replica, so the digests are compared too. */
static bool has_outdated_copy(const struct blx__copies *copies, int64_t *ret_digest)
{
	*ret_digest = 0;
	for (size_t i = 0; i < copies->count; i++) {
		const struct blx__copy *copy = &copies->list[i];

		if (copy->phase != BLX__COPY_STAYING || copy->role != BLX__TARGET ||
			copy->service->outdated_inputs == 0) {
			continue;
		}
		if (*ret_digest == 0) {
			*ret_digest = current_digest(copies);
		}
		if (*ret_digest != 0 && *ret_digest != copy->service->outdated_inputs) {
			return true;
		}
	}
	return false;
}

/* Below cluster version 5 only the copies notice a put. Later this replaces a copy that has started
 * before its contents were kept, and with others. */
bool blx__rollout_follow_inputs(struct blx__copies *copies)
{
	int64_t digest;

	if (copies->versions[BLX__TARGET]->state == BLX__VERSION_COMPLETE &&
		!copies->withholds_inputs && has_outdated_copy(copies, &digest) &&
		!was_reverted(&copies->record, digest) && add_version(copies, digest)) {
		return true;
	}
	return copies->has_input_notes;
}
