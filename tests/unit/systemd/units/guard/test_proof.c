/* SPDX-License-Identifier: Apache-2.0 */
/* Notes and their proof. Plain files play the control groups and the table of mounts. */
#include "core/os/text_file.h"
#include "support/scratch.h"
#include "support/test.h"
#include "systemd/units/guard/proof.h"
#include "systemd/units/guard/role.h"
#include "systemd/units/unit_remains.h"

#include <fcntl.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define ROOT "1 0 8:1 / / rw - ext4 /dev/root rw\n"

static char dir[SCRATCH_SIZE];
static char mountinfo[SCRATCH_SIZE + 16];
static struct blx__proof proof = {.unit = "db.service"};
static struct blx__note note = {.parts = {"role.service", "srv-my\\x20db.mount"}, .count = 2};

static void put(const char *group, const char *name, const char *text)
{
	char path[512];

	(void)snprintf(path, sizeof path, "%s/%s", dir, group);
	cr_assert_eq(blx__dir_make(path, NULL), 0);
	(void)snprintf(path, sizeof path, "%s/%s/%s", dir, group, name);
	cr_assert_eq(blx__file_replace(path, text, strlen(text), NULL), 0);
}

static void begin(void)
{
	scratch_make(dir);
	(void)snprintf(mountinfo, sizeof mountinfo, "%s/mountinfo", dir);
	(void)snprintf(proof.cgroup_dir, sizeof proof.cgroup_dir, "%s", dir);
	blx__storage_init(&proof.storage, mountinfo);
	put(".", "mountinfo", ROOT);
	cr_assert_eq(blx__note_open(blx__note_dir(&proof.dir, dir, proof.unit), &note, NULL), 0);
}

static void end(void)
{
	scratch_remove(dir);
}

/* Returns "" if the proof holds. */
static const char *lack(void)
{
	static char cause[BLX__NOTE_CAUSE_SIZE];
	bool is_dead;

	if (blx__proof_seek(&proof, &note, false, &is_dead)) {
		return "";
	}
	blx__note_get(&proof.dir, BLX__NOTE_CAUSE, cause, sizeof cause);
	cr_assert_str_neq(cause, "");
	return cause;
}

Test(proof, a_process_counts_whatever_systemd_says, .init = begin, .fini = end)
{
	put("system.slice/db.service", "cgroup.events", "populated 1\n");
	cr_assert(blx__note_set(&proof.dir, BLX__NOTE_STOPPED));
	cr_assert_str_eq(lack(), "db.service has not ended");
	put("system.slice/db.service", "cgroup.events", "populated 0\n");
	put("system.slice/srv-my\\x20db.mount", "cgroup.events", "populated 1\n");
	cr_assert_str_eq(lack(), "srv-my\\x20db.mount has not ended");
	put("system.slice/srv-my\\x20db.mount", "cgroup.events", "populated 0\n");
	cr_assert_str_eq(lack(), "");
}

Test(proof, an_empty_group_may_get_a_command_until_it_is_frozen, .init = begin, .fini = end)
{
	put("system.slice/db.service", "cgroup.events", "populated 0\n");
	put("system.slice/db.service", "cgroup.freeze", "0\n");
	cr_assert_str_eq(lack(), "db.service has not ended");
	put("system.slice/db.service", "cgroup.freeze", "1\n");
	cr_assert_str_eq(lack(), "");
}

Test(proof, a_part_must_be_unmounted, .init = begin, .fini = end)
{
	put(".", "mountinfo", ROOT "2 1 0:40 / /srv/my\\040db rw shared:3 - nfs4 s:/db rw\n");
	cr_assert_str_eq(lack(), "/srv/my db is still mounted");
	put(".", "mountinfo", ROOT "2 1 0:40 / /srv/my\\040db rw - autofs systemd-1 rw\n");
	cr_assert_str_eq(lack(), "");
	put(".", "mountinfo", "unreadable\n");
	cr_assert_str_neq(lack(), "");
}

