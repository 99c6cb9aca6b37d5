/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/snapshot/set_aside.h"

#include "cluster/snapshot/dir.h"
#include "cluster/snapshot/snapshot.h"
#include "core/base/groups.h"
#include "core/base/mem.h"
#include "core/os/private_file.h"

#include <blixard/library.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PREFIX       "before-rebuild-"
#define GROUP_DIGITS 3

int blx__set_aside_write(const struct blx__files *files, const char *dir, unsigned group,
	const struct blx__image *image, blx_error *error)
{
	const struct blx__image_meta *meta = blx__image_meta(image);
	BLX__CLEANUP_FREE char *path = NULL;
	char snapshot[BLX__SNAPSHOT_NAME_SIZE];
	char name[sizeof PREFIX + sizeof "4294967295-" + BLX__SNAPSHOT_NAME_SIZE];

	blx__snapshot_name(meta->index, meta->term, snapshot);
	(void)snprintf(name, sizeof name, PREFIX "%0*u-%s", GROUP_DIGITS, group, snapshot);
	path = blx__strjoin(dir, "/", name);
	if (path == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "write %s: out of memory", name);
	}
	return blx__snapshot_write(&(struct blx__snapshot_write_opts){.ctl = {.files = files},
					   .path = path,
					   .image = image,
					   .product = "libblixard " BLX_VERSION_STRING},
		NULL, error);
}

/* Returns what follows the group. NULL: the name is that of another kind of file. */
static const char *name_parse(const char *name, unsigned *ret_group)
{
	if (strncmp(name, PREFIX, strlen(PREFIX)) != 0) {
		return NULL;
	}
	name += strlen(PREFIX);
	if (strspn(name, "0123456789") != GROUP_DIGITS || name[GROUP_DIGITS] != '-') {
		return NULL;
	}
	*ret_group = (unsigned)strtoul(name, NULL, 10);
	return *ret_group < BLX__GROUPS_MAX ? name + GROUP_DIGITS + 1 : NULL;
}

struct listing {
	void (*cb)(const char *name, unsigned group, void *data);
	void *data;
};

static void list_one(const char *name, void *data)
{
	const struct listing *listing = data;
	unsigned group = 0;
	const char *rest = name_parse(name, &group);

	if (rest != NULL && blx__snapshot_name_parse(rest, NULL, NULL)) {
		listing->cb(name, group, listing->data);
	}
}

int blx__set_aside_list(const struct blx__files *files, const char *dir,
	void (*cb)(const char *name, unsigned group, void *data), void *data, blx_error *error)
{
	return files->ops->list(files, dir, list_one, &(struct listing){cb, data}, error);
}

struct removal {
	const struct blx__files *files; /* borrowed */
	const char *dir;                /* borrowed */
	blx_error *error;               /* borrowed */
	int code;
};

static void remove_one(const char *name, void *data)
{
	struct removal *removal = data;
	unsigned group;

	if (removal->code == 0 && name_parse(name, &group) != NULL) {
		removal->code =
			blx__private_remove(removal->files, removal->dir, name, removal->error);
	}
}

int blx__set_aside_remove(const struct blx__files *files, const char *dir, blx_error *error)
{
	struct removal removal = {.files = files, .dir = dir, .error = error};
	int rv = files->ops->list(files, dir, remove_one, &removal, error);

	return rv != 0 ? rv : removal.code;
}
