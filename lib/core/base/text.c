/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the input of a blx_reader, and splits it into lines. */
#include "core/base/opts.h"
#include "core/base/spelling/near.h"
#include "core/base/text_impl.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#define CHUNK_SIZE      8192
#define SHOWN_WORD_SIZE 72

/* ---- errors --------------------------------------------------------------------- */

static const char *name_of(const blx_reader *reader)
{
	return reader->name != NULL ? reader->name : "the text";
}

static const char *suggestion_of(const char *word, const char *const *known)
{
	struct near near;

	near_begin(&near, word, strlen(word));
	for (; known != NULL && *known != NULL; known++) {
		near_try(&near, *known);
	}
	return near_best(&near);
}

int blx_reader_fail(const blx_reader *reader, size_t line, const char *cause, const char *word,
	const char *const *known, blx_error *error)
{
	BLX__ENTER(error);

	const char *meant = word != NULL ? suggestion_of(word, known) : NULL;
	const char *name = reader != NULL && reader->name != NULL ? reader->name : "";
	char shown[SHOWN_WORD_SIZE];
	char quoted[SHOWN_WORD_SIZE + 8] = "";
	char position[32] = "";

	if (word != NULL) {
		bool is_cut =
			blx_text_escape(word, strlen(word), shown, sizeof shown) >= sizeof shown;

		(void)snprintf(quoted, sizeof quoted, " \"%s%s\"", shown, is_cut ? "..." : "");
	}
	if (reader != NULL) {
		(void)snprintf(position, sizeof position,
			"%s%zu: ", name[0] != '\0' ? ":" : "line ",
			line != 0 ? line : reader->number);
	}
	return blx__error_set(error, BLX_EINVAL, "%s%s%s%s%s%s%s", name, position,
		cause != NULL ? cause : "invalid", quoted, meant != NULL ? "; did you mean " : "",
		meant != NULL ? meant : "", meant != NULL ? "?" : "");
}

static int fail_binary(const blx_reader *reader, blx_error *error)
{
	return blx_reader_fail(reader, 0,
		reader->decoder.encoding > BLX__TEXT_UTF8
			? "a NUL byte, or invalid UTF-16; save the text as UTF-8"
			: "a NUL byte; the input must be text in UTF-8 or UTF-16",
		NULL, NULL, error);
}

static int fail_memory(const blx_reader *reader, blx_error *error)
{
	return blx__error_set(error, BLX_ENOMEM, "read %s: out of memory", name_of(reader));
}

static int fail_size(const blx_reader *reader, blx_error *error)
{
	return blx__error_set(
		error, BLX_ETOOBIG, "%s: more than %zu bytes", name_of(reader), reader->max_len);
}

static int fail_errno(const char *name, int errnum, blx_error *error)
{
	if (errnum == EISDIR) {
		return blx__error_set(error, BLX_EIO, "%s is a directory; name a file", name);
	}
	return blx__error_set(error, errnum == ENOENT ? BLX_ENOENT : BLX_EIO, "read %s: %s", name,
		strerror(errnum));
}

/* ---- input ---------------------------------------------------------------------- */

static int append(blx_reader *reader, const void *bytes, size_t len, blx_error *error)
{
	blx__text_decode(&reader->decoder, bytes, len, reader->fd < 0, &reader->buf);
	return blx__buf_reserve(&reader->buf, 1) ? 0 : fail_memory(reader, error);
}

/* Reads once, and adds the number of bytes to *total. */
static int read_chunk(blx_reader *reader, size_t *total, blx_error *error)
{
	uint8_t chunk[CHUNK_SIZE];
	ssize_t len;
	int rv;

	do {
		len = read(reader->fd, chunk, sizeof chunk);
	} while (len < 0 && errno == EINTR);
	if (len < 0) {
		return fail_errno(name_of(reader), errno, error);
	}
	if (len == 0) {
		reader->fd = -1;
	}
	*total += (size_t)len;
	rv = append(reader, chunk, (size_t)len, error);
	explicit_bzero(chunk, (size_t)len);
	return rv;
}

/* Gives up the rest of the input, so that no part of a line passes as a line. */
static int abandon(blx_reader *reader, int rv)
{
	reader->fd = -1;
	reader->at = reader->buf.len;
	reader->is_in_segment = false;
	return rv;
}

