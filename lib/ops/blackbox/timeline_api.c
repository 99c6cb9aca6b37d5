/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/c_locale.h"
#include "core/base/opts.h"
#include "ops/blackbox/recorder.h"
#include "ops/blackbox/timeline.h"
#include "ops/blackbox/timeline_draw.h"

#include <errno.h>
#include <stdbool.h>
#include <stdlib.h>

struct blx_timeline {
	blx_timeline_opts opts;
	json_t *root; /* owned */
	char *text;   /* owned; the last rendering */
};

void blx_timeline_opts_init(blx_timeline_opts *opts)
{
	if (opts != NULL) {
		*opts = (blx_timeline_opts)BLX_TIMELINE_OPTS_INIT;
	}
}

int blx_timeline_create(
	const blx_timeline_opts *opts, blx_timeline **ret_timeline, blx_error *error)
{
	blx_timeline_opts how;
	blx_timeline *timeline;

	BLX__ENTER(error);
	if (ret_timeline == NULL) {
		return blx__error_set(error, BLX_EINVAL, "create a timeline: ret_timeline is NULL");
	}
	if (BLX__OPTS(&how, opts, BLX_TIMELINE_OPTS_INIT, error) != 0) {
		return BLX_EINVAL;
	}
	if (how.events_max == 0 || how.events_max > RECORDER_EVENTS_MAX) {
		how.events_max = RECORDER_EVENTS_MAX;
	}
	timeline = malloc(sizeof *timeline);
	if (timeline != NULL) {
		*timeline = (blx_timeline){.opts = how, .root = blx__timeline_create()};
	}
	if (timeline == NULL || timeline->root == NULL) {
		free(timeline);
		return blx__error_set(error, BLX_ENOMEM, "create a timeline");
	}
	*ret_timeline = timeline;
	return 0;
}

void blx_timeline_free(blx_timeline *timeline)
{
	if (timeline != NULL) {
		json_decref(timeline->root);
		free(timeline->text);
		free(timeline);
	}
}

int blx_timeline_add_cluster(blx_timeline *timeline, blx_client *client, blx_error *error)
{
	BLX__ENTER(error);
	if (timeline == NULL || client == NULL) {
		return blx__error_set(error, BLX_EINVAL, "add events: timeline or client is NULL");
	}
	return blx__error_leave(
		blx__timeline_ask_all(timeline->root, client, timeline->opts.events_max,
			timeline->opts.since_us, timeline->opts.timeout_ms, error),
		error);
}

int blx_timeline_add_dir(blx_timeline *timeline, const char *data_dir, blx_error *error)
{
	blx_blackbox *box;
	int errnum = 0;
	char *lines;

	BLX__ENTER(error);
	if (timeline == NULL || data_dir == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "add events: timeline or data_dir is NULL");
	}
	box = blx__blackbox_read(data_dir, &errnum);
	lines = errnum == 0 ? blx__blackbox_lines(box, BLACKBOX_SLOTS) : NULL;
	blx_blackbox_free(box);
	if (lines == NULL) {
		errnum = errnum != 0 ? errnum : ENOMEM;
		return blx__error_set(error,
			errnum == ENOENT || errnum == ENOMEM ? blx__code_of_errno(errnum) : BLX_EIO,
			"read %s/" BLACKBOX_FILE ": %s", data_dir, strerror(errnum));
	}
	blx__timeline_add(timeline->root, data_dir, lines, timeline->opts.since_us);
	free(lines);
	return 0;
}

/* NULL: out of memory. */
static char *draw_timeline(const json_t *root, int format)
{
	BLX__C_LOCALE;
	char *text = NULL;
	size_t len;
	FILE *to = open_memstream(&text, &len);
	bool has_failed;

	if (to == NULL) {
		return NULL;
	}
	(format == BLX_TIMELINE_SVG ? blx__timeline_draw_svg : blx__timeline_draw_html)(to, root);
	has_failed = ferror(to) != 0;
	if (fclose(to) != 0 || has_failed) {
		free(text);
		return NULL;
	}
	return text;
}

int blx_timeline_render(blx_timeline *timeline, int format, const char **ret_text, blx_error *error)
{
	json_t *root;

	BLX__ENTER(error);
	if (timeline == NULL || ret_text == NULL || format < 0 || format > BLX_TIMELINE_HTML) {
		return blx__error_set(error, BLX_EINVAL,
			"render a timeline: an argument is NULL, or format %d is unknown", format);
	}
	root = json_copy(timeline->root);
	if (format != BLX_TIMELINE_JSON) {
		blx__timeline_drop_echoes(root);
	}
	free(timeline->text);
	timeline->text = format < BLX_TIMELINE_SVG || root == NULL ? json_dumps(root, JSON_COMPACT)
								   : draw_timeline(root, format);
	json_decref(root);
	*ret_text = timeline->text;
	return *ret_text != NULL ? 0 : blx__error_set(error, BLX_ENOMEM, "render a timeline");
}
