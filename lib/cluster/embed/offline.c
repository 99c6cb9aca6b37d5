/* SPDX-License-Identifier: Apache-2.0 */
/* Operations without a running member: snapshot files, recovery. */
#include <blixard/backup.h>
#include <blixard/node.h>

#include "core/base/buf.h"
#include "core/base/codec.h"
#include "core/base/crc32c.h"
#include "core/base/error.h"
#include "core/base/mem.h"
#include "core/base/opts.h"
#include "cluster/embed/founders.h"
#include "cluster/offline/cut_off.h"
#include "cluster/offline/facts.h"
#include "cluster/offline/found.h"
#include "cluster/net/identity.h"
#include "cluster/offline/chores.h"
#include "cluster/offline/ancestors_file.h"
#include "cluster/offline/say.h"
#include "cluster/offline/sources.h"
#include "cluster/snapshot/snapshot.h"
#include "store/kv/json.h"
#include "store/record/cluster/ancestors.h"
#include "store/record/table/fields.h"
#include "core/os/files.h"
#include "core/os/uv_env.h"

#include <jansson.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define CLUSTER_NAME "blixard"

void blx_recover_opts_init(blx_recover_opts *opts)
{
	if (opts != NULL) {
		*opts = (blx_recover_opts)BLX_RECOVER_OPTS_INIT;
	}
}

/* ---- snapshot files --------------------------------------------------------------- */

int blx_snapshot_verify(const char *path, blx_error *error)
{
	BLX__ENTER(error);

	struct blx__snapshot_ctl ctl = {.files = &blx__files_posix};

	if (path == NULL) {
		return blx__error_set(error, BLX_EINVAL, "verify a snapshot: no path given");
	}
	return blx__snapshot_verify(path, &ctl, NULL, error);
}

static json_t *members_json(const struct blx__snapshot_info *info)
{
	json_t *array = json_array();
	size_t i;

	for (i = 0; array != NULL && i < info->members_count; i++) {
		const struct blx__snapshot_member *member = &info->members[i];

		if (json_array_append_new(
			    array, json_pack("{s:s, s:I, s:s, s:s}", "name", member->name, "id",
					   (json_int_t)member->id, "address", member->address,
					   "role", member->role)) != 0) {
			json_decref(array);
			return NULL;
		}
	}
	return array;
}

/* Returns text that blx_free() can free. */
static char *info_text(const struct blx__snapshot_info *info)
{
	static const char *const consistencies[] = {[BLX__SNAPSHOT_UNKNOWN] = "unknown",
		[BLX__SNAPSHOT_CONFIRMED] = "confirmed",
		[BLX__SNAPSHOT_STALE] = "stale",
		[BLX__SNAPSHOT_NOT_PRIMARY] = "not_primary"};
	char cluster_id[BLX__CLUSTER_ID_TEXT];
	char hash[17];
	json_t *root;
	char *dumped;
	char *text;

	blx__cluster_id_text(info->meta.cluster_id, cluster_id);
	(void)snprintf(hash, sizeof hash, "%016llx", (unsigned long long)info->hash);
	root = json_pack("{s:I, s:s, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:s, s:s, s:s, s:o}",
		"format", (json_int_t)info->format, "cluster_id", cluster_id, "revision",
		(json_int_t)info->meta.revision, "index", (json_int_t)info->meta.index, "term",
		(json_int_t)info->meta.term, "time_ms", (json_int_t)info->meta.time_ms, "items",
		(json_int_t)info->items, "sessions", (json_int_t)info->sessions, "size",
		(json_int_t)info->size, "hash", hash, "product", info->product, "consistency",
		consistencies[info->consistency], "members", members_json(info));
	dumped = blx__json_text(root, JSON_COMPACT);
	text = dumped != NULL ? blx__strdup(dumped) : NULL;
	blx__free(dumped);
	json_decref(root);
	return text;
}

int blx_snapshot_inspect(const char *path, char **ret_json, blx_error *error)
{
	BLX__ENTER(error);

	struct blx__snapshot_info info = {0};
	char *text;
	int rv;

	if (path == NULL || ret_json == NULL) {
		return blx__error_set(error, BLX_EINVAL,
			"inspect a snapshot: path and ret_json must not be NULL");
	}
	rv = blx__snapshot_inspect(&blx__files_posix, path, &info, error);
	if (rv == 0) {
		text = info_text(&info);
		if (text != NULL) {
			*ret_json = text;
		} else {
			rv = blx__error_set(error, BLX_ENOMEM, "inspect %s: out of memory", path);
		}
	}
	blx__snapshot_info_finish(&info);
	return rv;
}

