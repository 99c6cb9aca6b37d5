/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Lines of "key = value". They are read as the configuration file of "node run", and each one as
 * a put of the cluster's setting below /:config. A setting that may be put must be in effect.
 */
#include "targets.h"

#include "ops/daemon/config.h"
#include "store/kv/tree.h"
#include "store/record/cluster/settings.h"

#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

static void run_file(const uint8_t *data, size_t len)
{
	blx_daemon_opts opts = BLX_DAEMON_OPTS_INIT;
	char fault[CONFIG_FAULT_SIZE] = "";
	struct config config;
	char path[64];
	int fd = memfd_create("config", MFD_CLOEXEC);

	if (fd < 0 || write(fd, data, len) != (ssize_t)len) {
		fuzz_fail(__FILE__, __LINE__, "a file in memory can be written");
	}
	(void)snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
	opts.config_file = path;
	if (blx__daemon_config_load(&opts, &config, fault) == 0) {
		blx__daemon_config_finish(&config);
	} else {
		FUZZ_HOLDS(fault[0] != '\0');
	}
	(void)close(fd);
}

/* Returns what applies after the put. */
static uint64_t put_and_read(const struct blx__txn_line *put, enum blx__setting setting)
{
	struct blx__item *item =
		blx__item_create(put->key, put->key_len, put->value, put->value_len);
	struct blx__tree *tree = NULL;
	uint64_t value = 0;

	if (item != NULL && blx__tree_create(&tree) == 0 && blx__tree_put(&tree, item) == 0) {
		value = blx__setting_of(tree, setting);
	} else if (item != NULL) {
		blx__item_unref(item);
	}
	blx__tree_unref(tree);
	return value;
}

static void run_setting(const char *name, size_t name_len, const char *value, size_t value_len)
{
	uint8_t key[BLX__KEY_LEN_MAX] = ":config";
	struct blx__txn_line put = {.kind = BLX__TXN_PUT,
		.key = key,
		.key_len = sizeof ":config" + name_len,
		.value = (const uint8_t *)value,
		.value_len = value_len};
	blx_error error = BLX_ERROR_INIT;
	int setting;
	int rv;

	if (put.key_len > sizeof key) {
		return;
	}
	memcpy(key + sizeof ":config", name, name_len);
	if (!blx__key_valid(key, put.key_len)) {
		return;
	}
	setting = blx__setting_of_key(key, put.key_len);
	rv = blx__setting_put_check(&put, &error);
	FUZZ_HOLDS(blx__setting_key_is(key, put.key_len) == (setting >= 0));
	FUZZ_HOLDS(rv == 0 || error.message[0] != '\0');
	if (setting >= 0) {
		uint64_t otherwise = blx__setting_default((enum blx__setting)setting);
		uint64_t number = otherwise;
		bool is_valid =
			blx__setting_parse((enum blx__setting)setting, value, value_len, &number);

		FUZZ_HOLDS(is_valid == (rv == 0));
		FUZZ_HOLDS(put_and_read(&put, (enum blx__setting)setting) == number);
		FUZZ_HOLDS(
			is_valid || number == otherwise || setting <= BLX__SETTING_DRAIN_PARALLEL);
	}
}

static void run(const uint8_t *data, size_t len)
{
	const char *at = (const char *)data;
	const char *end = at + len;

	run_file(data, len);
	while (at < end) {
		const char *newline = memchr(at, '\n', (size_t)(end - at));
		const char *line_end = newline != NULL ? newline : end;
		const char *equals = memchr(at, '=', (size_t)(line_end - at));

		if (equals != NULL) {
			run_setting(at, (size_t)(equals - at), equals + 1,
				(size_t)(line_end - equals - 1));
		}
		at = newline != NULL ? newline + 1 : end;
	}
}

static void seed(void)
{
	fuzz_seed_text("cluster",
		"health.degraded_after=5s\nhealth.failed_after=2m\nquota.bytes=10000000\n"
		"quota.keys=0\nhost.lease=500ms\nfence.margin=1000\ndrain.parallel=2\nversion=1\n"
		"other=anything\nquota.other=1\n");
	fuzz_seed_text("member",
		"# a member\ndata-dir = /var/lib/blixard\nsocket = none\n"
		"listen = 127.0.0.1:7001\nelection-timeout-ms = 1000\nheartbeat-ms = 100\n"
		"log-bytes = 1\nsnapshot-entries = 2\nsegment-bytes = 3\n"
		"insecure-transport = no\nlease-reads = yes\nexit-when-removed = true\n");
	fuzz_seed_text("services",
		"services = 1\nrun-dir = /run/blixard\nunit-dir = /run/systemd/system\n"
		"allow-units = /etc/blixard/allow\nmanager = system\nbus = unix:path=/run/bus\n"
		"guard = /usr/bin/blixard\nlog-level = debug\n");
}

const struct fuzz_target fuzz_setting = {
	.name = "setting", .run = run, .seed = seed, .len_max = 2048};
