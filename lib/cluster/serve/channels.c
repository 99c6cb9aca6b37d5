/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/serve/channels.h"

#include "cluster/group/group.h"
#include "cluster/serve/channel_kinds.h"
#include "cluster/serve/forward.h"
#include "cluster/serve/relay.h"
#include "core/base/assert.h"
#include "core/base/log_event.h"
#include "core/base/mem.h"

#include <stdio.h>
#include <string.h>

/* Each transfer of a program puts a piece before the heartbeats on this host's link. A reader that
 * has been silent for this time counts as gone. */
#define PROGRAM_READERS_MAX 4
#define READER_SILENCE_MS   5000

enum state { OPEN = 0, CUT, CLOSING };

struct channel {
	struct blx__list link;
	enum state state;
	struct blx__subject subject;
	uint64_t id;
	struct blx__channel_spec spec;
	uint64_t used_ms; /* of the last request */
	struct blx__relay relay;
};

static struct channel *channel_of(struct blx__list *link)
{
	return blx__container_of(link, struct channel, link);
}

static struct channel *find(
	struct blx__channels *channels, const struct blx__subject *subject, uint64_t id)
{
	struct blx__list *link;

	blx__list_foreach (link, &channels->all) {
		struct channel *channel = channel_of(link);

		if (channel->state != CLOSING && channel->id == id &&
			blx__subject_equal(&channel->subject, subject)) {
			return channel;
		}
	}
	return NULL;
}

/* ---- the end of a channel ---------------------------------------------------------- */

static void cut(struct channel *channel, enum state state, int code, const char *text)
{
	blx_error why = BLX_ERROR_INIT;

	PRE(state != OPEN);

	(void)blx__error_set(&why, code, "%s", text);
	channel->state = state;
	blx__relay_cut(&channel->relay, &why);
}

/* Frees the channels whose connections have closed. */
static void sweep(struct blx__channels *channels)
{
	struct blx__list *link;
	struct blx__list *tmp;

	blx__list_foreach_safe (link, tmp, &channels->all) {
		struct channel *channel = channel_of(link);

		if (channel->state == CLOSING && channel->relay.stream == NULL) {
			blx__list_remove(link);
			channels->uploads += channel->spec.kind == BLX__CHANNEL_PROGRAM_WRITE;
			blx__relay_finish(&channel->relay);
			blx__free(channel);
		}
	}
}

static int check_again(struct blx__group *group, const struct channel *channel, blx_error *error)
{
	struct blx__buf line;
	int rv = blx__channel_permit(group, &channel->spec, &channel->subject, error);

	blx__buf_init(&line);
	if (rv == 0 && blx__channel_row(channel->spec.kind)->needs_rest) {
		rv = blx__channel_compose(group, &channel->spec, &line, error);
	}
	blx__buf_finish(&line);
	return rv;
}

void blx__channels_poll(struct blx__channels *channels)
{
	if (!blx__list_empty(&channels->all) &&
		channels->checked_revision !=
			blx__machine_revision(blx__group_machine(channels->group))) {
		blx__channels_check(channels);
	}
}

void blx__channels_check(struct blx__channels *channels)
{
	struct blx__group *group = channels->group;
	struct blx__list *link;

	channels->checked_revision = blx__machine_revision(blx__group_machine(group));
	blx__list_foreach (link, &channels->all) {
		struct channel *channel = channel_of(link);
		blx_error why = BLX_ERROR_INIT;

		if (channel->state == OPEN && check_again(group, channel, &why) != 0) {
			cut(channel, CUT, why.code, why.message);
		}
	}
}

void blx__channels_tick(struct blx__channels *channels)
{
	struct blx__list *link;

	blx__list_foreach (link, &channels->all) {
		struct channel *channel = channel_of(link);
		uint32_t idle_ms = blx__channel_row(channel->spec.kind)->idle_ms;

		if (channel->state != CLOSING &&
			blx__mono_ms(blx__group_env(channels->group)) - channel->used_ms >
				(idle_ms != 0 ? idle_ms : BLX__CHANNELS_IDLE_MS)) {
			cut(channel, CLOSING, BLX_ESESSION, "the channel was idle for too long");
		}
	}
	sweep(channels);
}

bool blx__channels_stop(struct blx__channels *channels)
{
	struct blx__list *link;

	blx__list_foreach (link, &channels->all) {
		cut(channel_of(link), CLOSING, BLX_ESESSION, "the member is stopping");
	}
	sweep(channels);
	return blx__list_empty(&channels->all);
}

/* ---- opening ----------------------------------------------------------------------- */

static int check_room(
	struct blx__channels *channels, const struct blx__subject *subject, blx_error *error)
{
	struct blx__list *link;
	unsigned all = 0;
	unsigned users = 0;
	unsigned own = 0;

