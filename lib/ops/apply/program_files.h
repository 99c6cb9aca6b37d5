/* SPDX-License-Identifier: Apache-2.0 */
/* What a host will have in the directory of a delivered program, as its source shows. */
#ifndef BLX_APPLY_PROGRAM_FILES_H
#define BLX_APPLY_PROGRAM_FILES_H

#include "core/archive/listing.h"

enum program_form { PROGRAM_DIRECTORY, PROGRAM_ARCHIVE, PROGRAM_SINGLE };

struct program_files {
	struct program_files *next; /* owned */
	enum program_form form;
	enum blx__package_kind kind; /* of a single program */
	bool is_listed;              /* of an archive. False: this machine cannot read archives */
	struct blx__listing listing;
	blx_error refusal; /* of every host; code 0: none */
	const char *name;  /* the last component of the source */
	char source[];
};

enum program_file {
	PROGRAM_FILE_FINE, /* or only a host can tell */
	PROGRAM_FILE_ABSENT,
	PROGRAM_FILE_DIRECTORY,
	PROGRAM_FILE_PLAIN, /* it may not be executed */
	PROGRAM_FILE_DOS    /* a script whose first line ends in CRLF */
};

/* Finds a directory, an archive or a single program in the list, or reads and adds it. NULL: out of
 * memory. */
const struct program_files *blx__program_files_get(struct program_files **list, const char *source);
void blx__program_files_destroy(struct program_files *list);

/* path is relative to the top of the program. */
enum program_file blx__program_file_find(const struct program_files *files, const char *path);

/* Writes the interpreter of the script at that path, as blx__package_interpreter() does. */
void blx__program_file_interpreter(const struct program_files *files, const char *path,
	char ret_interpreter[BLX__INTERPRETER_SIZE]);

/* Returns a directory at the top of an archive that has the path, as "npm pack" makes. NULL: none.
 */
const char *blx__program_file_find_folder(const struct program_files *files, const char *path);

/* Computes what sha256sum prints for a single program. False: it cannot be read. */
bool blx__program_file_checksum(const struct program_files *files, char ret_sha256[65]);

#endif
