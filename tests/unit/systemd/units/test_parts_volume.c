/* SPDX-License-Identifier: Apache-2.0 */
/* The search for an active logical volume, in a directory that plays /etc, /run and /sys. */
#include "core/os/text_file.h"
#include "support/scratch.h"
#include "support/test.h"
#include "systemd/units/parts/volume.h"

#include <stdio.h>
#include <string.h>

static char root[SCRATCH_SIZE];
static struct blx__unit_parts wanted;
static struct blx__parts_scan scan;
static char text[BLX__UNFENCEABLE_SIZE];

static void put(const char *dir, const char *name, const char *content)
{
	char path[256];

	(void)snprintf(path, sizeof path, "%s/%s", root, dir);
	cr_assert_eq(blx__dir_make(path, NULL), 0);
	(void)snprintf(path, sizeof path, "%s/%s/%s", root, dir, name);
	cr_assert_eq(blx__file_replace(path, content, strlen(content), NULL), 0);
}

static void begin(void)
{
	scratch_make(root);
	wanted = (struct blx__unit_parts){.data_kind = BLX__DATA_SHARED};
	scan = (struct blx__parts_scan){.wanted = &wanted,
		.list.count = 2,
		.count = 2,
		.parts = {{"vg-db.service", BLX_UNIT_LOADED, BLX_UNIT_INACTIVE},
			{"srv-db.mount", BLX_UNIT_LOADED, BLX_UNIT_INACTIVE}}};
	put("sys/block/dm-3/dm", "uuid", "LVM-abc\n");
	put("sys/block/dm-3/dm", "name", "vg--db-data\n");
	put("sys/block/dm-3", "dev", "253:3\n");
	put("run/udev/data", "b253:3",
		"S:mapper/vg--db-data\nS:disk/by-uuid/12\nE:DM_SUSPENDED=0\n");
}

static void end(void)
{
	cr_assert_eq(scratch_remove(root), 0);
}

TestSuite(parts_volume, .init = begin, .fini = end);

static bool finds(const char *device)
{
	char unit[128];

	(void)snprintf(unit, sizeof unit, "[Mount]\nWhat=%s\nWhere=/srv/db\n", device);
	put("run/systemd/generator", "srv-db.mount", unit);
	return blx__parts_have_active_volume(&scan, root, text);
}

Test(parts_volume, it_is_found_by_each_of_its_names)
{
	cr_assert(finds("/dev/vg-db/data"));
	cr_assert_not_null(strstr(text, "vg-db/data is active without its part vg-db.service"));
	cr_assert_not_null(strstr(text, "\"vgchange --setautoactivation n vg-db\""), "%s", text);
	cr_assert(finds("/dev/mapper/vg--db-data"));
	cr_assert(finds("/dev/disk/by-uuid/12"));
	cr_assert_not(finds("/dev/disk/by-uuid/1"));
	cr_assert_not(finds("/dev/vg-db/other"));
	cr_assert_not(finds("n3:/srv/db"));
}

Test(parts_volume, the_owner_and_a_host_with_its_own_copy_may_have_it)
{
	scan.parts[0].active = BLX_UNIT_ACTIVE;
	cr_assert_not(finds("/dev/vg-db/data"));
	scan.parts[0].active = BLX_UNIT_INACTIVE;
	wanted.data_kind = BLX__DATA_REPLICATED;
	cr_assert_not(finds("/dev/vg-db/data"));
}

Test(parts_volume, the_group_of_the_host_s_own_file_systems_keeps_its_autoactivation)
{
	put("proc/self", "mounts", "/dev/mapper/vg-root / ext4 rw 0 0\n");
	cr_assert(finds("/dev/vg-db/data"));
	put("proc/self", "mounts",
		"proc /proc proc rw 0 0\n/dev/mapper/vg--db-var /var ext4 rw 0 0\n");
	cr_assert_not(finds("/dev/vg-db/data"));
}

Test(parts_volume, a_multipath_device_is_none)
{
	put("sys/block/dm-3/dm", "uuid", "mpath-abc\n");
	cr_assert_not(finds("/dev/mapper/vg--db-data"));
}
