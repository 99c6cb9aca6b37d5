/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/service/data_dir.h"

#include "core/base/assert.h"
#include "store/kv/json.h"
#include "store/record/table/names.h"

#include <blixard/record.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* An identity is "INODE:BIRTH" in hex, after this prefix if the directory was empty. */
#define BLANK BLX_DATA_STAMP_EMPTY

/* In place of the two numbers, which the leader does not know for another host. */
#define MOVED "moved"

/* ---- the stamp in the record ----------------------------------------------------- */

bool blx__data_stamp_is_blank(const struct blx__data_stamp *stamp)
{
	return stamp->id != 0 && strncmp(stamp->identity, BLANK, strlen(BLANK)) == 0;
}

struct blx__data_stamp blx__data_stamp_of_lost(const char *node)
{
	struct blx__data_stamp stamp = {.id = 1, .serial = 1, .identity = BLANK "0:0"};

	(void)snprintf(stamp.node, sizeof stamp.node, "%s", node);
	return stamp;
}

void blx__data_stamp_move(struct blx__data_stamp *stamp, const char *node)
{
	struct blx__data_stamp moved = {.id = stamp->id, .serial = stamp->serial};

	PRE(stamp->id != 0);

	(void)snprintf(moved.node, sizeof moved.node, "%s", node);
	(void)snprintf(moved.identity, sizeof moved.identity, "%s" MOVED,
		blx__data_stamp_is_blank(stamp) ? BLANK : "");
	*stamp = moved;
}

bool blx__data_stamp_is_moved(const struct blx__data_stamp *stamp)
{
	return strcmp(stamp->identity, MOVED) == 0 || strcmp(stamp->identity, BLANK MOVED) == 0;
}

bool blx__data_stamp_is_same(const struct blx__data_stamp *a, const struct blx__data_stamp *b)
{
	return a->id == b->id && a->serial == b->serial && strcmp(a->node, b->node) == 0 &&
	       strcmp(a->identity, b->identity) == 0;
}

/* ---- identities ------------------------------------------------------------------ */

void blx__stamp_file_bind(struct blx__stamp_file *file, const struct blx__data_dir *dir)
{
	(void)snprintf(file->identity, sizeof file->identity, "%" PRIx64 ":%" PRIx64, dir->inode,
		dir->born_ns);
}

/* An NFS server knows the time of birth, and its clients may not. */
static bool has_numbers(const struct blx__data_dir *dir, const char *identity)
{
	char *end;
	uint64_t inode = strtoull(identity, &end, 16);
	uint64_t born_ns = *end == ':' ? strtoull(end + 1, NULL, 16) : 0;

	return inode == 0 || (inode == dir->inode && (born_ns == dir->born_ns || born_ns == 0 ||
							     dir->born_ns == 0));
}

/*
 * The mark of a move takes the identity out of the record. The stamp file then says to which
 * directory it was written, which a copy of that directory cannot match. Release 0.4 wrote no
 * identity: its flag "sent" proves that no service has written there since, and its stamp of a
 * running service proves nothing.
 */
static bool is_same_dir(const struct blx__data_stamp *stamp, const struct blx__data_dir *dir)
{
	if (!blx__data_stamp_is_moved(stamp)) {
		return has_numbers(dir,
			stamp->identity + (blx__data_stamp_is_blank(stamp) ? strlen(BLANK) : 0));
	}
	return dir->file.identity[0] != '\0' ? has_numbers(dir, dir->file.identity)
					     : dir->file.state == BLX__STAMP_SENT;
}

/* ---- the judge ------------------------------------------------------------------- */

/* Shared data and DRBD have one directory for all hosts. */
static bool is_one_dir(const struct blx__data_claim *claim)
{
	return claim->kind == BLX__DATA_SHARED || claim->kind == BLX__DATA_DRBD;
}

/* A local copy on another host has other numbers. A program may replace an empty directory. */
static bool has_identity(const struct blx__data_claim *claim)
{
	return is_one_dir(claim) ||
	       (claim->kind == BLX__DATA_LOCAL && strcmp(claim->stamp.node, claim->node) == 0 &&
		       !blx__data_stamp_is_blank(&claim->stamp));
}

/* A move flags both copies as sent. The record says which one counts. */
static int state_of(const struct blx__data_claim *claim, const struct blx__data_dir *dir)
{
	return dir->file.state == BLX__STAMP_SENT && blx__data_stamp_is_moved(&claim->stamp) &&
			       strcmp(claim->stamp.node, claim->node) == 0
		       ? BLX__STAMP_CURRENT
		       : dir->file.state;
}

