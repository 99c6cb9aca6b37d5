/* SPDX-License-Identifier: Apache-2.0 */
/* Loads a shared library at its first use. Inline, so that only its users link libdl. */
#ifndef BLX_BASE_LAZY_LIBRARY_H
#define BLX_BASE_LAZY_LIBRARY_H

#include <dlfcn.h>
#include <stdbool.h>
#include <string.h>

/* Tries the loader's search path first, and then the path that the build has found. The library
 * stays loaded. NULL: neither can be loaded. */
static inline void *blx__lazy_library_open(const char *soname, const char *path)
{
	void *library = dlopen(soname, RTLD_NOW | RTLD_LOCAL);

	return library != NULL ? library : dlopen(path, RTLD_NOW | RTLD_LOCAL);
}

/* ret_function is the address of a pointer to a function. Returns false if there is none. */
static inline bool blx__lazy_library_find(void *library, const char *name, void *ret_function)
{
	void *found = dlsym(library, name);

	memcpy(ret_function, (const void *)&found, sizeof found);
	return found != NULL;
}

#endif
