/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reads the command lines of the hypervisors that microvm.nix runs on Linux. Each has a list of the
 * options that are known to attach no storage. Any other argument might, so it sets unknown.
 */
#include "facts.h"

#include <stdlib.h>
#include <string.h>

#define VALUE_SIZE (FACTS_PATH_SIZE + 1) /* so that a path that was cut is too long */

/* ---- values ----------------------------------------------------------------------- */

/* Returns whether the word is in a list that is separated by spaces. */
static bool is_among(const char *list, const char *word, size_t len)
{
	for (const char *at = list; *at != 0; at += strspn(at, " ")) {
		size_t at_len = strcspn(at, " ");

		if (at_len == len && strncmp(at, word, len) == 0) {
			return true;
		}
		at += at_len;
	}
	return false;
}

static char *copy_until(const char *from, const char *ends, char ret_value[VALUE_SIZE])
{
	size_t len = strcspn(from, ends);

	len = len < VALUE_SIZE ? len : VALUE_SIZE - 1;
	memcpy(ret_value, from, len);
	ret_value[len] = 0;
	return ret_value;
}

/* Returns the last value of any of the keys in "a=1,b=2", or "". A key alone has the value "on". */
static char *value_of(const char *options, const char *keys, char ret_value[VALUE_SIZE])
{
	ret_value[0] = 0;
	for (const char *at = options; *at != 0; at += strcspn(at, ","), at += *at == ',') {
		size_t len = strcspn(at, "=,");

		if (is_among(keys, at, len)) {
			(void)copy_until(at[len] == '=' ? at + len + 1 : "on", ",", ret_value);
		}
	}
	return ret_value;
}

/* The first item may be a value without its key, as in "512M,slots=2". */
static char *first_or(const char *options, const char *key, char ret_value[VALUE_SIZE])
{
	return options[strcspn(options, "=,")] != '=' ? copy_until(options, ",", ret_value)
						      : value_of(options, key, ret_value);
}

static bool is_on(const char *options, const char *keys)
{
	char value[VALUE_SIZE];

	(void)value_of(options, keys, value);
	return is_among("on true yes", value, strlen(value));
}

static void add_literal(
	struct facts *facts, const char *path, const char *format, bool is_read_only)
{
	if (strpbrk(path, "$`*") != NULL || path[0] == '~') {
		facts_doubt(facts, "the shell computes the path %.60s", path);
	} else {
		(void)facts_add_volume(facts, path, format, is_read_only);
	}
}

/* ---- options ---------------------------------------------------------------------- */

static void take_cpus(struct facts *facts, const char *options)
{
	char value[VALUE_SIZE];
	long long count = strtoll(first_or(options, "boot cpus num-cores", value), NULL, 10);

	facts->vcpu = count > 0 && count <= INT16_MAX ? count : 0;
}

static void take_memory(struct facts *facts, const char *options)
{
	char value[VALUE_SIZE];
	char *unit;
	long long size = strtoll(first_or(options, "size", value), &unit, 10);

	if (size > 0 && size <= INT32_MAX && strchr("MmGg", *unit) != NULL) {
		facts->memory_mib = size * (*unit == 'G' || *unit == 'g' ? 1024 : 1);
	}
}

static void take_network(struct facts *facts, const char *options)
{
	char mac[VALUE_SIZE];

	if (strcmp(options, "none") != 0) {
		facts_add_interface(facts, value_of(options, "mac guest_mac", mac));
	}
}

static void take_balloon(struct facts *facts, const char *options)
{
	(void)options;
	facts->has_balloon = true;
}

static void take_virtiofs(struct facts *facts, const char *options)
{
	(void)options;
	facts->virtiofs_count++;
}

/* QEMU reads "nbd:host" as a protocol, and ",," as a comma. */
static void take_drive(struct facts *facts, const char *options)
{
	char file[VALUE_SIZE];
	char value[VALUE_SIZE];
	bool is_read_only = is_on(options, "read-only readonly") ||
			    strcmp(value_of(options, "media", value), "cdrom") == 0;

	(void)value_of(options, "file", file);
	if (file[0] == 0 || file[strcspn(file, ":/")] == ':' || strstr(options, ",,") != NULL) {
		facts_doubt(facts, "the drive %.60s is not a plain file", options);
	} else {
		add_literal(facts, file, value_of(options, "format", value), is_read_only);
	}
}

static void take_fsdev(struct facts *facts, const char *options)
{
	char path[VALUE_SIZE];

	add_literal(facts, strstr(options, ",,") == NULL ? value_of(options, "path", path) : "",
		NULL, is_on(options, "readonly"));
}

static bool begins_with(const char *text, const char *start)
{
	return strncmp(text, start, strlen(start)) == 0;
}

