/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/template.h"

#include "core/base/assert.h"
#include "core/base/endpoint_text.h"
#include "core/base/error.h"
#include "core/base/template_slips.h"

#include <blixard/record.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define BLANKS    " \t"
#define TAG_SIZE  160
#define SLIPS_MAX 20

/* In the order of words. */
enum kind {
	RANGE,
	ELSE,
	END,
	ENDPOINT,
	ADDRESS,
	PORT,
	PORT_NAME,
	SERVICE,
	INSTANCE,
	NODE,
	VALUE,
	OWN_PORT,
	QUOTE,
	EOT
};

#define WORDS                                                                                      \
	"range", "else", "end", "endpoint", "address", "port", "port_name", "service", "instance", \
		"node"

static const char *const plain_words[] = {WORDS, NULL};
static const char *const service_words[] = {WORDS, "value", NULL};

static const struct blx__template_endpoint none = {"", "", "", "", "", 0};

struct tag {
	enum kind kind;
	const char *begin; /* where the text before it ends */
	const char *next;  /* where the text after it begins */
	char inside[TAG_SIZE];
	const char *name; /* of a range, a value or a port; the text of a quote, without a NUL */
	size_t quote_len;
	const char *port_name;
};

struct filler {
	const struct blx__template *template;
	blx_error *error;
};

struct blx__template_range {
	const struct filler *filler;
	const char *block; /* which has passed its check */
	size_t count;
};

static const char *const *words_of(const struct blx__template *template)
{
	return template->insert_value != NULL ? service_words : plain_words;
}

static size_t line_of(const struct blx__template *template, const char *at)
{
	size_t line = 1;

	for (const char *c = template->text; c < at; c++) {
		line += *c == '\n';
	}
	return line;
}

static void tell(const struct blx__template *template, void (*to)(void *data, const char *text),
	const char *at, const char *cause)
{
	blx_error warning = BLX_ERROR_INIT;

	if (to != NULL) {
		(void)blx_reader_fail(
			template->reader, line_of(template, at), cause, NULL, NULL, &warning);
		to(template->data, warning.message);
	}
}

static void warn(const struct blx__template *template, const char *at, const char *cause)
{
	tell(template, template->warn, at, cause);
}

static void advise(const struct blx__template *template, const char *at, const char *cause)
{
	tell(template, template->advise != NULL ? template->advise : template->warn, at, cause);
}

static int refuse(const struct filler *filler, const char *at, const char *cause, const char *word)
{
	(void)blx_reader_fail(filler->template->reader, line_of(filler->template, at), cause, word,
		word != NULL ? words_of(filler->template) : NULL, filler->error);
	return BLX_EINVAL;
}

/* ---- names ---------------------------------------------------------------------- */

/* Also the typographic ones, which come with text from a web page. */
static bool has_quote(const char *word)
{
	static const char *const quotes[] = {
		"\"", "'", "`", "\u2018", "\u2019", "\u201c", "\u201d"};

	for (size_t i = 0; word != NULL && i < sizeof quotes / sizeof quotes[0]; i++) {
		if (strstr(word, quotes[i]) != NULL) {
			return true;
		}
	}
	return false;
}

/* Refuses a range that could never have an endpoint. */
static int range_check(const struct filler *filler, const struct tag *range)
{
	const char *port_name = range->port_name;
	char cause[BLX_ERROR_MESSAGE_SIZE];

	if (has_quote(range->name) || has_quote(port_name)) {
		(void)snprintf(cause, sizeof cause,
			"the names of a range take no quotes; write them as in {{range app http}}");
	} else if (strlen(range->name) >= BLX_NAME_SIZE || strchr(range->name, '/') != NULL) {
		(void)snprintf(cause, sizeof cause,
			"no service can have the name \"%.80s\": a name has at most %d bytes, and "
			"no slash",
			range->name, BLX_NAME_SIZE - 1);
	} else if (port_name != NULL && port_name[strspn(port_name, "0123456789")] == '\0') {
		(void)snprintf(cause, sizeof cause,
			"a range takes the name of a port, not its number; after --ports "
			"http=%.10s, "
			"write {{range %s http}}",
			port_name, range->name);
	} else if (port_name != NULL && !blx__is_port_name(port_name)) {
		(void)snprintf(cause, sizeof cause,
			"no port can have the name \"%.40s\": a name has up to 15 of a-z, 0-9 and "
			"inner "
			"hyphens, such as http",
			port_name);
	} else {
		return 0;
	}
	return refuse(filler, range->begin, cause, NULL);
}

