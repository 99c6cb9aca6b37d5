/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/units/unit_dirs.h"

#include "core/os/as_user.h"
#include "store/record/table/names.h"

#include <linux/magic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/vfs.h>
#include <unistd.h>

#define ETC_DIR        "/etc/systemd/system"
#define RUN_DIR        "/run/systemd/system"
#define GENERATED_DIR  "/run/systemd/generator"

#define SET(path, ...) (void)snprintf(path, sizeof(path), __VA_ARGS__)

bool blx__unit_user_dir(const char *config, const char *home, uid_t uid, char *ret_dir, size_t size)
{
	if (home == NULL && uid == 0) {
		home = "/root"; /* services of the system manager have no HOME */
	}
	if (config != NULL && config[0] == '/') {
		(void)snprintf(ret_dir, size, "%s/systemd/user", config);
	} else if (home != NULL && home[0] == '/') {
		(void)snprintf(ret_dir, size, "%s/.config/systemd/user", home);
	} else {
		return false;
	}
	return true;
}

static bool is_volatile(const char *dir)
{
	struct statfs fs;

	return strncmp(dir, "/run/", strlen("/run/")) == 0 ||
	       (statfs(dir, &fs) == 0 && fs.f_type == TMPFS_MAGIC);
}

static void find_system(struct blx__unit_dirs *dirs)
{
	bool is_writable = access(ETC_DIR, W_OK) == 0;

	SET(dirs->drop_ins, "%s", is_writable ? ETC_DIR : RUN_DIR);
	SET(dirs->former, "%s", is_writable ? RUN_DIR : ETC_DIR);
	SET(dirs->generated, GENERATED_DIR);
	SET(dirs->kept, BLX__GATES_DIR "/system");
}

void blx__unit_dirs_find(
	const struct blx__unit_bus *bus, const char *manager, struct blx__unit_dirs *ret_dirs)
{
	const char *name = manager[0] == '\0' && bus->manager != NULL ? bus->manager : manager;
	long uid = blx__manager_uid(name);

	*ret_dirs = (struct blx__unit_dirs){.uid = -1};
	if (manager[0] == '\0' && bus->unit_dir != NULL) {
		SET(ret_dirs->drop_ins, "%s", bus->unit_dir);
	} else if (uid >= 0) {
		ret_dirs->uid = uid;
		SET(ret_dirs->drop_ins, BLX__USER_DIR, uid);
		SET(ret_dirs->kept, BLX__GATES_DIR "/user:%u", (unsigned)uid);
	} else if (strcmp(name, "user") == 0) {
		(void)blx__unit_user_dir(getenv("XDG_CONFIG_HOME"), getenv("HOME"), geteuid(),
			ret_dirs->drop_ins, sizeof ret_dirs->drop_ins);
	} else {
		find_system(ret_dirs);
	}
	ret_dirs->is_volatile = is_volatile(ret_dirs->drop_ins);
}

/* The generator leaves this file at each run. */
bool blx__unit_dirs_can_restore(const struct blx__unit_dirs *dirs)
{
	return dirs->kept[0] != '\0' && !is_volatile(dirs->kept) &&
	       access(GENERATED_DIR "/.blixard-generator", F_OK) == 0;
}
