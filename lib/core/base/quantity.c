/* SPDX-License-Identifier: Apache-2.0 */
/* Durations, sizes, CPUs and counts as text. All arithmetic is on integers, and exact. Pure. */
#include "core/base/opts.h"
#include "core/base/time.h"
#include "core/base/typed.h"

#include <blixard/parse.h>
#include <inttypes.h>
#include <stdio.h>

#define MIB    (UINT64_C(1) << 20)
#define MINUTE (60 * BLX__NS_PER_S)
#define HOUR   (60 * MINUTE)
#define DAY    (24 * HOUR)

/* Numbers without a unit beyond these are probably meant in another unit. */
#define FEW_MS        999
#define FEW_BYTES     4095
#define FEW_MIB       8
#define MANY_MIB      (UINT64_C(1) << 22)
#define FEW_MILLICPUS 64

/* Of a number with an exponent: the most digits, and the furthest that its point moves. */
#define SHIFT_MAX 40

/* Rounding changes a smaller value by more than a hundredth. */
#define ROUGH 100

struct unit {
	const char *names; /* in lower case, with spaces between them */
	uint64_t factor;   /* in nanoseconds, bytes or thousandths of a CPU; at most 2^60 */
};

/* Those of systemd.time(7), with its lengths of a month and a year, and of Go's ParseDuration. */
static const struct unit times[] = {{"ns nsec", 1}, {"us usec \xc2\xb5s \xce\xbcs", 1000},
	{"ms msec msecs millisecond milliseconds", BLX__NS_PER_MS},
	{"s sec secs second seconds", BLX__NS_PER_S}, {"m min mins minute minutes", MINUTE},
	{"h hr hrs hour hours", HOUR}, {"d day days", DAY}, {"w week weeks", 7 * DAY},
	{"month months", 2629800 * BLX__NS_PER_S}, {"y year years", 31557600 * BLX__NS_PER_S},
	{NULL, 0}};

static const struct unit sizes[] = {{"b byte bytes", 1}, {"k kb ki kib", UINT64_C(1) << 10},
	{"m mb mi mib", MIB}, {"g gb gi gib", UINT64_C(1) << 30},
	{"t tb ti tib", UINT64_C(1) << 40}, {"p pb pi pib", UINT64_C(1) << 50},
	{"e eb ei eib", UINT64_C(1) << 60}, {NULL, 0}};

static const struct unit cpus[] = {{"m millicpu millicpus millicore millicores", 1},
	{"cpu cpus vcpu vcpus core cores", 1000}, {NULL, 0}};

struct kind {
	const struct unit *units;
	uint64_t factor; /* of the result's unit. It divides each greater factor of units, and each
			  * smaller one divides it */
	const char *counts;
	const char *form;
};

#define TIME_FORM "a duration such as 500ms, 30s, 5m or 1h30m"
#define SIZE_FORM "a size such as 512MiB or 1.5GiB"

static const struct kind kinds[] = {
	[BLX_QUANTITY_COUNT] = {NULL, 1, NULL, NULL},
	[BLX_QUANTITY_MS] = {times, BLX__NS_PER_MS, "milliseconds", TIME_FORM},
	[BLX_QUANTITY_DURATION] = {times, BLX__NS_PER_MS, NULL, TIME_FORM},
	[BLX_QUANTITY_BYTES] = {sizes, 1, "bytes", SIZE_FORM},
	[BLX_QUANTITY_MIB] = {sizes, MIB, "MiB", SIZE_FORM},
	[BLX_QUANTITY_MILLICPUS] = {cpus, 1, "thousandths of a CPU",
		"a number of CPUs such as 0.5, 2.0 or 500m"},
	[BLX_QUANTITY_RATE] = {sizes, 1, "bytes a second", "a rate such as 100MiB/s"},
};

static bool is_kind(int kind)
{
	return kind >= 0 && (size_t)kind < sizeof kinds / sizeof kinds[0];
}

/* ---- formatting ----------------------------------------------------------------- */

