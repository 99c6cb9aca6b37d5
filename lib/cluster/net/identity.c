/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/net/identity.h"

#include "core/base/assert.h"
#include "core/base/codec.h"
#include "core/base/crc32c.h"
#include "core/base/mem.h"
#include "core/base/remedy.h"
#include "core/os/dir_owner.h"
#include "core/os/private_file.h"
#include "core/os/small_file.h"
#include "store/kv/json.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define FORMAT        1
#define FILE_SIZE_MAX 4096 /* a member.json is some 300 bytes */

static bool instance_parse(const char *text, uint64_t *ret_instance)
{
	size_t len = strlen(text);

	if (len == 0 || len > 16 || strspn(text, "0123456789abcdef") != len) {
		return false;
	}
	*ret_instance = strtoull(text, NULL, 16);
	return true;
}

/* Covers all fields. The texts count with their NULs, so that their ends do. */
static uint32_t identity_crc(const struct blx__identity *identity)
{
	uint8_t numbers[16];
	uint32_t crc = blx__crc32c(0, identity->cluster_id, sizeof identity->cluster_id);

	blx__store_u64(numbers, identity->id);
	blx__store_u64(numbers + 8, identity->instance);
	crc = blx__crc32c(crc, numbers, sizeof numbers);
	crc = blx__crc32c(crc, identity->cluster, strlen(identity->cluster) + 1);
	crc = blx__crc32c(crc, identity->name, strlen(identity->name) + 1);
	return blx__crc32c(crc, identity->address, strlen(identity->address) + 1);
}

/* A file of release 0.1 has no checksum. */
static bool crc_fits(const json_t *root, const struct blx__identity *identity)
{
	const json_t *crc = json_object_get(root, "crc");

	return crc == NULL ||
	       (json_is_integer(crc) && json_integer_value(crc) == identity_crc(identity));
}

static int identity_of_json(json_t *root, struct blx__identity *ret)
{
	const char *cluster_id;
	const char *cluster;
	const char *name;
	const char *address;
	const char *instance;
	json_int_t id;
	int format;

	/* A newer format may have other fields. */
	if (json_unpack(root, "{s:i}", "format", &format) == 0 && format > FORMAT) {
		return BLX_EVERSION;
	}
	if (json_unpack(root, "{s:i, s:s, s:s, s:I, s:s, s:s, s:s}", "format", &format,
		    "cluster_id", &cluster_id, "cluster", &cluster, "id", &id, "name", &name,
		    "address", &address, "instance", &instance) != 0) {
		return BLX_ECORRUPT;
	}
	if (format != FORMAT || !blx__cluster_id_parse(cluster_id, ret->cluster_id) ||
		!blx__name_valid(cluster) || !blx__name_valid(name) ||
		!blx__address_valid(address) || id <= 0 ||
		!instance_parse(instance, &ret->instance)) {
		return BLX_ECORRUPT;
	}
	ret->id = (uint64_t)id;
	(void)snprintf(ret->cluster, sizeof ret->cluster, "%s", cluster);
	(void)snprintf(ret->name, sizeof ret->name, "%s", name);
	(void)snprintf(ret->address, sizeof ret->address, "%s", address);
	return crc_fits(root, ret) ? 0 : BLX_ECORRUPT;
}

static void on_name(const char *name, void *data)
{
	bool *has_files = data;

	(void)name;
	*has_files = true;
}

static bool has_files_in(const struct blx__files *files, const char *dir, const char *name)
{
	BLX__CLEANUP_FREE char *path = blx__strjoin(dir, "/", name);
	bool has_files = false;

	return path != NULL && files->ops->list(files, path, on_name, &has_files, NULL) == 0 &&
	       has_files;
}

/* The remains of an interrupted "cluster init" have a marker, and are no data (offline/cut_off.h).
 */
static bool has_data(const struct blx__files *files, const char *dir)
{
	BLX__CLEANUP_FREE char *marker = blx__strjoin(dir, "/", "member.json.tmp");
	struct blx__file *file;

	if (marker != NULL && files->ops->open(files, marker, BLX__OPEN_READ, &file, NULL) == 0) {
		files->ops->close(file);
		return false;
	}
	return has_files_in(files, dir, "wal") || has_files_in(files, dir, "snapshots");
}

int blx__identity_read(const struct blx__files *files, const char *dir,
	struct blx__identity *ret_identity, blx_error *error)
{
	BLX__CLEANUP_FREE char *path = blx__strjoin(dir, "/", "member.json");
	struct blx__identity identity = {0};
	char text[FILE_SIZE_MAX];
	json_t *root;
	int rv;

