/* SPDX-License-Identifier: Apache-2.0 */
#include "engine.h"

#include "files.h"
#include "qmp.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/utsname.h>
#include <sys/wait.h>
#include <unistd.h>

#if defined(__x86_64__) || defined(__i386__)
#include <cpuid.h>
#define HAS_CPUID 1
#endif

#define POLL_MS    2000
#define VERSION_MS 20000
#define LOAD_MS    2000
#define TEXT_SIZE  64

/* The exit status of the dynamic linker and of a shell, if a file is missing. */
#define EXIT_NOT_FOUND 127

static const struct hypervisor {
	const char *name;
	const char *program; /* NULL: qemu-system- and the architecture */
	const char *asks_version;
} hypervisors[] = {
	{"qemu", NULL, "--version"},
	{"cloud-hypervisor", "cloud-hypervisor", "--version"},
	{"firecracker", "firecracker", "--version"},
	{"crosvm", "crosvm", "version"},
	{"kvmtool", "lkvm", "version"},
	{"stratovirt", "stratovirt", "--version"},
	{"alioth", "alioth", "--version"},
};

#define HYPERVISORS_COUNT (sizeof hypervisors / sizeof hypervisors[0])

/* ---- the host --------------------------------------------------------------------- */

/* An open device would keep its module from being unloaded. */
static bool has_kvm(void)
{
	return access("/dev/kvm", R_OK | W_OK) == 0;
}

/* The unit's sandbox hides /proc/cpuinfo. */
#ifdef HAS_CPUID
static bool has_vmx_or_svm(void)
{
	unsigned a, b, c, d;

	return (__get_cpuid(1, &a, &b, &c, &d) && (c >> 5 & 1) != 0) ||
	       (__get_cpuid(0x80000001, &a, &b, &c, &d) && (c >> 2 & 1) != 0);
}

static void name_processor(char ret_text[TEXT_SIZE])
{
	unsigned vendor[3] = {0};
	unsigned a = 0, b, c, d;
	unsigned family;

	(void)__get_cpuid(0, &a, &vendor[0], &vendor[2], &vendor[1]);
	(void)__get_cpuid(1, &a, &b, &c, &d);
	family = a >> 8 & 0xf;
	(void)snprintf(ret_text, TEXT_SIZE, "%.12s family %u model %u", (const char *)vendor,
		family + (family == 0xf ? a >> 20 & 0xff : 0),
		(a >> 4 & 0xf) | (family >= 6 ? a >> 12 & 0xf0 : 0));
}
#else
static bool has_vmx_or_svm(void)
{
	return false;
}

static void name_processor(char ret_text[TEXT_SIZE])
{
	FILE *file = fopen("/sys/devices/system/cpu/cpu0/regs/identification/midr_el1", "re");
	char line[TEXT_SIZE];

	ret_text[0] = 0;
	if (file != NULL && fgets(line, sizeof line, file) != NULL) {
		unsigned long long id = strtoull(line, NULL, 16);

		(void)snprintf(ret_text, TEXT_SIZE, "implementer 0x%02llx part 0x%03llx",
			id >> 24 & 0xff, id >> 4 & 0xfff);
	}
	if (file != NULL) {
		(void)fclose(file);
	}
}
#endif

static void name_program(const struct hypervisor *hypervisor, char ret_name[NAME_MAX])
{
	struct utsname uts = {.machine = ""};

	(void)uname(&uts);
	(void)snprintf(ret_name, NAME_MAX, "%s%s",
		hypervisor->program != NULL ? hypervisor->program : "qemu-system-",
		hypervisor->program != NULL ? "" : uts.machine);
}

static bool find_on_path(const struct hypervisor *hypervisor, char ret_path[PATH_MAX])
{
	char name[NAME_MAX];

	name_program(hypervisor, name);
	for (const char *dir = getenv("PATH"); dir != NULL && *dir != 0;) {
		int len = (int)strcspn(dir, ":");

		(void)snprintf(ret_path, PATH_MAX, "%.*s/%s", len, dir, name);
		if (dir[0] == '/' && access(ret_path, X_OK) == 0) {
			return true;
		}
		dir += len + (dir[len] == ':');
	}
	return false;
}

/* Reads until the end of the first line. */
static void read_line(int fd, int64_t wait_ms, char *ret_line, size_t size)
{
	int64_t until_ms = now_ms() + wait_ms;
	struct pollfd ready = {.fd = fd, .events = POLLIN};
	size_t len = 0;
	ssize_t got = 1;

	ret_line[0] = 0;
	while (got > 0 && len + 1 < size && strchr(ret_line, '\n') == NULL && now_ms() < until_ms &&
		poll(&ready, 1, (int)(until_ms - now_ms() + 1)) > 0) {
		got = read(fd, ret_line + len, size - 1 - len);
		len += got > 0 ? (size_t)got : 0;
		ret_line[len] = 0;
	}
	ret_line[strcspn(ret_line, "\n")] = 0;
}

