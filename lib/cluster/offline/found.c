/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/offline/found.h"

#include "core/base/assert.h"
#include "core/base/mem.h"
#include "core/base/mix.h"
#include "cluster/offline/cut_off.h"
#include "cluster/raft/heap.h"
#include "cluster/raft/members.h"
#include "cluster/raft/raft.h"
#include "cluster/group/group.h"
#include "cluster/group/io/io_meta.h"
#include "cluster/snapshot/dir.h"
#include "cluster/snapshot/manifest.h"
#include "cluster/snapshot/snapshot.h"

#include <blixard/blixard.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Size of the first segments, enough for the largest configuration. The member creates later
 * segments in its own size. */
#define SEGMENT_SIZE (1024 * 1024)

/* Position of the first configuration, as in raft's own bootstrap. */
#define FIRST_INDEX 1
#define FIRST_TERM  1

/* The founders, sorted by name. Their ids follow the same order. */
struct founders {
	struct blx__founder list[BLX__FOUNDERS_MAX];
	size_t count;
	size_t self;
};

/* ---- checking the founders ------------------------------------------------------- */

static int founder_compare(const void *a, const void *b)
{
	return strcmp(
		((const struct blx__founder *)a)->name, ((const struct blx__founder *)b)->name);
}

static int founder_check(const struct blx__founder *founder, blx_error *error)
{
	if (!blx__name_valid(founder->name)) {
		return blx__error_set(error, BLX_EINVAL,
			"create a cluster: member name \"%s\": must be 1 to %d of a-z A-Z 0-9 - _ "
			". "
			"and begin with a letter, a digit or _",
			founder->name != NULL ? founder->name : "", BLX__NAME_LEN_MAX);
	}
	if (!blx__address_valid(founder->address)) {
		return blx__error_set(error, BLX_EINVAL,
			"create a cluster: address \"%s\" of member %s: must be HOST:PORT, such as "
			"10.0.0.1:7400 or [::1]:7400",
			founder->address != NULL ? founder->address : "", founder->name);
	}
	if (blx__address_fault(founder->address) != NULL) {
		return blx__error_set(error, BLX_EINVAL,
			"create a cluster: address \"%s\" of member %s: %s", founder->address,
			founder->name, blx__address_fault(founder->address));
	}
	return 0;
}

static int founders_unique(const struct founders *founders, blx_error *error)
{
	size_t i;
	size_t k;

	for (i = 0; i < founders->count; i++) {
		for (k = i + 1; k < founders->count; k++) {
			if (strcmp(founders->list[i].name, founders->list[k].name) == 0) {
				return blx__error_set(error, BLX_EINVAL,
					"create a cluster: member %s is given twice",
					founders->list[i].name);
			}
			if (strcmp(founders->list[i].address, founders->list[k].address) == 0) {
				return blx__error_set(error, BLX_EINVAL,
					"create a cluster: members %s and %s have the same address "
					"%s",
					founders->list[i].name, founders->list[k].name,
					founders->list[i].address);
			}
		}
	}
	return 0;
}

static int founders_find(struct founders *founders, const char *name, blx_error *error)
{
	size_t i;

	for (i = 0; i < founders->count; i++) {
		if (name != NULL && strcmp(founders->list[i].name, name) == 0) {
			founders->self = i;
			return 0;
		}
	}
	return blx__error_set(error, BLX_EINVAL,
		"create a cluster: \"%s\" is not among its members; give the name of one of them",
		name != NULL ? name : "");
}

static int founders_init(
	struct founders *founders, const struct blx__found_opts *opts, blx_error *error)
{
	size_t i;
	int rv;

