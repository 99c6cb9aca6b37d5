/* SPDX-License-Identifier: Apache-2.0 */
#include "fake_data.h"

#include "core/base/assert.h"

#include <stdio.h>
#include <string.h>

struct fake_dir *fake_data_dir(struct fake_data *all, unsigned host, const char *path)
{
	struct fake_dir *dir;

	for (size_t i = 0; i < all->count; i++) {
		if (all->dirs[i].host == host && strcmp(all->dirs[i].path, path) == 0) {
			return &all->dirs[i];
		}
	}
	PRE(all->count < FAKE_DATA_DIRS_MAX);
	dir = &all->dirs[all->count++];
	*dir = (struct fake_dir){.host = host, .facts.is_empty = true};
	(void)snprintf(dir->path, sizeof dir->path, "%s", path);
	return dir;
}

struct fake_dir *fake_data_find(struct fake_data *all, unsigned host, int kind, const char *path)
{
	struct fake_dir *own = fake_data_dir(all, host, path);

	PRE(host < FAKE_DATA_HOSTS_MAX);

	if (kind != BLX__DATA_SHARED && kind != BLX__DATA_DRBD) {
		return own;
	}
	own->facts.is_on_root = all->hosts[host].is_unmounted;
	return own->facts.exists || own->facts.is_on_root
		       ? own
		       : fake_data_dir(all, FAKE_DATA_SERVER, path);
}

void fake_data_wipe(struct fake_data *all, struct fake_dir *dir)
{
	dir->facts = (struct blx__data_dir){
		.exists = true, .is_empty = true, .inode = ++all->last_number};
	dir->writes = 0;
}

void fake_data_write(struct fake_data *all, struct fake_dir *dir)
{
	if (!dir->facts.exists) {
		fake_data_wipe(all, dir);
	}
	dir->facts.is_empty = false;
	dir->writes++;
}

void fake_data_copy(
	struct fake_data *all, struct fake_dir *to, const struct fake_dir *from, bool keeps_inode)
{
	to->facts = from->facts;
	to->facts.inode = keeps_inode ? from->facts.inode : ++all->last_number;
	to->writes = from->writes;
}

static void keep_stamp(struct fake_data_host *host, const struct blx__data_claim *claim, int64_t id)
{
	struct blx__kept_stamp stamp = {.id = id, .epoch = claim->epoch};
	size_t i = 0;

	(void)snprintf(stamp.service, sizeof stamp.service, "%s", claim->service);
	(void)snprintf(stamp.cluster, sizeof stamp.cluster, "%s",
		claim->cluster != NULL ? claim->cluster : "");
	(void)snprintf(stamp.path, sizeof stamp.path, "%s", claim->path);
	while (i < host->kept_count && strcmp(host->kept[i].service, stamp.service) != 0) {
		i++;
	}
	PRE(i < FAKE_DATA_KEPT_MAX);
	host->kept_count += i == host->kept_count;
	host->kept[i] = stamp;
}

int fake_data_each_kept(const struct fake_data *all, unsigned host,
	void (*cb)(const struct blx__kept_stamp *stamp, void *data), void *data)
{
	for (size_t i = 0; i < all->hosts[host].kept_count; i++) {
		cb(&all->hosts[host].kept[i], data);
	}
	return 0;
}

int fake_data_perform(
	struct fake_data *all, unsigned host, struct blx__data_call *call, blx_error *error)
{
	const struct blx__data_claim *claim = &call->claim;
	struct fake_dir *dir = fake_data_find(all, host, (int)claim->kind, claim->path);
	struct blx__data_result *result = &call->result;
	struct blx__stamp_file file;

	*result = (struct blx__data_result){.refusal = (int)blx__data_judge(claim, &dir->facts),
		.content = (int)blx__data_content(&dir->facts),
		.is_noauto = dir->facts.is_noauto};
	if (result->refusal != BLX__DATA_PASSES) {
		blx__data_explain(
			claim, &dir->facts, (enum blx__data_refusal)result->refusal, result->why);
		return 0;
	}
	if (call->verb == BLX__DATA_SURVEY) {
		return 0;
	}
	if (all->hosts[host].is_read_only) {
		return blx__error_set(error, BLX_EFAILED, "write the stamp: Read-only file system");
	}
	blx__data_next_stamp(claim, &dir->facts, 1000 * ++all->last_number, &result->stamp, &file);
	dir->facts.file = file;
	keep_stamp(&all->hosts[host], claim, result->stamp.id);
	return 0;
}