/* ---- recovery ----------------------------------------------------------------------- */

struct recovery {
	const blx_recover_opts *opts;
	struct blx__founder founders[BLX__FOUNDERS_MAX];
	struct blx__found_opts found;
	struct blx__sources *sources; /* owned */
	struct blx__image *image;     /* owned; the initial content of the new cluster */
	/* the source is the initial content of this same cluster, from another founder */
	bool continued;
	uint8_t cluster_id[BLX__CLUSTER_ID_LEN];
};

static int recovery_read(struct recovery *recovery, blx_error *error)
{
	const blx_recover_opts *opts = recovery->opts;
	const char *paths[BLX_RECOVER_MORE_MAX + 1] = {opts->from};
	uint32_t i;

	if (opts->more_count > BLX_RECOVER_MORE_MAX) {
		return blx__error_set(error, BLX_EINVAL, "recover: at most %d sources can be read",
			BLX_RECOVER_MORE_MAX + 1);
	}
	for (i = 0; i < opts->more_count; i++) {
		if (opts->more == NULL || opts->more[i] == NULL) {
			return blx__error_set(
				error, BLX_EINVAL, "recover: opts.more must have more_count paths");
		}
		paths[i + 1] = opts->more[i];
	}
	return blx__sources_read(recovery->found.env, paths, opts->more_count + 1,
		(opts->flags & BLX_RECOVER_SKIP_DAMAGE) != 0, &recovery->sources, error);
}

/* Refuses to go on with losses that the caller has not accepted. */
static int check_losses(const struct recovery *recovery, blx_error *error)
{
	const struct blx__buf *losses = blx__sources_losses(recovery->sources);
	const char *first = (const char *)losses->data;
	const char *end;

	if (losses->len == 0 || recovery->opts->accept_loss) {
		return 0;
	}
	first += strspn(first, " ");
	end = memchr(losses->data, '\n', losses->len);
	return blx__error_set(error, BLX_ECONFLICT,
		"recover: data is missing (omit --i-understand to see the plan); add other "
		"members' "
		"directories, or --accept-loss; nothing was changed: %.*s",
		(int)(end - first), first);
}

/* The order in which the members were given must not change the content. */
static const char *first_address(const struct recovery *recovery)
{
	const struct blx__founder *first = &recovery->founders[0];

	for (size_t i = 1; i < recovery->found.count; i++) {
		if (strcmp(recovery->founders[i].name, first->name) < 0) {
			first = &recovery->founders[i];
		}
	}
	return first->address;
}

/*
 * Builds the initial content. All founders must start with the same bytes under the same
 * cluster id. That holds if they use the same source. It also holds if they use the file that
 * the first founder started with: such a file is recognized and used unchanged. A sole founder
 * has to agree with nobody, so its cluster differs from each earlier one of the same source.
 */
static int recovery_rebase(struct recovery *recovery, blx_error *error)
{
	struct blx__image *old = blx__sources_image(recovery->sources);
	struct blx__env *env = recovery->found.env;
	bool is_sole = recovery->found.count == 1;
	BLX__CLEANUP_FREE char *former =
		blx__sources_former(recovery->sources, first_address(recovery));
	struct blx__salvage_start start;
	int rv;

	if (former == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "recover: out of memory");
	}
	if (!is_sole && blx__salvage_is_rebased(old, &recovery->found.salt)) {
		rv = blx__found_cluster_id(&recovery->found, recovery->cluster_id, error);
		if (rv != 0) {
			return rv;
		}
		if (memcmp(recovery->cluster_id, blx__image_meta(old)->cluster_id,
			    BLX__CLUSTER_ID_LEN) == 0) {
			recovery->continued = true;
			recovery->image = blx__image_ref(old);
			return 0;
		}
	}
	start = is_sole ? blx__salvage_start_at(
				  blx__image_meta(old), blx__wall_ms(env), blx__random_u64(env))
			: blx__salvage_start_of(old);
	start.is_restore = blx__sources_are_a_file(recovery->sources);
	start.former = former;
	/* Initial members that differ in these must not agree. */
	start.salt ^= (uint64_t)blx__crc32c(0, former, strlen(former)) << 1 | start.is_restore;
	recovery->found.salt = start.salt;
	rv = blx__found_cluster_id(&recovery->found, recovery->cluster_id, error);
	return rv != 0 ? rv
		       : blx__salvage_rebase(
				 old, recovery->cluster_id, start, &recovery->image, error);
}

