/* SPDX-License-Identifier: Apache-2.0 */
/* A host that has changed many settings of its process and of its libraries before the start. */
#include "host.h"

#include <fcntl.h>
#include <ftw.h>
#include <jansson.h>
#include <openssl/evp.h>
#include <signal.h>
#include <sqlite3.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <uv.h>

#define TAG     "the host's heap" /* 16 bytes, so that blocks stay aligned */
#define FDS_MAX 256

/* Blocks begin with a tag, so that no other heap can free them. */
static void *tagged_malloc(size_t size)
{
	char *block = malloc(sizeof TAG + size);

	CHECK(block != NULL);
	memcpy(block, TAG, sizeof TAG);
	return block + sizeof TAG;
}

static char *block_of(void *data)
{
	char *block = (char *)data - sizeof TAG;

	CHECK(memcmp(block, TAG, sizeof TAG) == 0);
	return block;
}

static void tagged_free(void *data)
{
	free(data != NULL ? block_of(data) : NULL);
}

static void *tagged_calloc(size_t count, size_t size)
{
	return memset(tagged_malloc(count * size), 0, count * size);
}

static void *tagged_realloc(void *data, size_t size)
{
	char *block;

	if (data == NULL) {
		return tagged_malloc(size);
	}
	block = realloc(block_of(data), sizeof TAG + size);
	CHECK(block != NULL);
	return block + sizeof TAG;
}

static void configure_libraries(void)
{
	json_set_alloc_funcs(tagged_malloc, tagged_free);
	OK(uv_replace_allocator(tagged_malloc, tagged_realloc, tagged_calloc, tagged_free));
	OK(sqlite3_config(SQLITE_CONFIG_URI, 1));
	OK(sqlite3_config(SQLITE_CONFIG_MMAP_SIZE, 1LL << 28, 1LL << 28));
	OK(sqlite3_enable_shared_cache(1));
	sqlite3_soft_heap_limit64(256 << 10);
	/* Without a FIPS provider, the host's context then has no algorithm. */
	CHECK(EVP_default_properties_enable_fips(NULL, 1) == 1);
}

static volatile sig_atomic_t is_interrupted;

static void on_signal(int number)
{
	is_interrupted = 1;
}

/* Without SA_RESTART, each signal fails a system call with EINTR. */
static void interrupt_often(void)
{
	const struct itimerspec often = {.it_interval.tv_nsec = 2000000, .it_value.tv_nsec = 1};
	struct sigevent event = {.sigev_notify = SIGEV_SIGNAL, .sigev_signo = SIGUSR1};
	const struct sigaction action = {.sa_handler = on_signal};
	timer_t timer;

	OK(sigaction(SIGUSR1, &action, NULL));
	OK(timer_create(CLOCK_MONOTONIC, &event, &timer));
	OK(timer_settime(timer, 0, &often, NULL));
}

/* Counts the descriptors that a program would get from the host by exec(). */
static int count_inherited(void)
{
	int count = 0;

	for (int fd = 0; fd < FDS_MAX; fd++) {
		count += fcntl(fd, F_GETFD) == 0;
	}
	return count;
}

static int is_open_to_others(const char *path, const struct stat *info, int kind, struct FTW *walk)
{
	return (info->st_mode & (S_IRWXG | S_IRWXO)) != 0;
}

static void the_settings_of_the_host_change_nothing(void)
{
	int inherited = count_inherited();
	blx_node *nodes[3];
	blx_client *client;

	configure_libraries();
	umask(0);
	interrupt_often();
	bootstrap_three("localhost");
	nodes[0] = start("n1");
	nodes[1] = start("n2");
	client = blx_node_client(nodes[0]);
	OK(blx_ready_wait(client, 60000, &last_error));
	fill(nodes[0]);
	CHECK(query_number(client, "SELECT count(*) FROM kv WHERE path GLOB '/k/*'") > 0);
	CHECK(count_inherited() == inherited);

	blx_node_free(nodes[0]);
	OK(nftw("n1", is_open_to_others, 16, FTW_PHYS));
	nodes[2] = start("n3");
	check_filled("n1");
	blx_node_free(nodes[1]);
	blx_node_free(nodes[2]);
	CHECK(is_interrupted);
}

const struct host_case setting_cases[] = {
	{"settings", the_settings_of_the_host_change_nothing},
	{NULL, NULL},
};
