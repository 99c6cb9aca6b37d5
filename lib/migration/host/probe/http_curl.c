/* SPDX-License-Identifier: Apache-2.0 */
#include "migration/host/probe/http.h"

#include "core/base/mem.h"
#include "core/os/address.h"
#include "core/os/fd.h"
#include "core/os/tls/openssl_gate.h"

#define CURL_DISABLE_TYPECHECK
#include <curl/curl.h>
#include <dlfcn.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>

#define SONAME "libcurl.so.4"

/* The status decides. A short body is read too, or the server would log a broken connection. */
#define BODY_MAX ((size_t)64 * 1024)

/* Only reading is polled for. This covers the rare write that has to wait. */
#define WAIT_MAX_MS 50

#define FUNCTIONS(F)                                                                               \
	F(global_init)                                                                             \
	F(easy_init)                                                                               \
	F(easy_setopt)                                                                             \
	F(easy_getinfo)                                                                            \
	F(easy_strerror)                                                                           \
	F(easy_cleanup)                                                                            \
	F(multi_init)                                                                              \
	F(multi_add_handle)                                                                        \
	F(multi_remove_handle)                                                                     \
	F(multi_perform)                                                                           \
	F(multi_timeout)                                                                           \
	F(multi_info_read)                                                                         \
	F(multi_cleanup)

struct functions {
/* NOLINTNEXTLINE(bugprone-macro-parentheses): the argument is the name of a member */
#define DECLARE(name) __typeof__(curl_##name) *name;
	FUNCTIONS(DECLARE)
};

struct blx__http_client {
	struct functions curl;
	CURLM *multi;
};

/* ---- the client ----------------------------------------------------------------- */

static bool find(void *library, const char *name, void *ret_function)
{
	void *found = dlsym(library, name);

	memcpy(ret_function, (const void *)&found, sizeof found);
	return found != NULL;
}

/* libcurl stays loaded and initialized, because the program may use it too. Before 7.84 its
 * initialization is not thread-safe. */
static bool load(struct functions *curl)
{
	static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
	void *library = dlopen(SONAME, RTLD_NOW | RTLD_LOCAL);
	BLX__OPENSSL_ENTER(is_entered);
	bool ok;

	library =
		library != NULL ? library : dlopen(BLX__CURL_DIR "/" SONAME, RTLD_NOW | RTLD_LOCAL);
	ok = library != NULL && is_entered;
#define FIND(name) ok = ok && find(library, "curl_" #name, (void *)&curl->name);
	FUNCTIONS(FIND)
	(void)pthread_mutex_lock(&lock);
	ok = ok && curl->global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK;
	(void)pthread_mutex_unlock(&lock);
	return ok;
}

struct blx__http_client *blx__http_client_create(const char **ret_why)
{
	BLX__RESERVE_STDIO;

	struct blx__http_client *client = blx__calloc(1, sizeof *client);

	*ret_why = "out of memory";
	if (client != NULL && !load(&client->curl)) {
		*ret_why = "this host cannot load " SONAME "; install libcurl";
	} else if (client != NULL) {
		client->multi = client->curl.multi_init();
	}
	if (client != NULL && client->multi == NULL) {
		blx__free(client);
		return NULL;
	}
	return client;
}

void blx__http_client_destroy(struct blx__http_client *client)
{
	if (client != NULL) {
		BLX__OPENSSL_ENTER(is_entered);

		if (is_entered) {
			(void)client->curl.multi_cleanup(client->multi);
		}
		blx__free(client);
	}
}

/* ---- requests ------------------------------------------------------------------- */

static curl_socket_t on_open(void *data, curlsocktype purpose, struct curl_sockaddr *address)
{
	struct blx__http_get *get = data;

	if (get->has_given_fd) {
		return CURL_SOCKET_BAD;
	}
	get->has_given_fd = true;
	return get->fd;
}

static int on_options(void *data, curl_socket_t fd, curlsocktype purpose)
{
	return CURL_SOCKOPT_ALREADY_CONNECTED;
}

static int on_close(void *data, curl_socket_t fd)
{
	return 0;
}

/* NOLINTNEXTLINE(readability-non-const-parameter): the type is libcurl's */
static size_t on_body(char *bytes, size_t size, size_t count, void *data)
{
	struct blx__http_get *get = data;

	get->body_len += count;
	return get->body_len <= BODY_MAX ? count : 0;
}

