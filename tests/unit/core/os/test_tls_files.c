/* SPDX-License-Identifier: Apache-2.0 */
#include "core/os/tls/tls_files.h"

#include "core/os/private_file.h"
#include "core/os/stream.h"
#include "core/os/tls/keys.h"
#include "core/os/uv_env.h"
#include "support/scratch.h"
#include "support/test.h"

#include <poll.h>
#include <stdio.h>
#include <string.h>

static char dir[SCRATCH_SIZE];
static struct blx__env *env;
static struct blx__tls *tls;
static struct blx__tls_watch watch;
static blx_error error;

static void begin(void)
{
	struct blx__tls_files files;
	struct blx__tls_texts texts;
	struct blx__pin pin;

	scratch_make(dir);
	error = (blx_error)BLX_ERROR_INIT;
	cr_assert_eq(blx__uv_env_create(&env, &error), 0, "%s", error.message);
	cr_assert_eq(blx__keypair_create(env->files, dir, &pin, &error), 0);
	cr_assert_eq(blx__tls_files_read(env->files, dir, &files, &error), 0, "%s", error.message);
	texts = (struct blx__tls_texts){.key = files.key, .ca = files.ca, .crl = files.crl};
	cr_assert_eq(blx__tls_create(env, &texts, &tls, &error), 0, "%s", error.message);
	blx__tls_files_finish(&files);
	blx__tls_watch_init(&watch, env, tls, dir);
}

static void end(void)
{
	blx__tls_destroy(tls);
	blx__uv_env_destroy(env);
	scratch_remove(dir);
}

/* Looks at once, whatever the time is. */
static void look(void)
{
	struct pollfd fd = {.fd = blx__uv_env_fd(env), .events = POLLIN};

	watch.looked_ms = 0;
	blx__tls_watch_tick(&watch);
	while (!blx__tls_watch_idle(&watch)) {
		(void)poll(&fd, 1, 1000);
		blx__uv_env_process(env);
	}
}

#define FILES_TEST(name) Test(tls_files, name, .init = begin, .fini = end, .timeout = 60)

FILES_TEST(ca_that_appears_is_used)
{
	struct blx__keypair ca;

	look();
	cr_assert_not(env->net->has_ca);

	cr_assert_eq(blx__keypair_make(&ca, &error), 0);
	cr_assert_eq(blx__private_write(env->files, dir, "ca.pem", ca.text, &error), 0);
	look();
	cr_assert(env->net->has_ca);
	blx__keypair_finish(&ca);
}

FILES_TEST(damaged_file_is_remembered_and_not_used)
{
	look();
	cr_assert_eq(blx__private_write(env->files, dir, "ca.pem", "nothing", &error), 0);
	look();
	cr_assert_not(env->net->has_ca);
	cr_assert(watch.changed);
	look();
	cr_assert_not(watch.changed, "so that it is reported once");
}

FILES_TEST(net_without_a_key_gets_one_only_when_that_is_due)
{
	blx__tls_destroy(tls);
	cr_assert_eq(blx__tls_create(env, NULL, &tls, &error), 0);
	blx__tls_watch_init(&watch, env, tls, dir);

	look();
	cr_assert_not(env->net->has_key);
	blx__tls_watch_due(&watch);
	look();
	cr_assert(env->net->has_key);
}

FILES_TEST(directory_without_a_key_changes_nothing)
{
	char path[SCRATCH_SIZE + 16];

	look();
	(void)snprintf(path, sizeof path, "%s/" BLX__KEY_FILE, dir);
	cr_assert_eq(env->files->ops->remove(env->files, path, &error), 0);
	look();
	cr_assert_not(watch.changed);
}
