/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/member/data_socket.h"

#include "core/base/assert.h"
#include "core/base/mem.h"
#include "core/os/text_file.h"
#include "store/kv/json.h"
#include "store/record/service/leftovers.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static const char *verb_name(enum blx__data_verb verb)
{
	static const char *const names[] = {
		"survey", "stamp", "close", "can-send", "can-receive", "send", "receive"};

	PRE(verb < sizeof names / sizeof names[0]);

	return names[verb];
}

static json_t *encode_copy(const struct blx__data_socket *helper, const struct blx__data_call *call)
{
	const struct blx__migration *migration = call->migration;
	const char *port = strrchr(helper->address, ':');
	size_t brackets = helper->address[0] == '[';

	PRE(port != NULL && (size_t)(port - helper->address) >= 2 * brackets);

	return json_pack("{s:o*, s:s, s:s, s:s, s:b, s:b, s:I, s:s%, s:i, s:i}", "user",
		json_string(call->user), "migration", call->migration_id, "key",
		call->verb == BLX__DATA_SEND ? migration->target_key : migration->source_key,
		"address", migration->address, "replace", migration->replace_disks, "last",
		migration->state == BLX_MIGRATION_STOPPING, "bandwidth",
		(json_int_t)migration->bandwidth, "host", helper->address + brackets,
		(size_t)(port - helper->address) - 2 * brackets, "first_port", helper->ports.first,
		"last_port", helper->ports.last);
}

static int encode_call(struct blx__buf *buf, const struct blx__data_socket *helper,
	const struct blx__data_call *call)
{
	const struct blx__data_claim *claim = &call->claim;
	json_t *root = json_pack(
		"{s:s, s:s, s:s, s:s*, s:s, s:s, s:i, s:s*, s:b, s:b, s:I, s:{s:I, s:I, s:s, s:s}}",
		"verb", verb_name(call->verb), "service", claim->service, "node", claim->node,
		"cluster", claim->cluster, "unit", call->unit, "path", claim->path, "kind",
		(int)claim->kind, "drbd", call->drbd, "accepted", claim->is_accepted, "has_run",
		claim->has_run, "epoch", (json_int_t)claim->epoch, "stamp", "id",
		(json_int_t)claim->stamp.id, "serial", (json_int_t)claim->stamp.serial, "node",
		claim->stamp.node, "identity", claim->stamp.identity);
	bool is_whole = root != NULL &&
			(call->migration == NULL ||
				json_object_update_new(root, encode_copy(helper, call)) == 0);
	BLX__CLEANUP_FREE char *text = is_whole ? blx__json_text(root, JSON_COMPACT) : NULL;

	json_decref(root);
	if (text == NULL) {
		return BLX_ENOMEM;
	}
	blx__buf_append(buf, text, strlen(text));
	blx__buf_append(buf, "\n", 1);
	return blx__buf_ok(buf) ? 0 : BLX_ENOMEM;
}

/* ---- answers -------------------------------------------------------------------- */

/* Strings go into records and logs, so they must stay valid UTF-8 wherever they are cut. */
static void decode_string(const json_t *root, const char *key, char *ret_text, size_t size)
{
	const char *text = json_string_value(json_object_get(root, key));

	memset(ret_text, 0, size);
	for (size_t i = 0; text != NULL && text[i] != '\0' && i + 1 < size; i++) {
		ret_text[i] = (char)(text[i] >= ' ' && text[i] <= '~' ? text[i] : '?');
	}
}

/* Returns -1 for anything but an integer from 0 to max. */
static int64_t decode_number(const json_t *root, const char *key, int64_t max)
{
	const json_t *value = json_object_get(root, key);
	int64_t number = json_is_integer(value) ? json_integer_value(value) : -1;

	return number >= 0 && number <= max ? number : -1;
}

/* Takes a line of progress, or the answer. */
static bool decode_copy(const json_t *root, struct blx__data_call *call)
{
	struct blx__data_result *result = &call->result;
	int64_t copied = decode_number(root, "copied", BLX__STAMP_NUMBER_MAX);
	int64_t total = decode_number(root, "total", BLX__STAMP_NUMBER_MAX);

	result->copied = copied >= 0 ? copied : result->copied;
	result->total = total >= 0 ? total : result->total;
	decode_string(root, "key", result->key, sizeof result->key);
	if (json_object_get(root, "address") != NULL) {
		decode_string(root, "address", result->address, sizeof result->address);
	}
	return call->verb >= BLX__DATA_SEND || result->key[0] != '\0';
}

static bool decode_result(const json_t *root, struct blx__data_call *call)
{
	const json_t *stamp = json_object_get(root, "stamp");
	struct blx__data_result *result = &call->result;

	if (call->migration != NULL) {
		return decode_copy(root, call);
	}
	result->refusal = (int)decode_number(root, "refusal", BLX__DATA_PARTIAL);
	result->content = (int)decode_number(root, "content", BLX__CONTENT_HIDDEN);
	result->is_noauto = json_is_true(json_object_get(root, "noauto"));
	decode_string(root, "why", result->why, sizeof result->why);
	if (call->verb == BLX__DATA_SURVEY || result->refusal != BLX__DATA_PASSES) {
		return result->refusal >= 0 && result->content >= 0;
	}
	result->stamp.id = decode_number(stamp, "id", BLX__STAMP_NUMBER_MAX);
	result->stamp.serial = decode_number(stamp, "serial", BLX__STAMP_NUMBER_MAX);
	decode_string(stamp, "identity", result->stamp.identity, sizeof result->stamp.identity);
	(void)strncpy(result->stamp.node, call->claim.node, sizeof result->stamp.node - 1);
	return result->content >= 0 && result->stamp.id > 0 && result->stamp.serial > 0;
}

