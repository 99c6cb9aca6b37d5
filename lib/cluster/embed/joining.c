/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Joining a running cluster. The key is written before the token is used, and the identity last. An
 * interrupted call can therefore be repeated: the cluster recognizes the joiner by its key.
 */
#include <blixard/node.h>
#include <blixard/record.h>

#include "client/handle/join.h"
#include "cluster/embed/founders.h"
#include "cluster/net/identity.h"
#include "cluster/net/keyring_file.h"
#include "cluster/offline/cut_off.h"
#include "cluster/offline/found.h"
#include "cluster/offline/ancestors_file.h"
#include "cluster/raft/members.h"
#include "core/base/buf.h"
#include "core/base/codec.h"
#include "core/base/error.h"
#include "core/base/log.h"
#include "core/base/opts.h"
#include "core/os/files.h"
#include "core/os/uv_env.h"
#include "store/request/invite.h"
#include "store/request/join.h"

#include <stdbool.h>
#include <stdio.h>
#include <string.h>

void blx_join_opts_init(blx_join_opts *opts)
{
	if (opts != NULL) {
		*opts = (blx_join_opts)BLX_JOIN_OPTS_INIT;
	}
}

struct joining {
	const char *dir;
	struct blx__invite invite;
	struct blx__keypair key; /* owned; text NULL: the cluster does not encrypt */
	struct blx__join_opts opts;
	bool is_reusable; /* the token; invite.name is that of the joiner */
};

/* Takes "NAME=" off the address, and makes that the name in the invitation. */
static int name_take(blx_join_opts *opts, struct blx__invite *invite, blx_error *error)
{
	const char *equals = opts->address != NULL ? strchr(opts->address, '=') : NULL;
	bool is_reusable = invite->name[0] == BLX__INVITE_REUSABLE;
	char name[BLX__JOIN_NAME_SIZE + 1] = ""; /* a name that was cut is still too long */

	if (equals == NULL && !is_reusable) {
		return 0;
	}
	if (equals != NULL) {
		(void)snprintf(
			name, sizeof name, "%.*s", (int)(equals - opts->address), opts->address);
		opts->address = equals + 1;
	}
	if (!blx__name_valid(name)) {
		return blx__error_set(error, BLX_EINVAL,
			"join: needs the name of the new member, 1 to 63 of a-z A-Z 0-9 - _ ., as "
			"in the address n2=10.0.0.2:7400");
	}
	if (!is_reusable && strcmp(name, invite->name) != 0) {
		return blx__error_set(error, BLX_EINVAL, "join: the token is for %s, not for %s",
			invite->name, name);
	}
	memcpy(invite->name, name, sizeof invite->name);
	return 0;
}

static int invite_check(const blx_join_opts *opts, struct blx__invite *ret_invite, blx_error *error)
{
	int rv = opts->token != NULL ? blx__invite_parse(opts->token, ret_invite) : BLX_EINVAL;

	if (rv != 0) {
		return blx__error_set(error, rv, "join: %s",
			rv == BLX_EVERSION ? "the token is from a newer version: upgrade this host"
					   : "not the whole text of a token: copy all of it");
	}
	if (ret_invite->role == BLX_TOKEN_REGION) {
		return blx__error_set(error, BLX_EINVAL,
			"join: this token is for a follower cluster, not for a member");
	}
	if (ret_invite->role == BLX_TOKEN_CLIENT) {
		return blx__error_set(
			error, BLX_EINVAL, "join: this token is for a client, not for a member");
	}
	return 0;
}

static int address_check(blx_join_opts *opts, struct blx__invite *invite, blx_error *error)
{
	int rv = name_take(opts, invite, error);

	if (rv != 0) {
		return rv;
	}
	if (!blx__address_valid(opts->address)) {
		return blx__error_set(error, BLX_EINVAL,
			"join: own address \"%s\": must be the HOST:PORT at which the other "
			"members reach this one, with an IPv6 address in brackets",
			opts->address != NULL ? opts->address : "");
	}
	return 0;
}

/* Asks the cluster. */
static int ask(struct joining *joining, bool is_made, struct blx__buf *answer,
	struct blx__joined *ret_joined, blx_error *error)
{
	int rv;

