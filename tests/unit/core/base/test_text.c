/* SPDX-License-Identifier: Apache-2.0 */
#include "support/test.h"

#include "support/seeded.h"

#include <blixard/text.h>
#include <iconv.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <unistd.h>

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))
#define BYTES(text)  (text), sizeof(text) - 1

static blx_error error = BLX_ERROR_INIT;

static blx_reader *text_of(const void *bytes, size_t len)
{
	blx_reader *text = NULL;

	cr_assert_eq(blx_reader_create(bytes, len, "f", &text, &error), 0, "%s", error.message);
	return text;
}

static void assert_all(const void *bytes, size_t len, const char *expected)
{
	blx_reader *text = text_of(bytes, len);
	const char *data;

	cr_assert_eq(blx_reader_all(text, &data, &len, &error), 0);
	cr_assert_str_eq(data, expected);
	cr_assert_eq(len, strlen(expected));
	blx_reader_free(text);
}

static void assert_line(blx_reader *text, const char *expected, size_t expected_number)
{
	const char *line;
	size_t number;

	cr_assert_eq(blx_reader_line(text, &line, &number, &error), 0, "%s", error.message);
	cr_assert_str_eq(line != NULL ? line : "(end)", expected != NULL ? expected : "(end)");
	cr_assert_eq(number, expected_number);
}

static int file_of(const void *bytes, size_t len)
{
	int fd = memfd_create("text", 0);

	cr_assert_eq(pwrite(fd, bytes, len, 0), (ssize_t)len);
	return fd;
}

Test(text, marks_and_line_ends_disappear)
{
	assert_all(BYTES(""), "");
	assert_all(BYTES("a"), "a");
	assert_all(BYTES("\xef\xbb\xbfx\r\n\xef\xbb\xbfy\r\r\nz"), "x\ny\nz");
	assert_all(BYTES("# c\r  x\r\ry\r"), "# c\n  x\n\ny\n");
	assert_all(BYTES("caf\xe9\n"), "caf\xe9\n");
	assert_all(BYTES("\xff\xfex\0\r\0\n\0\x3d\xd8\x00\xde"), "x\n\xf0\x9f\x98\x80");
}

Test(text, a_stray_cr_does_not_cut_arguments_off_and_hides_no_line_in_a_comment)
{
	assert_all(BYTES("rm /a\r --if-rev 3\n"), "rm /a\r --if-rev 3\n");
	assert_all(BYTES("put /a 'x\ry'\n"), "put /a 'x\ry'\n");
	assert_all(BYTES("a # it's\r b\rc\n"), "a # it's\n b\nc\n");
}

Test(text, binary_input_is_refused_with_its_line)
{
	blx_reader *text = NULL;

	cr_assert_eq(blx_reader_create(BYTES("ab\r\nc\rd\0e\n"), "f", &text, &error), BLX_EINVAL);
	cr_assert_str_eq(
		error.message, "f:3: a NUL byte; the input must be text in UTF-8 or UTF-16");
	cr_assert_eq(
		blx_reader_create(BYTES("x\0\n\0\x3d\xd8x\0"), NULL, &text, &error), BLX_EINVAL);
	cr_assert_str_eq(
		error.message, "line 2: a NUL byte, or invalid UTF-16; save the text as UTF-8");
	cr_assert_eq(blx_reader_create(BYTES("x\0y"), NULL, &text, NULL), BLX_EINVAL);
	cr_assert_null(text);
}

Test(text, input_beyond_the_bound_is_refused)
{
	int fd = file_of(BYTES("12345\n"));
	blx_reader *text = NULL;
	char path[64];

	(void)snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
	cr_assert_eq(blx_reader_load(path, 5, &text, &error), BLX_ETOOBIG);
	cr_assert_eq(blx_reader_load(path, 6, &text, &error), 0);
	blx_reader_free(text);
	/* Its size is the cause, although it has NUL bytes: it was not read. */
	cr_assert_eq(ftruncate(fd, 1 << 30), 0);
	cr_assert_eq(blx_reader_load(path, 1 << 29, &text, &error), BLX_ETOOBIG);
	cr_assert_eq(blx_reader_load("/dev/zero", SIZE_MAX, &text, &error), BLX_EINVAL);
	cr_assert_eq(blx_reader_load("/", 10, &text, &error), BLX_EIO);
	cr_assert_str_eq(error.message, "/ is a directory; name a file");
	cr_assert_eq(blx_reader_load("/dev/null-not", 10, &text, &error), BLX_ENOENT);
	cr_assert_eq(blx_reader_load(NULL, 10, &text, &error), BLX_EINVAL);
	(void)close(fd);
}