static bool take_line(void *data, const void *line, size_t len, blx_error *error)
{
	bool nomem;
	json_t *root = blx__json_parse(line, len, 0, &nomem);
	const char *code = json_string_value(json_object_get(root, "code"));
	const json_t *progress = json_object_get(root, "progress");
	struct blx__data_call *call = data;
	char message[BLX__DETAIL_MAX];

	if (progress != NULL && call->migration != NULL) {
		(void)decode_copy(progress, call);
		json_decref(root);
		call->progress(call);
		return false;
	}
	if (code != NULL && strcmp(code, blx_err_name(BLX_OK)) != 0) {
		decode_string(root, "message", message, sizeof message);
		(void)blx__error_set(error, BLX_EFAILED, "%s", message);
	} else if (code == NULL || !decode_result(root, data)) {
		(void)blx__error_set(error, nomem ? BLX_ENOMEM : BLX_EPROTO, "%s",
			nomem ? "out of memory"
			      : "blixard-helper has sent a line that is not valid");
	}
	json_decref(root);
	return true;
}

/* ---- the table ------------------------------------------------------------------ */

static void on_done(void *data, const blx_error *error)
{
	struct blx__data_call *call = data;

	call->done(call, error);
}

static int op_call(struct blx__data_dirs *dirs, struct blx__data_call *call, blx_error *error)
{
	const struct blx__helper_request request = {.verb = verb_name(call->verb),
		.name = call->claim.path,
		.timeout_ms = call->timeout_ms,
		.take_line = take_line,
		.done = on_done,
		.data = call};
	struct blx__helper_talk *talk = NULL;
	struct blx__buf line = {.data = NULL};
	int rv;

	if (encode_call(&line, (struct blx__data_socket *)dirs, call) != 0) {
		blx__buf_finish(&line);
		return blx__error_set(error, BLX_ENOMEM, "%s: out of memory", call->claim.service);
	}
	rv = blx__helper_ask(
		&((struct blx__data_socket *)dirs)->socket, &request, &line, &talk, error);
	call->impl = talk;
	return rv;
}

static void op_cancel(struct blx__data_dirs *dirs, struct blx__data_call *call)
{
	blx__helper_hang_up(call->impl);
}

/* BLX_EINVAL: the file is gone, or is no stamp. */
static int read_kept(int dir_fd, const char *name, struct blx__kept_stamp *ret_stamp)
{
	char text[BLX__KEPT_STAMP_SIZE];
	struct stat stat;
	ssize_t len;
	int errnum;
	int fd;

	if (fstatat(dir_fd, name, &stat, AT_SYMLINK_NOFOLLOW) != 0) {
		return errno == ENOENT ? BLX_EINVAL : BLX_EIO;
	}
	if (!S_ISREG(stat.st_mode) || stat.st_size >= BLX__KEPT_STAMP_SIZE) {
		return BLX_EINVAL;
	}
	fd = openat(dir_fd, name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
	len = fd >= 0 ? read(fd, text, sizeof text - 1) : -1;
	errnum = errno;
	if (fd >= 0) {
		(void)close(fd);
	}
	if (len < 0) {
		return errnum == ENOENT ? BLX_EINVAL : errnum == EACCES ? BLX_EPERM : BLX_EIO;
	}
	text[len] = '\0';
	return len == stat.st_size ? blx__kept_stamp_decode(text, ret_stamp) : BLX_EIO;
}

int blx__kept_stamps_read(
	const char *path, void (*cb)(const struct blx__kept_stamp *stamp, void *data), void *data)
{
	DIR *dir = opendir(path);
	struct blx__kept_stamp stamp;
	int rv = 0;

	if (dir == NULL) {
		return errno == ENOENT ? 0 : blx__code_of_errno(errno);
	}
	while (rv == 0 || rv == BLX_EINVAL) {
		const struct dirent *entry;

		errno = 0;
		entry = readdir(dir);
		if (entry == NULL) {
			rv = errno != 0 ? BLX_EIO : 0;
			break;
		}
		rv = entry->d_name[0] != '.' ? read_kept(dirfd(dir), entry->d_name, &stamp)
					     : BLX_EINVAL;
		if (rv == 0) {
			cb(&stamp, data);
		}
	}
	(void)closedir(dir);
	return rv;
}

/* It needs no helper, because a host without data may have none. */
static int op_each_kept(struct blx__data_dirs *dirs,
	void (*cb)(const struct blx__kept_stamp *stamp, void *data), void *data)
{
	return blx__kept_stamps_read(BLX__KEPT_STAMPS_DIR, cb, data);
}

void blx__data_socket_init(struct blx__data_socket *helper, struct blx__env *env, const char *path)
{
	static const struct blx__data_dirs_ops ops = {
		.call = op_call, .cancel = op_cancel, .each_kept = op_each_kept};

	*helper = (struct blx__data_socket){.dirs.ops = &ops,
		.socket = {.env = env, .path = path, .unit = "blixard-data.socket"}};
}