	if (!blx__name_valid(opts->cluster)) {
		return blx__error_set(error, BLX_EINVAL,
			"create a cluster: name \"%s\": must be 1 to %d of a-z A-Z 0-9 - _ .",
			opts->cluster != NULL ? opts->cluster : "", BLX__NAME_LEN_MAX);
	}
	if (opts->count == 0 || opts->founders == NULL || opts->count > BLX__FOUNDERS_MAX) {
		return blx__error_set(error, BLX_EINVAL,
			"found cluster %s: %zu members: must be 1 to %d", opts->cluster,
			opts->count, BLX__FOUNDERS_MAX);
	}
	founders->count = opts->count;
	for (i = 0; i < opts->count; i++) {
		rv = founder_check(&opts->founders[i], error);
		if (rv != 0) {
			return rv;
		}
		founders->list[i] = opts->founders[i];
	}
	qsort(founders->list, founders->count, sizeof founders->list[0], founder_compare);
	rv = founders_unique(founders, error);
	return rv != 0 ? rv : founders_find(founders, opts->name, error);
}

/* ---- the cluster's id ------------------------------------------------------- */

/* Two 64-bit FNV-1a hashes; the second uses another multiplier and start value. The id only
 * has to distinguish clusters by accident, not against an attacker. */
struct digest {
	uint64_t a;
	uint64_t b;
};

static void digest_add(struct digest *digest, const void *data, size_t len)
{
	const uint8_t *bytes = data;
	size_t i;

	for (i = 0; i < len; i++) {
		digest->a = (digest->a ^ bytes[i]) * UINT64_C(0x100000001b3);
		digest->b = (digest->b ^ bytes[i]) * UINT64_C(0x9e3779b97f4a7c15);
	}
}

static void digest_add_text(struct digest *digest, const char *text)
{
	digest_add(digest, text, strlen(text) + 1);
}

static void cluster_id(const struct founders *founders, const char *cluster, uint64_t salt,
	uint8_t ret_id[BLX__CLUSTER_ID_LEN])
{
	struct digest digest = {
		.a = UINT64_C(0xcbf29ce484222325), .b = UINT64_C(0x6c62272e07bb0142)};
	uint8_t salt_bytes[8];
	size_t i;

	PRE(founders->count > 0);

	digest_add_text(&digest, cluster);
	for (i = 0; i < founders->count; i++) {
		digest_add_text(&digest, founders->list[i].name);
		digest_add_text(&digest, founders->list[i].address);
		/* Nobody has to agree with a sole founder, whose key may not exist yet. */
		if (founders->count > 1) {
			digest_add(&digest, founders->list[i].pins.list,
				founders->list[i].pins.count *
					sizeof founders->list[i].pins.list[0]);
		}
	}
	blx__store_u64(salt_bytes, salt);
	digest_add(&digest, salt_bytes, sizeof salt_bytes);
	blx__store_u64(ret_id, blx__mix64(digest.a));
	blx__store_u64(ret_id + 8, blx__mix64(digest.b ^ blx__mix64(digest.a)));
}

int blx__found_cluster_id(
	const struct blx__found_opts *opts, uint8_t ret_id[BLX__CLUSTER_ID_LEN], blx_error *error)
{
	struct founders founders = {0};
	int rv = founders_init(&founders, opts, error);

	if (rv == 0) {
		cluster_id(&founders, opts->cluster, opts->salt, ret_id);
	}
	return rv;
}

/* A sole founder has to agree with nobody, so the random instance of its directory makes the id
 * new. An image has the id in it, so a recovery brings its own random salt. */
static uint64_t salt_of(const struct blx__found_opts *opts, uint64_t instance)
{
	return opts->count == 1 && opts->image == NULL ? opts->salt ^ instance : opts->salt;
}

bool blx__found_is_cluster_of(
	const struct blx__found_opts *opts, const struct blx__identity *identity)
{
	struct founders founders = {0};
	uint8_t id[BLX__CLUSTER_ID_LEN];

	if (founders_init(&founders, opts, NULL) != 0) {
		return false;
	}
	cluster_id(&founders, opts->cluster, salt_of(opts, identity->instance), id);
	if (opts->count == 1 && memcmp(id, identity->cluster_id, sizeof id) != 0) {
		cluster_id(&founders, opts->cluster, 0, id); /* made by release 0.3 or earlier */
	}
	return memcmp(id, identity->cluster_id, sizeof id) == 0;
}

/* ---- the directory ------------------------------------------------------------ */

