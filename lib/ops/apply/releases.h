/* SPDX-License-Identifier: Apache-2.0 */
/* The releases that the cluster keeps, as far as the client may read them. docs/design/releases.md
 * has their keys. */
#ifndef BLX_APPLY_RELEASES_H
#define BLX_APPLY_RELEASES_H

#include "ops/apply/plan.h"

#define RELEASES_DIR      "/:releases"
#define RELEASES_COUNT    RELEASES_DIR "/count"
#define RELEASES_VERSION  7 /* of the cluster */
#define RELEASE_LABEL_MAX 100
#define RELEASE_USER_SIZE 9

/* What a release keeps of an entry. A definition is JSON, and a file is its content. */
enum side {
	SIDE_CHANGE, /* describes the change, and the release */
	SIDE_BEFORE,
	SIDE_AFTER,
	SIDES
};

/* Zeroed memory has no releases. */
struct releases {
	/* Owned. For each section, {NAME: {NUMBER: {SIDE: value}}}. A change is an object, with
	 * the "revision" of its key. The
	 * other sides are strings, or true if their values were not read. */
	json_t *entries[SECTIONS];
	int64_t count;                         /* the number of the last release of any client */
	int64_t numbers[BLX_RELEASES_KEPT];    /* of those that are kept, the latest first */
	bool is_incomplete[BLX_RELEASES_KEPT]; /* for each of these */
	size_t kept;
};

/* Reads the changes. sides is a set of bits by enum side: unless it is 0, the call reads the keys
 * of all sides too, and the values of these. opts must not be NULL. */
int blx__releases_read(struct releases *releases, blx_client *client, const blx_read_opts *opts,
	unsigned sides, blx_error *error);
void blx__releases_finish(struct releases *releases);

/* Returns the number of the latest release; 0: there is none. */
static inline int64_t blx__releases_latest(const struct releases *releases)
{
	return releases->kept > 0 ? releases->numbers[0] : 0;
}

/* history is a value of releases->entries[]. NULL: the release does not have that side. */
json_t *blx__release_side(const json_t *history, int64_t number, enum side side);

/* Returns the last kept release up to that number which says what the entry is; 0: none. */
int64_t blx__releases_last_of(
	const struct releases *releases, const json_t *history, int64_t up_to);

/* Returns whether its run has not applied all that it lists: it still runs, or has ended early. */
bool blx__release_is_incomplete(const struct releases *releases, int64_t number);

/* Returns the first change of a release, which describes the release like each other one. */
const json_t *blx__releases_describe(const struct releases *releases, int64_t number);

/* Returns the key of a deployment in the "users" of a file's change. That is a hash, because a
 * reader of the file may have no right to list the deployments. */
const char *blx__release_user(const char *name, char ret_key[RELEASE_USER_SIZE]);

/* Returns the path at which a release keeps a side of an entry. NULL: out of memory. */
json_t *blx__release_path(enum side side, int64_t number, size_t section, const char *name);

/* Returns the paths of all that belongs to no release from first up to last. With desired, only
 * those of its entries. NULL: out of memory. */
json_t *blx__releases_paths_outside(const struct releases *releases, int64_t first, int64_t last,
	const struct desired *desired);

/* Returns whether a rollback returns the entries of a section. */
static inline bool blx__section_rolls_back(size_t section)
{
	return section == SECTION_FILES || section == SECTION_SERVICES ||
	       section == SECTION_DEPLOYMENTS || section == SECTION_JOBS;
}

/* Is blx_release_list() after its checks. */
int blx__releases_list(
	blx_client *client, const blx_read_opts *opts, char **ret_json, blx_error *error);

/* Fills an empty desired state as blx_apply_add_rollback() says. */
int blx__rollback_add(struct desired *desired, const struct releases *releases, const char *name,
	int64_t to, blx_error *error);

#endif