static void say_time(int64_t time_ms, struct blx__buf *buf)
{
	char text[BLX__TIME_SIZE];

	if (time_ms > 0 && time_ms < INT64_MAX / 1000000) {
		blx__time_format(time_ms / 1000 * 1000000000, text);
		blx__say(buf, "  its last entry is of %s.\n", text);
	}
}

static void say_source(const struct recovery *recovery, struct blx__buf *buf)
{
	const struct blx__buf *losses = blx__sources_losses(recovery->sources);

	blx__sources_describe(recovery->sources, buf);
	if (blx__sources_are_a_file(recovery->sources) && !recovery->continued) {
		blx__say(buf, "  a snapshot file: what was written after it was made is lost.\n");
		say_time(blx__image_meta(blx__sources_image(recovery->sources))->time_ms, buf);
	}
	if (!blx__sources_are_of_a_primary(recovery->sources)) {
		blx__say(buf,
			"warning: that cluster was not the primary. The new one takes writes and "
			"starts the services,\n  and fences nobody. If the primary still runs, let "
			"a new, empty cluster follow it instead.\n");
	}
	if (losses->len > 0) {
		blx__say(buf, "missing (%s):\n",
			recovery->opts->accept_loss ? "accepted"
						    : "add other directories, or --accept-loss");
		blx__buf_append(buf, losses->data, losses->len);
	}
}

static bool is_plain(const struct recovery *recovery)
{
	return (recovery->opts->flags & BLX_NODE_INSECURE_TRANSPORT) != 0;
}

static void say_plan(const struct recovery *recovery, struct blx__buf *buf)
{
	const struct blx__image_meta *meta = blx__image_meta(recovery->image);
	char id[BLX__CLUSTER_ID_TEXT];
	size_t i;

	blx__cluster_id_text(recovery->cluster_id, id);
	say_source(recovery, buf);
	blx__say(buf, "new cluster: %s, id %s, begins at revision %llu, log index %llu\n",
		recovery->found.cluster, id, (unsigned long long)meta->revision,
		(unsigned long long)meta->index);
	for (i = 0; i < recovery->found.count; i++) {
		blx__say(buf, "  voter %s at %s\n", recovery->founders[i].name,
			recovery->founders[i].address);
	}
	blx__say(buf, "%s",
		recovery->found.count == 1
			? "  each run chooses a new id, and a first revision that grows with this "
			  "host's clock.\n"
			: "  If this source was recovered before, give only one member: several "
			  "would repeat\n"
			  "  the revisions and fencing tokens of that recovery.\n");
	if (recovery->continued) {
		blx__say(buf,
			"  the source is what another founder of this cluster began with: it is "
			"taken as it is.\n");
	} else {
		blx__say(buf,
			"  its members and those of the old cluster refuse each other; callers' "
			"sessions are not kept;\n  a note of the source is written to %s.\n"
			"  Every other member of the old cluster must be off, and stay off. If a "
			"majority of them\n  still runs, both clusters accept writes and run each "
			"service; the doctor reports it once they meet.\n"
			"  Exclusive services start after 75 s and 2.5 times their stop timeout, "
			"when the host leases\n  of an old cluster without a quorum have "
			"expired.\n"
			"  A service in maintenance, or one that stays without a quorum, outlasts "
			"that wait, and the source\n  may not know of it: stop it on each host "
			"that is not awaited below, or it may run twice.\n  Locks do not wait at "
			"all: stop the programs "
			"that hold one.\n",
			BLX__SALVAGE_KEY);
		blx__chores_say(recovery->image, &recovery->found, buf);
	}
}

static void say_directory(const struct recovery *recovery, struct blx__buf *buf)
{
	const blx_recover_opts *opts = recovery->opts;

	blx__say(buf, "%s: %s, for member %s\n",
		opts->confirmed ? "made" : "would make, once it is confirmed", opts->data_dir,
		opts->name);
	if (recovery->found.count > 1) {
		blx__say(buf,
			"next: make the other members in the same way from the same source, or "
			"from the file in\n  %s/snapshots, before any of them is started.%s\n",
			opts->data_dir,
			is_plain(recovery) ? "\n  Then give each the same new file \"secret\" "
					     "(64 hexadecimal digits) in its data\n  directory: "
					     "without it, everybody can pose as a member."
					   : "");
	}
}

