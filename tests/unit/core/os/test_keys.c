/* SPDX-License-Identifier: Apache-2.0 */
#include "core/os/tls/keys.h"

#include "support/scratch.h"
#include "support/test.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define PATH_SIZE (SCRATCH_SIZE + 32)

static const struct blx__files *const files = &blx__files_posix;
static char dir[SCRATCH_SIZE];
static char path[PATH_SIZE];
static blx_error error;

static void begin(void)
{
	scratch_make(dir);
	(void)snprintf(path, sizeof path, "%s/" BLX__KEY_FILE, dir);
	error = (blx_error)BLX_ERROR_INIT;
}

static void end(void)
{
	scratch_remove(dir);
}

static void file_write(const char *text)
{
	FILE *file = fopen(path, "w");

	cr_assert_not_null(file);
	cr_assert_geq(fputs(text, file), 0);
	cr_assert_eq(fclose(file), 0);
	cr_assert_eq(chmod(path, 0600), 0);
}

/* Returns the part of the text that begins with this line. */
static const char *part_of(const struct blx__keypair *key, const char *line)
{
	const char *part = strstr(key->text, line);

	cr_assert_not_null(part, "%s", line);
	return part;
}

Test(keys, pin_is_that_of_the_openssl_command, .init = begin, .fini = end)
{
	char command[PATH_SIZE + 200];
	char text[BLX__PIN_TEXT_SIZE];
	char line[80] = "";
	struct blx__pin pin;
	FILE *pipe;

	cr_assert_eq(blx__keypair_create(files, dir, &pin, &error), 0, "%s", error.message);
	(void)snprintf(command, sizeof command,
		"openssl pkey -in %s -pubout -outform DER | openssl dgst -sha256 -binary | "
		"basenc --base64url | tr -d =",
		path);
	pipe = popen(command, "r");
	cr_assert_not_null(pipe);
	cr_assert_not_null(fgets(line, sizeof line, pipe));
	cr_assert_eq(pclose(pipe), 0);

	line[strcspn(line, "\n")] = '\0';
	cr_assert_str_eq(blx__pin_text(&pin, text), line);
}

Test(keys, created_key_is_read_again_and_only_its_owner_may_read_it, .init = begin, .fini = end)
{
	struct blx__pin made;
	struct blx__pin read;
	struct stat info;

	cr_assert_eq(blx__keypair_create(files, dir, &made, &error), 0, "%s", error.message);
	cr_assert_eq(blx__keypair_pin(files, dir, &read, &error), 0, "%s", error.message);

	cr_assert(blx__pin_equal(&made, &read));
	cr_assert_eq(lstat(path, &info), 0);
	cr_assert_eq(info.st_mode & 07777, 0600);
}

Test(keys, create_keeps_the_key_that_exists, .init = begin, .fini = end)
{
	struct blx__pin first;
	struct blx__pin pin;

	cr_assert_eq(blx__keypair_create(files, dir, &first, &error), 0, "%s", error.message);
	cr_assert_eq(blx__keypair_create(files, dir, &pin, &error), BLX_EINUSE);
	cr_assert_eq(blx__keypair_pin(files, dir, &pin, NULL), 0);
	cr_assert(blx__pin_equal(&first, &pin));
}

Test(keys, write_replaces_the_key_and_what_a_crash_left, .init = begin, .fini = end)
{
	char next[PATH_SIZE + 8];
	struct blx__keypair key;
	struct blx__pin pin;

	cr_assert_eq(blx__keypair_create(files, dir, &pin, &error), 0, "%s", error.message);
	(void)snprintf(next, sizeof next, "%s.new", path);
	cr_assert_eq(symlink("/dev/null", next), 0);

	cr_assert_eq(blx__keypair_make(&key, &error), 0, "%s", error.message);
	cr_assert_not(blx__pin_equal(&key.pin, &pin), "each key is another");
	cr_assert_eq(blx__keypair_write(files, dir, &key, &error), 0, "%s", error.message);

	cr_assert_eq(blx__keypair_pin(files, dir, &pin, &error), 0, "%s", error.message);
	cr_assert(blx__pin_equal(&key.pin, &pin));
	cr_assert_neq(access(next, F_OK), 0);
	blx__keypair_finish(&key);
}

