/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The standard input of a fence agent: a line NAME=VALUE for each option, as _parse_input_stdin()
 * of fence-agents reads them. The lines are in a file without a name, which systemd gets as a
 * descriptor. So the password is in no path, property, argument or variable.
 */
#include "systemd/units/unit_fence_agent.h"

#include "core/os/fd.h"
#include "core/os/tls/seal.h"
#include "store/record/cluster/fence_agent.h"
#include "systemd/units/input_secret.h"
#include "systemd/units/unit_inputs.h"

#include <errno.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#define OUTPUT_READ_MAX 4096 /* bytes at the end of the output */

/* An agent strips blanks from a line, and then one pair of quotes from its value. */
static int line_write(int fd, const char *name, const char *value, size_t len, blx_error *error)
{
	const char *quote = len > 0 && (value[len - 1] == ' ' || value[len - 1] == '"') ? "\"" : "";

	for (size_t i = 0; i < len; i++) {
		if ((unsigned char)value[i] < ' ') {
			return blx__error_set(error, BLX_EINVAL,
				"the %.64s of a fence agent must be one line without control "
				"characters",
				name);
		}
	}
	errno = 0;
	return dprintf(fd, "%s=%s", name, quote) >= 0 && write(fd, value, len) == (ssize_t)len &&
			       dprintf(fd, "%s\n", quote) >= 0
		       ? 0
		       : blx__error_set(error, BLX_EIO, "write the options of a fence agent: %s",
				 strerror(errno));
}

/* "echo password | blixard secret put" leaves a newline at the end. */
static int password_write(int fd, const struct blx__input *input, blx_error *error)
{
	uint8_t *value;
	size_t len;
	int rv = blx__unit_input_decrypt(input, &value, &len, error);

	if (rv == 0) {
		rv = line_write(fd, "password", (const char *)value,
			len - (len > 0 && value[len - 1] == '\n'), error);
		blx__unsealed_free(value, len);
	}
	return rv;
}

/* The member is not trusted with more than the record of a node may have. */
static int input_write(int fd, const struct blx__input *input, blx_error *error)
{
	if (input->kind == BLX__INPUT_SECRET) {
		return password_write(fd, input, error);
	}
	if (input->kind != BLX__INPUT_ENV || !(blx__rule_fence_options.name.ok(input->name) ||
						     strcmp(input->name, "action") == 0 ||
						     strcmp(input->name, "nodename") == 0)) {
		return blx__error_set(error, BLX_EINVAL,
			"a fence agent cannot have the option %.64s", input->name);
	}
	return line_write(fd, input->name, input->text, strlen(input->text), error);
}

static int file_create(int *ret_fd, blx_error *error)
{
	*ret_fd = blx__fd_raise(memfd_create("fence-agent", MFD_CLOEXEC));
	return *ret_fd >= 0 ? 0
			    : blx__error_set(error, blx__code_of_errno(errno),
				      "create a file for a fence agent: %s", strerror(errno));
}

static int input_create(const struct blx__unit_setup *setup, int *ret_fd, blx_error *error)
{
	struct blx__delivery delivery;
	struct blx__input input;
	int rv;
	int fd;

	if (blx__delivery_decode(setup->inputs, setup->inputs_len, &delivery) != 0) {
		return blx__error_set(error, BLX_EPROTO, "the options of the agent are malformed");
	}
	if (delivery.problem[0] != '\0') {
		return blx__error_set(error, BLX_EDEPENDENCY, "%s", delivery.problem);
	}
	rv = file_create(&fd, error);
	if (rv != 0) {
		return rv;
	}
	while (rv == 0 && blx__delivery_next(&delivery.inputs, &input)) {
		rv = input_write(fd, &input, error);
	}
	if (rv != 0) {
		(void)close(fd);
		return rv;
	}
	(void)lseek(fd, 0, SEEK_SET);
	*ret_fd = fd;
	return 0;
}

int blx__unit_fence_agent_open(
	const struct blx__unit_setup *setup, struct blx__fence_agent_fds *ret_fds, blx_error *error)
{
	struct blx__fence_agent_fds fds = {-1, -1};
	int rv = file_create(&fds.out, error);

	rv = rv != 0 ? rv : input_create(setup, &fds.in, error);
	if (rv == 0) {
		*ret_fds = fds;
	} else if (fds.out >= 0) {
		(void)close(fds.out);
	}
	return rv;
}

/* ---- the output ------------------------------------------------------------------ */

/* Only these words are passed on, because other lines can have the password. */
static int judge_failure(const char *program, const char *output, size_t len, blx_error *error)
{
	static const char missing[] = " not found or not accessible";
	static const char ipmitool[] = "Ipmitool not found";

	if (memmem(output, len, ipmitool, strlen(ipmitool)) != NULL) {
		return blx__error_set(error, BLX_EDEPENDENCY,
			"%.80s cannot find ipmitool; install the package ipmitool", program);
	}
	return memmem(output, len, missing, strlen(missing)) == NULL
		       ? 0
		       : blx__error_set(error, BLX_EDEPENDENCY,
				 "%.80s cannot find a tool or a library that it needs; see there: "
				 "journalctl -u 'blixard-fence-*'",
				 program);
}

/* fence_action() of fence-agents prints that, and exits with 0. The member has asked for the status
 * before, but a guest may have been saved since. */
int blx__unit_fence_agent_judge(
	const struct blx__unit_setup *setup, int out_fd, bool has_failed, blx_error *error)
{
	static const char untouched[] = "Success: Already OFF";
	char output[OUTPUT_READ_MAX];
	struct stat status;
	off_t from = fstat(out_fd, &status) == 0 && status.st_size > OUTPUT_READ_MAX
			     ? status.st_size - OUTPUT_READ_MAX
			     : 0;
	ssize_t got = pread(out_fd, output, sizeof output, from);
	size_t len = got > 0 ? (size_t)got : 0;

	if (has_failed) {
		return judge_failure(setup->argv[0], output, len, error);
	}
	return blx__fence_agent_proves_off(setup->argv[0]) ||
			       memmem(output, len, untouched, strlen(untouched)) == NULL
		       ? 0
		       : blx__error_set(error, BLX_ECONFLICT,
				 "%.80s says that the host is off already; " BLX__FENCE_MAY_RESUME,
				 setup->argv[0]);
}
