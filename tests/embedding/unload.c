/* SPDX-License-Identifier: Apache-2.0 */
/* usage: test-embedding-unload LIBRARY...: fails if dlclose() unmaps one. */
#include <dlfcn.h>
#include <stdio.h>

int main(int argc, char **argv)
{
	for (int i = 1; i < argc; i++) {
		void *library = dlopen(argv[i], RTLD_NOW);

		if (library == NULL || dlclose(library) != 0 ||
			dlopen(argv[i], RTLD_NOW | RTLD_NOLOAD) == NULL) {
			fprintf(stderr, "%s does not stay loaded\n", argv[i]);
			return 1;
		}
	}
	return argc > 1 ? 0 : 1;
}
