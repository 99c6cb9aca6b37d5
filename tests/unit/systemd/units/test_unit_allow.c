/* SPDX-License-Identifier: Apache-2.0 */
/* The list of a host, and what is never touched; no bus is there, and none is needed. */
#include "core/os/text_file.h"
#include "core/os/uv_env.h"
#include "store/record/input/delivery_parts.h"
#include "support/scratch.h"
#include "support/test.h"
#include "systemd/units/unit_allow.h"
#include "systemd/units/unit_inputs.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static char dir[SCRATCH_SIZE];
static char address[SCRATCH_SIZE + 64];
static struct blx__env *env;
static blx_error told;

static void begin(void)
{
	scratch_make(dir);
	(void)snprintf(address, sizeof address, "direct:unix:path=%s/bus", dir);
	cr_assert_eq(blx__uv_env_create(&env, NULL), 0);
}

static void end(void)
{
	blx__uv_env_destroy(env);
	scratch_remove(dir);
}

static char list[SCRATCH_SIZE + 64];

static void write_list(const char *text)
{
	cr_assert_eq(blx__file_replace(list, text, strlen(text), NULL), 0);
}

/* As a member has it. */
static int open_with(const char *text, struct blx__units **ret_units)
{
	struct blx__units_opts opts = {.address = address,
		.run_dir = dir,
		.allow_file = list,
		.guard_command = "/usr/bin/blixard"};

	(void)snprintf(list, sizeof list, "%s/allow", dir);
	write_list(text);
	blx_error_init(&told);
	return blx__units_create(env, &opts, ret_units, &told);
}

static void on_closed(void *data)
{
	(void)data;
	blx__uv_env_stop(env);
}

static void on_changed(struct blx__unit_watch *watch, const blx_unit_status *status)
{
	(void)watch;
	(void)status;
}

static void close_it(struct blx__units *other)
{
	other->ops->close(other, on_closed, NULL);
	blx__uv_env_run(env);
	blx__units_destroy(other);
}

/* Is a watch of it refused? */
static int may(struct blx__units *other, const char *manager, const char *unit, const char *program)
{
	struct blx__unit_watch one = {
		.manager = manager, .unit = unit, .program = program, .changed = on_changed};
	int rv;

	blx_error_init(&told);
	rv = other->ops->watch(other, &one, &told);
	if (rv == 0) {
		other->ops->unwatch(other, &one);
	}
	return rv;
}

Test(unit_allow, a_command_runs_only_if_the_list_names_it, .init = begin, .fini = end)
{
	static const char *const programs[] = {"/bin/sh", "/opt/jobs/../../bin/sh", "/opt/jobs//a",
		"/opt/jobs/./a", "/opt/jobs/a/b", "/opt/jobs/", "/opt/jobs/..", "opt/jobs/a", ""};
	int allowed = geteuid() == 0 ? 0 : BLX_EPERM; /* systemd starts them for root only */
	struct blx__units *other;
	size_t i;

	cr_assert_eq(open_with("# ours\nunit web-*.service\nplain.service \n\n"
			       "\tcommand /opt/jobs/*\ncommand /usr/bin/own user=1000\r\n"
			       "user 1000\nuser 1001\n",
			     &other),
		0, "%s", told.message);
	cr_assert_eq(may(other, "", "web-a.service", NULL), 0);
	cr_assert_eq(may(other, "", "plain.service", NULL), 0);
	cr_assert_eq(may(other, "", "unit.service", NULL), BLX_EPERM);
	cr_assert_eq(may(other, "", "web-a.service", "/opt/jobs/a"), allowed);
	cr_assert_eq(may(other, "", "other.service", "/opt/jobs/a"), BLX_EPERM);
	for (i = 0; i < sizeof programs / sizeof programs[0]; i++) {
		cr_assert_eq(
			may(other, "", "web-a.service", programs[i]), BLX_EPERM, "%s", programs[i]);
		cr_assert_not_null(strstr(told.message, "command"), "%s", told.message);
	}
	cr_assert_eq(may(other, "", "web-a.service", "/usr/bin/own"), allowed);
	cr_assert_eq(may(other, "user:1000", "web-a.service", "/usr/bin/own"), 0);
	cr_assert_eq(may(other, "user:1001", "web-a.service", "/usr/bin/own"), BLX_EPERM);
	cr_assert_eq(may(other, "user:1001", "web-a.service", "/opt/jobs/a"), 0);
	close_it(other);
}