	if (path == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "open %s: out of memory", dir);
	}
	rv = blx__small_file_read(files, path, BLX__OPEN_READ, text, sizeof text, error);
	if (rv == BLX_ENOENT && has_data(files, dir)) {
		return blx__error_set(error, rv,
			"read %s: missing; restore this file from a copy, or, " BLX__REMEDY_DAMAGE,
			path);
	}
	if (rv == BLX_ENOENT) {
		return blx__error_set(error, rv,
			"open %s: no member there; make one with cluster init for a new cluster "
			"only, or with cluster join. If the directory was lost, remove its member "
			"from the cluster, and join",
			dir);
	}
	if (rv != 0) {
		return rv;
	}
	root = blx__json_loads(text, 0);
	rv = root != NULL ? identity_of_json(root, &identity) : BLX_ECORRUPT;
	json_decref(root);
	if (rv == BLX_EVERSION) {
		return blx__error_set(error, rv,
			"read %s: written by a newer version: upgrade this program", path);
	}
	if (rv != 0) {
		return blx__error_set(error, rv,
			"read %s: damaged; restore this file from a copy, or, " BLX__REMEDY_DAMAGE,
			path);
	}
	*ret_identity = identity;
	return 0;
}

static char *identity_text(const struct blx__identity *identity)
{
	char cluster_id[BLX__CLUSTER_ID_TEXT];
	char instance[17];
	json_t *root;
	char *text;

	blx__cluster_id_text(identity->cluster_id, cluster_id);
	(void)snprintf(
		instance, sizeof instance, "%016llx", (unsigned long long)identity->instance);
	root = json_pack("{s:i, s:s, s:s, s:I, s:s, s:s, s:s, s:I}", "format", FORMAT, "cluster_id",
		cluster_id, "cluster", identity->cluster, "id", (json_int_t)identity->id, "name",
		identity->name, "address", identity->address, "instance", instance, "crc",
		(json_int_t)identity_crc(identity));
	text = root != NULL ? blx__json_text(root, JSON_INDENT(2)) : NULL;
	json_decref(root);
	return text;
}

int blx__identity_write(const struct blx__files *files, const char *dir,
	const struct blx__identity *identity, blx_error *error)
{
	BLX__CLEANUP_FREE char *path = blx__strjoin(dir, "/", "member.json");
	char *text = identity_text(identity);
	int rv;

	PRE(identity->id != 0); /* blx__identity_read() refuses it */

	if (path == NULL || text == NULL) {
		blx__free(text);
		return blx__error_set(error, BLX_ENOMEM, "write %s: out of memory", dir);
	}
	rv = blx__small_file_make(files, path, text, error);
	if (rv == 0) {
		rv = files->ops->sync_dir(files, dir, error);
		if (rv != 0) {
			(void)files->ops->remove(files, path, NULL);
		}
	}
	blx__free(text);
	if (rv == BLX_EEXIST) {
		return blx__error_set(error, BLX_EINUSE,
			"write %s: the directory holds a member already; choose an empty one",
			path);
	}
	return rv;
}

int blx__identity_replace(const struct blx__files *files, const char *dir,
	const struct blx__identity *identity, blx_error *error)
{
	BLX__CLEANUP_FREE char *text = identity_text(identity);

	return text != NULL ? blx__private_write(files, dir, "member.json", text, error)
			    : blx__error_set(error, BLX_ENOMEM, "write %s: out of memory", dir);
}

int blx__identity_lock(const struct blx__files *files, const char *dir, struct blx__file **ret_lock,
	blx_error *error)
{
	BLX__CLEANUP_FREE char *path = blx__strjoin(dir, "/", "LOCK");
	struct blx__file *file;
	int rv;

	if (path == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "lock %s: out of memory", dir);
	}
	rv = blx__dir_owner_check(files, dir, error);
	if (rv == 0) {
		rv = files->ops->open(
			files, path, BLX__OPEN_WRITE | BLX__OPEN_CREATE, &file, error);
	}
	if (rv != 0) {
		return rv;
	}
	rv = files->ops->lock(file, error);
	if (rv != 0) {
		files->ops->close(file);
		if (rv == BLX_EINUSE) {
			return blx__error_set(error, rv,
				"lock %s: another process runs a member in this directory", path);
		}
		return rv;
	}
	*ret_lock = file;
	return 0;
}
