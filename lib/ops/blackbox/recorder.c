/* SPDX-License-Identifier: Apache-2.0 */
#include "recorder.h"

#include "journal.h"
#include "opt.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

/* A member that has not stopped in time may still log after recorder_stop(). */
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct blackbox *box; /* owned; only the main thread sets it */

/* Any client can cause these in numbers, and so push all other events out. */
static bool is_noise(const char *component, const blx_log_field *fields, size_t count)
{
	size_t i;

	for (i = 0; i < count; i++) {
		if (strcmp(fields[i].name, "BLX_EVENT") == 0) {
			return strcmp(fields[i].value, "refusal") == 0;
		}
	}
	return strcmp(component, "lease") == 0;
}

static void on_log(int level, const char *component, const char *message,
	const blx_log_field *fields, size_t count, void *data)
{
	(void)pthread_mutex_lock(&lock);
	if (box != NULL && level <= BLX_LOG_INFO && !is_noise(component, fields, count)) {
		blackbox_add(box, level, message, fields, count);
	}
	(void)pthread_mutex_unlock(&lock);
}

static void on_call(blx_incoming *request, void *data)
{
	size_t len;
	const void *args = blx_incoming_args(request, &len);
	char text[8] = "";
	uint64_t count;
	char *lines;

	if (len > 0 && len < sizeof text) {
		memcpy(text, args, len);
	}
	if (!opt_parse_number(text, 1, RECORDER_EVENTS_MAX, &count)) {
		blx_incoming_refuse(request, BLX_EINVAL, "the argument is a number of events");
		return;
	}
	(void)pthread_mutex_lock(&lock);
	lines = box != NULL ? blackbox_lines(box, (size_t)count) : NULL;
	(void)pthread_mutex_unlock(&lock);
	if (lines == NULL) {
		blx_incoming_refuse(request, BLX_ENOMEM, "read the black box");
		return;
	}
	blx_incoming_answer(request, lines, strlen(lines));
	free(lines);
}

void recorder_start(const char *data_dir)
{
	int errnum; /* a new member has no file, and recorder_attach() reports other faults */

	box = blackbox_read(data_dir, &errnum);
	journal_copy_to(on_log);
}

void recorder_attach(blx_node *node, const char *data_dir)
{
	int errnum;

	if (box == NULL || blx_node_serve(node, RECORDER_FUNCTION, on_call, NULL, NULL) != 0) {
		journal(BLX_LOG_WARN, "there is no black box: out of memory");
		return;
	}
	errnum = blackbox_keep(box);
	if (errnum != 0) {
		journal(BLX_LOG_WARN,
			"write %s/" BLACKBOX_FILE ": %s; events are kept in memory only", data_dir,
			strerror(errnum));
	}
}

void recorder_stop(void)
{
	struct blackbox *last = box;

	(void)pthread_mutex_lock(&lock);
	box = NULL;
	(void)pthread_mutex_unlock(&lock);
	blackbox_free(last);
}