/* Returns the user that the command gets, after a "!" if that must be one of the cluster's. */
static const char *user_of(struct blx__units *units, struct blx__unit_run run)
{
	static char text[BLX__USER_NAME_SIZE + 1];
	struct blx__unit_run_as as;

	run.manager = run.manager != NULL ? run.manager : "";
	run.unit = run.unit != NULL ? run.unit : "web.service";
	if (blx__unit_command_allowed((struct blx__unit_bus *)units, run, &as, NULL) != 0) {
		return "(refused)";
	}
	(void)snprintf(text, sizeof text, "%s%s", as.must_be_made ? "!" : "", as.user);
	return text;
}

#define USER_OF(...) user_of(other, (struct blx__unit_run){__VA_ARGS__})

Test(unit_allow, a_definition_gets_no_user_that_the_list_does_not_grant, .init = begin, .fini = end)
{
	struct blx__units *other;

	cr_assert_eq(open_with("unit web.service\ncommand /any\ncommand /pinned user=a,b\nuser 7\n"
			       "program * user=*,www-data\n",
			     &other),
		0, "%s", told.message);
	cr_assert_str_eq(USER_OF(.program = "/any"), "");
	cr_assert_str_eq(USER_OF(.program = "/any", .user = "app"), "app");
	cr_assert_str_eq(USER_OF(.program = "/any", .user = "blixard"), "(refused)");
	cr_assert_str_eq(USER_OF(.program = "/pinned"), "a");
	cr_assert_str_eq(USER_OF(.program = "/pinned", .user = "b"), "b");
	cr_assert_str_eq(USER_OF(.program = "/pinned", .user = "root"), "(refused)");
	cr_assert_str_eq(USER_OF(.program = "/any", .user = "0"), "(refused)");
	cr_assert_str_eq(USER_OF(.manager = "user:7", .program = "/any", .user = "a"), "(refused)");

	cr_assert_str_eq(USER_OF(.program = "/any", .user = "app", .is_check = true), "app");
	cr_assert_str_eq(USER_OF(.program = "/any", .user = "root", .is_check = true), "");
	cr_assert_str_eq(USER_OF(.program = "/pinned", .user = "app", .is_check = true), "a");

	cr_assert_str_eq(USER_OF(.program = "./a", .user = "app"), "(refused)");
	cr_assert_str_eq(USER_OF(.program = "./a", .user = "app", .is_delivered = true), "!app");
	cr_assert_str_eq(
		USER_OF(.program = "./a", .user = "www-data", .is_delivered = true), "www-data");
	cr_assert_str_eq(
		USER_OF(.program = "/any", .user = "root", .is_delivered = true), "(refused)");
	cr_assert_str_eq(USER_OF(.program = "/any", .is_delivered = true), "(refused)");
	cr_assert_str_eq(USER_OF(.unit = "blixard-vip-a.service", .program = "/bin/true",
				 .user = "a", .is_delivered = true),
		"(refused)");
	close_it(other);
}

/* Delivers the secret "pw", and a template "conf" that takes it. */
static int deliver(struct blx__units *units, const char *of_secret, const char *of_template)
{
	const struct blx__input inputs[] = {
		{BLX__INPUT_SECRET, "pw", "pw", (const uint8_t *)"x", 1, of_secret},
		{BLX__INPUT_FILE, "conf", "/c", (const uint8_t *)"\0pw", 4, of_template}};
	struct blx__delivery delivery = {.problem = ""};
	struct blx__buf buf;
	int rv;

	blx__buf_init(&buf);
	blx__delivery_encode_input(&buf, &inputs[0]);
	blx__delivery_encode_input(&buf, &inputs[1]);
	delivery.inputs = blx__reader_of(buf.data, buf.len);
	rv = blx__unit_inputs_allowed(
		(struct blx__unit_bus *)units, "web.service", &delivery, NULL);
	blx__buf_finish(&buf);
	return rv;
}

