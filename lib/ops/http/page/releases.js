// SPDX-License-Identifier: Apache-2.0
// The applications, with a row each as in "blixard ls", and their releases (docs/schema/release-ls.json).
import {age, h, href, link, mark, note, panel} from "./dom.js";
import {nextRun} from "./lists.js";

const ROWS = 20; // of each kind
const NODES = 4;
const CHANGES = 6;
const TONES = {Ready: "good", Succeeded: "good", Pending: "warn", Starting: "warn", Degraded: "warn",
	Unconfirmed: "warn", Down: "bad", Failed: "bad", TimedOut: "bad", Lost: "bad"};

/** Returns the last answer, without waiting for it. It may be missing, or an error. */
export const releases = view => view.aside("releases", {}, {pauseMs: 1000}).value;

const numberOf = ({number, rollback_to: to}) => to === null ? number : `${number} (as ${to})`;

/** Returns the number and the label of the release of an entry, or of one version of it. */
export function releaseOf(all, name, version) {
	const entry = all?.entries && Object.hasOwn(all.entries, name) ? all.entries[name] : {};
	const release = all?.releases?.find(one => one.number === (version ? entry.versions?.[version] : entry.release));

	return release ? `${numberOf(release)} ${release.label}`.trim() : "";
}

const stateOf = ({verdict, starting}) => starting ? "Starting" : verdict === "Idle" ? "Stopped" : verdict;

const instance = (row, node) => ({state: stateOf(row), nodes: [node],
	ready: `${Number(row.verdict === "Ready")}/${Number(row.wanted === "Running")}`,
	note: row.verdict === "Idle" ? row.detail : row.cause});

// The title of a kind, and what a row of its list says.
const KINDS = {
	services: ["service", row => instance(row, row.node)],
	deployments: ["deployment", row => ({nodes: row.nodes, ready: `${row.ready}/${row.wanted}`,
		state: row.verdict === "Ready" && row.cause && row.rollout !== "Stopped" && !row.starting
			? "Degraded" : stateOf(row),
		note: [row.verdict !== "Idle" && row.cause, !/^(Complete|Stopped)$/.test(row.rollout) &&
			[`rollout ${row.rollout}`, row.failure].filter(Boolean).join(": ")].filter(Boolean).join("; ")})],
	jobs: ["job", row => ({state: row.state ?? "Idle", nodes: [row.node],
		note: row.detail || (row.next_at && ["next run: ", nextRun(row)])})],
	vms: ["VM", row => instance(row, row.host_node)],
};

function where({nodes = []}) {
	const names = [...new Set(nodes.filter(Boolean))].sort();

	return names.length > NODES ? `${names.length} nodes`
		: names.map((name, i) => [i > 0 && ", ", link("nodes", name)]);
}

export async function applications(view) {
	const kinds = Object.keys(KINDS);
	const lists = await Promise.all(kinds.map(kind => view.tryGet("list", {kind, defined: 1, limit: ROWS})));
	const all = releases(view);
	const rows = kinds.flatMap((kind, i) =>
		(lists[i].rows ?? []).map(row => ({kind, name: row.name, ...KINDS[kind][1](row)})));

	return panel("Applications", {Name: row => link(row.kind, row.name), Kind: row => KINDS[row.kind][0],
		State: row => mark(row.state, TONES[row.state]), Ready: row => row.ready, Where: where,
		Release: row => releaseOf(all, row.name), Note: row => row.note}, rows,
	kinds.map((kind, i) => lists[i] instanceof Error ? note(mark(lists[i].message, "dim"))
		: lists[i].total > ROWS && note(h("a", {href: href(kind)}, `All ${lists[i].total} ${KINDS[kind][0]}s`))));
}

function changesOf({changes}) {
	const words = changes.slice(0, CHANGES).map(({action, kind, name, fields}) =>
		action !== "change" ? (action === "add" ? "+" : "-") + name
			: /^(file|setting)$/.test(kind) ? name : `${name} (${fields.join(", ")})`);

	return words.join(", ") + (changes.length > CHANGES ? ` and ${changes.length - CHANGES} more` : "");
}

export function releasesPanel(view) {
	const all = releases(view)?.releases ?? [];

	return h("div", {}, all.length > 0 && panel("Releases", {Release: one => numberOf(one) + (one.incomplete ? " (incomplete)" : one.failed ? " (failed)" : ""),
		Label: one => one.label, Age: one => age(one.created_at), Author: one => one.author, Changed: changesOf}, [...all].reverse()));
}