static char *find(const blx_reader *reader, size_t from, size_t to, char c)
{
	return from < to ? memchr(reader->buf.data + from, c, to - from) : NULL;
}

static size_t offset_of(const blx_reader *reader, const char *at)
{
	return (size_t)(at - (const char *)reader->buf.data);
}

/* ---- lines ---------------------------------------------------------------------- */

static int fail_long_line(blx_reader *reader, blx_error *error)
{
	char cause[64];

	(void)snprintf(cause, sizeof cause, "the line has more than %zu bytes", reader->max_len);
	(void)blx_reader_fail(reader, reader->number + 1, cause, NULL, NULL, error);
	if (error != NULL) {
		error->code = BLX_ETOOBIG;
	}
	return abandon(reader, BLX_ETOOBIG);
}

/* Reads until the buffer has an LF, too much for a line, or the end of the input. */
static int segment_read(blx_reader *reader, const char **ret_lf, blx_error *error)
{
	size_t scanned = reader->at;
	size_t total = 0;
	int rv = 0;

	while (rv == 0 && (*ret_lf = find(reader, scanned, reader->buf.len, '\n')) == NULL &&
		reader->fd >= 0 && (reader->buf.len - reader->at) / 2 <= reader->max_len + 2) {
		if (reader->at > 0) {
			blx__buf_consume(&reader->buf, reader->at);
			reader->at = 0;
		}
		scanned = reader->buf.len;
		rv = read_chunk(reader, &total, error);
	}
	return rv != 0 ? abandon(reader, rv) : 0;
}

static int segment_begin(blx_reader *reader, blx_error *error)
{
	const char *lf = NULL;
	int rv = segment_read(reader, &lf, error);
	const char *data = (const char *)reader->buf.data;
	size_t end = lf != NULL ? offset_of(reader, lf) : reader->buf.len;

	if (rv != 0 || reader->at == reader->buf.len) {
		return rv;
	}
	reader->segment_next = end + (lf != NULL);
	if (lf != NULL) {
		while (end > reader->at && data[end - 1] == '\r') {
			end--;
		}
	} else if (reader->fd < 0) {
		end -= data[end - 1] == '\r';
	} else { /* a long stream without an LF: up to its last CR that no LF follows */
		const char *cr = memrchr(data + reader->at, '\r', end - reader->at - 1);

		if (cr == NULL) {
			return fail_long_line(reader, error);
		}
		end = offset_of(reader, cr);
		reader->segment_next = end + 1;
	}
	reader->segment_end = end;
	reader->has_lf = lf != NULL;
	reader->is_in_segment = true;
	return 0;
}

/* Returns where the line ends, in a segment with an LF and stray CRs. Such a CR often comes with a
 * value that a script has put into the line, and must not cut the command's arguments off. */
static size_t mixed_line_end(const blx_reader *reader)
{
	const char *data = (const char *)reader->buf.data;
	bool is_comment = false;
	char quote = 0;
	size_t i;

	for (i = reader->at; i < reader->segment_end; i++) {
		char c = data[i];

		if (c == '\r' &&
			(is_comment || (quote == 0 && data[i + 1] != ' ' && data[i + 1] != '\t'))) {
			break;
		}
		if (c == '\\' && quote != '\'' && data[i + 1] != '\r') {
			i++;
		} else if (quote != 0) {
			quote = (char)(c == quote ? 0 : quote);
		} else if (c == '\'' || c == '"') {
			quote = c;
		} else if (c == '#' && (i == reader->at || blx__text_is_blank(data[i - 1]))) {
			is_comment = true;
		}
	}
	return i < reader->segment_end ? i : reader->segment_end;
}

struct line {
	char *data; /* in the buffer; NULL: the text has ended */
	size_t len;
	bool has_end;
};