static int range_resolve(
	const struct filler *filler, const struct tag *range, struct blx__template_range *filled)
{
	const struct blx__template *template = filler->template;
	blx_error why = BLX_ERROR_INIT;
	int rv = template->resolve != NULL ? template->resolve(template->data, range->name,
						     range->port_name, filled, &why)
					   : 0;

	if (rv == BLX_ENOENT || rv == BLX__TEMPLATE_SLIP) {
		(rv == BLX_ENOENT ? warn : advise)(template, range->begin, why.message);
		return 0;
	}
	if (rv == BLX_EINVAL) { /* the name cannot be part of a path */
		return refuse(filler, range->begin, why.message, NULL);
	}
	if (rv != 0) {
		blx__error_copy(filler->error, &why);
	}
	return rv;
}

/* ---- tags ----------------------------------------------------------------------- */

/* Other programs have such tags too. */
static int refuse_unknown(const struct filler *filler, const struct tag *tag, const char *word)
{
	blx_error why = BLX_ERROR_INIT;

	(void)blx_reader_fail(filler->template->reader, line_of(filler->template, tag->begin),
		"unknown tag", word, words_of(filler->template), &why);
	return blx__error_set(filler->error, BLX_EINVAL, "%.400s%s", why.message,
		why.message[strlen(why.message) - 1] == '?'
			? ""
			: "; to copy it, write it in quotes, as in {{\"{{ text }}\"}}");
}

/* A quote ends at the first quotation mark that }} follows in its line. False: this is none. */
static bool quote_parse(struct tag *tag)
{
	const char *open = tag->begin + 2 + strspn(tag->begin + 2, BLANKS);
	const char *close = open;

	while (*open == '"' && *(close += 1 + strcspn(close + 1, "\"\n")) == '"') {
		const char *end = close + 1 + strspn(close + 1, BLANKS);

		if (strncmp(end, "}}", 2) == 0) {
			tag->kind = QUOTE;
			tag->name = open + 1;
			tag->quote_len = (size_t)(close - tag->name);
			tag->next = end + 2;
			return true;
		}
	}
	return false;
}

static int tag_parse(const struct filler *filler, struct tag *tag)
{
	const char *const *words = words_of(filler->template);
	char *first = tag->inside + strspn(tag->inside, BLANKS);
	char *rest = NULL;
	size_t i = 0;

	first = strtok_r(first, BLANKS, &rest);
	while (first != NULL && words[i] != NULL && strcmp(words[i], first) != 0) {
		i++;
	}
	if (first == NULL || words[i] == NULL) {
		return refuse_unknown(filler, tag, first != NULL ? first : "");
	}
	tag->kind = (enum kind)i;
	tag->name = strtok_r(NULL, BLANKS, &rest);
	tag->port_name = strtok_r(NULL, BLANKS, &rest);
	if (tag->kind == RANGE && (tag->name == NULL || strtok_r(NULL, BLANKS, &rest) != NULL)) {
		return refuse(filler, tag->begin, "a range must be {{range NAME [PORT]}}", NULL);
	}
	if (tag->kind == VALUE ||
		(tag->kind == PORT && tag->name != NULL && filler->template->insert_port != NULL)) {
		tag->kind = tag->kind == PORT ? OWN_PORT : VALUE;
		return tag->name != NULL && tag->port_name == NULL && !has_quote(tag->name)
			       ? 0
			       : refuse(filler, tag->begin,
					 "{{value NAME}} and {{port NAME}} take one name, without "
					 "quotes",
					 NULL);
	}
	return tag->kind == RANGE || tag->name == NULL
		       ? 0
		       : refuse(filler, tag->begin,
				 words == plain_words
					 ? "only {{range}} takes arguments"
					 : "only {{range}}, {{value}} and {{port}} take arguments",
				 NULL);
}

