/* SPDX-License-Identifier: Apache-2.0 */
/* Locks and elections: a value bound to a lease, which only one holder can put. */
#include "client/kit/held.h"
#include "core/base/error.h"
#include "core/base/mem.h"
#include "core/base/opts.h"

#include <stdio.h>
#include <string.h>

struct blx_lock {
	blx_lease lease; /* first, because it frees the whole */
	struct blx__lock_spec spec;
	char bytes[]; /* the path, and then the value */
};

static int name_check(const char *what, const char *name, blx_error *error)
{
	if (name == NULL || name[0] == '\0' || strchr(name, '/') != NULL ||
		strlen(name) > BLX_PATH_LEN_MAX / 2) {
		return blx__error_set_write(error, BLX_EINVAL, BLX_OUTCOME_NOT_APPLIED,
			"%s \"%.80s\": the name must have 1 to %d bytes and no \"/\"", what,
			name != NULL ? name : "", BLX_PATH_LEN_MAX / 2);
	}
	return 0;
}

/* Copies what the spec points to. Returns NULL when out of memory. */
static blx_lock *lock_create(blx_client *client, const char *dir, const struct blx__lock_spec *spec,
	const blx_lease_opts *opts)
{
	size_t path_size = strlen(dir) + strlen(spec->name) + 1;
	blx_lock *lock = blx__calloc(1, sizeof *lock + path_size + spec->len);

	if (lock == NULL) {
		return NULL;
	}
	blx__lease_init(&lock->lease, client, opts, &lock->spec);
	(void)snprintf(lock->bytes, path_size, "%s%s", dir, spec->name);
	memcpy(lock->bytes + path_size, spec->value, spec->len);
	lock->spec = (struct blx__lock_spec){.what = spec->what,
		.name = lock->bytes + strlen(dir),
		.path = lock->bytes,
		.value = lock->bytes + path_size,
		.len = spec->len,
		.holder = lock->lease.holder,
		.is_fair = (opts->flags & BLX_LOCK_FAIR) != 0};
	return lock;
}

/* dir ends in "/". Without a value, the lock has the holder as its value. */
static int lock_open(blx_client *client, const char *dir, struct blx__lock_spec spec,
	const blx_lease_opts *user_opts, blx_lock **ret_lock, blx_error *error)
{
	blx_lease_opts opts;
	blx_lock *lock;
	int rv;

	if (client == NULL || ret_lock == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "%s: client and ret_lock must not be NULL", spec.what);
	}
	rv = blx__lease_opts_take(&opts, user_opts, client, true, error);
	rv = rv != 0 ? rv : name_check(spec.what, spec.name, error);
	if (rv != 0) {
		return rv;
	}
	if (spec.value == NULL) {
		spec.value = opts.holder != NULL ? opts.holder : "";
		spec.len = strlen(spec.value);
	}
	lock = lock_create(client, dir, &spec, &opts);
	if (lock == NULL) {
		return blx__error_set(
			error, BLX_ENOMEM, "%s %s: out of memory", spec.what, spec.name);
	}
	if (opts.on_change != NULL) {
		*ret_lock = lock; /* on_change may run before the start returns */
	}
	rv = blx__lease_start(&lock->lease, error);
	if ((rv == 0) == (opts.on_change == NULL)) {
		*ret_lock = rv == 0 ? lock : NULL;
	}
	return rv;
}

int blx_lock_acquire(blx_client *client, const char *name, const blx_lease_opts *opts,
	blx_lock **ret_lock, blx_error *error)
{
	BLX__ENTER_WRITE(error);

	struct blx__lock_spec spec = {.what = "lock", .name = name};

	return lock_open(client, "/:locks/", spec, opts, ret_lock, error);
}

int blx_elect(blx_client *client, const char *name, const void *value, size_t len,
	const blx_lease_opts *opts, blx_lock **ret_lock, blx_error *error)
{
	BLX__ENTER_WRITE(error);

	struct blx__lock_spec spec = {
		.what = "elect", .name = name, .value = value != NULL ? value : "", .len = len};

	if (value == NULL && len > 0) {
		return blx__error_set(
			error, BLX_EINVAL, "elect: the value is NULL, but its length is %zu", len);
	}
	if (len > (size_t)BLX_VALUE_LEN_MAX) {
		return blx__error_set(error, BLX_ETOOBIG,
			"elect: the value has %zu bytes; the limit is %d", len, BLX_VALUE_LEN_MAX);
	}
	return lock_open(client, "/:elections/", spec, opts, ret_lock, error);
}

int blx_elected(blx_client *client, const char *name, const blx_read_opts *opts,
	blx_value **ret_value, blx_error *error)
{
	BLX__ENTER(error);

	char path[BLX_PATH_LEN_MAX + 1];
	int rv = name_check("elected", name, error);

	if (rv != 0) {
		return rv;
	}
	(void)snprintf(path, sizeof path, "/:elections/%s", name);
	rv = blx_get_consistent(client, path, opts, ret_value, NULL, error);
	if (rv == BLX_ENOVALUE) { /* there is only a queue */
		return blx__error_set(error, BLX_ENOENT, "%s: not found", path);
	}
	return rv;
}

uint64_t blx_lock_fence(const blx_lock *lock)
{
	return lock != NULL ? atomic_load(&lock->lease.fence) : 0;
}

const char *blx_lock_path(const blx_lock *lock)
{
	return lock != NULL ? lock->spec.path : NULL;
}

uint32_t blx_lock_left_ms(blx_lock *lock)
{
	return lock != NULL ? blx_lease_left_ms(&lock->lease) : 0;
}

int blx_lock_fd(blx_lock *lock)
{
	return lock != NULL ? blx_lease_fd(&lock->lease) : BLX_EINVAL;
}

int blx_txn_if_held(blx_txn *txn, const blx_lock *lock)
{
	uint64_t fence = blx_lock_fence(lock);

	/* The revision 0 would hold for a free lock. Without a lock there is no path, which the
	 * transaction stores as its error. */
	return blx_txn_if_revision(txn, blx_lock_path(lock), fence != 0 ? fence : INT64_MAX);
}

void blx_lock_free(blx_lock *lock)
{
	if (lock != NULL) {
		blx_lease_free(&lock->lease);
	}
}