/* Returns false only if the program cannot be loaded. */
static bool ask_version(
	const char *path, const char *word, int64_t wait_ms, char *ret_line, size_t size)
{
	char *argv[] = {(char *)path, (char *)word, NULL};
	posix_spawn_file_actions_t files;
	pid_t pid = 0;
	int cause = 0;
	int status = 0;
	int fds[2];

	ret_line[0] = 0;
	if (pipe2(fds, O_CLOEXEC) != 0) {
		return true;
	}
	if (posix_spawn_file_actions_init(&files) == 0) {
		if (posix_spawn_file_actions_addopen(&files, 0, "/dev/null", O_RDONLY, 0) != 0 ||
			posix_spawn_file_actions_adddup2(&files, fds[1], 1) != 0 ||
			(cause = posix_spawn(&pid, path, &files, NULL, argv, environ)) != 0) {
			pid = 0;
		}
		(void)posix_spawn_file_actions_destroy(&files);
	}
	(void)close(fds[1]);
	if (pid > 0) {
		read_line(fds[0], wait_ms, ret_line, size);
		(void)kill(pid, SIGKILL);
		(void)waitpid(pid, &status, 0);
	}
	(void)close(fds[0]);
	return cause != ENOENT && cause != ENOEXEC &&
	       !(WIFEXITED(status) && WEXITSTATUS(status) == EXIT_NOT_FOUND);
}

/* Returns the name, and the first number of a line such as "QEMU emulator version 7.2.22 (...)" or
 * "Firecracker v1.13.1". */
static json_t *describe_hypervisor(const struct hypervisor *hypervisor, const char *path)
{
	char line[256];
	const char *version;
	int len;

	(void)ask_version(path, hypervisor->asks_version, VERSION_MS, line, sizeof line);
	version = line + strcspn(line, "0123456789");
	len = (int)strspn(version, "0123456789.");
	return json_sprintf(
		"%s%s%.*s", hypervisor->name, len > 0 ? " " : "", len < 32 ? len : 32, version);
}

/* Changes with KVM, and with the file of any hypervisor. It costs no process. */
static void make_stamp(char ret_stamp[TEXT_SIZE])
{
	uint64_t sum = has_kvm();

	for (size_t i = 0; i < HYPERVISORS_COUNT; i++) {
		struct stat status = {.st_ino = 0};
		char path[PATH_MAX];

		if (find_on_path(&hypervisors[i], path)) {
			(void)stat(path, &status);
		}
		sum = sum * 1000003 + (uint64_t)status.st_ino;
		sum = sum * 1000003 + (uint64_t)status.st_ctim.tv_sec;
		sum = sum * 1000003 + (uint64_t)status.st_ctim.tv_nsec;
	}
	(void)snprintf(ret_stamp, TEXT_SIZE, "%016" PRIx64, sum);
}

static int describe_host(struct request *request)
{
	json_t *found = json_array();
	char processor[TEXT_SIZE];

	for (size_t i = 0; i < HYPERVISORS_COUNT; i++) {
		char path[PATH_MAX];

		if (find_on_path(&hypervisors[i], path) &&
			json_array_append_new(found, describe_hypervisor(&hypervisors[i], path)) !=
				0) {
			json_decref(found);
			return BLX_ENOMEM;
		}
	}
	name_processor(processor);
	make_printable(processor);
	return request_results(request, json_pack("{s:b,s:o,s:s}", "kvm", has_kvm(), "hypervisors",
						found, "processor", processor));
}

int engine_serve_host(struct request *request)
{
	const char *known = request_text(request, "stamp");
	char stamp[TEXT_SIZE];
	int64_t timeout_ms = 0;
	int rv = request_number(request, "timeout_ms", INT32_MAX, &timeout_ms);
	int64_t until_ms = now_ms() + timeout_ms;

	make_stamp(stamp);
	while (rv == 0 && known != NULL && strcmp(known, stamp) == 0) {
		if (now_ms() + POLL_MS >= until_ms) {
			return request_result(request, "stamp", json_string(stamp));
		}
		rv = request_wait(request, POLL_MS);
		make_stamp(stamp);
	}
	rv = rv != 0 ? rv : request_result(request, "stamp", json_string(stamp));
	return rv != 0 ? rv : describe_host(request);
}

/* ---- a runner --------------------------------------------------------------------- */

struct engine {
	const char *kvm; /* "required", "optional" or "unused"; "": not known */
	bool lacks_kvm;
	bool passes_cpu;
};

