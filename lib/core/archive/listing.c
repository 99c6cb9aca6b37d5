/* SPDX-License-Identifier: Apache-2.0 */
#include "core/archive/listing.h"

#include <search.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

/* As many as Linux follows in one path. */
#define LINKS_MAX 40

/* ---- the index --------------------------------------------------------------------- */

static int compare(const void *a, const void *b)
{
	const struct blx__listed *left = a;
	const struct blx__listed *right = b;

	if (left->parent != right->parent) {
		return (uintptr_t)left->parent < (uintptr_t)right->parent ? -1 : 1;
	}
	return strcmp(left->name, right->name);
}

static struct blx__listed *find_child(const struct blx__listing *listing,
	const struct blx__listed *dir, const char *name, size_t len)
{
	char copy[BLX__PACKAGE_NAME_SIZE];
	const struct blx__listed key = {
		.parent = (struct blx__listed *)(uintptr_t)dir, .name = copy};
	void *found;

	if (len >= sizeof copy) {
		return NULL;
	}
	memcpy(copy, name, len);
	copy[len] = '\0';
	found = tfind(&key, &listing->index, compare);
	return found != NULL ? *(struct blx__listed **)found : NULL;
}

/* Adds a directory. NULL: out of memory. */
static struct blx__listed *add_child(
	struct blx__listing *listing, struct blx__listed *dir, const char *name, size_t len)
{
	struct blx__listed *child = calloc(1, sizeof *child + len + 1);

	if (child == NULL) {
		return NULL;
	}
	*child = (struct blx__listed){.parent = dir,
		.older = listing->newest,
		.name = memcpy(child + 1, name, len),
		.type = BLX__ARCHIVE_DIRECTORY};
	if (tsearch(child, &listing->index, compare) == NULL) {
		free(child);
		return NULL;
	}
	listing->newest = child;
	return child;
}

void blx__listing_finish(struct blx__listing *listing)
{
	while (listing->newest != NULL) {
		struct blx__listed *listed = listing->newest;

		listing->newest = listed->older;
		(void)tdelete(listed, &listing->index, compare);
		free(listed->target);
		free(listed->interpreter);
		free(listed);
	}
}

/* ---- entries ----------------------------------------------------------------------- */

static int fail_memory(blx_error *error)
{
	return blx__error_set(error, BLX_ENOMEM, "read the archive: out of memory");
}

/* Finds the directory of a clean path, and adds the missing ones. */
static int enter_parent(struct blx__listing *listing, const char *path,
	struct blx__listed **ret_dir, const char **ret_name, blx_error *error)
{
	struct blx__listed *dir = NULL;
	const char *name = path;

	for (const char *slash; (slash = strchr(name, '/')) != NULL; name = slash + 1) {
		size_t len = (size_t)(slash - name);
		struct blx__listed *child = find_child(listing, dir, name, len);

		if (child == NULL && blx__package_count(&listing->totals, 1, 0, error) != 0) {
			return BLX_ETOOBIG;
		}
		dir = child != NULL ? child : add_child(listing, dir, name, len);
		if (dir == NULL) {
			return fail_memory(error);
		}
		if (dir->type != BLX__ARCHIVE_DIRECTORY) {
			return blx__error_set(error, BLX_EINVAL,
				"the path \"%.100s\" leads through \"%.40s\", which is a link or a "
				"file",
				path, dir->name);
		}
	}
	*ret_dir = dir;
	*ret_name = name;
	return 0;
}

/* GNU tar writes a link to itself for a path that it gets twice. Another link to a symbolic link
 * would lead elsewhere from its second place. */
static int check_hardlink(struct blx__listing *listing, const struct blx__archive_entry *entry,
	struct blx__listing_step *step, struct blx__listed *ret_like, blx_error *error)
{
	const struct blx__listed *source;
	struct blx__listed *dir = NULL;
	const char *name = "";
	int rv = blx__package_clean_path(entry->target, step->source, error);

	rv = rv != 0 ? rv : enter_parent(listing, step->source, &dir, &name, error);
	if (rv != 0) {
		return rv;
	}
	source = find_child(listing, dir, name, strlen(name));
	if (source != NULL && strcmp(step->source, step->path) == 0) {
		step->path[0] = '\0';
	} else if (source != NULL && source->type == BLX__ARCHIVE_FILE) {
		*ret_like = *source;
	} else {
		return blx__error_set(error, BLX_EINVAL,
			"the hard link \"%.50s\" names \"%.50s\", which is no earlier file of the "
			"archive; use \"tar --hard-dereference\"",
			step->path, entry->target);
	}
	return 0;
}

/* Checks what does not depend on the entry's place, and sets what the path will be. */
static int check_entry(struct blx__listing *listing, const struct blx__archive_entry *entry,
	struct blx__listing_step *step, struct blx__listed *ret_like, blx_error *error)
{
	struct blx__package_totals claimed = listing->totals;
	int rv;