/* Lets the tag take its whole line, if nothing else is there. */
static void tag_widen(const char *text, struct tag *tag)
{
	const char *begin = tag->begin;
	const char *next = tag->next + strspn(tag->next, BLANKS "\r");

	while (begin > text && strchr(BLANKS, begin[-1]) != NULL) {
		begin--;
	}
	if ((begin == text || begin[-1] == '\n') && (*next == '\n' || *next == '\0')) {
		tag->begin = begin;
		tag->next = next + (*next == '\n');
	}
}

static int tag_find(const struct filler *filler, const char *from, struct tag *tag)
{
	const char *begin = strstr(from, "{{");
	const char *end;
	int rv;

	if (begin == NULL) {
		*tag = (struct tag){.kind = EOT, .begin = strchr(from, '\0')};
		return 0;
	}
	begin += strspn(begin, "{") - 2; /* a brace of the text may precede the tag */
	*tag = (struct tag){.kind = EOT, .begin = begin};
	if (quote_parse(tag)) {
		return 0;
	}
	end = strstr(begin, "}}");
	if (end == NULL || end - begin >= TAG_SIZE || memchr(begin, '\n', (size_t)(end - begin))) {
		return refuse(filler, begin, "a tag lacks its }}; write {{\"{{\"}} for the text {{",
			NULL);
	}
	tag->next = end + 2;
	memcpy(tag->inside, begin + 2, (size_t)(end - begin - 2));
	rv = tag_parse(filler, tag);
	if (rv == 0 && tag->kind <= END) {
		tag_widen(filler->template->text, tag);
	}
	return rv;
}

/* ---- filling -------------------------------------------------------------------- */

static void tag_fill(const struct blx__template *template, const struct tag *tag,
	const struct blx__template_endpoint *one)
{
	char text[ENDPOINT_TEXT_SIZE];
	char port[16];
	const char *const values[] = {
		[ENDPOINT] = blx__endpoint_text(one->address, one->port, text),
		[ADDRESS] = one->address,
		[PORT] = port,
		[PORT_NAME] = one->port_name,
		[SERVICE] = one->service,
		[INSTANCE] = one->instance,
		[NODE] = one->node,
		[QUOTE] = tag->name};

	(void)snprintf(port, sizeof port, "%" PRIu32, one->port);
	template->write(template->data, values[tag->kind],
		tag->kind == QUOTE ? tag->quote_len : strlen(values[tag->kind]));
}

static int tag_insert(const struct filler *filler, const struct tag *tag, bool writes)
{
	const struct blx__template *template = filler->template;
	const char *refusal = (tag->kind == VALUE ? template->insert_value : template->insert_port)(
		template->data, tag->name, writes);

	return refusal == NULL ? 0
			       : blx_reader_fail(template->reader, line_of(template, tag->begin),
					 refusal, tag->name, NULL, filler->error);
}

/* Copies text up to the next range, else or end tag, or to its end, and sets tag to that. one NULL:
 * fields are an error. Without writes, the text is only checked. */