static void append(
	char text[BLX_QUANTITY_SIZE], uint64_t whole, uint64_t thousandths, const char *unit)
{
	size_t len = strlen(text);
	char fraction[] = {'.', (char)('0' + thousandths / 100),
		(char)('0' + thousandths / 10 % 10), (char)('0' + thousandths % 10), '\0'};

	for (size_t end = 4; end > 0 && strchr("0.", fraction[end - 1]) != NULL; end--) {
		fraction[end - 1] = '\0';
	}
	if (snprintf(text + len, BLX_QUANTITY_SIZE - len, "%" PRIu64 "%s%s", whole, fraction,
		    unit) < 0) {
		text[len] = '\0';
	}
}

static void format_duration(uint64_t ms, char text[BLX_QUANTITY_SIZE])
{
	static const struct unit parts[] = {{"d", DAY}, {"h", HOUR}, {"m", MINUTE}};

	if (ms > 0 && ms < 1000) {
		append(text, ms, 0, "ms");
		return;
	}
	for (size_t i = 0; i < sizeof parts / sizeof parts[0]; i++) {
		uint64_t one = parts[i].factor / BLX__NS_PER_MS;

		if (ms >= one) {
			append(text, ms / one, 0, parts[i].names);
			ms %= one;
		}
	}
	if (ms > 0 || text[0] == '\0') {
		append(text, ms / 1000, ms % 1000, "s");
	}
}

/* Takes the greatest unit of which the value is a whole number of quarters. value counts units of
 * 1024^power bytes. */
static void format_size(uint64_t value, size_t power, char text[BLX_QUANTITY_SIZE])
{
	static const char *const names[] = {"B", "KiB", "MiB", "GiB", "TiB", "PiB", "EiB"};
	uint64_t rest = 0;

	while (rest == 0 && value >= 1024 && value % 256 == 0 &&
		power + 1 < sizeof names / sizeof names[0]) {
		rest = value % 1024;
		value /= 1024;
		power++;
	}
	append(text, value, rest * 1000 / 1024, names[power]);
}

int blx_format_quantity(uint64_t value, int kind, char ret_text[BLX_QUANTITY_SIZE])
{
	if (!is_kind(kind) || ret_text == NULL) {
		return BLX_EINVAL;
	}
	ret_text[0] = '\0';
	if (kinds[kind].units == times) {
		format_duration(value, ret_text);
	} else if (kinds[kind].units == sizes) {
		format_size(value, kind == BLX_QUANTITY_MIB ? 2 : 0, ret_text);
		if (kind == BLX_QUANTITY_RATE) {
			memcpy(ret_text + strlen(ret_text), "/s", sizeof "/s");
		}
	} else {
		append(ret_text, value, 0, kind == BLX_QUANTITY_MILLICPUS ? "m" : "");
	}
	return 0;
}

/* ---- parsing -------------------------------------------------------------------- */

/* A number with its unit, such as "1.5h". */
struct term {
	struct blx__span whole;    /* digits */
	struct blx__span fraction; /* digits */
	bool has_point;
	struct blx__span unit;
};

struct reading {
	int kind;
	struct blx__span text;
	uint64_t value;  /* in the unit of the kind, rounded down */
	uint64_t rest;   /* what value lacks, in the unit of the factors */
	bool is_inexact; /* and a fraction of that */
	bool is_too_large;
	bool is_bare; /* a whole number without a unit */
};

static struct blx__span take_digits(struct blx__span *text)
{
	struct blx__span digits = {text->at, 0};

	while (text->len > 0 && text->at[0] >= '0' && text->at[0] <= '9') {
		text->at++;
		text->len--;
		digits.len++;
	}
	return digits;
}

/* Returns false if the text does not begin with a number. */
static bool take_term(struct blx__span *text, struct term *term)
{
	*term = (struct term){.whole = take_digits(text)};
	if (blx__span_begins(*text, '.')) {
		*text = (struct blx__span){text->at + 1, text->len - 1};
		term->has_point = true;
		term->fraction = take_digits(text);
	}
	*text = blx__span_trim(*text);
	term->unit = blx__span_before(*text, blx__span_find(*text, "0123456789. "));
	*text = blx__span_after(*text, term->unit.len);
	return term->whole.len + term->fraction.len > 0;
}

