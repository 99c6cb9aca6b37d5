// SPDX-License-Identifier: Apache-2.0
// The lists, and the browser of keys. The server searches and pages them, except for the few shards.
import {age, cpus, facts, h, href, link, mark, mib, note, number, pairs, panel, pre, section, tableOf}
	from "./dom.js";

const ROWS = 50;
const PASSING = /^(Starting|Stopping|Migrating|Draining|Progressing|Paused|AwaitingPromotion)$/;

export const markState = (state, needsAttention) =>
	mark(state, needsAttention && (PASSING.test(state) ? "warn" : "bad"));
// What only starts or stops is no failure.
export const isPassing = row => row.verdict === "Pending" || Boolean(row.starting);
export const stateOf = (row, needsAttention, state = row.state) =>
	isPassing(row) ? mark(state, "warn") : markState(state, needsAttention);
const flagged = field => row => markState(row[field], row.attention);
export const readiness = ({state, readiness: result, verdict: word, starting}) => state === "Running" &&
	{Ready: word === "Ready" && mark("passes", "good"),
		NotReady: starting ? mark("not yet", "warn") : mark("fails", "bad")}[result];
const TONES = {Ready: "good", Unconfirmed: "warn", Pending: "warn", Down: "bad"};
export const verdict = ({verdict: word, starting}) => starting ? mark("Starting", "warn") : mark(word, TONES[word]);
const unpublished = ({unreachable_ports: ports}) => ports?.length ?
	`it does not listen at the published address, so discovery omits: ${ports.join(", ")}` : undefined;
export const why = row => row.verdict === "Idle" ? row.detail : row.cause || unpublished(row);
export const health = ({health: text = "Healthy"}) => markState(text, text !== "Healthy");
export const hostStatus = ({status = "Active"}) => markState(status, status !== "Active");
export const nextRun = job => job.suspended ? mark("suspended", "warn") : job.next_at;
export const addresses = vm => vm.networks?.map(network => network.address).filter(Boolean).join(", ");

// A job has a service of its name, which is stopped between the runs.
const isJob = row => row.job_state && row.job_state !== "None";
const JOB_STATES = {Idle: "no run yet", Pending: "starting", Claimed: "running", Succeeded: "succeeded",
	Failed: "failed", Lost: "lost"};
const jobState = ({job_state: state, wanted}) =>
	mark(`Job: ${wanted !== "Running" && /Pending|Claimed/.test(state) ? "stopped" : JOB_STATES[state]}`,
		/Failed|Lost/.test(state) && "bad");

export const COLUMNS = {
	services: {
		Service: row => link(isJob(row) ? "jobs" : "services", row.name),
		State: row => isJob(row) ? jobState(row) : stateOf(row, row.attention),
		Wanted: row => !isJob(row) && row.wanted, Check: readiness, Node: row => link("nodes", row.node),
		For: row => age(row.timestamp), Verdict: row => !isJob(row) && verdict(row), Why: why,
	},
	deployments: {
		Deployment: row => link("deployments", row.name), Rollout: flagged("rollout"),
		Version: row => row.version, Copies: row => row.copies, Ready: row => row.ready,
		Updated: row => row.updated, Verdict: verdict, Why: row => why(row) || row.failure || row.detail,
	},
	jobs: {
		Job: row => link("jobs", row.name), Calendar: row => row.calendar, Next: nextRun,
		"Last run": flagged("state"), Age: row => age(row.started_at),
		Node: row => link("nodes", row.node), Why: row => row.detail,
	},
	vms: {
		VM: row => link("vms", row.name), State: row => stateOf(row, row.attention, row.state ?? "Stopped"),
		Wanted: row => row.wanted, Node: row => link("nodes", row.host_node), CPUs: row => cpus(row.cpu),
		Memory: row => mib(row.memory), Addresses: addresses, For: row => age(row.timestamp),
		Verdict: verdict, Why: why,
	},
	nodes: {
		Node: row => link("nodes", row.name), Health: health, Status: hostStatus,
		Zone: row => row.zone, Address: row => row.address, CPUs: row => cpus(row.cpu),
		Memory: row => mib(row.memory), Labels: row => pairs(row.labels),
	},
	shards: {
		Group: row => link("shards", row.name),
		Leader: row => row.leader ?? mark("none", "bad"), Voters: row => row.voters.join(", "),
		Prefixes: row => row.prefixes.join(", "), Slots: row => row.slots, Keys: row => row.keys,
		"Commands/s": row => row.load, Why: row => row.findings.join("; "),
	},
};

