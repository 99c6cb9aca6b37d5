/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/units/parts/volume.h"

#include "core/base/mem.h"
#include "core/os/text_file.h"

#include <dirent.h>
#include <limits.h>
#include <mntent.h>
#include <stdio.h>
#include <string.h>

#define UNIT_FILE_MAX 16384
#define DEVICE_SIZE   256
#define DM_NAME_SIZE  129 /* DM_NAME_LEN, and a newline */

/* Reads What= of the mount, from its own unit file or from the file that fstab has generated. */
static bool read_device(const char *root, const char *unit, char ret_device[DEVICE_SIZE])
{
	static const char *const dirs[] = {"/etc/systemd/system", "/run/systemd/generator"};

	for (size_t i = 0; i < sizeof dirs / sizeof dirs[0]; i++) {
		BLX__CLEANUP_FREE char *text = NULL;
		char path[PATH_MAX];
		const char *line;

		(void)snprintf(path, sizeof path, "%s%s/%s", root, dirs[i], unit);
		text = blx__file_read(path, 0, UNIT_FILE_MAX);
		line = text != NULL ? strstr(text, "\nWhat=") : NULL;
		if (line != NULL) {
			return sscanf(line, "\nWhat= %255s", ret_device) == 1;
		}
	}
	return false;
}

/* LVM joins the group and the volume by "-", and doubles each "-" within them. */
static void split_name(const char *name, char ret_path[DM_NAME_SIZE])
{
	size_t len = 0;

	for (const char *at = name; *at != '\0'; at++) {
		ret_path[len++] = (char)(*at == '-' && at[1] != '-' ? '/' : *at);
		at += *at == '-' && at[1] == '-';
	}
	ret_path[len] = '\0';
}

/* udev's database has the links of a device, such as disk/by-uuid/ID. blixard-agentd has no /dev.
 */
static bool has_link(const char *root, const char *block, const char *link)
{
	BLX__CLEANUP_FREE char *links = NULL;
	char line[DEVICE_SIZE + 8];
	char path[PATH_MAX];
	char number[32];

	(void)snprintf(path, sizeof path, "%s/sys/block/%s/dev", root, block);
	blx__kernel_file_read(path, number, sizeof number);
	number[strcspn(number, "\n")] = '\0';
	(void)snprintf(path, sizeof path, "%s/run/udev/data/b%s", root, number);
	links = blx__file_read(path, 0, UNIT_FILE_MAX);
	(void)snprintf(line, sizeof line, "\nS:%.255s\n", link);
	return links != NULL && (strstr(links, line) != NULL || strstr(links, line + 1) == links);
}

/* link is the path of a device below /dev. Sets ret_volume to "GROUP/VOLUME". */
static bool is_volume(
	const char *root, const char *block, const char *link, char ret_volume[DM_NAME_SIZE])
{
	char name[DM_NAME_SIZE];
	char path[PATH_MAX];
	char uuid[sizeof "LVM-"];

	(void)snprintf(path, sizeof path, "%s/sys/block/%s/dm/uuid", root, block);
	blx__kernel_file_read(path, uuid, sizeof uuid);
	if (strcmp(uuid, "LVM-") != 0) {
		return false;
	}
	(void)snprintf(path, sizeof path, "%s/sys/block/%s/dm/name", root, block);
	blx__kernel_file_read(path, name, sizeof name);
	name[strcspn(name, "\n")] = '\0';
	split_name(name, ret_volume);
	return strcmp(link, ret_volume) == 0 ||
	       (strncmp(link, "mapper/", strlen("mapper/")) == 0 &&
		       strcmp(link + strlen("mapper/"), name) == 0) ||
	       has_link(root, block, link);
}

static bool find_volume(const char *root, const char *unit, char ret_volume[DM_NAME_SIZE])
{
	char device[DEVICE_SIZE];
	char path[PATH_MAX];
	bool is_found = false;
	DIR *blocks;

	if (!read_device(root, unit, device) || strncmp(device, "/dev/", strlen("/dev/")) != 0) {
		return false;
	}
	(void)snprintf(path, sizeof path, "%s/sys/block", root);
	blocks = opendir(path);
	for (const struct dirent *entry;
		blocks != NULL && !is_found && (entry = readdir(blocks)) != NULL;) {
		is_found = strncmp(entry->d_name, "dm-", strlen("dm-")) == 0 &&
			   is_volume(root, entry->d_name, device + strlen("/dev/"), ret_volume);
	}
	if (blocks != NULL) {
		(void)closedir(blocks);
	}
	return is_found;
}

/* With all parts down, a mounted volume shows that the group is the host's own. Its boot needs the
 * autoactivation. */
static bool group_is_in_use(const char *root, const char *volume)
{
	static const char prefix[] = "/dev/mapper/";
	char other[DM_NAME_SIZE];
	char line[2 * PATH_MAX];
	struct mntent mount;
	bool is_used = false;
	FILE *mounts;

	(void)snprintf(line, sizeof line, "%s/proc/self/mounts", root);
	mounts = setmntent(line, "re");
	while (mounts != NULL && !is_used &&
		getmntent_r(mounts, &mount, line, sizeof line) != NULL) {
		if (strncmp(mount.mnt_fsname, prefix, strlen(prefix)) == 0 &&
			strlen(mount.mnt_fsname) < strlen(prefix) + sizeof other) {
			split_name(mount.mnt_fsname + strlen(prefix), other);
			is_used = strncmp(other, volume, strcspn(volume, "/") + 1) == 0;
		}
	}
	if (mounts != NULL) {
		(void)endmntent(mounts);
	}
	return is_used;
}

static bool is_of_type(const struct blx__part *part, const char *suffix)
{
	const char *dot = strrchr(part->name, '.');

	return part->load == BLX_UNIT_LOADED && dot != NULL && strcmp(dot, suffix) == 0;
}

bool blx__parts_have_active_volume(
	const struct blx__parts_scan *scan, const char *root, char ret_text[BLX__UNFENCEABLE_SIZE])
{
	int kind = scan->wanted != NULL ? scan->wanted->data_kind : BLX__DATA_LOCAL;
	const struct blx__part *activator = NULL;
	char volume[DM_NAME_SIZE];

	/* With the other kinds, each host has a volume of its own. */
	if ((kind != BLX__DATA_NONE && kind != BLX__DATA_SHARED) ||
		blx__parts_last_up(scan, 0) != NULL) {
		return false;
	}
	for (size_t i = 0; i < scan->list.count; i++) {
		const struct blx__part *part = &scan->parts[i];

		if (is_of_type(part, ".service")) {
			activator = part;
		} else if (activator != NULL && is_of_type(part, ".mount") &&
			   find_volume(root, part->name, volume) &&
			   !group_is_in_use(root, volume)) {
			int len = (int)strcspn(volume, "/");

			len = len < 40 ? len : 40;
			(void)snprintf(ret_text, BLX__UNFENCEABLE_SIZE,
				"the volume %.50s is active without its part %.40s; run \"vgchange "
				"--setautoactivation n %.*s\" once, and \"vgchange -an\" for that "
				"group here",
				volume, activator->name, len, volume);
			return true;
		}
	}
	return false;
}
