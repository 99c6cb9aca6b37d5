/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/unshared_fd.h"

#include "core/base/assert.h"

#include <errno.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/stat.h>
#include <unistd.h>

/* The kernel's default for fs.nr_open. A child keeps the descriptors with greater numbers. */
#define FDS_MAX   (1 << 20)
#define WORD_BITS 64

/* A host that has closed all descriptors gets the lowest numbers again, so only these need an id.
 * A program that locks its memory, as the guard does, pays for each. */
#define IDS_MAX 16384

/* A fork holds the mutex. Its other holders take no further lock and allocate nothing, so the order
 * of the host's own fork handlers cannot cause a deadlock. */
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static uint64_t words[FDS_MAX / WORD_BITS]; /* under mutex: a bit for each descriptor */
static int words_used;                      /* under mutex: the later words are 0 */
static unsigned forks;                      /* under mutex */
static uint32_t file_ids[IDS_MAX];          /* under mutex: of each descriptor in words */

/* The host may have closed a descriptor of the set, and have a file of its own at that number. */
static uint32_t file_id_of(int fd)
{
	int errnum = errno;
	struct stat info;
	bool is_open = fd >= 0 && fstat(fd, &info) == 0;

	errno = errnum;
	return is_open ? (uint32_t)(info.st_ino + info.st_dev * UINT64_C(2654435761)) : 0;
}

static void unlock(void)
{
	(void)pthread_mutex_unlock(&mutex);
}

static void on_fork_prepare(void)
{
	(void)pthread_mutex_lock(&mutex);
	forks++;
}

/* The set ends empty, because the child may reuse the numbers and fork again. */
static void on_fork_child(void)
{
	int errnum = errno;

	for (int i = 0; i < words_used; i++) {
		for (; words[i] != 0; words[i] &= words[i] - 1) {
			int fd = i * WORD_BITS + __builtin_ctzll(words[i]);

			if (fd >= IDS_MAX || file_id_of(fd) == file_ids[fd]) {
				(void)close(fd);
			}
		}
	}
	words_used = 0;
	unlock();
	errno = errnum;
}

static void register_fork_handlers(void)
{
	(void)pthread_atfork(on_fork_prepare, unlock, on_fork_child);
}

static void lock(void)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;
	int errnum = errno;

	(void)pthread_once(&once, register_fork_handlers);
	(void)pthread_mutex_lock(&mutex);
	errno = errnum;
}

static uint64_t bit_of(int fd)
{
	return UINT64_C(1) << (fd % WORD_BITS);
}

/* Passes -1 on. */
static int add_and_unlock(int fd, uint32_t file_id)
{
	if (fd >= 0 && fd < FDS_MAX) {
		words[fd / WORD_BITS] |= bit_of(fd);
		words_used = fd / WORD_BITS < words_used ? words_used : fd / WORD_BITS + 1;
	}
	if (fd >= 0 && fd < IDS_MAX) {
		file_ids[fd] = file_id;
	}
	unlock();
	return fd;
}

static void lock_and_remove(int fd)
{
	PRE(fd >= 0);

	lock();
	if (fd < FDS_MAX) {
		words[fd / WORD_BITS] &= ~bit_of(fd);
	}
}

unsigned blx__unshared_forks(void)
{
	unsigned count;

	lock();
	count = forks;
	unlock();
	return count;
}

int blx__unshared_create(int (*create)(int argument), int argument)
{
	int fd;

	lock();
	fd = create(argument);
	return add_and_unlock(fd, file_id_of(fd));
}

void blx__unshared_close(int fd)
{
	int errnum = errno;

	lock_and_remove(fd);
	(void)close(fd);
	unlock();
	errno = errnum;
}

void blx__unshared_add(int fd)
{
	uint32_t file_id = file_id_of(fd); /* may block */

	lock();
	(void)add_and_unlock(fd, file_id);
}

void blx__unshared_remove(int fd)
{
	lock_and_remove(fd);
	unlock();
}
