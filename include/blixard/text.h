/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reads text as editors save it, and escapes text for display. Every file and token that the
 * library or the command takes from people goes through this reader.
 *
 * The input is UTF-8 or UTF-16, with or without a byte order mark. Lines end with LF, CRLF or CR,
 * and the last line needs no end. The results are UTF-8; bytes that are invalid in UTF-8 pass
 * unchanged. A NUL byte is an error. In a line that ends with LF, a CR within quotes or before a
 * blank belongs to the line.
 *
 * Messages begin with "NAME:LINE: ", or with "line LINE: " if the reader has no name.
 */
#ifndef BLIXARD_TEXT_H
#define BLIXARD_TEXT_H

#include <blixard/error.h>

#include <stddef.h>

#ifdef __cplusplus
extern "C" {
#endif

/* The input and a position in it. For one thread at a time. */
typedef struct blx_reader blx_reader;

/* Reads a whole file, or standard input if path is "-". Free *ret_reader with blx_reader_free().
 * BLX_ETOOBIG: it has more than max_len bytes; a regular file is then not read. BLX_EINVAL: it is
 * no text. BLX_EIO: it is a directory, or cannot be read. BLX_ENOENT. */
BLX_API int blx_reader_load(
	const char *path, size_t max_len, blx_reader **ret_reader, blx_error *error);
/* Makes a reader of a copy of len bytes. name is for messages, and may be NULL. BLX_EINVAL: the
 * bytes are no text. */
BLX_API int blx_reader_create(
	const void *bytes, size_t len, const char *name, blx_reader **ret_reader, blx_error *error);
/* Makes a reader that reads from the descriptor fd only when it needs the next line, as a pipe
 * requires. max_len limits each line. name may be NULL. The caller closes fd afterwards. */
BLX_API int blx_reader_open(
	int fd, const char *name, size_t max_len, blx_reader **ret_reader, blx_error *error);
BLX_API void blx_reader_free(blx_reader *reader); /* Wipes and frees the reader. NULL is allowed. */

/* Takes all remaining lines at once, for another parser. They end with LF, and have a NUL after
 * *ret_len bytes. *ret_data is borrowed from reader. After blx_reader_open(), max_len limits their
 * sum, and the errors are those of blx_reader_load(). */
BLX_API int blx_reader_all(
	blx_reader *reader, const char **ret_data, size_t *ret_len, blx_error *error);

/* Moves to the next line. *ret_line has no line end, is valid until the next line, and is NULL at
 * the end of the text. *ret_number counts from 1; ret_number may be NULL. Only a reader of
 * blx_reader_open() can fail. BLX_EINVAL: this line is no text. BLX_ETOOBIG and BLX_EIO end the
 * text.
 */
BLX_API int blx_reader_line(
	blx_reader *reader, const char **ret_line, size_t *ret_number, blx_error *error);

enum blx_text_kind {
	BLX_TEXT_WORD = 0,     /* ends at a blank; one that begins with # begins a comment */
	BLX_TEXT_ARGUMENT = 1, /* a word that the line must have, so it may begin with # */
	BLX_TEXT_KEY = 2,      /* the part before the next "=", which the line must have */
	BLX_TEXT_VALUE = 3     /* the rest of the line, up to a # that follows a blank */
};

/*
 * Takes the next part of the current line, without the blanks around it. kind is an enum
 * blx_text_kind. A part that is quoted as a whole loses its quotes: "..." has the escapes of JSON,
 * and '...' has none. Other quotes and backslashes stand for themselves.
 *
 * *ret_word has a NUL after *ret_len bytes, and is valid until the next line. It is NULL if only a
 * comment or nothing is left. ret_len may be NULL; "\u0000" is then refused. BLX_EINVAL.
 */
BLX_API int blx_reader_word(
	blx_reader *reader, int kind, const char **ret_word, size_t *ret_len, blx_error *error);

/*
 * Sets error to a message such as: app.conf:3: unknown key "zome"; did you mean zone? Returns
 * BLX_EINVAL. line counts from 1; 0 is the current line. word may be NULL. known has the valid
 * words and ends with NULL, and may be NULL. With a NULL reader, the message has no position.
 */
BLX_API int blx_reader_fail(const blx_reader *reader, size_t line, const char *cause,
	const char *word, const char *const *known, blx_error *error);

/*
 * Copies len bytes so that a terminal or a page shows all of them, on one line. Control characters
 * and invalid UTF-8 become \xNN; invisible and direction-changing characters become \uNNNN or
 * \UNNNNNNNN. Like snprintf(), returns the whole length and writes at most size bytes, with a NUL.
 */
BLX_API size_t blx_text_escape(const void *bytes, size_t len, char *ret_text, size_t size);

#ifdef __cplusplus
}
#endif

#endif
