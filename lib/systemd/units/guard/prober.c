/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The prober of a note: a unit of its own, which runs from before the first part until the proof.
 * So the end of a lease needs no systemd to start it, and storage that hangs holds up nothing else.
 */
#include "core/base/notify.h"
#include "core/base/time.h"
#include "core/os/text_file.h"
#include "systemd/units/guard/cgroup.h"
#include "systemd/units/guard/proof.h"
#include "systemd/units/guard/reset.h"
#include "systemd/units/hold.h"
#include "systemd/units/release_time.h"

#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* The pause between two turns. A start waits for up to two of the first turns, so the pause begins
 * short and grows with the prober's age. It grows likewise while a closed note lacks its proof. */
#define POLL_OPEN_MIN_MS   2
#define POLL_OPEN_MAX_MS   100
#define POLL_CLOSED_MIN_MS 20
#define POLL_CLOSED_MAX_MS 1020

/* After the lease or the guard, and at a shutdown, systemd has this long from the unit's death to
 * lower the parts. */
#define SYSTEMD_TURN_NS ((uint64_t)(300 * BLX__NS_PER_MS))

struct prober {
	const char *run_dir; /* borrowed */
	struct blx__proof proof;
	struct blx__note note;
	bool is_stopping; /* the host shuts down */
	uint64_t began_ns;
	uint64_t extended_ns; /* when it last asked systemd for more time */
	uint64_t dead_ns;     /* since when the unit is dead, with the note closed; 0: it is not */
};

/* A hold that merely lacks the unit leaves the closing to the stop, which first stamps the data. */
static bool lease_has_ended(const struct prober *prober)
{
	uint64_t epoch;

	return blx__hold_until(prober->run_dir) <= blx__hold_now_ns() &&
	       !blx__hold_has(prober->run_dir, "", prober->proof.unit, &epoch);
}

/* The end of the guard begins the countdown under a valid lease too. */
static bool reset_impends(const struct prober *prober)
{
	return blx__reset_state_get(prober->run_dir) == BLX__RESET_ENDED &&
	       blx__note_has(&prober->proof.dir, BLX__NOTE_RESET);
}

/* Returns false if the note is gone. Under the lock, no start can come between the lease that this
 * reads and the closing. */
static bool prober_follow(struct prober *prober)
{
	const struct blx__note_dir *dir = &prober->proof.dir;
	int lock = blx__note_lock(dir, true);
	bool has_note = blx__note_has(dir, BLX__NOTE_ITSELF);

	if (lock >= 0 && has_note) {
		(void)blx__note_set(dir, BLX__NOTE_PROBED);
		if (prober->is_stopping || lease_has_ended(prober)) {
			(void)blx__note_set(dir, BLX__NOTE_CLOSED);
		}
	}
	if (lock >= 0) {
		(void)close(lock);
	}
	return has_note;
}

static void prober_attach(struct prober *prober)
{
	struct blx__proof *proof = &prober->proof;

	if (blx__note_has(&proof->dir, BLX__NOTE_RAISED) &&
		blx__note_read(&proof->dir, &prober->note) &&
		blx__storage_attach(&proof->storage, &prober->note) &&
		blx__note_put(&proof->dir, BLX__NOTE_MOUNTS, proof->storage.found, NULL) == 0) {
		blx__note_unset(&proof->dir, BLX__NOTE_RAISED);
	}
}

/* closed_fd is of the flag from before the proof. A start since then has removed that file. */
static bool prober_conclude(struct prober *prober, int closed_fd)
{
	int lock = blx__note_lock(&prober->proof.dir, true);
	struct stat status;
	bool is_valid = lock >= 0 && fstat(closed_fd, &status) == 0 && status.st_nlink > 0;

	if (is_valid) {
		blx__note_remove(&prober->proof.dir);
	}
	if (lock >= 0) {
		(void)close(lock);
	}
	return is_valid;
}

