/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The directory that the entries of an archive give, without the contents of its files. The listing
 * decides whether an archive is allowed (base/package.h). A host creates what the listing has
 * accepted, and a dry run searches it for commands. Any thread.
 */
#ifndef BLX_ARCHIVE_LISTING_H
#define BLX_ARCHIVE_LISTING_H

#include "core/archive/archive.h"
#include "core/base/package.h"

struct blx__listed {
	struct blx__listed *parent;  /* NULL: it is at the top */
	struct blx__listed *older;   /* the chain by which the listing owns all entries */
	const char *name;            /* in the same allocation */
	char *target;                /* owned; of a symbolic link, otherwise NULL */
	enum blx__archive_type type; /* a hard link is a file */
	bool is_executable;
	bool has_dos_interpreter; /* see blx__package_has_dos_interpreter() */
	char *interpreter;        /* owned; of an executable script, otherwise NULL */
};

/* Zeroed: no entry. */
struct blx__listing {
	void *index;                /* owned; of tsearch(), by parent and name */
	struct blx__listed *newest; /* owned */
	struct blx__listed *file;   /* whose first bytes are due; NULL: none */
	struct blx__package_totals totals;
	bool has_file;
};

/* What a host does for an entry. */
struct blx__listing_step {
	char path[BLX__PACKAGE_PATH_SIZE];   /* clean; empty: there is nothing to do */
	char source[BLX__PACKAGE_PATH_SIZE]; /* of a hard link, clean */
	bool replaces;                       /* an earlier file or link with that path */
};

void blx__listing_finish(struct blx__listing *listing);

/* These fail as the functions of base/package.h do, or with BLX_ENOMEM. As in tar, a later entry
 * replaces an earlier one with the same path. */
int blx__listing_add(struct blx__listing *listing, const struct blx__archive_entry *entry,
	struct blx__listing_step *ret_step, blx_error *error);
int blx__listing_add_content(
	struct blx__listing *listing, const void *bytes, size_t len, blx_error *error);
int blx__listing_check_end(const struct blx__listing *listing, blx_error *error);

/* Finds a path below a directory, and follows its links. dir NULL: the top. NULL: there is no such
 * path, or it is the top. */
const struct blx__listed *blx__listing_find(
	const struct blx__listing *listing, const struct blx__listed *dir, const char *path);

#endif
