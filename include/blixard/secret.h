/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Secrets: values that only services can read. A service names them in its field "secrets"
 * (record.h), and gets them as systemd credentials.
 *
 * The client encrypts a secret for the cluster's public key before it sends anything. The private
 * keys are in a file that you copy to each host that runs services, by default BLX_SECRET_KEY_FILE.
 * Neither the store nor a backup has them, and no call returns the value of a secret.
 *
 * A name, such as "app/db", has up to 127 letters, digits and "_-./". The record of a secret is at
 * /:secrets/NAME, and the public key at /:secret-key. Changes need cluster version 4; otherwise
 * BLX_EVERSION. All functions are safe from any thread.
 */
#ifndef BLIXARD_SECRET_H
#define BLIXARD_SECRET_H

#include <blixard/client.h>
#include <blixard/error.h>
#include <blixard/store.h>
#include <blixard/txn.h>

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

#define BLX_SECRET_LEN_MAX  32768
#define BLX_SECRET_KEY_FILE "/etc/blixard.key"

/*
 * Creates a secret of 1 to BLX_SECRET_LEN_MAX bytes, or gives it a new version. Services that run
 * with an older version then have a pending restart. It takes the rights "read" and "write" at the
 * record, and "read" at the public key. ret_version may be NULL. BLX_ENOENT: the cluster has no
 * key; see blx_secret_key_use(). BLX_ETOOBIG.
 */
BLX_API int blx_secret_put(blx_client *client, const char *name, const void *value, size_t len,
	uint32_t timeout_ms, uint64_t *ret_version, blx_error *error);

/*
 * Adds the put of a secret to a transaction, so that several secrets and files change together, and
 * no service gets only some of them. Otherwise like blx_secret_put(). It reads the secret's record
 * and the public key, and adds a guard on each: if the commit fails with BLX_ECONFLICT, begin a new
 * transaction. The encrypted value is a third larger, and counts against BLX_TXN_RECORDS_MAX.
 * *ret_version is the version after the commit; ret_version may be NULL. BLX_ENOENT: the cluster
 * has no key. BLX_ETOOBIG.
 */
BLX_API int blx_txn_put_secret(blx_txn *txn, blx_client *client, const char *name,
	const void *value, size_t len, uint32_t timeout_ms, uint64_t *ret_version,
	blx_error *error);

/* Removes a secret, with the versions that deployments keep. Services that name it continue, but
 * cannot start again. BLX_ENOENT. */
BLX_API int blx_secret_remove(
	blx_client *client, const char *name, uint32_t timeout_ms, blx_error *error);

/*
 * Lists the secrets that the client may list and read, as JSON: [{"name": "app/db", "version": 2,
 * "updated_at": "2026-01-31T12:00:00.000Z", "key": "..."}]. key is the public key that the secret
 * is encrypted for. opts may be NULL. Free *ret_json with blx_free().
 */
BLX_API int blx_secret_list(
	blx_client *client, const blx_read_opts *opts, char **ret_json, blx_error *error);

/*
 * Adds a new private key to a file, and keeps its other keys. A missing file is created, readable
 * by its owner only. The cluster is not involved. *ret_public is the public key; free it with
 * blx_free(). ret_public may be NULL. BLX_ECORRUPT: the file has other content.
 */
BLX_API int blx_secret_key_create(const char *file, char **ret_public, blx_error *error);

/*
 * Makes the last key of the file the cluster's key, and encrypts all secrets for it. Their versions
 * stay, so nothing restarts. Copy the file to the hosts first. It takes the right "admin", and is
 * idempotent: call it again after a failure. *ret_count is the number of secrets that it has
 * encrypted again; ret_count may be NULL. BLX_EPERM also if no key of the file decrypts some
 * secret; then nothing was changed. The versions that deployments keep are encrypted again too, and
 * are not counted.
 */
BLX_API int blx_secret_key_use(blx_client *client, const char *file, uint32_t timeout_ms,
	size_t *ret_count, blx_error *error);

#ifdef __cplusplus
}
#endif

#endif
