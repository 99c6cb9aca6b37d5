/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Finds out which voters of a directory's cluster run. It greets each as a joiner would, which
 * needs no secret. Connecting as the directory's member would disturb that member's cluster.
 */
#include <blixard/backup.h>

#include "client/handle/join.h"
#include "cluster/group/io/io_voters.h"
#include "cluster/offline/salvage.h"
#include "cluster/raft/members.h"
#include "core/base/error.h"
#include "core/base/mem.h"
#include "core/base/opts.h"
#include "core/os/uv_env.h"
#include "core/rpc/conn.h"
#include "store/kv/json.h"

#include <jansson.h>
#include <string.h>

#define OWN_NAME "probe"

static int out_of_memory(const char *path, blx_error *error)
{
	return blx__error_set(error, BLX_ENOMEM, "probe the cluster of %s: out of memory", path);
}

/* The member may run. A record that it is writing then looks like the torn end of a log. */
static int open_dir(
	struct blx__env *env, const char *path, struct blx__salvage_dir *ret_dir, blx_error *error)
{
	struct blx__identity identity;

	return blx__identity_read(env->files, path, &identity, NULL) == 0
		       ? blx__salvage_open_locked(env, path, &identity, ret_dir, error)
		       : blx__salvage_open(env, path, ret_dir, error);
}

/* Leaves the members empty unless the log has a valid configuration. */
static int read_members(const char *path, struct blx__members *members, blx_error *error)
{
	struct blx__salvage_dir dir;
	struct blx__env *env;
	int rv = blx__uv_env_create(&env, error);

	if (rv != 0) {
		return rv;
	}
	rv = open_dir(env, path, &dir, error);
	if (rv == 0) {
		const struct blx__scavenged_group *log = &dir.log->groups[BLX__SYSTEM_GROUP];
		struct blx__io_snapshot_meta meta = {.conf_len = 0};
		struct blx__io_conf conf;

		if (log->known.has_snapshot) {
			(void)blx__io_snapshot_meta_get(
				log->known.meta, log->known.meta_len, &meta);
		}
		conf = blx__io_log_conf(log->entries, log->count, &meta);
		if (conf.len > 0 &&
			blx__members_decode(conf.data, conf.len, members) == BLX_ENOMEM) {
			rv = out_of_memory(path, error);
		}
		blx__salvage_close(&dir);
	}
	blx__uv_env_destroy(env);
	return rv;
}

/* Returns 0 if the voter runs. One without a key is known by its name, and by lacking a key. */
static int greet(
	const struct blx__member *voter, const struct blx__keypair *key, uint32_t timeout_ms)
{
	struct blx__invite invite = {.name = OWN_NAME, .hosts_count = 1};
	bool has_key = voter->pins.count > 0;
	struct blx__hello hello;
	struct blx__join_opts opts = {.invite = &invite,
		.key = has_key ? key : NULL,
		.timeout_ms = timeout_ms,
		.ret_hello = &hello};
	int rv;

	memcpy(invite.hosts[0].address, voter->address, sizeof invite.hosts[0].address);
	invite.hosts[0].pins = voter->pins;
	rv = blx__join(&opts, NULL, NULL);
	if (rv != 0 || has_key) {
		return rv;
	}
	return strcmp(hello.name, voter->name) == 0 && (hello.features & BLX__FEATURE_ENCRYPTS) == 0
		       ? 0
		       : BLX_ECLUSTER;
}

/* BLX_ENOMEM, BLX_ECANCELED. */
static int greet_voters(const struct blx__members *members, uint32_t timeout_ms, json_t *root)
{
	struct blx__keypair key = {.text = NULL};
	int rv = blx__keypair_make(&key, NULL);

	for (unsigned i = 0; rv == 0 && i < members->count; i++) {
		const struct blx__member *voter = &members->list[i];
		int code;

		if (voter->role != BLX__VOTER) {
			continue;
		}
		code = greet(voter, &key, timeout_ms);
		rv = code == BLX_ENOMEM || code == BLX_ECANCELED ? code : 0;
		if (json_array_append_new(
			    json_object_get(root, "voters"), json_string(voter->name)) != 0 ||
			(code == 0 && json_array_append_new(json_object_get(root, "running"),
					      json_string(voter->name)) != 0)) {
			rv = BLX_ENOMEM;
		}
	}
	blx__keypair_finish(&key);
	return rv;
}

static int report(const struct blx__members *members, uint32_t timeout_ms, char **ret_json)
{
	json_t *root = json_pack("{s:[], s:[]}", "voters", "running");
	int rv = root != NULL ? greet_voters(members, timeout_ms, root) : BLX_ENOMEM;
	BLX__CLEANUP_FREE char *dumped = rv == 0 ? blx__json_text(root, JSON_COMPACT) : NULL;
	char *text = dumped != NULL ? blx__strdup(dumped) : NULL;

	json_decref(root);
	if (text == NULL) {
		return rv != 0 ? rv : BLX_ENOMEM;
	}
	*ret_json = text;
	return 0;
}

int blx_cluster_probe(const char *data_dir, uint32_t timeout_ms, char **ret_json, blx_error *error)
{
	BLX__ENTER(error);

	BLX__CLEANUP_FREE struct blx__members *members = NULL;
	int rv;

	if (data_dir == NULL || ret_json == NULL) {
		return blx__error_set(error, BLX_EINVAL,
			"probe a cluster: data_dir and ret_json must not be NULL");
	}
	members = blx__calloc(1, sizeof *members);
	if (members == NULL) {
		return out_of_memory(data_dir, error);
	}
	rv = read_members(data_dir, members, error);
	if (rv != 0) {
		return rv;
	}
	rv = report(members, timeout_ms != 0 ? timeout_ms : BLX__CONN_HANDSHAKE_MS, ret_json);
	return rv != 0 ? blx__error_set(error, rv, "probe the cluster of %s: %s", data_dir,
				 blx_strerror(rv))
		       : 0;
}
