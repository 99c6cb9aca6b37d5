/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A black box keeps the latest 8192 events of a member's log, in memory and in the file "blackbox"
 * of its data directory. A timeline merges the events of several boxes into one order. These
 * functions are in libblixard-ops.
 */
#ifndef BLIXARD_BLACKBOX_H
#define BLIXARD_BLACKBOX_H

#include <blixard/client.h>
#include <blixard/error.h>
#include <blixard/library.h>
#include <blixard/node.h>

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

typedef struct blx_blackbox blx_blackbox;

/* Opens the box of a data directory, with the events of earlier runs if its file can be read. Call
 * it before blx_node_create(), so that the box gets the events of the recovery. */
BLX_API int blx_blackbox_open(const char *data_dir, blx_blackbox **ret_box, blx_error *error);

/*
 * Records a message. Call it from the callback of blx_log_fields_set(), with the same arguments.
 * It never waits for the disk, except with the event "abort", which precedes the end of the
 * process. It ignores a level above BLX_LOG_INFO, and events that any client can cause in numbers,
 * such as refusals.
 */
BLX_API void blx_blackbox_add(blx_blackbox *box, int level, const char *component,
	const char *message, const blx_log_field *fields, size_t count);

/*
 * Serves the box to the cluster's administrators, and starts a thread that writes its file. node is
 * the member that has locked the data directory. Call it once, and not during blx_blackbox_stop().
 * BLX_EIO: the file cannot be written; the box is served from memory.
 */
BLX_API int blx_blackbox_start(blx_blackbox *box, blx_node *node, blx_error *error);

/* Writes the pending events and ends the thread, but waits at most a second for the disk. Later
 * events stay in memory. One thread at a time. NULL is allowed. */
BLX_API void blx_blackbox_stop(blx_blackbox *box);

/* Stops and frees the box. Free its member first. NULL is allowed. */
BLX_API void blx_blackbox_free(blx_blackbox *box);

/* Events in the order of their times. Those of one member keep their own order, also if its clock
 * was set back. One thread. */
typedef struct blx_timeline blx_timeline;

typedef struct blx_timeline_opts {
	size_t size;
	int64_t since_us;    /* leaves out events before this time since 1970; 0: none */
	uint32_t events_max; /* of each running member; default and limit: what fits into a call */
	uint32_t timeout_ms; /* for the list of members; 0: the client's default */
} blx_timeline_opts;

#define BLX_TIMELINE_OPTS_INIT                                                                     \
	{                                                                                          \
		sizeof(blx_timeline_opts), 0, 0, 0                                                 \
	}
BLX_API void blx_timeline_opts_init(blx_timeline_opts *opts);

/* Creates a timeline without events. */
BLX_API int blx_timeline_create(
	const blx_timeline_opts *opts, blx_timeline **ret_timeline, blx_error *error);
/* Frees the timeline. NULL is allowed. */
BLX_API void blx_timeline_free(blx_timeline *timeline);

/* Adds the events of all running members, and waits up to 2 s for each. Fails only if none answers;
 * the JSON names the others under "missing". Only administrators may ask. */
BLX_API int blx_timeline_add_cluster(blx_timeline *timeline, blx_client *client, blx_error *error);

/* Adds the events in the data directory of a member, which need not run. BLX_ENOENT: it has no
 * black box. BLX_EIO: the file cannot be read. */
BLX_API int blx_timeline_add_dir(blx_timeline *timeline, const char *data_dir, blx_error *error);

/* All members log each change of a node or a service. The formats for people keep the first. */
enum blx_timeline_format {
	BLX_TIMELINE_JSON = 0,       /* all events: docs/schema/debug-timeline.json */
	BLX_TIMELINE_JSON_BRIEF = 1, /* the same for people */
	BLX_TIMELINE_SVG = 2,        /* a lane for each member, and a row for each event */
	BLX_TIMELINE_HTML = 3        /* a page with that picture */
};

/* Returns the timeline as a string, which is valid until the next such call. format is an
 * enum blx_timeline_format. */
BLX_API int blx_timeline_render(
	blx_timeline *timeline, int format, const char **ret_text, blx_error *error);

#ifdef __cplusplus
}
#endif

#endif