static int line_next(blx_reader *reader, struct line *ret_line, blx_error *error)
{
	int rv = reader->is_in_segment ? 0 : segment_begin(reader, error);
	const char *cr;
	size_t end;

	*ret_line = (struct line){0};
	if (rv != 0 || !reader->is_in_segment) {
		return rv;
	}
	/* Files that were joined have marks in the middle too. */
	while (reader->segment_end - reader->at >= 3 &&
		memcmp(reader->buf.data + reader->at, BLX__TEXT_MARK, 3) == 0) {
		reader->at += 3;
	}
	cr = find(reader, reader->at, reader->segment_end, '\r');
	end = reader->segment_end;
	if (cr != NULL) {
		end = reader->has_lf ? mixed_line_end(reader) : offset_of(reader, cr);
	}
	*ret_line = (struct line){(char *)reader->buf.data + reader->at, end - reader->at,
		end < reader->segment_next};
	reader->is_in_segment = end < reader->segment_end;
	reader->at = reader->is_in_segment ? end + 1 : reader->segment_next;
	if (ret_line->len > reader->max_len) {
		return fail_long_line(reader, error);
	}
	reader->number++;
	return memchr(ret_line->data, '\0', ret_line->len) != NULL ? fail_binary(reader, error) : 0;
}

/* Fails with the line of the first NUL byte at or after from. */
static int check_binary(blx_reader *reader, size_t from, blx_error *error)
{
	struct line line;
	int rv = 0;

	if (find(reader, from, reader->buf.len, '\0') == NULL) {
		return 0;
	}
	reader->fd = -1;
	reader->max_len = SIZE_MAX / 2;
	while (rv == 0) {
		rv = line_next(reader, &line, error);
	}
	return abandon(reader, rv);
}

static int read_rest(blx_reader *reader, blx_error *error)
{
	size_t total = 0;
	struct stat info;
	int rv = check_binary(reader, reader->at, error);

	if (rv == 0 && reader->fd >= 0 && fstat(reader->fd, &info) == 0 && S_ISREG(info.st_mode)) {
		off_t left = info.st_size - lseek(reader->fd, 0, SEEK_CUR);

		if (left > 0 && (uint64_t)left > reader->max_len) {
			rv = fail_size(reader, error);
		} else if (left > 0 && !blx__buf_reserve(&reader->buf, (size_t)left + 1)) {
			rv = fail_memory(reader, error);
		}
	}
	while (rv == 0 && reader->fd >= 0) {
		size_t from = reader->buf.len;

		rv = read_chunk(reader, &total, error);
		rv = rv != 0 ? rv : check_binary(reader, from, error);
		rv = rv != 0 || total <= reader->max_len ? rv : fail_size(reader, error);
	}
	reader->max_len = SIZE_MAX / 2; /* decoded lines may be longer than their input */
	return rv != 0 ? abandon(reader, rv) : 0;
}

/* ---- public calls --------------------------------------------------------------- */

static int reader_new(
	int fd, const char *name, size_t max_len, blx_reader **ret_reader, blx_error *error)
{
	blx_reader *reader = blx__calloc(1, sizeof *reader);

	if (reader == NULL || (name != NULL && (reader->name = blx__strdup(name)) == NULL) ||
		!blx__buf_reserve(&reader->buf, 1)) {
		blx_reader_free(reader);
		(void)blx__error_set(error, BLX_ENOMEM, "read %s: out of memory",
			name != NULL ? name : "the text");
		return BLX_ENOMEM;
	}
	reader->fd = fd;
	reader->max_len = max_len < SIZE_MAX / 2 ? max_len : SIZE_MAX / 2;
	*ret_reader = reader;
	return 0;
}

static int hand_out(int rv, blx_reader *reader, blx_reader **ret_reader)
{
	if (rv != 0) {
		blx_reader_free(reader);
		return rv;
	}
	*ret_reader = reader;
	return 0;
}

int blx_reader_load(const char *path, size_t max_len, blx_reader **ret_reader, blx_error *error)
{
	BLX__ENTER(error);

	blx_reader *reader = NULL;
	bool is_stdin;
	int fd;
	int rv;

	if (path == NULL || ret_reader == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "reader: path and ret_reader must not be NULL");
	}
	is_stdin = strcmp(path, "-") == 0;
	fd = is_stdin ? STDIN_FILENO : open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY);
	if (fd < 0) {
		return fail_errno(path, errno, error);
	}
	rv = reader_new(fd, is_stdin ? "standard input" : path, max_len, &reader, error);
	rv = rv != 0 ? rv : read_rest(reader, error);
	if (!is_stdin) {
		(void)close(fd);
	}
	return hand_out(rv, reader, ret_reader);
}

