/* SPDX-License-Identifier: Apache-2.0 */
/* Draws a timeline (timeline.h): a lane for each member, and a row for each event. The lane of the
 * leader is thick. An arrow is a vote, and a dashed line a lost connection. */
#ifndef BLX_OPS_TIMELINE_DRAW_H
#define BLX_OPS_TIMELINE_DRAW_H

#include <jansson.h>
#include <stdio.h>

void blx__timeline_draw_svg(FILE *to, const json_t *timeline);
void blx__timeline_draw_html(FILE *to, const json_t *timeline);

#endif