Test(unit_allow, a_secret_gets_no_reader_that_the_list_does_not_name, .init = begin, .fini = end)
{
	struct blx__units *other;

	cr_assert_eq(open_with("credential *\ncredential pw owner=mq mode=0440\n"
			       "credential pw owner=blixard unit=other.service\n"
			       "credential conf mode=0444\n",
			     &other),
		0, "%s", told.message);
	cr_assert_eq(deliver(other, "mode=0600", "template"), 0);
	cr_assert_eq(deliver(other, "owner=mq", "template,mode=0440"), 0);
	cr_assert_eq(deliver(other, "owner=mq,mode=0440", "template"), 0);
	cr_assert_eq(deliver(other, "owner=blixard", "template"), BLX_EPERM);
	cr_assert_eq(deliver(other, "owner=mq:blixard,mode=0440", "template"), BLX_EPERM);
	cr_assert_eq(deliver(other, "owner=mq,mode=0444", "template"), BLX_EPERM);
	cr_assert_eq(deliver(other, "mode=0440", "template"), BLX_EPERM);
	cr_assert_eq(deliver(other, NULL, "template,owner=blixard"), BLX_EPERM);
	cr_assert_eq(deliver(other, NULL, "template,mode=0444"), BLX_EPERM);
	close_it(other);
}

Test(unit_allow, the_unit_of_an_address_needs_no_line_and_runs_no_program, .init = begin,
	.fini = end)
{
	struct blx__units *other;

	cr_assert_eq(open_with("unit web.service\ncommand /opt/jobs/*\nuser 1000\n", &other), 0,
		"%s", told.message);
	cr_assert_eq(may(other, "", "blixard-vip-lb.service", "/bin/true"), 0, "%s", told.message);
	cr_assert_eq(may(other, "user:1000", "web.service", "/opt/jobs/a"), 0, "%s", told.message);
	cr_assert_eq(may(other, "user:1000", "blixard-vip-lb.service", "/opt/jobs/a"), BLX_EPERM);
	cr_assert_eq(may(other, "", "blixard-vip-lb.service", "/opt/jobs/a"), BLX_EPERM);
	close_it(other);
}

Test(unit_allow, units_of_other_users_need_a_line_for_the_user, .init = begin, .fini = end)
{
	struct blx__units *other;

	cr_assert_eq(open_with("*\ncommand /**\nuser 1000\n", &other), 0, "%s", told.message);
	cr_assert_eq(may(other, "user:1000", "web.service", NULL), 0);
	cr_assert_eq(may(other, "user:1001", "web.service", NULL), BLX_EPERM);
	cr_assert_not_null(strstr(told.message, "user 1001"), "%s", told.message);
	cr_assert_eq(may(other, "user:1001", "web.service", "/bin/sh"), BLX_EPERM);
	cr_assert_eq(may(other, "user:0", "web.service", NULL), BLX_EPERM);
	cr_assert_eq(may(other, "system", "web.service", NULL), 0);
	close_it(other);
}

