// SPDX-License-Identifier: Apache-2.0
// The view of one service, deployment, job, VM, node or shard group.
import {buttons, runs} from "./actions.js";
import {cpuUsed, events, failure, inputs, logsLink, memoryUsed, usageFacts} from "./causes.js";
import {age, columns, cpus, facts, h, href, link, mark, mib, note, number, pairs, panel, pre, section}
	from "./dom.js";
import {COLUMNS, addresses, groupsOf, health, hostStatus, isPassing, markState, nextRun, readiness, stateOf,
	verdict, why} from "./lists.js";
import {problemsOf} from "./overview.js";
import {releaseOf, releases} from "./releases.js";

const NODE_ROWS = 20;
const MEASURED_COPIES = 10;
const FAILED_RUN = /^(Failed|TimedOut|Lost)$/;

const json = (title, value) =>
	h("details", {}, h("summary", {}, title), pre(JSON.stringify(value, null, 2)));
const CHECK_DURATIONS = ["every", "timeout", "grace", "restart_after", "watchdog"];
const exactDuration = ms => ms % 1000 ? `${ms}ms` : `${ms / 1000}s`;
const check = ({check: fields}) => pairs(Object.fromEntries(Object.entries(fields ?? {})
	.filter(([, value]) => value && String(value))
	.map(([key, value]) => [key, CHECK_DURATIONS.includes(key) ? exactDuration(value) : value])));

const isTroubled = item => !["Ready", "Idle"].includes(item.verdict);

const stateFacts = record => ({
	State: stateOf(record, isTroubled(record)),
	Wanted: record.wanted, For: age(record.timestamp), Verdict: verdict(record),
	Node: link("nodes", record.node ?? record.host_node),
});

const needFacts = record => ({
	"CPUs reserved": cpus(record.cpu), "Memory reserved": mib(record.memory), Group: record.group,
	Constraints: record.constraints?.map(one =>
		[one.kind, one.key, one.values?.join(","), one.limit].filter(Boolean).join(" ")).join("; "),
});

function migration({session}, {migration: id, migrating}) {
	return h("div", {}, migrating && section("Migration",
		facts({From: link("nodes", migrating.from), To: link("nodes", migrating.to),
			State: migrating.state, For: age(migrating.state_at), Reason: migrating.reason,
			Copied: migrating.total > 0 && h("progress",
				{value: migrating.copied, max: migrating.total, "aria-label": "Copied"}),
			Error: mark(migrating.error, "bad")}),
		session.may_operate && buttons({session, kind: "migrations", name: id})));
}

async function placement({tryGet, kind, name}, record) {
	const title = "Why it is not placed";

	if (record.reason !== "NoPlace" && (record.reason !== "NoData" || record.owner)) return h("div", {});
	const verdicts = await tryGet("placement", {kind, name});

	return h("div", {}, verdicts instanceof Error ? section(title, note(verdicts.message))
		: panel(title, {Node: one => link("nodes", one.node), Fits: one => one.fits ? "yes" : "no",
			Reasons: one => one.reasons.join("; ")}, verdicts));
}

// Of a service or a VM. A service that runs again after failures still shows them.
function failureOf(view, record, node) {
	const {kind, name} = view;
	const hasFailed = record.failures > 0 && record.wanted === "Running";
	const text = why(record) || (hasFailed && ["It runs now, and last failed ", age(record.failed_at), " ago."]);
	const isPending = record.starting ||
		(record.verdict === "Pending" && !hasFailed && record.readiness !== "NotReady");

	return failure(view, {text, isDown: record.verdict === "Down" && !record.starting, isPending,
		log: !isPending && node && {kind, name, node}});
}

function dataOf({data = {}, data_nodes: nodes = []}) {
	if (!data.path) return data.none ? "none" : "";
	const kind = data.shared ? "shared" : data.drbd ? `drbd=${data.drbd}` : data.replicated ? "replicated" : "local";

	return `${data.path}, ${kind}${nodes.length > 0 ? `, current on ${nodes.join(", ")}` : ""}`;
}

const ports = record => pairs(Object.fromEntries(
	Object.entries(record.ports ?? {}).map(([name, port]) => [name, port || "auto"])));

