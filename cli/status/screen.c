/* SPDX-License-Identifier: Apache-2.0 */
#include "board.h"

#include "cli.h"

#include <curses.h>
#include <locale.h>
#include <poll.h>

#define KEYS "q quit  0 all  1-6, Tab one panel  arrows, PgUp, PgDn scroll  p pause"

struct view {
	size_t only; /* the number of a panel; 0: all */
	int top;     /* lines and columns that are scrolled out */
	int left;
	bool is_paused;
	int code; /* of the last update */
};

/* Returns the text after this many characters. */
static const char *skip(const char *text, int count)
{
	for (; *text != '\0'; text++) {
		if (((unsigned char)*text & 0xc0) != 0x80 && count-- == 0) {
			break;
		}
	}
	return text;
}

/* A line after an empty one is a title. */
static void draw_lines(struct view *view, char *text)
{
	bool is_title = true;
	int hidden = 1 - LINES;
	const char *line;
	int row;

	for (line = text; *line != '\0'; line++) {
		hidden += *line == '\n';
	}
	view->top = view->top < hidden ? view->top : hidden;
	view->top = view->top > 0 ? view->top : 0;
	for (row = -view->top; row < LINES - 1 && (line = strsep(&text, "\n")) != NULL; row++) {
		const char *shown = skip(line, is_title ? 0 : view->left);

		if (row >= 0) {
			(void)attrset(is_title ? A_BOLD : A_NORMAL);
			(void)mvaddnstr(row, 0, shown, (int)(skip(shown, COLS) - shown));
		}
		is_title = line[0] == '\0';
	}
}

static void draw(struct view *view, const json_t *board)
{
	char *text = NULL;
	size_t len;
	FILE *to = open_memstream(&text, &len);

	if (to != NULL) {
		board_print(to, board, view->only);
	}
	(void)erase();
	if (to != NULL && fclose(to) == 0) {
		draw_lines(view, text);
	}
	free(text);
	(void)attrset(A_REVERSE);
	if (view->code != 0) {
		(void)mvprintw(LINES - 1, 0, "OUT OF DATE: %s  q quit", blx_strerror(view->code));
	} else {
		(void)mvprintw(LINES - 1, 0, "%s%s", view->is_paused ? "PAUSED  " : "", KEYS);
	}
	(void)refresh();
}

static void take_key(struct view *view, int key, size_t panels)
{
	if (key == '\t' || (key >= '0' && key <= '0' + (int)panels)) {
		view->only = key == '\t' ? (view->only + 1) % (panels + 1) : (size_t)(key - '0');
		view->top = 0;
		view->left = 0;
	} else if (key == KEY_DOWN || key == KEY_NPAGE) {
		view->top += key == KEY_DOWN ? 1 : LINES - 1;
	} else if (key == KEY_UP || key == KEY_PPAGE) {
		view->top -= key == KEY_UP ? 1 : LINES - 1;
	} else if (key == KEY_RIGHT) {
		view->left += COLS / 2;
	} else if (key == KEY_LEFT) {
		view->left = view->left > COLS / 2 ? view->left - COLS / 2 : 0;
	} else if (key == 'p') {
		view->is_paused = !view->is_paused;
	}
}

/* If SIGHUP is ignored, getch() would fail at once, again and again. */
static bool terminal_is_gone(void)
{
	struct pollfd fd = {.fd = STDIN_FILENO};

	return poll(&fd, 1, 0) > 0;
}

static void show_boards(blx_client *client, blx_dashboard *dashboard, json_t **board)
{
	int64_t taken_ms = blx__utc_now_ms();
	struct view view = {0};
	int key = 0;

	for (; key != 'q' && !terminal_is_gone(); key = getch()) {
		bool is_due = key == ERR || blx__utc_now_ms() - taken_ms >= 2 * BOARD_PAUSE_MS;
		blx_error error = BLX_ERROR_INIT;
		json_t *next = NULL;

		take_key(&view, key, json_array_size(json_object_get(*board, "panels")));
		if (is_due && !view.is_paused) {
			view.code = board_take(dashboard, client, BOARD_PAUSE_MS, &next, &error);
			taken_ms = blx__utc_now_ms();
		}
		if (next != NULL) {
			json_decref(*board);
			*board = next;
		}
		draw(&view, *board);
	}
}

const char *screen_run(blx_client *client, blx_dashboard *dashboard, json_t **board)
{
	SCREEN *screen;

	(void)setlocale(LC_CTYPE, "");
	screen = newterm(NULL, stdout, stdin);
	if (screen == NULL) {
		return "TERM names no known terminal";
	}
	(void)cbreak();
	(void)noecho();
	(void)curs_set(0);
	(void)keypad(stdscr, true);
	timeout(BOARD_PAUSE_MS);
	show_boards(client, dashboard, board);
	(void)endwin();
	delscreen(screen);
	return NULL;
}
