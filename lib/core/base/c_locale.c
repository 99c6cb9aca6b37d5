/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/c_locale.h"

#include <langinfo.h>
#include <string.h>

bool blx__ascii_equal_nocase(const char *a, const char *b, size_t len)
{
	size_t i = 0;

	while (i < len && blx__ascii_lower(a[i]) == blx__ascii_lower(b[i])) {
		i++;
	}
	return i == len;
}

bool blx__locale_has_wide_point(void)
{
	return strlen(nl_langinfo(RADIXCHAR)) > 1;
}

struct blx__c_locale blx__c_locale_enter(bool is_needed)
{
	/* For this locale, glibc and musl return a static object, and cannot fail. */
	locale_t own = is_needed ? newlocale(LC_ALL_MASK, "C", (locale_t)0) : (locale_t)0;

	return (struct blx__c_locale){
		.own = own, .before = own != (locale_t)0 ? uselocale(own) : (locale_t)0};
}

void blx__c_locale_leave(const struct blx__c_locale *locale)
{
	if (locale->own != (locale_t)0) {
		(void)uselocale(locale->before);
		freelocale(locale->own);
	}
}
