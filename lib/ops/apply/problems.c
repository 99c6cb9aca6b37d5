/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/apply/problems.h"

#include "core/base/error.h"
#include "ops/base/json.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

/* A blx_error shows the end of a longer file name, so that the cause fits. */
#define FILE_SHOWN 48

static json_t *problem_create(const char *severity, struct place at, const char *message)
{
	return json_pack("{s:s, s:o, s:o, s:o}", "severity", severity, "file",
		at.file != NULL ? blx__json_escaped(at.file) : json_null(), "line",
		at.line > 0 ? json_integer((json_int_t)at.line) : json_null(), "message",
		blx__json_escaped(message));
}

/* Without memory the list lacks the problem. The first error is kept nevertheless. */
static void problems_append(struct problems *problems, json_t *problem)
{
	if (problems->list == NULL) {
		problems->list = json_array();
	}
	(void)json_array_append_new(problems->list, problem);
}

static void error_set_at(blx_error *error, struct place at, int code, const char *message)
{
	size_t len = at.file != NULL ? strlen(at.file) : 0;
	char line[32] = "";

	if (at.line > 0) {
		(void)snprintf(line, sizeof line, "%s%zu", len > 0 ? ":" : "line ", at.line);
	}
	blx_error_init(error);
	(void)blx__error_set(error, code, "%s%s%s%s%s", len > FILE_SHOWN ? "..." : "",
		len > 0 ? at.file + (len > FILE_SHOWN ? len - FILE_SHOWN : 0) : "", line,
		len > 0 || at.line > 0 ? ": " : "", message);
}

int blx__problems_add(struct problems *problems, struct place at, int code, const char *format, ...)
{
	char message[PROBLEM_MESSAGE_SIZE];
	va_list args;

	if (++problems->errors > PROBLEMS_MAX) {
		return code;
	}
	va_start(args, format);
	(void)vsnprintf(message, sizeof message, format, args);
	va_end(args);
	if (problems->errors == 1) {
		error_set_at(&problems->first, at, code, message);
	}
	if (problems->first_fatal.code == 0 && (code != BLX_ENOENT || at.line == 0)) {
		error_set_at(&problems->first_fatal, at, code, message);
	}
	problems_append(problems, problem_create("error", at, message));
	return code;
}

__attribute__((format(printf, 4, 0))) static void warning_add(struct problems *problems,
	struct place at, bool is_advisory, const char *format, va_list args)
{
	char message[PROBLEM_MESSAGE_SIZE];
	json_t *problem;

	/* Advice is not counted beyond the list, where it would pass for a warning. */
	if (problems->warnings >= PROBLEMS_MAX) {
		problems->warnings += !is_advisory;
		return;
	}
	problems->warnings++;
	(void)vsnprintf(message, sizeof message, format, args);
	problem = problem_create("warning", at, message);
	if (is_advisory) {
		(void)json_object_set_new(problem, "advisory", json_true());
	}
	problems_append(problems, problem);
}

void blx__problems_warn(struct problems *problems, struct place at, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	warning_add(problems, at, false, format, args);
	va_end(args);
}

void blx__problems_advise(struct problems *problems, struct place at, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	warning_add(problems, at, true, format, args);
	va_end(args);
}

int blx__problems_no_memory(struct problems *problems)
{
	return blx__problems_add(problems, (struct place){0}, BLX_ENOMEM, "out of memory");
}

int blx__problems_error(const struct problems *problems, blx_error *error)
{
	return problems->errors == 0
		       ? 0
		       : blx__error_set_write(error, problems->first.code, BLX_OUTCOME_NOT_APPLIED,
				 "%s", problems->first.message);
}

static int problems_list_rest(json_t *array, const char *severity, size_t count)
{
	char message[64];

	if (count <= PROBLEMS_MAX) {
		return 0;
	}
	(void)snprintf(message, sizeof message, "%zu more are not shown", count - PROBLEMS_MAX);
	return json_array_append_new(array, problem_create(severity, (struct place){0}, message));
}

int blx__problems_list(const struct problems *problems, json_t *array)
{
	if (problems->list != NULL && json_array_extend(array, problems->list) != 0) {
		return -1;
	}
	return problems_list_rest(array, "warning", problems->warnings) != 0
		       ? -1
		       : problems_list_rest(array, "error", problems->errors);
}

static bool is_before(const json_t *a, const json_t *b)
{
	const char *file_a = blx__field_string(a, "file");
	const char *file_b = blx__field_string(b, "file");
	double line_a = blx__field_number(a, "line");
	double line_b = blx__field_number(b, "line");

	if (strcmp(file_a, file_b) != 0) {
		return file_b[0] == '\0' || (file_a[0] != '\0' && strcmp(file_a, file_b) < 0);
	}
	return line_a > 0 && (line_b == 0 || line_a < line_b);
}

/* By insertion, which is stable. PROBLEMS_MAX keeps the array short. */
void blx__problems_sort(json_t *array)
{
	for (size_t i = 1; i < json_array_size(array); i++) {
		json_t *problem = json_incref(json_array_get(array, i));
		size_t k = i;

		for (; k > 0 && is_before(problem, json_array_get(array, k - 1)); k--) {
			(void)json_array_set(array, k, json_array_get(array, k - 1));
		}
		(void)json_array_set_new(array, k, problem);
	}
}

void blx__problems_finish(struct problems *problems)
{
	json_decref(problems->list);
	*problems = (struct problems){0};
}