	joining->opts.is_made = is_made;
	rv = blx__join(&joining->opts, answer, error);
	if (rv != 0) {
		return rv;
	}
	if (blx__joined_get(answer->data, answer->len, ret_joined) != 0 ||
		memcmp(ret_joined->cluster_id, joining->invite.cluster_id,
			sizeof ret_joined->cluster_id) != 0) {
		return blx__error_set(error, BLX_EPROTO,
			"join: the answer is malformed, or belongs to another cluster than the "
			"token");
	}
	return 0;
}

static int key_take(struct joining *joining, blx_error *error)
{
	const struct blx__files *files = &blx__files_posix;
	struct blx__pin pin;
	int rv;

	if (joining->invite.hosts[0].pins.count == 0) {
		return 0; /* members that do not encrypt have no keys */
	}
	rv = blx__own_key(files, joining->dir, &pin, error);
	if (rv == 0) {
		rv = blx__keypair_read(files, joining->dir, &joining->key, error);
	}
	if (rv == 0) {
		joining->opts.key = &joining->key;
	}
	return rv;
}

static int secrets_write(const char *dir, const struct blx__joined *joined, blx_error *error)
{
	const struct blx__files *files = &blx__files_posix;
	struct blx__reader keys = blx__reader_of(joined->rest, joined->rest_len);
	int rv = 0;

	if (joined->rest_len > 0) {
		rv = blx__keyring_write(files, dir, &keys, error);
	}
	if (rv == 0 && joined->has_secret) {
		rv = blx__secret_write(files, dir, joined->secret, error);
	}
	return rv;
}

static int identity_write(
	const struct joining *joining, const struct blx__joined *joined, blx_error *error)
{
	struct blx__identity identity = {.id = joined->id};
	struct blx__env *env;
	int rv = blx__uv_env_create(&env, error);

	if (rv != 0) {
		return rv;
	}
	memcpy(identity.cluster_id, joined->cluster_id, sizeof identity.cluster_id);
	(void)snprintf(identity.cluster, sizeof identity.cluster, "%s", joined->cluster);
	(void)snprintf(identity.name, sizeof identity.name, "%s", joining->invite.name);
	(void)snprintf(identity.address, sizeof identity.address, "%s", joining->opts.address);
	rv = blx__found_joined(env, joining->dir, &identity, error);
	blx__uv_env_destroy(env);
	return rv;
}

/* Of two processes that join with one directory, the second would have another key. */
static int ask_locked(struct joining *joining, struct blx__buf *answer,
	struct blx__joined *ret_joined, blx_error *error)
{
	struct blx__file *lock;
	int rv = blx__identity_lock(&blx__files_posix, joining->dir, &lock, error);

	if (rv != 0) {
		return rv;
	}
	rv = key_take(joining, error);
	if (rv == 0) {
		rv = ask(joining, false, answer, ret_joined, error);
	}
	if (rv == 0) {
		rv = secrets_write(joining->dir, ret_joined, error);
	}
	if (rv == 0) {
		rv = blx__ancestors_file_write(&blx__files_posix, joining->dir,
			ret_joined->cluster_id, ret_joined->ancestors, ret_joined->ancestors_count,
			error);
	}
	blx__files_posix.ops->close(lock);
	return rv;
}

static int make_dir(struct joining *joining, blx_error *error)
{
	struct blx__joined joined;
	struct blx__buf answer;
	int rv = blx__files_posix.ops->make_dir(&blx__files_posix, joining->dir, error);

	blx__buf_init(&answer);
	if (rv == 0) {
		rv = ask_locked(joining, &answer, &joined, error);
	}
	if (rv == 0) {
		rv = identity_write(joining, &joined, error);
	}
	blx__buf_finish(&answer);
	return rv;
}

static int refuse_removed(const struct joining *joining, blx_error *error)
{
	return blx__error_set(error, BLX_EREMOVED,
		"join: %s holds a member %s that was removed; move the directory away, and join "
		"with an empty directory",
		joining->dir, joining->invite.name);
}

/* Reports to the cluster that the directory is complete. If this fails, the cluster notices it when
 * the member runs, provided that the member starts in time. */
