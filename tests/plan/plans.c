/* SPDX-License-Identifier: Apache-2.0 */
/* What a dry run of a failover, a restore or a fill says. */
#include "story.h"

#include "migration/scheduler/comeback.h"
#include "unit/workload/host/fleet.h"

#include <stdio.h>
#include <string.h>

#define SERVICES_MAX 32

static char found[TEXT_SIZE];

static void add(char *text, const char *word, const char *node)
{
	size_t len = strlen(text);

	(void)snprintf(text + len, TEXT_SIZE - len, "%s%s%s ", word, node != NULL ? ":" : "",
		node != NULL ? node : "");
}

static bool is_found(char **words)
{
	char expected[TEXT_SIZE] = "";

	for (; *words != NULL && strcmp(*words, "nothing") != 0; words++) {
		add(expected, *words, NULL);
	}
	if (strcmp(found, expected) != 0) {
		fprintf(stderr, "The plan is: %s\n", found);
	}
	return strcmp(found, expected) == 0;
}

static blx_place_model *model_of(const struct blx__image *image)
{
	blx_place_model *model = NULL;

	found[0] = '\0';
	if (blx__model_of(blx__image_tree(image), blx__image_meta(image)->revision, &model) != 0) {
		script_fail("there is no model");
	}
	return model;
}

bool plan_of_failover_is(char **args)
{
	struct blx__image *image = blx__machine_pin(fleet.feed.machine);
	blx_place_model *model = model_of(image);
	blx_place_move move = BLX_PLACE_MOVE_INIT;
	const char *node = args[0];
	blx_place_moves *moves = NULL;

	if (blx_place_what_if(model, &node, 1, BLX_PLACE_LEAST_ALLOCATED, &moves, NULL) != 0) {
		script_fail("there is no plan");
	}
	for (size_t i = 0; blx_place_moves_at(moves, i, &move) == 0; i++) {
		if (move.moves) {
			add(found, move.name, move.to != NULL ? move.to : "nowhere");
		} else if (move.why != NULL && move.nearest == NULL) {
			add(found, move.name, "waits");
		}
	}
	blx_place_moves_free(moves);
	blx_place_model_free(model);
	blx__image_unref(image);
	return is_found(args + 1);
}

static int on_move(
	const char *name, const char *from, const char *why, const char *with, void *data)
{
	add(found, name, why != NULL ? "skipped" : with != NULL ? with : data);
	return 0;
}

static bool comeback_is(enum blx__comeback_kind kind, char **args)
{
	static const char dir[] = ":services";
	struct blx__image *image = blx__machine_pin(fleet.feed.machine);
	blx_place_model *model = model_of(image);
	struct blx__comeback_record records[SERVICES_MAX];
	char names[SERVICES_MAX][BLX_NAME_SIZE];
	struct blx__cursor cursor;
	const struct blx__item *item =
		blx__cursor_seek(&cursor, blx__image_tree(image), (const uint8_t *)dir, sizeof dir);
	size_t count = 0;

	for (; count < SERVICES_MAX && blx__item_begins(item, dir, sizeof dir); count++) {
		(void)snprintf(names[count], BLX_NAME_SIZE, "%.*s",
			(int)(item->key_len - sizeof dir), blx__item_key(item) + sizeof dir);
		records[count] = (struct blx__comeback_record){
			names[count], blx__item_value(item), item->value_len};
		item = blx__cursor_next(&cursor);
	}
	if (blx__comeback_plan(model, args[0], kind, records, count, on_move, args[0]) != 0) {
		script_fail("there is no plan");
	}
	blx_place_model_free(model);
	blx__image_unref(image);
	return is_found(args + 1);
}

bool plan_of_restore_is(char **args)
{
	return comeback_is(BLX__COMEBACK_RESTORE, args);
}

bool plan_of_fill_is(char **args)
{
	return comeback_is(BLX__COMEBACK_FILL, args);
}
