/* SPDX-License-Identifier: Apache-2.0 */
/* YAML, from the events of libyaml. Its own loader has no bounds, and no merge keys. */
#include "ops/apply/syntax.h"

#include <stdio.h>
#include <string.h>
#include <yaml.h>

/* The weight of all nodes that aliases stand for. Nested aliases grow exponentially. */
#define ALIASED_MAX (64u * 1024 * 1024)

#define CORE_TAG    "tag:yaml.org,2002:"

struct reader {
	struct syntax *syntax;
	const char *text;
	yaml_parser_t parser;
	struct node *anchored; /* a list of the nodes with an anchor */
	json_t *anchors;       /* owned: the index in that list of each name */
	size_t aliased;
	size_t scalar_end;  /* the index behind the latest scalar */
	const char *behind; /* the text at that index */
};

/* ---- errors ----------------------------------------------------------------------- */

/* libyaml's index counts characters. */
static const char *text_skip(const char *at, size_t characters)
{
	for (; *at != '\0' && characters > 0; characters--) {
		do {
			at++;
		} while ((*at & 0xc0) == 0x80);
	}
	return at;
}

/* Explains the usual slips, for which libyaml's words do not name the cause. */
static const char *reader_advice(const struct reader *reader)
{
	const char *at = text_skip(reader->text, reader->parser.problem_mark.index);
	const char *line = at;

	while (line > reader->text && line[-1] != '\n') {
		line--;
	}
	if (*at == '\t' || memchr(line, '\t', strspn(line, " \t")) != NULL) {
		return "; YAML is indented by spaces, and this line has a tab";
	}
	if (strncmp(reader->text + strspn(reader->text, " \n"), "//", 2) == 0 ||
		strncmp(line + strspn(line, " "), "//", 2) == 0) {
		return "; a comment in YAML begins with #";
	}
	if (*at == ':') {
		return "; check the indentation, and quote a value that contains \": \"";
	}
	if (*at != '\0' && strchr("@`%*&!", *at) != NULL) {
		return "; quote a value that begins with one of @`%*&!";
	}
	return reader->parser.error == YAML_PARSER_ERROR
		       ? "; check the indentation and the brackets"
		       : "";
}

static int reader_refuse(const struct reader *reader)
{
	const yaml_parser_t *parser = &reader->parser;
	size_t line = parser->problem_mark.line + 1;
	char context[128] = "";

	if (parser->error == YAML_MEMORY_ERROR) {
		return blx__problems_no_memory(reader->syntax->problems);
	}
	if (parser->error == YAML_READER_ERROR) {
		line = 1;
		for (size_t i = 0; i < parser->problem_offset && reader->text[i] != '\0'; i++) {
			line += reader->text[i] == '\n';
		}
		return blx__syntax_refuse(reader->syntax, line, "invalid YAML: %s%s",
			parser->problem,
			strstr(parser->problem, "UTF-8") != NULL ? "; save the file as UTF-8" : "");
	}
	if (parser->context != NULL && parser->context_mark.line + 1 != line) {
		(void)snprintf(context, sizeof context, " %s from line %zu", parser->context,
			parser->context_mark.line + 1);
	}
	return blx__syntax_refuse(reader->syntax, line, "invalid YAML: %s%s%s", parser->problem,
		context, reader_advice(reader));
}

static int reader_next(struct reader *reader, yaml_event_t *ret_event)
{
	return yaml_parser_parse(&reader->parser, ret_event) ? 0 : reader_refuse(reader);
}

/* ---- nodes ------------------------------------------------------------------------ */

static size_t line_of(const yaml_event_t *event)
{
	return event->start_mark.line + 1;
}

/* A tag such as !include or !vault asks for something that would not happen. */
static int reader_check_tag(const struct reader *reader, size_t line, const yaml_char_t *tag)
{
	static const char *const known[] = {"!", CORE_TAG "str", CORE_TAG "int", CORE_TAG "float",
		CORE_TAG "bool", CORE_TAG "null", CORE_TAG "map", CORE_TAG "seq", CORE_TAG "merge"};

	for (size_t i = 0; i < sizeof known / sizeof known[0]; i++) {
		if (tag == NULL || strcmp((const char *)tag, known[i]) == 0) {
			return 0;
		}
	}
	return blx__syntax_refuse(reader->syntax, line,
		"the YAML tag %.64s is not supported; quote a value that begins with \"!\"",
		(const char *)tag);
}

