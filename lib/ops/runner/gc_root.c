/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Roots for the garbage collector of Nix. A root links to the machine's link, not to the store. So
 * a runner becomes garbage when neither "current" nor "booted" leads to it, or the machine's
 * directory is removed.
 */
#include "ops/runner/runner.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <openssl/evp.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

/* Nix has the same variables. */
static const char *nix_dir(const char *variable, const char *fallback)
{
	const char *dir = secure_getenv(variable);

	return dir != NULL && dir[0] != '\0' ? dir : fallback;
}

static bool is_in_store(const char *target)
{
	char store[PATH_MAX];

	return realpath(nix_dir("NIX_STORE_DIR", "/nix/store"), store) != NULL &&
	       strncmp(target, store, strlen(store)) == 0 && target[strlen(store)] == '/';
}

/* Nix ignores the roots of machines that were removed, but leaves them in place. */
static void prune_roots(DIR *roots, int fd)
{
	const struct dirent *entry;

	while ((entry = readdir(roots)) != NULL) {
		char link[PATH_MAX] = "";
		char *slash = readlinkat(fd, entry->d_name, link, sizeof link - 1) > 0
				      ? strrchr(link, '/')
				      : NULL;

		if (slash != NULL) {
			slash[1] = '\0';
			if (access(link, F_OK) != 0 && errno == ENOENT) {
				(void)unlinkat(fd, entry->d_name, 0);
			}
		}
	}
}

/* The digest tells machines of one name in different directories apart. */
static bool add_root(int roots, const char *home, const char *link)
{
	char target[PATH_MAX + 16];
	char name[NAME_MAX + 1];
	unsigned char digest[EVP_MAX_MD_SIZE];

	if (EVP_Digest(home, strlen(home), digest, NULL, EVP_sha256(), NULL) != 1) {
		errno = ENOMEM;
		return false;
	}
	(void)snprintf(target, sizeof target, "%s/%s", home, link);
	(void)snprintf(name, sizeof name, "%.100s-%02x%02x%02x%02x.%s", base_name(home), digest[0],
		digest[1], digest[2], digest[3], link);
	return symlinkat(target, roots, name) == 0 || errno == EEXIST;
}

static bool add_roots(const char *dir, const char *home)
{
	DIR *roots = mkdir(dir, 0755) == 0 || errno == EEXIST ? opendir(dir) : NULL;
	bool is_done = false;
	int cause;
	int fd;

	if (roots == NULL) {
		return false;
	}
	fd = dirfd(roots);
	if (fd >= 0) {
		prune_roots(roots, fd);
		is_done = add_root(fd, home, "current") && add_root(fd, home, "booted") &&
			  fsync(fd) == 0;
	}
	cause = errno;
	(void)closedir(roots);
	errno = cause;
	return is_done;
}

int blx__runner_protect(const blx_runner *runner, const char *target, blx_error *error)
{
	char home[PATH_MAX];
	char dir[PATH_MAX];

	if (!is_in_store(target)) {
		return 0;
	}
	if (realpath(runner->home, home) == NULL) {
		return blx__runner_fail(error, "open", runner->home);
	}
	(void)snprintf(
		dir, sizeof dir, "%s/gcroots/blixard", nix_dir("NIX_STATE_DIR", "/nix/var/nix"));
	/* A store without gcroots is a copy, on a host where nothing collects garbage. A user other
	 * than root has to protect a runner by other means, such as the link of "nix build". */
	if (add_roots(dir, home) || errno == ENOENT || (errno == EACCES && geteuid() != 0)) {
		return 0;
	}
	return blx__runner_fail(error, "protect the runner from Nix's garbage collector in", dir);
}
