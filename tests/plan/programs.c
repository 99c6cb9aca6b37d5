/* SPDX-License-Identifier: Apache-2.0 */
#include "programs.h"

#include "cluster_impl.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define DOWNLOAD_STEPS 5

static size_t index_of(char digit)
{
	if (digit < '0' || digit > '9') {
		fprintf(stderr, "a program is @0 to @9\n");
		exit(2);
	}
	return (size_t)(digit - '0');
}

static int op_want(struct blx__program_store *store, const struct blx__program_want *wants,
	size_t count, bool is_whole)
{
	struct programs *programs = (struct programs *)store;

	for (size_t i = 0; i < PROGRAMS; i++) {
		programs->list[i].is_wanted = false;
		programs->list[i].has_source = false;
	}
	for (size_t i = 0; i < count; i++) {
		programs->list[index_of(wants[i].digest[0])].is_wanted = true;
		programs->list[index_of(wants[i].digest[0])].is_only_kept = wants[i].is_only_kept;
		programs->list[index_of(wants[i].digest[0])].has_source |=
			strstr(wants[i].url, "dead") == NULL;
	}
	programs->is_whole = is_whole;
	return 0;
}

static void op_state(
	struct blx__program_store *store, const char *digest, struct blx__program_state *ret_state)
{
	*ret_state = (struct blx__program_state){
		.phase = ((struct programs *)store)->list[index_of(digest[0])].phase};
	if (ret_state->phase == BLX__PROGRAM_FAILED) {
		(void)snprintf(ret_state->cause, sizeof ret_state->cause, "404 Not Found");
	}
}

struct blx__program_store *programs_open(struct programs *programs)
{
	static const struct blx__program_store_ops ops = {.want = op_want, .state = op_state};

	programs->store = (struct blx__program_store){.ops = &ops};
	programs->is_whole = false;
	return &programs->store;
}

static enum blx__program_phase next_phase(struct programs *programs, size_t i)
{
	bool fetches = programs->list[i].is_wanted && !programs->list[i].is_only_kept;

	if (programs->list[i].phase == BLX__PROGRAM_PRESENT) {
		programs->list[i].steps = 0;
		return programs->list[i].is_wanted || !programs->is_whole ? BLX__PROGRAM_PRESENT
									  : BLX__PROGRAM_UNKNOWN;
	}
	if (!fetches) {
		programs->list[i].steps = 0;
		return programs->list[i].is_wanted ? BLX__PROGRAM_ABSENT : BLX__PROGRAM_UNKNOWN;
	}
	if (programs->list[i].download == DOWNLOAD_STALLS ||
		++programs->list[i].steps < DOWNLOAD_STEPS) {
		return BLX__PROGRAM_FETCHING;
	}
	return programs->list[i].download == DOWNLOAD_FAILS || !programs->list[i].has_source
		       ? BLX__PROGRAM_FAILED
		       : BLX__PROGRAM_PRESENT;
}

static void set_phase(struct programs *programs, size_t i, enum blx__program_phase phase)
{
	if (phase != programs->list[i].phase) {
		programs->list[i].phase = phase;
		if (programs->store.changed != NULL) {
			programs->store.changed(programs->store.data);
		}
	}
}

void programs_step(struct programs *programs)
{
	for (size_t i = 0; i < PROGRAMS; i++) {
		set_phase(programs, i, next_phase(programs, i));
	}
}

const char *programs_resolve(const struct programs *programs, const struct blx__unit_setup *setup)
{
	static char path[BLX_NAME_SIZE];

	if (setup == NULL || setup->argv == NULL) {
		return "";
	}
	if (setup->program_sha256 == NULL || setup->argv[0][0] == '/') {
		return setup->argv[0];
	}
	if (!setup->only_binds &&
		programs->list[index_of(setup->program_sha256[0])].phase != BLX__PROGRAM_PRESENT) {
		fprintf(stderr, "%s is started without its program\n", setup->argv[0]);
		exit(1);
	}
	(void)snprintf(path, sizeof path, "/%c%s", setup->program_sha256[0], setup->argv[0] + 1);
	return path;
}

json_t *programs_field(const char *word)
{
	char sha256[BLX__DIGEST_SIZE] = "";

	memset(sha256, '0' + (int)index_of(word[1]), sizeof sha256 - 1);
	return json_pack("{s:s}", "sha256", sha256);
}

static bool is_named(const struct host *host, const char *name)
{
	return strcmp(name, "all") == 0 || host == known_host(name);
}

void programs_set_download(char **args)
{
	enum download download = strcmp(args[2], "stall") == 0  ? DOWNLOAD_STALLS
				 : strcmp(args[2], "fail") == 0 ? DOWNLOAD_FAILS
								: DOWNLOAD_WORKS;

	for (unsigned i = 0; i < HOSTS_MAX; i++) {
		if (is_named(&world.hosts[i], args[1])) {
			world.hosts[i].programs.list[index_of(args[0][1])].download = download;
		}
	}
}

void programs_lose(char **args)
{
	for (unsigned i = 0; i < world.count; i++) {
		if (is_named(&world.hosts[i], args[0])) {
			set_phase(&world.hosts[i].programs, index_of(args[1][1]),
				BLX__PROGRAM_ABSENT);
		}
	}
}

bool programs_are(char **args)
{
	unsigned named = 0;

	for (char **word = args + 1; *word != NULL; word++) {
		named |= strcmp(*word, "nothing") != 0 ? 1U << index_of((*word)[1]) : 0;
	}
	for (unsigned i = 0; i < world.count; i++) {
		for (size_t k = 0; k < PROGRAMS && is_named(&world.hosts[i], args[0]); k++) {
			if ((world.hosts[i].programs.list[k].phase == BLX__PROGRAM_PRESENT) !=
				((named >> k & 1) != 0)) {
				return false;
			}
		}
	}
	return true;
}
