/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/offline/ancestors_file.h"

#include "core/os/private_file.h"
#include "store/record/cluster/ancestors.h"

#include <string.h>

#define LINE_LEN ((size_t)BLX__CLUSTER_ID_TEXT) /* with a newline in place of the NUL */

static void line_write(char *line, const uint8_t id[BLX__CLUSTER_ID_LEN])
{
	blx__cluster_id_text(id, line);
	line[LINE_LEN - 1] = '\n';
}

int blx__ancestors_file_write(const struct blx__files *files, const char *dir,
	const uint8_t own[BLX__CLUSTER_ID_LEN], const uint8_t *ids, size_t count, blx_error *error)
{
	char text[(1 + BLX__ANCESTORS_MAX) * LINE_LEN + 1] = "";
	int rv;

	if (count == 0) {
		return 0;
	}
	line_write(text, own);
	for (size_t i = 0; i < count && i < BLX__ANCESTORS_MAX; i++) {
		line_write(text + (1 + i) * LINE_LEN, ids + i * BLX__CLUSTER_ID_LEN);
	}
	rv = files->ops->make_dir(files, dir, error);
	return rv != 0 ? rv : blx__private_write(files, dir, BLX__ANCESTORS_FILE, text, error);
}

bool blx__ancestors_file_has(const struct blx__files *files, const char *dir,
	const uint8_t own[BLX__CLUSTER_ID_LEN], const uint8_t id[BLX__CLUSTER_ID_LEN])
{
	char first[BLX__CLUSTER_ID_TEXT];
	char wanted[BLX__CLUSTER_ID_TEXT];
	char *text;
	bool has;

	if (blx__public_read(files, dir, BLX__ANCESTORS_FILE, &text, NULL) != 0) {
		return false;
	}
	blx__cluster_id_text(own, first);
	blx__cluster_id_text(id, wanted);
	has = strncmp(text, first, strlen(first)) == 0 && strstr(text, wanted) != NULL;
	blx__private_free(text);
	return has;
}
