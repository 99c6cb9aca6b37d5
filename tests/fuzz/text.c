/* SPDX-License-Identifier: Apache-2.0 */
/* The reader of text: u8 with the kinds of the words, two bits each, then the bytes of a file. */
#include "targets.h"

#include <blixard/text.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

/* The escaped form has no controls, and needs no more escapes. */
static void check_escape(const uint8_t *data, size_t len)
{
	size_t size = blx_text_escape(data, len, NULL, 0) + 1;
	char *shown = malloc(size);

	FUZZ_ALWAYS(shown != NULL && blx_text_escape(data, len, shown, size) == size - 1);
	FUZZ_ALWAYS(strlen(shown) == size - 1 && strpbrk(shown, "\n\r\x1b") == NULL);
	FUZZ_ALWAYS(blx_text_escape(shown, size - 1, NULL, 0) == size - 1);
	free(shown);
}

static void check_words(blx_reader *reader, const char *line, unsigned kinds)
{
	size_t left = strlen(line);
	const char *word = "";

	for (unsigned i = 0; word != NULL; i++) {
		blx_error error = BLX_ERROR_INIT;
		int kind = (int)(kinds >> (i % 4 * 2) & 3);
		size_t len = 0;

		if (blx_reader_word(reader, kind, &word, &len, &error) != 0) {
			FUZZ_HOLDS(strncmp(error.message, "line ", 5) == 0);
			return;
		}
		FUZZ_ALWAYS(
			word == NULL || (word[len] == '\0' && len <= left && i <= strlen(line)));
		left -= len;
	}
}

/* A stream has the lines that the whole text has. */
static void check_lines(blx_reader *stream, const char *whole, unsigned kinds)
{
	const char *line;
	int rv;

	while ((rv = blx_reader_line(stream, &line, NULL, NULL)) == 0 && line != NULL) {
		size_t len = strlen(line);

		check_words(stream, line, kinds);
		if (whole != NULL) {
			FUZZ_ALWAYS(strcspn(whole, "\n") == len && strncmp(whole, line, len) == 0);
			whole += len + (whole[len] == '\n');
		}
	}
	FUZZ_HOLDS(whole != NULL ? rv == 0 && *whole == '\0' : rv == BLX_EINVAL);
}

static void run(const uint8_t *data, size_t len)
{
	blx_reader *readers[3] = {NULL};
	const char *whole = NULL;
	const char *line = "";
	size_t whole_len = 0;
	int fd;

	if (len == 0) {
		return;
	}
	fd = memfd_create("text", MFD_CLOEXEC);
	FUZZ_ALWAYS(pwrite(fd, data + 1, len - 1, 0) == (ssize_t)len - 1);
	if (blx_reader_create(data + 1, len - 1, NULL, &readers[0], NULL) == 0 &&
		blx_reader_all(readers[0], &whole, &whole_len, NULL) == 0) {
		FUZZ_ALWAYS(strlen(whole) == whole_len);
	}
	if (blx_reader_open(fd, NULL, 2 * len, &readers[1], NULL) == 0) {
		check_lines(readers[1], whole, data[0]);
	}
	if (lseek(fd, 0, SEEK_SET) == 0 && blx_reader_open(fd, NULL, 8, &readers[2], NULL) == 0) {
		while (line != NULL && blx_reader_line(readers[2], &line, NULL, NULL) == 0) {
			FUZZ_ALWAYS(line == NULL || strlen(line) <= 8);
		}
	}
	for (size_t i = 0; i < 3; i++) {
		blx_reader_free(readers[i]);
	}
	(void)close(fd);
	check_escape(data, len);
}

#define SEED(name, bytes) fuzz_seed((name), (bytes), sizeof(bytes) - 1)

static void seed(void)
{
	SEED("pairs",
		"\x0e\xef\xbb\xbf# c\rk = \"a\\u00e9\\ud83d\\ude00\\n\" # d\rx\xc2\xa0= 'b' c\r");
	SEED("words", "\x14put /a #f # c\r\n'x\ry' \"\\q\"\na\r b\rc \\\" # \r d\n\"e\n\"f\"g\n");
	SEED("little", "\0\xff\xfek\0\r\0\n\0\x3d\xd8\x00\xde");
	SEED("big", "\0\0k\0\n\xd8\x3d\0k\0");
	SEED("invisible",
		"\0\xe2\x80\x9cx\xe2\x80\xae\xc2\x9b\xff\xe2\x9d\xa4\xef\xb8\x8f\xf3\xa0\x80\x81");
}

const struct fuzz_target fuzz_text = {.name = "text", .run = run, .seed = seed, .len_max = 512};
