/* SPDX-License-Identifier: Apache-2.0 */
/* The credentials of a client as a file, and the members in it. */
#include "client/handle/enrolled.h"
#include "core/base/buf.h"
#include "support/dirs.h"
#include "support/test.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static struct dirs dirs;
static struct blx__enrolled client;
static struct blx__enrolled back;
static blx_error error;
static char path[160];

static void host_add(struct blx__hosts *hosts, const char *address, uint8_t pin)
{
	struct blx__host_at host = {.pins = {.count = pin != 0}};

	memset(&host.pins.list[0], pin, sizeof host.pins.list[0]);
	(void)snprintf(host.address, sizeof host.address, "%s", address);
	hosts->list[hosts->count++] = host;
}

static void begin(void)
{
	dirs_init(&dirs);
	blx_error_init(&error);
	(void)snprintf(path, sizeof path, "%s", dirs_path(&dirs, "cred"));
	client = (struct blx__enrolled){.cluster = "c", .name = "alice", .cluster_id = "an id"};
	back = (struct blx__enrolled){.name = ""};
	cr_assert_eq(blx__keypair_make(&client.key, &error), 0);
	host_add(&client.hosts, "127.0.0.1:1", 7);
	host_add(&client.hosts, "[::1]:2", 8);
}

static void end(void)
{
	blx__enrolled_finish(&client);
	blx__enrolled_finish(&back);
	dirs_finish(&dirs);
}

static void write_text(const char *text)
{
	FILE *file = fopen(path, "we");

	cr_assert_not_null(file);
	cr_assert_geq(fputs(text, file), 0);
	cr_assert_eq(fclose(file), 0);
	cr_assert_eq(chmod(path, 0600), 0);
}

Test(enrolled, is_read_as_it_was_written, .init = begin, .fini = end)
{
	struct stat stat;

	cr_assert_eq(blx__enrolled_write(path, &client, &error), 0, "%s", error.message);
	cr_assert_eq(blx__enrolled_write(path, &client, &error), 0, "it replaces the file");
	cr_assert_eq(blx__enrolled_read(path, &back, &error), 0, "%s", error.message);

	cr_assert_str_eq(back.name, "alice");
	cr_assert_str_eq(back.cluster, "c");
	cr_assert_arr_eq(back.cluster_id, client.cluster_id, sizeof back.cluster_id);
	cr_assert(blx__pin_equal(&back.key.pin, &client.key.pin));
	cr_assert(blx__hosts_equal(&back.hosts, &client.hosts));
	cr_assert_eq(lstat(path, &stat), 0);
	cr_assert_eq(stat.st_mode & 0777, 0600);
}

Test(enrolled, a_path_may_have_no_directory, .init = begin, .fini = end)
{
	cr_assert_eq(chdir(dirs.root), 0);
	cr_assert_eq(blx__enrolled_write("cred", &client, &error), 0, "%s", error.message);
	cr_assert_eq(blx__enrolled_read("cred", &back, &error), 0, "%s", error.message);
	cr_assert_eq(chdir("/"), 0);
}

Test(enrolled, a_link_is_not_followed, .init = begin, .fini = end)
{
	char other[160];

	(void)snprintf(other, sizeof other, "%s", dirs_path(&dirs, "other"));
	cr_assert_eq(blx__enrolled_write(other, &client, &error), 0, "%s", error.message);
	cr_assert_eq(symlink(other, path), 0);
	cr_assert_lt(blx__enrolled_read(path, &back, &error), 0);
}

Test(enrolled, other_files_are_refused, .init = begin, .fini = end)
{
	static const char *const texts[] = {"", "{}", "[]", "{\"format\": 1}",
		"{\"format\": 1, \"cluster\": \"c\", \"name\": \"alice\", \"key\": \"x\","
		"\"cluster_id\": \"00112233445566778899aabbccddeeff\", \"members\": []}"};
	size_t i;

	cr_assert_eq(blx__enrolled_read(path, &back, &error), BLX_ENOENT);
	for (i = 0; i < sizeof texts / sizeof texts[0]; i++) {
		write_text(texts[i]);
		cr_assert_eq(blx__enrolled_read(path, &back, &error), BLX_ECORRUPT, "%s", texts[i]);
	}
	write_text("{\"format\": 2}");
	cr_assert_eq(blx__enrolled_read(path, &back, &error), BLX_EVERSION);
}

/* ---- members -------------------------------------------------------------------------- */

Test(hosts, those_that_are_of_no_use_are_left_out)
{
	json_t *list = json_loads("[{\"address\": \"127.0.0.1:1\", \"pins\": [\"short\", 5]},"
				  "{\"address\": \"unix:/a\", \"pins\": "
				  "[\"AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA\"]},"
				  "{\"pins\": []}, 7,"
				  "{\"address\": \"h:1\", \"pins\": "
				  "[\"AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA\"]}]",
		0, NULL);
	struct blx__pin zero = {.bytes = {0}};
	struct blx__hosts hosts;

	cr_assert_not_null(list);
	blx__hosts_read(list, &hosts);
	cr_assert_eq(hosts.count, 1);
	cr_assert_str_eq(hosts.list[0].address, "h:1");
	cr_assert(blx__hosts_have(&hosts, &zero));
	json_decref(list);
	blx__hosts_read(NULL, &hosts);
	cr_assert_eq(hosts.count, 0);
	cr_assert_not(blx__hosts_have(&hosts, &zero));
}

Test(hosts, there_are_only_so_many)
{
	static struct blx__hosts many;
	static struct blx__hosts hosts;
	struct blx__reader reader;
	struct blx__buf buf;
	unsigned i;

	blx__buf_init(&buf);
	blx__put_u32(&buf, BLX__HOSTS_MAX + 3);
	for (i = 0; i < BLX__HOSTS_MAX + 3; i++) {
		many.count = 0;
		host_add(&many, "127.0.0.1:1", (uint8_t)(i + 1));
		blx__host_put(&buf, &many.list[0]);
	}
	reader = blx__reader_of(buf.data, buf.len);
	cr_assert(blx__hosts_get(&reader, &hosts));
	cr_assert_eq(hosts.count, BLX__HOSTS_MAX);
	reader = blx__reader_of(buf.data, buf.len - 1);
	cr_assert_not(blx__hosts_get(&reader, &hosts), "one is not complete");
	blx__buf_finish(&buf);
}
