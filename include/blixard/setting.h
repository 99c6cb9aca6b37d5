/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The list of the settings that members act on, for programs that show or check them. record.h has
 * the functions that read and change them. All functions are safe from any thread.
 */
#ifndef BLIXARD_SETTING_H
#define BLIXARD_SETTING_H

#include <blixard/error.h>
#include <blixard/record.h>

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

enum blx_setting_kind {
	BLX_SETTING_NUMBER = 0,
	BLX_SETTING_DURATION = 1, /* its numbers are milliseconds */
	BLX_SETTING_NAMES = 2     /* a list of zones, regions or members; its numbers are 0 */
};

typedef struct blx_setting {
	size_t size;
	const char *name;        /* such as "drain.parallel"; static */
	const char *description; /* one line, for people; static */
	int kind;                /* enum blx_setting_kind */
	uint64_t min;
	uint64_t max;
	uint64_t default_value;
	uint64_t value;
} blx_setting;

#define BLX_SETTING_INIT                                                                           \
	{                                                                                          \
		sizeof(blx_setting), NULL, NULL, 0, 0, 0, 0, 0                                     \
	}
BLX_API void blx_setting_init(blx_setting *setting);

/* Describes setting number i, counted from 0. Its value is that in config, which blx_config_get()
 * has filled, or the default if config is NULL. Set ret_setting->size first. BLX_ENOENT: i is past
 * the last setting. */
BLX_API int blx_setting_at(
	const blx_config *config, size_t i, blx_setting *ret_setting, blx_error *error);

#ifdef __cplusplus
}
#endif

#endif