/* Generators of JSON write 512 as 512.0. */
static bool is_whole(const struct term *term)
{
	size_t zeros = 0;

	while (zeros < term->fraction.len && term->fraction.at[zeros] == '0') {
		zeros++;
	}
	return !term->has_point || (zeros > 0 && zeros == term->fraction.len);
}

/* Returns false unless the text is an exponent such as "E-01". */
static bool read_exponent(struct blx__span text, int *ret_exponent)
{
	struct blx__span digits;
	bool is_negative;
	size_t sign;
	int value = 0;

	if (text.len < 2 || (text.at[0] != 'e' && text.at[0] != 'E')) {
		return false;
	}
	is_negative = text.at[1] == '-';
	sign = is_negative || text.at[1] == '+';
	text = (struct blx__span){text.at + 1 + sign, text.len - 1 - sign};
	digits = take_digits(&text);
	for (size_t i = 0; i < digits.len && value <= SHIFT_MAX; i++) {
		value = 10 * value + (digits.at[i] - '0');
	}
	*ret_exponent = is_negative ? -value : value;
	return digits.len > 0 && text.len == 0 && value <= SHIFT_MAX;
}

/* Spells a number such as 5E-01 with a decimal point in room. Returns any other text as it is. */
static struct blx__span without_exponent(struct blx__span text, char room[3 * SHIFT_MAX])
{
	struct blx__span rest = text;
	struct blx__span whole = take_digits(&rest);
	struct blx__span fraction = {rest.at, 0};
	size_t len = 0;
	int count;
	int point;

	if (blx__span_begins(rest, '.')) {
		rest = (struct blx__span){rest.at + 1, rest.len - 1};
		fraction = take_digits(&rest);
	}
	if (whole.len == 0 || whole.len + fraction.len > SHIFT_MAX ||
		!read_exponent(rest, &point)) {
		return text;
	}
	count = (int)(whole.len + fraction.len);
	point += (int)whole.len;
	for (int i = point > 0 ? 0 : point - 1; i < count || i <= point; i++) {
		if (i == point) {
			room[len++] = '.';
		}
		if (i < 0 || i >= count) {
			room[len++] = '0';
		} else if ((size_t)i < whole.len) {
			room[len++] = whole.at[i];
		} else {
			room[len++] = fraction.at[(size_t)i - whole.len];
		}
	}
	return (struct blx__span){room, len};
}

/* Returns 0 if the table has no such unit. */
static uint64_t factor_of(const struct unit *units, struct blx__span typed)
{
	for (; units->names != NULL; units++) {
		for (const char *at = units->names; *at != '\0'; at += strspn(at, " ")) {
			char name[16];
			size_t len = strcspn(at, " ");

			(void)snprintf(name, sizeof name, "%.*s", (int)len, at);
			if (blx__span_is(typed, name)) {
				return units->factor;
			}
			at += len;
		}
	}
	return 0;
}

static void add_product(struct reading *reading, uint64_t *sum, uint64_t a, uint64_t b)
{
	if (a > (UINT64_MAX - *sum) / b) {
		reading->is_too_large = true;
	} else {
		*sum += a * b;
	}
}

static void add_term(struct reading *reading, const struct term *term, uint64_t factor)
{
	uint64_t one = kinds[reading->kind].factor;
	uint64_t whole = 0;
	uint64_t part = 0;

	for (size_t i = 0; i < term->whole.len; i++) {
		uint64_t next = (uint64_t)(term->whole.at[i] - '0');

		add_product(reading, &next, whole, 10);
		whole = next;
	}
	/* Long multiplication from the last digit on. part stays below factor. */
	for (size_t i = term->fraction.len; i-- > 0;) {
		part += (uint64_t)(term->fraction.at[i] - '0') * factor;
		reading->is_inexact = reading->is_inexact || part % 10 != 0;
		part /= 10;
	}
	if (factor >= one) {
		add_product(reading, &reading->value, whole, factor / one);
	} else {
		add_product(reading, &reading->value, whole / (one / factor), 1);
		part += whole % (one / factor) * factor;
	}
	add_product(reading, &reading->value, (reading->rest + part) / one, 1);
	reading->rest = (reading->rest + part) % one;
}

