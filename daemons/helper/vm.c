/* SPDX-License-Identifier: Apache-2.0 */
#include "vm.h"

#include "engine.h"
#include "verbs.h"

#include "core/base/error.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#define NAME_BYTES "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_.-"

/* A verb returns the code of its answer. */
static const struct verb {
	const char *name;
	int (*perform)(struct vm *vm);
} verbs[] = {
	{"inspect", vm_inspect},
	{"prepare", vm_prepare},
	{"wake", vm_wake},
	{"shutdown", vm_shutdown},
	{"receive", vm_receive},
	{"await", vm_await},
	{"send", vm_send},
	{"status", vm_status},
	{"balloon", vm_balloon},
	{"console", vm_console},
	{"disk-read", vm_disk_read},
	{"disk-write", vm_disk_write},
	{NULL, NULL},
};

bool vm_name_is_valid(const char *name)
{
	size_t len = strspn(name, NAME_BYTES);

	return len >= 1 && len <= VM_NAME_MAX && name[len] == 0 && name[0] != '.' && name[0] != '-';
}

int vm_try_lock(struct vm *vm, int *ret_fd)
{
	int fd = open(".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	int rv;

	if (fd < 0 || flock(fd, LOCK_EX | LOCK_NB) != 0) {
		rv = request_fail(vm->request, errno == EWOULDBLOCK ? BLX_EBUSY : BLX_EIO,
			"lock %s: %s", vm->dir, strerror(errno));
	} else {
		rv = request_wait(vm->request, 0);
	}
	if (rv == 0) {
		*ret_fd = fd;
	} else if (fd >= 0) {
		(void)close(fd);
	}
	return rv;
}

static const struct verb *find_verb(const char *name)
{
	for (const struct verb *verb = verbs; name != NULL && verb->name != NULL; verb++) {
		if (strcmp(verb->name, name) == 0) {
			return verb;
		}
	}
	return NULL;
}

/* Relative paths keep the addresses of sockets short. */
static int enter_dir(struct vm *vm, const char *root)
{
	if (chdir(root) != 0 || chdir(vm->name) != 0 || getcwd(vm->dir, sizeof vm->dir) == NULL) {
		return request_fail(vm->request, blx__code_of_errno(errno),
			"open %s/%s: %s; see \"blixard vm create\"", root, vm->name,
			strerror(errno));
	}
	return 0;
}

int vm_serve(struct request *request, const char *root)
{
	struct vm vm = {.request = request, .name = request_text(request, "name")};
	const char *asked = request_text(request, "verb");
	const struct verb *verb = find_verb(asked);
	int rv;

	if (asked != NULL && strcmp(asked, "host") == 0) {
		return engine_serve_host(request);
	}
	if (verb == NULL) {
		return request_fail(request, BLX_ENOSYS,
			"blixard-helper does not know the verb; upgrade it on this host");
	}
	if (vm.name == NULL || !vm_name_is_valid(vm.name)) {
		return request_fail(request, BLX_EINVAL,
			"%s: a VM's name has 1 to %d of A-Z a-z 0-9 _ . - and begins with neither "
			"\".\" nor \"-\"",
			verb->name, VM_NAME_MAX);
	}
	rv = enter_dir(&vm, root);
	if (rv == BLX_ENOENT && verb->perform == vm_shutdown) {
		return 0;
	}
	return rv != 0 ? rv : verb->perform(&vm);
}
