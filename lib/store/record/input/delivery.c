/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/input/delivery.h"

#include "core/base/shell_word.h"
#include "store/record/input/delivery_parts.h"
#include "store/record/input/file_options.h"
#include "store/record/input/kept.h"
#include "store/record/service/definition.h"
#include "store/record/service/port_variables.h"
#include "store/record/service/ports.h"

#include <stdio.h>

#define AMOUNT_MAX (UINT64_C(1) << 40) /* as in a record */

/* Bits of an input's kind. An earlier blixard-agentd refuses them. */
#define HAS_OPTIONS 0x80U
#define IS_VARIABLE 0x40U

/* Likewise for all but the first of these. The name of the signal and the privileges then follow
 * the limits. */
enum flags {
	IS_RESTART_PENDING = 1,
	HAS_RELOAD = 2,
	HAS_PRIVILEGES = 16,
	FLAGS = IS_RESTART_PENDING | HAS_RELOAD | HAS_PRIVILEGES
};

static const char *dict_of(const struct blx__service *service, enum blx__input_kind kind)
{
	return kind == BLX__INPUT_ENV      ? service->env
	       : kind == BLX__INPUT_SECRET ? service->secrets
					   : service->files;
}

/* A record cuts the message, which must not happen between the quotes of the path. */
static int fail_for_file(const char *path, blx_error *error)
{
	char buffer[64];
	const char *word = blx__shell_word(path, buffer, sizeof buffer);

	return blx__error_set(error, BLX_ENOENT,
		"there is no file %.128s; create it by \"blixard kv put %s - <FILE\"", path,
		word != NULL ? word : "PATH");
}

int blx__delivery_check(
	const struct blx__service *service, const struct blx__tree *tree, blx_error *error)
{
	struct blx__kept_id id = blx__kept_id_of(service);
	size_t len = 0;

	for (size_t i = 0; i < service->groups_count; i++) { /* a plain put can store any name */
		if (!blx__rule_unix_group.ok(service->groups[i])) {
			return blx__error_set(error, BLX_EINVAL, "groups: \"%s\" must be %s",
				service->groups[i], blx__rule_unix_group.must_be);
		}
	}
	for (enum blx__input_kind kind = BLX__INPUT_SECRET; kind <= BLX__INPUT_FILE; kind++) {
		BLX__DICT_FOREACH (name, dict_of(service, kind)) {
			const char *source = blx__dict_value(name);
			const struct blx__item *item = blx__kept_resolve(tree, &id, kind, source);

			if (item == NULL && kind == BLX__INPUT_SECRET) {
				return blx__error_set(error, BLX_ENOENT,
					"there is no secret %.128s; create it by \"blixard secret "
					"put %.128s\"",
					source, source);
			}
			if (item == NULL) {
				return fail_for_file(source, error);
			}
			len += item->value_len;
		}
	}
	return len <= BLX__DELIVERY_SOURCES_BYTES_MAX
		       ? 0
		       : blx__error_set(error, BLX_ETOOBIG,
				 "its secrets and files have %zu bytes, and may have at most %zu",
				 len, BLX__DELIVERY_SOURCES_BYTES_MAX);
}

/* With its NUL, so that the decoder can use the string where it is. */
static void encode_string(struct blx__buf *buf, const char *text)
{
	blx__put_bytes(buf, text, strlen(text) + 1);
}

void blx__delivery_encode_input(struct blx__buf *buf, const struct blx__input *input)
{
	blx__put_u8(buf, (uint8_t)(input->kind | (input->options != NULL ? HAS_OPTIONS : 0) |
				   (input->is_variable ? IS_VARIABLE : 0)));
	encode_string(buf, input->name);
	encode_string(buf, input->text);
	if (input->options != NULL) {
		encode_string(buf, input->options);
	}
	blx__put_bytes(buf, input->data, input->len);
}

static void check_ports(const struct blx__service *service, blx_error *problem)
{
	for (size_t i = 0; problem->code == 0 && i < service->ports_count; i++) {
		if (blx__service_port(service, service->ports[i].name) == 0) {
			(void)blx__error_set(problem, BLX_ENOSPC,
				"this host has found no free number for the port %s",
				service->ports[i].name);
		}
	}
}

static void encode_ports(struct blx__buf *buf, const struct blx__service *service)
{
	char variable[BLX__PORT_VARIABLE_SIZE];
	char number[sizeof "65535"];
	const struct blx__input input = {.kind = BLX__INPUT_ENV, .name = variable, .text = number};

	for (size_t i = 0; i < service->ports_count; i++) {
		blx__port_variable(service->ports[i].name, variable);
		(void)snprintf(number, sizeof number, "%u",
			(unsigned)blx__service_port(service, service->ports[i].name));
		blx__delivery_encode_input(buf, &input);
	}
}

