/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/daemon/await_host.h"

#include "ops/daemon/journal.h"
#include "core/base/notify.h"

#include <blixard/blixard.h>
#include <errno.h>
#include <jansson.h>
#include <limits.h>
#include <netdb.h>
#include <netinet/in.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#define POLL_MS   1000
#define EXTEND_US "90000000"
#define TEXT_SIZE 400

/* A quota or a lack of inodes does not show in the free space. So a start is also repeated after
 * this many polls. */
#define SPACE_POLLS_MAX 60

static bool is_under_systemd(void)
{
	const char *socket = getenv("NOTIFY_SOCKET");

	return socket != NULL && socket[0] != '\0';
}

/* Returns false if the member is to stop. */
static bool pause_for(const char *what, bool is_new, int stop_fd)
{
	struct pollfd stop = {.fd = stop_fd, .events = POLLIN};

	if (is_new) {
		blx__journal(BLX_LOG_WARN, "waiting for %s", what);
	}
	(void)blx__notify("STATUS=waiting for %s\nEXTEND_TIMEOUT_USEC=" EXTEND_US, what);
	return poll(&stop, 1, POLL_MS) <= 0;
}

/* ---- the disk ------------------------------------------------------------------- */

static bool lacks_entry(const char *dir, const char *name)
{
	char path[PATH_MAX];

	return (size_t)snprintf(path, sizeof path, "%s/%s", dir, name) < sizeof path &&
	       access(path, F_OK) != 0 && errno == ENOENT;
}

/* Asks the file system, and not the mount. The unit's sandbox has its own copy of a mount's flag,
 * which only a restart renews. proc(5): the options of the file system are the last field. */
static bool is_read_only(const char *dir)
{
	struct statvfs disk;
	struct stat status;
	char device[32];
	char *line = NULL;
	size_t size = 0;
	bool is = false;
	FILE *mounts;

	if (statvfs(dir, &disk) != 0 || (disk.f_flag & ST_RDONLY) == 0 || stat(dir, &status) != 0 ||
		(mounts = fopen("/proc/self/mountinfo", "re")) == NULL) {
		return false;
	}
	(void)snprintf(
		device, sizeof device, " %u:%u /", major(status.st_dev), minor(status.st_dev));
	while (!is && getline(&line, &size, mounts) > 0) {
		const char *options = strrchr(line, ' ');

		is = strstr(line, device) != NULL && strncmp(options, " ro", 3) == 0;
	}
	free(line);
	(void)fclose(mounts);
	return is;
}

/* A log without its member.json is damaged, and not unmounted. */
static bool lacks_disk(const char *dir, char ret_what[TEXT_SIZE])
{
	if (lacks_entry(dir, "member.json") && lacks_entry(dir, "wal")) {
		(void)snprintf(ret_what, TEXT_SIZE,
			"its data: %.200s has no member; mount its disk, or make a member with "
			"cluster init or cluster join",
			dir);
		return true;
	}
	(void)snprintf(ret_what, TEXT_SIZE, "its disk: %.200s is read-only", dir);
	return is_read_only(dir);
}

static uint64_t free_bytes(const char *dir)
{
	struct statvfs disk;

	return statvfs(dir, &disk) == 0 ? (uint64_t)disk.f_bavail * disk.f_frsize : 0;
}

bool blx__awaits_space(int code)
{
	return code == BLX_ENOSPC && is_under_systemd();
}

bool blx__await_space(const struct config *config, int stop_fd)
{
	uint64_t before = free_bytes(config->data_dir);
	char what[TEXT_SIZE];
	unsigned polls = 0;

	(void)snprintf(what, sizeof what, "its disk: %.200s is full", config->data_dir);
	while (pause_for(what, polls == 0, stop_fd)) {
		if (++polls == SPACE_POLLS_MAX || free_bytes(config->data_dir) > before) {
			return true;
		}
	}
	return false;
}

/* ---- addresses ------------------------------------------------------------------ */

static bool is_foreign(const struct addrinfo *at)
{
	int fd = socket(at->ai_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	bool is = fd >= 0 && bind(fd, at->ai_addr, at->ai_addrlen) != 0 && errno == EADDRNOTAVAIL;

	if (fd >= 0) {
		(void)close(fd);
	}
	return is;
}

/* address is HOST:PORT, or anything else that an option takes, or NULL. The member itself waits for
 * a name that does not resolve. */
static bool lacks_address(const char *address, char ret_what[TEXT_SIZE])
{
	const struct addrinfo hints = {.ai_socktype = SOCK_DGRAM};
	const char *port = address != NULL ? strrchr(address, ':') : NULL;
	struct addrinfo *found;
	bool lacks = true;
	char host[256];
	int brackets;

	if (port == NULL || strncmp(address, "unix:", 5) == 0 || strncmp(address, "fd:", 3) == 0) {
		return false;
	}
	brackets = address[0] == '[' && port[-1] == ']';
	(void)snprintf(host, sizeof host, "%.*s", (int)(port - address) - 2 * brackets,
		address + brackets);
	if (getaddrinfo(host, NULL, &hints, &found) != 0) {
		return false;
	}
	for (const struct addrinfo *at = found; at != NULL; at = at->ai_next) {
		lacks = lacks && is_foreign(at);
	}
	freeaddrinfo(found);
	(void)snprintf(ret_what, TEXT_SIZE,
		"its address: this host does not have %.200s; if it never will, correct the "
		"configuration, or see cluster set-addresses",
		host);
	return lacks;
}

/* A member tells its address only once it listens, so this reads its identity. */
static bool lacks_own_address(const char *dir, char ret_what[TEXT_SIZE])
{
	char path[PATH_MAX];
	json_t *identity;
	bool lacks;

	(void)snprintf(path, sizeof path, "%s/member.json", dir);
	identity = json_load_file(path, 0, NULL);
	lacks = lacks_address(json_string_value(json_object_get(identity, "address")), ret_what);
	json_decref(identity);
	return lacks;
}

/* ---- both ----------------------------------------------------------------------- */

static bool lacks_something(const struct config *config, char ret_what[TEXT_SIZE])
{
	if (is_under_systemd() && (lacks_disk(config->data_dir, ret_what) ||
					  lacks_address(config->listen, ret_what) ||
					  lacks_address(config->http, ret_what) ||
					  lacks_address(config->dns, ret_what))) {
		return true;
	}
	return config->listen == NULL && (is_under_systemd() || !isatty(STDERR_FILENO)) &&
	       lacks_own_address(config->data_dir, ret_what);
}

bool blx__await_host(const struct config *config, int stop_fd)
{
	char last[TEXT_SIZE] = "";
	char what[TEXT_SIZE];

	while (lacks_something(config, what)) {
		if (!pause_for(what, strcmp(what, last) != 0, stop_fd)) {
			return false;
		}
		memcpy(last, what, sizeof last);
	}
	return true;
}