/* A node is anchored when it is complete, so it cannot contain itself. */
static int reader_anchor(struct reader *reader, const yaml_char_t *name, struct node *node)
{
	if (name == NULL) {
		return 0;
	}
	return json_object_set_new_nocheck(reader->anchors, (const char *)name,
		       json_integer((json_int_t)reader->anchored->count)) == 0
		       ? blx__node_append(reader->syntax, reader->anchored, node)
		       : blx__problems_no_memory(reader->syntax->problems);
}

static int reader_alias(struct reader *reader, const yaml_event_t *event, struct node **ret_node)
{
	const char *name = (const char *)event->data.alias.anchor;
	const json_t *index = json_object_get(reader->anchors, name);

	if (index == NULL) {
		return blx__syntax_refuse(reader->syntax, line_of(event),
			"the alias *%.64s has no anchor &%.64s before it; quote a value that "
			"begins "
			"with \"*\"",
			name, name);
	}
	*ret_node = reader->anchored->items[json_integer_value(index)];
	(*ret_node)->is_aliased = true;
	reader->aliased += (*ret_node)->weight;
	return reader->aliased <= ALIASED_MAX
		       ? 0
		       : blx__syntax_refuse(reader->syntax, line_of(event),
				 "the aliases expand to more than %u MiB", ALIASED_MAX >> 20);
}

static enum node_kind kind_of_scalar(const yaml_event_t *event)
{
	const char *tag = (const char *)event->data.scalar.tag;
	yaml_scalar_style_t style = event->data.scalar.style;

	if (style == YAML_LITERAL_SCALAR_STYLE || style == YAML_FOLDED_SCALAR_STYLE) {
		return NODE_BLOCK;
	}
	if (style != YAML_PLAIN_SCALAR_STYLE || (tag != NULL && strcmp(tag, CORE_TAG "str") == 0)) {
		return NODE_STRING;
	}
	return event->data.scalar.length > 0 ? NODE_PLAIN : NODE_EMPTY;
}

/* Word processors and web pages put such characters where quotes and blanks were. */
static bool has_typography(const char *text)
{
	return strncmp(text, "\xe2\x80\x9c", 3) == 0 || strncmp(text, "\xe2\x80\x98", 3) == 0 ||
	       strncmp(text, "\xe2\x80\x93", 3) == 0 || strstr(text, NO_BREAK_SPACE) != NULL;
}

/* One word that follows its "#" without a blank is rather a colour, a channel or a part of a
 * password. */
static bool is_doubtful_comment(const char *at)
{
	size_t len = strncmp(at, " #", 2) == 0 ? strcspn(at + 2, " \t\n") : 0;

	return len > 0 && strcspn(at + 2, "\n") == len + strspn(at + 2 + len, " \t");
}

static int reader_scalar(struct reader *reader, const yaml_event_t *event, struct node **ret_node)
{
	const char *text = (const char *)event->data.scalar.value;
	const char *tag = (const char *)event->data.scalar.tag;
	size_t len = event->data.scalar.length;

	if (strlen(text) != len) {
		return blx__syntax_refuse(reader->syntax, line_of(event), "a string has a NUL");
	}
	/* In a shell command, "! test" would lose its negation. */
	if (tag != NULL && strcmp(tag, "!") == 0) {
		return blx__syntax_refuse(reader->syntax, line_of(event),
			"YAML drops a leading \"!\"; quote the value");
	}
	if (reader_check_tag(reader, line_of(event), event->data.scalar.tag) != 0) {
		return BLX_EINVAL;
	}
	if (kind_of_scalar(event) == NODE_PLAIN && has_typography(text)) {
		blx__problems_warn(reader->syntax->problems,
			(struct place){reader->syntax->file, line_of(event)},
			"\"%.64s\" keeps its curly quote, long dash or no-break space; quote the "
			"value "
			"if that is meant",
			text);
	}
	*ret_node =
		blx__node_create(reader->syntax, kind_of_scalar(event), line_of(event), text, len);
	if (*ret_node == NULL) {
		return BLX_ENOMEM;
	}
	(*ret_node)->is_folded =
		(*ret_node)->kind == NODE_PLAIN && event->end_mark.line > event->start_mark.line;
	(*ret_node)->is_tight = event->start_mark.index == reader->scalar_end + 1;
	if (event->end_mark.index > reader->scalar_end) {
		reader->behind =
			text_skip(reader->behind, event->end_mark.index - reader->scalar_end);
		reader->scalar_end = event->end_mark.index;
	}
	(*ret_node)->is_cut =
		(*ret_node)->kind == NODE_PLAIN && is_doubtful_comment(reader->behind);
	(*ret_node)->is_single_quoted = event->data.scalar.style == YAML_SINGLE_QUOTED_SCALAR_STYLE;
	return reader_anchor(reader, event->data.scalar.anchor, *ret_node);
}

