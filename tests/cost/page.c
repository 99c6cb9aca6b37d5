/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Answers one route of the web page, and prints the most bytes that were allocated at once, and the
 * answer. doctor.py uses it.
 *
 *	page ADDRESS board|list|placement [KEY VALUE]...
 */
#include "ops/dashboard/page.h"

#include <malloc.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>

#define READ_MAX 4096

/* The size of the heap would also count its gaps, which depend on how the threads interleave. */
static atomic_long allocated;
static atomic_long peak;

static void count(size_t added, size_t removed)
{
	long change = (long)added - (long)removed;
	long now = atomic_fetch_add(&allocated, change) + change;
	long most = atomic_load(&peak);

	while (now > most && !atomic_compare_exchange_weak(&peak, &most, now)) {
	}
}

void *__libc_malloc(size_t size);
void *__libc_calloc(size_t nmemb, size_t size);
void *__libc_realloc(void *ptr, size_t size);
void __libc_free(void *ptr);

void *malloc(size_t size)
{
	void *block = __libc_malloc(size);

	count(malloc_usable_size(block), 0);
	return block;
}

void *calloc(size_t nmemb, size_t size)
{
	void *block = __libc_calloc(nmemb, size);

	count(malloc_usable_size(block), 0);
	return block;
}

void *realloc(void *ptr, size_t size)
{
	size_t before = malloc_usable_size(ptr);
	void *block = __libc_realloc(ptr, size);

	count(malloc_usable_size(block), before);
	return block;
}

void free(void *ptr)
{
	count(0, malloc_usable_size(ptr));
	__libc_free(ptr);
}

/* An answer that arrives in several reads takes a further buffer. Short reads make every run take
 * it, whatever the scheduler does. */
ssize_t __wrap_recv(int fd, void *buf, size_t len, int flags);
ssize_t __wrap_recv(int fd, void *buf, size_t len, int flags)
{
	return recvfrom(fd, buf, len < READ_MAX ? len : READ_MAX, flags, NULL, NULL);
}

int main(int argc, char **argv)
{
	const char *name = argc > 2 ? argv[2] : "";
	page_function *route = strcmp(name, "board") == 0       ? blx__page_board
			       : strcmp(name, "placement") == 0 ? blx__page_placement
								: blx__page_list;
	blx_error error = BLX_ERROR_INIT;
	json_t *query = json_object();
	blx_client *client = NULL;
	json_t *answer = NULL;

	for (int i = 3; i + 1 < argc; i += 2) {
		(void)json_object_set_new(query, argv[i], json_string(argv[i + 1]));
	}
	if (argc < 3 || blx_client_open(argv[1], NULL, &client, &error) != 0 ||
		route(client, query, &answer, &error) != 0) {
		(void)fprintf(stderr, "page: %s\n", error.message);
		return 1;
	}
	(void)printf("%ld\n", atomic_load(&peak));
	(void)json_dumpf(answer, stdout, JSON_COMPACT);
	json_decref(answer);
	json_decref(query);
	blx_client_free(client);
	return 0;
}