void blx__delivery_encode_head(
	struct blx__buf *buf, const struct blx__service *service, const char *problem)
{
	const char *reload = blx__service_reload(service);
	struct blx__privileges privileges = {.groups_count = 0};

	if (problem[0] == '\0') { /* otherwise nothing starts, and they may be the problem */
		blx__privileges_of(service, &privileges);
	}
	encode_string(buf, problem);
	blx__put_u8(
		buf, (uint8_t)((blx__service_is_restart_pending(service) ? IS_RESTART_PENDING : 0) |
			       (reload != NULL ? HAS_RELOAD : 0) |
			       (BLX__HAS_PRIVILEGES(&privileges) ? HAS_PRIVILEGES : 0)));
	blx__put_u64(buf, (uint64_t)blx__service_limit(service, "cpu"));
	blx__put_u64(buf, (uint64_t)blx__service_limit(service, "memory"));
	if (reload != NULL) {
		encode_string(buf, reload);
	}
	if (BLX__HAS_PRIVILEGES(&privileges)) {
		blx__privileges_encode(buf, &privileges);
	}
}

void blx__delivery_encode_inputs(
	struct blx__buf *buf, const struct blx__service *service, const struct blx__tree *tree)
{
	struct blx__kept_id id = blx__kept_id_of(service);
	char value[BLX__ENV_SIZE];

	for (enum blx__input_kind kind = BLX__INPUT_ENV; kind <= BLX__INPUT_FILE; kind++) {
		BLX__DICT_FOREACH (name, dict_of(service, kind)) {
			const char *text = blx__dict_value(name);
			const struct blx__item *item =
				kind != BLX__INPUT_ENV ? blx__kept_resolve(tree, &id, kind, text)
						       : NULL;
			struct blx__input input = {.kind = kind, .name = name, .text = text};

			if (kind == BLX__INPUT_ENV) {
				(void)blx__ports_expand(service, text, value);
				input.text = value;
			}
			if (item != NULL) {
				input.data = blx__item_value(item);
				input.len = item->value_len;
				input.options = blx__file_options_of(service, name);
				input.is_variable = kind == BLX__INPUT_SECRET &&
						    blx__secret_is_variable(service, name);
			}
			blx__delivery_encode_input(buf, &input);
		}
	}
	if (blx__service_auto_ports(service) > 0) {
		encode_ports(buf, service);
	}
}

void blx__delivery_encode(
	struct blx__buf *buf, const struct blx__service *service, const struct blx__tree *tree)
{
	blx_error problem = BLX_ERROR_INIT;

	(void)blx__delivery_check(service, tree, &problem);
	check_ports(service, &problem);
	blx__delivery_encode_head(buf, service, problem.message);
	if (problem.code == 0) {
		blx__delivery_encode_inputs(buf, service, tree);
	}
}

/* Returns an empty string after a failure. */
static const char *decode_string(struct blx__reader *reader, size_t size)
{
	size_t len;
	const uint8_t *text = blx__get_bytes(reader, size, &len);

	if (text == NULL || len == 0 || memchr(text, '\0', len) != text + len - 1) {
		reader->failed = true;
		return "";
	}
	return (const char *)text;
}

bool blx__delivery_next(struct blx__reader *inputs, struct blx__input *ret_input)
{
	unsigned kind;

	if (!blx__reader_ok(inputs) || blx__reader_left(inputs) == 0) {
		return false;
	}
	kind = blx__get_u8(inputs);
	ret_input->kind = (enum blx__input_kind)(kind & ~(HAS_OPTIONS | IS_VARIABLE));
	ret_input->is_variable = (kind & IS_VARIABLE) != 0;
	ret_input->name = decode_string(inputs, BLX__ENV_SIZE);
	ret_input->text = decode_string(inputs, BLX__ENV_SIZE);
	ret_input->options =
		(kind & HAS_OPTIONS) != 0 ? decode_string(inputs, BLX__FILE_FORM_SIZE) : NULL;
	ret_input->data = blx__get_bytes(inputs, BLX__DELIVERY_SOURCES_BYTES_MAX, &ret_input->len);
	return blx__reader_ok(inputs);
}

bool blx__delivery_find(
	const struct blx__delivery *delivery, const char *name, struct blx__input *ret_input)
{
	struct blx__reader inputs = delivery->inputs;

	while (blx__delivery_next(&inputs, ret_input)) {
		if (ret_input->kind != BLX__INPUT_ENV && strcmp(ret_input->name, name) == 0) {
			return true;
		}
	}
	return false;
}

static void reseal(
	struct blx__input *secret, const struct blx__kept_id *id, const struct blx__tree *tree)
{
	const struct blx__item *items[] = {blx__source_item(tree, secret->kind, secret->text),
		blx__kept_item(tree, id, secret->kind, secret->text)};
	int64_t mark = blx__source_mark(secret->kind, secret->data, secret->len, 0);

