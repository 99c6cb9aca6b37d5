/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/service/host_id.h"
#include "support/test.h"

#include <stdio.h>
#include <string.h>

static struct blx__service service;

static void begin(void)
{
	service = (struct blx__service){.owner = "a", .seen_node = "a"};
}

Test(host_id, a_record_means_only_the_member_whose_id_it_has, .init = begin)
{
	const struct blx__host_id first = {"a", 1};
	const struct blx__host_id second = {"a", 9};

	cr_assert(blx__service_means(&service, service.owner, second), "it has no id yet");
	blx__service_add_member(&service, first);
	blx__service_add_member(&service, second);
	cr_assert(blx__service_means(&service, service.owner, first));
	cr_assert_not(blx__service_means(&service, service.owner, second));
	cr_assert_not(blx__service_means(&service, service.owner, (struct blx__host_id){"b", 1}));
	cr_assert(blx__service_has_namesake(&service, second));
	cr_assert_not(blx__service_has_namesake(&service, (struct blx__host_id){"b", 9}));
	blx__service_remove_member(&service, "a");
	cr_assert_eq(service.node_members_count, 0);
}

Test(host_id, the_member_of_a_recovered_cluster_gets_no_entry, .init = begin)
{
	blx__service_add_member(&service, (struct blx__host_id){"a", BLX__MEMBER_RECOVERED});
	blx__service_add_member(&service, (struct blx__host_id){"a", 0});
	cr_assert_eq(service.node_members_count, 0);
}

Test(host_id, all_hosts_of_replicated_data_fit_into_the_list, .init = begin)
{
	const char *nodes[BLX__NODE_MEMBERS_MAX];

	(void)strcpy(service.data_accepted, "b");
	for (; service.data_nodes_count < BLX__DATA_NODES_MAX; service.data_nodes_count++) {
		(void)snprintf(service.data_nodes[service.data_nodes_count], BLX_NAME_SIZE, "n%zu",
			service.data_nodes_count);
	}
	cr_assert_eq(blx__service_list_hosts(&service, "", nodes), BLX__DATA_NODES_MAX + 2);
	cr_assert_str_eq(nodes[BLX__DATA_NODES_MAX + 1], "n7");
}

Test(host_id, a_former_host_has_the_name_of_no_member)
{
	char node[BLX_NAME_SIZE] = "";
	char plain[BLX_NAME_SIZE];

	blx__host_make_former(node);
	cr_assert_str_eq(node, "");
	node[0] = 'a';
	blx__host_make_former(node);
	blx__host_make_former(node);
	cr_assert_str_eq(node, "a@former");
	blx__host_plain_name(node, plain);
	cr_assert_str_eq(plain, "a");

	memset(node, 'n', sizeof node - 1);
	blx__host_make_former(node);
	cr_assert(blx__host_is_former(node));
	cr_assert_eq(strlen(node), sizeof node - 1);
}
