/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reads the parts of one unit, with one query at a time. It also finds the implicit mount: the
 * innermost one above the data, if it has a unit file and the host does not mount it by itself.
 */
#ifndef BLX_SYS_PARTS_SCAN_H
#define BLX_SYS_PARTS_SCAN_H

#include "systemd/units/parts/list.h"

struct blx__part {
	char name[BLX_UNIT_NAME_SIZE];
	int load;   /* enum blx_unit_load */
	int active; /* enum blx_unit_active */
	bool has_job;
	bool is_alias;
	bool is_stuck; /* a oneshot whose stop has failed, so its role may be up */
	struct blx__unit_loaded loaded;
	char cause[sizeof(((blx_unit_status *)0)->cause)];
};

struct blx__parts_scan {
	/* Set by the owner. The other fields begin as zero. */
	struct blx__unit_manager *manager;
	const char *unit;                     /* borrowed, like the next */
	const struct blx__unit_parts *wanted; /* NULL: the parts of the index */
	void (*cb)(struct blx__parts_scan *scan, bool is_read);
	void *data;

	/* The results. Those of the index that are not wanted follow the others. */
	struct blx__parts_list list; /* the wanted parts */
	struct blx__part parts[2 * BLX__PARTS_LIST_MAX];
	size_t count; /* that have been read */

	struct blx__parts_list index;
	size_t path_len; /* of the directory whose mount is being read; 0: that search is over */
	char next[BLX_UNIT_NAME_SIZE];
	struct blx__unit_read read;
};

/* Returns false if there is nothing to read; then the results are valid. Otherwise cb follows,
 * unless the scan is dropped. The manager must be connected. */
bool blx__parts_scan_begin(struct blx__parts_scan *scan);
void blx__parts_scan_drop(struct blx__parts_scan *scan);

/* Returns whether a PropertiesChanged signal outdates the results. */
bool blx__parts_scan_has_news(const struct blx__parts_scan *scan, sd_bus_message *signal);

/* Returns the last part that is not down, and NULL if there is none from position from on. */
const struct blx__part *blx__parts_last_up(const struct blx__parts_scan *scan, size_t from);
/* Returns the first wanted part that is not active, or NULL. */
const struct blx__part *blx__parts_first_down(const struct blx__parts_scan *scan);

/* Returns whether the unit is another service's, or a part of another one. It is left alone. */
bool blx__part_is_foreign(const struct blx__part *part);

/* Returns whether this host cannot start some wanted part, and writes why. */
bool blx__parts_are_lacking(
	const struct blx__parts_scan *scan, char ret_text[BLX__UNIT_LACK_TEXT_SIZE]);

/* Says why a part is not down, as the rest of a sentence about its unit. */
void blx__part_explain_up(const struct blx__part *part, char *ret_text, size_t size);

#endif
