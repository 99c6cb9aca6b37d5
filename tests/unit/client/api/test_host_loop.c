/* SPDX-License-Identifier: Apache-2.0 */
/* The flags of a client. tests/loops/client.c shows that a client of a socket starts no thread. */
#include "support/test.h"

#include "one.h"

#include <dirent.h>
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define PENDING  1
#define OK(call) cr_assert_eq((call), 0, "%s", one.error.message)

static const blx_write_opts patient = {.size = sizeof patient, .timeout_ms = ONE_LONG_MS};
static struct one one;
static char address[200];
static blx_client *client;
static atomic_int result;
static pthread_t called_on;

static void begin(void)
{
	one_init(&one, false);
	(void)snprintf(address, sizeof address, "unix:%s", one.socket_path);
	result = PENDING;
}

static void end(void)
{
	blx_client_free(client);
	one_finish(&one);
}

static int open_with(uint32_t flags)
{
	blx_client_opts opts = {.size = sizeof opts, .flags = flags};

	return blx_client_open(address, &opts, &client, &one.error);
}

static int await(void)
{
	struct pollfd fd = {.fd = blx_client_fd(client), .events = POLLIN};

	while (result == PENDING) {
		(void)poll(&fd, 1, blx_client_timeout_ms(client));
		cr_assert_eq(blx_client_process(client), 0);
	}
	return atomic_exchange(&result, PENDING);
}

static void on_end(int code, const blx_error *error, void *data)
{
	called_on = pthread_self();
	result = code;
}

static void on_written(int code, const blx_error *error, uint64_t revision, void *data)
{
	blx_client_free(client); /* refused in a callback */
	on_end(code, error, data);
}

static void assert_put_works(void)
{
	OK(blx_put_async(client, "/k", "v", 1, &patient, on_written, NULL, NULL, &one.error));
	cr_assert_eq(await(), 0);
	cr_assert(pthread_equal(called_on, pthread_self()));
}

static int count_threads(void)
{
	DIR *tasks = opendir("/proc/self/task");
	int count = 0;

	while (readdir(tasks) != NULL) {
		count++;
	}
	(void)closedir(tasks);
	return count;
}

TestSuite(host_loop, .init = begin, .fini = end);

Test(host_loop, only_a_handle_with_the_flag_is_run_by_the_host)
{
	OK(open_with(0));
	blx_client *others[] = {NULL, one.client, client};

	for (size_t i = 0; i < 3; i++) {
		cr_assert_eq(blx_client_fd(others[i]), BLX_EINVAL);
		cr_assert_eq(blx_client_timeout_ms(others[i]), -1);
		cr_assert_eq(blx_client_process(others[i]), BLX_EINVAL);
	}
}

Test(host_loop, wrong_options_fail_at_once)
{
	blx_client_opts two = {.size = sizeof two,
		.credentials = "a",
		.other_credentials = "b",
		.flags = BLX_CLIENT_HOST_LOOP};

	one_says(&one, open_with(4), BLX_EINVAL, "flags");
	one_says(
		&one, blx_client_open(NULL, &two, &client, &one.error), BLX_EINVAL, "two clusters");
	strcpy(address, "unix:relative");
	cr_assert_eq(open_with(BLX_CLIENT_HOST_LOOP), BLX_EINVAL);
}

Test(host_loop, the_init_function_keeps_to_the_struct_of_older_programs)
{
	blx_client_opts opts = {.flags = 77};

	(blx_client_opts_init)(&opts);
	cr_assert(opts.size == offsetof(blx_client_opts, flags) && opts.flags == 77);
	OK(blx_client_open(address, &opts, &client, &one.error));
}

Test(host_loop, a_handle_with_its_own_thread_opens_before_its_member)
{
	blx_write_opts brief = {.size = sizeof brief, .timeout_ms = 500};

	one_stop(&one);
	OK(open_with(BLX_CLIENT_NO_WAIT));
	one_says(&one, blx_put(client, "/k", "v", 1, &brief, NULL, &one.error), BLX_ECONNECT,
		one.socket_path);
	one_start(&one);
	OK(blx_put(client, "/k", "v", 1, &patient, NULL, &one.error));
}

Test(host_loop, tls_to_a_numeric_address_needs_no_thread_and_a_name_is_resolved)
{
	blx_client_opts opts = {.size = sizeof opts, .flags = BLX_CLIENT_HOST_LOOP};
	int threads;

	blx_client_free(one_open_client(&one, "alice"));
	(void)one_put(&one, "/k", "v");
	opts.credentials = dirs_path(&one.dirs, "alice");
	threads = count_threads();
	OK(blx_client_open(NULL, &opts, &client, &one.error));
	assert_put_works();
	cr_assert(count_threads() <= threads);
	blx_client_free(client);
	(void)snprintf(address, sizeof address, "tls://localhost%s", strchr(one.address, ':'));
	opts.only_address = 1;
	OK(blx_client_open(address, &opts, &client, &one.error));
	assert_put_works();
}

static int put_and_wait(blx_client *handle, void *data, blx_error *error)
{
	return blx_put(handle, "/k", "v", 1, &patient, NULL, error);
}

Test(host_loop, other_threads_may_block_but_not_that_of_the_loop)
{
	OK(open_with(BLX_CLIENT_HOST_LOOP));
	one_says(&one, put_and_wait(client, NULL, &one.error), BLX_EINVAL, "asynchronous form");
	OK(blx_async(client, put_and_wait, on_end, NULL, NULL, &one.error));
	cr_assert_eq(await(), 0);
	cr_assert(pthread_equal(called_on, pthread_self()));
}

Test(host_loop, the_close_ends_a_function_that_waits_for_a_member)
{
	one_stop(&one);
	OK(open_with(BLX_CLIENT_HOST_LOOP));
	OK(blx_async(client, put_and_wait, on_end, NULL, NULL, &one.error));
	blx_client_free(client);
	client = NULL;
	cr_assert_eq(result, BLX_ECANCELED);
	one_start(&one);
}

Test(host_loop, a_forked_child_cannot_run_the_handle)
{
	int status;
	pid_t pid;

	OK(open_with(BLX_CLIENT_HOST_LOOP));
	assert_put_works();
	pid = fork();
	if (pid == 0) {
		_exit(blx_client_process(client) != BLX_EFORK ||
			blx_client_fd(client) != BLX_EFORK);
	}
	cr_assert(waitpid(pid, &status, 0) == pid && status == 0);
	assert_put_works();
}