	sweep(channels);
	blx__list_foreach (link, &channels->all) {
		const struct channel *channel = channel_of(link);
		bool is_counted = channel->state != CLOSING && !channel->subject.is_admin;

		all++;
		users += is_counted;
		own += is_counted && blx__subject_equal(&channel->subject, subject);
	}
	if (!subject->is_admin && own >= BLX__CHANNELS_SUBJECT_MAX) {
		return blx__error_set(error, BLX_EBUSY,
			"this user or client has %u channels there; close one, or wait a minute",
			own);
	}
	if (all >= BLX__CHANNELS_MAX || (!subject->is_admin && users >= BLX__CHANNELS_USERS_MAX)) {
		return blx__error_set(
			error, BLX_EBUSY, "the member has too many channels; try again later");
	}
	return 0;
}

/* Cuts the older channels of the same kind, name and program. */
static void take_over(struct blx__channels *channels, const struct channel *newer)
{
	char who[BLX__SUBJECT_TEXT_SIZE];
	char text[sizeof who + 32];
	struct blx__list *link;

	(void)snprintf(text, sizeof text, "%s has taken over the channel",
		blx__subject_text(&newer->subject, who));
	blx__list_foreach (link, &channels->all) {
		struct channel *channel = channel_of(link);

		if (channel->state == OPEN && channel->spec.kind == newer->spec.kind &&
			strcmp(channel->spec.name, newer->spec.name) == 0 &&
			strcmp(channel->spec.digest, newer->spec.digest) == 0) {
			cut(channel, CUT, BLX_EINUSE, text);
		}
	}
}

static const char *origin_of(const struct blx__channels *channels, struct blx__subject subject,
	char ret_origin[BLX__SUBJECT_ORIGIN_SIZE])
{
	if (subject.member[0] == '\0') {
		(void)snprintf(subject.member, sizeof subject.member, "%s",
			blx__group_own_name(channels->group));
	}
	(void)blx__subject_origin(&subject, ret_origin);
	return ret_origin;
}

/* Only the helper sees the command, so the helper logs it. */
static int sign(const struct blx__channels *channels, const struct blx__subject *subject,
	struct blx__buf *line, blx_error *error)
{
	char who[BLX__SUBJECT_TEXT_SIZE];
	char origin[BLX__SUBJECT_ORIGIN_SIZE];

	return blx__channel_sign(line, blx__subject_text(subject, who),
		       origin_of(channels, *subject, origin)) == 0
		       ? 0
		       : blx__error_set(error, BLX_ENOMEM, "the member is out of memory");
}

static void log_opened(const struct blx__channels *channels, const struct channel *channel)
{
	const char *own = blx__group_own_name(channels->group);
	char who[BLX__SUBJECT_TEXT_SIZE];
	char origin[BLX__SUBJECT_ORIGIN_SIZE];
	char what[BLX_NAME_SIZE + 32];
	struct blx__log_field fields[] = {{"SUBJECT", blx__subject_text(&channel->subject, who)},
		{"ORIGIN", origin_of(channels, channel->subject, origin)}, {"OPERATION", what}};

	(void)snprintf(what, sizeof what, "%s %s", blx__channel_row(channel->spec.kind)->what,
		channel->spec.name);
	blx__log_event(BLX__LOGGED(REQUEST, own, .service = channel->spec.name, .more = fields,
			       .more_count = sizeof fields / sizeof fields[0]),
		"%s: %s at %s asked to %s", own, who, origin, what);
}

/* Takes the memory of line. */
static int start(struct blx__channels *channels, const struct blx__subject *subject,
	const struct blx__channel_ask *ask, struct blx__buf *line, blx_error *error)
{
	const struct blx__channel_row *row = blx__channel_row(ask->spec.kind);
	const char *path = row->is_of_logs ? channels->logs_socket : channels->vm_socket;
	struct blx__env *env = blx__group_env(channels->group);
	struct channel *channel;

	if (path == NULL) {
		return blx__error_set(error, BLX_ENOSYS, "that member runs no services");
	}
	channel = blx__malloc(sizeof *channel);
	if (channel == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "the member is out of memory");
	}
	*channel = (struct channel){.subject = *subject,
		.id = ask->id,
		.spec = ask->spec,
		.used_ms = blx__mono_ms(env)};
	blx__list_init(&channel->link);
	if (row->is_two_way && !row->is_shared) {
		take_over(channels, channel);
	}
	if (row->is_logged) {
		log_opened(channels, channel);
	}
	blx__list_push_back(&channels->all, &channel->link);
	blx__relay_open(&channel->relay, env, row->socket != NULL ? row->socket : path, line);
	return 0;
}