static char *parent_of(const char *dir)
{
	size_t len = strlen(dir);

	while (len > 1 && dir[len - 1] == '/') {
		len--;
	}
	while (len > 0 && dir[len - 1] != '/') {
		len--;
	}
	if (len == 0) {
		return blx__strdup(".");
	}
	return blx__strndup(dir, len > 1 ? len - 1 : 1);
}

/* Creates the directory and its two subdirectories, and makes them durable in the parent. */
static int make_dirs(const struct blx__files *files, const char *dir, blx_error *error)
{
	static const char *const names[] = {"wal", "snapshots"};
	BLX__CLEANUP_FREE char *parent = parent_of(dir);
	int rv = files->ops->make_dir(files, dir, error);
	size_t i;

	if (rv == 0 && parent == NULL) {
		rv = blx__error_set(error, BLX_ENOMEM, "make %s: out of memory", dir);
	}
	for (i = 0; rv == 0 && i < sizeof names / sizeof names[0]; i++) {
		BLX__CLEANUP_FREE char *path = blx__strjoin(dir, "/", names[i]);

		if (path == NULL) {
			rv = blx__error_set(error, BLX_ENOMEM, "make %s: out of memory", dir);
		} else {
			rv = files->ops->make_dir(files, path, error);
		}
	}
	if (rv != 0) {
		return rv;
	}
	/* A confined user may be unable to read the parent. Another user has then made the
	 * directory. */
	rv = files->ops->sync_dir(files, parent, error);
	return rv == BLX_EPERM ? blx__error_leave(0, error) : rv;
}

static int create_wal(struct blx__env *env, const char *dir, const struct blx__identity *identity,
	struct blx__wal **ret_wal, blx_error *error)
{
	BLX__CLEANUP_FREE char *path = blx__strjoin(dir, "/", "wal");
	struct blx__wal_opts opts = {.env = env,
		.dir = path,
		.member_id = identity->id,
		.segment_size = SEGMENT_SIZE,
		.groups_max = 1,
		.create = true};

	if (path == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "make %s: out of memory", dir);
	}
	memcpy(opts.cluster_id, identity->cluster_id, sizeof opts.cluster_id);
	return blx__wal_open(&opts, ret_wal, error);
}

/* ---- the initial log ------------------------------------------------------------- */

/* libraft's encoding of the first configuration. */
struct conf {
	void *data; /* owned */
	size_t len;
};

static int conf_encode(const struct founders *founders, struct conf *ret_conf)
{
	struct blx__members *members = blx__calloc(1, sizeof *members);
	size_t i;
	int rv;

	PRE(founders->count > 0 && founders->count <= BLX__FOUNDERS_MAX);

	if (members == NULL) {
		return BLX_ENOMEM;
	}
	blx__raft_heap_set();
	for (i = 0; i < founders->count; i++) {
		blx__members_add(members, i + 1, BLX__VOTER, founders->list[i].name,
			founders->list[i].address)
			->pins = founders->list[i].pins;
	}
	rv = blx__members_encode(members, &ret_conf->data, &ret_conf->len);
	blx__free(members);
	return rv;
}

/* Writes the configuration as the first entry, like raft_bootstrap(). */
static int begin_empty(struct blx__wal *wal, const struct conf *conf, blx_error *error)
{
	struct blx__wal_entry entry = {.index = FIRST_INDEX,
		.term = FIRST_TERM,
		.type = BLX__RAFT_ENTRY_CHANGE,
		.data = conf->data,
		.len = conf->len};
	int rv;

	PRE(conf->len % 8 == 0); /* libraft misreads other lengths (LIBRAFT cd3bd28) */

	rv = blx__wal_write_hard_state_sync(wal, BLX__SYSTEM_GROUP, FIRST_TERM, 0, error);
	return rv != 0 ? rv : blx__wal_append_sync(wal, BLX__SYSTEM_GROUP, &entry, 1, error);
}

