// SPDX-License-Identifier: Apache-2.0
// The view of one service, deployment, job, VM, node or shard group, and its actions.
import {age, cpus, facts, h, href, link, mark, mib, note, number, pairs, panel, pre, section} from "./dom.js";
import {COLUMNS, addresses, groupsOf, health, hostStatus, markState, nextRun, readiness, verdict, why}
	from "./lists.js";

const NODE_ROWS = 20;

async function chooseNode({get, tryGet}, kind, name) {
	const [record, verdicts] =
		await Promise.all([get("show", {kind, name}), tryGet("placement", {kind, name})]);
	const nodes = verdicts instanceof Error
		? (await get("list", {kind: "nodes", limit: 1000})).rows.map(row => ({node: row.name, fits: true}))
		: verdicts;

	return {parameter: "to", label: "To node", options: nodes
		.filter(({node}) => node !== (record.node ?? record.host_node))
		.sort((a, b) => b.fits - a.fits)
		.map(({node, fits, reasons}) => [node, fits ? node : `${node} (${reasons[0]})`])};
}

async function chooseVersion({get}, kind, name) {
	const {version: current, versions} = await get("show", {kind, name});
	const isComplete = one => one.state === "Complete";

	return {parameter: "version", label: "To version", options: versions
		.filter(one => one.version !== current)
		.sort((a, b) => isComplete(b) - isComplete(a) || b.version - a.version)
		.map(one => [one.version, `${one.version} (${one.state}): ${runs(one.service)}`])};
}

// By kind and action: the verb, its effect, and perhaps what the operator must choose.
export const ACTIONS = {
	services: {
		start: ["Start", "The cluster chooses a node, and keeps it running."],
		stop: ["Stop", "It stays stopped until it is started again."],
		restart: ["Restart", "It stops, and starts again on the same node."],
		migrate: ["Migrate", "It stops on its node, and starts on the other one.", chooseNode],
	},
	vms: {
		start: ["Start", "The cluster chooses a node, and boots it."],
		stop: ["Stop", "The guest is shut down, and killed after its stop timeout."],
		restart: ["Restart", "The guest is shut down, and boots again on the same node."],
		migrate: ["Migrate", "It moves live if both hosts can, and otherwise reboots.", chooseNode],
	},
	migrations: {abort: ["Roll back", "The service returns to the node that it came from."]},
	nodes: {
		drain: ["Drain", "Its services move to other nodes, and it gets no new ones."],
		undrain: ["Undrain", "It accepts services again."],
	},
	deployments: {
		start: ["Start", "The cluster starts its copies."],
		stop: ["Stop", "All its copies stop."],
		restart: ["Restart", "A rollout replaces all its copies."],
		pause: ["Pause", "No further copy is replaced until it is resumed."],
		resume: ["Resume", "The rollout continues."],
		promote: ["Promote", "All copies get the version of the canaries."],
		rollback: ["Roll back", "A rollout gives all copies an earlier definition.", chooseVersion],
	},
	jobs: {
		run: ["Run", "A run starts as soon as no other one is active."],
		stop: ["Stop", "The active run and the queued one stop. The calendar still applies."],
		suspend: ["Suspend", "The calendar starts no run until the job is resumed."],
		resume: ["Resume", "The calendar starts runs again."],
	},
};

const button = (kind, name, action) => h("button",
	{"data-kind": kind, "data-name": name, "data-action": action}, ACTIONS[kind][action][0]);

// The same buttons in every state, so that an update never changes the focused button.
const buttons = ({session, kind, name}, actions = Object.keys(ACTIONS[kind])) => h("p", {class: "buttons"},
	session.may_operate ? actions.map(action => button(kind, name, action))
		: mark("This token cannot act: its line in http-tokens lacks the word \"operate\".", "dim"));

const runs = service => service.command?.join(" ") || service.unit || "";
const json = (title, value) =>
	h("details", {}, h("summary", {}, title), pre(JSON.stringify(value, null, 2)));
const CHECK_DURATIONS = ["every", "timeout", "grace", "restart_after", "watchdog"];
const exactDuration = ms => ms % 1000 ? `${ms}ms` : `${ms / 1000}s`;
const check = ({check: fields}) => pairs(Object.fromEntries(Object.entries(fields ?? {})
	.filter(([, value]) => value && String(value))
	.map(([key, value]) => [key, CHECK_DURATIONS.includes(key) ? exactDuration(value) : value])));

const stateFacts = record => ({
	State: markState(record.state, !["Ready", "Idle"].includes(record.verdict)),
	Wanted: record.wanted, For: age(record.timestamp), Verdict: verdict(record), Why: mark(why(record), "bad"),
	Node: link("nodes", record.node ?? record.host_node),
});

const needFacts = record => ({
	CPUs: cpus(record.cpu), Memory: mib(record.memory), Group: record.group,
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
		session.may_operate && h("p", {class: "buttons"}, button("migrations", id, "abort"))));
}

async function placement({tryGet, kind, name}, record) {
	const title = "Why it is not placed";

	if (record.reason !== "NoPlace" && (record.reason !== "NoData" || record.owner)) return h("div", {});
	const verdicts = await tryGet("placement", {kind, name});

	return h("div", {}, verdicts instanceof Error ? section(title, note(verdicts.message))
		: panel(title, {Node: one => link("nodes", one.node), Fits: one => one.fits ? "yes" : "no",
			Reasons: one => one.reasons.join("; ")}, verdicts));
}