/* Returns whether it has removed the note. */
static bool prober_seek(struct prober *prober, int closed_fd)
{
	uint64_t now_ns = blx__hold_boot_ns();
	bool is_overdue = prober->dead_ns != 0 && now_ns - prober->dead_ns >= SYSTEMD_TURN_NS;
	bool takes_down = is_overdue &&
			  (prober->is_stopping || lease_has_ended(prober) || reset_impends(prober));
	bool is_dead = false;

	if (is_overdue) {
		blx__proof_kill_shares(&prober->proof);
	}
	if (blx__note_read(&prober->proof.dir, &prober->note) &&
		blx__proof_seek(&prober->proof, &prober->note, takes_down, &is_dead)) {
		return prober_conclude(prober, closed_fd);
	}
	prober->dead_ns = !is_dead ? 0 : prober->dead_ns != 0 ? prober->dead_ns : now_ns;
	return false;
}

static int pause_since(uint64_t since_ns, unsigned min_ms, unsigned max_ms)
{
	uint64_t pause_ms = min_ms + (blx__hold_boot_ns() - since_ns) / BLX__NS_PER_MS / 16;

	return (int)(pause_ms < max_ms ? pause_ms : max_ms);
}

/* The time for the proof counts from the death of the unit, whose own stop may take longer. */
static void prober_extend(struct prober *prober)
{
	uint64_t now_ns = blx__hold_boot_ns();

	if (prober->is_stopping && prober->dead_ns == 0 &&
		now_ns - prober->extended_ns >= (uint64_t)BLX__NS_PER_S) {
		prober->extended_ns = now_ns;
		(void)blx__notify("EXTEND_TIMEOUT_USEC=%" PRIu64, BLX__RELEASE_NS / 1000);
	}
}

/* Returns the pause before the next turn; -1: the note is gone. */
static int prober_turn(struct prober *prober)
{
	bool is_done;
	int closed_fd;

	if (!prober_follow(prober)) {
		return -1;
	}
	closed_fd = blx__note_closed_fd(&prober->proof.dir);
	if (closed_fd < 0) {
		prober->dead_ns = 0;
		prober_attach(prober);
		return pause_since(prober->began_ns, POLL_OPEN_MIN_MS, POLL_OPEN_MAX_MS);
	}
	is_done = prober_seek(prober, closed_fd);
	(void)close(closed_fd);
	prober_extend(prober);
	if (is_done) {
		return -1;
	}
	return prober->dead_ns != 0
		       ? pause_since(prober->dead_ns, POLL_CLOSED_MIN_MS, POLL_CLOSED_MAX_MS)
		       : POLL_CLOSED_MIN_MS;
}

static int prober_init(struct prober *prober, const char *unit, blx_error *error)
{
	struct blx__proof *proof = &prober->proof;
	char own[sizeof BLX__PROBER_UNITS + BLX_UNIT_NAME_SIZE];
	char text[4 * PATH_MAX];

	proof->unit = unit;
	blx__storage_init(&proof->storage, "/proc/self/mountinfo");
	(void)snprintf(own, sizeof own, BLX__PROBER_UNITS "%s", unit);
	blx__kernel_file_read("/proc/self/cgroup", text, sizeof text);
	if (!blx__cgroup_manager_dir(text, "/sys/fs/cgroup", own, proof->cgroup_dir)) {
		return blx__error_set(error, BLX_EPERM,
			"guard the storage of %.100s: only the unit that the member starts does "
			"that",
			unit);
	}
	if (blx__note_read(blx__note_dir(&proof->dir, prober->run_dir, unit), &prober->note)) {
		blx__note_get(&proof->dir, BLX__NOTE_MOUNTS, proof->storage.found,
			sizeof proof->storage.found);
		blx__storage_resume(&proof->storage, &prober->note);
	}
	return 0;
}

int blx__prober_run(const char *run_dir, const char *unit, int stop_fd, blx_error *error)
{
	struct pollfd stop = {.fd = stop_fd, .events = POLLIN};
	struct prober prober = {.run_dir = run_dir, .began_ns = blx__hold_boot_ns()};
	int rv = prober_init(&prober, unit, error);
	int pause_ms;

	if (rv != 0) {
		return rv;
	}
	while ((pause_ms = prober_turn(&prober)) >= 0) {
		if (poll(&stop, 1, pause_ms) > 0) {
			prober.is_stopping = true;
			stop.fd = -1;
		}
	}
	blx__storage_detach(&prober.proof.storage);
	return 0;
}