/* Most devices get their storage from another option. These get it from a process or the host. */
static void take_device(struct facts *facts, const char *options)
{
	static const char *const opaque[] = {"vhost-user-blk", "vhost-user-scsi", "vhost-scsi",
		"vhost-vdpa", "vfio", "usb-host", "usb-mtp", "uefi-vars", "$", "{"};
	char driver[VALUE_SIZE];
	char netdev[VALUE_SIZE];

	(void)first_or(options, "driver", driver);
	for (size_t i = 0; i < sizeof opaque / sizeof opaque[0]; i++) {
		if (begins_with(options, opaque[i]) || begins_with(driver, opaque[i])) {
			facts_doubt(facts, "it has the device %.60s", options);
		}
	}
	facts->virtiofs_count += begins_with(driver, "vhost-user-fs");
	facts->has_balloon = facts->has_balloon || begins_with(driver, "virtio-balloon");
	if (value_of(options, "netdev", netdev)[0] != 0) {
		take_network(facts, options);
	}
}

static void take_object(struct facts *facts, const char *options)
{
	if (strstr(options, "memory-backend-file") != NULL &&
		strstr(options, "mem-path=/dev/hugepages") == NULL) {
		facts_doubt(facts, "it has memory in a file");
	}
}

/* For cloud-hypervisor, crosvm and alioth. */
static void take_disk(struct facts *facts, const char *options)
{
	char path[VALUE_SIZE];
	char format[VALUE_SIZE];

	(void)value_of(options, "image_type", format);
	add_literal(facts, first_or(options, "path", path), format[0] != 0 ? format : "raw",
		is_on(options + strcspn(options, ","), "ro readonly readOnly"));
}

static void take_read_only_disk(struct facts *facts, const char *options)
{
	char path[VALUE_SIZE];

	add_literal(facts, first_or(options, "path", path), "raw", true);
}

static void take_crosvm_share(struct facts *facts, const char *options)
{
	char path[VALUE_SIZE];

	add_literal(facts, copy_until(options, ":", path), NULL, false);
}

static void take_crosvm_vhost_user(struct facts *facts, const char *options)
{
	char type[VALUE_SIZE];

	if (strcmp(first_or(options, "type", type), "fs") == 0) {
		facts->virtiofs_count++;
	} else if (strcmp(type, "gpu") != 0) {
		facts_doubt(facts, "it has the device %.60s", options);
	}
}

static void take_crosvm_no_balloon(struct facts *facts, const char *options)
{
	(void)options;
	facts->has_balloon = false;
}

static void take_kvmtool_disk(struct facts *facts, const char *options)
{
	char path[VALUE_SIZE];

	add_literal(facts, copy_until(options, ",", path), "raw",
		is_on(options + strcspn(options, ","), "ro"));
}

static void take_kvmtool_share(struct facts *facts, const char *options)
{
	char path[VALUE_SIZE];

	add_literal(facts, copy_until(options, ",", path), NULL, false);
}

/* ---- hypervisors ------------------------------------------------------------------ */

struct option {
	const char *names; /* without dashes, separated by spaces */
	bool has_value;
	void (*take)(struct facts *facts, const char *value); /* NULL: it tells nothing */
};

static const struct option qemu_options[] = {
	{"m", true, take_memory},
	{"smp", true, take_cpus},
	{"drive", true, take_drive},
	{"fsdev virtfs", true, take_fsdev},
	{"device", true, take_device},
	{"object", true, take_object},
	{"nic", true, take_network},
	{"name M machine accel cpu kernel initrd dtb bios append chardev serial monitor mon qmp "
	 "smbios fw_cfg display vga vnc sandbox run-with runas numa netdev net rtc uuid boot "
	 "global "
	 "incoming pidfile overcommit msg action watchdog-action audiodev cdrom d D L k",
		true, NULL},
	{"nodefaults no-user-config no-reboot no-shutdown no-acpi no-hpet enable-kvm nographic usb "
	 "mem-prealloc only-migratable disable-seccomp S",
		false, NULL},
	{0},
};

static const struct option cloud_hypervisor_options[] = {
	{"memory", true, take_memory},
	{"cpus", true, take_cpus},
	{"disk", true, take_disk},
	{"fs", true, take_virtiofs},
	{"net", true, take_network},
	{"balloon", true, take_balloon},
	{"kernel initramfs firmware cmdline seccomp platform console serial vsock gpu api-socket "
	 "rng "
	 "log-file event-monitor",
		true, NULL},
	{"watchdog pvpanic v vv", false, NULL},
	{0},
};

static const struct option firecracker_options[] = {
	{"config-file api-sock id log-path level metrics-path seccomp-filter", true, NULL},
	{"enable-pci no-api no-seccomp boot-timer show-level show-log-origin", false, NULL},
	{0},
};

