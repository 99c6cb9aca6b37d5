/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/host/check/http.h"

#include "core/base/lazy_library.h"
#include "core/base/mem.h"
#include "core/os/address.h"
#include "core/os/fd.h"
#include "core/os/tls/openssl_gate.h"
#include "store/record/service/health_check.h"

#define CURL_DISABLE_TYPECHECK
#include <curl/curl.h>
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
	F(slist_append)                                                                            \
	F(slist_free_all)                                                                          \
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

/* libcurl stays loaded and initialized, because the program may use it too. Before 7.84 its
 * initialization is not thread-safe. */
static bool load(struct functions *curl)
{
	static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
	void *library = blx__lazy_library_open(SONAME, BLX__CURL_DIR "/" SONAME);
	BLX__OPENSSL_ENTER(is_entered);
	bool ok = library != NULL && is_entered;

#define FIND(name) ok = ok && blx__lazy_library_find(library, "curl_" #name, (void *)&curl->name);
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

/* The certificate may be from a private CA, or name another host, so it is not verified. */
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
	       SET(WRITEDATA, get) && SET(HTTPHEADER, get->headers) &&
	       SET(CONNECT_TO, get->connect_to);
}

/* False: out of memory. */
static bool list_append(const struct functions *curl, void **list, const char *line)
{
	struct curl_slist *longer = curl->slist_append(*list, line);

	*list = longer != NULL ? longer : *list;
	return longer != NULL;
}

/* The URL names the Host, for SNI and for relative redirects. libcurl must not resolve that. */
static bool make_lists(const struct functions *curl, struct blx__http_get *get, const char *headers)
{
	char line[BLX__HEADERS_SIZE + sizeof ": "];
	bool ok = true;

	BLX__DICT_FOREACH (name, headers) {
		(void)snprintf(line, sizeof line, "%s: %s", name, blx__dict_value(name));
		ok = ok && list_append(curl, &get->headers, line);
	}
	(void)snprintf(line, sizeof line, "::%s", get->address);
	return ok &&
	       (blx__check_host(headers) == NULL || list_append(curl, &get->connect_to, line));
}

static void get_finish(const struct functions *curl, struct blx__http_get *get)
{
	curl->easy_cleanup(get->easy);
	curl->slist_free_all(get->headers);
	curl->slist_free_all(get->connect_to);
}

bool blx__http_get_begin(struct blx__http_client *client, struct blx__http_get *get,
	const char *path, const struct blx__probe_request *request)
{
	char url[sizeof "https://" + BLX__ADDRESS_TEXT_SIZE + sizeof request->path];
	const char *host = blx__check_host(request->headers);

	(void)snprintf(url, sizeof url, "%s://%s%s",
		request->kind == BLX__PROBE_HTTPS ? "https" : "http",
		host != NULL ? host : get->address, path);
	get->easy = client->curl.easy_init();
	if (get->easy != NULL && make_lists(&client->curl, get, request->headers) &&
		set_options(&client->curl, get, url) &&
		client->curl.multi_add_handle(client->multi, get->easy) == CURLM_OK) {
		return true;
	}
	get_finish(&client->curl, get);
	get->easy = NULL;
	return false;
}

void blx__http_get_end(struct blx__http_client *client, struct blx__http_get *get)
{
	BLX__OPENSSL_ENTER(is_entered);

	if (is_entered) {
		(void)client->curl.multi_remove_handle(client->multi, get->easy);
		get_finish(&client->curl, get);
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

struct blx__http_get *blx__http_client_next(
	struct blx__http_client *client, struct blx__http_answer *ret_answer)
{
	int left;
	const CURLMsg *done = client->curl.multi_info_read(client->multi, &left);
	char *location = NULL;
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
		(void)client->curl.easy_getinfo(
			done->easy_handle, CURLINFO_REDIRECT_URL, &location);
		*ret_answer = (struct blx__http_answer){.status = status, .location = location};
		(void)snprintf(ret_answer->text, sizeof ret_answer->text, "status %ld", status);
	} else {
		*ret_answer = (struct blx__http_answer){.is_lost = code == CURLE_OUT_OF_MEMORY};
		(void)snprintf(ret_answer->text, sizeof ret_answer->text, "%s",
			code == CURLE_UNSUPPORTED_PROTOCOL ? "the answer is not HTTP"
							   : client->curl.easy_strerror(code));
	}
	return (struct blx__http_get *)(void *)data;
}
