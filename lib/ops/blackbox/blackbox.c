/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/blackbox/blackbox.h"

#include "core/base/thread_create.h"
#include "ops/blackbox/blackbox_line.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

/* Space is reserved this far ahead, for the events of a disk that gets full. */
#define RESERVED_SLOTS 64

/* O_NONBLOCK: the name may be that of a pipe. */
#define OPEN_FLAGS (O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK)

struct blx_blackbox {
	char path[PATH_MAX];
	int fd; /* -1: there is no thread */
	pthread_t thread;
	bool is_stopped;

	pthread_mutex_t lock; /* for the rest; only a flush uses the disk with it */
	pthread_cond_t changed;
	bool is_closing;
	uint64_t last;    /* number of the latest event */
	uint64_t written; /* the thread has taken all up to this one */
	char slots[BLACKBOX_SLOTS][BLACKBOX_SLOT_SIZE];
};

static size_t place_of(uint64_t number)
{
	return (size_t)((number - 1) % BLACKBOX_SLOTS);
}

blx_blackbox *blx__blackbox_read(const char *data_dir, int *ret_errno)
{
	blx_blackbox *box = calloc(1, sizeof *box);
	ssize_t len;
	size_t i;
	int fd;

	if (box == NULL) {
		*ret_errno = ENOMEM;
		return NULL;
	}
	box->fd = -1;
	(void)pthread_mutex_init(&box->lock, NULL);
	(void)pthread_cond_init(&box->changed, NULL);
	(void)snprintf(box->path, sizeof box->path, "%s/" BLACKBOX_FILE, data_dir);
	fd = open(box->path, O_RDONLY | OPEN_FLAGS);
	len = fd >= 0 ? read(fd, box->slots, sizeof box->slots) : -1;
	*ret_errno = len < 0 ? errno : 0;
	if (fd >= 0) {
		(void)close(fd);
	}
	for (i = 0; len > 0 && i < (size_t)len / BLACKBOX_SLOT_SIZE; i++) {
		uint64_t number = blx__blackbox_line_number(box->slots[i]);

		if (number > box->last && place_of(number) == i) {
			box->last = number;
		}
	}
	box->written = box->last;
	return box;
}

void blx__blackbox_add(blx_blackbox *box, int level, const char *message,
	const blx_log_field *fields, size_t count)
{
	(void)pthread_mutex_lock(&box->lock);
	if (blx__blackbox_line_put(box->slots[place_of(box->last + 1)], box->last + 1, level,
		    message, fields, count)) {
		box->last++;
		(void)pthread_cond_signal(&box->changed);
	}
	(void)pthread_mutex_unlock(&box->lock);
}

char *blx__blackbox_lines(blx_blackbox *box, size_t count)
{
	size_t most = count < BLACKBOX_SLOTS ? count : BLACKBOX_SLOTS;
	char *lines = malloc(most * BLACKBOX_SLOT_SIZE + 1);
	char *end = lines;
	uint64_t number;

	if (lines == NULL) {
		return NULL;
	}
	(void)pthread_mutex_lock(&box->lock);
	for (number = box->last > most ? box->last - most + 1 : 1; number <= box->last; number++) {
		if (blx__blackbox_line_number(box->slots[place_of(number)]) == number) {
			end = mempcpy(end, box->slots[place_of(number)], BLACKBOX_SLOT_SIZE);
		}
	}
	(void)pthread_mutex_unlock(&box->lock);
	*end = '\0';
	return lines;
}

/* ---- the file ---- */

const char *blx__blackbox_path(const blx_blackbox *box)
{
	return box->path;
}

/* Waits for an event. False: the box is closing, and all is written. */
static bool take_next(blx_blackbox *box, char ret_slot[BLACKBOX_SLOT_SIZE], size_t *ret_place)
{
	bool has_next;

	(void)pthread_mutex_lock(&box->lock);
	while (box->written == box->last && !box->is_closing) {
		(void)pthread_cond_wait(&box->changed, &box->lock);
	}
	has_next = box->written < box->last;
	if (has_next) {
		*ret_place = place_of(++box->written);
		memcpy(ret_slot, box->slots[*ret_place], BLACKBOX_SLOT_SIZE);
	}
	(void)pthread_mutex_unlock(&box->lock);
	return has_next;
}

/* It never syncs, because that would delay the syncs of the log. A slot that cannot be written
 * stays in memory only. */
static void *write_all(void *data)
{
	blx_blackbox *box = data;
	char slot[BLACKBOX_SLOT_SIZE];
	size_t place = 0;

	while (take_next(box, slot, &place)) {
		off_t at = (off_t)place * BLACKBOX_SLOT_SIZE;

		if (pwrite(box->fd, slot, sizeof slot, at) > 0 && place % RESERVED_SLOTS == 0) {
			(void)fallocate(box->fd, FALLOC_FL_KEEP_SIZE, at,
				2 * RESERVED_SLOTS * BLACKBOX_SLOT_SIZE);
		}
	}
	return NULL;
}

void blx__blackbox_flush(blx_blackbox *box)
{
	int fd = box->fd >= 0 ? box->fd : open(box->path, O_WRONLY | OPEN_FLAGS);
	uint64_t number;

	(void)pthread_mutex_lock(&box->lock);
	/* The thread may not have written the slot that it has taken last. */
	for (number = box->written > 0 ? box->written : 1; fd >= 0 && number <= box->last;
		number++) {
		size_t place = place_of(number);

		if (pwrite(fd, box->slots[place], BLACKBOX_SLOT_SIZE,
			    (off_t)place * BLACKBOX_SLOT_SIZE) < 0) {
			break;
		}
	}
	(void)pthread_mutex_unlock(&box->lock);
	if (fd >= 0 && fd != box->fd) {
		(void)close(fd);
	}
}

int blx__blackbox_keep(blx_blackbox *box)
{
	int rv;

	if (box->fd >= 0 || box->is_stopped) {
		return EALREADY;
	}
	box->fd = open(box->path, O_WRONLY | O_CREAT | OPEN_FLAGS, 0600);
	if (box->fd < 0) {
		return errno;
	}
	rv = blx__thread_create(&box->thread, NULL, write_all, box);
	if (rv != 0) {
		(void)close(box->fd);
		box->fd = -1;
	}
	return rv;
}

void blx_blackbox_stop(blx_blackbox *box)
{
	struct timespec until;

	if (box == NULL || box->fd < 0 || box->is_stopped) {
		return;
	}
	box->is_stopped = true;
	(void)pthread_mutex_lock(&box->lock);
	box->is_closing = true;
	(void)pthread_cond_signal(&box->changed);
	(void)pthread_mutex_unlock(&box->lock);
	(void)clock_gettime(CLOCK_REALTIME, &until);
	until.tv_sec++;
	if (pthread_timedjoin_np(box->thread, NULL, &until) != 0) {
		(void)pthread_detach(box->thread);
		return;
	}
	(void)close(box->fd);
	box->fd = -1;
}

void blx_blackbox_free(blx_blackbox *box)
{
	blx_blackbox_stop(box);
	if (box == NULL || box->fd >= 0) {
		return; /* a thread that hangs still uses the box */
	}
	(void)pthread_cond_destroy(&box->changed);
	(void)pthread_mutex_destroy(&box->lock);
	free(box);
}