static int tell(struct joining *joining, blx_error *error)
{
	blx_error why = BLX_ERROR_INIT;
	struct blx__joined joined;
	struct blx__buf answer;
	int rv;

	blx__buf_init(&answer);
	rv = ask(joining, true, &answer, &joined, &why);
	blx__buf_finish(&answer);
	if (rv == BLX_ENOTMEMBER) {
		return refuse_removed(joining, error);
	}
	if (rv == BLX_EEXIST && joining->opts.key != NULL) {
		return blx__error_set(error, BLX_EINUSE,
			"join: %s holds another member %s than the cluster of the token has; join "
			"with an empty directory",
			joining->dir, joining->invite.name);
	}
	if (rv != 0) {
		blx__log(BLX__LOG_WARN, "join",
			"%s has joined, but could not confirm this to the cluster: start the "
			"member within ten minutes (%s)",
			joining->invite.name, why.message);
	}
	return 0;
}

/* The cluster would refuse a member with another key, although its join seemed to succeed. */
static int key_again(struct joining *joining, blx_error *error)
{
	struct blx__pin pin;

	if (joining->invite.hosts[0].pins.count > 0 &&
		blx__keypair_pin(&blx__files_posix, joining->dir, &pin, NULL) == BLX_ENOENT) {
		return blx__error_set(error, BLX_EINUSE,
			"join: %s holds a member whose key is lost: remove %s from the cluster at "
			"another member, delete the directory, and join with a new token",
			joining->dir, joining->invite.name);
	}
	return key_take(joining, error);
}

/* The directory has a member. An earlier call may have been interrupted after its end, or its
 * success was not noticed. */
static int join_again(struct joining *joining, const struct blx__identity *own, blx_error *error)
{
	if (memcmp(own->cluster_id, joining->invite.cluster_id, sizeof own->cluster_id) != 0) {
		return blx__error_set(error, BLX_EINUSE,
			"join: %s holds a member %s of another cluster than the token; move the "
			"directory away, and join with an empty directory",
			joining->dir, own->name);
	}
	if (strcmp(own->name, joining->invite.name) != 0 ||
		strcmp(own->address, joining->opts.address) != 0) {
		return blx__error_set(error, BLX_EINUSE,
			"join: %s has a member already, %s at %s; choose an empty directory",
			joining->dir, own->name, own->address);
	}
	if (own->id < BLX__MEMBER_JOINED_ID_MIN && !joining->is_reusable) {
		return refuse_removed(joining, error); /* no token is made for a member's name */
	}
	return key_again(joining, error);
}

static int join(struct joining *joining, blx_error *error)
{
	struct blx__identity own;
	int rv;

	if (joining->dir != NULL &&
		blx__identity_read(&blx__files_posix, joining->dir, &own, NULL) == 0) {
		rv = join_again(joining, &own, error);
	} else {
		rv = blx__cut_off_check(&blx__files_posix, joining->dir, error);
		rv = rv == 0 ? make_dir(joining, error) : rv;
	}
	return rv != 0 ? rv : tell(joining, error);
}

int blx_cluster_join(const blx_join_opts *user_opts, blx_error *error)
{
	BLX__ENTER(error);

	struct joining joining = {.dir = NULL};
	blx_join_opts opts;
	int rv;

	if (BLX__OPTS(&opts, user_opts, BLX_JOIN_OPTS_INIT, error) != 0) {
		return BLX_EINVAL;
	}
	rv = invite_check(&opts, &joining.invite, error);
	if (rv == 0) {
		joining.is_reusable = joining.invite.name[0] == BLX__INVITE_REUSABLE;
		rv = address_check(&opts, &joining.invite, error);
	}
	if (rv == 0) {
		joining.dir = opts.data_dir;
		joining.opts = (struct blx__join_opts){.invite = &joining.invite,
			.address = opts.address,
			.timeout_ms =
				opts.timeout_ms != 0 ? opts.timeout_ms : BLX_TIMEOUT_DEFAULT_MS};
		rv = join(&joining, error);
	}
	blx__keypair_finish(&joining.key);
	blx__wipe(&joining.invite, sizeof joining.invite);
	return rv;
}
