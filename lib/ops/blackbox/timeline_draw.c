/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/blackbox/timeline_draw.h"

#include "ops/doctor/survey.h"
#include "ops/blackbox/timeline.h"
#include "ops/base/utc.h"

#include <stdbool.h>
#include <string.h>

/* In pixels. */
#define ROW        20
#define LETTER     8
#define TIME_WIDTH (26 * LETTER)
#define HEAD_ROWS  3

#define LEGEND     "thick: the leader; arrow: a vote; dashed: a lost connection"

static const char style[] =
	"text{font:13px monospace;fill:#222}path{stroke:#bbb;fill:none}circle{fill:#222}"
	".leads{stroke:#2a7d46;stroke-width:9}.vote{stroke:#1c5fb0;stroke-width:2}"
	".lost{stroke:#b3261e;stroke-width:2;stroke-dasharray:3}.bad{fill:#b3261e}";

struct picture {
	FILE *to;
	const json_t *members;
	long lane_width;
	long text_x;
	double term;   /* the highest so far */
	long leader_x; /* the lane of its leader; 0: none */
};

/* The texts come from files and from other members. */
static void draw_text(FILE *to, long x, long y, const char *attributes, const char *text)
{
	fprintf(to, "<text x='%ld' y='%ld'%s>", x, y + 4, attributes);
	for (; *text != '\0'; text++) {
		if (*text == '<' || *text == '>' || *text == '&') {
			fprintf(to, "&#%d;", *text);
		} else {
			(void)fputc(*text >= ' ' && *text <= '~' ? *text : '?', to);
		}
	}
	fprintf(to, "</text>");
}

/* 0: the member has no lane. */
static long lane_x(const struct picture *picture, const json_t *name)
{
	size_t i;

	for (i = 0; i < json_array_size(picture->members); i++) {
		if (json_equal(json_array_get(picture->members, i), name)) {
			return TIME_WIDTH + (long)i * picture->lane_width + picture->lane_width / 2;
		}
	}
	return 0;
}

static bool is_of_kind(const json_t *event, const char *kind)
{
	return strcmp(blx__field_string(event, "event"), kind) == 0;
}

static void follow_leader(struct picture *picture, const json_t *event, long x, long peer_x)
{
	double term = blx__field_number(event, "term");

	if (term > picture->term) {
		picture->term = term;
		picture->leader_x = 0;
	}
	if (is_of_kind(event, "leader") && term >= picture->term) {
		picture->leader_x = peer_x;
	} else if (x == picture->leader_x &&
		   (is_of_kind(event, "no-leader") || is_of_kind(event, "start") ||
			   is_of_kind(event, "failure"))) {
		picture->leader_x = 0;
	}
}

static void draw_event(struct picture *picture, const json_t *event, long y)
{
	long x = lane_x(picture, json_object_get(event, "member"));
	long peer_x = lane_x(picture, json_object_get(event, "peer"));
	int back = peer_x > x ? -7 : 7; /* from the tip of an arrow */
	FILE *to = picture->to;
	char time[UTC_SIZE];

	follow_leader(picture, event, x, peer_x);
	if (picture->leader_x != 0) {
		fprintf(to, "<path class='leads' d='M%ld %ldv%d'/>", picture->leader_x, y, ROW);
	}
	if (peer_x != 0 && peer_x != x && is_of_kind(event, "vote")) {
		fprintf(to, "<path class='vote' d='M%ld %ldH%ldm%d -4l%d 4l%d 4'/>", x, y, peer_x,
			back, -back, back);
	} else if (peer_x != 0 && is_of_kind(event, "disconnected")) {
		fprintf(to, "<path class='lost' d='M%ld %ldH%ld'/>", x, y, peer_x);
	}
	fprintf(to, "<circle cx='%ld' cy='%ld' r='3'/>", x, y);
	draw_text(to, LETTER, y, "", blx__utc_text(timeline_time_us(event) / 1000, time));
	draw_text(to, picture->text_x, y,
		strcmp(blx__field_string(event, "level"), "info") != 0 ? " class='bad'" : "",
		blx__field_string(event, "text"));
	fprintf(to, "\n");
}

/* Returns the width of the longest text in a list: of its items, or of a field of them. */
static long widest(const json_t *list, const char *field, size_t letters)
{
	size_t i;

	for (i = 0; i < json_array_size(list); i++) {
		const json_t *item = json_array_get(list, i);
		size_t len =
			json_string_length(field != NULL ? json_object_get(item, field) : item);

		letters = len > letters ? len : letters;
	}
	return (long)(letters + 2) * LETTER;
}

void blx__timeline_draw_svg(FILE *to, const json_t *timeline)
{
	struct picture picture = {.to = to, .members = json_object_get(timeline, "members")};
	const json_t *events = json_object_get(timeline, "events");
	long height = (long)(json_array_size(events) + HEAD_ROWS) * ROW;
	size_t i;

	picture.lane_width = widest(picture.members, NULL, 4);
	picture.text_x = TIME_WIDTH + (long)json_array_size(picture.members) * picture.lane_width;
	fprintf(to,
		"<svg xmlns='http://www.w3.org/2000/svg' width='%ld' height='%ld'>\n"
		"<title>Timeline</title><style>%s</style>\n"
		"<rect width='100%%' height='100%%' fill='#fff'/>\n",
		picture.text_x + widest(events, "text", strlen(LEGEND)), height, style);
	draw_text(to, picture.text_x, ROW, "", LEGEND);
	for (i = 0; i < json_array_size(picture.members); i++) {
		const json_t *name = json_array_get(picture.members, i);
		long x = lane_x(&picture, name);

		draw_text(to, x, ROW, " text-anchor='middle'", json_string_value(name));
		fprintf(to, "<path d='M%ld %dV%ld'/>\n", x, 2 * ROW, height);
	}
	for (i = 0; i < json_array_size(events); i++) {
		draw_event(&picture, json_array_get(events, i), (long)(i + HEAD_ROWS) * ROW);
	}
	fprintf(to, "</svg>\n");
}

void blx__timeline_draw_html(FILE *to, const json_t *timeline)
{
	fprintf(to, "<!DOCTYPE html>\n<html lang='en'>\n<meta charset='utf-8'>\n"
		    "<title>blixard: timeline</title>\n");
	blx__timeline_draw_svg(to, timeline);
	fprintf(to, "</html>\n");
}
