/* SPDX-License-Identifier: Apache-2.0 */
/* Downloads a package by libcurl, in the child. */
#include "child.h"

#include "core/base/lazy_library.h"

#define CURL_DISABLE_TYPECHECK
#define CURL_DISABLE_DEPRECATION /* the successor of CURLOPT_PROTOCOLS needs 7.85 */
#include <blixard/library.h>
#include <curl/curl.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#define SONAME        "libcurl.so.4"

#define REDIRECTS_MAX 10L

/* Without it, the API of GitHub sends the description of a private file in place of its bytes. */
#define ACCEPT_FILE "Accept: application/octet-stream, */*;q=0.1"

/* A download fails if it has no connection, or hardly a byte, for this time. */
#define STALL_S           30L
#define STALL_BYTES_PER_S 100L

#define FUNCTIONS(F)                                                                               \
	F(global_init)                                                                             \
	F(easy_init)                                                                               \
	F(easy_setopt)                                                                             \
	F(easy_perform)                                                                            \
	F(easy_getinfo)                                                                            \
	F(easy_strerror)                                                                           \
	F(slist_append)

static struct {
/* NOLINTNEXTLINE(bugprone-macro-parentheses): the argument is the name of a member */
#define DECLARE(name) __typeof__(curl_##name) *name;
	FUNCTIONS(DECLARE)
} curl;

static bool load(void)
{
	void *library = blx__lazy_library_open(SONAME, BLX__CURL_DIR "/" SONAME);
	bool ok = library != NULL;

#define FIND(name) ok = ok && blx__lazy_library_find(library, "curl_" #name, (void *)&curl.name);
	FUNCTIONS(FIND)
	return ok && curl.global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK;
}

struct transfer {
	CURL *easy;
	const struct download *download;
	bool is_encoded; /* some response so far */
};

/* NOLINTNEXTLINE(readability-non-const-parameter): the type is libcurl's */
static size_t on_header(char *line, size_t size, size_t count, void *data)
{
	static const char name[] = "Content-Encoding:";
	struct transfer *transfer = data;

	transfer->is_encoded |= count >= strlen(name) && strncasecmp(line, name, strlen(name)) == 0;
	return count;
}

/* NOLINTNEXTLINE(readability-non-const-parameter): the type is libcurl's */
static size_t on_body(char *bytes, size_t size, size_t count, void *data)
{
	const struct transfer *transfer = data;
	struct record_head head = {.type = RECORD_DATA, .mode = transfer->is_encoded};
	curl_off_t total = -1;

	(void)curl.easy_getinfo(transfer->easy, CURLINFO_CONTENT_LENGTH_DOWNLOAD_T, &total);
	head.size = total > 0 && !transfer->download->decodes ? (uint64_t)total : 0;
	for (size_t at = 0; at < count; at += head.len) {
		head.len = (uint32_t)(count - at < PROGRAM_CHUNK ? count - at : PROGRAM_CHUNK);
		child_send(head, bytes + at);
	}
	return count;
}

/* libcurl sends the header Authorization to no other host than that of the URL. */
static bool set_options(struct transfer *transfer, char detail[CURL_ERROR_SIZE])
{
	const struct download *download = transfer->download;
	CURL *easy = transfer->easy;
	const char *header = download->authorization;
	struct curl_slist *headers = header != NULL ? curl.slist_append(NULL, header) : NULL;
	const long protocols = CURLPROTO_HTTP | CURLPROTO_HTTPS;

#define SET(option, value) (curl.easy_setopt(easy, CURLOPT_##option, value) == CURLE_OK)
	return (header == NULL ||
		       (headers != NULL && curl.slist_append(headers, ACCEPT_FILE) != NULL &&
			       SET(HTTPHEADER, headers))) &&
	       SET(URL, download->url) && SET(PROTOCOLS, protocols) &&
	       SET(REDIR_PROTOCOLS, protocols) && SET(FOLLOWLOCATION, 1L) &&
	       SET(MAXREDIRS, REDIRECTS_MAX) && SET(FAILONERROR, 1L) &&
	       SET(CONNECTTIMEOUT, STALL_S) && SET(LOW_SPEED_TIME, STALL_S) &&
	       SET(LOW_SPEED_LIMIT, STALL_BYTES_PER_S) && SET(BUFFERSIZE, (long)PROGRAM_CHUNK) &&
	       SET(USERAGENT, "blixard/" BLX_VERSION_STRING) && SET(WRITEFUNCTION, on_body) &&
	       SET(WRITEDATA, transfer) && SET(HEADERFUNCTION, on_header) &&
	       SET(HEADERDATA, transfer) && (!download->decodes || SET(ACCEPT_ENCODING, "")) &&
	       SET(ERRORBUFFER, detail);
}