const logsLink = ({session}, kind, name, node) => session.may_inspect &&
	h("a", {href: href("logs", {kind, name, node})}, "Logs");

// What derives a service also starts and stops it.
function parentOf(name, service) {
	if (service.vm) return {actions: [], fact: {VM: link("vms", name)}};
	if (service.job_state !== "None") return {actions: [], fact: {Job: link("jobs", name)}};
	if (service.copy_of) {
		return {actions: ["restart"], fact: {"Copy of": link("deployments", service.copy_of)}};
	}
	return {};
}

function dataOf({data = {}, data_nodes: nodes = []}) {
	if (!data.path) return data.none ? "none" : "";
	const kind = data.shared ? "shared" : data.drbd ? `drbd=${data.drbd}` : data.replicated ? "replicated" : "local";

	return `${data.path}, ${kind}${nodes.length > 0 ? `, current on ${nodes.join(", ")}` : ""}`;
}

async function service(view) {
	const {kind, name} = view;
	const record = await view.get("show", {kind, name});
	const {actions, fact} = parentOf(name, record);

	return [
		buttons(view, actions),
		section("Status", facts({...stateFacts(record), Check: readiness(record),
			Failures: record.failures || "", ...fact, Journal: logsLink(view, kind, name)})),
		migration(view, record),
		await placement(view, record),
		section("Definition", facts({Runs: runs(record), Ports: pairs(record.ports), Address: record.address,
			Check: check(record), Data: dataOf(record), Parts: record.parts?.join(", "),
			...needFacts(record)})),
		json("Whole record", {...record, migrating: undefined}),
	];
}

async function vm(view) {
	const {kind, name} = view;
	const record = await view.get("show", {kind, name});
	const derived = record.host_node ? await view.tryGet("show", {kind: "services", name}) : {};

	return [
		buttons(view),
		section("Status", facts({...stateFacts(record), Journal: logsLink(view, kind, name)})),
		migration(view, derived),
		await placement(view, record),
		section("Definition", facts({...needFacts(record), Addresses: addresses(record),
			Disks: record.disks?.map(disk => disk.path).join(", "), Home: link("nodes", record.home)})),
		json("Whole record", record),
	];
}

async function node(view) {
	const {kind, name} = view;
	const search = `node:${name}`;
	const [record, services] = await Promise.all([view.get("show", {kind, name}),
		view.get("list", {kind: "services", search, limit: NODE_ROWS})]);

	return [
		buttons(view),
		section("Status", facts({Health: health(record), Status: hostStatus(record),
			For: age(record.timestamp), Zone: record.zone, Address: record.address,
			CPUs: cpus(record.cpu), Memory: mib(record.memory), Labels: pairs(record.labels),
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

	return [
		buttons(view),
		section("Rollout", facts({
			State: mark(status.rollout, status.failure ? "bad" : !status.settled && "warn"),
			Version: status.version, Updated: progress("Updated", status.updated),
			Ready: progress("Ready", status.ready), Verdict: verdict(status), Why: why(status) || status.detail,
			Failure: mark(status.failure, "bad"), Check: check(definition), Address: floating(status.address)})),
		panel("Copies", {Copy: copy => link("services", copy.name), Version: copy => copy.version || "",
			State: copy => copy.state,
			Ready: copy => copy.withdrawn ? "withdrawn" : copy.ready ? mark("yes", "good") : mark("no", "bad"),
			Node: copy => link("nodes", copy.node), Failures: copy => copy.failures,
			Why: why}, copies),
		panel("Versions", {Version: one => one.version,
			State: one => mark(one.state, one.state === "Failed" && "bad"),
			Cause: one => one.cause + (one.from ? ` to ${one.from}` : ""), Age: one => age(one.created_at),
			Runs: one => runs(one.service), Why: one => one.detail}, [...status.versions].reverse()),
		json("Definition", definition),
	];
}

async function job(view) {
	const {kind, name} = view;
	const [status, derived] =
		await Promise.all([view.get("show", {kind, name}), view.tryGet("show", {kind: "services", name})]);
	const seconds = run => (Date.parse(run.ended_at) - Date.parse(run.started_at)) / 1000;

	return [
		buttons(view),
		section("Schedule", facts({Runs: runs(derived), Calendar: status.calendar, Next: nextRun(status),
			"Last success": status.succeeded_at, "Skipped runs": status.skipped || "",
			Timeout: status.timeout > 0 && `${status.timeout / 1000} s`, Overlap: status.overlap,
			Missed: status.missed})),
		await placement({...view, kind: "services"}, derived),
		panel("Runs", {Run: run => run.number,
			State: run => markState(run.state, ["Failed", "TimedOut", "Lost"].includes(run.state)),
			Cause: run => run.cause, Age: run => age(run.started_at),
			Took: run => seconds(run) >= 0 && `${number(seconds(run))} s`, Exit: run => run.exit_status,
			Node: run => link("nodes", run.node),
			Journal: run => run.node && logsLink(view, "services", name, run.node),
			Why: run => run.detail}, [...status.runs].reverse()),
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