Test(unit_allow, what_is_of_the_host_itself_is_never_touched, .init = begin, .fini = end)
{
	static const char *const names[] = {"blixard-guard.service", "blixard.service",
		"blixard-agentd.socket", "blixard@n1.service", "dbus.service", "dbus.socket",
		"dbus-broker.service", "dbus-org.freedesktop.login1.service", "init.scope",
		"systemd-logind.service", "systemd-journald.socket", "-.slice", "-.mount",
		"system.slice", "user@1000.service", "user-1000.slice", "poweroff.target",
		"reboot.target", "rescue.target", "rescue.service", "sysinit.target",
		"multi-user.target", "runlevel0.target", "suspend-then-hibernate.target"};
	struct blx__units_opts opts = {.address = address, .run_dir = dir};
	struct blx__units *other;
	struct blx__units *bare;
	size_t i;

	cr_assert_eq(blx__units_create(env, &opts, &bare, &told), 0);
	cr_assert_eq(open_with("*\ncommand /**\n", &other), 0, "%s", told.message);
	for (i = 0; i < sizeof names / sizeof names[0]; i++) {
		cr_assert_eq(may(other, "", names[i], NULL), BLX_EINVAL, "%s", names[i]);
		cr_assert_eq(
			may(bare, "", names[i], NULL), BLX_EINVAL, "without a list: %s", names[i]);
	}
	cr_assert_eq(may(other, "", "systemd.service", NULL), 0);
	cr_assert_eq(may(other, "", "my.target", NULL), 0);
	close_it(other);
	close_it(bare);
}

Test(unit_allow, a_list_that_others_could_have_written_is_none, .init = begin, .fini = end)
{
	struct blx__units *other;

	cr_assert_eq(open_with("*\n", &other), 0);
	cr_assert_eq(may(other, "", "web.service", NULL), 0);
	cr_assert_eq(chmod(list, 0666), 0);
	cr_assert_eq(may(other, "", "web.service", NULL), BLX_EPERM);
	cr_assert_not_null(strstr(told.message, "mode 0666"), "%s", told.message);
	write_list("other.service\n");
	cr_assert_eq(may(other, "", "web.service", NULL), BLX_EPERM);
	cr_assert_eq(may(other, "", "other.service", NULL), 0);
	cr_assert_eq(unlink(list), 0);
	cr_assert_eq(may(other, "", "other.service", NULL), BLX_EPERM);
	close_it(other);
	cr_assert_eq(mkfifo(list, 0600), 0);
	{
		struct blx__units_opts opts = {
			.address = address, .run_dir = dir, .allow_file = list};

		cr_assert_eq(blx__units_create(env, &opts, &other, &told), BLX_EPERM);
	}
}

Test(unit_allow, a_line_of_the_list_that_is_none_allows_nothing, .init = begin, .fini = end)
{
	static const char *const lines[] = {"unit", "unit a b", "a.service b.service", "command",
		"command sh", "command /bin/sh user=", "command /bin/sh user=a/b",
		"command /bin/sh as=root", "command /bin/sh user=a b", "unit a user=b", "user",
		"user root", "user 1 2", "user *"};
	struct blx__units *other;
	char text[128];
	size_t i;

	for (i = 0; i < sizeof lines / sizeof lines[0]; i++) {
		(void)snprintf(text, sizeof text, "*\n%s\n", lines[i]);
		cr_assert_eq(open_with(text, &other), BLX_EPERM, "%s", lines[i]);
		cr_assert_not_null(strstr(told.message, "allow:2: "), "%s", told.message);
	}
}

Test(unit_allow, a_member_starts_with_its_last_good_list, .init = begin, .fini = end)
{
	char kept[sizeof list];
	struct blx__units_opts opts = {
		.address = address, .run_dir = dir, .allow_file = list, .kept_file = kept};
	struct blx__units *units;

	(void)snprintf(list, sizeof list, "%s/allow", dir);
	(void)snprintf(kept, sizeof kept, "%s/kept", dir);
	write_list("unti web.service\n");
	cr_assert_eq(blx__units_create(env, &opts, &units, NULL), BLX_EPERM);
	write_list("unit web.service\n");
	cr_assert_eq(blx__units_create(env, &opts, &units, NULL), 0);
	cr_assert_str_eq(units->ops->list_fault(units), "");
	close_it(units);

	write_list("unti web.service\n");
	cr_assert_eq(blx__units_create(env, &opts, &units, NULL), 0);
	cr_assert_eq(may(units, "", "web.service", NULL), 0);
	cr_assert_not_null(strstr(units->ops->list_fault(units), "allow:1: "));
	close_it(units);
}

