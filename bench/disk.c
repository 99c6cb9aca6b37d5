/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The backing file of a loop device whose syncs can be slow:
 *
 *	bench-disk IMAGE MS
 *
 * mounts a FUSE file system of one file over IMAGE, prints a line, and passes reads, writes and
 * syncs on to IMAGE. From SIGUSR1 until SIGUSR2, each sync takes at least MS. It serves one request
 * at a time, so other requests wait behind a sync. It ends when the file is unmounted, or with its
 * parent.
 *
 * The delay is below the file system, so it holds for every program, whichever call it syncs by.
 * dm-delay would do the same, but many kernels lack it.
 */
#include "clock.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/fuse.h>
#include <signal.h>
#include <stdio.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

#define PAGE     4096
#define DATA_MAX (1 << 20)

struct disk {
	int image; /* owned */
	int fuse;  /* owned */
	uint64_t size;
	uint64_t slow_ns;
	union {
		struct fuse_in_header header;
		char bytes[DATA_MAX + PAGE];
	} request;
	char data[DATA_MAX];
};

static volatile sig_atomic_t is_slow;

static void on_signal(int number)
{
	is_slow = number == SIGUSR1;
}

/* error: 0 or an errno. An answer fails only if the kernel has given its request up. */
static void disk_answer(const struct disk *disk, int error, const void *body, size_t len)
{
	size_t sent = error == 0 ? len : 0;
	struct fuse_out_header header = {.len = (uint32_t)(sizeof header + sent),
		.error = -error,
		.unique = disk->request.header.unique};
	struct iovec parts[] = {{&header, sizeof header}, {(void *)body, sent}};

	(void)!writev(disk->fuse, parts, 2);
}

static void disk_greet(const struct disk *disk)
{
	struct fuse_init_out out = {.major = FUSE_KERNEL_VERSION,
		.minor = FUSE_KERNEL_MINOR_VERSION,
		.flags = FUSE_BIG_WRITES | FUSE_MAX_PAGES,
		.max_write = DATA_MAX,
		.max_pages = DATA_MAX / PAGE};

	disk_answer(disk, 0, &out, sizeof out);
}

static void disk_describe(const struct disk *disk)
{
	struct fuse_attr_out out = {.attr_valid = UINT32_MAX,
		.attr = {.ino = FUSE_ROOT_ID,
			.size = disk->size,
			.mode = S_IFREG | 0600,
			.nlink = 1}};

	disk_answer(disk, 0, &out, sizeof out);
}

static void disk_read(struct disk *disk, const struct fuse_read_in *in)
{
	ssize_t len = pread(disk->image, disk->data, in->size < DATA_MAX ? in->size : DATA_MAX,
		(off_t)in->offset);

	disk_answer(disk, len < 0 ? errno : 0, disk->data, (size_t)len);
}

static void disk_write(const struct disk *disk, const struct fuse_write_in *in)
{
	ssize_t len = pwrite(disk->image, in + 1, in->size, (off_t)in->offset);
	struct fuse_write_out out = {.size = (uint32_t)len};

	disk_answer(disk, len < 0 ? errno : 0, &out, sizeof out);
}

static void disk_sync(const struct disk *disk)
{
	uint64_t end_ns = bench_ns() + disk->slow_ns;
	struct timespec end = {(time_t)(end_ns / 1000000000), (long)(end_ns % 1000000000)};
	int error = fdatasync(disk->image) == 0 ? 0 : errno;

	while (is_slow && clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &end, NULL) == EINTR) {
	}
	disk_answer(disk, error, NULL, 0);
}

static void disk_serve(struct disk *disk)
{
	static const struct fuse_open_out uncached = {.open_flags = FOPEN_DIRECT_IO};
	const void *in = disk->request.bytes + sizeof disk->request.header;

	switch (disk->request.header.opcode) {
	case FUSE_INIT:
		disk_greet(disk);
		break;
	case FUSE_GETATTR:
		disk_describe(disk);
		break;
	case FUSE_OPEN:
		disk_answer(disk, 0, &uncached, sizeof uncached);
		break;
	case FUSE_READ:
		disk_read(disk, in);
		break;
	case FUSE_WRITE:
		disk_write(disk, in);
		break;
	case FUSE_FSYNC:
		disk_sync(disk);
		break;
	case FUSE_FORGET: /* these three take no answer */
	case FUSE_BATCH_FORGET:
	case FUSE_INTERRUPT:
		break;
	default:
		disk_answer(disk, ENOSYS, NULL, 0);
	}
}

/* Returns 0, or -1 with errno. */
static int disk_mount(struct disk *disk, const char *path)
{
	char options[128];
	struct stat status;

	disk->image = open(path, O_RDWR | O_CLOEXEC);
	if (disk->image < 0 || fstat(disk->image, &status) != 0) {
		return -1;
	}
	disk->size = (uint64_t)status.st_size;
	disk->fuse = open("/dev/fuse", O_RDWR | O_CLOEXEC);
	if (disk->fuse < 0) {
		return -1;
	}
	(void)snprintf(options, sizeof options, "fd=%d,rootmode=%o,user_id=%u,group_id=%u",
		disk->fuse, S_IFREG, getuid(), getgid());
	return mount("bench-disk", path, "fuse", MS_NOSUID | MS_NODEV, options);
}

int main(int argc, char **argv)
{
	static struct disk disk;

	if (argc != 3) {
		fprintf(stderr, "usage: bench-disk IMAGE MS\n");
		return 2;
	}
	disk.slow_ns = strtoull(argv[2], NULL, 10) * 1000000;
	(void)signal(SIGUSR1, on_signal);
	(void)signal(SIGUSR2, on_signal);
	(void)signal(SIGTERM, SIG_IGN); /* the parent needs the disk to thaw and unmount */
	(void)prctl(PR_SET_PDEATHSIG, SIGKILL);
	if (disk_mount(&disk, argv[1]) != 0) {
		perror("bench-disk: mount by /dev/fuse");
		return 1;
	}
	(void)puts("mounted");
	(void)fflush(stdout);
	for (;;) {
		if (read(disk.fuse, &disk.request, sizeof disk.request) > 0) {
			disk_serve(&disk);
		} else if (errno == ENODEV) {
			return 0;
		} else if (errno != EINTR && errno != ENOENT) { /* ENOENT: a request was given up */
			perror("bench-disk: read from /dev/fuse");
			return 1;
		}
	}
}
