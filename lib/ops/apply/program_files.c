/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/apply/program_files.h"

#include "core/base/hex.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <openssl/evp.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

static int open_file(const char *path)
{
	return open(path, O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
}

/* Returns 0 also if the file cannot be read. */
static size_t read_head(const char *path, char ret_head[BLX__PACKAGE_HEAD_SIZE])
{
	int fd = open_file(path);
	ssize_t len = fd >= 0 ? read(fd, ret_head, BLX__PACKAGE_HEAD_SIZE) : 0;

	if (fd >= 0) {
		(void)close(fd);
	}
	return len > 0 ? (size_t)len : 0;
}

/* ---- the list ---------------------------------------------------------------------- */

static int list_entry(void *listing, const struct blx__archive_entry *entry, blx_error *error)
{
	struct blx__listing_step step;

	return blx__listing_add(listing, entry, &step, error);
}

static int list_content(void *listing, const void *bytes, size_t len, blx_error *error)
{
	return blx__listing_add_content(listing, bytes, len, error);
}

static void list_archive(struct program_files *files)
{
	const struct blx__archive_visitor visitor = {list_entry, list_content, &files->listing};
	struct blx__archive *archive = NULL;
	int fd = open_file(files->source);

	files->is_listed = fd >= 0 && blx__archive_create(&archive, NULL) == 0;
	if (files->is_listed && blx__archive_read(archive, fd, &visitor, &files->refusal) == 0) {
		(void)blx__listing_check_end(&files->listing, &files->refusal);
	}
	blx__archive_destroy(archive);
	if (fd >= 0) {
		(void)close(fd);
	}
}

const struct program_files *blx__program_files_get(struct program_files **list, const char *source)
{
	char head[BLX__PACKAGE_HEAD_SIZE];
	struct program_files *files = *list;
	const char *slash;
	struct stat info;

	while (files != NULL && strcmp(files->source, source) != 0) {
		files = files->next;
	}
	if (files != NULL || (files = calloc(1, sizeof *files + strlen(source) + 1)) == NULL) {
		return files;
	}
	memcpy(files->source, source, strlen(source) + 1);
	slash = strrchr(files->source, '/');
	files->name = slash != NULL ? slash + 1 : files->source;
	files->refusal = (blx_error)BLX_ERROR_INIT;
	if (stat(source, &info) != 0 || S_ISDIR(info.st_mode)) {
		files->form = PROGRAM_DIRECTORY;
	} else if (blx__package_is_archive(files->name)) {
		files->form = PROGRAM_ARCHIVE;
		list_archive(files);
	} else {
		files->form = PROGRAM_SINGLE;
		files->kind = blx__package_kind_of(head, read_head(source, head));
	}
	files->next = *list;
	*list = files;
	return files;
}

void blx__program_files_destroy(struct program_files *list)
{
	while (list != NULL) {
		struct program_files *next = list->next;

		blx__listing_finish(&list->listing);
		free(list);
		list = next;
	}
}

/* ---- paths ------------------------------------------------------------------------- */

static enum program_file judge_script(const char *path)
{
	char head[BLX__PACKAGE_HEAD_SIZE];

	return blx__package_has_dos_interpreter(head, read_head(path, head)) ? PROGRAM_FILE_DOS
									     : PROGRAM_FILE_FINE;
}

static enum program_file find_in_directory(const char *dir, const char *path)
{
	char whole[PATH_MAX + BLX__PACKAGE_PATH_SIZE];
	struct stat info;

	(void)snprintf(whole, sizeof whole, "%s/%s", dir, path);
	if (stat(whole, &info) != 0) {
		return errno == ENOENT || errno == ENOTDIR ? PROGRAM_FILE_ABSENT
							   : PROGRAM_FILE_FINE;
	}
	return S_ISDIR(info.st_mode)           ? PROGRAM_FILE_DIRECTORY
	       : (info.st_mode & S_IXUSR) == 0 ? PROGRAM_FILE_PLAIN
					       : judge_script(whole);
}

static enum program_file find_in_archive(const struct blx__listing *listing, const char *path)
{
	const struct blx__listed *found = blx__listing_find(listing, NULL, path);

	if (found == NULL || found->type == BLX__ARCHIVE_DIRECTORY) {
		return found == NULL && path[0] != '\0' ? PROGRAM_FILE_ABSENT
							: PROGRAM_FILE_DIRECTORY;
	}
	return !found->is_executable        ? PROGRAM_FILE_PLAIN
	       : found->has_dos_interpreter ? PROGRAM_FILE_DOS
					    : PROGRAM_FILE_FINE;
}

enum program_file blx__program_file_find(const struct program_files *files, const char *path)
{
	char clean[BLX__PACKAGE_PATH_SIZE];

	if (blx__package_clean_path(path, clean, NULL) != 0) {
		return PROGRAM_FILE_FINE;
	}
	if (files->form == PROGRAM_ARCHIVE) {
		return files->is_listed ? find_in_archive(&files->listing, clean)
					: PROGRAM_FILE_FINE;
	}
	return files->form == PROGRAM_DIRECTORY  ? find_in_directory(files->source, clean)
	       : strcmp(files->name, clean) == 0 ? judge_script(files->source)
						 : PROGRAM_FILE_ABSENT;
}

void blx__program_file_interpreter(const struct program_files *files, const char *path,
	char ret_interpreter[BLX__INTERPRETER_SIZE])
{
	char whole[PATH_MAX + BLX__PACKAGE_PATH_SIZE];
	char clean[BLX__PACKAGE_PATH_SIZE];
	char head[BLX__PACKAGE_HEAD_SIZE];

	ret_interpreter[0] = '\0';
	if (blx__package_clean_path(path, clean, NULL) != 0) {
		return;
	}
	if (files->form == PROGRAM_ARCHIVE) {
		const struct blx__listed *found = blx__listing_find(&files->listing, NULL, clean);

		(void)snprintf(ret_interpreter, BLX__INTERPRETER_SIZE, "%s",
			found != NULL && found->interpreter != NULL ? found->interpreter : "");
		return;
	}
	(void)snprintf(whole, sizeof whole, "%s/%s", files->source, clean);
	blx__package_interpreter(head,
		read_head(files->form == PROGRAM_SINGLE ? files->source : whole, head),
		ret_interpreter);
}

const char *blx__program_file_find_folder(const struct program_files *files, const char *path)
{
	for (const struct blx__listed *top = files->listing.newest; top != NULL; top = top->older) {
		const struct blx__listed *found =
			top->parent == NULL && top->type == BLX__ARCHIVE_DIRECTORY
				? blx__listing_find(&files->listing, top, path)
				: NULL;

		if (found != NULL && found->type == BLX__ARCHIVE_FILE) {
			return top->name;
		}
	}
	return NULL;
}

bool blx__program_file_checksum(const struct program_files *files, char ret_sha256[65])
{
	EVP_MD_CTX *hash = EVP_MD_CTX_new();
	int fd = open_file(files->source);
	bool ok = hash != NULL && fd >= 0 && EVP_DigestInit_ex(hash, EVP_sha256(), NULL) == 1;
	uint8_t bytes[8192];

	for (ssize_t len; ok && (len = read(fd, bytes, sizeof bytes)) != 0;) {
		ok = len > 0 && EVP_DigestUpdate(hash, bytes, (size_t)len) == 1;
	}
	ok = ok && EVP_DigestFinal_ex(hash, bytes, NULL) == 1;
	if (ok) {
		blx__hex_encode(bytes, 32, ret_sha256);
	}
	EVP_MD_CTX_free(hash);
	if (fd >= 0) {
		(void)close(fd);
	}
	return ok;
}
