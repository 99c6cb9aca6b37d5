/* SPDX-License-Identifier: Apache-2.0 */
#include "cli.h"

#include <pthread.h>
#include <signal.h>
#include <stdarg.h>
#include <sys/ioctl.h>
#include <time.h>
#include <unistd.h>

#define AFTER_MS 1000
#define STEP_MS  100
#define WIDTH    24
#define SLIDER   4 /* the width of the mark that moves while the end is unknown */

/* Guards the bar and its line of the terminal. */
static pthread_mutex_t bar_lock = PTHREAD_MUTEX_INITIALIZER;

static struct {
	pthread_t thread;
	pthread_cond_t ended;
	bool runs;
	bool is_drawn;
	const struct verb *verb;
	int64_t begun_ms;
	uint64_t done;
	uint64_t total;
	const char *unit;
} bar;

/* The last line of progress_line(). Only the thread of the verb uses it. */
static char last_line[640];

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
	int64_t next_ms = bar.begun_ms + AFTER_MS;

	(void)data;
	(void)pthread_mutex_lock(&bar_lock);
	while (bar.runs) {
		struct timespec until = {next_ms / 1000, next_ms % 1000 * 1000000};

		if (pthread_cond_timedwait(&bar.ended, &bar_lock, &until) != 0 && bar.runs) {
			if (!is_in_background()) {
				draw(ctx_now_ms() - bar.begun_ms);
			}
			next_ms = ctx_now_ms() + STEP_MS;
		}
	}
	(void)pthread_mutex_unlock(&bar_lock);
	return NULL;
}

/* The thread takes no signals. Without a thread the verb works, and shows no bar. */
static bool start_thread(void)
{
	pthread_condattr_t attr;
	sigset_t all;
	sigset_t before;
	int rv;

	(void)pthread_condattr_init(&attr);
	(void)pthread_condattr_setclock(&attr, CLOCK_MONOTONIC);
	(void)pthread_cond_init(&bar.ended, &attr);
	(void)pthread_condattr_destroy(&attr);
	(void)sigfillset(&all);
	(void)pthread_sigmask(SIG_SETMASK, &all, &before);
	rv = pthread_create(&bar.thread, NULL, run, NULL);
	(void)pthread_sigmask(SIG_SETMASK, &before, NULL);
	return rv == 0;
}

void progress_line(const struct ctx *ctx, const char *format, ...)
{
	char line[sizeof last_line];
	va_list args;

	va_start(args, format);
	(void)vsnprintf(line, sizeof line, format, args);
	va_end(args);
	if (strcmp(line, last_line) != 0) {
		memcpy(last_line, line, strlen(line) + 1);
		hint(ctx, "%s", line);
	}
}

void progress_begin(const struct ctx *ctx)
{
	last_line[0] = '\0';
	(void)pthread_mutex_lock(&bar_lock);
	if (!bar.runs && !ctx->json && colour_is_terminal(stderr)) {
		bar.verb = ctx->verb;
		bar.begun_ms = ctx_now_ms();
		bar.total = 0;
		bar.runs = start_thread();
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
	bool ran;

	progress_hold();
	ran = bar.runs;
	bar.runs = false;
	progress_release();
	if (ran) {
		(void)pthread_cond_signal(&bar.ended);
		(void)pthread_join(bar.thread, NULL);
		(void)pthread_cond_destroy(&bar.ended);
	}
}

void progress_hold(void)
{
	(void)pthread_mutex_lock(&bar_lock);
	erase();
}

void progress_release(void)
{
	(void)pthread_mutex_unlock(&bar_lock);
}