async function service(view) {
	const {kind, name} = view;
	const record = await view.get("show", {kind, name});
	const node = record.node || record.seen_node;

	if (record.job_state !== "None") return view.redirect(href("jobs", {name}));
	return [
		buttons(view, record),
		failureOf(view, record, node),
		await placement(view, record),
		migration(view, record),
		columns(
			section("Status", facts({...stateFacts(record), Release: releaseOf(releases(view), name),
				Check: readiness(record),
				Failures: record.failures || "", VM: record.vm && link("vms", name),
				"Copy of": link("deployments", record.copy_of),
				...usageFacts(view, record.state === "Running" && {kind, name}),
				Journal: node && logsLink(view, {kind, name})})),
			h("div", {}, section("Definition", facts({Runs: runs(record), Ports: ports(record),
				"Assigned ports": pairs(record.assigned_ports),
				Address: record.address, Check: check(record), Data: dataOf(record),
				Parts: record.parts?.join(", "), ...needFacts(record)})), inputs(view, record))),
		events(view, kind, record),
		json("Whole record", {...record, migrating: undefined}),
	];
}

async function vm(view) {
	const {kind, name} = view;
	const record = await view.get("show", {kind, name});
	const derived = record.host_node ? await view.tryGet("show", {kind: "services", name}) : {};

	return [
		buttons(view, {...record, migration: derived.migration}),
		failureOf(view, record, record.host_node),
		await placement(view, record),
		migration(view, derived),
		columns(
			section("Status", facts({...stateFacts(record),
				...usageFacts(view, derived.state === "Running" && {kind: "services", name}),
				Journal: record.host_node && logsLink(view, {kind, name})})),
			section("Definition", facts({...needFacts(record), Addresses: addresses(record),
				Disks: record.disks?.map(disk => disk.path).join(", "), Home: link("nodes", record.home)}))),
		events(view, "services", record),
		json("Whole record", record),
	];
}

async function node(view) {
	const {kind, name} = view;
	const search = `node:${name}`;
	const [record, services] = await Promise.all([view.get("show", {kind, name}),
		view.get("list", {kind: "services", search, limit: NODE_ROWS})]);

	return [
		buttons(view, record),
		problemsOf(view),
		section("Status", facts({Health: health(record), Status: hostStatus(record),
			For: age(record.timestamp), Zone: record.zone, Address: record.address,
			CPUs: cpus(record.cpu), Memory: mib(record.memory),
			...usageFacts(view, record.health === "Healthy" && record.lease > 0 && {kind, name}), Labels: pairs(record.labels),
			Taints: record.taints.join(", "), Capabilities: record.capabilities.join(", ")})),
		panel("Services", COLUMNS.services, services.rows, services.matched > NODE_ROWS &&
			note(h("a", {href: href("services", {search})}, `All ${services.matched} services`))),
		json("Whole record", record),
	];
}

const floating = at => at && [`${at.address} `, at.node ? ["on ", link("nodes", at.node)] : ["is nowhere"],
	at.cause ? [": ", mark(at.cause, "bad")] : [", with ", link("services", at.copy)]];

async function deployment(view) {
	const status = await view.get("show", {kind: view.kind, name: view.name});
	const {definition, copies} = status;
	const wanted = typeof definition.copies === "number" ? definition.copies : copies.length;
	const progress = (label, count) =>
		[h("progress", {value: count, max: wanted || 1, "aria-label": label}), `${count} of ${wanted}`];
	const troubled = copies.filter(copy => isTroubled(copy) && !copy.withdrawn && copy.node);
	const worst = troubled.find(copy => copy.verdict === "Down" && !copy.starting) ?? troubled[0];
	const isDown = (status.verdict === "Down" && !status.starting) || status.failure;
	const measured = copies.filter(copy => copy.state === "Running").slice(0, MEASURED_COPIES);
	const used = show => copy => measured.includes(copy) && show(view, {kind: "services", name: copy.name});

	return [
		buttons(view, status),
		failure(view, {text: status.failure || (status.verdict !== "Idle" && status.cause) || status.detail,
			isDown, isPending: !isDown && !troubled.some(copy => !isPassing(copy) || copy.failures > 0),
			log: worst && {kind: "services", name: worst.name, node: worst.node}}),
		section("Rollout", facts({
			State: mark(status.rollout, status.failure ? "bad" : !status.settled && "warn"),
			Release: releaseOf(releases(view), view.name),
			Version: status.version, Updated: progress("Updated", status.updated),
			Ready: progress("Ready", status.ready), Verdict: verdict(status),
			Check: check(definition), Address: floating(status.address)})),
		panel("Copies", {Copy: copy => link("services", copy.name), Version: copy => copy.version || "",
			State: copy => copy.state,
			Ready: copy => copy.withdrawn ? "withdrawn" : copy.ready ? mark("yes", "good")
				: isPassing(copy) ? mark("not yet", "warn") : mark("no", "bad"),
			Node: copy => link("nodes", copy.node), Failures: copy => copy.failures,
			"CPUs used": used(cpuUsed), "Memory used": used(memoryUsed), Why: why}, copies),
		panel("Versions", {Version: one => one.version,
			State: one => mark(one.state, one.state === "Failed" && "bad"),
			Cause: one => one.cause + (one.from ? ` to ${one.from}` : ""), Age: one => age(one.created_at),
			Release: one => releaseOf(releases(view), view.name, one.version),
			Runs: one => runs(one.service), Why: one => one.detail}, [...status.versions].reverse()),
		inputs(view, definition),
		events(view, view.kind, ...copies),
		json("Definition", definition),
	];
}