static int block_fill(const struct filler *filler, const char *from,
	const struct blx__template_endpoint *one, bool writes, struct tag *tag)
{
	const struct blx__template *template = filler->template;

	for (;; from = tag->next) {
		int rv = tag_find(filler, from, tag);

		if (rv != 0) {
			return rv;
		}
		if (writes) {
			template->write(template->data, from, (size_t)(tag->begin - from));
		}
		if (tag->kind <= END || tag->kind == EOT) {
			return 0;
		}
		if (tag->kind == VALUE || tag->kind == OWN_PORT) {
			rv = tag_insert(filler, tag, writes);
		} else if (tag->kind != QUOTE && one == NULL) {
			rv = refuse(filler, tag->begin,
				"a field must stand between {{range}} and its {{else}} or {{end}}",
				NULL);
		} else if (writes) {
			tag_fill(template, tag, one != NULL ? one : &none);
		}
		if (rv != 0) {
			return rv;
		}
	}
}

void blx__template_repeat(
	struct blx__template_range *range, const struct blx__template_endpoint *endpoint)
{
	struct tag end;
	int rv = block_fill(range->filler, range->block, endpoint, true, &end);

	INVARIANT(rv == 0);
	range->count++;
}

/* Returns whether the block of a range has a tag of that kind. */
static bool block_has(const struct filler *filler, const char *block, enum kind kind)
{
	struct tag tag = {.next = block};

	while (tag_find(filler, tag.next, &tag) == 0 && tag.kind > END && tag.kind != EOT &&
		tag.kind != kind) {
	}
	return tag.kind == kind;
}

bool blx__template_range_names_ports(const struct blx__template_range *range)
{
	return block_has(range->filler, range->block, PORT_NAME);
}

bool blx__template_range_is_glued(const struct blx__template_range *range)
{
	struct tag tag = {.next = range->block};
	const char *from = range->block;
	bool has_address = false;

	for (; tag_find(range->filler, from, &tag) == 0 && tag.begin == from; from = tag.next) {
		if (tag.kind <= END) {
			return has_address;
		}
		if (tag.kind >= VALUE) {
			return false;
		}
		has_address = has_address || tag.kind == ENDPOINT || tag.kind == ADDRESS;
	}
	return false;
}

unsigned long blx__template_range_fixed_port(const struct blx__template_range *range)
{
	struct tag tag = {.next = range->block};

	while (tag_find(range->filler, tag.next, &tag) == 0 && tag.kind > END && tag.kind != EOT) {
		if (tag.kind == ADDRESS && tag.next[0] == ':' && tag.next[1] >= '1' &&
			tag.next[1] <= '9') {
			return strtoul(tag.next + 1, NULL, 10);
		}
	}
	return 0;
}

/* Sets end to the end tag of the range. */
static int range_fill(const struct filler *filler, const struct tag *range, struct tag *end)
{
	struct blx__template_range filled = {.filler = filler, .block = range->next};
	int rv = range_check(filler, range);

	rv = rv != 0 ? rv : block_fill(filler, range->next, &none, false, end);
	rv = rv != 0 ? rv : range_resolve(filler, range, &filled);
	if (rv == 0 && end->kind == ELSE) {
		rv = block_fill(filler, end->next, NULL, filled.count == 0, end);
	}
	return rv != 0 || end->kind == END
		       ? rv
		       : refuse(filler, range->begin,
				 "this {{range}} lacks its {{end}}; ranges cannot be nested", NULL);
}

/* ---- slips ---------------------------------------------------------------------- */

/* Returns whether the line has a comment sign, and nothing else, before the tag. */
static bool is_commented_out(const char *text, const struct tag *tag)
{
	const char *begin = tag->begin;
	bool has_sign = false;

	for (; begin > text && strchr(BLANKS "#", begin[-1]) != NULL; begin--) {
		has_sign = has_sign || begin[-1] == '#';
	}
	return has_sign && (begin == text || begin[-1] == '\n');
}

/* The range around a tag. */
struct around {
	char service[BLX_NAME_SIZE]; /* empty: there is none */
	bool lacks_port;             /* it has the address of an endpoint, but not its port */
};