static const struct option crosvm_options[] = {
	{"m mem", true, take_memory},
	{"c cpus", true, take_cpus},
	{"b block rwdisk rwroot", true, take_disk},
	{"r root d disk", true, take_read_only_disk},
	{"shared-dir", true, take_crosvm_share},
	{"vhost-user", true, take_crosvm_vhost_user},
	{"net", true, take_network},
	{"no-balloon", false, take_crosvm_no_balloon},
	{"serial p params pivot-root s socket vsock i initrd seccomp-policy-dir", true, NULL},
	{"balloon-page-reporting disable-sandbox hugepages no-usb no-rng", false, NULL},
	{0},
};

static const struct option kvmtool_options[] = {
	{"m mem", true, take_memory},
	{"c cpus", true, take_cpus},
	{"d disk", true, take_kvmtool_disk},
	{"9p", true, take_kvmtool_share},
	{"n network", true, take_network},
	{"balloon", false, take_balloon},
	{"name console k kernel i initrd p params vsock", true, NULL},
	{"rng", false, NULL},
	{0},
};

static const struct option alioth_options[] = {
	{"memory", true, take_memory},
	{"num-cpu", true, take_cpus},
	{"blk", true, take_disk},
	{"fs", true, take_virtiofs},
	{"net", true, take_network},
	{"k kernel i initramfs c cmd-line vsock", true, NULL},
	{"entropy", false, NULL},
	{0},
};

static const struct hypervisor {
	const char *name;
	const struct option *options;
	const char *command;   /* the word that may follow the program */
	bool has_lists;        /* an option takes all words up to the next option */
	bool ends_with_kernel; /* one word belongs to no option */
	bool has_balloon;      /* without an option */
} hypervisors[] = {
	{.name = "qemu", .options = qemu_options},
	{.name = "stratovirt", .options = qemu_options},
	{.name = "cloud-hypervisor", .options = cloud_hypervisor_options, .has_lists = true},
	{.name = "firecracker", .options = firecracker_options},
	{.name = "crosvm",
		.options = crosvm_options,
		.command = "run",
		.ends_with_kernel = true,
		.has_balloon = true},
	{.name = "kvmtool", .options = kvmtool_options, .command = "run"},
	{.name = "alioth", .options = alioth_options, .command = "run"},
};

/* ---- the command line ------------------------------------------------------------- */

static const char *word_at(const json_t *words, size_t i)
{
	const char *word = json_string_value(json_array_get(words, i));

	return word != NULL ? word : "";
}

static const struct option *find_option(const struct hypervisor *hypervisor, const char *word)
{
	const char *name = word + strspn(word, "-");

	for (const struct option *option = hypervisor->options; option->names != NULL; option++) {
		if (name != word && is_among(option->names, name, strcspn(name, "="))) {
			return option;
		}
	}
	return NULL;
}

static void take(struct facts *facts, const struct option *option, const char *value)
{
	if (option->take != NULL) {
		option->take(facts, value);
	}
}

/* Returns the index of the last word that belongs to the option at i. */
static size_t read_option(struct facts *facts, const struct hypervisor *hypervisor,
	const struct option *option, const json_t *words, size_t i)
{
	const char *equals = strchr(word_at(words, i), '=');

	if (equals != NULL || !option->has_value) {
		take(facts, option, equals != NULL ? equals + 1 : "");
		return i;
	}
	do {
		take(facts, option, word_at(words, ++i));
	} while (hypervisor->has_lists && strchr("-$`", word_at(words, i + 1)[0]) == NULL);
	return i;
}

static void read_arguments(
	struct facts *facts, const struct hypervisor *hypervisor, const json_t *words)
{
	bool needs_kernel = hypervisor->ends_with_kernel;
	size_t i = 1;

	facts->has_balloon = facts->has_balloon || hypervisor->has_balloon;
	i += hypervisor->command != NULL && strcmp(word_at(words, i), hypervisor->command) == 0;
	for (; i < json_array_size(words); i++) {
		const char *word = word_at(words, i);
		const struct option *option = find_option(hypervisor, word);

		if (option != NULL) {
			i = read_option(facts, hypervisor, option, words, i);
		} else if (needs_kernel && strchr("-$`", word[0]) == NULL) {
			needs_kernel = false;
		} else {
			facts_doubt(facts, "it has the argument %.60s", word);
		}
	}
}

void facts_read_command(struct facts *facts, const json_t *words)
{
	for (size_t i = 0; i < sizeof hypervisors / sizeof hypervisors[0]; i++) {
		if (strcmp(facts->hypervisor, hypervisors[i].name) == 0) {
			read_arguments(facts, &hypervisors[i], words);
			return;
		}
	}
	facts_doubt(facts, "its hypervisor %s%sis not known", facts->hypervisor,
		facts->hypervisor[0] != 0 ? " " : "");
}
