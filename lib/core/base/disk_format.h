/* SPDX-License-Identifier: Apache-2.0 */
/* Recognizes the disk images of VMs that are not raw. */
#ifndef BLX_BASE_DISK_FORMAT_H
#define BLX_BASE_DISK_FORMAT_H

#include <stddef.h>
#include <string.h>

#define BLX__DISK_HEAD_LEN 72

/* Returns the name of the format, such as "qcow2"; NULL: it is raw. head has the first
 * BLX__DISK_HEAD_LEN bytes of the image. If it is NULL, the suffix of the path decides. */
static inline const char *blx__disk_format(const char *head, const char *path)
{
	static const struct {
		const char *suffix;
		const char *magic;
		size_t at;
	} formats[] = {{".qcow2", "QFI\xfb", 0}, {".qcow", "QFI\xfb", 0}, {".vmdk", "KDMV", 0},
		{".vhdx", "vhdxfile", 0}, {".vhd", "conectix", 0},
		{".vdi", "\x7f\x10\xda\xbe", 64}};
	const char *suffix = strrchr(path, '.');

	for (size_t i = 0; i < sizeof formats / sizeof formats[0]; i++) {
		const char *magic = formats[i].magic;

		if (head != NULL ? memcmp(head + formats[i].at, magic, strlen(magic)) == 0
				 : suffix != NULL && strcmp(suffix, formats[i].suffix) == 0) {
			return formats[i].suffix + 1;
		}
	}
	return NULL;
}

#endif