async function job(view) {
	const {kind, name} = view;
	const [status, derived] =
		await Promise.all([view.get("show", {kind, name}), view.tryGet("show", {kind: "services", name})]);
	const seconds = run => (Date.parse(run.ended_at) - Date.parse(run.started_at)) / 1000;
	const decisive = status.runs.findLast(run => run.state === "Succeeded" || FAILED_RUN.test(run.state));
	const failed = FAILED_RUN.test(decisive?.state) && decisive;
	const isActive = status.runs.some(run => run.state === "Running");

	return [
		buttons(view, status),
		failure(view, {text: failed && [`Run ${failed.number} is ${failed.state}`, failed.detail].filter(Boolean).join(": "),
			isDown: true, log: failed.node && {kind: "services", name, node: failed.node}}),
		section("Schedule", facts({Runs: runs(derived), Release: releaseOf(releases(view), name),
			Calendar: status.calendar, Next: nextRun(status),
			"Last success": status.succeeded_at, "Skipped runs": status.skipped || "",
			Timeout: status.timeout > 0 && `${status.timeout / 1000} s`, Overlap: status.overlap,
			Missed: status.missed, ...usageFacts(view, isActive && {kind: "services", name})})),
		await placement({...view, kind: "services"}, derived),
		panel("Runs", {Run: run => run.number,
			State: run => markState(run.state, FAILED_RUN.test(run.state)),
			...status.runs.some(run => run.args.length > 0) && {Arguments: run => JSON.stringify(run.args)},
			...status.retries > 0 && {Attempt: run => run.started_at && run.retried + 1},
			Cause: run => run.cause, Age: run => age(run.started_at),
			Took: run => seconds(run) >= 0 && `${number(seconds(run))} s`, Exit: run => run.exit_status,
			Node: run => link("nodes", run.node),
			Journal: run => run.node && logsLink(view, {kind: "services", name, node: run.node}),
			Why: run => run.detail}, [...status.runs].reverse()),
		inputs(view, derived),
	];
}

async function group({get, name}) {
	const status = await get("shards");
	const found = groupsOf(status).find(one => one.name === name);
	const slotsOf = rule => rule.owners.flatMap((owner, slot) => owner === found.group ? [slot] : []);

	if (!found) return note("There is no such group.");
	return [
		section("Status", facts({Leader: found.leader ?? mark("none", "bad"),
			Voters: found.voters.join(", "), "Wanted voters": found.wanted.join(", "),
			Learners: found.learners.join(", "), Term: found.term, Revision: found.revision,
			Keys: found.keys, Bytes: found.bytes, "Commands/s": found.load,
			"Prepared transactions": found.prepared, Why: mark(found.findings.join("; "), "bad")})),
		panel("Slots", {Prefix: rule => rule.prefix, Slots: rule => slotsOf(rule).join(", ")},
			status.rules.filter(rule => slotsOf(rule).length > 0)),
	];
}

export async function logs({get, name, parameters: {kind, node: on = "", lines = 100}}) {
	const {text, cut} = await get("logs", {kind, name, node: on, lines});
	const newestFirst = text.trimEnd().split("\n").reverse().join("\n");

	return [
		note(`The last ${lines} entries of `, link(kind === "vms" ? kind : "services", name),
			on && ` on ${on}`, ", newest first. ",
			lines < 1000 && h("a", {href: href("logs", {kind, name, node: on, lines: 1000})}, "More")),
		cut && note(mark("They are too large, so the newest are missing.", "bad")),
		pre(newestFirst || "None."),
	];
}

export const DETAILS = {services: service, deployments: deployment, jobs: job, vms: vm, nodes: node,
	shards: group};
