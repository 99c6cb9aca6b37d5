/* SPDX-License-Identifier: Apache-2.0 */
/* The entry point: prepares the process, and runs the command line. */
#include "command.h"
#include "node/launch.h"
#include "out.h"

#include <fcntl.h>
#include <openssl/crypto.h>
#include <signal.h>
#include <string.h>
#include <unistd.h>

/* Replaces closed standard descriptors by /dev/null, opened in the wrong direction so that using
 * them fails. Otherwise the next file or connection would get their numbers. */
static void hold_standard_fds(void)
{
	static const int modes[] = {O_WRONLY, O_RDONLY, O_RDONLY};
	int fd;

	for (fd = 0; fd < 3; fd++) {
		if (fcntl(fd, F_GETFD) < 0 && open("/dev/null", modes[fd]) != fd) {
			_exit(EXIT_FAILED);
		}
	}
}

/* Core dumps leave this memory out. OpenSSL puts private keys there, some hundred bytes for each
 * connection. */
#define SECRETS_SIZE (1 << 20)
#define SECRETS_UNIT 32

static void hide_secrets(void)
{
#ifndef __SANITIZE_ADDRESS__ /* it would not see the pointers there, and report leaks */
	/* Without locked memory the heap works, too. */
	(void)CRYPTO_secure_malloc_init(SECRETS_SIZE, SECRETS_UNIT);
#endif
}

/* Only the log tells that a lock or a lease could not be released, or that a rebuild has kept no
 * copy of a replica. */
static void print_warning(int level, const char *component, const char *message, void *data)
{
	char line[1024];

	if (strcmp(component, "lease") == 0 || strcmp(component, "rebuild") == 0) {
		(void)snprintf(line, sizeof line, "blixard: warning: %s", message);
		progress_interrupt(line);
	}
}

int main(int argc, char **argv)
{
	launch_if_asked(argc, argv);
	hold_standard_fds();
	(void)signal(SIGPIPE, SIG_IGN); /* a closed pipe is a write error */
	hide_secrets();
	blx_log_set(BLX_LOG_WARN, print_warning, NULL);
	return command_run(argc, argv, NULL);
}
