/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The standard input of a fence agent: a line NAME=VALUE for each option, as _parse_input_stdin()
 * of fence-agents reads them. The lines are in a file without a name, which systemd gets as a
 * descriptor. So the password is in no path, property, argument or variable.
 */
#include "core/os/tls/seal.h"
#include "store/record/cluster/fence_agent.h"
#include "systemd/units/input_secret.h"
#include "systemd/units/unit_inputs.h"

#include <errno.h>
#include <stdio.h>
#include <sys/mman.h>
#include <unistd.h>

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

int blx__unit_fence_agent_stdin(const struct blx__unit_setup *setup, int *ret_fd, blx_error *error)
{
	struct blx__delivery delivery;
	struct blx__input input;
	int rv = 0;
	int fd;

	if (blx__delivery_decode(setup->inputs, setup->inputs_len, &delivery) != 0) {
		return blx__error_set(error, BLX_EPROTO, "the options of the agent are malformed");
	}
	if (delivery.problem[0] != '\0') {
		return blx__error_set(error, BLX_EDEPENDENCY, "%s", delivery.problem);
	}
	fd = memfd_create("fence-agent", MFD_CLOEXEC);
	if (fd < 0) {
		return blx__error_set(error, blx__code_of_errno(errno),
			"create the input of a fence agent: %s", strerror(errno));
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
