// SPDX-License-Identifier: Apache-2.0
// The buttons: what each does, when it applies, and what the operator must choose.
import {h, mark} from "./dom.js";

// The versions of a delivered program often differ only in its checksum.
export const runs = ({command, unit, program}) =>
	(command?.join(" ") || unit || "") + (program?.sha256 ? ` (program ${program.sha256.slice(0, 12)})` : "");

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

async function chooseCopies({get}, kind, name) {
	const {definition} = await get("show", {kind, name});

	return {parameter: "copies", label: "Copies", number: definition.copies};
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
		scale: ["Scale", "The cluster adds or removes copies. The others keep running.", chooseCopies],
		restart: ["Restart", "A rollout replaces all its copies."],
		pause: ["Pause", "No further copy is replaced until it is resumed."],
		resume: ["Resume", "The rollout continues."],
		promote: ["Promote", "All copies get the version of the canaries."],
		rollback: ["Roll back", "A rollout gives all copies an earlier definition, with its old secrets and files.", chooseVersion],
	},
	jobs: {
		run: ["Run", "A run starts as soon as no other one is active."],
		stop: ["Stop", "The active run and the queued ones stop. The calendar still applies."],
		suspend: ["Suspend", "The calendar starts no run until the job is resumed."],
		resume: ["Resume", "The calendar starts runs again."],
	},
};

// Of a service or a VM. What derives a service also starts and stops it.
function ofWorkload({wanted, state, reason, node, host_node: host, migration, vm, copy_of: deployment}) {
	const isWanted = wanted === "Running";
	const isOwn = !vm && !deployment;

	return {start: isOwn && !isWanted, stop: isOwn && (isWanted || reason === "UnitActive"),
		restart: !vm && isWanted && (node || host) && !migration,
		migrate: isOwn && isWanted && state === "Running" && !migration};
}

function ofDeployment({definition, rollout, waits_for: awaited, versions}) {
	const isWanted = definition.wanted === "Running";

	return {start: !isWanted, stop: isWanted, scale: typeof definition.copies === "number",
		restart: rollout !== "Stopped", pause: /^(Progressing|Reverting|Awaiting.*)$/.test(rollout),
		resume: rollout === "Paused", promote: awaited === "Promotion", rollback: versions.length > 1};
}

function ofJob({runs: all, calendar, suspended}) {
	const has = pattern => all.some(run => pattern.test(run.state));

	return {run: !has(/^Queued$/), stop: has(/^(Queued|Starting|Running)$/),
		suspend: calendar && !suspended, resume: suspended};
}

// By kind: for each action, whether it applies to what the route "show" has answered.
const APPLIES = {
	services: ofWorkload, vms: ofWorkload, deployments: ofDeployment, jobs: ofJob,
	migrations: () => ({abort: true}),
	nodes: node => ({drain: !node.draining && !node.gone, undrain: node.draining || node.evicted}),
};

// A button that does not apply is hidden, so that an update never turns the focused one into another.
export function buttons({session, kind, name}, item) {
	const applies = APPLIES[kind](item);

	return h("p", {class: "buttons"}, session.may_operate
		? Object.entries(ACTIONS[kind]).map(([action, [verb]]) => h("button",
			{"data-kind": kind, "data-name": name, "data-action": action, hidden: !applies[action] && ""}, verb))
		: mark("This token cannot act: its line in http-tokens lacks the word \"operate\".", "dim"));
}