/* The certificate names the service, and not loopback, so it cannot be verified. */
static bool set_options(const struct functions *curl, struct blx__http_get *get, const char *url)
{
#define SET(option, value) (curl->easy_setopt(get->easy, CURLOPT_##option, value) == CURLE_OK)
	return SET(URL, url) && SET(PRIVATE, get) && SET(NOSIGNAL, 1L) && SET(PROXY, "") &&
	       SET(PATH_AS_IS, 1L) && SET(HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1) &&
	       SET(USERAGENT, "blixard-check") && SET(FRESH_CONNECT, 1L) && SET(FORBID_REUSE, 1L) &&
	       SET(SSL_VERIFYPEER, 0L) && SET(SSL_VERIFYHOST, 0L) && SET(SSL_SESSIONID_CACHE, 0L) &&
	       SET(CAINFO, (char *)NULL) && SET(OPENSOCKETFUNCTION, on_open) &&
	       SET(OPENSOCKETDATA, get) && SET(SOCKOPTFUNCTION, on_options) &&
	       SET(CLOSESOCKETFUNCTION, on_close) && SET(WRITEFUNCTION, on_body) &&
	       SET(WRITEDATA, get);
}

bool blx__http_get_begin(struct blx__http_client *client, struct blx__http_get *get,
	const char *address, const struct blx__probe_request *request)
{
	char url[sizeof "https://" + BLX__ADDRESS_TEXT_SIZE + sizeof request->path];

	(void)snprintf(url, sizeof url, "%s://%s%s",
		request->kind == BLX__PROBE_HTTPS ? "https" : "http", address, request->path);
	get->easy = client->curl.easy_init();
	if (get->easy != NULL && set_options(&client->curl, get, url) &&
		client->curl.multi_add_handle(client->multi, get->easy) == CURLM_OK) {
		return true;
	}
	client->curl.easy_cleanup(get->easy);
	get->easy = NULL;
	return false;
}

void blx__http_get_end(struct blx__http_client *client, struct blx__http_get *get)
{
	BLX__OPENSSL_ENTER(is_entered);

	if (is_entered) {
		(void)client->curl.multi_remove_handle(client->multi, get->easy);
		client->curl.easy_cleanup(get->easy);
	}
	get->easy = NULL;
}

int blx__http_client_work(struct blx__http_client *client)
{
	BLX__OPENSSL_ENTER(is_entered); /* libcurl may use it, and the program may be in exit() */
	long wait_ms = -1;
	int running;

	if (is_entered) {
		(void)client->curl.multi_perform(client->multi, &running);
		(void)client->curl.multi_timeout(client->multi, &wait_ms);
	}
	return wait_ms >= 0 && wait_ms < WAIT_MAX_MS ? (int)wait_ms : WAIT_MAX_MS;
}

struct blx__http_get *blx__http_client_next(struct blx__http_client *client,
	enum blx__probe_outcome *ret_outcome, char ret_text[BLX__PROBE_TEXT_SIZE])
{
	int left;
	const CURLMsg *done = client->curl.multi_info_read(client->multi, &left);
	char *data = NULL;
	long status = 0;
	CURLcode code;

	if (done == NULL) {
		return NULL;
	}
	code = done->data.result;
	(void)client->curl.easy_getinfo(done->easy_handle, CURLINFO_PRIVATE, &data);
	(void)client->curl.easy_getinfo(done->easy_handle, CURLINFO_RESPONSE_CODE, &status);
	if (code == CURLE_OK || code == CURLE_WRITE_ERROR) { /* the latter: by on_body() */
		*ret_outcome =
			status >= 200 && status < 400 ? BLX__PROBE_PASSED : BLX__PROBE_FAILED;
		(void)snprintf(ret_text, BLX__PROBE_TEXT_SIZE, "status %ld", status);
	} else {
		*ret_outcome = code == CURLE_OUT_OF_MEMORY ? BLX__PROBE_LOST : BLX__PROBE_FAILED;
		(void)snprintf(ret_text, BLX__PROBE_TEXT_SIZE, "%s",
			code == CURLE_UNSUPPORTED_PROTOCOL ? "the answer is not HTTP"
							   : client->curl.easy_strerror(code));
	}
	return (struct blx__http_get *)(void *)data;
}