Test(proof, a_failed_sync_is_no_proof, .init = begin, .fini = end)
{
	for (size_t i = 0; i < BLX__DISKS_MAX; i++) {
		proof.storage.shared[i] = (struct blx__shared){.path = "/srv/db",
			.device = "0:40",
			.fd = open(dir, O_PATH | O_CLOEXEC)}; /* syncfs(2) refuses it */
		cr_assert_str_eq(lack(), "sync /srv/db: Bad file descriptor");
		blx__storage_detach(&proof.storage);
	}
}

Test(proof, an_image_is_synced_without_its_neighbours, .init = begin, .fini = end)
{
	struct blx__shared *shared = &proof.storage.shared[0];

	*shared = (struct blx__shared){.device = "0:40", .fd = open(dir, O_PATH | O_CLOEXEC)};
	(void)snprintf(shared->path, sizeof shared->path, "%s/disk.img", dir);
	cr_assert_str_neq(lack(), "", "without the image, all of its file system counts");
	cr_assert_eq(mkfifo(shared->path, 0600), 0);
	cr_assert_str_neq(lack(), "");
	put(".", "disk.img", "");
	cr_assert_str_eq(lack(), "");
	blx__storage_detach(&proof.storage);
}

static void add_shared(const char *name)
{
	(void)snprintf(note.shared[note.shared_count++], sizeof note.shared[0], "%s/%s", dir, name);
}

Test(proof, each_disk_has_its_file_system_before_it_exists, .init = begin, .fini = end)
{
	char text[1024];
	char real[PATH_MAX];

	cr_assert_not_null(realpath(dir, real));
	(void)snprintf(text, sizeof text,
		ROOT "2 1 0:40 / %.300s/a rw - nfs4 s:/a rw\n"
		     "3 1 0:41 / %.300s/b rw - nfs4 s:/b rw\n",
		real, real);
	put(".", "mountinfo", text);
	put("a", "old.img", "");
	put("b", "other", "");
	cr_assert(chdir(dir) == 0 && symlink("b", "to-b") == 0 &&
		  symlink("a/new.img", "to-new") == 0 && symlink("loop", "loop") == 0);
	add_shared("a/old.img");
	add_shared("to-b/new/new.img");
	add_shared("to-new");
	add_shared("loop");
	note.count = 0;
	cr_assert(blx__storage_attach(&proof.storage, &note));
	cr_assert_str_eq(proof.storage.found, "0:40,0:41,0:40,8:1\n");

	blx__storage_detach(&proof.storage);
	blx__storage_resume(&proof.storage, &note);
	cr_assert_str_eq(proof.storage.shared[1].device, "0:41");
	cr_assert_str_eq(proof.storage.shared[4].device, "");
	blx__storage_detach(&proof.storage);
}

Test(proof, the_virtiofsd_of_a_vm_must_have_ended, .init = begin, .fini = end)
{
	static const char group[] = "system.slice/microvm-virtiofsd@web.service";

	put(group, "cgroup.events", "populated 1\n");
	proof.unit = "microvm@db.service";
	cr_assert_str_eq(lack(), "");
	proof.unit = "microvm@web.service";
	cr_assert_str_eq(lack(), "microvm-virtiofsd@web.service has not ended");
	put(group, "cgroup.events", "populated 0\n");
	cr_assert_str_eq(lack(), "");
}

/* Returns whether the prober keeps a copy of the root, if the table describes it so. */
static bool keeps_copy(const char *type, const char *source)
{
	char line[256];
	bool keeps;

	(void)snprintf(line, sizeof line,
		"1 0 8:1 / / rw - %s %s rw\n2 1 8:1 / /bound rw - %s %s rw\n", type, source, type,
		source);
	put(".", "mountinfo", line);
	cr_assert(blx__storage_attach(&proof.storage, &note));
	cr_assert_str_eq(proof.storage.found, "8:1\n", "the data must be synced in any case");
	keeps = proof.storage.shared[0].fd >= 0;
	blx__storage_detach(&proof.storage);
	return keeps;
}

