/* SPDX-License-Identifier: Apache-2.0 */
/* The public functions that found a cluster: its members' keys, their bundles and directories. */
#include <blixard/node.h>

#include "cluster/embed/founders.h"
#include "cluster/offline/bundle.h"
#include "cluster/offline/cut_off.h"
#include "cluster/offline/found.h"
#include "core/base/error.h"
#include "core/base/opts.h"
#include "core/os/files.h"
#include "core/os/tls/keys.h"
#include "core/os/uv_env.h"

#include <stdbool.h>
#include <stddef.h>
#include <string.h>

_Static_assert(BLX_PIN_SIZE == BLX__PIN_TEXT_SIZE, "callers have space for a pin");

#define CLUSTER_NAME "blixard"

void blx_init_opts_init(blx_init_opts *opts)
{
	if (opts != NULL) {
		*opts = (blx_init_opts)BLX_INIT_OPTS_INIT;
	}
}

void blx_bundle_opts_init(blx_bundle_opts *opts)
{
	if (opts != NULL) {
		*opts = (blx_bundle_opts)BLX_BUNDLE_OPTS_INIT;
	}
}

/* ---- the key of a member --------------------------------------------------------- */

int blx_node_key(const char *data_dir, char ret_pin[BLX_PIN_SIZE], blx_error *error)
{
	BLX__ENTER(error);

	const struct blx__files *files = &blx__files_posix;
	struct blx__pin pin;
	int rv;

	if (data_dir == NULL || ret_pin == NULL) {
		return blx__error_set(error, BLX_EINVAL,
			"make a key: needs a data directory and space for the pin");
	}
	rv = files->ops->make_dir(files, data_dir, error);
	if (rv == 0) {
		rv = blx__own_key(files, data_dir, &pin, error);
	}
	if (rv == 0) {
		(void)blx__pin_text(&pin, ret_pin);
	}
	return rv;
}

/* ---- founding -------------------------------------------------------------------- */

static int found(struct blx__found_opts *opts, blx_error *error)
{
	int rv = blx__uv_env_create(&opts->env, error);

	if (rv == 0) {
		rv = blx__found(opts, error);
		blx__uv_env_destroy(opts->env);
	}
	return rv;
}

/* Anyone who knows the list could take the place of a founder. */
static int plain_check(size_t count, blx_error *error)
{
	return count == 1 ? 0
			  : blx__error_set(error, BLX_EINVAL,
				    "create a cluster: members that do not encrypt need a common "
				    "secret, which a list of members does not contain: write a "
				    "bundle for each with \"blixard cluster init --bundle DIR "
				    "--insecure-transport\", and pass it with --from");
}

static int init_by_list(const blx_init_opts *opts, blx_error *error)
{
	bool plain = (opts->flags & (BLX_NODE_INSECURE_TRANSPORT | BLX_INIT_NO_SECRET)) != 0;
	struct blx__founder founders[BLX__FOUNDERS_MAX];
	struct blx__found_opts founding = {.dir = opts->data_dir,
		.name = opts->name,
		.cluster = opts->cluster != NULL ? opts->cluster : CLUSTER_NAME,
		.founders = founders,
		.count = opts->members_count};
	uint8_t id[BLX__CLUSTER_ID_LEN];
	int rv = blx__founders_of(opts->members, opts->members_count, founders, error);

	if (rv == 0 && founding.name == NULL && founding.count == 1) {
		founding.name = founders[0].name;
	}
	if (rv == 0) {
		rv = blx__found_cluster_id(&founding, id, error); /* checks all names */
	}
	if (rv == 0) {
		rv = blx__founders_check(founders, founding.count, plain, error);
	}
	if (rv == 0 && (opts->flags & BLX_INIT_NO_SECRET) != 0) {
		return found(&founding, error);
	}
	if (rv == 0 && plain) {
		rv = plain_check(founding.count, error);
	}
	if (rv == 0) {
		rv = plain ? blx__founder_secret(&blx__files_posix, founding.dir, error)
			   : blx__founders_key(&blx__files_posix, founding.dir, founding.name,
				     founders, founding.count, error);
	}
	return rv == 0 ? found(&founding, error) : rv;
}

