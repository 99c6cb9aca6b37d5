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
	proof.storage = (struct blx__storage){.mountinfo = mountinfo, .fd = -1};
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
	(void)strcpy(note.shared_path, "/srv/db");
	(void)strcpy(proof.storage.found, "0:40\n");
	proof.storage.fd = open(dir, O_PATH | O_CLOEXEC); /* syncfs(2) refuses it */
	cr_assert_str_eq(lack(), "sync /srv/db: Bad file descriptor");
	blx__storage_detach(&proof.storage);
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
	keeps = proof.storage.fd >= 0;
	blx__storage_detach(&proof.storage);
	return keeps;
}

Test(proof, no_copy_keeps_a_disk_from_a_service_part, .init = begin, .fini = end)
{
	bool can_copy; /* only root can */
	glob_t devices;

	(void)strcpy(note.shared_path, "/");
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

	memset(note.shared_path, 'p', sizeof note.shared_path - 1);
	memset(note.drbd, 'r', sizeof note.drbd - 1);
	for (note.count = 0; note.count < sizeof note.parts / sizeof note.parts[0]; note.count++) {
		memset(note.parts[note.count], 'a' + (int)note.count, sizeof note.parts[0] - 1);
	}
	cr_assert_eq(blx__note_amend(&proof.dir, &note, NULL), 0);
	cr_assert(blx__note_read(&proof.dir, &read));
	cr_assert_eq(read.count, note.count);
	cr_assert_str_eq(read.shared_path, note.shared_path);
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