Test(keys, parse_refuses_a_certificate_of_another_key)
{
	struct blx__keypair a;
	struct blx__keypair b;
	struct blx__keypair both;
	char text[4096];
	const char *cert = "-----BEGIN CERTIFICATE-----";

	error = (blx_error)BLX_ERROR_INIT;
	cr_assert_eq(blx__keypair_make(&a, &error), 0);
	cr_assert_eq(blx__keypair_make(&b, &error), 0);

	(void)snprintf(text, sizeof text, "%s%s", part_of(&a, cert), a.text);
	cr_assert_eq(blx__keypair_parse(text, &both, &error), 0, "in any order");
	cr_assert(blx__pin_equal(&a.pin, &both.pin));
	blx__keypair_finish(&both);

	(void)snprintf(text, sizeof text, "%s%s", part_of(&b, cert), a.text);
	cr_assert_eq(blx__keypair_parse(text, &both, &error), BLX_ECORRUPT);
	cr_assert_eq(blx__keypair_parse(part_of(&a, cert), &both, &error), BLX_ECORRUPT);
	cr_assert_eq(blx__keypair_parse("", &both, &error), BLX_ECORRUPT);
	blx__keypair_finish(&a);
	blx__keypair_finish(&b);
}

Test(keys, missing_or_damaged_file_is_named, .init = begin, .fini = end)
{
	struct blx__pin pin;

	cr_assert_eq(blx__keypair_pin(files, dir, &pin, &error), BLX_ENOENT);
	cr_assert_not_null(strstr(error.message, path), "%s", error.message);

	file_write("-----BEGIN PRIVATE KEY-----\nAAAA\n-----END PRIVATE KEY-----\n");
	cr_assert_eq(blx__keypair_pin(files, dir, &pin, &error), BLX_ECORRUPT);
	cr_assert_not_null(strstr(error.message, path), "%s", error.message);
	cr_assert_eq(blx__keypair_create(files, dir, &pin, &error), BLX_EINUSE,
		"a damaged key may be repaired");
}

Test(keys, key_behind_a_link_is_not_read, .init = begin, .fini = end)
{
	char target[PATH_SIZE];
	struct blx__pin pin;

	cr_assert_eq(blx__keypair_create(files, dir, &pin, &error), 0, "%s", error.message);
	(void)snprintf(target, sizeof target, "%s/elsewhere", dir);
	cr_assert_eq(rename(path, target), 0);
	cr_assert_eq(symlink(target, path), 0);

	cr_assert_neq(blx__keypair_pin(files, dir, &pin, &error), 0);
}

Test(keys, secret_is_read_as_it_was_written, .init = begin, .fini = end)
{
	const uint8_t secret[BLX__SECRET_LEN] = {0, 1, 255, 16, 'x'};
	uint8_t read[BLX__SECRET_LEN];

	cr_assert_eq(blx__secret_read(files, dir, read, &error), BLX_ENOENT);
	cr_assert_eq(blx__secret_write(files, dir, secret, &error), 0, "%s", error.message);
	cr_assert_eq(blx__secret_read(files, dir, read, &error), 0, "%s", error.message);
	cr_assert_arr_eq(read, secret, sizeof secret);

	(void)snprintf(path, sizeof path, "%s/" BLX__SECRET_FILE, dir);
	file_write("0001ff");
	cr_assert_eq(blx__secret_read(files, dir, read, &error), BLX_ECORRUPT);
}

Test(keys, key_that_every_user_may_read_is_refused, .init = begin, .fini = end)
{
	struct blx__pin pin;

	cr_assert_eq(blx__keypair_create(files, dir, &pin, &error), 0, "%s", error.message);
	cr_assert_eq(chmod(path, 0644), 0);
	cr_assert_eq(blx__keypair_pin(files, dir, &pin, &error), BLX_EPERM);
	cr_assert_not_null(strstr(error.message, "chmod 600"), "%s", error.message);

	cr_assert_eq(chmod(path, 0640), 0, "a group may have been given the right to read it");
	cr_assert_eq(blx__keypair_pin(files, dir, &pin, &error), 0, "%s", error.message);
}
