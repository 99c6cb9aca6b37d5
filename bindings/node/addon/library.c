/* SPDX-License-Identifier: Apache-2.0 */
#include "library.h"

#include <dlfcn.h>
#include <string.h>

/* musl lacks it. The node of its distributions uses the system's libuv and OpenSSL. */
#ifndef RTLD_DEEPBIND
#define RTLD_DEEPBIND 0
#endif

const char *library_load(struct library *library, const char *file)
{
#define LIBRARY_ROW(name) {"blx_" #name, offsetof(struct library, name)},
	static const struct {
		const char *name;
		size_t offset;
	} rows[] = {LIBRARY_FUNCTIONS(LIBRARY_ROW)};
	void *loaded = dlopen(file, RTLD_NOW | RTLD_LOCAL | RTLD_DEEPBIND);

	for (size_t i = 0; loaded != NULL && i < sizeof rows / sizeof rows[0]; i++) {
		void *function = dlsym(loaded, rows[i].name);

		if (function == NULL) {
			return dlerror();
		}
		memcpy((char *)library + rows[i].offset, (void *)&function, sizeof function);
	}
	return loaded == NULL ? dlerror() : NULL;
}