int blx_reader_create(
	const void *bytes, size_t len, const char *name, blx_reader **ret_reader, blx_error *error)
{
	BLX__ENTER(error);

	blx_reader *reader = NULL;
	int rv;

	if ((bytes == NULL && len > 0) || ret_reader == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "reader: bytes and ret_reader must not be NULL");
	}
	rv = reader_new(-1, name, SIZE_MAX, &reader, error);
	if (rv == 0) { /* at once, so that growing leaves no copy of a secret behind */
		(void)blx__buf_reserve(&reader->buf, len + 1);
		rv = append(reader, bytes, len, error);
	}
	rv = rv != 0 ? rv : check_binary(reader, 0, error);
	return hand_out(rv, reader, ret_reader);
}

int blx_reader_open(
	int fd, const char *name, size_t max_len, blx_reader **ret_reader, blx_error *error)
{
	BLX__ENTER(error);

	if (fd < 0 || ret_reader == NULL) {
		return blx__error_set(error, BLX_EINVAL,
			"reader: fd must be open, and ret_reader must not be NULL");
	}
	return reader_new(fd, name, max_len, ret_reader, error);
}

static void wipe(struct blx__buf *buf)
{
	if (buf->data != NULL) {
		explicit_bzero(buf->data, buf->len);
	}
	blx__buf_finish(buf);
}

void blx_reader_free(blx_reader *reader)
{
	if (reader != NULL) {
		wipe(&reader->buf);
		wipe(&reader->words);
		blx__free(reader->name);
		blx__free(reader);
	}
}

int blx_reader_all(blx_reader *reader, const char **ret_data, size_t *ret_len, blx_error *error)
{
	BLX__ENTER(error);

	struct line line;
	size_t len = 0;
	char *data;
	int rv;

	if (reader == NULL || ret_data == NULL || ret_len == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "reader: reader, ret_data and ret_len must not be NULL");
	}
	reader->cursor = NULL;
	rv = read_rest(reader, error);
	data = (char *)reader->buf.data + reader->at;
	while (rv == 0 && (rv = line_next(reader, &line, error)) == 0 && line.data != NULL) {
		memmove(data + len, line.data, line.len);
		len += line.len;
		if (line.has_end) {
			data[len++] = '\n';
		}
	}
	if (rv == 0) {
		data[len] = '\0';
		*ret_data = data;
		*ret_len = len;
	}
	return rv;
}

int blx_reader_line(blx_reader *reader, const char **ret_line, size_t *ret_number, blx_error *error)
{
	BLX__ENTER(error);

	struct line line;
	int rv;

	if (reader == NULL || ret_line == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "reader: reader and ret_line must not be NULL");
	}
	reader->cursor = NULL;
	rv = line_next(reader, &line, error);
	if (rv != 0) {
		return rv;
	}
	if (line.data != NULL) {
		line.data[line.len] = '\0';
	}
	if (reader->words.len > 0) {
		explicit_bzero(reader->words.data, reader->words.len);
	}
	blx__buf_reset(&reader->words);
	reader->after_key = NULL;
	*ret_line = reader->cursor = line.data;
	if (ret_number != NULL) {
		*ret_number = reader->number;
	}
	return 0;
}

int blx_reader_word(
	blx_reader *reader, int kind, const char **ret_word, size_t *ret_len, blx_error *error)
{
	BLX__ENTER(error);

	if (reader == NULL || reader->cursor == NULL || ret_word == NULL || kind < BLX_TEXT_WORD ||
		kind > BLX_TEXT_VALUE) {
		return blx__error_set(error, BLX_EINVAL,
			"reader: a word needs a current line, an enum blx_text_kind, and ret_word");
	}
	/* A word takes at least one byte of the line, and needs one more for its NUL. */
	if (reader->words.len == 0 &&
		!blx__buf_reserve(&reader->words, 2 * strlen(reader->cursor) + 1)) {
		return fail_memory(reader, error);
	}
	return blx__text_word_take(reader, kind, ret_word, ret_len, error);
}
