/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Runs a scenario of the deciders, a file in plain words:
 *
 *	given node NAME [cpu N] [memory N] [zone Z] [label K=V] [has CAPABILITY]
 *		[taint T] [draining] [failed] [degraded]
 *	given NAME on NODE [cpu N] [memory N] [group G] [a constraint, as below ...]
 *	when NAME [cpu N] [memory N] [group G] [strategy S] [on A,B] [not-on A,B]
 *		[needs A,B] [label K=V,W] [not-label K=V] [apart-from A] [together-with A]
 *		[max-per-node G=N] [spread L=N] [tolerate T] is placed
 *	then it goes to NODE
 *	then it goes nowhere
 *	when node A,B is gone
 *	then NAME moves to NODE
 *	then NAME moves nowhere: NODE REASON
 *	then NODE says: REASON
 *	forget everything
 */
#include "placement/place.h"
#include "support/script.h"

#include <blixard/placement.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static struct {
	blx_place_model *model; /* owned */
	blx_place_plan *plan;   /* owned; NULL: nothing was placed */
	blx_place_moves *moves; /* owned; NULL: no node is gone */
	unsigned checks;
} scenario;

static struct blx__host info;
static struct blx__constraint constraints[BLX__CONSTRAINTS_MAX];

/* What was decided borrows from the model. */
static void clear(void)
{
	blx_place_plan_free(scenario.plan);
	blx_place_moves_free(scenario.moves);
	scenario.plan = NULL;
	scenario.moves = NULL;
}

static void forget(char **args)
{
	clear();
	blx_place_model_free(scenario.model);
	if (blx_place_model_create(&scenario.model) != 0) {
		script_fail("out of memory");
	}
}

static const char *next_of(char **words, size_t *i)
{
	if (words[*i + 1] == NULL) {
		script_fail("something is missing behind %s", words[*i]);
	}
	return words[++*i];
}

/* "K=V" into two. */
static void pair(const char *text, char *key, const char **value)
{
	const char *equals = strchr(text, '=');

	if (equals == NULL || (size_t)(equals - text) >= BLX_NAME_SIZE) {
		script_fail("no K=V: %s", text);
	}
	memcpy(key, text, (size_t)(equals - text));
	key[equals - text] = '\0';
	*value = equals + 1;
}

static void values(const char *text, struct blx__constraint *constraint)
{
	while (*text != '\0') {
		size_t len = strcspn(text, ",");

		if (constraint->values_count == BLX__VALUES_MAX || len >= BLX_NAME_SIZE) {
			script_fail("too many values: %s", text);
		}
		memcpy(constraint->values[constraint->values_count++], text, len);
		text += len + (text[len] == ',');
	}
}

/* ---- constraints ------------------------------------------------------------------ */

static const struct {
	const char *word;
	int kind;
	char form; /* v: values, k: key and values, n: key and number */
} kinds[] = {{"on", BLX__CONSTRAINT_ON_NODE, 'v'}, {"not-on", BLX__CONSTRAINT_NOT_ON_NODE, 'v'},
	{"needs", BLX__CONSTRAINT_NEEDS, 'v'}, {"label", BLX__CONSTRAINT_LABEL_IN, 'k'},
	{"not-label", BLX__CONSTRAINT_LABEL_NOT_IN, 'k'},
	{"apart-from", BLX__CONSTRAINT_APART_FROM, 'v'},
	{"together-with", BLX__CONSTRAINT_TOGETHER_WITH, 'v'},
	{"max-per-node", BLX__CONSTRAINT_MAX_PER_NODE, 'n'},
	{"spread", BLX__CONSTRAINT_SPREAD, 'n'}, {"tolerate", BLX__CONSTRAINT_TOLERATE, 'v'}};

static void constraint_add(char **words, size_t *i, size_t *count)
{
	struct blx__constraint *constraint = &constraints[(*count)++];
	const char *word = words[*i];
	const char *value = next_of(words, i);
	size_t k;

	for (k = 0; k < sizeof kinds / sizeof kinds[0]; k++) {
		if (strcmp(kinds[k].word, word) != 0) {
			continue;
		}
		*constraint = (struct blx__constraint){.kind = kinds[k].kind};
		if (kinds[k].form != 'v') {
			pair(value, constraint->key, &value);
		}
		if (kinds[k].form == 'n') {
			constraint->limit = atoll(value);
		} else {
			values(value, constraint);
		}
		return;
	}
	script_fail("not understood: %s", word);
}

