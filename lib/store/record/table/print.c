/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/table/print.h"

#include "core/base/assert.h"
#include "store/record/table/dict.h"
#include "store/record/table/encode.h"
#include "store/record/table/structs.h"
#include "store/record/table/words.h"

#include <stdio.h>

struct printer {
	char *at;
	const char *end;
	bool has_failed;
};

static void print_char(struct printer *printer, char c)
{
	if (printer->at < printer->end) {
		*printer->at++ = c;
	} else {
		printer->has_failed = true;
	}
}

static void print_word(struct printer *printer, const char *word)
{
	for (; *word != '\0'; word++) {
		printer->has_failed |= (unsigned char)*word < ' ' || *word == '"' || *word == '\\';
		print_char(printer, *word);
	}
}

static void print_string(struct printer *printer, const char *string)
{
	print_char(printer, '"');
	print_word(printer, string);
	print_char(printer, '"');
}

static void print_integer(struct printer *printer, int64_t number)
{
	char digits[24] = "0";

	if (number != 0) {
		(void)snprintf(digits, sizeof digits, "%lld", (long long)number);
	}
	print_word(printer, digits);
}

/* Begins an item of a list, or with a name a field of an object. */
static void begin_item(struct printer *printer, const char *name)
{
	if (printer->at[-1] != '[' && printer->at[-1] != '{') {
		print_char(printer, ',');
	}
	if (name != NULL) {
		print_string(printer, name);
		print_char(printer, ':');
	}
}

static void print_dict(struct printer *printer, const char *dict)
{
	print_char(printer, '{');
	BLX__DICT_FOREACH (name, dict) {
		begin_item(printer, name);
		print_string(printer, blx__dict_value(name));
	}
	print_char(printer, '}');
}

static void print_ports(struct printer *printer, const struct blx__port *ports, size_t count)
{
	print_char(printer, '{');
	for (size_t i = 0; i < count; i++) {
		begin_item(printer, ports[i].name);
		print_integer(printer, ports[i].number);
	}
	print_char(printer, '}');
}

static void print_value(
	struct printer *printer, const struct blx__field *field, const void *from, size_t count);

/* The fields that have their default come last. */
/* NOLINTNEXTLINE(misc-no-recursion): as deep as the tables are nested */
static void print_object(struct printer *printer, const struct blx__record *table, const char *base)
{
	print_char(printer, '{');
	for (int are_defaults = 0; are_defaults <= 1; are_defaults++) {
		for (size_t i = 0; i < table->count; i++) {
			const struct blx__field *field = &table->fields[i];

			if ((!field->always && blx__field_has_default(field, base)) ==
				are_defaults) {
				begin_item(printer, field->name);
				print_value(printer, field, base + field->at,
					blx__field_count(field, base));
			}
		}
	}
	print_char(printer, '}');
}

/* NOLINTNEXTLINE(misc-no-recursion): likewise */
static void print_list(
	struct printer *printer, const struct blx__field *field, const char *items, size_t count)
{
	print_char(printer, '[');
	for (size_t i = 0; i < count; i++) {
		begin_item(printer, NULL);
		if (field->type == BLX__FIELD_OBJECTS) {
			print_object(printer, field->of, items + i * field->size);
		} else if (field->type == BLX__FIELD_WORDS) {
			print_string(printer, items);
			items = blx__words_next(items);
		} else {
			print_string(printer, items + i * field->size);
		}
	}
	print_char(printer, ']');
}

/* NOLINTNEXTLINE(misc-no-recursion): likewise */
static void print_value(
	struct printer *printer, const struct blx__field *field, const void *from, size_t count)
{
	switch (field->type) {
	case BLX__FIELD_TEXT:
		print_string(printer, from);
		break;
	case BLX__FIELD_ENUM:
		print_string(printer, field->names[*(const int *)from]);
		break;
	case BLX__FIELD_BOOL:
		print_word(printer, *(const int *)from ? "true" : "false");
		break;
	case BLX__FIELD_INTEGER:
		print_integer(printer, *(const int64_t *)from);
		break;
	case BLX__FIELD_TEXTS:
	case BLX__FIELD_WORDS:
	case BLX__FIELD_OBJECTS:
		print_list(printer, field, from, count);
		break;
	case BLX__FIELD_DICT:
		print_dict(printer, from);
		break;
	case BLX__FIELD_PORTS:
		print_ports(printer, from, count);
		break;
	default:
		printer->has_failed = true;
	}
}

/* NOLINTNEXTLINE(misc-no-recursion): likewise */
static void print_absent(struct printer *printer, const struct blx__field *field)
{
	static const int64_t zero; /* the default of each type that print_value() takes */

	if (field->type != BLX__FIELD_OBJECT) {
		print_value(printer, field, &zero, 0);
		return;
	}
	print_char(printer, '{');
	for (size_t i = 0; i < field->of->count; i++) {
		if (field->of->fields[i].always) {
			begin_item(printer, field->of->fields[i].name);
			print_absent(printer, &field->of->fields[i]);
		}
	}
	print_char(printer, '}');
}

bool blx__field_print(
	const struct blx__field *field, const void *from, size_t count, char *to, size_t size)
{
	struct printer printer = {.at = to, .end = to + size};

	PRE(size > 0); /* begin_item() reads the last character */

	if (from != NULL) {
		print_value(&printer, field, from, count);
	} else {
		print_absent(&printer, field);
	}
	print_char(&printer, '\0');
	return !printer.has_failed;
}
