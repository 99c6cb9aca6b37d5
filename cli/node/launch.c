/* SPDX-License-Identifier: Apache-2.0 */
#include "node/launch.h"

#include <ctype.h>
#include <errno.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* systemd's own exit status for a program that it cannot execute. */
#define EXIT_EXEC 203

/* As in lib/core/base/launcher.h. */
#define HIDDEN_PREFIX "BLIXARD_ENV_"

static void word_decode(char *word)
{
	const char *from = word;

	while (*from != '\0') {
		if (from[0] == '^' && isxdigit((unsigned char)from[1]) &&
			isxdigit((unsigned char)from[2])) {
			*word++ = (char)strtol((char[]){from[1], from[2], '\0'}, NULL, 16);
			from += 3;
		} else {
			*word++ = *from++;
		}
	}
	*word = '\0';
}

/* The strings of the environment belong to this process. Each variable gets its name back, and
 * replaces one that systemd has set. */
static bool variables_restore(void)
{
	size_t len = strlen(HIDDEN_PREFIX);
	size_t count = 0;
	bool is_done = true;
	char **given;

	while (environ[count] != NULL) {
		count++;
	}
	given = (char **)calloc(count + 1, sizeof *given);
	if (given == NULL) {
		return false;
	}
	memcpy((void *)given, (void *)environ, count * sizeof *given);
	for (size_t i = 0; is_done && i < count; i++) {
		if (strncmp(given[i], HIDDEN_PREFIX, len) == 0) {
			char *name = strndup(given[i], strcspn(given[i], "="));

			is_done =
				name != NULL && unsetenv(name) == 0 && putenv(given[i] + len) == 0;
			free(name);
		}
	}
	free((void *)given);
	return is_done;
}

/* Sets errno if not. A name without a slash is searched only when it is executed. */
static bool is_program(const char *path)
{
	struct stat status;

	if (strchr(path, '/') == NULL) {
		return true;
	}
	if (access(path, X_OK) != 0 || stat(path, &status) != 0) {
		return false;
	}
	errno = EACCES;
	return S_ISREG(status.st_mode);
}

/* Only systemd sets NOTIFY_SOCKET, and uses exactly these words. */
static bool is_lasting_unit(int argc, char **argv)
{
	return (argc == 4 ||
		       (argc == 5 &&
			       strncmp(argv[4], "--address-of=", strlen("--address-of=")) == 0)) &&
	       strcmp(argv[1], "guard") == 0 && strcmp(argv[2], "--run-dir") == 0 &&
	       getenv("NOTIFY_SOCKET") != NULL;
}

/* The member has checked only who can change the command. In a sticky directory, such as /tmp, any
 * user could put a program beside it. */
static bool is_as_trusted_as_self(const char *path)
{
	struct stat self;
	struct stat name;
	struct stat file;

	return stat("/proc/self/exe", &self) == 0 && lstat(path, &name) == 0 &&
	       stat(path, &file) == 0 && name.st_uid == self.st_uid && file.st_uid == self.st_uid &&
	       (file.st_mode & ~self.st_mode & (S_IWGRP | S_IWOTH)) == 0;
}

static void become_guard(char **argv)
{
	static const char suffix[] = "-guard";
	char path[PATH_MAX + sizeof suffix];
	ssize_t len = readlink("/proc/self/exe", path, PATH_MAX);

	if (len <= 0 || len == PATH_MAX) {
		return;
	}
	memcpy(path + len, suffix, sizeof suffix);
	if (is_as_trusted_as_self(path)) {
		(void)execv(path, argv);
	}
}

void launch_if_asked(int argc, char **argv)
{
	char **words;

	if (is_lasting_unit(argc, argv)) {
		become_guard(argv);
	}
	if (argc < 4 || strcmp(argv[1], "guard") != 0 ||
		(strcmp(argv[2], "--exec") != 0 && strcmp(argv[2], "--find") != 0)) {
		return;
	}
	words = argv + 3;
	for (int i = 3; i < argc; i++) {
		word_decode(argv[i]);
	}
	if (strcmp(argv[2], "--exec") == 0) {
		if (variables_restore()) {
			(void)(strchr(words[0], '/') != NULL ? execv : execvp)(words[0], words);
		}
	} else if (is_program(words[0])) {
		_exit(0);
	}
	(void)fprintf(stderr, "blixard: execute %s: %s\n", words[0], strerror(errno));
	_exit(EXIT_EXEC);
}
