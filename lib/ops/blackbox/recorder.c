/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/blackbox/recorder.h"

#include "core/base/opts.h"

#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

/* Returns the kind of a message with fields. NULL: it has none. */
static const char *event_of(const blx_log_field *fields, size_t count)
{
	size_t i;

	for (i = 0; i < count; i++) {
		if (strcmp(fields[i].name, "BLX_EVENT") == 0) {
			return fields[i].value;
		}
	}
	return NULL;
}

/* Any client can cause these in numbers, and so push all other events out. */
static bool is_noise(const char *component, const char *event)
{
	return event != NULL ? strcmp(event, "refusal") == 0 : strcmp(component, "lease") == 0;
}

int blx_blackbox_open(const char *data_dir, blx_blackbox **ret_box, blx_error *error)
{
	int errnum; /* a new member has no file, and blx_blackbox_start() reports other faults */

	BLX__ENTER(error);
	if (data_dir == NULL || ret_box == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "open a black box: data_dir or ret_box is NULL");
	}
	*ret_box = blx__blackbox_read(data_dir, &errnum);
	return *ret_box != NULL ? 0 : blx__error_set(error, BLX_ENOMEM, "open a black box");
}

void blx_blackbox_add(blx_blackbox *box, int level, const char *component, const char *message,
	const blx_log_field *fields, size_t count)
{
	const char *event = event_of(fields, count);

	if (box == NULL || component == NULL || message == NULL || level > BLX_LOG_INFO ||
		is_noise(component, event)) {
		return;
	}
	blx__blackbox_add(box, level, message, fields, count);
	if (event != NULL && strcmp(event, "abort") == 0) {
		blx__blackbox_flush(box);
	}
}

static void on_call(blx_incoming *request, void *data)
{
	size_t len;
	const void *args = blx_incoming_args(request, &len);
	char text[8] = "";
	unsigned long count;
	char *lines;

	if (len > 0 && len < sizeof text) {
		memcpy(text, args, len);
	}
	count = text[strspn(text, "0123456789")] == '\0' ? strtoul(text, NULL, 10) : 0;
	if (count == 0 || count > RECORDER_EVENTS_MAX) {
		blx_incoming_refuse(request, BLX_EINVAL, "the argument is a number of events");
		return;
	}
	lines = blx__blackbox_lines(data, count);
	if (lines == NULL) {
		blx_incoming_refuse(request, BLX_ENOMEM, "read the black box");
		return;
	}
	blx_incoming_answer(request, lines, strlen(lines));
	free(lines);
}

int blx_blackbox_start(blx_blackbox *box, blx_node *node, blx_error *error)
{
	int rv;

	BLX__ENTER(error);
	if (box == NULL || node == NULL) {
		return blx__error_set(error, BLX_EINVAL, "start a black box: box or node is NULL");
	}
	rv = blx_node_serve(node, RECORDER_FUNCTION, on_call, box, error);
	if (rv != 0) {
		return rv;
	}
	rv = blx__blackbox_keep(box);
	return rv == 0 ? 0
		       : blx__error_set(error, BLX_EIO,
				 "write %s: %s; events are kept in memory only",
				 blx__blackbox_path(box), strerror(rv));
}