/* Puts the secrets into the directory first, because a member is complete without them. */
static int found_by_bundle(const char *dir, const struct blx__bundle *bundle, blx_error *error)
{
	const struct blx__files *files = &blx__files_posix;
	struct blx__found_opts founding = blx__bundle_founding(bundle);
	int rv = files->ops->make_dir(files, dir, error);

	founding.dir = dir;
	if (rv == 0 && bundle->key.text != NULL) {
		rv = blx__keypair_write(files, dir, &bundle->key, error);
	}
	if (rv == 0) {
		rv = blx__secret_write(files, dir, bundle->secret, error);
	}
	return rv == 0 ? found(&founding, error) : rv;
}

static int init_by_bundle(const blx_init_opts *opts, blx_error *error)
{
	struct blx__bundle bundle;
	int rv;

	if (opts->members != NULL || opts->cluster != NULL || opts->flags != 0) {
		return blx__error_set(error, BLX_EINVAL,
			"found a cluster from %s: the file has the members, the cluster name and "
			"the transport; do not give them again",
			opts->from);
	}
	/* This comes first, because a founding removes its bundle, and a program may repeat it. */
	rv = blx__cut_off_check(&blx__files_posix, opts->data_dir, error);
	if (rv == 0) {
		rv = blx__bundle_read(&blx__files_posix, opts->from, &bundle, error);
	}
	if (rv != 0) {
		return rv;
	}
	if (opts->name != NULL && strcmp(opts->name, bundle.name) != 0) {
		rv = blx__error_set(error, BLX_EINVAL,
			"found a cluster from %s: the file is for %s, not for %s", opts->from,
			bundle.name, opts->name);
	} else {
		rv = found_by_bundle(opts->data_dir, &bundle, error);
	}
	if (rv == 0) {
		/* Nobody needs the second copy of the key. The member is complete also if the
		 * file cannot be removed. */
		(void)blx__files_posix.ops->remove(&blx__files_posix, opts->from, NULL);
	}
	blx__bundle_finish(&bundle);
	return rv;
}

int blx_cluster_init(const blx_init_opts *user_opts, blx_error *error)
{
	BLX__ENTER(error);

	blx_init_opts opts;

	/* That release had no field "from", and its blx_member had no pin. */
	if (user_opts != NULL && user_opts->size == offsetof(blx_init_opts, from)) {
		return blx__refuse_2efc159("create a cluster", error);
	}
	if (BLX__OPTS(&opts, user_opts, BLX_INIT_OPTS_INIT, error) != 0 ||
		blx__flags_check(opts.flags, BLX_NODE_INSECURE_TRANSPORT | BLX_INIT_NO_SECRET,
			"blx_init_opts", BLX_OUTCOME_NONE, error) != 0) {
		return BLX_EINVAL;
	}
	return opts.from != NULL ? init_by_bundle(&opts, error) : init_by_list(&opts, error);
}

int blx_cluster_bundle(const blx_bundle_opts *user_opts, blx_error *error)
{
	BLX__ENTER(error);

	struct blx__founder founders[BLX__FOUNDERS_MAX];
	struct blx__bundles_opts bundles;
	blx_bundle_opts opts;
	int rv;

	if (BLX__OPTS(&opts, user_opts, BLX_BUNDLE_OPTS_INIT, error) != 0 ||
		blx__flags_check(opts.flags, BLX_NODE_INSECURE_TRANSPORT, "blx_bundle_opts",
			BLX_OUTCOME_NONE, error) != 0) {
		return BLX_EINVAL;
	}
	if (opts.dir == NULL) {
		return blx__error_set(error, BLX_EINVAL, "write bundles: no directory given");
	}
	rv = blx__founders_of(opts.members, opts.members_count, founders, error);
	if (rv == 0) {
		rv = blx__files_posix.ops->make_dir(&blx__files_posix, opts.dir, error);
	}
	bundles = (struct blx__bundles_opts){.dir = opts.dir,
		.cluster = opts.cluster != NULL ? opts.cluster : CLUSTER_NAME,
		.founders = founders,
		.count = opts.members_count,
		.plain = (opts.flags & BLX_NODE_INSECURE_TRANSPORT) != 0};
	return rv == 0 ? blx__bundles_write(&blx__files_posix, &bundles, error) : rv;
}
