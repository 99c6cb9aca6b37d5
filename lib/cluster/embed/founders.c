/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/embed/founders.h"

#include "cluster/offline/cut_off.h"
#include "core/base/assert.h"
#include "core/base/pin.h"
#include "core/os/dir_owner.h"
#include "core/os/tls/crypto.h"
#include "core/os/tls/keys.h"

#include <blixard/error.h>
#include <stdbool.h>
#include <string.h>

static int pin_take(const blx_member *member, struct blx__founder *founder, blx_error *error)
{
	if (member->pin == NULL) {
		return 0;
	}
	if (strlen(member->pin) != BLX__PIN_TEXT_LEN ||
		!blx__pin_parse(member->pin, &founder->pins.list[0])) {
		return blx__error_set(error, BLX_EINVAL,
			"create a cluster: pin \"%.64s\" of member %s: must be the text that "
			"\"blixard node key\" printed on its host",
			member->pin, member->name != NULL ? member->name : "");
	}
	founder->pins.count = 1;
	return 0;
}

int blx__founders_of(const blx_member *members, size_t count,
	struct blx__founder ret_founders[BLX__FOUNDERS_MAX], blx_error *error)
{
	size_t i;
	int rv = 0;

	if (members == NULL || count == 0 || count > BLX__FOUNDERS_MAX) {
		return blx__error_set(error, BLX_EINVAL,
			"create a cluster: %zu members given: must be 1 to %d", count,
			BLX__FOUNDERS_MAX);
	}
	for (i = 0; rv == 0 && i < count; i++) {
		ret_founders[i] = (struct blx__founder){
			.name = members[i].name, .address = members[i].address};
		rv = pin_take(&members[i], &ret_founders[i], error);
	}
	return rv;
}

/* Members that encrypt accept only encrypted connections, so all founders have keys or none has. */
int blx__founders_check(
	const struct blx__founder *founders, size_t count, bool plain, blx_error *error)
{
	size_t i;

	for (i = 0; i < count; i++) {
		const char *name = founders[i].name != NULL ? founders[i].name : "";

		if (plain && founders[i].pins.count > 0) {
			return blx__error_set(error, BLX_EINVAL,
				"create a cluster: member %s has a pin, but members use no keys "
				"with an insecure transport",
				name);
		}
		if (!plain && count > 1 && founders[i].pins.count == 0) {
			return blx__error_set(error, BLX_EINVAL,
				"create a cluster: no pin of member %s: give NAME=HOST:PORT#PIN "
				"for "
				"each member, with the pin from \"blixard node key\" on its host; "
				"or make bundles with \"blixard cluster init --bundle\"",
				name);
		}
	}
	return 0;
}

static struct blx__founder *find(struct blx__founder *founders, size_t count, const char *name)
{
	size_t i;

	for (i = 0; i < count; i++) {
		if (strcmp(founders[i].name, name) == 0) {
			return &founders[i];
		}
	}
	return NULL;
}

int blx__own_key(
	const struct blx__files *files, const char *dir, struct blx__pin *ret_pin, blx_error *error)
{
	blx_error why = BLX_ERROR_INIT;
	int rv = blx__keypair_pin(files, dir, ret_pin, &why);

	if (rv == BLX_ENOENT) {
		rv = blx__dir_owner_check(files, dir, error);
		return rv != 0 ? rv : blx__keypair_create(files, dir, ret_pin, error);
	}
	if (rv != 0) {
		blx__error_copy(error, &why);
	}
	return rv;
}

static int secret_make(const struct blx__files *files, const char *dir, blx_error *error)
{
	uint8_t secret[BLX__SECRET_LEN];
	int rv;

	blx__random_bytes(secret, sizeof secret);
	rv = blx__secret_write(files, dir, secret, error);
	blx__wipe(secret, sizeof secret);
	return rv;
}

/* A second run after a crash finds the key of the first. */
static int sole_key(const struct blx__files *files, const char *dir, struct blx__founder *self,
	blx_error *error)
{
	int rv = blx__own_key(files, dir, &self->pins.list[0], error);

	if (rv != 0) {
		return rv;
	}
	self->pins.count = 1;
	return secret_make(files, dir, error);
}

static int key_check(const struct blx__files *files, const char *dir,
	const struct blx__founder *self, blx_error *error)
{
	struct blx__pin pin;
	char text[BLX__PIN_TEXT_SIZE];
	int rv = blx__keypair_pin(files, dir, &pin, error);

	if (rv == BLX_ENOENT) {
		return blx__error_set(error, BLX_EINVAL,
			"create a cluster: %s has no key; its pin must come from \"blixard node "
			"key\" for this directory",
			dir);
	}
	if (rv == 0 && !blx__pins_have(&self->pins, &pin)) {
		return blx__error_set(error, BLX_EINVAL,
			"create a cluster: the pin of member %s is not that of the key in %s, "
			"which "
			"is %s",
			self->name, dir, blx__pin_text(&pin, text));
	}
	return rv;
}

/* Creates the directory. Fails if it already holds a member, whose files must not be changed. */
static int dir_take(const struct blx__files *files, const char *dir, blx_error *error)
{
	int rv = blx__cut_off_check(files, dir, error);

	return rv == 0 ? files->ops->make_dir(files, dir, error) : rv;
}

int blx__founder_secret(const struct blx__files *files, const char *dir, blx_error *error)
{
	int rv = dir_take(files, dir, error);

	return rv == 0 ? secret_make(files, dir, error) : rv;
}

int blx__founders_key(const struct blx__files *files, const char *dir, const char *name,
	struct blx__founder *founders, size_t count, blx_error *error)
{
	struct blx__founder *self = find(founders, count, name);
	int rv = dir_take(files, dir, error);

	PRE(self != NULL); /* the cluster's id was computed before, which checks it */

	if (rv != 0) {
		return rv;
	}
	return count == 1 && self->pins.count == 0 ? sole_key(files, dir, self, error)
						   : key_check(files, dir, self, error);
}

int blx__refuse_2efc159(const char *operation, blx_error *error)
{
	return blx__error_set(error, BLX_EVERSION,
		"%s: this program was built with release 2efc159 of libblixard, whose structs "
		"differ; build it again with \"pkg-config --cflags --libs libblixard-compat\"",
		operation);
}