function rowsAndPager({kind, parameters}, {total, matched, rows}) {
	const offset = Number(parameters.offset ?? 0);
	const turn = (text, to, isPossible) => h("button",
		{"data-go": href(kind, {...parameters, offset: to}), "aria-disabled": !isPossible && "true",
			class: !isPossible && "outdated"}, text);
	const range = rows.length > 0
		? `${number(offset + 1)} to ${number(offset + rows.length)} of ${number(matched)}` : "None";

	return [
		h("p", {class: "buttons"},
			h("span", {role: "status"}, range, matched !== total && ` (${number(total)} in all)`),
			(matched > ROWS || offset > 0) && [turn("Previous", Math.max(0, offset - ROWS), offset > 0),
				turn("Next", offset + ROWS, offset + ROWS < matched)]),
		h("section", {"aria-label": "List", tabindex: 0}, tableOf("List", COLUMNS[kind], rows)),
	];
}

export async function list(view) {
	return rowsAndPager(view, await view.get("list", {...view.parameters, kind: view.kind, limit: ROWS}));
}

/** Makes a row of each group of a shard status. */
export const groupsOf = status => status.groups.map(group => ({
	...group,
	name: String(group.group),
	prefixes: status.rules.filter(rule => rule.owners.includes(group.group)).map(rule => rule.prefix),
	findings: [...status.pending, ...status.warnings].filter(one => one.group === group.group)
		.map(one => one.text),
}));

export async function shards(view) {
	const {search = "", attention, offset = 0} = view.parameters;
	const status = await view.get("shards");
	const {move} = status;
	const all = groupsOf(status);
	const matches = all.filter(group => (!attention || !group.leader || group.findings.length > 0) &&
		search.toLowerCase().split(" ").every(word =>
			[group.name, group.voters, group.prefixes].join(" ").toLowerCase().includes(word)));

	return [
		rowsAndPager(view, {total: all.length, matched: matches.length,
			rows: matches.slice(offset).slice(0, ROWS)}),
		panel("Rules", {Rule: rule => rule.name ?? "removed", Prefix: rule => rule.prefix,
			Slots: rule => rule.slots, Groups: rule => rule.groups.join(", ")}, status.rules),
		panel("Pending", {Reason: one => one.reason, What: one => one.text}, status.pending,
			move && note(`${move.slots.length} slots of ${move.prefix} move from group ${move.from} ` +
				`to group ${move.to}.`)),
	];
}

function valueOf(value) {
	if (value.error) return note(value.error);
	return [
		facts({Bytes: value.bytes, Revision: value.revision, Version: value.version}),
		"hex" in value && note("The value is not UTF-8. These are its bytes:"),
		"cut" in value ? pre(value.text ?? value.hex)
			: note("The page never shows this value, because it may hold a secret."),
		value.cut && note("This is only its beginning."),
	];
}

export async function keys({get, parameters: {path = "/", after = ""}}) {
	const parts = path.split("/").filter(Boolean);
	const to = (names, text) => h("a", {href: href("keys", {path: `/${names.join("/")}`})}, text);
	const {value, children, more} = await get("keys", {path: `/${parts.join("/")}`, after});

	return [
		note(to([], "top"), parts.map((part, i) => [" / ", to(parts.slice(0, i + 1), part)])),
		value && section("Value", valueOf(value)),
		(children.length > 0 || !value) && panel("Children", {
			Name: child => to([...parts, child.name], child.name + (child.has_children ? "/" : "")),
			Revision: child => child.revision || "",
		}, children, more &&
			note(h("a", {href: href("keys", {path, after: children.at(-1)?.name})}, "Next"))),
	];
}
