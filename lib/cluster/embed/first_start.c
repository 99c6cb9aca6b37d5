/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Founding and joining write the identity last, and can be repeated. So the identity alone decides
 * whether this is the first start. A token works once. A bootstrap, or a copy of a bundle, would
 * work again after the loss of the directory, so these look for signs of an earlier member.
 */
#include "cluster/embed/first_start.h"

#include "cluster/embed/earlier.h"
#include "cluster/embed/lookout.h"
#include "cluster/net/identity.h"
#include "cluster/offline/bundle.h"
#include "cluster/offline/ancestors_file.h"
#include "cluster/raft/members.h"
#include "core/base/error.h"
#include "core/base/log.h"
#include "core/os/data_path.h"
#include "core/os/files.h"
#include "store/request/invite.h"

#include <stdio.h>
#include <string.h>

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
	rv = blx__earlier_check(opts, error);
	return rv != 0 ? rv : blx_cluster_init(&init, error);
}

/* A join uses up the token and fixes the address, so the member must be able to listen there.
 * blx_cluster_join() refuses an address that is malformed. */
static int join(const blx_node_opts *opts, blx_error *error)
{
	blx_join_opts join_opts = {.size = sizeof join_opts,
		.data_dir = opts->data_dir,
		.token = opts->token,
		.address = opts->address,
		.timeout_ms = opts->join_timeout_ms};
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

static int init_from_bundle(const blx_node_opts *opts, blx_error *error)
{
	blx_init_opts init = {.size = sizeof init,
		.data_dir = opts->data_dir,
		.name = opts->name,
		.from = opts->bundle};
	int rv = blx__earlier_check(opts, error);

	return rv != 0 ? rv : blx_cluster_init(&init, error);
}

static int make_dir(const blx_node_opts *opts, blx_error *error)
{
	return opts->token != NULL    ? join(opts, error)
	       : opts->bundle != NULL ? init_from_bundle(opts, error)
				      : bootstrap(opts, error);
}

/* ---- later starts ---------------------------------------------------------------- */

/* by: the option that has the name. */
static int check_name(const blx_node_opts *opts, const struct blx__identity *own, const char *name,
	const char *by, blx_error *error)
{
	return strcmp(own->name, name) == 0
		       ? 0
		       : blx__error_set(error, BLX_ECLUSTER,
				 "open %.80s: it is of the member %s, but the %s says %.63s",
				 opts->data_dir, own->name, by, name);
}

/* The remedy keeps the option, because without it the directory's cluster would run. */
static int refuse_dir(
	const blx_node_opts *opts, const char *cause, const char *by, blx_error *error)
{
	return blx__error_set(error, BLX_ECLUSTER,
		"open %.80s: %s; to enter the %s's cluster, move the directory away, "
		"and start again with the %s",
		opts->data_dir, cause, by, by);
}

/* A recovery makes another cluster, and leaves the daemon's options as they are. */
static int check_other_cluster(const blx_node_opts *opts, const struct blx__identity *own,
	const struct blx__invite *invite, blx_error *error)
{
	if (!blx__ancestors_file_has(
		    &blx__files_posix, opts->data_dir, own->cluster_id, invite->cluster_id)) {
		return refuse_dir(
			opts, "its member is of another cluster than the token", "token", error);
	}
	blx__log(BLX__LOG_INFO, "node",
		"%s ignores its token, because its cluster was recovered from that of the token",
		own->name);
	return 0;
}

static int check_invite(const blx_node_opts *opts, const struct blx__identity *own,
	const struct blx__invite *invite, blx_error *error)
{
	if (memcmp(own->cluster_id, invite->cluster_id, sizeof own->cluster_id) != 0) {
		return check_other_cluster(opts, own, invite, error);
	}
	if (invite->name[0] == BLX__INVITE_REUSABLE) {
		return 0;
	}
	if (check_name(opts, own, invite->name, "token", error) != 0) {
		return BLX_ECLUSTER;
	}
	/* No token is made for the name of a member, so the cluster has removed this founder. An
	 * old copy of its directory may not know that, and may even have a majority alone. */
	return own->id < BLX__MEMBER_JOINED_ID_MIN
		       ? refuse_dir(opts,
				 "it holds an initial member that the token's cluster has removed",
				 "token", error)
		       : 0;
}

/* A member that has joined does not need its token any more. A founder was given one to join. */
static int check_damaged_token(
	const blx_node_opts *opts, const struct blx__identity *own, blx_error *error)
{
	if (own->id < BLX__MEMBER_JOINED_ID_MIN) {
		return blx__error_set(error, BLX_EINVAL,
			"open %.80s: cannot read the token, so it may be of another cluster: copy "
			"all of it",
			opts->data_dir);
	}
	blx__log(BLX__LOG_WARN, "node",
		"%s cannot read its token, and so cannot check that it is in the token's cluster",
		own->name);
	return 0;
}

static int check_token(const blx_node_opts *opts, const struct blx__identity *own, blx_error *error)
{
	struct blx__invite invite;
	int rv;

	if (blx__invite_parse(opts->token, &invite) != 0) {
		return blx__invite_is_meant(opts->token) ? check_damaged_token(opts, own, error)
							 : 0;
	}
	rv = check_invite(opts, own, &invite, error);
	blx__wipe(&invite, sizeof invite);
	return rv;
}

/* A crash may have come between the identity and the removal of the bundle. */
static int check_bundle(
	const blx_node_opts *opts, const struct blx__identity *own, blx_error *error)
{
	const struct blx__files *files = &blx__files_posix;
	struct blx__found_opts founding;
	struct blx__bundle bundle;
	int rv;

	if (blx__bundle_read(files, opts->bundle, &bundle, NULL) != 0) {
		return 0;
	}
	founding = blx__bundle_founding(&bundle);
	rv = check_name(opts, own, bundle.name, "bundle", error);
	if (rv == 0 && !blx__found_is_cluster_of(&founding, own)) {
		rv = refuse_dir(
			opts, "its member is of another cluster than the bundle", "bundle", error);
	}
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

static int check_dir(const blx_node_opts *opts, const struct blx__identity *own, blx_error *error)
{
	int rv = opts->name != NULL ? check_name(opts, own, opts->name, "option name", error) : 0;

	if (rv == 0 && opts->token != NULL) {
		rv = check_token(opts, own, error);
	}
	if (rv == 0 && opts->bundle != NULL) {
		rv = check_bundle(opts, own, error);
	}
	if (rv == 0) {
		warn_of_address(opts, own);
	}
	return rv;
}

static int make_or_check(
	const blx_node_opts *opts, const struct blx__data_dir *dir, bool may_make, blx_error *error)
{
	struct blx__identity own;
	int rv = blx__identity_read(&blx__files_posix, opts->data_dir, &own, error);

	if (rv == 0) {
		rv = check_dir(opts, &own, error);
	} else if (rv == BLX_ENOENT && may_make) {
		rv = make_dir(opts, error);
		if (rv == 0) {
			blx__data_dir_adopt(dir);
		}
	}
	if (rv == 0 && may_make) {
		blx__earlier_leave_sign(opts, dir);
	}
	return rv;
}

int blx__first_start(const blx_node_opts *opts, blx_error *error)
{
	int ways = (opts->token != NULL) + (opts->bundle != NULL) +
		   ((opts->flags & BLX_NODE_BOOTSTRAP) != 0);
	struct blx__first_dir first;
	int rv;

	if (ways > 1) {
		return blx__error_set(error, BLX_EINVAL,
			"create a member: give only one of a token, a bundle and "
			"BLX_NODE_BOOTSTRAP");
	}
	if (ways == 0 && opts->name == NULL) {
		return 0;
	}
	blx__first_dir_begin(&first, opts->data_dir);
	rv = make_or_check(opts, &first.dir, ways == 1, error);
	blx__first_dir_end(&first);
	return rv;
}