	*ret_like = (struct blx__listed){
		.type = entry->type, .is_executable = (entry->mode & S_IXUSR) != 0};
	switch (entry->type) {
	case BLX__ARCHIVE_FILE:
		rv = blx__package_check_mode(step->path, entry->mode, error);
		return rv != 0 ? rv : blx__package_count(&claimed, 0, entry->size, error);
	case BLX__ARCHIVE_DIRECTORY:
		return 0;
	case BLX__ARCHIVE_SYMLINK:
		return blx__package_check_link(step->path, entry->target, error);
	case BLX__ARCHIVE_HARDLINK:
		return check_hardlink(listing, entry, step, ret_like, error);
	default:
		return blx__package_refuse_special(step->path, error);
	}
}

/* Returns false if out of memory. */
static bool set_interpreter(struct blx__listed *listed, const char *path)
{
	char *former = listed->interpreter;

	listed->interpreter = path[0] != '\0' ? strdup(path) : NULL;
	free(former);
	return path[0] == '\0' || listed->interpreter != NULL;
}

static int place_entry(struct blx__listing *listing, const struct blx__archive_entry *entry,
	const struct blx__listed *like, struct blx__listing_step *step, blx_error *error)
{
	struct blx__listed *listed = NULL;
	struct blx__listed *dir = NULL;
	const char *name = "";
	int rv = enter_parent(listing, step->path, &dir, &name, error);

	if (rv != 0) {
		return rv;
	}
	listed = find_child(listing, dir, name, strlen(name));
	if (listed != NULL && listed->type != like->type) {
		return blx__error_set(error, BLX_EINVAL,
			"the archive has \"%.100s\" twice, as two kinds of entries; pack it again "
			"into a new file",
			step->path);
	}
	step->replaces = listed != NULL && like->type != BLX__ARCHIVE_DIRECTORY;
	listed = listed != NULL ? listed : add_child(listing, dir, name, strlen(name));
	if (listed == NULL) {
		return fail_memory(error);
	}
	listed->type = like->type;
	listed->is_executable = like->is_executable;
	listed->has_dos_interpreter = like->has_dos_interpreter;
	if (!set_interpreter(listed, like->interpreter != NULL ? like->interpreter : "")) {
		return fail_memory(error);
	}
	listing->file = entry->type == BLX__ARCHIVE_FILE ? listed : NULL;
	listing->has_file = listing->has_file || listing->file != NULL;
	if (like->type == BLX__ARCHIVE_SYMLINK) {
		free(listed->target);
		listed->target = strdup(entry->target);
		return listed->target != NULL ? 0 : fail_memory(error);
	}
	return 0;
}

int blx__listing_add(struct blx__listing *listing, const struct blx__archive_entry *entry,
	struct blx__listing_step *ret_step, blx_error *error)
{
	struct blx__listed like;
	int rv = blx__package_count(&listing->totals, 1, 0, error);

	listing->file = NULL;
	rv = rv != 0 ? rv : blx__package_clean_path(entry->path, ret_step->path, error);
	if (rv == 0 && ret_step->path[0] == '\0' && entry->type != BLX__ARCHIVE_DIRECTORY) {
		rv = blx__error_set(error, BLX_EINVAL, "the archive has a file without a name");
	}
	rv = rv != 0 ? rv : check_entry(listing, entry, ret_step, &like, error);
	return rv != 0 || ret_step->path[0] == '\0'
		       ? rv
		       : place_entry(listing, entry, &like, ret_step, error);
}

int blx__listing_add_content(
	struct blx__listing *listing, const void *bytes, size_t len, blx_error *error)
{
	struct blx__listed *file = listing->file;
	char interpreter[BLX__INTERPRETER_SIZE];

	listing->file = NULL;
	if (file != NULL && file->is_executable) {
		file->has_dos_interpreter = blx__package_has_dos_interpreter(bytes, len);
		blx__package_interpreter(bytes, len, interpreter);
		if (!set_interpreter(file, interpreter)) {
			return fail_memory(error);
		}
	}
	return blx__package_count(&listing->totals, 0, len, error);
}

int blx__listing_check_end(const struct blx__listing *listing, blx_error *error)
{
	return listing->has_file ? 0 : blx__error_set(error, BLX_EINVAL, "the archive has no file");
}

/* ---- paths ------------------------------------------------------------------------- */

/* Moves *at along the path; NULL is the top. False: there is no such path. */
/* NOLINTNEXTLINE(misc-no-recursion): *links bounds the depth */
static bool walk(const struct blx__listing *listing, const char *path,
	const struct blx__listed **at, unsigned *links)
{
	for (size_t len; *path != '\0'; path += len + (path[len] == '/')) {
		const struct blx__listed *child;

		len = strcspn(path, "/");
		if (*at != NULL && (*at)->type != BLX__ARCHIVE_DIRECTORY) {
			return false;
		}
		if (len <= 2 && strspn(path, ".") == len) {
			*at = len == 2 && *at != NULL ? (*at)->parent : *at;
			continue;
		}
		child = find_child(listing, *at, path, len);
		if (child != NULL && child->target == NULL) {
			*at = child;
		} else if (child == NULL || ++*links > LINKS_MAX ||
			   !walk(listing, child->target, at, links)) {
			return false;
		}
	}
	return true;
}

const struct blx__listed *blx__listing_find(
	const struct blx__listing *listing, const struct blx__listed *dir, const char *path)
{
	unsigned links = 0;

	return walk(listing, path, &dir, &links) ? dir : NULL;
}