static int refuse_form(const struct reading *reading, const char *cause, blx_error *error)
{
	return blx__typed_refuse(error, reading->text, "%s%smust be %s", cause,
		cause[0] != '\0' ? "; " : "", kinds[reading->kind].form);
}

static int read_bare(struct reading *reading, const struct term *term, blx_error *error)
{
	if (term->has_point && reading->kind == BLX_QUANTITY_MILLICPUS) {
		add_term(reading, term, 1000);
		return 0;
	}
	add_term(reading, term, kinds[reading->kind].factor);
	reading->is_bare = true;
	if (!is_whole(term) || (reading->kind == BLX_QUANTITY_DURATION &&
				       (reading->value != 0 || reading->is_too_large))) {
		return refuse_form(reading, "the unit is missing", error);
	}
	return 0;
}

static int read_unit(struct reading *reading, const struct term *term, blx_error *error)
{
	const struct unit *units = kinds[reading->kind].units;
	uint64_t factor = factor_of(units, term->unit);
	char cause[BLX_ERROR_MESSAGE_SIZE / 2];

	if (units == times && term->unit.len == 1 && term->unit.at[0] == 'M') {
		return blx__typed_refuse(error, reading->text,
			"M could mean minutes or months; write m, min or month");
	}
	if (factor != 0) {
		add_term(reading, term, factor);
		return 0;
	}
	if (term->unit.len == 0) {
		return refuse_form(reading, "a number lacks its unit", error);
	}
	if (blx__span_begins(term->unit, ',')) {
		return refuse_form(reading, "numbers have a decimal point, and no commas", error);
	}
	(void)snprintf(cause, sizeof cause, "unknown unit \"%.*s\"", blx__span_shown(term->unit),
		term->unit.at);
	return refuse_form(reading, cause, error);
}

/* Only a duration may have several terms. */
static int read_terms(struct reading *reading, struct blx__span rest, blx_error *error)
{
	struct term term;
	int rv;

	if (!take_term(&rest, &term)) {
		return refuse_form(
			reading, blx__span_begins(term.unit, '-') ? "is negative" : "", error);
	}
	if (term.unit.len == 0 && rest.len == 0) {
		return read_bare(reading, &term, error);
	}
	rv = read_unit(reading, &term, error);
	while (rv == 0 && rest.len > 0) {
		rv = kinds[reading->kind].units == times && take_term(&rest, &term)
			     ? read_unit(reading, &term, error)
			     : refuse_form(reading, "", error);
	}
	return rv;
}

static int refuse_bounds(
	const struct reading *reading, uint64_t min, uint64_t max, blx_error *error)
{
	const char *counts = reading->is_bare ? kinds[reading->kind].counts : NULL;
	char low[BLX_QUANTITY_SIZE];
	char high[BLX_QUANTITY_SIZE];

	(void)blx_format_quantity(min, reading->kind, low);
	(void)blx_format_quantity(max, reading->kind, high);
	return blx__typed_refuse(error, reading->text, "must be %sfrom %s to %s%s%s",
		reading->kind == BLX_QUANTITY_COUNT ? "a number " : "", low, high,
		counts != NULL ? "; a number without a unit counts " : "",
		counts != NULL ? counts : "");
}

