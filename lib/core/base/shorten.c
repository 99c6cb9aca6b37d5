/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/shorten.h"

#include "core/base/assert.h"

#include <stdbool.h>
#include <string.h>

#define ELLIPSIS     "..."
#define ELLIPSIS_LEN (sizeof ELLIPSIS - 1)

/* A path of this length still shows the name of its file. */
#define PATH_LEN_MIN 32

struct output {
	char *text;
	size_t size;
	size_t len; /* also counts what did not fit */
};

static bool is_continuation(char c)
{
	return ((unsigned char)c & 0xc0) == 0x80;
}

static void append(struct output *out, const char *from, size_t len)
{
	if (out->len < out->size) {
		size_t left = out->size - out->len;

		memcpy(out->text + out->len, from, len < left ? len : left);
	}
	out->len += len;
}

static void append_ends(struct output *out, const char *path, size_t len, size_t len_max)
{
	size_t head = (len_max - ELLIPSIS_LEN) / 3;
	size_t tail = len - (len_max - ELLIPSIS_LEN - head);

	while (head > 0 && is_continuation(path[head])) {
		head--;
	}
	while (tail < len && is_continuation(path[tail])) {
		tail++;
	}
	append(out, path, head);
	append(out, ELLIPSIS, ELLIPSIS_LEN);
	append(out, path + tail, len - tail);
}

/* Returns whether the message fits if no path is longer than path_len_max. */
static bool copy(struct output *out, const char *message, size_t path_len_max)
{
	out->len = 0;
	while (*message != '\0') {
		size_t len = *message == ' ' ? 1 : strcspn(message, " ");

		if (len > path_len_max && memchr(message, '/', len) != NULL) {
			append_ends(out, message, len, path_len_max);
		} else {
			append(out, message, len);
		}
		message += len;
	}
	return out->len < out->size;
}

void blx__shorten(const char *message, char *ret_text, size_t size)
{
	struct output out = {.text = ret_text, .size = size};
	size_t fitting = PATH_LEN_MIN;
	size_t too_long = size;

	PRE(size > PATH_LEN_MIN);

	while (too_long - fitting > 1) {
		size_t middle = (fitting + too_long) / 2;

		*(copy(&out, message, middle) ? &fitting : &too_long) = middle;
	}
	if (!copy(&out, message, fitting)) {
		out.len = size - 1;
		while (out.len > 0 && is_continuation(ret_text[out.len])) {
			out.len--;
		}
	}
	ret_text[out.len] = '\0';
}
