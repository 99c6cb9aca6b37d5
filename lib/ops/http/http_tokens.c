/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/http/http_tokens.h"

#include <errno.h>
#include <fcntl.h>
#include <openssl/crypto.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define BLANKS " \t\r"

/* Returns why the file cannot be used, or NULL. The group may read, as with systemd's credentials.
 */
static const char *read_into(int fd, char *text)
{
	struct stat info;

	if (fstat(fd, &info) != 0 || !S_ISREG(info.st_mode) || info.st_size >= HTTP_SECRET_SIZE) {
		return "it must be a regular file of less than 64 KiB";
	}
	if ((info.st_uid != 0 && info.st_uid != geteuid()) ||
		(info.st_mode & (S_IWGRP | S_IRWXO)) != 0) {
		return "it must belong to root or to the member's user, and have the mode 600 or "
		       "640";
	}
	return read(fd, text, HTTP_SECRET_SIZE - 1) == (ssize_t)info.st_size &&
			       strlen(text) == (size_t)info.st_size
		       ? NULL
		       : "it cannot be read as text";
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

/* Returns false if the line is malformed. A line without its end may have been cut off before the
 * credentials while the file was written, and would then give all rights. */
static bool match_line(const char *line, const char *token, struct http_visitor *visitor)
{
	size_t len = strcspn(line, BLANKS "\n");
	const char *path = line + len + strspn(line + len, BLANKS);
	size_t path_len = strcspn(path, BLANKS "\n");

	if (len == 0 || line[0] == '#') {
		return true;
	}
	if (len < HTTP_TOKEN_LEN_MIN || line[0] == '/' || (path_len > 0 && path[0] != '/') ||
		path_len >= sizeof visitor->credentials ||
		path[path_len + strspn(path + path_len, BLANKS)] != '\n') {
		return false;
	}
	if (!visitor->is_known && len == strlen(token) && CRYPTO_memcmp(line, token, len) == 0) {
		visitor->is_known = true;
		(void)snprintf(visitor->credentials, sizeof visitor->credentials, "%.*s",
			(int)path_len, path);
	}
	return true;
}

unsigned blx__http_token_find(const char *text, const char *token, struct http_visitor *ret_visitor)
{
	unsigned number;

	ret_visitor->is_known = false;
	for (number = 1; *text != '\0'; number++) {
		if (!match_line(text + strspn(text, BLANKS), token, ret_visitor)) {
			ret_visitor->is_known = false;
			return number;
		}
		text += strcspn(text, "\n");
		text += *text == '\n';
	}
	return 0;
}
