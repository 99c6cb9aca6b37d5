/* SPDX-License-Identifier: Apache-2.0 */
#include "core/os/tls/tls_files.h"

#include "core/base/assert.h"
#include "core/base/log.h"
#include "core/os/private_file.h"
#include "core/os/tls/keys.h"
#include "core/os/tls/tls_context.h"
#include "core/os/tls/tls_impl.h"

#include <openssl/ssl.h>
#include <string.h>

/* A file that does not exist has no text. */
static int optional_read(const struct blx__files *files, const char *dir, const char *name,
	char **ret_text, blx_error *error)
{
	int rv = blx__public_read(files, dir, name, ret_text, error);

	return rv == BLX_ENOENT ? blx__error_leave(0, error) : rv;
}

int blx__tls_files_read(const struct blx__files *files, const char *dir,
	struct blx__tls_files *ret_files, blx_error *error)
{
	struct blx__tls_files read = {.key = NULL};
	int rv = blx__private_read(files, dir, BLX__KEY_FILE, &read.key, error);

	if (rv == 0) {
		rv = optional_read(files, dir, "ca.pem", &read.ca, error);
	}
	if (rv == 0) {
		rv = optional_read(files, dir, "crl.pem", &read.crl, error);
	}
	if (rv != 0) {
		blx__tls_files_finish(&read);
		return rv;
	}
	*ret_files = read;
	return 0;
}

void blx__tls_files_finish(struct blx__tls_files *files)
{
	blx__private_free(files->key);
	blx__private_free(files->ca);
	blx__private_free(files->crl);
	*files = (struct blx__tls_files){.key = NULL};
}

/* ---- the watch ---- */

/* BLX_ENOMEM. */
static int marks_of(const struct blx__tls_files *files, struct blx__tls_marks *ret_marks)
{
	const char *texts[] = {files->key, files->ca, files->crl};
	struct blx__tls_marks marks = {0};
	size_t i;

	for (i = 0; i < 3; i++) {
		if (texts[i] != NULL &&
			blx__mac("tls", 3, texts[i], strlen(texts[i]), marks.of[i]) != 0) {
			return BLX_ENOMEM;
		}
	}
	*ret_marks = marks;
	return 0;
}

/* On another thread. `used` does not change meanwhile. A file that cannot be read is as
 * before. */
static void on_run(struct blx__work *work)
{
	struct blx__tls_watch *watch = work->data;
	struct blx__tls_files files = {.key = NULL};
	struct blx__tls_texts texts;

	watch->context = NULL;
	watch->changed = blx__tls_files_read(watch->env->files, watch->dir, &files, NULL) == 0 &&
			 marks_of(&files, &watch->next) == 0 &&
			 memcmp(&watch->next, &watch->used, sizeof watch->used) != 0;
	if (watch->changed) {
		blx_error_init(&watch->why);
		watch->next_has_ca = files.ca != NULL;
		texts = (struct blx__tls_texts){.key = files.key, .ca = files.ca, .crl = files.crl};
		(void)blx__tls_context_create(&texts, &watch->context, &watch->why);
	}
	blx__tls_files_finish(&files);
}

static void on_done(struct blx__work *work)
{
	struct blx__tls_watch *watch = work->data;
	bool is_first = !watch->has_looked;

	watch->busy = false;
	if (!watch->changed) {
		return;
	}
	/* Stores the digests of damaged files too, so that they are reported only once. */
	watch->has_looked = true;
	watch->used = watch->next;
	if (watch->context != NULL &&
		blx__tls_use(watch->tls, watch->context, watch->next_has_ca) != 0) {
		watch->context = NULL;
		(void)blx__error_set(&watch->why, BLX_ENOMEM, "out of memory");
	}
	if (watch->context == NULL) {
		blx__log(BLX__LOG_WARN, "tls", "%s: %s; the previous files stay in use", watch->dir,
			watch->why.message);
		return;
	}
	blx__log(is_first ? BLX__LOG_DEBUG : BLX__LOG_INFO, "tls",
		"new connections use the new files in %s", watch->dir);
}

void blx__tls_watch_init(
	struct blx__tls_watch *watch, struct blx__env *env, struct blx__tls *tls, const char *dir)
{
	*watch = (struct blx__tls_watch){.tls = tls,
		.env = env,
		.dir = dir,
		.work = {.run = on_run, .done = on_done, .data = watch}};
	blx__list_init(&watch->work.link);
}

void blx__tls_watch_tick(struct blx__tls_watch *watch)
{
	uint64_t now_ms;

	if (watch->tls == NULL || watch->busy || (!watch->tls->net.has_key && !watch->is_due)) {
		return;
	}
	now_ms = blx__mono_ms(watch->env);
	if (watch->is_due || now_ms >= watch->looked_ms + BLX__TLS_WATCH_MS) {
		watch->looked_ms = now_ms;
		watch->is_due = false;
		watch->busy = true;
		blx__env_submit(watch->env, BLX__QUEUE_WORK, &watch->work);
	}
}

void blx__tls_watch_due(struct blx__tls_watch *watch)
{
	watch->is_due = true;
}

bool blx__tls_watch_idle(const struct blx__tls_watch *watch)
{
	return !watch->busy;
}