static void warn_bare(const struct reading *reading, char warning[BLX_ERROR_MESSAGE_SIZE])
{
	static const struct {
		int kind;
		uint64_t min;
		uint64_t max;
		const char *other;
		const char *suffix;
	} doubts[] = {{BLX_QUANTITY_MS, 1, FEW_MS, "seconds", "s"},
		{BLX_QUANTITY_BYTES, 1, FEW_BYTES, "MiB", "MiB"},
		{BLX_QUANTITY_RATE, 1, FEW_BYTES, "MiB a second", "MiB/s"},
		{BLX_QUANTITY_MIB, 1, FEW_MIB, "GiB", "GiB"},
		{BLX_QUANTITY_MIB, MANY_MIB + 1, UINT64_MAX, "bytes", "B"},
		{BLX_QUANTITY_MILLICPUS, 1, FEW_MILLICPUS, "whole CPUs", ".0"}};
	uint64_t value = reading->value;
	char means[BLX_QUANTITY_SIZE];

	(void)blx_format_quantity(value, reading->kind, means);
	for (size_t i = 0; i < sizeof doubts / sizeof doubts[0]; i++) {
		if (doubts[i].kind == reading->kind && value >= doubts[i].min &&
			value <= doubts[i].max) {
			(void)snprintf(warning, BLX_ERROR_MESSAGE_SIZE,
				"%" PRIu64 " means %s%s; for %s, write %" PRIu64 "%s", value, means,
				reading->kind == BLX_QUANTITY_MILLICPUS
					? ", in thousandths of a CPU"
					: "",
				doubts[i].other, value, doubts[i].suffix);
		}
	}
}

static int round_up(struct reading *reading, char warning[BLX_ERROR_MESSAGE_SIZE], blx_error *error)
{
	char text[BLX_QUANTITY_SIZE];

	if ((reading->rest == 0 && !reading->is_inexact) || reading->is_too_large) {
		return 0;
	}
	add_product(reading, &reading->value, 1, 1);
	(void)blx_format_quantity(reading->value, reading->kind, text);
	if (reading->value == 1) {
		return blx__typed_refuse(
			error, reading->text, "is less than %s, the smallest step", text);
	}
	if (reading->value <= ROUGH) {
		(void)snprintf(warning, BLX_ERROR_MESSAGE_SIZE, "%.*s is rounded up to %s",
			blx__span_shown(reading->text), reading->text.at, text);
	}
	return 0;
}

static int read_text(struct reading *reading, uint64_t min, uint64_t max, blx_error *error)
{
	struct blx__span rest = reading->text;
	char room[3 * SHIFT_MAX];
	struct term term;
	bool is_number;

	if (blx__span_begins(rest, '+')) {
		rest = (struct blx__span){rest.at + 1, rest.len - 1};
	}
	rest = without_exponent(rest, room);
	if (reading->kind == BLX_QUANTITY_RATE && rest.len > 2 &&
		blx__span_is((struct blx__span){rest.at + rest.len - 2, 2}, "/s")) {
		if (rest.at[rest.len - 3] == 'b') {
			return refuse_form(reading, "b/s could mean bits", error);
		}
		rest = blx__span_before(rest, rest.len - 2);
	}
	if (reading->kind != BLX_QUANTITY_COUNT) {
		return read_terms(reading, rest, error);
	}
	is_number = take_term(&rest, &term) && term.whole.len > 0 && is_whole(&term) &&
		    term.unit.len == 0 && rest.len == 0;
	add_term(reading, &term, 1);
	return is_number ? 0 : refuse_bounds(reading, min, max, error);
}

int blx_parse_quantity(const char *text, int kind, uint64_t min, uint64_t max, uint64_t *ret_value,
	char ret_warning[BLX_ERROR_MESSAGE_SIZE], blx_error *error)
{
	BLX__ENTER(error);

	char warning[BLX_ERROR_MESSAGE_SIZE] = "";
	struct reading reading = {.kind = kind};
	int rv;

	if (ret_warning != NULL) {
		ret_warning[0] = '\0';
	}
	if (text == NULL || ret_value == NULL || !is_kind(kind) || min > max) {
		return blx__error_set(error, BLX_EINVAL,
			"parse: needs a string, a kind of quantity, min <= max, and ret_value");
	}
	reading.text = blx__span_of(text);
	rv = read_text(&reading, min, max, error);
	rv = rv != 0 ? rv : round_up(&reading, warning, error);
	if (rv != 0) {
		return rv;
	}
	if (reading.is_too_large || reading.value < min || reading.value > max) {
		return refuse_bounds(&reading, min, max, error);
	}
	if (reading.is_bare) {
		warn_bare(&reading, warning);
	}
	if (ret_warning != NULL) {
		memcpy(ret_warning, warning, strlen(warning) + 1);
	}
	*ret_value = reading.value;
	return 0;
}
