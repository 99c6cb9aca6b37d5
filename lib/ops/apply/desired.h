/* SPDX-License-Identifier: Apache-2.0 */
/* The files of "apply": the services, VMs, jobs, settings and files as they are to be. */
#ifndef BLX_DESIRED_H
#define BLX_DESIRED_H

#include "ops/apply/problems.h"

#include <blixard/text.h>
#include <string.h>

/* A part of a file. */
struct section {
	const char *name;
	const char *kind;      /* one of its entries, in a plan */
	const char *directory; /* where the store has them */
	int record;            /* enum blx_record_kind; -1: plain values */
};

/* A file has the deployments among its services and its VMs. */
enum {
	SECTION_SETTINGS,
	SECTION_FILES,
	SECTION_NODES,
	SECTION_SERVICES,
	SECTION_DEPLOYMENTS,
	SECTION_VMS,
	SECTION_JOBS,
	SECTIONS
};
extern const struct section blx__apply_sections[SECTIONS];

static inline bool blx__section_has_copies(const struct section *section)
{
	return section == &blx__apply_sections[SECTION_DEPLOYMENTS];
}

/* Returns whether the cluster itself writes that setting. One of them is the fence of a recovery,
 * without which exclusive services would start at once. */
static inline bool blx__setting_is_of_cluster(const char *name)
{
	return strcmp(name, "version") == 0 || strcmp(name, "recovered") == 0 ||
	       strcmp(name, "recovered.fence") == 0;
}

/* Zeroed memory has no files. All pointers are owned. */
struct desired {
	/*
	 * For each section, {NAME: ENTRY}; NULL: no file has the section. An entry has "file",
	 * "line" and "value": a definition as JSON text, the text of a setting, or null, which
	 * unsets it. A setting also has "typed", and "fault" if that text is invalid. A file
	 * has "content" in place of "value". "absent" is the path of a content or a program
	 * that does not exist; the entry then has a stand-in for it.
	 */
	json_t *entries[SECTIONS];
	/* Of a rollback: the sets of the names to remove, and {"to", "label", "undone", "latest"},
	 * perhaps with "name". NULL otherwise. */
	json_t *removed[SECTIONS];
	json_t *rollback;
	json_t *shapes[SECTIONS]; /* of blx__shape_create(), once needed */
	json_t *left_out;         /* what the cluster has and no entry can express; NULL: nothing */
	json_t *packages; /* by the path of a program: its "sha256" and "bytes"; may be NULL */
	struct program_files *programs; /* the list of those paths; may be NULL */
	struct problems problems;
	size_t absent; /* entries with that key; each is one of the errors */
	/* The faults of the settings. They are errors unless the cluster has these very values. */
	struct problems faults;
};

/* Returns whether an error has kept a part of the files out of the entries. */
static inline bool blx__desired_is_partial(const struct desired *desired)
{
	return desired->problems.errors > desired->absent;
}

/* Adds the documents of a file. name may be NULL. base is as for blx__files_read(). Errors are only
 * reported, in desired->problems. */
void blx__desired_read(
	struct desired *desired, const char *name, const char *base, blx_reader *reader);
/* Likewise for a file, "-", or the files below a directory. */
void blx__desired_read_path(struct desired *desired, const char *path);
void blx__desired_finish(struct desired *desired);

/* Returns the entries of a section, and makes the section exist. NULL: out of memory. */
json_t *blx__desired_section(struct desired *desired, const struct section *section);
/* Returns the shape of the section's definitions, which desired owns. NULL: out of memory. */
json_t *blx__desired_shape(struct desired *desired, const struct section *section);
/* Returns whether a file can have an entry of this name. */
bool blx__desired_is_name(const char *name);

/* Returns where an entry stands. entry may be NULL. */
struct place blx__entry_place(const json_t *entry);

/* Returns the keys of an object in the order of strcmp(), and then NULL. Free the array with
 * free(). NULL: out of memory. */
const char **blx__names_sorted(json_t *object);

#endif