static int recovery_plan(const struct recovery *recovery, char **ret_plan, blx_error *error)
{
	bool is_json = (recovery->opts->flags & BLX_RECOVER_JSON) != 0;
	struct blx__buf buf;
	char *plan = NULL;
	size_t len;

	blx__buf_init(&buf);
	say_plan(recovery, &buf);
	if (!is_json) {
		say_directory(recovery, &buf);
	}
	blx__put_u8(&buf, 0);
	if (blx__buf_ok(&buf)) {
		plan = is_json ? blx__facts_text(recovery->sources, (const char *)buf.data)
			       : (char *)blx__buf_take(&buf, &len);
	}
	blx__buf_finish(&buf);
	if (plan == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "recover: out of memory");
	}
	*ret_plan = plan;
	return 0;
}

static int ancestors_write(const struct recovery *recovery, blx_error *error)
{
	struct blx__ancestors ancestors;

	if (blx__ancestors_read(blx__image_tree(recovery->image), &ancestors) != 0) {
		return blx__error_set(error, BLX_ENOMEM, "recover: out of memory");
	}
	return blx__ancestors_file_write(&blx__files_posix, recovery->opts->data_dir,
		recovery->cluster_id, (const uint8_t *)ancestors.ids, ancestors.count, error);
}

static int recovery_found(struct recovery *recovery, blx_error *error)
{
	const blx_recover_opts *opts = recovery->opts;
	int rv = 0;

	recovery->found.image = recovery->image;
	if (is_plain(recovery)) {
		/* Several would make one each, and not know each other. The plan says more. */
		rv = opts->members_count == 1
			     ? blx__founder_secret(&blx__files_posix, opts->data_dir, error)
			     : 0;
	} else {
		rv = blx__founders_key(&blx__files_posix, opts->data_dir, opts->name,
			recovery->founders, opts->members_count, error);
	}
	rv = rv == 0 ? ancestors_write(recovery, error) : rv;
	return rv == 0 ? blx__found(&recovery->found, error) : rv;
}

static int recovery_run(struct recovery *recovery, char **ret_plan, blx_error *error)
{
	char *plan = NULL;
	int rv = blx__cut_off_check(&blx__files_posix, recovery->opts->data_dir, error);

	if (rv == 0) {
		/* Check the name and the members before reading the source. */
		rv = blx__found_cluster_id(&recovery->found, recovery->cluster_id, error);
	}
	if (rv == 0) {
		rv = recovery_read(recovery, error);
	}
	if (rv == 0 && recovery->opts->confirmed) {
		rv = check_losses(recovery, error);
	}
	if (rv == 0) {
		rv = recovery_rebase(recovery, error);
	}
	if (rv == 0) {
		rv = recovery_plan(recovery, &plan, error);
	}
	if (rv == 0 && recovery->opts->confirmed) {
		rv = recovery_found(recovery, error);
	}
	if (rv != 0) {
		blx__free(plan);
		return rv;
	}
	*ret_plan = plan;
	return 0;
}

int blx_cluster_recover(const blx_recover_opts *user_opts, char **ret_plan, blx_error *error)
{
	BLX__ENTER(error);

	blx_recover_opts opts;
	struct recovery recovery = {.opts = &opts};
	int rv;

	if (BLX__OPTS(&opts, user_opts, BLX_RECOVER_OPTS_INIT, error) != 0) {
		return BLX_EINVAL;
	}
	if (opts.from == NULL || ret_plan == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "recover: opts.from and ret_plan must not be NULL");
	}
	rv = blx__flags_check(opts.flags,
		BLX_NODE_INSECURE_TRANSPORT | BLX_RECOVER_SKIP_DAMAGE | BLX_RECOVER_JSON,
		"blx_recover_opts", BLX_OUTCOME_NONE, error);
	if (rv == 0) {
		rv = blx__founders_of(opts.members, opts.members_count, recovery.founders, error);
	}
	if (rv == 0) {
		rv = blx__founders_check(recovery.founders, opts.members_count,
			(opts.flags & BLX_NODE_INSECURE_TRANSPORT) != 0, error);
	}
	if (rv != 0) {
		return rv;
	}
	recovery.found = (struct blx__found_opts){.founders = recovery.founders,
		.count = opts.members_count,
		.dir = opts.data_dir,
		.name = opts.name,
		.cluster = opts.cluster != NULL ? opts.cluster : CLUSTER_NAME};
	rv = blx__uv_env_create(&recovery.found.env, error);
	if (rv != 0) {
		return rv;
	}
	rv = recovery_run(&recovery, ret_plan, error);
	blx__image_unref(recovery.image);
	blx__sources_destroy(recovery.sources);
	blx__uv_env_destroy(recovery.found.env);
	return rv;
}
