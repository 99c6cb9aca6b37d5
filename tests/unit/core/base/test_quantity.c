/* SPDX-License-Identifier: Apache-2.0 */
#include "support/seeded.h"
#include "support/test.h"

#include <blixard/parse.h>
#include <inttypes.h>
#include <stdbool.h>
#include <string.h>

#define COUNT    BLX_QUANTITY_COUNT
#define MS       BLX_QUANTITY_MS
#define DURATION BLX_QUANTITY_DURATION
#define BYTES    BLX_QUANTITY_BYTES
#define MIB      BLX_QUANTITY_MIB
#define CPUS     BLX_QUANTITY_MILLICPUS
#define RATE     BLX_QUANTITY_RATE

#define ROUNDS   20000

static blx_error error = BLX_ERROR_INIT;
static char warning[BLX_ERROR_MESSAGE_SIZE];
static uint64_t value;

static int parse(const char *text, int kind)
{
	value = 7;
	return blx_parse_quantity(text, kind, 0, UINT64_MAX, &value, warning, &error);
}

Test(quantity, the_spellings_of_people_and_other_tools_are_read)
{
	static const struct {
		int kind;
		const char *text;
		uint64_t value;
	} cases[] = {{MS, "1h30m", 5400000}, {MS, "7d", 604800000}, {MS, "1.5s", 1500},
		{MS, "5min", 300000}, {MS, "10S", 10000}, {MS, "2h 30min", 9000000},
		{MS, " 1 Hour 2 seconds\r\n", 3602000}, {MS, "1y 12month", UINT64_C(63115200000)},
		{MS, "55s500ms", 55500}, {MS, "+.5s", 500}, {MS, "5.s", 5000},
		{MS, "1h0m0s", 3600000}, {MS, "3000\xc2\xb5s", 3}, {MS, "3000\xce\xbcs", 3},
		{MS, "2000000ns", 2}, {MS, "010000", 10000}, {MS, "1\xc2\xa0w", 604800000},
		{DURATION, "0", 0}, {DURATION, "500MS", 500}, {BYTES, "512M", 536870912},
		{BYTES, "1.5GiB", 1610612736}, {BYTES, "2gb", 2147483648U}, {BYTES, "64 Ki", 65536},
		{BYTES, "15.9999999999999999991326382620115964527940377593040466308593750EiB",
			UINT64_MAX},
		{MIB, "512m", 512}, {MIB, "512", 512}, {MIB, "1.0 GiB", 1024},
		{MIB, "15.6 GiB", 15975}, {MIB, "536870912B", 512}, {RATE, "10MiB/s", 10485760},
		{RATE, "10M", 10485760}, {CPUS, "0.5", 500}, {CPUS, "500m", 500},
		{CPUS, "2.0", 2000}, {CPUS, "2 cores", 2000}, {CPUS, "100", 100},
		{CPUS, "0.001", 1}, {CPUS, "5E-01", 500}, {CPUS, "1e-3", 1}, {CPUS, "2e0", 2000},
		{CPUS, "1.25e+1", 12500}, {COUNT, "4.0", 4}, {COUNT, "4.0E+00", 4},
		{COUNT, "1200e-2", 12}, {MIB, "512.00", 512}, {BYTES, "1e9", 1000000000},
		{MS, "1.5e3", 1500}, {CPUS, "0.0", 0}, {COUNT, "18446744073709551615", UINT64_MAX},
		{COUNT, " 12 ", 12}};

	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		cr_assert_eq(parse(cases[i].text, cases[i].kind), 0, "%s", error.message);
		cr_assert_eq(value, cases[i].value, "%s is %" PRIu64, cases[i].text, value);
		cr_assert_str_eq(warning, "");
	}
}

