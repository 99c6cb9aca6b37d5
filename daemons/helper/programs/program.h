/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One program in the store, which is the working directory:
 *
 *	DIGEST/package   its bytes, which other hosts fetch
 *	DIGEST/files/    its forms: the entries of an archive, and hard links to the package
 *	DIGEST/unpacked  empty; says that files/ has the entries, as does a package that is not
 *	                 executable
 *	DIGEST/uploaded  empty; its time is that of the last upload
 *	DIGEST.part/     the same while it arrives or is removed. Only root can enter it
 *	.lock            has a locked byte for each program that a process changes
 *
 * DIGEST appears and disappears by rename(), and all in it was verified and synced before.
 */
#ifndef BLX_HELPER_PROGRAM_H
#define BLX_HELPER_PROGRAM_H

#include "../request.h"
#include "core/base/program_dir.h"

#define PROGRAM_PART      ".part"
#define PROGRAM_PACKAGE   "package"
#define PROGRAM_FILES     "files"
#define PROGRAM_UNPACKED  "unpacked"
#define PROGRAM_UPLOADED  "uploaded"

#define PROGRAM_PATH_SIZE (BLX__DIGEST_SIZE + 32)

/* The size of the buffers for its bytes. */
#define PROGRAM_CHUNK 65536

struct program {
	struct request *request; /* borrowed, like the next two */
	const char *root;
	const char *digest;
	char part[PROGRAM_PATH_SIZE]; /* the name of DIGEST.part */
	int lock_fd;                  /* all three owned; -1: not open */
	int part_fd;
	int package_fd;   /* in part_fd */
	uint64_t done;    /* bytes of the package that have arrived */
	uint64_t size;    /* of the package; 0: unknown */
	uint64_t entries; /* that were unpacked */
	uint64_t dirty;   /* bytes written since the last wait for the disk */
	int64_t told_ms;  /* time of the last line of progress */
};

/* Takes the digest from the request. Call program_finish() also after a failure. */
int program_init(struct program *program, struct request *request, const char *root);
void program_finish(struct program *program);

/* Sets the message from errno, such as "create bin/app: ...", and returns its code. */
int program_fail(const struct program *program, const char *verb, const char *path);

/* Sends a line of progress, if the last one is old enough. Call it often, because the member ends a
 * silent request. BLX_ECANCELED: the member has gone. */
int program_tell(struct program *program);

/* Waits until no other process changes the program. */
int program_lock(struct program *program);

/* Returns whether the program with this digest is in the store, and then the size of its package.
 */
bool program_is_whole(const char *digest, uint64_t *ret_size);

/* Returns the host's list of allowed units. BLX_EPERM: it allows no delivered programs. */
struct blx__allow_list;
int program_read_list(const struct program *program, struct blx__allow_list **ret_list);

/* ---- disk.c ---- */

/* BLX_ENOSPC: this many more bytes, or one more file, would take the reserve of the file system. */
int program_check_space(const struct program *program, uint64_t bytes);

/* Appends to a file of the program, within the reserve. path is for messages. */
int program_write(struct program *program, int fd, const char *path, const void *bytes, size_t len);

/* Syncs all that is in DIGEST.part. */
int program_sync_part(struct program *program);

/* Syncs the directory with this path. */
int program_sync_dir(const struct program *program, const char *path);

/* Removes a directory with all in it. It need not exist. */
int program_remove_tree(const struct program *program, const char *path);

/* ---- the verbs that bring a program: install.c ---- */

int program_receive(struct program *program);
int program_download(struct program *program);

/* ---- forms.c ---- */

/* Returns the forms of a whole program, as the list has them: "names", unless the package takes
 * none, and "packed" if it is a zip archive without its entries. NULL: out of memory. */
json_t *program_describe_forms(const char *digest);

/* Creates DIGEST.part/files for the verified package. */
int program_create_forms(struct program *program);

/* Gives the whole program the forms of the request that it lacks. */
int program_add_forms(struct program *program);

/* ---- unpack.c ---- */

/* Unpacks the verified package into the empty directory. */
int program_unpack(struct program *program, int package_fd, int dir_fd);

#endif
