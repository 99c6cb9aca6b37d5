/* SPDX-License-Identifier: Apache-2.0 */
#include "client/handle/secure.h"

#include "core/base/assert.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/os/absolute_path.h"
#include "core/os/tls/tls_files.h"
#include "store/kv/json.h"
#include "store/request/protocol.h"

#include <jansson.h>
#include <string.h>

/* Any member may be at any address: behind an address may be a host that forwards connections. */
static bool is_member(const struct blx__far_end *far_end, void *data)
{
	const struct blx__secure *secure = data;

	return blx__hosts_have(&secure->client.hosts, &far_end->pin);
}

/* ---- writing the file ----------------------------------------------------------------- */

/* The file may have been removed, or the client enrolled again with another key. Neither must be
 * undone here. */
static int hosts_write(const struct blx__secure *secure, blx_error *error)
{
	struct blx__enrolled file;
	int rv = blx__enrolled_read(secure->path, &file, error);

	if (rv != 0) {
		return rv;
	}
	if (blx__pin_equal(&file.key.pin, &secure->client.key.pin)) {
		file.hosts = secure->client.hosts;
		rv = blx__enrolled_write(secure->path, &file, error);
	}
	blx__enrolled_finish(&file);
	return rv;
}

static void on_write(struct blx__work *work)
{
	struct blx__secure *secure = work->data;
	blx_error why = BLX_ERROR_INIT;

	if (hosts_write(secure, &why) != 0) {
		secure->is_read_only = true;
		blx__log(BLX__LOG_INFO, "client",
			"%s: cannot write the new list of members to the credentials: %s",
			secure->client.name, why.message);
	}
}

static void on_written(struct blx__work *work)
{
	struct blx__secure *secure = work->data;

	PRE(secure->is_writing);

	secure->is_writing = false;
	secure->cbs->on_idle(secure->data);
}

static void file_write(struct blx__secure *secure)
{
	if (!secure->is_read_only) {
		INVARIANT(!secure->is_writing);
		secure->is_writing = true;
		blx__env_submit(secure->desk->env, BLX__QUEUE_WORK, &secure->work);
	}
}

/* ---- learning ------------------------------------------------------------------------- */

static void hosts_take(struct blx__secure *secure, const json_t *members)
{
	struct blx__hosts hosts;

	blx__hosts_read(members, &hosts);
	if (secure->is_enrolled && hosts.count > 0 && !secure->is_writing &&
		!blx__hosts_equal(&hosts, &secure->client.hosts)) {
		secure->client.hosts = hosts;
		file_write(secure);
		secure->cbs->on_hosts(secure->data);
	}
}

/* Takes the list of members from a status. The list of a member without a leader may be outdated,
 * so it is ignored. */
static void learn(struct blx__secure *secure, const struct blx__response *response)
{
	json_t *status = blx__json_loadb((const char *)response->body, response->body_len, 0);
	const json_t *leader = json_object_get(status, "leader");

	if (json_is_string(leader)) {
		hosts_take(secure, json_object_get(status, "members"));
		secure->cbs->on_members(json_object_get(status, "members"), secure->data);
	}
	json_decref(status);
}

static void on_answer(struct blx__request *request, const struct blx__response *response)
{
	struct blx__secure *secure = request->data;

	secure->is_asking = false;
	if (response->code == 0) {
		learn(secure, response);
	}
}

static void ask(struct blx__secure *secure)
{
	/* Without memory for the timer, the next connection asks. */
	(void)blx__timer_start_ms(secure->desk->env, &secure->timer, BLX__SECURE_ASK_MS);
	if (secure->is_asking) {
		return;
	}
	secure->is_asking = true;
	secure->question =
		(struct blx__request){.op = BLX__OP_STATUS, .done = on_answer, .data = secure};
	blx__list_init(&secure->question.link);
	blx__request_submit(secure->desk, &secure->question);
}

void blx__secure_ask(struct blx__secure *secure)
{
	if (blx__secure_knows(secure) || secure->wants_members) {
		ask(secure);
	}
}

static void on_time(struct blx__timer *timer)
{
	ask(timer->data);
}

