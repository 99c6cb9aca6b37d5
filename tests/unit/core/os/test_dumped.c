/* SPDX-License-Identifier: Apache-2.0 */
/* A core dump of a program that keeps its keys in OpenSSL's secure heap has no private key. */
#include "support/test.h"

#include "core/os/tls/crypto.h"
#include "core/os/tls/keys.h"
#include "core/os/tls/tls.h"
#include "core/os/tls/tls_files.h"
#include "support/scratch.h"

#include <openssl/core_names.h>
#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#define SECRET_LEN 32

/* What is looked for. Core dumps leave this memory out. */
static struct wanted {
	uint8_t secret[SECRET_LEN];
	uint8_t reversed[SECRET_LEN]; /* as a number is in memory */
	char text[SECRET_LEN];        /* a part of the file */
} * wanted;

static unsigned count_in(const uint8_t *at, const uint8_t *end, const void *what)
{
	unsigned found = 0;

	while ((at = memmem(at, (size_t)(end - at), what, SECRET_LEN)) != NULL) {
		found++;
		at++;
	}
	return found;
}

/* Returns how often a core dump would have it. */
static unsigned dumped(const void *what)
{
	FILE *maps = fopen("/proc/self/smaps", "r");
	unsigned long begin = 0;
	unsigned long end = 0;
	char line[512];
	unsigned found = 0;

	while (fgets(line, sizeof line, maps) != NULL) {
		unsigned long from;
		unsigned long to;

		if (sscanf(line, "%lx-%lx ", &from, &to) == 2) {
			begin = from;
			end = to;
		} else if (strncmp(line, "VmFlags:", 8) == 0 && strstr(line, " rd ") != NULL &&
			   strstr(line, " dd") == NULL && strstr(line, " io") == NULL) {
			found += count_in((const uint8_t *)begin, (const uint8_t *)end, what);
		}
	}
	fclose(maps);
	return found;
}

static void begin(void)
{
	if (BLX_TEST_IS_EMULATED) {
		cr_skip_test("the emulator forgets what core dumps leave out");
	}
	cr_assert_eq(CRYPTO_secure_malloc_init(1 << 16, 16), 1);
	wanted = mmap(NULL, 4096, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	cr_assert_eq(madvise(wanted, 4096, MADV_DONTDUMP), 0);
}

Test(dumped, no_secret, .init = begin)
{
	uint8_t *kept = blx__secret_alloc(SECRET_LEN);
	uint8_t *other = malloc(SECRET_LEN);

	blx__random_bytes(wanted->secret, SECRET_LEN);
	memcpy(kept, wanted->secret, SECRET_LEN);
	cr_assert_eq(dumped(wanted->secret), 0);
	memcpy(other, wanted->secret, SECRET_LEN);
	cr_assert_eq(dumped(wanted->secret), 1, "this test can see it");
	free(other);
	blx__secret_free(kept, SECRET_LEN);
}

/* Makes a key file, and says what is in it. In a process of its own, whose memory has more. */
static void make_key(const char *dir)
{
	const struct blx__files *files = &blx__files_posix;
	struct blx__keypair key;
	BIGNUM *number = NULL;
	EVP_PKEY *pair;
	BIO *bio;

	cr_assert_eq(blx__keypair_make(&key, NULL), 0);
	cr_assert_eq(blx__keypair_write(files, dir, &key, NULL), 0);
	memcpy(wanted->text, key.text + 80, SECRET_LEN);
	bio = BIO_new_mem_buf(key.text, -1);
	pair = PEM_read_bio_PrivateKey(bio, NULL, NULL, NULL);
	cr_assert_eq(EVP_PKEY_get_bn_param(pair, OSSL_PKEY_PARAM_PRIV_KEY, &number), 1);
	cr_assert_eq(BN_bn2binpad(number, wanted->secret, SECRET_LEN), SECRET_LEN);
	cr_assert_eq(BN_bn2lebinpad(number, wanted->reversed, SECRET_LEN), SECRET_LEN);
}

Test(dumped, no_private_key, .init = begin)
{
	struct blx__env env = {.files = &blx__files_posix};
	struct blx__tls_files files;
	struct blx__tls_texts texts;
	struct blx__tls *tls;
	char dir[SCRATCH_SIZE];
	pid_t pid;

	scratch_make(dir);
	pid = fork();
	if (pid == 0) {
		make_key(dir);
		_exit(0);
	}
	cr_assert_eq(waitpid(pid, NULL, 0), pid);
	cr_assert_neq(wanted->text[0], '\0');
	cr_assert_eq(blx__tls_files_read(env.files, dir, &files, NULL), 0);
	texts = (struct blx__tls_texts){.key = files.key};
	cr_assert_eq(blx__tls_create(&env, &texts, &tls, NULL), 0);
	blx__tls_files_finish(&files);

	cr_assert_eq(dumped(wanted->secret), 0);
	cr_assert_eq(dumped(wanted->reversed), 0);
	cr_assert_eq(dumped(wanted->text), 0);
	blx__tls_destroy(tls);
	scratch_remove(dir);
}
