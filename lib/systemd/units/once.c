/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/units/once.h"

#include "core/base/mem.h"
#include "core/os/text_file.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define PATH_SIZE 4096
#define NOTE_SIZE 128

#define NOTES     "once"
#define REFUSALS  "repeated"

static void path_of(struct blx__once once, const char *dir, char ret_path[PATH_SIZE])
{
	(void)snprintf(ret_path, PATH_SIZE, "%s/%s/%s/%s", once.run_dir, dir,
		once.manager[0] != '\0' ? once.manager : "system", once.unit);
}

static int file_put(struct blx__once once, const char *dir, const char *text, blx_error *error)
{
	char path[PATH_SIZE];
	int rv;

	path_of((struct blx__once){once.run_dir, once.manager, ""}, dir, path);
	rv = blx__dir_make(path, error);
	path_of(once, dir, path);
	return rv != 0 ? rv : blx__file_replace(path, text, strlen(text), error);
}

static void file_remove(struct blx__once once, const char *dir)
{
	char path[PATH_SIZE];

	path_of(once, dir, path);
	(void)unlink(path);
}

static bool file_exists(struct blx__once once, const char *dir)
{
	char path[PATH_SIZE];

	path_of(once, dir, path);
	return access(path, F_OK) == 0;
}

static void text_of(uint64_t epoch, const char *invocation, char ret_text[NOTE_SIZE])
{
	(void)snprintf(ret_text, NOTE_SIZE, "%" PRIu64 "\n%.64s", epoch, invocation);
}

int blx__once_set(struct blx__once once, uint64_t epoch, blx_error *error)
{
	char text[NOTE_SIZE];
	char path[PATH_SIZE];
	int rv;

	/* A gate that runs as root must not become the owner of the directory. */
	path_of((struct blx__once){once.run_dir, once.manager, ""}, REFUSALS, path);
	rv = blx__dir_make(path, error);
	file_remove(once, REFUSALS);
	text_of(epoch, "", text);
	return rv != 0 ? rv : file_put(once, NOTES, text, error);
}

void blx__once_clear(struct blx__once once)
{
	file_remove(once, NOTES);
	file_remove(once, REFUSALS);
}

bool blx__once_is_set(struct blx__once once)
{
	return file_exists(once, NOTES);
}

/* systemd makes one start of a unit at a time, so no lock is needed. */
bool blx__once_take(struct blx__once once, uint64_t epoch, const char *invocation)
{
	BLX__CLEANUP_FREE char *note = NULL;
	char path[PATH_SIZE];
	char unused[NOTE_SIZE];
	char used[NOTE_SIZE];

	path_of(once, NOTES, path);
	text_of(epoch, "", unused);
	note = invocation != NULL ? blx__file_read(path, O_NOFOLLOW, NOTE_SIZE) : NULL;
	if (note == NULL || strncmp(note, unused, strlen(unused)) != 0) {
		return true;
	}
	text_of(epoch, invocation, used);
	if (strcmp(note, unused) == 0) {
		/* A gate that cannot write here must not keep the job from ever running. */
		(void)file_put(once, NOTES, used, NULL);
	} else if (strcmp(note, used) != 0) {
		(void)file_put(once, REFUSALS, "", NULL);
		return false;
	}
	return true;
}

bool blx__once_was_refused(struct blx__once once)
{
	return file_exists(once, REFUSALS);
}

void blx__once_forget_refusal(struct blx__once once)
{
	file_remove(once, REFUSALS);
}