static int reader_items(struct reader *reader, struct node *parent, unsigned depth);

static int reader_collection(
	struct reader *reader, const yaml_event_t *event, unsigned depth, struct node **ret_node)
{
	bool is_map = event->type == YAML_MAPPING_START_EVENT;
	int rv = reader_check_tag(reader, line_of(event),
		is_map ? event->data.mapping_start.tag : event->data.sequence_start.tag);

	if (rv != 0) {
		return rv;
	}
	if (depth == SYNTAX_DEPTH_MAX) {
		return blx__syntax_refuse(reader->syntax, line_of(event),
			"nested more than %d levels deep", SYNTAX_DEPTH_MAX);
	}
	*ret_node = blx__node_create(
		reader->syntax, is_map ? NODE_MAP : NODE_LIST, line_of(event), "", 0);
	rv = *ret_node != NULL ? reader_items(reader, *ret_node, depth + 1) : BLX_ENOMEM;
	if (rv == 0 && is_map) {
		rv = blx__node_close_map(reader->syntax, *ret_node);
	}
	return rv != 0 ? rv
		       : reader_anchor(reader,
				 is_map ? event->data.mapping_start.anchor
					: event->data.sequence_start.anchor,
				 *ret_node);
}

static int reader_item(
	struct reader *reader, const yaml_event_t *event, struct node *parent, unsigned depth)
{
	struct node *node = NULL;
	int rv;

	switch (event->type) {
	case YAML_ALIAS_EVENT:
		rv = reader_alias(reader, event, &node);
		break;
	case YAML_SCALAR_EVENT:
		rv = reader_scalar(reader, event, &node);
		break;
	case YAML_MAPPING_START_EVENT:
	case YAML_SEQUENCE_START_EVENT:
		rv = reader_collection(reader, event, depth, &node);
		break;
	default:
		return 0; /* the stream or a document begins or ends */
	}
	if (rv != 0 || node == NULL) {
		return rv;
	}
	if (parent->kind == NODE_MAP && parent->count % 2 == 0 && blx__node_text(node) == NULL) {
		return blx__syntax_refuse(reader->syntax, line_of(event), "a key is %s%s",
			blx__node_what(node),
			node->kind == NODE_MAP ? "; is {{ ... }} a template that was not expanded?"
					       : "");
	}
	return blx__node_append(reader->syntax, parent, node);
}

/* Reads to the end of the list, the map or the stream. */
static int reader_items(struct reader *reader, struct node *parent, unsigned depth)
{
	bool is_over = false;
	int rv = 0;

	while (rv == 0 && !is_over) {
		yaml_event_t event;

		rv = reader_next(reader, &event);
		if (rv == 0) {
			is_over = event.type == YAML_MAPPING_END_EVENT ||
				  event.type == YAML_SEQUENCE_END_EVENT ||
				  event.type == YAML_STREAM_END_EVENT;
			rv = reader_item(reader, &event, parent, depth);
			yaml_event_delete(&event);
		}
	}
	return rv;
}

int blx__syntax_read_yaml(struct syntax *syntax, const char *text, size_t len)
{
	struct reader reader = {.syntax = syntax,
		.text = text,
		.behind = text,
		.anchored = blx__node_create(syntax, NODE_LIST, 1, "", 0),
		.anchors = json_object()};
	int rv;

	if (reader.anchored == NULL || reader.anchors == NULL ||
		!yaml_parser_initialize(&reader.parser)) {
		json_decref(reader.anchors);
		return blx__problems_no_memory(syntax->problems);
	}
	yaml_parser_set_encoding(&reader.parser, YAML_UTF8_ENCODING);
	yaml_parser_set_input_string(&reader.parser, (const unsigned char *)text, len);
	rv = reader_items(&reader, syntax->documents, 0);
	yaml_parser_delete(&reader.parser);
	json_decref(reader.anchors);
	return rv;
}