static enum blx__data_refusal refusal_of_state(int state)
{
	return state == BLX__STAMP_SENT      ? BLX__DATA_SENT
	       : state == BLX__STAMP_PARTIAL ? BLX__DATA_PARTIAL
	       : state == BLX__STAMP_DAMAGED ? BLX__DATA_DAMAGED
					     : BLX__DATA_PASSES;
}

static enum blx__data_refusal refusal_of_emptiness(const struct blx__data_dir *dir)
{
	return !dir->exists    ? BLX__DATA_MISSING
	       : dir->is_empty ? BLX__DATA_EMPTY
			       : BLX__DATA_PASSES;
}

static bool is_of_another_cluster(
	const struct blx__data_claim *claim, const struct blx__data_dir *dir)
{
	return claim->cluster != NULL && claim->cluster[0] != '\0' &&
	       dir->file.cluster[0] != '\0' && strcmp(claim->cluster, dir->file.cluster) != 0;
}

static enum blx__data_refusal judge_first(
	const struct blx__data_claim *claim, const struct blx__data_dir *dir)
{
	if (dir->file.state == BLX__STAMP_CURRENT &&
		(strcmp(dir->file.service, claim->service) != 0 ||
			(claim->kind == BLX__DATA_SHARED && is_of_another_cluster(claim, dir)))) {
		return BLX__DATA_FOREIGN; /* that service may be running on it */
	}
	return claim->kind == BLX__DATA_SHARED && !claim->has_run ? refusal_of_emptiness(dir)
								  : BLX__DATA_PASSES;
}

static enum blx__data_refusal judge_stamped(
	const struct blx__data_claim *claim, const struct blx__data_dir *dir)
{
	bool is_blank = blx__data_stamp_is_blank(&claim->stamp);
	bool is_replicated = claim->kind == BLX__DATA_REPLICATED;
	bool has_file = state_of(claim, dir) == BLX__STAMP_CURRENT;

	/* A file for a blank stamp proves that the directory has had data since. */
	if (dir->is_empty && (!is_blank || has_file)) {
		return refusal_of_emptiness(dir);
	}
	if (!has_file && !is_blank && !is_replicated) {
		return BLX__DATA_UNSTAMPED;
	}
	if (has_file && dir->file.id != claim->stamp.id) {
		return BLX__DATA_FOREIGN;
	}
	/* A greater serial is the trace of a crash between the write and its commit. */
	if (has_file && dir->file.serial < claim->stamp.serial && !is_replicated) {
		return BLX__DATA_OLD;
	}
	if (has_identity(claim) && !is_same_dir(&claim->stamp, dir)) {
		return dir->exists ? BLX__DATA_NAMESAKE : BLX__DATA_MISSING;
	}
	return BLX__DATA_PASSES;
}

enum blx__data_refusal blx__data_judge(
	const struct blx__data_claim *claim, const struct blx__data_dir *dir)
{
	PRE(claim->kind != BLX__DATA_NONE);
	PRE(dir->exists || dir->is_empty);

	if (dir->is_unmounted || (is_one_dir(claim) && dir->is_on_root)) {
		return BLX__DATA_UNMOUNTED;
	}
	/* An operator accepts an old state. A mix of old and new files has never been one. */
	if (claim->is_accepted) {
		return dir->file.state == BLX__STAMP_PARTIAL && !dir->is_empty ? BLX__DATA_PARTIAL
									       : BLX__DATA_PASSES;
	}
	if (refusal_of_state(state_of(claim, dir)) != BLX__DATA_PASSES) {
		return refusal_of_state(dir->file.state);
	}
	return claim->stamp.id == 0 ? judge_first(claim, dir) : judge_stamped(claim, dir);
}

enum blx__data_content blx__data_content(const struct blx__data_dir *dir)
{
	if (dir->is_unmounted) {
		return BLX__CONTENT_HIDDEN;
	}
	if (dir->file.state == BLX__STAMP_SENT || dir->file.state == BLX__STAMP_PARTIAL) {
		return BLX__CONTENT_SENT;
	}
	return dir->is_empty                           ? BLX__CONTENT_EMPTY
	       : dir->file.state == BLX__STAMP_CURRENT ? BLX__CONTENT_STAMPED
						       : BLX__CONTENT_UNSTAMPED;
}

