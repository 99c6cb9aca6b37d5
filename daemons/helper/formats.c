/* SPDX-License-Identifier: Apache-2.0 */
#include "formats.h"

#include "core/base/disk_format.h"

#include <unistd.h>

const char *format_of(const struct disk *disk)
{
	char head[BLX__DISK_HEAD_LEN] = "";
	int fd = disk_open(disk);

	if (fd >= 0) {
		(void)!pread(fd, head, sizeof head, 0);
		(void)close(fd);
	}
	return blx__disk_format(head, disk->path);
}

int formats_check(struct vm *vm, const struct runner *runner)
{
	for (size_t i = 0; i < runner->facts.volumes_count; i++) {
		const struct volume *volume = &runner->facts.volumes[i];
		const struct disk disk = {.path = volume->path};
		const char *format = strcmp(volume->format, "raw") == 0 ? format_of(&disk) : NULL;

		if (format != NULL) {
			return request_fail(vm->request, BLX_ECONFLICT,
				"%.90s is a %s image, but the runner attaches it as raw; convert "
				"it "
				"with \"qemu-img convert -O raw\"",
				volume->path, format);
		}
	}
	return 0;
}