static void check_proxy(CURL *easy)
{
	long status = 0;

	(void)curl.easy_getinfo(easy, CURLINFO_HTTP_CONNECTCODE, &status);
	if (status == 0) {
		(void)curl.easy_getinfo(easy, CURLINFO_RESPONSE_CODE, &status);
		status = status == 407 ? status : 0;
	}
	if (status != 0 && status / 100 != 2) {
		child_fail(RECORD_FAILURE,
			"the proxy has refused the request with status %ld; check https_proxy and "
			"http_proxy of blixard-programs@.service",
			status);
	}
}

__attribute__((noreturn)) static void fail_by_status(CURL *easy, long status)
{
	struct record_head head = {.type = RECORD_FAILURE};
	char text[REQUEST_MESSAGE_MAX];
	curl_off_t pause_s = 0;

#if LIBCURL_VERSION_NUM >= 0x074200
	(void)curl.easy_getinfo(easy, CURLINFO_RETRY_AFTER, &pause_s);
#endif
	head.size = pause_s > 0 ? (uint64_t)pause_s : 0;
	head.len = (uint32_t)snprintf(text, sizeof text,
		"the server has answered with status %ld%s", status,
		status == 401 || status == 403
			? "; a private server needs a valid token in the program's \"secret\""
			: "");
	child_send(head, text);
	_exit(1);
}

/* A message goes into a record of the cluster. So it is the same for each attempt, and does not
 * quote the URL, which may have a password. */
void child_download(const void *download)
{
	char detail[CURL_ERROR_SIZE] = "";
	struct transfer transfer = {.download = download};
	long status = 0;
	CURLcode code;
	CURL *easy;

	if (!load()) {
		child_fail(RECORD_MISSING, "this host cannot load " SONAME "; install libcurl");
	}
	easy = transfer.easy = curl.easy_init();
	code = easy != NULL && set_options(&transfer, detail) ? curl.easy_perform(easy)
							      : CURLE_FAILED_INIT;
	if (code != CURLE_OK && easy != NULL) {
		check_proxy(easy);
	}
	if (code == CURLE_UNSUPPORTED_PROTOCOL) {
		child_fail(RECORD_FAILURE, "only HTTP and HTTPS are supported");
	}
	if (code == CURLE_PEER_FAILED_VERIFICATION) {
		child_fail(RECORD_FAILURE,
			"the server's certificate is not trusted (%.100s); a private CA must be "
			"among the host's certificates",
			detail);
	}
	if (code == CURLE_SSL_CACERT_BADFILE) {
		child_fail(RECORD_FAILURE,
			"this host has no certificates of CAs that all users can read; install "
			"ca-certificates");
	}
	if (code != CURLE_OK && code != CURLE_HTTP_RETURNED_ERROR) {
		child_fail(RECORD_FAILURE, "%s", curl.easy_strerror(code));
	}
	(void)curl.easy_getinfo(easy, CURLINFO_RESPONSE_CODE, &status);
	if (status / 100 != 2) {
		fail_by_status(easy, status);
	}
}
