/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/http/http_tokens.h"

#include "core/base/error.h"

#include <blixard/text.h>
#include <errno.h>
#include <fcntl.h>
#include <openssl/crypto.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

/* A file that has not changed for this long is taken as complete. */
#define SETTLE_MS    1000
#define SETTLE_TRIES 3

/* Returns why the file cannot be used, or NULL. The group may read, as with systemd's credentials.
 */
static const char *read_into(int fd, char *text)
{
	blx_reader *reader = NULL;
	const char *data = NULL;
	struct stat info;
	size_t len = 0;

	if (fstat(fd, &info) != 0 || !S_ISREG(info.st_mode) || info.st_size >= HTTP_SECRET_SIZE) {
		return "it must be a regular file of less than 64 KiB";
	}
	if ((info.st_uid != 0 && info.st_uid != geteuid()) ||
		(info.st_mode & (S_IWGRP | S_IRWXO)) != 0) {
		return "it must belong to root or to the member's user, and have the mode 600 or "
		       "640";
	}
	if (blx_reader_open(fd, NULL, HTTP_SECRET_SIZE - 1, &reader, NULL) == 0 &&
		blx_reader_all(reader, &data, &len, NULL) == 0 && len < (size_t)HTTP_SECRET_SIZE) {
		memcpy(text, data, len);
	} else {
		data = NULL;
	}
	blx_reader_free(reader);
	return data != NULL ? NULL : "it cannot be read as text";
}

char *blx__http_secret_read(const char *path, const char **ret_why)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
	char *text;

	if (fd < 0) {
		*ret_why = errno == ELOOP ? "it must not be a symbolic link" : strerror(errno);
		return NULL;
	}
	text = calloc(1, HTTP_SECRET_SIZE);
	*ret_why = text != NULL ? read_into(fd, text) : "out of memory";
	(void)close(fd);
	if (*ret_why != NULL) {
		blx__http_secret_free(text);
		return NULL;
	}
	return text;
}

void blx__http_secret_free(char *text)
{
	if (text != NULL) {
		OPENSSL_cleanse(text, HTTP_SECRET_SIZE);
		free(text);
	}
}

/* Removes the role from the words of a line, which end with NULL, and returns it. */
static enum http_role take_role(const char *words[4])
{
	size_t last = words[2] != NULL ? 2 : 1;
	enum http_role role = HTTP_ROLE_VIEW;

	if (words[last] != NULL && strcmp(words[last], "inspect") == 0) {
		role = HTTP_ROLE_INSPECT;
	} else if (words[last] != NULL && strcmp(words[last], "operate") == 0) {
		role = HTTP_ROLE_OPERATE;
	}
	if (role != HTTP_ROLE_VIEW) {
		words[last] = NULL;
	}
	return role;
}

/* No message shows a word of the line, because it may be a token. */
static int match_line(
	blx_reader *reader, const char *token, struct http_visitor *visitor, blx_error *error)
{
	const char *words[4] = {NULL};
	enum http_role role;
	const char *cause = NULL;
	int rv = 0;

	for (size_t i = 0; rv == 0 && i < 4; i++) {
		rv = blx_reader_word(reader, BLX_TEXT_WORD, &words[i], NULL, error);
	}
	if (rv != 0 || words[0] == NULL) {
		return rv;
	}
	role = take_role(words);
	if (strlen(words[0]) < HTTP_TOKEN_LEN_MIN || words[0][0] == '/') {
		cause = "a line has a token of at least 16 characters that does not begin with "
			"\"/\"";
	} else if (words[2] != NULL || words[3] != NULL ||
		   (words[1] != NULL && (words[1][0] != '/' ||
						strlen(words[1]) >= sizeof visitor->credentials))) {
		cause = "a line has at most one absolute path of credentials after its token, "
			"and then perhaps \"inspect\" or \"operate\"";
	}
	if (cause != NULL) {
		return blx_reader_fail(reader, 0, cause, NULL, NULL, error);
	}
	if (!visitor->is_known && strlen(words[0]) == strlen(token) &&
		CRYPTO_memcmp(words[0], token, strlen(token)) == 0) {
		visitor->is_known = true;
		visitor->role = role;
		(void)snprintf(visitor->credentials, sizeof visitor->credentials, "%s",
			words[1] != NULL ? words[1] : "");
	}
	return 0;
}

int blx__http_token_find(const char *text, const char *name, const char *token,
	struct http_visitor *ret_visitor, blx_error *error)
{
	size_t len = strlen(text);
	blx_reader *reader = NULL;
	bool is_last = false;
	const char *line;
	int rv = blx_reader_create(text, len, name, &reader, error);

	ret_visitor->is_known = false;
	while (rv == 0 && (rv = blx_reader_line(reader, &line, NULL, error)) == 0 && line != NULL) {
		bool was_known = ret_visitor->is_known;

		rv = match_line(reader, token, ret_visitor, error);
		is_last = ret_visitor->is_known && !was_known;
	}
	blx_reader_free(reader);
	ret_visitor->is_known = ret_visitor->is_known && rv == 0;
	ret_visitor->is_unfinished = ret_visitor->is_known && is_last && text[len - 1] != '\n';
	return rv;
}

static int look_up(const char *path, const char *name, const char *token,
	struct http_visitor *ret_visitor, blx_error *error)
{
	const char *why;
	char *text = blx__http_secret_read(path, &why);
	int rv = text != NULL ? blx__http_token_find(text, name, token, ret_visitor, error)
			      : blx__error_set(error, BLX_EINVAL, "%s: %s", name, why);

	blx__http_secret_free(text);
	return rv;
}

/* A change in the future, after the clock was set back, counts as old. */
static bool is_settled(const char *path)
{
	struct timespec now;
	struct stat info;
	int64_t age_ms;

	if (stat(path, &info) != 0 || clock_gettime(CLOCK_REALTIME, &now) != 0) {
		return false;
	}
	age_ms = (int64_t)(now.tv_sec - info.st_ctim.tv_sec) * 1000 +
		 (now.tv_nsec - info.st_ctim.tv_nsec) / 1000000;
	return age_ms >= SETTLE_MS || age_ms <= -SETTLE_MS;
}

int blx__http_token_check(const char *path, const char *name, const char *token,
	struct http_visitor *ret_visitor, blx_error *error)
{
	for (int tries = 0; tries < SETTLE_TRIES; tries++) {
		bool was_settled = is_settled(path);
		int rv = look_up(path, name, token, ret_visitor, error);

		if (rv != 0 || !ret_visitor->is_unfinished || (was_settled && is_settled(path))) {
			return rv;
		}
		(void)poll(NULL, 0, SETTLE_MS);
	}
	ret_visitor->is_known = false;
	return blx__error_set(error, BLX_EBUSY,
		"%s: the file keeps changing, and its last line has no end", name);
}
