/* SPDX-License-Identifier: Apache-2.0 */
/* The metrics of one member as JSON: {"blixard_term": [{"labels": {}, "value": 2.0}], ...}. */
#ifndef BLX_OPS_SCRAPE_H
#define BLX_OPS_SCRAPE_H

#include <jansson.h>

/* Converts the text of blx_metrics_text(). NULL: it is malformed, or out of memory. */
json_t *blx__scrape_parse(const char *text);

/* Returns the samples of a metric, whose name is given without "blixard_". NULL: it has none. */
const json_t *blx__scrape_samples(const json_t *scrape, const char *name);

/* Returns the first value, or that for the peer if it is not NULL. NAN: there is none, so that
 * comparisons with it are false. */
double blx__scrape_of_peer(const json_t *scrape, const char *name, const char *peer);
double blx__scrape_value(const json_t *scrape, const char *name);

/* Returns a label of a sample; "" if it has none of this name. */
const char *blx__scrape_label(const json_t *sample, const char *label);

#endif
