/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/input/render.h"

#include "store/record/input/delivery_parts.h"
#include "store/record/input/file_options.h"
#include "store/record/service/ports.h"

#include <stdio.h>

struct filling {
	const struct blx__render_opts *opts;
	const struct blx__delivery *delivery;
	struct blx__file_form form; /* of the template */
	struct blx__buf content;
	size_t bytes; /* of all secrets and files so far, also beyond the limit */
};

static struct blx__file_form form_of(const struct blx__input *input)
{
	struct blx__file_form form = {.mode = 0};

	if (input->options != NULL) {
		(void)blx__file_form_parse(input->options, &form);
	}
	return form;
}

static void write_content(void *data, const char *text, size_t len)
{
	struct filling *filling = data;

	filling->bytes += len;
	if (filling->bytes <= BLX__DELIVERY_SOURCES_BYTES_MAX) {
		blx__buf_append(&filling->content, text, len);
	}
}

static int resolve(void *data, const char *name, const char *port_name,
	struct blx__template_range *range, blx_error *error)
{
	const struct filling *filling = data;
	const struct blx__render_opts *opts = filling->opts;

	return opts->resolve != NULL && filling->bytes <= BLX__DELIVERY_SOURCES_BYTES_MAX
		       ? opts->resolve(opts->data, name, port_name, range, error)
		       : 0;
}

static const char *insert_port(void *data, const char *name, bool writes)
{
	const struct blx__service *service = ((struct filling *)data)->opts->service;
	char number[sizeof "65535"];

	if (!blx__service_declares_port(service, name)) {
		return BLX__NO_SUCH_PORT;
	}
	if (writes) {
		(void)snprintf(
			number, sizeof number, "%u", (unsigned)blx__service_port(service, name));
		write_content(data, number, strlen(number));
	}
	return NULL;
}

static const char *insert_value(void *data, const char *name, bool writes)
{
	struct filling *filling = data;
	struct blx__file_form form;
	struct blx__input value;
	const char *refusal;
	bool is_secret;

	if (!blx__delivery_find(filling->delivery, name, &value)) {
		return BLX__NO_SUCH_VALUE;
	}
	form = form_of(&value);
	is_secret = value.kind == BLX__INPUT_SECRET;
	refusal = blx__file_form_refuses(&filling->form, &form, is_secret);
	if (refusal == NULL && !is_secret && memchr(value.data, '\0', value.len) != NULL) {
		refusal = "a template cannot take a file with a NUL byte, such as";
	}
	if (refusal == NULL && writes && is_secret) {
		write_content(filling, "", 1);
		write_content(filling, name, strlen(name) + 1);
	} else if (refusal == NULL && writes) {
		write_content(filling, (const char *)value.data, value.len);
	}
	return refusal;
}

/* Leaves the result in filling->content. */
static int fill(struct filling *filling, const struct blx__input *input, blx_error *error)
{
	struct blx__template template = {.write = write_content,
		.resolve = resolve,
		.insert_value = insert_value,
		.insert_port = insert_port,
		.data = filling};
	blx_reader *reader = NULL;
	size_t len;
	int rv = blx_reader_create(input->data, input->len, input->text, &reader, error);

	blx__buf_reset(&filling->content);
	template.reader = reader;
	rv = rv != 0 ? rv : blx_reader_all(reader, &template.text, &len, error);
	rv = rv != 0 ? rv : blx__template_fill(&template, error);
	blx_reader_free(reader);
	return rv;
}

int blx__delivery_render(const void *delivery, size_t len, const struct blx__render_opts *opts,
	struct blx__buf *to, blx_error *error)
{
	struct blx__delivery decoded;
	struct filling filling = {.opts = opts, .delivery = &decoded};
	struct blx__reader inputs;
	struct blx__input input;
	int rv = 0;

	if (blx__delivery_decode(delivery, len, &decoded) != 0) {
		return blx__error_set(error, BLX_EINVAL, "the inputs of the service are malformed");
	}
	inputs = decoded.inputs;
	blx__delivery_encode_head(to, opts->service, decoded.problem);
	while (rv == 0 && blx__buf_ok(to) && blx__delivery_next(&inputs, &input)) {
		filling.form = form_of(&input);
		if (filling.form.is_template) {
			rv = fill(&filling, &input, error);
			input.data = filling.content.data;
			input.len = filling.content.len;
			to->failed |= !blx__buf_ok(&filling.content);
		} else {
			filling.bytes += input.len;
		}
		blx__delivery_encode_input(to, &input);
	}
	blx__buf_finish(&filling.content);
	if (rv == 0 && filling.bytes > BLX__DELIVERY_SOURCES_BYTES_MAX) {
		return blx__error_set(error, BLX_ETOOBIG,
			"its secrets and files have more than %zu bytes when its templates are "
			"filled",
			BLX__DELIVERY_SOURCES_BYTES_MAX);
	}
	return rv != 0 || blx__buf_ok(to)
		       ? rv
		       : blx__error_set(error, BLX_ENOMEM, "fill a template: out of memory");
}

int blx__render_check(
	const struct blx__service *service, const struct blx__tree *tree, blx_error *error)
{
	blx_error why = BLX_ERROR_INIT;
	struct blx__buf rendered;
	struct blx__buf delivery;
	int rv = blx__delivery_check(service, tree, error);

	if (rv != 0 || !blx__service_has_templates(service)) {
		return rv;
	}
	blx__buf_init(&delivery);
	blx__buf_init(&rendered);
	blx__delivery_encode_head(&delivery, service, "");
	blx__delivery_encode_inputs(&delivery, service, tree);
	if (blx__buf_ok(&delivery)) {
		rv = blx__delivery_render(delivery.data, delivery.len,
			&(struct blx__render_opts){.service = service}, &rendered, &why);
	}
	blx__buf_finish(&delivery);
	blx__buf_finish(&rendered);
	if (rv == 0 || rv == BLX_ENOMEM) { /* that says nothing about the templates */
		return 0;
	}
	blx__error_copy(error, &why);
	return rv;
}
