/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The examples of the reference. The entry of a function shows the shortest one that calls it
 * (docs/tools/reference.py), and tests/docs/examples.c runs them all. A comment at the left margin
 * begins an example.
 *
 * If an example fails, its caller still frees what the ret_ parameters point to.
 */
#ifndef BLX_EXAMPLES_REFERENCE_REFERENCE_H
#define BLX_EXAMPLES_REFERENCE_REFERENCE_H

#include <blixard/blixard-ops.h>
#include <semaphore.h>
#include <stdio.h>

int put_later(blx_client *client, sem_t *done, blx_error *error);
int tell_when_ready(blx_client *client, sem_t *done, blx_op **ret_op, blx_error *error);
int print_change(blx_client *client, uint64_t revision, blx_error *error);
int print_present(blx_client *client, blx_error *error);
int serve_greet(blx_node *node, blx_error *error);
int call_greet(blx_client *client, blx_error *error);

int announce(blx_client *client, blx_lease **ret_lease, blx_error *error);
int write_locked(blx_client *client, blx_error *error);
int campaign(blx_client *client, blx_error *error);
int lead_in_turn(blx_client *client, int stop_fd, int work_ms, blx_error *error);
int ship_parcels(blx_client *client, blx_error *error);

int run_alone(const char *dir, const char *address, const char *socket_path, blx_node **ret_node,
	blx_error *error);
int create_as(const char *role, const blx_node_opts *opts, blx_node **ret_node, blx_error *error);
int connect_ready(const char *address, blx_client **ret_client, blx_error *error);
int add_learner(blx_client *client, const char *dir, const char *address, blx_error *error);
void log_to_stderr(void);

int apply_file(blx_client *client, const char *text, blx_error *error);
int check_files(const char *directory, blx_error *error);
int dump_cluster(blx_client *client, FILE *to, blx_error *error);
int try_same_unit(blx_error *error);
int export_values(blx_client *client, const char *path, FILE *to, blx_error *error);
int import_values(blx_client *client, const char *text, blx_error *error);
int replay_lost(blx_client *client, const char *text, blx_error *error);
int print_pairs(const char *path, blx_error *error);
int print_decoded(const void *bytes, size_t len, blx_error *error);
int count_lines(int fd, blx_error *error);
int commit_text(blx_client *client, const char *text, blx_error *error);
int follow_logs(blx_client *client, const char *name, int stop_fd, FILE *to, blx_error *error);
int save_job_logs(blx_client *client, const char *name, FILE *to, blx_error *error);
int run_member(const char *config_file, int stop_fd, blx_error *error);
int print_findings(blx_client *client, blx_error *error);
int serve_doctor(blx_node *node, blx_doctor_agent **ret_agent, blx_error *error);
int print_endpoints(blx_client *client, const char *name, blx_error *error);
int await_endpoints(blx_client *client, const char *name, size_t wanted, blx_error *error);
int render_once(blx_client *client, const char *template_file, const char *file, blx_error *error);
int serve_dns(blx_client *client, const char *address, blx_dns **ret_dns, blx_error *error);
int write_dashboard(blx_client *client, FILE *to, blx_error *error);
int record_note(blx_node *node, const char *data_dir, blx_blackbox **ret_box, blx_error *error);
int write_timeline(blx_client *client, FILE *to, blx_error *error);

int print_orders(blx_client *client, const char *user, blx_error *error);
int declare_totals(blx_client *client, blx_error *error);
int print_totals(blx_client *client, blx_error *error);
int print_group(blx_client *client, const char *user, blx_error *error);

int set_memory(blx_client *client, const char *name, int64_t mib, blx_error *error);
int print_place(blx_client *client, blx_error *error);
int print_free(blx_client *client, blx_error *error);
int print_moves(blx_client *client, const char *node, blx_error *error);
int start_web(blx_client *client, blx_error *error);
int tune_web(blx_client *client, blx_error *error);
int give_back(blx_client *client, const char *name, blx_error *error);
int move_guest(blx_client *client, blx_error *error);
int print_logs(blx_client *client, const char *name, int is_vm, blx_error *error);
int migrate_schema(blx_client *client, int *ret_status, blx_error *error);
int press_return(blx_client *client, blx_error *error);
int restart_unit(const blx_units_opts *opts, const char *unit, sem_t *done, blx_error *error);

int print_port(blx_client *client, blx_error *error);
int increment(blx_client *client, blx_error *error);
int print_children(blx_client *client, blx_error *error);
int print_address(blx_client *client, blx_error *error);
int set_address(blx_client *client, blx_error *error);
int claim_job(blx_client *client, blx_error *error);
int note_progress(blx_client *client, blx_error *error);
int open_cache(blx_client *client, blx_cache **ret_cache, blx_value **ret_port, blx_error *error);

#endif
