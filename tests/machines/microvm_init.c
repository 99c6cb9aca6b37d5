/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The only program of the microVM's guest. It keeps a ledger, which ledger.py judges.
 *
 * Twice a second it mixes some pages of its memory into a digest, writes the digest back to
 * them, and syncs "BOOT STEP DIGEST" to the first empty sector. It asks the storage for that
 * sector, so the entries of two guests would alternate. As systemd does, it powers off on the power
 * button and reboots on ctrl-alt-del. Either takes three seconds, and then adds "BOOT end".
 *
 * The first sector may have an order: "deaf", "halt", "poweroff" or "panic". "ledger=PATH" on the
 * kernel's command line is a disk, or a file below /share, the share with the tag data0.
 */
#include <err.h>
#include <fcntl.h>
#include <glob.h>
#include <inttypes.h>
#include <linux/input.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/random.h>
#include <sys/reboot.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { SECTOR = 512, PAGE = 4096, PAGES = 1024, PAGES_A_STEP = 128, BUTTONS_MAX = 4 };
enum { STEP_US = 500000, SHUTDOWN_S = 3 };

static _Alignas(PAGE) char sector[SECTOR];
static _Alignas(PAGE) volatile uint64_t memory[PAGES][PAGE / sizeof(uint64_t)];
static int ledger;
static int buttons[BUTTONS_MAX];
static size_t buttons_count;
static bool is_deaf;

static void load_modules(void)
{
	glob_t found = {0};

	(void)glob("/modules/*", 0, NULL, &found);
	for (size_t i = 0; i < found.gl_pathc; i++) {
		if (syscall(SYS_finit_module, open(found.gl_pathv[i], O_RDONLY), "", 0) != 0) {
			warn("%s", found.gl_pathv[i]);
		}
	}
}

/* The kernel cannot open a console before /dev has one. */
static void open_console(void)
{
	int console = open("/dev/ttyS0", O_RDWR | O_NOCTTY);

	for (int fd = 0; fd <= 2; fd++) {
		(void)dup2(console, fd);
	}
}

static void open_buttons(void)
{
	sigset_t ctrl_alt_del;
	glob_t found = {0};

	(void)glob("/dev/input/event*", 0, NULL, &found);
	for (; buttons_count < found.gl_pathc && buttons_count < BUTTONS_MAX; buttons_count++) {
		buttons[buttons_count] = open(found.gl_pathv[buttons_count], O_RDONLY | O_NONBLOCK);
	}
	sigemptyset(&ctrl_alt_del);
	sigaddset(&ctrl_alt_del, SIGINT);
	(void)sigprocmask(SIG_BLOCK, &ctrl_alt_del, NULL);
	(void)reboot(RB_DISABLE_CAD);
}

/* Returns the argument of reboot() that a button asks for, or 0. */
static int read_buttons(void)
{
	struct input_event event;
	sigset_t pending;

	for (size_t i = 0; i < buttons_count; i++) {
		while (read(buttons[i], &event, sizeof event) == sizeof event) {
			if (event.type == EV_KEY && event.code == KEY_POWER) {
				return RB_POWER_OFF;
			}
		}
	}
	return sigpending(&pending) == 0 && sigismember(&pending, SIGINT) ? RB_AUTOBOOT : 0;
}

static bool is_used(off_t at)
{
	if (pread(ledger, sector, SECTOR, at * SECTOR) != SECTOR) {
		err(1, "read the ledger");
	}
	return sector[0] != 0;
}

static void put(off_t at, const char *entry)
{
	memset(sector, 0, SECTOR);
	(void)snprintf(sector, SECTOR, "%s", entry);
	if (pwrite(ledger, sector, SECTOR, at * SECTOR) != SECTOR || fdatasync(ledger) != 0) {
		err(1, "write the ledger");
	}
}

static off_t first_empty(void)
{
	off_t low = 1;
	off_t high = lseek(ledger, 0, SEEK_END) / SECTOR;

	while (low < high) {
		off_t middle = (low + high) / 2;

		if (is_used(middle)) {
			low = middle + 1;
		} else {
			high = middle;
		}
	}
	return low;
}

static void append(const char *entry)
{
	static off_t at;

	for (at = at != 0 ? at : first_empty(); is_used(at);) {
		at++;
	}
	put(at++, entry);
}

static void obey(void)
{
	char order[16];

	if (!is_used(0)) {
		return;
	}
	(void)snprintf(order, sizeof order, "%.15s", sector);
	put(0, "");
	dprintf(1, "guest: obeys %s\n", order);
	is_deaf = strcmp(order, "deaf") == 0;
	if (strcmp(order, "panic") == 0) {
		exit(1);
	} else if (!is_deaf) {
		(void)reboot(strcmp(order, "halt") == 0 ? RB_HALT_SYSTEM : RB_POWER_OFF);
	}
}

static uint64_t mix(uint64_t digest, uint64_t step)
{
	for (uint64_t i = step * PAGES_A_STEP; i < (step + 1) * PAGES_A_STEP; i++) {
		digest = digest * 6364136223846793005U + memory[i % PAGES][0] + 1;
		memory[i % PAGES][0] = digest;
	}
	return digest;
}

int main(void)
{
	const char *path = getenv("ledger");
	char entry[64];
	uint64_t boot;
	uint64_t digest;
	int end = 0;

	(void)mount("dev", "/dev", "devtmpfs", 0, NULL);
	open_console();
	load_modules();
	(void)mount("data0", "/share", "virtiofs", 0, NULL);
	ledger = path != NULL ? open(path, O_RDWR | O_DIRECT) : -1;
	if (ledger < 0 || getrandom(&boot, sizeof boot, GRND_INSECURE) != sizeof boot) {
		err(1, "open the ledger");
	}
	open_buttons();
	digest = boot;
	for (uint64_t step = 0; end == 0; step++) {
		digest = mix(digest, step);
		(void)snprintf(entry, sizeof entry, "%" PRIx64 " %" PRIu64 " %" PRIx64 "\n", boot,
			step, digest);
		append(entry);
		if (step % 4 == 0) {
			dprintf(1, "guest: synced %s", entry);
		}
		obey();
		(void)usleep(STEP_US); /* the interval of the entries; it waits for nothing */
		end = is_deaf ? 0 : read_buttons();
	}
	dprintf(1, "guest: shuts down\n");
	(void)sleep(SHUTDOWN_S); /* stands for the stops of its services */
	(void)snprintf(entry, sizeof entry, "%" PRIx64 " end\n", boot);
	append(entry);
	return reboot(end);
}