static int open_channel(struct blx__channels *channels, const struct blx__subject *subject,
	const struct blx__channel_ask *ask, blx_error *error)
{
	struct blx__buf line;
	int rv;

	if (blx__channel_row(ask->spec.kind) == NULL) {
		return blx__error_set(error, BLX_ENOSYS,
			"the member does not know this kind of channel; update it");
	}
	blx__buf_init(&line);
	rv = blx__channel_permit(channels->group, &ask->spec, subject, error);
	if (rv == 0) {
		rv = check_room(channels, subject, error);
	}
	if (rv == 0) {
		rv = blx__channel_compose(channels->group, &ask->spec, &line, error);
	}
	if (rv == 0 && ask->spec.kind == BLX__CHANNEL_EXEC) {
		rv = sign(channels, subject, &line, error);
	}
	if (rv == 0) {
		rv = start(channels, subject, ask, &line, error);
	}
	blx__buf_finish(&line);
	return rv;
}

/* ---- requests ---------------------------------------------------------------------- */

/* The first read brings the helper's answer, so a member that lacks the program is never busy. */
static bool is_one_reader_too_many(
	struct blx__channels *channels, const struct channel *newer, uint64_t offset)
{
	struct blx__list *link;
	unsigned readers = 0;

	if (newer->spec.kind != BLX__CHANNEL_PROGRAM_READ || newer->relay.in_offset > 0 ||
		offset == 0) {
		return false;
	}
	blx__list_foreach (link, &channels->all) {
		const struct channel *channel = channel_of(link);

		readers += channel->state == OPEN && channel->spec.kind == newer->spec.kind &&
			   channel->relay.in_offset > 0 &&
			   newer->used_ms - channel->used_ms < READER_SILENCE_MS;
	}
	return readers >= PROGRAM_READERS_MAX;
}

static void transfer(struct blx__channels *channels, struct channel *channel,
	struct blx__request *request, const struct blx__channel_ask *ask)
{
	blx_error why = BLX_ERROR_INIT;

	/* The same user may be an administrator at one member only. */
	if (channel->subject.is_admin != request->subject.is_admin &&
		blx__channel_permit(channels->group, &channel->spec, &request->subject, &why) !=
			0) {
		blx__request_fail(request, why.code, "%s", why.message);
		return;
	}
	channel->used_ms = blx__mono_ms(blx__group_env(channels->group));
	if (is_one_reader_too_many(channels, channel, ask->offset)) {
		blx__request_fail(request, BLX_EBUSY, "the member sends enough programs already");
	} else if (ask->step == BLX__CHANNEL_READ) {
		blx__relay_read(&channel->relay, request, ask);
	} else if (blx__channel_row(channel->spec.kind)->is_two_way) {
		blx__relay_write(&channel->relay, request, ask);
	} else {
		blx__request_fail(request, BLX_EINVAL, "this channel can only be read");
	}
}

static void perform(struct blx__channels *channels, struct blx__request *request,
	const struct blx__channel_ask *ask)
{
	struct channel *channel = find(channels, &request->subject, ask->id);
	blx_error why = BLX_ERROR_INIT;

	if (ask->step == BLX__CHANNEL_OPEN) {
		if (channel == NULL && open_channel(channels, &request->subject, ask, &why) != 0) {
			blx__request_fail(request, why.code, "%s", why.message);
			return;
		}
	} else if (ask->step == BLX__CHANNEL_CLOSE) {
		if (channel != NULL) {
			cut(channel, CLOSING, BLX_ESESSION, "the channel was closed");
		}
	} else if (channel != NULL) {
		transfer(channels, channel, request, ask);
		return;
	} else {
		blx__request_fail(request, BLX_ESESSION,
			"the channel has ended: it was idle, or the member was restarted");
		return;
	}
	blx__request_finish(request, &(struct blx__response){.code = 0});
}

void blx__channels_add(struct blx__channels *channels, struct blx__request *request)
{
	struct blx__channel_ask ask;

	PRE(request->op == BLX__OP_CHANNEL);

	if (blx__channel_ask_get(request->body, request->body_len, &ask) != 0) {
		blx__request_fail(request, BLX_EPROTO, "the request for a channel is malformed");
	} else if (!blx__forward_to(channels->group, request, ask.node)) {
		blx__channels_poll(channels);
		perform(channels, request, &ask);
	}
}

/* ---- creation and destruction ------------------------------------------------------ */

void blx__channels_init(struct blx__channels *channels, struct blx__group *group)
{
	*channels = (struct blx__channels){.group = group};
	blx__list_init(&channels->all);
}

int blx__channels_sockets(struct blx__channels *channels, const char *vm, const char *logs)
{
	PRE(channels->vm_socket == NULL && channels->logs_socket == NULL);

	channels->vm_socket = vm != NULL ? blx__strdup(vm) : NULL;
	channels->logs_socket = logs != NULL ? blx__strdup(logs) : NULL;
	return (vm != NULL && channels->vm_socket == NULL) ||
			       (logs != NULL && channels->logs_socket == NULL)
		       ? BLX_ENOMEM
		       : 0;
}

void blx__channels_finish(struct blx__channels *channels)
{
	PRE(blx__list_empty(&channels->all));

	blx__free(channels->vm_socket);
	blx__free(channels->logs_socket);
}
