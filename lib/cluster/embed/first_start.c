/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Founding and joining write the identity last, and can be repeated. So the identity alone decides
 * whether this is the first start. A token and a bundle work once. A bootstrap would work again
 * after the loss of the directory, so it looks for signs of an earlier cluster.
 */
#include "cluster/embed/first_start.h"

#include "cluster/embed/lookout.h"
#include "cluster/net/identity.h"
#include "cluster/offline/bundle.h"
#include "cluster/offline/cut_off.h"
#include "core/base/error.h"
#include "core/base/log.h"
#include "core/os/files.h"
#include "store/request/invite.h"

#include <stdio.h>
#include <string.h>

/* More than twice the longest pause between two dials of a member. */
#define LISTEN_MS   2500

#define REMEDY        "remove this member from that cluster, and join it with a token"

/* ---- signs of an earlier cluster ------------------------------------------------- */

static int check_callers(const blx_node_opts *opts, blx_error *error)
{
	struct blx__caller caller = {.has_called = false};
	int rv = blx__lookout_listen(opts, LISTEN_MS, &caller, error);

	return !caller.has_called ? rv
				 : blx__error_set(error, BLX_ECLUSTER,
					   "bootstrap %s: %s has connected to %s, so a cluster "
					   "knows that address already: " REMEDY,
					   opts->name, caller.far_end.address, opts->address);
}

static int check_watermark(const blx_node_opts *opts, blx_error *error)
{
	const struct blx__files *files = &blx__files_posix;
	struct blx__file *file;
	int rv = opts->watermark_path == NULL ? BLX_ENOENT
					      : files->ops->open(files, opts->watermark_path,
							BLX__OPEN_READ, &file, error);

	if (rv != 0) {
		return rv == BLX_ENOENT ? 0 : rv;
	}
	files->ops->close(file);
	return blx__error_set(error, BLX_ECLUSTER,
		"bootstrap %s: %.80s shows an earlier member, but %.80s has none: restore the "
		"directory, or " REMEDY,
		opts->name, opts->watermark_path, opts->data_dir);
}

/* ---- the first start ------------------------------------------------------------- */

static int bootstrap(const blx_node_opts *opts, blx_error *error)
{
	blx_member self = {.name = opts->name, .address = opts->address};
	blx_init_opts init = {.size = sizeof init,
		.data_dir = opts->data_dir,
		.members = &self,
		.members_count = 1,
		.flags = opts->flags & BLX_NODE_INSECURE_TRANSPORT};
	int rv;

	if (!blx__name_valid(opts->name) || !blx__address_valid(opts->address)) {
		return blx__error_set(error, BLX_EINVAL,
			"bootstrap a cluster: needs the name of this member, of a-z A-Z 0-9 - _ ., "
			"and its address, such as 10.0.0.1:7400; it has \"%.63s\" and \"%.63s\"",
			opts->name != NULL ? opts->name : "",
			opts->address != NULL ? opts->address : "");
	}
	rv = blx__cut_off_check(&blx__files_posix, opts->data_dir, error);
	rv = rv != 0 ? rv : check_watermark(opts, error);
	rv = rv != 0 ? rv : check_callers(opts, error);
	return rv != 0 ? rv : blx_cluster_init(&init, error);
}

/* A join uses up the token and fixes the address, so the member must be able to listen there.
 * blx_cluster_join() refuses an address that is malformed. */
static int join(const blx_node_opts *opts, blx_error *error)
{
	blx_join_opts join_opts = {.size = sizeof join_opts,
		.data_dir = opts->data_dir,
		.token = opts->token,
		.address = opts->address};
	struct blx__caller caller;
	int rv = blx__address_valid(opts->address) ? blx__lookout_listen(opts, 0, &caller, error)
						   : 0;
	char named[BLX__JOIN_NAME_SIZE + 1 + BLX__JOIN_ADDRESS_SIZE];

	if (opts->name != NULL && blx__address_valid(opts->address)) {
		(void)snprintf(named, sizeof named, "%.64s=%.255s", opts->name, opts->address);
		join_opts.address = named;
	}
	return rv != 0 ? rv : blx_cluster_join(&join_opts, error);
}

static int make_dir(const blx_node_opts *opts, blx_error *error)
{
	blx_init_opts init = {.size = sizeof init,
		.data_dir = opts->data_dir,
		.name = opts->name,
		.from = opts->bundle};

	return opts->token != NULL    ? join(opts, error)
	       : opts->bundle != NULL ? blx_cluster_init(&init, error)
				      : bootstrap(opts, error);
}