void blx__data_next_stamp(const struct blx__data_claim *claim, const struct blx__data_dir *dir,
	uint64_t fresh_id, struct blx__data_stamp *ret_stamp, struct blx__stamp_file *ret_file)
{
	struct blx__data_stamp stamp = {.id = claim->stamp.id, .serial = claim->stamp.serial};

	PRE(blx__data_judge(claim, dir) == BLX__DATA_PASSES);

	if (stamp.id == 0 || claim->is_accepted) {
		stamp.id = (int64_t)(fresh_id % (uint64_t)(BLX__STAMP_NUMBER_MAX - 1)) + 1;
		stamp.id += stamp.id == claim->stamp.id;
	} else if (dir->file.serial > stamp.serial) {
		stamp.serial = dir->file.serial;
	}
	stamp.serial += stamp.serial < BLX__STAMP_NUMBER_MAX;
	(void)snprintf(stamp.node, sizeof stamp.node, "%s", claim->node);
	(void)snprintf(stamp.identity, sizeof stamp.identity, "%s%" PRIx64 ":%" PRIx64,
		dir->is_empty ? BLANK : "", dir->inode, dir->born_ns);
	*ret_stamp = stamp;
	*ret_file = (struct blx__stamp_file){.state = BLX__STAMP_ABSENT};
	if (!dir->is_empty) {
		*ret_file = (struct blx__stamp_file){
			.state = BLX__STAMP_CURRENT, .id = stamp.id, .serial = stamp.serial};
		(void)snprintf(ret_file->service, sizeof ret_file->service, "%s", claim->service);
		memcpy(ret_file->node, stamp.node, sizeof ret_file->node);
		(void)snprintf(ret_file->cluster, sizeof ret_file->cluster, "%s",
			claim->cluster != NULL ? claim->cluster : "");
		blx__stamp_file_bind(ret_file, dir);
	}
}

struct blx__stamp_file blx__data_flag(const struct blx__data_claim *claim,
	const struct blx__data_dir *dir, enum blx__stamp_state state, int64_t serial)
{
	struct blx__stamp_file file = {
		.state = (int)state, .id = claim->stamp.id, .serial = serial};

	(void)snprintf(file.service, sizeof file.service, "%s", claim->service);
	(void)snprintf(file.node, sizeof file.node, "%s", claim->node);
	blx__stamp_file_bind(&file, dir);
	return file;
}

/* ---- explanations ---------------------------------------------------------------- */

/* By enum blx__data_refusal. */
static const struct {
	const char *of_node;
	const char *of_path;
} causes[] = {
	{"has the data", "is the data"},
	{"does not have the data directory", "does not exist"},
	{"has not mounted the data", "is not mounted"},
	{"has an empty data directory", "is empty"},
	{"has a data directory without a stamp", "has no stamp " BLX__STAMP_FILE},
	{"has a data directory with a damaged stamp", "has a damaged stamp " BLX__STAMP_FILE},
	{"has other data in the directory", "has other data"},
	{"has only a copy of the data directory", "is a copy, not the directory that was stamped"},
	{"has an old copy of the data", "is an old copy"},
	{"has only the copy that a move of the data left", "was left behind by a move of the data"},
	{"has an incomplete copy of the data", "is an incomplete copy"},
	{"has no current copy of the data", "is not listed as a current copy"},
	{"cannot check or stamp the data", "cannot be checked"},
};

const char *blx__data_refusal_text(enum blx__data_refusal refusal)
{
	PRE((size_t)refusal < sizeof causes / sizeof causes[0]);

	return causes[refusal].of_node;
}

void blx__data_explain(const struct blx__data_claim *claim, const struct blx__data_dir *dir,
	enum blx__data_refusal refusal, char ret_why[BLX__DETAIL_MAX])
{
	char text[3 * BLX__DETAIL_MAX];
	char more[96] = "";
	char remedy[BLX__DETAIL_MAX] = "; mount it there";

	PRE(refusal != BLX__DATA_PASSES && (size_t)refusal < sizeof causes / sizeof causes[0]);

