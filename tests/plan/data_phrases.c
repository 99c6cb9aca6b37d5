/* SPDX-License-Identifier: Apache-2.0 */
/* The phrases of stories about data directories. "server" names the host of shared ones. */
#include "cluster_impl.h"
#include "story.h"

#include <stdlib.h>
#include <string.h>

static unsigned host_number(const char *name)
{
	return strcmp(name, "server") == 0 ? FAKE_DATA_SERVER
					   : (unsigned)(known_host(name) - world.hosts);
}

static struct fake_dir *dir_of(const char *path, const char *host)
{
	return fake_data_dir(&world.data, host_number(host), path);
}

void data_dir_change(char **args)
{
	struct fake_dir *dir = dir_of(args[0], args[1]);

	if (strcmp(args[2], "filled") == 0) {
		fake_data_write(&world.data, dir);
	} else if (strcmp(args[2], "wiped") == 0) {
		fake_data_wipe(&world.data, dir);
	} else if (strcmp(args[2], "removed") == 0) {
		dir->facts = (struct blx__data_dir){.is_empty = true};
	} else {
		script_fail("a directory is filled, wiped or removed");
	}
}

void data_dir_copy(char **args)
{
	fake_data_copy(&world.data, dir_of(args[3], args[4]), dir_of(args[0], args[1]),
		strcmp(args[2], "snapshot") == 0);
}

void data_storage_set(char **args)
{
	struct fake_data_host host = {.is_unmounted = strcmp(args[1], "unmounted") == 0,
		.is_read_only = strcmp(args[1], "read-only") == 0,
		.hangs = strcmp(args[1], "hung") == 0};

	if (!host.is_unmounted && !host.is_read_only && !host.hangs &&
		strcmp(args[1], "sound") != 0) {
		script_fail("storage is unmounted, read-only, hung or sound");
	}
	world.data.hosts[known_host(args[0]) - world.hosts] = host;
}

bool data_dir_has_writes(char **args)
{
	return dir_of(args[0], args[1])->writes == strtoull(args[2], NULL, 10);
}

bool data_dir_has_state(char **args)
{
	static const char *const states[] = {"unstamped", "current", "sent", "partial", "damaged"};

	return strcmp(states[dir_of(args[0], args[1])->facts.file.state], args[2]) == 0;
}

/* The serial 0 stands for no stamp. */
bool data_dir_has_serial(char **args)
{
	return dir_of(args[0], args[1])->facts.file.serial == strtoll(args[2], NULL, 10);
}
