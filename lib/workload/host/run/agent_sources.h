/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The sources that a running unit has, for agent_files.c: how they are read from the store, saved
 * for the member's next process, and restored by that process.
 */
#ifndef BLX_HOST_AGENT_SOURCES_H
#define BLX_HOST_AGENT_SOURCES_H

#include "core/base/mem.h"
#include "workload/host/decide/reload.h"
#include "workload/host/run/agent_impl.h"
#include "workload/host/run/agent_ranges.h"

/* A delivery whose templates are not filled. */
struct sources {
	struct blx__buf delivery; /* empty: none */
	int64_t digest;
	int64_t definition; /* as started_with of the record */
	uint64_t ports;     /* a digest of those in its variables */
	uint64_t stamp;     /* of the store's sources when its secrets were resealed; 0: never */
};

/* As the fields reload_failed and reload_error. */
struct failure {
	int64_t digest;
	char cause[BLX__DETAIL_MAX]; /* empty: none */
};

struct blx__agent_files {
	struct blx__reload state;
	struct update *update;   /* in flight; NULL: none */
	struct sources running;  /* of the unit; none also if nothing of it is kept current */
	struct sources starting; /* of the start in flight */
	struct sources changed;  /* of the change in flight */
	struct blx__agent_ranges ranges;
	struct failure refresh; /* valid while state.failed_facts is set */
	struct failure change;  /* the last one that the running sources have outlasted */
	bool is_judged;         /* this process knows whether the files are current */
	bool has_lost_sources;

	/* By the record. */
	bool has_templates;
	bool reloads;
	uint32_t manner; /* a digest of the signal and the test */
	uint64_t ports;  /* a digest */
	struct failure recorded;
};

void blx__agent_sources_move(struct sources *to, struct sources *from);

/* Returns whether the record has the definition that the unit runs with. */
bool blx__agent_sources_have_definition(const struct blx__agent_entry *entry);

/* Returns whether the store has other sources than the unit. A missing one is no change. */
bool blx__agent_sources_are_outdated(
	const struct blx__agent_entry *entry, const struct blx__tree *tree);

/* Reads the sources that the store has for the service. False: out of memory. */
bool blx__agent_sources_read(struct sources *sources, const struct blx__agent_entry *entry,
	const struct blx__tree *tree, const struct blx__service *service);

/* Call after each change of the running sources. */
void blx__agent_sources_save(const struct blx__agent_entry *entry);

struct blx__reader blx__agent_sources_saved(const struct blx__agent_entry *entry);

/* Takes what an earlier process has saved, if the record says that the unit has started with it. */
void blx__agent_sources_restore(struct blx__agent_entry *entry);

/* An earlier process has started the unit, and saved nothing. The store may still have the same
 * sources. */
void blx__agent_sources_recall(
	struct blx__agent_entry *entry, const struct blx__tree *tree, bool has_change);

/* The key that has sealed the unit's secrets may be deleted after a rotation. */
void blx__agent_sources_reseal(struct blx__agent_entry *entry, const struct blx__tree *tree);

#endif