/* ---- later starts ---------------------------------------------------------------- */

/* cluster_id NULL: any. by: the option that names them. */
static int check_identity(const blx_node_opts *opts, const struct blx__identity *own,
	const char *name, const uint8_t *cluster_id, const char *by, blx_error *error)
{
	if (strcmp(own->name, name) != 0) {
		return blx__error_set(error, BLX_ECLUSTER,
			"open %.80s: it is of the member %s, but the %s says %.63s", opts->data_dir,
			own->name, by, name);
	}
	if (cluster_id != NULL &&
		memcmp(own->cluster_id, cluster_id, sizeof own->cluster_id) != 0) {
		return blx__error_set(error, BLX_ECLUSTER,
			"open %.80s: its member is of another cluster than the %s: omit the %s, or "
			"choose an empty "
			"directory",
			opts->data_dir, by, by);
	}
	return 0;
}

/* own NULL: the directory has no member. A token that is malformed matters only to a join. */
static int check_token(const blx_node_opts *opts, const struct blx__identity *own, blx_error *error)
{
	struct blx__invite invite;
	bool is_reusable;
	int rv = 0;

	if (opts->token == NULL || blx__invite_parse(opts->token, &invite) != 0) {
		return 0;
	}
	is_reusable = invite.name[0] == BLX__INVITE_REUSABLE;
	if (own != NULL) {
		rv = check_identity(opts, own, is_reusable ? own->name : invite.name,
			invite.cluster_id, "token", error);
	} else if (!is_reusable && opts->name != NULL && strcmp(opts->name, invite.name) != 0) {
		rv = blx__error_set(error, BLX_EINVAL, "join: the token is for %s, not for %.63s",
			invite.name, opts->name);
	}
	blx__wipe(&invite, sizeof invite);
	return rv;
}

/* A crash may have come between the identity and the removal of the bundle. */
static int check_bundle(
	const blx_node_opts *opts, const struct blx__identity *own, blx_error *error)
{
	const struct blx__files *files = &blx__files_posix;
	uint8_t id[BLX__CLUSTER_ID_LEN];
	struct blx__found_opts founding;
	struct blx__bundle bundle;
	int rv;

	if (opts->bundle == NULL || blx__bundle_read(files, opts->bundle, &bundle, NULL) != 0) {
		return 0;
	}
	founding = (struct blx__found_opts){.name = bundle.name,
		.cluster = bundle.cluster,
		.founders = bundle.founders,
		.count = bundle.count};
	rv = blx__found_cluster_id(&founding, id, error);
	rv = rv != 0 ? rv : check_identity(opts, own, bundle.name, id, "bundle", error);
	if (rv == 0) {
		(void)files->ops->remove(files, opts->bundle, NULL);
	}
	blx__bundle_finish(&bundle);
	return rv;
}

/* Not an error, because blx_member_set_address() must not break the next start. */
static void warn_of_address(const blx_node_opts *opts, const struct blx__identity *own)
{
	if (opts->address != NULL && strcmp(opts->address, own->address) != 0) {
		blx__log(BLX__LOG_WARN, "node",
			"%s has the address %s in its directory, and ignores the option %.80s, "
			"which counts only at the first start; see blx_member_set_address()",
			own->name, own->address, opts->address);
	}
}

int blx__first_start(const blx_node_opts *opts, blx_error *error)
{
	int ways = (opts->token != NULL) + (opts->bundle != NULL) +
		   ((opts->flags & BLX_NODE_BOOTSTRAP) != 0);
	struct blx__identity own;
	int rv;

	if (ways > 1) {
		return blx__error_set(error, BLX_EINVAL,
			"create a member: give only one of a token, a bundle and "
			"BLX_NODE_BOOTSTRAP");
	}
	if (ways == 0 && opts->name == NULL) {
		return 0;
	}
	rv = blx__identity_read(&blx__files_posix, opts->data_dir, &own, error);
	if (rv == BLX_ENOENT && ways == 1) {
		rv = check_token(opts, NULL, error);
		return rv != 0 ? rv : make_dir(opts, error);
	}
	if (rv == 0 && opts->name != NULL) {
		rv = check_identity(opts, &own, opts->name, NULL, "option name", error);
	}
	rv = rv != 0 ? rv : check_token(opts, &own, error);
	rv = rv != 0 ? rv : check_bundle(opts, &own, error);
	if (rv == 0) {
		warn_of_address(opts, &own);
	}
	return rv;
}