/* ---- given ----------------------------------------------------------------------- */

static void given_node(char **words)
{
	const char *value;
	size_t i;

	memset(&info, 0, sizeof info);
	for (i = 1; words[i] != NULL; i++) {
		const char *word = words[i];

		if (strcmp(word, "cpu") == 0) {
			info.cpu = atoll(next_of(words, &i));
		} else if (strcmp(word, "memory") == 0) {
			info.memory = atoll(next_of(words, &i));
		} else if (strcmp(word, "zone") == 0) {
			(void)snprintf(info.zone, BLX_NAME_SIZE, "%s", next_of(words, &i));
		} else if (strcmp(word, "label") == 0) {
			struct blx__label *label = &info.labels[info.labels_count++];

			pair(next_of(words, &i), label->key, &value);
			(void)snprintf(label->value, BLX_NAME_SIZE, "%s", value);
		} else if (strcmp(word, "has") == 0) {
			(void)snprintf(info.capabilities[info.capabilities_count++], BLX_NAME_SIZE,
				"%s", next_of(words, &i));
		} else if (strcmp(word, "taint") == 0) {
			(void)snprintf(info.taints[info.taints_count++], BLX_NAME_SIZE, "%s",
				next_of(words, &i));
		} else if (strcmp(word, "draining") == 0) {
			info.draining = 1;
		} else if (strcmp(word, "failed") == 0) {
			info.health = BLX_HEALTH_FAILED;
			info.status = BLX_HOST_FAILED;
		} else if (strcmp(word, "gone") == 0) {
			info.gone = 1;
		} else if (strcmp(word, "given-up") == 0) {
			info.evicted = 1;
		} else if (strcmp(word, "degraded") == 0) {
			info.health = BLX_HEALTH_DEGRADED;
		} else {
			script_fail("not understood: %s", word);
		}
	}
	if (blx__model_add_node(scenario.model, words[0], &info) != 0) {
		script_fail("no node: %s", words[0]);
	}
}

static void given_use(char **words)
{
	struct blx__place_use use = {.name = words[0], .constraints = constraints};
	size_t i;

	for (i = 2; words[i] != NULL; i++) {
		if (strcmp(words[i], "cpu") == 0) {
			use.cpu = atoll(next_of(words, &i));
		} else if (strcmp(words[i], "memory") == 0) {
			use.memory = atoll(next_of(words, &i));
		} else if (strcmp(words[i], "group") == 0) {
			use.group = next_of(words, &i);
		} else {
			constraint_add(words, &i, &use.constraints_count);
		}
	}
	if (blx__model_add_use(scenario.model, words[1], &use) != 0) {
		script_fail("there is no node %s", words[1]);
	}
}

/* ---- when ------------------------------------------------------------------------- */

static int strategy_of(const char *text)
{
	static const char *const names[] = {"least-allocated", "bin-pack", "first-fit"};
	int i;

	for (i = 0; i < 3; i++) {
		if (strcmp(names[i], text) == 0) {
			return i;
		}
	}
	script_fail("no strategy: %s", text);
}

static void when_placed(char **words)
{
	struct blx__place_request request = {.name = words[0], .constraints = constraints};
	blx_error error = BLX_ERROR_INIT;
	size_t count = 0;
	size_t i;
	int rv;

	while (words[count] != NULL) {
		count++;
	}
	if (count < 3 || strcmp(words[count - 2], "is") != 0 ||
		strcmp(words[count - 1], "placed") != 0) {
		script_fail("not understood: %s", words[0]);
	}
	words[count - 2] = NULL;
	for (i = 1; words[i] != NULL; i++) {
		if (strcmp(words[i], "cpu") == 0) {
			request.cpu = atoll(next_of(words, &i));
		} else if (strcmp(words[i], "memory") == 0) {
			request.memory = atoll(next_of(words, &i));
		} else if (strcmp(words[i], "group") == 0) {
			request.group = next_of(words, &i);
		} else if (strcmp(words[i], "strategy") == 0) {
			request.strategy = strategy_of(next_of(words, &i));
		} else {
			constraint_add(words, &i, &request.constraints_count);
		}
	}
	clear();
	rv = blx__place(scenario.model, &request, &scenario.plan, &error);
	if (rv != 0 && rv != BLX_ENOPLACE) {
		script_fail("it was refused: %s", error.message);
	}
}