static int write_image(const struct blx__found_opts *opts, const struct founders *founders,
	struct blx__snapshot_info *ret_info, blx_error *error)
{
	const struct blx__image_meta *meta = blx__image_meta(opts->image);
	struct blx__snapshot_member members[BLX__FOUNDERS_MAX];
	char name[BLX__SNAPSHOT_NAME_SIZE];
	BLX__CLEANUP_FREE char *dir = blx__strjoin(opts->dir, "/", "snapshots");
	BLX__CLEANUP_FREE char *path = NULL;
	struct blx__snapshot_write_opts write = {.ctl = {.files = opts->env->files},
		.image = opts->image,
		.members = members,
		.members_count = founders->count,
		.product = "libblixard " BLX_VERSION_STRING};
	size_t i;

	PRE(founders->count <= BLX__FOUNDERS_MAX);

	blx__snapshot_name(meta->index, meta->term, name);
	path = dir != NULL ? blx__strjoin(dir, "/", name) : NULL;
	if (path == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "make %s: out of memory", opts->dir);
	}
	for (i = 0; i < founders->count; i++) {
		members[i] = (struct blx__snapshot_member){.id = i + 1,
			.name = founders->list[i].name,
			.address = founders->list[i].address,
			.role = "voter"};
	}
	write.path = path;
	return blx__snapshot_write(&write, ret_info, error);
}

static int put_record(struct blx__wal *wal, unsigned group, const struct blx__snapshot_info *info,
	const void *conf, size_t conf_len, blx_error *error)
{
	struct blx__wal_snapshot record = {.index = info->meta.index,
		.term = info->meta.term,
		.keep_from = info->meta.index + 1};
	struct blx__io_snapshot_meta meta = {
		.conf_index = info->meta.index, .conf = conf, .conf_len = conf_len};
	struct blx__manifest manifest;
	struct blx__buf manifest_bytes;
	struct blx__buf bytes;
	int rv;

	PRE(info->meta.index != 0); /* check_image() has refused it */
	PRE(info->meta.term != 0);

	blx__manifest_init(&manifest, info);
	blx__buf_init(&manifest_bytes);
	blx__buf_init(&bytes);
	blx__manifest_encode(&manifest, &manifest_bytes);
	meta.manifest = manifest_bytes.data;
	meta.manifest_len = manifest_bytes.len;
	blx__io_snapshot_meta_put(&bytes, &meta);
	record.meta = bytes.data;
	record.meta_len = bytes.len;
	rv = blx__buf_ok(&manifest_bytes) && blx__buf_ok(&bytes)
		     ? blx__wal_snapshot_sync(wal, group, &record, error)
		     : blx__error_set(error, BLX_ENOMEM, "write the log: out of memory");
	blx__buf_finish(&manifest_bytes);
	blx__buf_finish(&bytes);
	return rv;
}

int blx__found_from_snapshot(struct blx__wal *wal, unsigned group,
	const struct blx__snapshot_info *info, const void *conf, size_t conf_len, blx_error *error)
{
	int rv = blx__wal_write_hard_state_sync(wal, group, info->meta.term, 0, error);

	return rv != 0 ? rv : put_record(wal, group, info, conf, conf_len, error);
}

/* Writes a snapshot with the configuration. The log after it is empty. */
static int begin_image(struct blx__wal *wal, const struct blx__found_opts *opts,
	const struct founders *founders, const struct conf *conf, blx_error *error)
{
	struct blx__snapshot_info info = {0};
	int rv = write_image(opts, founders, &info, error);

	if (rv == 0) {
		rv = blx__found_from_snapshot(
			wal, BLX__SYSTEM_GROUP, &info, conf->data, conf->len, error);
	}
	blx__snapshot_info_finish(&info);
	return rv;
}

static int begin(struct blx__wal *wal, const struct blx__found_opts *opts,
	const struct founders *founders, blx_error *error)
{
	struct conf conf;
	int rv = conf_encode(founders, &conf);

	if (rv != 0) {
		return blx__error_set(error, rv, "make %s: out of memory", opts->dir);
	}
	rv = opts->image == NULL ? begin_empty(wal, &conf, error)
				 : begin_image(wal, opts, founders, &conf, error);
	blx__free(conf.data);
	return rv;
}

