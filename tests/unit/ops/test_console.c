/* SPDX-License-Identifier: Apache-2.0 */
/* The relay of a console. Its channel is a pipe, so the guest echoes. tests/live/console.py has a
 * real channel. */
#include "core/base/error.h"
#include "support/test.h"

#include <blixard/vmadmin.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>

static int input[2];
static int guest[2];
static int stop[2];
static int read_code;
static int write_code;
static char output[16];
static int is_closed;
static blx_error error = BLX_ERROR_INIT;

int fake_read(blx_channel *channel, void *buffer, size_t size, uint32_t timeout_ms, size_t *ret_len,
	blx_error *failure) __asm__("__wrap_blx_channel_read");
int fake_write(blx_channel *channel, const void *bytes, size_t len, uint32_t timeout_ms,
	blx_error *failure) __asm__("__wrap_blx_channel_write");

int fake_read(blx_channel *channel, void *buffer, size_t size, uint32_t timeout_ms, size_t *ret_len,
	blx_error *failure)
{
	struct pollfd fd = {.fd = guest[0], .events = POLLIN};

	if (poll(&fd, 1, 1) <= 0) {
		return blx__error_set(failure, read_code, "read");
	}
	*ret_len = (size_t)read(guest[0], buffer, size);
	return 0;
}

int fake_write(blx_channel *channel, const void *bytes, size_t len, uint32_t timeout_ms,
	blx_error *failure)
{
	if (write_code != 0) {
		return blx__error_set(failure, write_code, "write");
	}
	return write(guest[1], bytes, len) == (ssize_t)len ? 0 : BLX_EIO;
}

static int on_output(const void *bytes, size_t len, void *data)
{
	memcpy(output + strlen(output), bytes, len);
	return strchr(output, '!') != NULL;
}

static void begin(void)
{
	cr_assert(pipe(input) == 0 && pipe(guest) == 0 && pipe(stop) == 0);
	read_code = BLX_ETIMEOUT;
	is_closed = -1;
}

TestSuite(console, .init = begin);

static void type(int fd, const char *keys)
{
	cr_assert_eq(write(fd, keys, strlen(keys)), (ssize_t)strlen(keys));
}

static int relay(int escape)
{
	blx_vm_console_opts opts = {sizeof opts, input[0], escape, 1, on_output};

	return blx_vm_console_relay((blx_channel *)guest, &opts, stop[0], &is_closed, &error);
}

Test(console, the_input_arrives_up_to_the_escape_byte)
{
	type(input[1], "ab~c");
	cr_assert_eq(relay('~'), 0);
	cr_assert_str_eq(output, "ab");
	cr_assert_eq(is_closed, 0);
}

Test(console, the_output_goes_on_after_the_input_until_the_guest_is_silent)
{
	type(input[1], "ab~c");
	(void)close(input[1]);
	cr_assert_eq(relay(0), 0);
	cr_assert_str_eq(output, "ab~c");
	cr_assert_eq(error.code, 0);
}

Test(console, the_callback_and_the_stop_descriptor_end_the_relay)
{
	type(guest[1], "!");
	cr_assert_eq(relay(0), 0);
	type(stop[1], "x");
	cr_assert_eq(relay(0), 0);
	cr_assert_eq(is_closed, 0);
}

Test(console, a_console_that_the_vm_closes_is_no_failure)
{
	(void)close(guest[1]);
	cr_assert_eq(relay(0), 0);
	cr_assert_eq(is_closed, 1);
}

Test(console, a_failure_in_either_direction_is_returned)
{
	write_code = BLX_EINUSE;
	type(input[1], "a");
	cr_assert_eq(relay(0), BLX_EINUSE);
	cr_assert_eq(error.code, BLX_EINUSE);
	read_code = BLX_ECONNECT;
	cr_assert_eq(relay(0), BLX_ECONNECT);
	cr_assert_eq(blx_vm_console_relay(NULL, NULL, -1, NULL, NULL), BLX_EINVAL);
}