Test(text, a_stream_gives_each_line_as_it_arrives)
{
	blx_reader *text = NULL;
	const char *line;
	int fds[2];

	cr_assert_eq(pipe(fds), 0);
	cr_assert_eq(blx_reader_open(fds[0], "p", 4, &text, &error), 0);
	cr_assert_eq(write(fds[1], BYTES("a\n")), 2);
	assert_line(text, "a", 1);
	cr_assert_eq(write(fds[1], BYTES("b\0\ncdef\r\nghijk\nl\n")), 17);
	cr_assert_eq(blx_reader_line(text, &line, NULL, &error), BLX_EINVAL);
	assert_line(text, "cdef", 3);
	cr_assert_eq(blx_reader_line(text, &line, NULL, &error), BLX_ETOOBIG);
	cr_assert_str_eq(error.message, "p:4: the line has more than 4 bytes");
	assert_line(text, NULL, 3);
	blx_reader_free(text);
	(void)close(fds[0]);
	(void)close(fds[1]);
}

/* kinds has a digit for each word. Returns the words between brackets, or the message. */
static const char *words_of(const char *line, const char *kinds)
{
	static char all[BLX_ERROR_MESSAGE_SIZE];
	blx_reader *text = text_of(line, strlen(line));
	size_t len = 0;

	assert_line(text, line, 1);
	for (; *kinds != '\0'; kinds++) {
		const char *word;

		if (blx_reader_word(text, *kinds - '0', &word, NULL, &error) != 0) {
			memcpy(all, error.message, sizeof all);
			break;
		}
		len += (size_t)snprintf(
			all + len, sizeof all - len, "[%s]", word != NULL ? word : "none");
	}
	blx_reader_free(text);
	return all;
}

Test(text, words_lose_comments_and_whole_quotes_only)
{
	static const char *const cases[][3] = {{" a\tb#c # d", "000", "[a][b#c][none]"},
		{"put #fff # c", "010", "[put][#fff][none]"},
		{"'a # b' \"c\\n\\\"\\ud83d\\ude00\" ''", "000",
			"[a # b][c\n\"\xf0\x9f\x98\x80][]"},
		{"'tis {\"a\":1} a\\b", "000", "['tis][{\"a\":1}][a\\b]"},
		{"put\xc2\xa0/a\xc2\xa0x", "01", "[put][/a\xc2\xa0x]"},
		{"k = a b#c  # d", "233", "[k][a b#c][none]"}, {"k=#a", "23", "[k][#a]"},
		{"k = # a", "23", "[k][none]"}, {"# k = a", "2", "[none]"},
		{"k = \"a # b\" # c", "23", "[k][a # b]"},
		{"k = \"a\" b=c", "23", "[k][\"a\" b=c]"},
		{"\xc2\xa0k\xc2\xa0=\xc2\xa0v\xe2\x80\x8b", "23", "[k][v]"},
		{"k v", "2", "f:1: expected \"key = value\", not \"k v\""},
		{"\"a\"b", "0", "f:1: a space is missing after the closing \""},
		{"\"\\u0000\"", "0", "f:1: a NUL byte is not allowed here"},
		{"k = \xe2\x80\x9cv\xe2\x80\x9d", "23",
			"f:1: typographic quotes; use \"...\" or '...'"}};
	static const char *const invalid[] = {
		"\"a", "\"a\\\"", "\"\\x\"", "\"\\u12\"", "\"\\ud83d\"", "\"\\ude00\""};

	for (size_t i = 0; i < COUNT(cases); i++) {
		cr_assert_str_eq(words_of(cases[i][0], cases[i][1]), cases[i][2]);
	}
	for (size_t i = 0; i < COUNT(invalid); i++) {
		cr_assert_not_null(
			strstr(words_of(invalid[i], "0"), "JSON string"), "%s", invalid[i]);
	}
}