/* ---- founding and joining -------------------------------------------------------- */

static void identity_of(const struct blx__found_opts *opts, const struct founders *founders,
	struct blx__identity *ret)
{
	const struct blx__founder *self = &founders->list[founders->self];

	PRE(founders->self < founders->count);

	*ret = (struct blx__identity){
		.id = founders->self + 1, .instance = blx__random_u64(opts->env)};
	cluster_id(founders, opts->cluster, salt_of(opts, ret->instance), ret->cluster_id);
	(void)snprintf(ret->cluster, sizeof ret->cluster, "%s", opts->cluster);
	(void)snprintf(ret->name, sizeof ret->name, "%s", self->name);
	(void)snprintf(ret->address, sizeof ret->address, "%s", self->address);
}

static int check_image(
	const struct blx__found_opts *opts, const struct blx__identity *identity, blx_error *error)
{
	const struct blx__image_meta *meta;

	if (opts->image == NULL) {
		return 0;
	}
	meta = blx__image_meta(opts->image);
	if (meta->index == 0 || meta->term == 0) {
		return blx__error_set(error, BLX_EINVAL,
			"make %s: the initial content has no index or no term", opts->dir);
	}
	if (memcmp(meta->cluster_id, identity->cluster_id, BLX__CLUSTER_ID_LEN) != 0) {
		return blx__error_set(error, BLX_ECLUSTER,
			"make %s: the initial content belongs to another cluster", opts->dir);
	}
	return 0;
}

/* Creates the directory. opts is NULL for a joining member: its log starts empty, and the
 * leader sends everything. */
static int make(struct blx__env *env, const char *dir, const struct blx__identity *identity,
	const struct blx__found_opts *opts, const struct founders *founders, blx_error *error)
{
	struct blx__file *lock = NULL;
	struct blx__wal *wal = NULL;
	int rv;

	if (opts != NULL) {
		PRE(founders != NULL);
	} else {
		PRE(identity->id >= BLX__MEMBER_JOINED_ID_MIN); /* the others are founders */
	}

	rv = blx__cut_off_check(env->files, dir, error);
	if (rv == 0) {
		rv = make_dirs(env->files, dir, error);
	}
	if (rv == 0) {
		rv = blx__identity_lock(env->files, dir, &lock, error);
	}
	if (rv == 0) {
		rv = blx__cut_off_clear(env->files, dir, error);
	}
	if (rv == 0) {
		rv = create_wal(env, dir, identity, &wal, error);
	}
	if (rv == 0 && opts != NULL) {
		rv = begin(wal, opts, founders, error);
	}
	blx__wal_close_sync(wal);
	if (rv == 0) {
		rv = blx__identity_write(env->files, dir, identity, error);
	}
	if (rv == 0) {
		blx__cut_off_unmark(env->files, dir);
	}
	if (lock != NULL) {
		env->files->ops->close(lock);
	}
	return rv;
}

int blx__found(const struct blx__found_opts *opts, blx_error *error)
{
	struct founders founders = {0};
	struct blx__identity identity;
	int rv = founders_init(&founders, opts, error);

	if (rv != 0) {
		return rv;
	}
	identity_of(opts, &founders, &identity);
	rv = check_image(opts, &identity, error);
	return rv != 0 ? rv : make(opts->env, opts->dir, &identity, opts, &founders, error);
}

int blx__found_joined(struct blx__env *env, const char *dir, const struct blx__identity *identity,
	blx_error *error)
{
	struct blx__identity own = *identity;

	if (own.id < BLX__MEMBER_JOINED_ID_MIN || !blx__name_valid(own.name) ||
		!blx__address_valid(own.address) || !blx__name_valid(own.cluster)) {
		return blx__error_set(error, BLX_EPROTO,
			"join: the cluster's answer does not describe a valid member: id %llu, "
			"cluster \"%s\"",
			(unsigned long long)own.id, own.cluster);
	}
	own.instance = blx__random_u64(env);
	return make(env, dir, &own, NULL, NULL, error);
}