Test(proof, no_copy_keeps_a_disk_from_a_service_part, .init = begin, .fini = end)
{
	bool can_copy; /* only root can */
	glob_t devices;

	(void)strcpy(note.shared[note.shared_count++], "/");
	note.count = 0;
	can_copy = keeps_copy("zfs", "pool/db");
	note.count = 1;
	cr_assert_eq(keeps_copy("nfs4", "s:/db"), can_copy);
	cr_assert_not(keeps_copy("zfs", "pool/db"));
	if (glob("/dev/loop[0-9]", 0, NULL, &devices) == 0) { /* only its name is used */
		cr_assert_not(keeps_copy("ext4", devices.gl_pathv[0]));
		globfree(&devices);
	}
}

Test(proof, a_start_voids_a_proof_in_progress, .init = begin, .fini = end)
{
	struct stat status;
	int closed_fd;
	int lock;

	cr_assert(blx__note_set(&proof.dir, BLX__NOTE_CLOSED));
	closed_fd = blx__note_closed_fd(&proof.dir);
	cr_assert_eq(blx__note_amend(&proof.dir, &note, NULL), BLX_ESKIPPED);
	lock = blx__note_lock(&proof.dir, false);
	cr_assert_eq(blx__note_open(&proof.dir, &note, NULL), BLX_EBUSY);
	(void)close(lock);
	cr_assert_eq(blx__note_open(&proof.dir, &note, NULL), 0);
	cr_assert(!blx__note_is_closed(dir, proof.unit));
	cr_assert(fstat(closed_fd, &status) == 0 && status.st_nlink == 0);
	(void)close(closed_fd);
}

Test(proof, the_largest_note_is_read_back, .init = begin, .fini = end)
{
	static struct blx__note read;

	for (; note.shared_count < BLX__DISKS_MAX; note.shared_count++) {
		memset(note.shared[note.shared_count], 'p' + (int)note.shared_count,
			sizeof note.shared[0] - 1);
		note.shared[note.shared_count][0] = '/';
	}
	memset(note.drbd, 'r', sizeof note.drbd - 1);
	for (note.count = 0; note.count < sizeof note.parts / sizeof note.parts[0]; note.count++) {
		memset(note.parts[note.count], 'a' + (int)note.count, sizeof note.parts[0] - 1);
	}
	cr_assert_eq(blx__note_amend(&proof.dir, &note, NULL), 0);
	cr_assert(blx__note_read(&proof.dir, &read));
	cr_assert_eq(read.count, note.count);
	cr_assert_eq(read.shared_count, note.shared_count);
	cr_assert_eq(memcmp(read.shared, note.shared, sizeof note.shared), 0);
	cr_assert_str_eq(read.parts[read.count - 1], note.parts[note.count - 1]);
	cr_assert_eq(blx__note_put(&proof.dir, BLX__NOTE_ITSELF, "/srv\n\ncut", NULL), 0);
	cr_assert(!blx__note_read(&proof.dir, &read));
}

Test(proof, only_the_own_resource_tells_the_role)
{
	static const char events[] = "exists resource name:r0 role:Primary suspended:no\n"
				     "exists connection name:r0 conn-name:peer role:Secondary\n"
				     "exists resource name:r01 role:Secondary suspended:no\n"
				     "exists -\n";

	cr_assert(!blx__role_shows_given_up(events, "r0"));
	cr_assert(blx__role_shows_given_up(events, "r01"));
	cr_assert(blx__role_shows_given_up(events, "r"));
	cr_assert(!blx__role_shows_given_up("", "r0"));
	cr_assert(!blx__role_shows_given_up("exists resource name:r1 role:Secondary\n", "r0"));
}

#define STAT(flags, pending)                                                                       \
	"812 (a) \377b) D 1 2 3 0 -1 " flags                                                       \
	" 0 0 0 0 0 0 0 0 20 0 1 0 5 0 0 9 0 0 0 0 0 " pending " 0\n"

Test(proof, a_survivor_has_been_killed_or_is_exiting)
{
	char text[64];

	cr_assert(!blx__survivor_describe(STAT("4194560", "16384"), text, sizeof text));
	cr_assert(!blx__survivor_describe("", text, sizeof text));
	cr_assert(blx__survivor_describe(STAT("4194564", "0"), text, sizeof text));
	cr_assert(blx__survivor_describe(STAT("4194560", "256"), text, sizeof text));
	cr_assert_str_eq(text, "812 (a) ?b, state D)");
}