Test(text, a_fault_has_position_cause_and_suggestion)
{
	static const char *const known[] = {"zone", "log-level", NULL};
	blx_reader *text = text_of(BYTES("a\n"));

	assert_line(text, "a", 1);
	cr_assert_eq(
		blx_reader_fail(text, 0, "unknown key", "LOG_LEVL", known, &error), BLX_EINVAL);
	cr_assert_str_eq(error.message, "f:1: unknown key \"LOG_LEVL\"; did you mean log-level?");
	(void)blx_reader_fail(text, 7, "unknown key", "\xe2\x80\x8bx", known, &error);
	cr_assert_str_eq(error.message, "f:7: unknown key \"\\u200bx\"");
	(void)blx_reader_fail(NULL, 0, "empty", NULL, NULL, &error);
	cr_assert_str_eq(error.message, "empty");
	blx_reader_free(text);
}

Test(text, invisible_characters_are_escaped_and_scripts_stay)
{
	static const char *const cases[][2] = {{"a\n\x7f\xff", "a\\x0a\\x7f\\xff"},
		{"\xc2\x9b", "\\xc2\\x9b"}, {"a\xe2\x80\xae\xe2\x80\xacz", "a\\u202e\\u202cz"},
		{"a\xe2\x80\x8dz", "a\\u200dz"}, {"\xf3\xa0\x80\x81", "\\U000e0001"},
		{"\xed\xa0\x80\xc0\xaf", "\\xed\\xa0\\x80\\xc0\\xaf"}, {"caf\xc3\xa9", NULL},
		{"\xe2\x9d\xa4\xef\xb8\x8f\xe2\x80\x8d\xf0\x9f\x94\xa5", NULL}};
	char shown[32];

	for (size_t i = 0; i < COUNT(cases); i++) {
		const char *expected = cases[i][cases[i][1] != NULL];

		cr_assert_eq(blx_text_escape(cases[i][0], strlen(cases[i][0]), shown, sizeof shown),
			strlen(expected));
		cr_assert_str_eq(shown, expected);
	}
	cr_assert_eq(blx_text_escape(BYTES("a\nb"), shown, 5), 6);
	cr_assert_str_eq(shown, "a");
	cr_assert_eq(blx_text_escape(BYTES("a\nb"), NULL, 0), 6);
}

/* ---- properties ----------------------------------------------------------------- */

#define LINES 12

static struct blx__rng rng;

static size_t pick(size_t count)
{
	return (size_t)blx__rng_below(&rng, count);
}

static void seed_rng(void)
{
	rng = seeded_rng();
}

static void make_line(char *line)
{
	static const char *const parts[] = {"a", "key", " ", "\t", "#", "=", "'", "\"", "\\",
		"\xc3\xa9", "\xe0\xa8\x8a", "\xe6\x97\xa5", "\xf0\x9f\x98\x80"};

	*line = '\0';
	for (size_t count = pick(8); count > 0; count--) {
		line = stpcpy(line, parts[pick(COUNT(parts))]);
	}
}

/* Saves the lines as one of the editors does. Returns the number of bytes. */
static size_t save(char lines[LINES][40], char *saved, size_t size)
{
	static const char *const encodings[] = {"UTF-8", "UTF-16LE", "UTF-16BE"};
	static const char *const ends[] = {"\n", "\r\n", "\r"};
	iconv_t converter = iconv_open(encodings[pick(3)], "UTF-8");
	size_t style = pick(4); /* 3: LF and CRLF */
	char plain[LINES * 44];
	char *at = stpcpy(plain, pick(2) ? "\xef\xbb\xbf" : "");
	size_t left = size;
	size_t len;

	for (size_t i = 0; i < LINES; i++) {
		at = stpcpy(at, lines[i]);
		if (i + 1 < LINES || lines[i][0] == '\0' || pick(2)) {
			at = stpcpy(at, ends[style < 3 ? style : pick(2)]);
		}
	}
	len = (size_t)(at - plain);
	at = plain;
	cr_assert_eq(iconv(converter, &at, &len, &saved, &left), 0);
	(void)iconv_close(converter);
	return size - left;
}