static void around_enter(const struct filler *filler, const struct tag *tag, struct around *around)
{
	bool is_range = tag->kind == RANGE;

	(void)snprintf(around->service, sizeof around->service, "%s", is_range ? tag->name : "");
	around->lacks_port = is_range && block_has(filler, tag->next, ADDRESS) &&
			     !block_has(filler, tag->next, PORT) &&
			     !block_has(filler, tag->next, ENDPOINT);
}

static bool means_port_of_endpoint(
	const struct blx__template *template, const struct tag *tag, const struct around *around)
{
	int order = around->service[0] != '\0' && template->compare_ports != NULL
			    ? template->compare_ports(template->data, around->service, tag->name)
			    : -1;

	return order > 0 || (order < 0 && around->lacks_port);
}

/* Returns what is odd about a valid tag; NULL: nothing. */
static const char *tag_slip(
	const struct blx__template *template, const struct tag *tag, const struct around *around)
{
	bool begins_line = tag->begin == template->text || tag->begin[-1] == '\n';

	if (tag->kind == OWN_PORT && means_port_of_endpoint(template, tag, around)) {
		return "{{port NAME}} is the service's own port, also in a range; for the port of "
		       "the endpoint, write {{port}}, and name it as in {{range app http}}";
	}
	if (tag->kind == VALUE && template->value_ends_line != NULL && !begins_line &&
		strchr("\n", tag->next[strspn(tag->next, BLANKS)]) == NULL &&
		template->value_ends_line(template->data, tag->name)) {
		return "the value ends with a line end, which splits this line; store it without "
		       "one, as by |- or printf";
	}
	if (tag->kind == QUOTE && memmem(tag->name, tag->quote_len, "{{\"", 3) != NULL) {
		return "this quoted text has the start of another one, so it may lack its closing "
		       "quote";
	}
	if (tag->kind == RANGE && is_commented_out(template->text, tag) &&
		strchr("\n", *tag->next) != NULL) {
		return "a comment sign does not disable a tag, so this range is still filled; "
		       "remove it";
	}
	return NULL;
}

/* The template has passed its check. Each warning counts lines, so their number is bounded. */
static void warn_of_slips(const struct filler *filler)
{
	const struct blx__template *template = filler->template;
	struct blx__template_text text = {
		.begin = template->text, .is_of_service = template->insert_port != NULL};
	char cause[BLX_ERROR_MESSAGE_SIZE];
	struct tag tag = {.kind = QUOTE};
	struct around around = {.service = ""};

	for (unsigned count = 0; tag.kind != EOT && count < SLIPS_MAX; text.begin = tag.next) {
		int rv = tag_find(filler, text.begin, &tag);
		const char *at;
		const char *slip;

		INVARIANT(rv == 0);
		text.end = tag.begin;
		text.is_in_range = around.service[0] != '\0';
		at = blx__template_find_slip(&text, cause);
		slip = at != NULL ? cause : tag_slip(template, &tag, &around);
		if (slip != NULL) {
			advise(template, at != NULL ? at : tag.begin, slip);
			count++;
		}
		if (tag.kind <= END) {
			around_enter(filler, &tag, &around);
		}
	}
}

int blx__template_fill(const struct blx__template *template, blx_error *error)
{
	struct filler filler = {.template = template, .error = error};
	struct tag end = {.next = template->text};
	struct tag tag;
	int rv;

	while ((rv = block_fill(&filler, end.next, NULL, true, &tag)) == 0 && tag.kind != EOT) {
		rv = tag.kind == RANGE ? range_fill(&filler, &tag, &end)
				       : refuse(&filler, tag.begin,
						 "{{else}} and {{end}} need a {{range}}", NULL);
		if (rv != 0) {
			break;
		}
	}
	if (rv == 0 && end.next == template->text && template->insert_value == NULL) {
		warn(template, template->text,
			"the template has no {{range}}, so the file gets no endpoints");
	}
	if (rv == 0 && template->warn != NULL) {
		warn_of_slips(&filler);
	}
	return rv;
}
