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

static void path_of(const char *run_dir, const char *unit, char ret_path[PATH_SIZE])
{
	(void)snprintf(ret_path, PATH_SIZE, "%s/once/%s", run_dir, unit);
}

static void text_of(uint64_t epoch, const char *invocation, char ret_text[NOTE_SIZE])
{
	(void)snprintf(ret_text, NOTE_SIZE, "%" PRIu64 "\n%.64s", epoch, invocation);
}

int blx__once_set(const char *run_dir, const char *unit, uint64_t epoch, blx_error *error)
{
	char path[PATH_SIZE];
	char text[NOTE_SIZE];
	int rv;

	path_of(run_dir, "", path);
	rv = blx__dir_make(path, error);
	path_of(run_dir, unit, path);
	text_of(epoch, "", text);
	return rv != 0 ? rv : blx__file_replace(path, text, strlen(text), error);
}

void blx__once_clear(const char *run_dir, const char *unit)
{
	char path[PATH_SIZE];

	path_of(run_dir, unit, path);
	(void)unlink(path);
}

/* systemd makes one start of a unit at a time, so no lock is needed. */
bool blx__once_take(const char *run_dir, const char *unit, uint64_t epoch, const char *invocation)
{
	BLX__CLEANUP_FREE char *note = NULL;
	char path[PATH_SIZE];
	char unused[NOTE_SIZE];
	char used[NOTE_SIZE];

	path_of(run_dir, unit, path);
	text_of(epoch, "", unused);
	note = invocation != NULL ? blx__file_read(path, O_NOFOLLOW, NOTE_SIZE) : NULL;
	if (note == NULL || strncmp(note, unused, strlen(unused)) != 0) {
		return true;
	}
	text_of(epoch, invocation, used);
	if (strcmp(note, unused) != 0) {
		return strcmp(note, used) == 0;
	}
	/* A gate that cannot write here must not keep the job from ever running. */
	(void)blx__file_replace(path, used, strlen(used), NULL);
	return true;
}
