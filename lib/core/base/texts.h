/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Texts that people and programs search for in messages. They are part of the interface.
 * Each is defined only here. tests/unit/client/api/test_texts.c checks the exact words and that
 * each is used.
 */
#ifndef BLX_BASE_TEXTS_H
#define BLX_BASE_TEXTS_H

#define BLX__TEXT_NO_QUORUM            "no quorum"
#define BLX__TEXT_CONSENSUS_FAILED     "Consensus failed: "
#define BLX__TEXT_SERVICE_NOT_FOUND    "Service not found"
#define BLX__TEXT_NO_SUITABLE_NODES    "No suitable nodes available"
#define BLX__TEXT_RESERVATION_FAILED   "Resource reservation failed"
#define BLX__TEXT_HEALTH_FAILED        "Failed to check cluster health: "
#define BLX__TEXT_PLACEMENT_UNREADABLE "Cannot access placement data: "
#define BLX__TEXT_MIGRATION_NOT_BEGUN  "Failed to initiate migration: "
#define BLX__TEXT_STATE_CHANGED        "Service state changed during migration"
#define BLX__TEXT_MIGRATION_FAILED     "Migration failed"
#define BLX__TEXT_TARGET_CANNOT        "Target node cannot accept service: "
#define BLX__TEXT_STOP_FAILED          "Failed to stop on source: "
#define BLX__TEXT_START_FAILED         "Failed to start on target: "
#define BLX__TEXT_VM_START_FAILED      "Failed to start VM: "

#endif