Test(quantity, a_refusal_names_the_cause)
{
	static const struct {
		int kind;
		const char *text;
		const char *cause;
	} cases[] = {{MS, "", "must be a duration"}, {MS, "soon", "must be a duration"},
		{MS, ".", "must be a duration"}, {MS, "5x", "unknown unit \"x\""},
		{MS, "-1s", "negative"}, {MS, "1,5s", "decimal point"},
		{MS, "1h30", "lacks its unit"}, {MS, "1.5", "unit is missing"},
		{MS, "5M", "minutes or months"}, {MS, "1h-5m", "unknown unit"},
		{MS, "1.2.3s", "lacks its unit"}, {MS, "500us", "less than 1ms"},
		{MS, "0.0000000001s", "less than 1ms"}, {MS, "999999999999y", "must be from"},
		{DURATION, "30", "unit is missing"},
		{DURATION, "18446744073709551616", "unit is missing"},
		{BYTES, "16EiB", "must be from"}, {BYTES, "1G 5M", "must be a size"},
		{BYTES, "1e9K", "must be a size"}, {BYTES, "1e41", "must be a size"},
		{MIB, "15e-1", "unit is missing"}, {DURATION, "3e1", "unit is missing"},
		{COUNT, "1e", "must be a number"}, {COUNT, "4.", "must be a number"},
		{COUNT, "1e40", "must be a number"}, {BYTES, "0.5B", "less than 1B"},
		{BYTES, "1MiB/s", "unknown unit"},
		{BYTES, "15.99999999999999999999EiB", "must be from"},
		{MIB, "100K", "less than 1MiB"}, {MIB, "1.5", "unit is missing"},
		{RATE, "100Mb/s", "bits"}, {RATE, "1Gbit", "unknown unit"},
		{CPUS, "0.0001", "less than 1m"}, {CPUS, "50%", "unknown unit"},
		{COUNT, "18446744073709551616", "must be a number"},
		{COUNT, "1k", "must be a number"}, {COUNT, "1.01", "must be a number"},
		{COUNT, "0x1", "must be a number"}, {COUNT, "-1", "must be a number"},
		{COUNT, "", "must be a number"}, {99, "1", "kind"}};

	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		cr_assert_eq(parse(cases[i].text, cases[i].kind), BLX_EINVAL, "%s", cases[i].text);
		cr_assert_not_null(strstr(error.message, cases[i].cause), "%s", error.message);
		cr_assert_eq(value, 7);
	}
	cr_assert_eq(blx_parse_quantity("8", MS, 40, 90000, &value, NULL, &error), BLX_EINVAL);
	cr_assert_str_eq(error.message,
		"\"8\": must be from 40ms to 1m30s; a number without a unit counts milliseconds");
}

Test(quantity, an_implausible_number_keeps_its_unit_and_gets_a_warning)
{
	static const struct {
		int kind;
		const char *text;
		uint64_t value;
		const char *warning;
	} cases[] = {{MS, "30", 30, "30 means 30ms; for seconds, write 30s"},
		{CPUS, "2", 2, "2 means 2m, in thousandths of a CPU; for whole CPUs, write 2.0"},
		{MIB, "536870912", 536870912,
			"536870912 means 512TiB; for bytes, write 536870912B"},
		{MIB, "4", 4, "4 means 4MiB; for GiB, write 4GiB"},
		{BYTES, "64", 64, "64 means 64B; for MiB, write 64MiB"},
		{MIB, "1.5M", 2, "1.5M is rounded up to 2MiB"}, {MS, "0", 0, ""},
		{MS, "1000", 1000, ""}};

	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		cr_assert_eq(parse(cases[i].text, cases[i].kind), 0, "%s", error.message);
		cr_assert_eq(value, cases[i].value);
		cr_assert_str_eq(warning, cases[i].warning);
	}
}

Test(quantity, what_is_formatted_is_short)
{
	static const struct {
		int kind;
		uint64_t value;
		const char *text;
	} cases[] = {{MS, 0, "0s"}, {MS, 999, "999ms"}, {MS, 1500, "1.5s"}, {MS, 5400000, "1h30m"},
		{MS, 86400001, "1d0.001s"}, {MS, 10000, "10s"}, {BYTES, 1000, "1000B"},
		{BYTES, 1610612736, "1.5GiB"}, {MIB, 512, "512MiB"}, {MIB, 1025, "1025MiB"},
		{RATE, 1048576, "1MiB/s"}, {CPUS, 2000, "2000m"}, {COUNT, 10, "10"}};
	char text[BLX_QUANTITY_SIZE];

	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		cr_assert_eq(blx_format_quantity(cases[i].value, cases[i].kind, text), 0);
		cr_assert_str_eq(text, cases[i].text);
	}
	cr_assert_eq(blx_format_quantity(1, -1, text), BLX_EINVAL);
}

