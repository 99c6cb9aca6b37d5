/* SPDX-License-Identifier: Apache-2.0 */
#include "reference.h"

#include <stdio.h>
#include <string.h>

/* Prints what is wrong with the nodes of the cluster. */
int print_findings(blx_client *client, blx_error *error)
{
	blx_finding finding = BLX_FINDING_INIT;
	blx_report *report = NULL;
	int rv = blx_doctor_run(client, NULL, &report, error);

	for (size_t i = 0; blx_report_at(report, i, &finding) == 0; i++) {
		if (strcmp(finding.check, "node") == 0 ||
			strcmp(finding.check, "constraint") == 0) {
			printf("%s: %s\n", finding.check, finding.text);
		}
	}
	blx_report_free(report);
	return rv;
}

/* Lets the doctor check the unit files of this host. Free the agent after the member. */
int serve_doctor(blx_node *node, blx_doctor_agent **ret_agent, blx_error *error)
{
	blx_units_opts opts = {.size = sizeof opts, .manager = "system"};

	return blx_doctor_agent_create(node, &opts, ret_agent, error);
}

/* Writes what "blixard top" shows, as JSON. */
int write_dashboard(blx_client *client, FILE *to, blx_error *error)
{
	blx_dashboard *dashboard = NULL;
	const char *json = NULL;
	int rv = blx_dashboard_create(&dashboard, error);

	rv = rv != 0 ? rv : blx_dashboard_update(dashboard, client, 2000, &json, error);
	if (rv == 0) {
		(void)fputs(json, to);
	}
	blx_dashboard_free(dashboard);
	return rv;
}

/* Gives a member a black box with one event. Free the box after the member. */
int record_note(blx_node *node, const char *data_dir, blx_blackbox **ret_box, blx_error *error)
{
	int rv = blx_blackbox_open(data_dir, ret_box, error);

	if (rv != 0) {
		return rv;
	}
	blx_blackbox_add(*ret_box, BLX_LOG_INFO, "app", "the import begins", NULL, 0);
	return blx_blackbox_start(*ret_box, node, error);
}

/* Draws the latest events of all members as a web page. */
int write_timeline(blx_client *client, FILE *to, blx_error *error)
{
	blx_timeline *timeline = NULL;
	const char *html = NULL;
	int rv = blx_timeline_create(NULL, &timeline, error);

	rv = rv != 0 ? rv : blx_timeline_add_cluster(timeline, client, error);
	rv = rv != 0 ? rv : blx_timeline_render(timeline, BLX_TIMELINE_HTML, &html, error);
	if (rv == 0) {
		(void)fputs(html, to);
	}
	blx_timeline_free(timeline);
	return rv;
}
