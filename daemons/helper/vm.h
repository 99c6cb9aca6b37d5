/* SPDX-License-Identifier: Apache-2.0 */
/* The mode "vm": requests about one microVM, whose directory has the layout of microvm.nix. */
#ifndef BLX_HELPER_VM_H
#define BLX_HELPER_VM_H

#include "request.h"

#include <limits.h>

#define VM_NAME_MAX 63

struct vm {
	struct request *request; /* borrowed */
	const char *name;        /* borrowed from the request */
	char dir[PATH_MAX];      /* absolute; the working directory while a verb runs */
};

bool vm_name_is_valid(const char *name);

/* Takes the lock under which the run state of the VM changes; close() frees it. BLX_EBUSY: another
 * helper has it. BLX_ECANCELED: the member has gone, so nothing may be done in its name. */
int vm_try_lock(struct vm *vm, int *ret_fd);

/* Performs the request for the VM of its "name" below root. Returns the code of the answer. */
int vm_serve(struct request *request, const char *root);

#endif