/* "node A,B is gone". */
static void when_gone(char **words)
{
	const char *nodes[SCRIPT_WORDS_SIZE];
	blx_error error = BLX_ERROR_INIT;
	size_t count = 0;
	char *rest = words[0];

	while (count < SCRIPT_WORDS_SIZE && (nodes[count] = strtok_r(rest, ",", &rest)) != NULL) {
		count++;
	}
	clear();
	if (blx_place_what_if(scenario.model, nodes, count, BLX_PLACE_LEAST_ALLOCATED,
		    &scenario.moves, &error) != 0) {
		script_fail("it was refused: %s", error.message);
	}
}

/* ---- then -------------------------------------------------------------------------- */

/* Returns whether the words, with one space between them, are the text. */
static bool words_are(char **words, const char *text)
{
	for (; *words != NULL; words++) {
		size_t len = strlen(*words);

		if (strncmp(text, *words, len) != 0 ||
			text[len] != (words[1] != NULL ? ' ' : '\0')) {
			return false;
		}
		text += len + (words[1] != NULL);
	}
	return *text == '\0';
}

static blx_place_plan *check_plan(void)
{
	scenario.checks++;
	if (scenario.plan == NULL) {
		script_fail("nothing was placed");
	}
	return scenario.plan;
}

static void then_goes(char **args)
{
	const char *node = blx_place_plan_node(check_plan());

	if (!words_are(args, node != NULL ? node : "")) {
		script_fail("it goes to %s", node != NULL ? node : "none");
	}
}

static void then_says(char **args)
{
	blx_place_verdict verdict = {.size = sizeof verdict};
	blx_place_plan *plan = check_plan();
	char text[BLX_PLACE_REASON_SIZE];
	size_t i;
	size_t k;

	for (i = 0; blx_place_plan_at(plan, i, &verdict) == 0; i++) {
		for (k = 0; strcmp(verdict.node, args[0]) == 0 && k < verdict.reasons; k++) {
			(void)blx_place_plan_reason(plan, i, k, text);
			if (words_are(args + 1, text)) {
				return;
			}
		}
	}
	script_fail("%s does not say that", args[0]);
}

static blx_place_move check_move(const char *name)
{
	blx_place_move move = {.size = sizeof move};
	size_t i;

	scenario.checks++;
	for (i = 0; scenario.moves != NULL && blx_place_moves_at(scenario.moves, i, &move) == 0;
		i++) {
		if (strcmp(move.name, name) == 0) {
			return move;
		}
	}
	script_fail("%s was on no node that is gone", name);
}

static void then_moves(char **args)
{
	blx_place_move move = check_move(args[0]);

	if (move.to == NULL || strcmp(move.to, args[1]) != 0) {
		script_fail("it moves to %s", move.to != NULL ? move.to : "none");
	}
}

static void then_stays(char **args)
{
	blx_place_move move = check_move(args[0]);

	if (move.to != NULL) {
		script_fail("it moves to %s", move.to);
	}
	if (strcmp(move.nearest, args[1]) != 0 || !words_are(args + 2, move.why)) {
		script_fail("the reason is another: %s %s", move.nearest, move.why);
	}
}

static void run_line(char **words, size_t count)
{
	static const struct script_command commands[] = {
		{"given node * ...", given_node},
		{"given * on * ...", given_use},
		{"when node * is gone", when_gone},
		{"when * ...", when_placed},
		{"then it goes to *", then_goes},
		{"then it goes nowhere", then_goes},
		{"then * moves to *", then_moves},
		{"then * moves nowhere: * ...", then_stays},
		{"then * says: ...", then_says},
		{"forget everything", forget},
		{0},
	};

	script_dispatch(commands, words);
}

int main(int argc, char **argv)
{
	if (argc != 2) {
		fprintf(stderr, "usage: %s FILE.scn\n", argv[0]);
		return 2;
	}
	forget(NULL);
	script_run(argv[1], run_line);
	if (scenario.checks == 0) {
		script_fail("nothing is checked");
	}
	clear();
	blx_place_model_free(scenario.model);
	printf("%u checks\n", scenario.checks);
	return 0;
}
