/* SPDX-License-Identifier: Apache-2.0 */
#include "cli.h"

#include <poll.h>
#include <pthread.h>
#include <sys/ioctl.h>

#define AFTER_MS 1000
#define STEP_MS  100
#define WIDTH    24
#define SLIDER   4 /* the width of the mark that moves while the end is unknown */

/* Guards the bar and its line of the terminal. */
static pthread_mutex_t bar_lock = PTHREAD_MUTEX_INITIALIZER;

static struct {
	bool has_thread; /* it ends by itself, soon after the bar */
	bool runs;
	bool is_drawn;
	const struct verb *verb;
	int64_t begun_ms;
	uint64_t done;
	uint64_t total;
	const char *unit;
} bar;

/* Guards these three, and the order of their lines. */
static pthread_mutex_t line_lock = PTHREAD_MUTEX_INITIALIZER;
static char last_line[640]; /* of progress_line() */
static uint64_t line_count; /* its calls */
static char last_news[sizeof last_line];

static void fill(char marks[WIDTH + 1], int64_t ms)
{
	memset(marks, ' ', WIDTH);
	marks[WIDTH] = '\0';
	if (bar.total > 0) {
		memset(marks, '=', (size_t)((double)bar.done / (double)bar.total * WIDTH));
	} else {
		memset(marks + ms / STEP_MS % (WIDTH - SLIDER + 1), '=', SLIDER);
	}
}

/* The line must not wrap, because only the last line of a terminal can be erased. */
static void draw(int64_t ms)
{
	struct winsize size = {0};
	char marks[WIDTH + 1];
	char count[80] = "";
	char line[200];

	fill(marks, ms);
	if (bar.total > 0) {
		(void)snprintf(count, sizeof count, "%" PRIu64 " of %" PRIu64 " %s, ", bar.done,
			bar.total, bar.unit);
	}
	(void)snprintf(line, sizeof line, "%s [%s] %s%" PRId64 "s", VERB_TITLE(bar.verb), marks,
		count, ms / 1000);
	(void)ioctl(STDERR_FILENO, TIOCGWINSZ, &size);
	fprintf(stderr, "\r%.*s\033[K", size.ws_col > 0 ? size.ws_col - 1 : 79, line);
	bar.is_drawn = true;
}

static void erase(void)
{
	if (bar.is_drawn) {
		fprintf(stderr, "\r\033[K");
		bar.is_drawn = false;
	}
}

/* A job in the background must not draw over the prompt. */
static bool is_in_background(void)
{
	pid_t front = tcgetpgrp(STDERR_FILENO);

	return front > 0 && front != getpgrp();
}

static void *run(void *data)
{
	for (bool runs = true; runs; (void)poll(NULL, 0, STEP_MS)) {
		(void)pthread_mutex_lock(&bar_lock);
		runs = bar.has_thread = bar.runs;
		if (runs && ctx_now_ms() - bar.begun_ms >= AFTER_MS && !is_in_background()) {
			draw(ctx_now_ms() - bar.begun_ms);
		}
		(void)pthread_mutex_unlock(&bar_lock);
	}
	return NULL;
}

/* The thread takes no signals. Without a thread the verb works, and shows no bar. */
static bool start_thread(void)
{
	pthread_t thread;
	sigset_t all;
	sigset_t before;
	int rv;

	(void)sigfillset(&all);
	(void)pthread_sigmask(SIG_SETMASK, &all, &before);
	rv = pthread_create(&thread, NULL, run, NULL);
	(void)pthread_sigmask(SIG_SETMASK, &before, NULL);
	return rv == 0 && pthread_detach(thread) == 0;
}

void progress_line(const struct ctx *ctx, const char *format, ...)
{
	char line[sizeof last_line];

	FORMAT_INTO(line, format);
	(void)pthread_mutex_lock(&line_lock);
	line_count++;
	if (strcmp(line, last_line) != 0) {
		memcpy(last_line, line, strlen(line) + 1);
		hint(ctx, "%s", line);
	}
	(void)pthread_mutex_unlock(&line_lock);
}

uint64_t progress_lines(void)
{
	uint64_t count;

	(void)pthread_mutex_lock(&line_lock);
	count = line_count;
	(void)pthread_mutex_unlock(&line_lock);
	return count;
}

void progress_cause(const struct ctx *ctx, uint64_t lines, const char *line)
{
	const char *words = strstr(line, ": "); /* what follows the name */

	(void)pthread_mutex_lock(&line_lock);
	if (lines == line_count && line[0] != '\0' && strcmp(line, last_news) != 0) {
		(void)snprintf(last_news, sizeof last_news, "%s", line);
		if (words == NULL || !out_says(last_line, words)) {
			hint(ctx, "%s", line);
		}
	}
	(void)pthread_mutex_unlock(&line_lock);
}

bool progress_has_cause(void)
{
	bool has_cause;

	(void)pthread_mutex_lock(&line_lock);
	has_cause = last_news[0] != '\0';
	(void)pthread_mutex_unlock(&line_lock);
	return has_cause;
}

void progress_begin(const struct ctx *ctx)
{
	(void)pthread_mutex_lock(&line_lock);
	last_line[0] = last_news[0] = '\0';
	(void)pthread_mutex_unlock(&line_lock);
	(void)pthread_mutex_lock(&bar_lock);
	if (!bar.runs && !ctx->json && colour_is_terminal(stderr)) {
		bar.verb = ctx->verb;
		bar.begun_ms = ctx_now_ms();
		bar.total = 0;
		bar.runs = bar.has_thread = bar.has_thread || start_thread();
	}
	(void)pthread_mutex_unlock(&bar_lock);
}

void progress_set(uint64_t done, uint64_t total, const char *unit)
{
	(void)pthread_mutex_lock(&bar_lock);
	bar.done = done < total ? done : total;
	bar.total = total;
	bar.unit = unit;
	(void)pthread_mutex_unlock(&bar_lock);
}

void progress_end(void)
{
	(void)pthread_mutex_lock(&bar_lock);
	erase();
	bar.runs = false;
	(void)pthread_mutex_unlock(&bar_lock);
}

void progress_interrupt(const char *line)
{
	(void)pthread_mutex_lock(&bar_lock);
	erase();
	out_text(stderr, line);
	fprintf(stderr, "\n");
	(void)pthread_mutex_unlock(&bar_lock);
}