	for (size_t i = 0; mark != 0 && i < sizeof items / sizeof items[0]; i++) {
		if (items[i] != NULL &&
			mark == blx__source_mark(secret->kind, blx__item_value(items[i]),
					items[i]->value_len, 0)) {
			secret->data = blx__item_value(items[i]);
			secret->len = items[i]->value_len;
			return;
		}
	}
}

bool blx__delivery_reseal(
	struct blx__buf *buf, const struct blx__service *service, const struct blx__tree *tree)
{
	struct blx__kept_id id = blx__kept_id_of(service);
	struct blx__buf to = {.data = NULL};
	struct blx__delivery delivery;
	struct blx__input input;

	if (blx__delivery_decode(buf->data, buf->len, &delivery) != 0) {
		return true; /* nor can a host use it */
	}
	blx__buf_append(&to, buf->data, buf->len - blx__reader_left(&delivery.inputs));
	while (blx__delivery_next(&delivery.inputs, &input)) {
		if (input.kind == BLX__INPUT_SECRET) {
			reseal(&input, &id, tree);
		}
		blx__delivery_encode_input(&to, &input);
	}
	if (!blx__buf_ok(&to)) {
		blx__buf_finish(&to);
		return false;
	}
	blx__buf_finish(buf);
	*buf = to;
	return true;
}

bool blx__delivery_has_outdated_variable(
	const struct blx__buf *buf, const struct blx__kept_id *id, const struct blx__tree *tree)
{
	struct blx__delivery delivery;
	struct blx__input input;

	if (blx__delivery_decode(buf->data, buf->len, &delivery) != 0) {
		return false;
	}
	while (blx__delivery_next(&delivery.inputs, &input)) {
		const struct blx__item *item =
			input.is_variable ? blx__kept_resolve(tree, id, input.kind, input.text)
					  : NULL;

		if (item != NULL && blx__source_mark(input.kind, input.data, input.len, 0) !=
					    blx__source_mark(input.kind, blx__item_value(item),
						    item->value_len, 0)) {
			return true;
		}
	}
	return false;
}

static bool are_options_valid(const struct blx__input *input)
{
	struct blx__file_form form;

	return input->options == NULL ||
	       (input->kind != BLX__INPUT_ENV &&
		       blx__file_form_parse(input->options, &form) == NULL);
}

static bool is_variable_valid(const struct blx__input *input)
{
	return !input->is_variable ||
	       (input->kind == BLX__INPUT_SECRET && blx__rule_env.name.ok(input->name));
}

int blx__delivery_decode(const void *data, size_t len, struct blx__delivery *ret_delivery)
{
	static const struct {
		const struct blx__dict_rule *rule;
		size_t max;
	} kinds[] = {[BLX__INPUT_ENV] = {&blx__rule_env, BLX__ENV_MAX + BLX__PORTS_MAX},
		[BLX__INPUT_SECRET] = {&blx__rule_secrets, BLX__SOURCES_MAX},
		[BLX__INPUT_FILE] = {&blx__rule_files, BLX__SOURCES_MAX}};
	struct blx__reader reader = blx__reader_of(data, len);
	struct blx__delivery delivery = {.problem = decode_string(&reader, BLX_ERROR_MESSAGE_SIZE)};
	size_t counts[BLX__INPUT_FILE + 1] = {0};
	uint8_t flags = blx__get_flags(&reader, FLAGS);
	struct blx__input input;

	delivery.is_restart_pending = (flags & IS_RESTART_PENDING) != 0;
	delivery.cpu = blx__get_u64(&reader);
	delivery.memory = blx__get_u64(&reader);
	if ((flags & HAS_RELOAD) != 0) {
		delivery.reload = decode_string(&reader, BLX_NAME_SIZE);
		reader.failed = reader.failed || !blx__rule_reload_signal.ok(delivery.reload);
	}
	if ((flags & HAS_PRIVILEGES) != 0) {
		blx__privileges_decode(&reader, &delivery.privileges);
	}
	delivery.inputs = reader;
	while (blx__delivery_next(&reader, &input)) {
		if (input.kind < BLX__INPUT_ENV || input.kind > BLX__INPUT_FILE ||
			++counts[input.kind] > kinds[input.kind].max ||
			/* NOLINTNEXTLINE(clang-analyzer-core.NullDereference): each has a rule */
			!kinds[input.kind].rule->name.ok(input.name) ||
			!kinds[input.kind].rule->value.ok(input.text) ||
			!are_options_valid(&input) || !is_variable_valid(&input)) {
			return BLX_EPROTO;
		}
		delivery.has_files |= input.options != NULL;
		delivery.has_secret_env |= input.is_variable;
	}
	if (!blx__reader_done(&reader) || delivery.cpu > AMOUNT_MAX ||
		delivery.memory > AMOUNT_MAX) {
		return BLX_EPROTO;
	}
	*ret_delivery = delivery;
	return 0;
}