/* Each read of the descriptor returns one to twenty bytes. */
static int trickle(const char *bytes, size_t len)
{
	int fds[2];

	cr_assert_eq(socketpair(AF_UNIX, SOCK_SEQPACKET, 0, fds), 0);
	for (size_t at = 0, step; at < len; at += step) {
		step = 1 + pick(20);
		step = step < len - at ? step : len - at;
		cr_assert_eq(send(fds[1], bytes + at, step, MSG_DONTWAIT), (ssize_t)step);
	}
	(void)close(fds[1]);
	return fds[0];
}

Test(text, lines_are_the_same_however_they_are_saved_and_read, .init = seed_rng)
{
	for (int round = 0; round < 2000; round++) {
		char lines[LINES][40] = {"first"};
		char saved[LINES * 90];
		blx_reader *texts[2] = {NULL};
		size_t len;
		int fd;

		for (size_t i = 1; i < LINES; i++) {
			make_line(lines[i]);
		}
		len = save(lines, saved, sizeof saved);
		fd = trickle(saved, len);
		texts[0] = text_of(saved, len);
		cr_assert_eq(blx_reader_open(fd, NULL, 28, &texts[1], &error), 0);
		for (size_t k = 0; k < 2; k++) {
			for (size_t i = 0; i < LINES; i++) {
				assert_line(texts[k], lines[i], i + 1);
			}
			assert_line(texts[k], NULL, LINES);
			blx_reader_free(texts[k]);
		}
		(void)close(fd);
	}
}

Test(text, any_bytes_return_from_their_quoted_form, .init = seed_rng)
{
	for (int round = 0; round < 2000; round++) {
		char line[256] = "k = \"";
		char *at = line + strlen(line);
		size_t count = pick(30);
		const char *word;
		blx_reader *text;
		char bytes[30];
		size_t len;

		for (size_t i = 0; i < count; i++) {
			unsigned char byte = (unsigned char)pick(256);
			bool is_plain = byte >= 0x20 && byte != '"' && byte != '\\';

			bytes[i] = (char)byte;
			at += snprintf(at, 7, is_plain ? "%c" : "\\u%04x", byte);
		}
		(void)stpcpy(at, pick(2) ? "\"" : "\"\t# \"comment\"");
		text = text_of(line, strlen(line));
		assert_line(text, line, 1);
		cr_assert_eq(blx_reader_word(text, BLX_TEXT_KEY, &word, NULL, &error), 0);
		cr_assert_eq(blx_reader_word(text, (int)pick(2) * 3, &word, &len, &error), 0);
		cr_assert(len == count && memcmp(word, bytes, len) == 0, "%s", line);
		blx_reader_free(text);
	}
}

/* With a quadratic step, each of these takes hours. */
Test(text, long_runs_of_one_byte_take_linear_time)
{
	static const char fills[] = "\r\n \\'#";
	size_t size = 2U << 20;
	char *bytes = malloc(size);

	cr_assert_not_null(bytes);
	for (size_t i = 0; i < sizeof fills - 1; i++) {
		const char *line = "";
		const char *word;
		blx_reader *text;

		memset(bytes, fills[i], size);
		bytes[0] = bytes[size - 2] = 'x';
		bytes[1] = '=';
		bytes[size - 1] = '\n';
		bytes[2] = 'x';
		text = text_of(bytes, size);
		assert_line(text, i < 2 ? "x=x" : (bytes[size - 1] = '\0', bytes), 1);
		cr_assert_eq(blx_reader_word(text, BLX_TEXT_VALUE, &word, NULL, &error), 0);
		while (line != NULL && blx_reader_line(text, &line, NULL, NULL) == 0) {
		}
		cr_assert_null(line);
		blx_reader_free(text);
	}
	free(bytes);
}
