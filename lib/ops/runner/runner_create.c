/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Makes a runner for plain QEMU, in the layout of microvm.nix. Its name has the SHA-256 of all
 * its files. They contain nothing of this host, so the same command gives the same name everywhere.
 */
#include "ops/runner/runner.h"

#include "core/base/disk_format.h"

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <inttypes.h>
#include <openssl/evp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <runner.inc>

#define DEVICES_MAX 8 /* of each kind; the machine has 24 slots */
#define TEXT_SIZE   16384
#define IMAGE_MAX   1024
#define APPEND_MAX  1024 /* the kernel takes 2048 bytes, with those of the runner */
#define WORD_BYTES  "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_.-"

/* The files that depend on the options. */
struct machine {
	const char *name;
	blx_runner_opts opts;
	char run[TEXT_SIZE];
	char networks[TEXT_SIZE];
	char taps[TEXT_SIZE];
	unsigned images_count;
	unsigned networks_count;
};

/* A runner that is being written. After a failure, nothing more is written. */
struct draft {
	blx_error *error;
	char path[PATH_MAX + 32];
	EVP_MD_CTX *hash; /* owned */
	int code;
};

/* ---- options -------------------------------------------------------------------- */

__attribute__((format(printf, 2, 3))) static void add(char text[TEXT_SIZE], const char *format, ...)
{
	size_t len = strlen(text);
	va_list args;

	va_start(args, format);
	(void)vsnprintf(text + len, TEXT_SIZE - len, format, args);
	va_end(args);
}

static bool is_word(const char *text, const char *bytes, size_t max)
{
	size_t len = strspn(text, bytes);

	return len > 0 && len <= max && text[len] == 0 && text[0] != '-';
}

/* Returns the format of an image that is not raw, or NULL. An image that is not there yet is judged
 * by its name. */