static bool names_accelerator(const struct runner *runner, const char *name)
{
	const char *before = "";

	for (size_t i = 0; i < json_array_size(runner->words); i++) {
		const char *value = json_string_value(json_array_get(runner->words, i));
		const char *word = value != NULL ? value : "";
		const char *list = strcmp(before, "-accel") == 0 ? word
				   : strcmp(before, "-M") == 0 || strcmp(before, "-machine") == 0
					   ? strstr(word, "accel=")
					   : NULL;

		if (list != NULL && memmem(list, strcspn(list, ","), name, strlen(name)) != NULL) {
			return true;
		}
		before = word;
	}
	return false;
}

/* The processor "host" exists only with KVM. */
static struct engine engine_of_qemu(const struct runner *runner)
{
	const char *cpu = runner_option(runner, "-cpu");
	bool is_host = strncmp(cpu, "host", strlen("host")) == 0;
	bool may_kvm = names_accelerator(runner, "kvm");
	bool may_emulate = names_accelerator(runner, "tcg");
	struct engine engine = {.kvm = "",
		.lacks_kvm = !has_kvm(),
		.passes_cpu = is_host || strncmp(cpu, "max", strlen("max")) == 0};

	if (file_exists(runner->link, "share/blixard/networks")) { /* lib/ops/runner/run.sh */
		return (struct engine){.kvm = "optional",
			.lacks_kvm = !has_kvm() || !has_vmx_or_svm(),
			.passes_cpu = true};
	}
	if (is_host || runner_mentions(runner, "-enable-kvm") || (may_kvm && !may_emulate)) {
		engine.kvm = "required";
	} else if (may_emulate) {
		engine.kvm = may_kvm ? "optional" : "unused";
	}
	return engine;
}

static const struct hypervisor *find_hypervisor(const char *name)
{
	for (size_t i = 0; i < HYPERVISORS_COUNT; i++) {
		if (strcmp(hypervisors[i].name, name) == 0) {
			return &hypervisors[i];
		}
	}
	return NULL;
}

/* No other hypervisor emulates. cloud-hypervisor also runs on Microsoft's. */
static struct engine engine_of(const struct runner *runner, enum engine_seen seen)
{
	const char *name = runner->facts.hypervisor;
	struct engine engine = {.kvm = "required", .lacks_kvm = !has_kvm(), .passes_cpu = true};

	if (find_hypervisor(name) == NULL ||
		(strcmp(name, "cloud-hypervisor") == 0 && access("/dev/mshv", F_OK) == 0)) {
		return (struct engine){.kvm = ""};
	}
	engine = strcmp(name, "qemu") == 0 ? engine_of_qemu(runner) : engine;
	if (seen != ENGINE_NOT_SEEN) {
		engine.lacks_kvm = seen == ENGINE_SEEN_EMULATION;
		engine.kvm = engine.kvm[0] != 0 ? engine.kvm : "optional";
	}
	return engine;
}

static bool is_from_path(const struct runner *runner, const struct hypervisor *hypervisor)
{
	const char *program = json_string_value(json_array_get(runner->words, 0));
	char name[NAME_MAX];

	if (hypervisor == NULL || program == NULL) {
		return false;
	}
	name_program(hypervisor, name);
	return strcmp(program, name) == 0;
}

/* A program with a whole path may be a script that starts the guest, whatever its arguments are. */
bool engine_fails_to_load(const struct runner *runner)
{
	const struct hypervisor *hypervisor = find_hypervisor(runner->facts.hypervisor);
	char path[PATH_MAX];
	char line[256];

	return is_from_path(runner, hypervisor) && find_on_path(hypervisor, path) &&
	       !ask_version(path, hypervisor->asks_version, LOAD_MS, line, sizeof line);
}

int engine_describe(struct request *request, const struct runner *runner, enum engine_seen seen)
{
	const struct hypervisor *hypervisor = find_hypervisor(runner->facts.hypervisor);
	const char *program = json_string_value(json_array_get(runner->words, 0));
	struct engine engine = engine_of(runner, seen);
	const char *from_path = "";
	char path[PATH_MAX];
	bool is_missing = false;

	if (is_from_path(runner, hypervisor)) {
		from_path = hypervisor->name;
		is_missing = !find_on_path(hypervisor, path);
	} else if (hypervisor != NULL && program != NULL && program[0] == '/' &&
		   strpbrk(program, "$`") == NULL) {
		is_missing = access(program, X_OK) != 0;
	}
	return request_result(request, "engine",
		json_pack("{s:s,s:b,s:b,s:s,s:b}", "kvm", engine.kvm, "lacks_kvm", engine.lacks_kvm,
			"passes_cpu", engine.passes_cpu, "from_path", from_path, "lacks_hypervisor",
			is_missing));
}