Test(quantity, what_is_formatted_parses_back_within_exact_bounds)
{
	static const uint64_t scales[] = {
		1, 256, 1000, 1024, 60000, 86400000, UINT64_C(1) << 28, UINT64_C(1) << 58};
	struct blx__rng rng = seeded_rng();
	char text[BLX_QUANTITY_SIZE];

	for (int i = 0; i < ROUNDS; i++) {
		int kind = i % (RATE + 1);
		uint64_t shift = blx__rng_below(&rng, 64);
		uint64_t wanted = i <= RATE ? UINT64_MAX : blx__rng_u64(&rng) >> shift;

		wanted *= i <= RATE ? 1 : SEEDED_PICK(&rng, scales);
		cr_assert_eq(blx_format_quantity(wanted, kind, text), 0);
		cr_assert_eq(
			blx_parse_quantity(text, kind, wanted, wanted, &value, warning, &error), 0,
			"%s", error.message);
		cr_assert(value == wanted && warning[0] == '\0', "%s", text);
		cr_assert(wanted == 0 ||
			  blx_parse_quantity(text, kind, 0, wanted - 1, &value, NULL, NULL) != 0);
	}
}

struct model_unit {
	const char *name;
	uint64_t factor; /* in microseconds, bytes or thousandths of a CPU */
};

/* Appends a term, and returns its value in thousandths of the factors' unit. */
static uint64_t append_term(struct blx__rng *rng, char text[128], struct model_unit unit)
{
	static const char *const blanks[] = {"", "", " ", "\t "};
	static const uint64_t steps[] = {1, 100, 1000};
	uint64_t step = SEEDED_PICK(rng, steps);
	uint64_t thousandths = blx__rng_below(rng, 100000 / step) * step;
	char fraction[8] = "";

	if (step != 1000) {
		(void)snprintf(fraction, sizeof fraction, ".%03u", (unsigned)(thousandths % 1000));
	}
	(void)snprintf(text + strlen(text), 128 - strlen(text), "%" PRIu64 "%s%s%s%s",
		thousandths / 1000, fraction, SEEDED_PICK(rng, blanks), unit.name,
		SEEDED_PICK(rng, blanks));
	return thousandths * unit.factor;
}

/* The model multiplies and divides once, and the parser works digit by digit. */
static void agree(const char *text, int kind, uint64_t thousandths, uint64_t factor)
{
	uint64_t one = 1000 * factor;
	bool is_too_small = thousandths > 0 && thousandths < one;

	cr_assert_eq(parse(text, kind), is_too_small ? BLX_EINVAL : 0, "%s", text);
	cr_assert(is_too_small || value == (thousandths + one - 1) / one, "%s is %" PRIu64, text,
		value);
}

Test(quantity, the_parser_agrees_with_a_model)
{
	static const struct model_unit times[] = {{"us", 1}, {"usec", 1}, {"ms", 1000},
		{"S", 1000000}, {"sec", 1000000}, {"m", 60000000}, {"Minutes", 60000000},
		{"hr", 3600000000}, {"d", 86400000000}, {"weeks", 604800000000}};
	static const struct model_unit sizes[] = {{"B", 1}, {"k", 1024}, {"KiB", 1024},
		{"M", 1048576}, {"mb", 1048576}, {"Gi", 1073741824}, {"GB", 1073741824},
		{"TiB", 1099511627776}};
	static const struct model_unit cpus[] = {{"m", 1}, {"cpu", 1000}, {"Cores", 1000}};
	struct blx__rng rng = seeded_rng();

	for (int i = 0; i < ROUNDS; i++) {
		char text[128] = "";
		uint64_t sum = 0;

		for (int k = 0; k <= i % 4; k++) {
			sum += append_term(&rng, text, SEEDED_PICK(&rng, times));
		}
		agree(text, i % 8 < 4 ? MS : DURATION, sum, 1000);
		text[0] = '\0';
		sum = append_term(&rng, text, SEEDED_PICK(&rng, sizes));
		agree(text, BYTES, sum, 1);
		agree(text, MIB, sum, 1048576);
		text[0] = '\0';
		sum = append_term(&rng, text, SEEDED_PICK(&rng, cpus));
		agree(text, CPUS, sum, 1);
	}
}