	if (refusal == BLX__DATA_OLD) {
		(void)snprintf(more, sizeof more, " (serial %" PRId64 ", not %" PRId64 ")",
			dir->file.serial, claim->stamp.serial);
	} else if (refusal == BLX__DATA_FOREIGN && strcmp(dir->file.service, claim->service) != 0) {
		(void)snprintf(more, sizeof more, " (of the service %.63s)", dir->file.service);
	} else if (refusal == BLX__DATA_FOREIGN && is_of_another_cluster(claim, dir)) {
		(void)snprintf(more, sizeof more, " (another cluster may run it on %.32s)",
			dir->file.node);
	}
	if (refusal != BLX__DATA_UNMOUNTED) {
		(void)snprintf(remedy, sizeof remedy, "; %s: blixard svc data %.63s --accept %.63s",
			refusal == BLX__DATA_PARTIAL ? "stop the service, restore a backup there, "
						       "delete " BLX__STAMP_FILE ", and run"
						     : "restore the data there, and only then",
			claim->service, claim->node);
	} else if (claim->kind == BLX__DATA_DRBD) {
		/* A mount by hand would need a promotion by hand. */
		(void)snprintf(remedy, sizeof remedy, "; check its line in /etc/fstab there");
	}
	/* Long names cut the cause, because the remedy must work when it is pasted. */
	(void)snprintf(text, sizeof text, "%.80s on %.63s %s%s", claim->path, claim->node,
		causes[refusal].of_path, more);
	(void)snprintf(ret_why, BLX__DETAIL_MAX - strlen(remedy), "%s", text);
	blx__text_cut_whole(ret_why);
	memcpy(ret_why + strlen(ret_why), remedy, strlen(remedy) + 1);
}

/* ---- the file -------------------------------------------------------------------- */

/* By enum blx__stamp_state. */
static const char *const states[] = {"", "current", "sent", "partial"};

size_t blx__stamp_file_encode(
	const struct blx__stamp_file *file, char ret_text[BLX__STAMP_FILE_SIZE])
{
	json_t *root;
	size_t len;

	PRE(file->state >= BLX__STAMP_CURRENT && file->state <= BLX__STAMP_PARTIAL);

	root = json_pack("{s:I, s:I, s:s, s:s, s:s, s:s*, s:s*}", "id", (json_int_t)file->id,
		"serial", (json_int_t)file->serial, "service", file->service, "node", file->node,
		"state", states[file->state], "cluster",
		file->cluster[0] != '\0' ? file->cluster : NULL, "identity",
		file->identity[0] != '\0' ? file->identity : NULL);
	len = root != NULL ? json_dumpb(root, ret_text, BLX__STAMP_FILE_SIZE - 2, JSON_COMPACT) : 0;
	json_decref(root);
	if (len == 0 || len > BLX__STAMP_FILE_SIZE - 2) {
		return 0;
	}
	memcpy(ret_text + len, "\n", 2);
	return len + 1;
}

static bool decode_number(const json_t *root, const char *key, int64_t *ret_number)
{
	const json_t *value = json_object_get(root, key);

	*ret_number = json_integer_value(value);
	return json_is_integer(value) && *ret_number >= 0 && *ret_number <= BLX__STAMP_NUMBER_MAX;
}

static bool decode_name(const json_t *root, const char *key, char ret_name[BLX_NAME_SIZE])
{
	const char *name = json_string_value(json_object_get(root, key));

	if (name == NULL || strlen(name) >= BLX_NAME_SIZE) {
		return false;
	}
	memcpy(ret_name, name, strlen(name) + 1);
	return true;
}

/* Unknown keys are for later releases. An unknown state must not pass. */
int blx__stamp_file_decode(const void *text, size_t len, struct blx__stamp_file *ret_file)
{
	struct blx__stamp_file file = {.state = BLX__STAMP_DAMAGED};
	char state[BLX_NAME_SIZE];
	const char *cluster;
	bool nomem = false;
	json_t *root = len < BLX__STAMP_FILE_SIZE
			       ? blx__json_parse(text, len, JSON_REJECT_DUPLICATES, &nomem)
			       : NULL;

	if (decode_number(root, "id", &file.id) && decode_number(root, "serial", &file.serial) &&
		decode_name(root, "service", file.service) &&
		decode_name(root, "node", file.node) && decode_name(root, "state", state)) {
		for (int i = BLX__STAMP_CURRENT; i <= BLX__STAMP_PARTIAL; i++) {
			file.state = strcmp(state, states[i]) == 0 ? i : file.state;
		}
	}
	cluster = json_string_value(json_object_get(root, "cluster"));
	if (cluster != NULL && strlen(cluster) < sizeof file.cluster) {
		memcpy(file.cluster, cluster, strlen(cluster));
	}
	(void)decode_name(root, "identity", file.identity);
	json_decref(root);
	*ret_file = file.state != BLX__STAMP_DAMAGED
			    ? file
			    : (struct blx__stamp_file){.state = BLX__STAMP_DAMAGED};
	return nomem ? BLX_ENOMEM : 0;
}