bool blx__secure_knows(const struct blx__secure *secure)
{
	return secure->is_enrolled;
}

void blx__secure_stop(struct blx__secure *secure)
{
	if (secure->tls != NULL) {
		blx__timer_stop(secure->desk->env, &secure->timer);
	}
}

bool blx__secure_idle(const struct blx__secure *secure)
{
	return !secure->is_writing;
}

/* ---- the beginning and the end ---------------------------------------------------------- */

/* A directory has a key and the CA of the site (os/tls/tls_files.h). Members are recognized by
 * their certificates, so there is no list of them. BLX_ENOENT: the path is not such a directory. */
static int ca_use(struct blx__secure *secure, blx_error *error)
{
	struct blx__tls_files files;
	struct blx__tls_texts texts;
	int rv = blx__tls_files_read(&blx__files_posix, secure->path, &files, error);

	if (rv != 0) {
		return rv;
	}
	texts = (struct blx__tls_texts){.key = files.key, .ca = files.ca, .crl = files.crl};
	rv = files.ca != NULL
		     ? blx__tls_create(secure->desk->env, &texts, &secure->tls, error)
		     : blx__error_set(error, BLX_ECORRUPT, "%.200s has no ca.pem", secure->path);
	blx__tls_files_finish(&files);
	return rv;
}

static int key_use(struct blx__secure *secure, blx_error *error)
{
	struct blx__tls_texts texts = {.key = NULL};
	struct blx__pin pin;
	int rv = blx__enrolled_read(secure->path, &secure->client, error);

	if (rv != 0) {
		return rv;
	}
	secure->is_enrolled = true;
	texts.key = secure->client.key.text;
	rv = blx__tls_create(secure->desk->env, &texts, &secure->tls, error);
	pin = secure->client.key.pin;
	blx__keypair_finish(&secure->client.key); /* OpenSSL has it */
	secure->client.key.pin = pin;
	return rv;
}

int blx__secure_init(struct blx__secure *secure, struct blx__desk *desk, const char *path,
	const struct blx__secure_cbs *cbs, void *data, blx_error *error)
{
	int rv;

	*secure = (struct blx__secure){.desk = desk, .cbs = cbs, .data = data};
	secure->path = blx__absolute_path(path);
	if (secure->path == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "read %s: out of memory", path);
	}
	rv = ca_use(secure, error);
	if (rv == BLX_ENOENT) {
		rv = blx__error_leave(key_use(secure, error), error);
	}
	if (rv != 0) {
		blx__secure_finish(secure);
		return rv;
	}
	secure->channel = (struct blx__channel){
		.protocol = BLX__PROTOCOL_CLIENT, .is_trusted = is_member, .data = secure};
	secure->work = (struct blx__work){.run = on_write, .done = on_written, .data = secure};
	blx__list_init(&secure->work.link);
	blx__timer_init(&secure->timer, on_time, secure);
	return 0;
}

int blx__secure_change(struct blx__secure *secure, const char *path, blx_error *error)
{
	struct blx__enrolled next;
	struct blx__pin pin;
	char *copy;
	int rv = blx__enrolled_read(path, &next, error);

	PRE(blx__secure_idle(secure));

	if (rv != 0) {
		return rv;
	}
	copy = blx__strdup(path);
	rv = copy != NULL ? blx__tls_set(secure->tls,
				    &(struct blx__tls_texts){.key = next.key.text}, error)
			  : blx__error_set(error, BLX_ENOMEM, "read %s: out of memory", path);
	pin = next.key.pin;
	blx__enrolled_finish(&next);
	if (rv != 0) {
		blx__free(copy);
		return rv;
	}
	blx__free(secure->path);
	secure->path = copy;
	secure->client = next;
	secure->client.key.pin = pin;
	secure->is_read_only = false;
	return 0;
}

void blx__secure_finish(struct blx__secure *secure)
{
	PRE(blx__secure_idle(secure));

	blx__tls_destroy(secure->tls);
	blx__enrolled_finish(&secure->client);
	blx__free(secure->path);
	*secure = (struct blx__secure){.tls = NULL};
}