static const char *format_of(const struct machine *machine, const char *path)
{
	char whole[PATH_MAX];
	char head[BLX__DISK_HEAD_LEN] = "";
	int fd;

	(void)snprintf(whole, sizeof whole, "%s/%s/%s", blx__runner_dir(machine->opts.dir),
		machine->name, path);
	fd = open(path[0] == '/' ? path : whole, O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
	if (fd >= 0) {
		(void)!pread(fd, head, sizeof head, 0);
		(void)close(fd);
	}
	return blx__disk_format(fd >= 0 ? head : NULL, path);
}

static int add_image(blx_error *error, struct machine *machine, const char *path)
{
	unsigned i = machine->images_count++;
	const char *format;

	if (i == DEVICES_MAX || !is_word(path, WORD_BYTES "/+@", IMAGE_MAX)) {
		return blx__error_set(error, BLX_EINVAL,
			"--image: at most %d paths, of A-Z a-z 0-9 _ . - / + @", DEVICES_MAX);
	}
	format = format_of(machine, path);
	if (format != NULL) {
		return blx__error_set(error, BLX_EINVAL,
			"--image %.80s: a %s image, but disks must be raw; convert it with "
			"\"qemu-img convert -O raw\"",
			path, format);
	}
	add(machine->run,
		" \\\n\t-drive id=disk%u,file=%s,format=raw,if=none,discard=unmap"
		" -device virtio-blk-device,drive=disk%u",
		i, path, i);
	return 0;
}

/* The tap and the default MAC follow from the machine's name, which may be too long for a tap. */
static int add_network(blx_error *error, struct machine *machine, const char *kind)
{
	const char *name = machine->name;
	const char *bridge = strncmp(kind, "tap:", 4) == 0 ? kind + 4 : NULL;
	bool is_tap = bridge != NULL ? is_word(bridge, WORD_BYTES, 15) : strcmp(kind, "tap") == 0;
	unsigned i = machine->networks_count++;
	unsigned char id[EVP_MAX_MD_SIZE];
	char tap[16];

	if (i == DEVICES_MAX || (!is_tap && strcmp(kind, "user") != 0)) {
		return blx__error_set(error, BLX_EINVAL,
			"--net: at most %d of user, tap or tap:BRIDGE", DEVICES_MAX);
	}
	if (EVP_Digest(name, strlen(name), id, NULL, EVP_sha256(), NULL) != 1) {
		return blx__error_set(error, BLX_ENOMEM, "out of memory");
	}
	(void)snprintf(tap, sizeof tap, "vm-%02x%02x%02x%02x%02x-%u", id[0], id[1], id[2], id[3],
		id[4], i);
	add(machine->networks, "%s %x6:%02x:%02x:%02x:%02x:%02x %s %s\n", is_tap ? "tap" : "user",
		i, id[0], id[1], id[2], id[3], id[4], is_tap ? tap : "",
		bridge != NULL ? bridge : "");
	if (is_tap) {
		add(machine->taps, "%s\n", tap);
	}
	return 0;
}

/* A missing item is empty, and so invalid. */
static const char *item_of(const char *const *list, size_t i)
{
	return list != NULL && list[i] != NULL ? list[i] : "";
}

static int read_options(blx_error *error, struct machine *machine)
{
	const blx_runner_opts *opts = &machine->opts;
	unsigned memory = opts->memory != 0 ? opts->memory : 512;
	unsigned cpu = opts->cpu != 0 ? opts->cpu : 1000;
	int code = 0;

	if (opts->kernel == NULL || opts->initrd == NULL) {
		return blx__error_set(error, BLX_EINVAL, "needs --kernel and --initrd");
	}
	if (memory < 32 || memory > 1 << 22 || cpu > 255000) {
		return blx__error_set(error, BLX_EINVAL,
			"memory must be from 32 to 4194304, and cpu at most 255000");
	}
	if (opts->append != NULL && strlen(opts->append) > APPEND_MAX) {
		return blx__error_set(
			error, BLX_EINVAL, "--append: more than %d bytes", APPEND_MAX);
	}
	add(machine->run, "%s\t-name %s -smp %u", file_run_sh, machine->name, (cpu + 999) / 1000);
	add(machine->run, " -m %uM $(padded_memory %u)", memory, memory);
	for (size_t i = 0; code == 0 && i < opts->images_count; i++) {
		code = add_image(error, machine, item_of(opts->images, i));
	}
	for (size_t i = 0; code == 0 && i < opts->networks_count; i++) {
		code = add_network(error, machine, item_of(opts->networks, i));
	}
	add(machine->run, "\n");
	return code;
}

/* ---- files ---------------------------------------------------------------------- */

static void put_dir(struct draft *draft, const char *name)
{
	char path[sizeof draft->path + 32];

	(void)snprintf(path, sizeof path, "%s/%s", draft->path, name);
	if (draft->code == 0 &&
		((mkdir(path, 0755) != 0 && errno != EEXIST) || chmod(path, 0755) != 0)) {
		draft->code = blx__runner_fail(draft->error, "make", path);
	}
}

/* The name and the length follow the bytes in the hash, so no two runners give the same input. */
static bool copy_hashed(struct draft *draft, const char *name, FILE *from, FILE *to)
{
	char bytes[16384];
	uint64_t total = 0;
	size_t len;

	while ((len = fread(bytes, 1, sizeof bytes, from)) > 0) {
		if (fwrite(bytes, 1, len, to) != len ||
			EVP_DigestUpdate(draft->hash, bytes, len) != 1) {
			return false;
		}
		total += len;
	}
	len = (size_t)snprintf(bytes, sizeof bytes, "\n%s %" PRIu64 "\n", name, total);
	return ferror(from) == 0 && EVP_DigestUpdate(draft->hash, bytes, len) == 1 &&
	       fflush(to) == 0 && fsync(fileno(to)) == 0;
}

/* Root runs these files. Whatever the umask, nobody else may open one for writing, even briefly. */
static FILE *create_closed(const char *path)
{
	int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	FILE *file = fd >= 0 ? fdopen(fd, "w") : NULL;

	if (fd >= 0 && file == NULL) {
		(void)close(fd);
	}
	return file;
}

/* Closes from, which may be NULL. */
static void put_stream(struct draft *draft, const char *name, const char *source, FILE *from)
{
	char path[sizeof draft->path + 64];
	FILE *to;

	if (from == NULL) {
		draft->code = blx__runner_fail(draft->error, "read", source);
		return;
	}
	(void)snprintf(path, sizeof path, "%s/%s", draft->path, name);
	to = create_closed(path);
	if (to == NULL || fchmod(fileno(to), strncmp(name, "bin/", 4) == 0 ? 0755 : 0644) != 0 ||
		!copy_hashed(draft, name, from, to)) {
		draft->code = ferror(from) != 0 ? blx__runner_fail(draft->error, "read", source)
						: blx__runner_fail(draft->error, "write", path);
	}
	if (to != NULL) {
		(void)fclose(to); /* it is synced */
	}
	(void)fclose(from);
}

static void put_text(struct draft *draft, const char *name, const void *text)
{
	size_t len = strlen(text);

	if (draft->code == 0) { /* older C libraries refuse an empty buffer */
		put_stream(draft, name, name,
			len > 0 ? fmemopen((void *)text, len, "r") : fopen("/dev/null", "re"));
	}
}

static void put_copy(struct draft *draft, const char *name, const char *source)
{
	if (draft->code == 0) {
		put_stream(draft, name, source, fopen(source, "re"));
	}
}

static void sync_dir(struct draft *draft, const char *name)
{
	char path[sizeof draft->path + 32];

	(void)snprintf(path, sizeof path, "%s/%s", draft->path, name);
	if (draft->code == 0) {
		draft->code = blx__runner_sync(draft->error, path);
	}
}

static void put_all(struct draft *draft, const struct machine *machine)
{
	static const char *const dirs[] = {".", "bin", "share", "share/microvm", "share/blixard"};
	const char *append = machine->opts.append;

	for (size_t i = 0; i < sizeof dirs / sizeof dirs[0]; i++) {
		put_dir(draft, dirs[i]);
	}
	put_copy(draft, "share/blixard/kernel", machine->opts.kernel);
	put_copy(draft, "share/blixard/initrd", machine->opts.initrd);
	put_text(draft, "share/blixard/append", append != NULL ? append : "");
	put_text(draft, "share/blixard/networks", machine->networks);
	put_text(draft, "share/microvm/hypervisor", "qemu\n");
	put_text(draft, "bin/microvm-run", machine->run);
	put_text(draft, "bin/microvm-shutdown", file_shutdown_sh);
	put_text(draft, "bin/microvm-balloon", file_balloon_sh);
	put_text(draft, "bin/blixard-incoming", file_incoming_sh);
	if (machine->opts.notify) {
		put_text(draft, "share/blixard/notify", "");
	}
	if (machine->taps[0] != 0) {
		put_text(draft, "share/microvm/tap-interfaces", machine->taps);
		put_text(draft, "bin/tap-up", file_tap_up_sh);
		put_text(draft, "bin/tap-down", file_tap_down_sh);
	}
	/* publish() trusts a runner by its name, so that must not get to the disk first. */
	for (size_t i = 0; i < sizeof dirs / sizeof dirs[0]; i++) {
		sync_dir(draft, dirs[i]);
	}
}

/* A runner of that name has the same files, so it stays. The user microvm may make directories
 * here too, and must not get one of its own installed. */
static int publish(struct draft *draft, blx_runner *runner)
{
	unsigned char hash[EVP_MAX_MD_SIZE];
	char path[PATH_MAX + 128];
	int len = snprintf(path, sizeof path, "%s/runner-", runner->home);
	struct stat status;
	int code;

	if (EVP_DigestFinal_ex(draft->hash, hash, NULL) != 1) {
		return blx__error_set(draft->error, BLX_ENOMEM, "out of memory");
	}
	for (size_t i = 0; i < 32; i++) {
		len += snprintf(path + len, 3, "%02x", hash[i]);
	}
	if (rename(draft->path, path) != 0 && errno != ENOTEMPTY && errno != EEXIST) {
		return blx__runner_fail(draft->error, "make", path);
	}
	if (lstat(path, &status) != 0 || status.st_uid != geteuid()) {
		return blx__error_set(
			draft->error, BLX_EEXIST, "%s belongs to another user; remove it", path);
	}
	code = blx__runner_sync(draft->error, runner->home);
	return code != 0 ? code : blx__runner_install(runner, base_name(path), draft->error);
}

static int remove_one(const char *path, const struct stat *status, int kind, struct FTW *walk)
{
	return remove(path);
}

static int write_runner(blx_error *error, blx_runner *runner, const struct machine *machine)
{
	struct draft draft = {.error = error, .hash = EVP_MD_CTX_new()};

	(void)snprintf(draft.path, sizeof draft.path, "%s/runner-XXXXXX", runner->home);
	if (draft.hash == NULL || EVP_DigestInit_ex(draft.hash, EVP_sha256(), NULL) != 1) {
		draft.code = blx__error_set(error, BLX_ENOMEM, "out of memory");
	} else if (mkdtemp(draft.path) == NULL) {
		draft.code = blx__runner_fail(error, "write to", runner->home);
	} else {
		struct stat status;

		put_all(&draft, machine);
		draft.code = draft.code != 0 ? draft.code : publish(&draft, runner);
		if (lstat(draft.path, &status) == 0 && status.st_uid == geteuid()) {
			(void)nftw(draft.path, remove_one, 4, FTW_DEPTH | FTW_PHYS);
		}
	}
	EVP_MD_CTX_free(draft.hash);
	return draft.code;
}

void blx_runner_opts_init(blx_runner_opts *opts)
{
	if (opts != NULL) {
		*opts = (blx_runner_opts)BLX_RUNNER_OPTS_INIT;
	}
}

int blx_runner_create(
	const char *name, const blx_runner_opts *opts, blx_runner *ret_runner, blx_error *error)
{
	BLX__ENTER(error);

	blx_runner runner = {.size = sizeof runner, .can_shut_down = 1};
	struct machine *machine;
	int code;

	if (name == NULL || ret_runner == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "runner: name and ret_runner must not be NULL");
	}
	machine = calloc(1, sizeof *machine);
	if (machine == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "out of memory");
	}
	machine->name = name;
	code = BLX__OUT_CHECK(ret_runner, BLX_RUNNER_INIT, error);
	code = code != 0 ? code : BLX__OPTS(&machine->opts, opts, BLX_RUNNER_OPTS_INIT, error);
	code = code != 0 ? code : read_options(error, machine);
	code = code != 0 ? code
			 : blx__runner_home_make(
				   blx__runner_dir(machine->opts.dir), name, false, &runner, error);
	code = code != 0 ? code : write_runner(error, &runner, machine);
	if (code == 0) {
		BLX__OUT(ret_runner, &runner);
	}
	free(machine);
	return code;
}
