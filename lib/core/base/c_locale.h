/* SPDX-License-Identifier: Apache-2.0 */
/* Results must not depend on the locale, which belongs to the host. Any thread. */
#ifndef BLX_BASE_C_LOCALE_H
#define BLX_BASE_C_LOCALE_H

#include <locale.h>
#include <stdbool.h>
#include <stddef.h>

/* Like tolower() in the C locale. In Turkish, the lower case of I is not i. */
static inline char blx__ascii_lower(char c)
{
	return c >= 'A' && c <= 'Z' ? (char)(c - 'A' + 'a') : c;
}

/* Like strncasecmp() == 0 in the C locale, for two strings of len bytes. */
bool blx__ascii_equal_nocase(const char *a, const char *b, size_t len);

/* Returns whether the decimal point of this thread's locale takes more than one byte. */
bool blx__locale_has_wide_point(void);

struct blx__c_locale {
	locale_t own;    /* owned; 0: the locale was not changed */
	locale_t before; /* borrowed */
};

struct blx__c_locale blx__c_locale_enter(bool is_needed);
void blx__c_locale_leave(const struct blx__c_locale *locale);

/* Gives this thread the C locale until the end of the scope. */
#define BLX__C_LOCALE_IF(is_needed)                                                                \
	__attribute__((cleanup(blx__c_locale_leave), unused))                                      \
	const struct blx__c_locale c_locale = blx__c_locale_enter(is_needed)
#define BLX__C_LOCALE BLX__C_LOCALE_IF(true)

#endif