/* To stop a slice stops what is in it, and in the slices below. */
Test(unit_allow, a_slice_around_the_member_is_its_own)
{
	static const char slice[] = "infra-members.slice";

	cr_assert(blx__unit_is_above("infra-members.slice", slice));
	cr_assert(blx__unit_is_above("infra.slice", slice));
	cr_assert_not(blx__unit_is_above("inf.slice", slice));
	cr_assert_not(blx__unit_is_above("infra-members-a.slice", slice));
	cr_assert_not(blx__unit_is_above("infra.service", slice));
	cr_assert_not(blx__unit_is_above(".slice", slice));
}

Test(unit_allow, marks_comments_and_quotes_are_no_part_of_a_rule, .init = begin, .fini = end)
{
	struct blx__units *other;

	cr_assert_eq(open_with("\xef\xbb\xbfunit a.service # b.service\r\"c.service\"\r"
			       "command '/my jobs/*' user=1000 # c\ruser 1000 # d",
			     &other),
		0, "%s", told.message);
	cr_assert_eq(may(other, "", "a.service", NULL), 0);
	cr_assert_eq(may(other, "", "b.service", NULL), BLX_EPERM);
	cr_assert_eq(may(other, "user:1000", "c.service", "/my jobs/a"), 0);
	write_list("a.service\nunti b.service\n");
	cr_assert_eq(may(other, "", "a.service", NULL), BLX_EPERM);
	cr_assert_not_null(strstr(told.message, "allow:2: "), "%s", told.message);
	cr_assert_not_null(strstr(told.message, "did you mean unit?"), "%s", told.message);
	close_it(other);
}

static int may_have(struct blx__units *units, const char *floating)
{
	struct blx__unit_watch one = {
		.manager = "", .unit = "web.service", .address = floating, .changed = on_changed};
	int rv = units->ops->watch(units, &one, &told);

	if (rv == 0) {
		units->ops->unwatch(units, &one);
	}
	return rv;
}

Test(unit_allow, a_floating_address_needs_a_line_with_its_network, .init = begin, .fini = end)
{
	struct blx__units *units;

	cr_assert_eq(open_with("*\naddress 10.0.0.48/28\naddress fd00::5\n", &units), 0);
	cr_assert_eq(may_have(units, "10.0.0.50/8"), 0);
	cr_assert_eq(may_have(units, "fd00::5/64"), 0);
	cr_assert_eq(may_have(units, "10.0.0.1/24"), BLX_EPERM);
	cr_assert_eq(may_have(units, "fd00::6/64"), BLX_EPERM);
	cr_assert_eq(may(units, "", "blixard-address-web.service", NULL), BLX_EINVAL);
	close_it(units);
	cr_assert_eq(open_with("address 10.0.0.*\n", &units), BLX_EPERM);
	cr_assert(strstr(told.message, "address IP[/PREFIX]") != NULL, "%s", told.message);
}

Test(unit_allow, trust_leaves_the_hosts_own_units_alone, .init = begin, .fini = end)
{
	static const char *const own[] = {"blixard.service", "blixard-guard.service",
		"blixard-agentd.socket", "dbus.service", "poweroff.target"};
	struct blx__units *units;

	cr_assert_eq(open_with("trust cluster\n", &units), 0);
	cr_assert_eq(may(units, "", "web.service", NULL), 0);
	cr_assert_eq(may(units, "", "web.service", "/opt/web/bin/serve"), 0);
	cr_assert_eq(may_have(units, "10.0.0.50/24"), 0);
	for (size_t i = 0; i < sizeof own / sizeof own[0]; i++) {
		cr_assert_eq(may(units, "", own[i], NULL), BLX_EINVAL, "%s", own[i]);
	}
	close_it(units);
}
