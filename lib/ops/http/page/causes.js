// SPDX-License-Identifier: Apache-2.0
// The parts of a view that say why something is down: its failure with the end of its log, what it uses,
// its inputs and its events. Each function returns one element, so that the others keep their place.
import {age, h, href, link, mark, mib, note, number, panel, pre, section} from "./dom.js";

const LOG_LINES = 12;
const EVENT_ROWS = 12;
const USAGE = {pauseMs: 2000};

/** log is {kind, name}, perhaps with node. */
export const logsLink = ({session}, log, text = "Logs") =>
	session.may_inspect && h("a", {href: href("logs", log)}, text);

const waiting = value => note(mark(value?.message ?? "Loading", "dim"));

function lastLines(view, log, stamp) {
	if (!view.session.may_inspect) {
		return note(mark("This token cannot read logs: its line in http-tokens lacks the word \"inspect\".", "dim"));
	}
	const {value} = view.aside("logs", {...log, lines: LOG_LINES}, {stamp});

	return [
		note("The end of the log of ", log.name === view.name ? log.name : link(log.kind, log.name), " on ",
			link("nodes", log.node), ". ", logsLink(view, log, "More")),
		value?.text === undefined ? waiting(value) : pre(value.text.trimEnd() || "It is empty."),
	];
}

/** Shows nothing without a text. log, if any, is {kind, name, node}. */
export function failure(view, {text, isDown, isPending, log}) {
	return h("div", {class: isDown ? "failure down" : "failure"},
		text && section(isPending ? "Not ready yet" : "What is wrong", note(mark(text, isDown ? "bad" : "warn")),
			log && lastLines(view, log, String(text))));
}

/** The mean between the last two answers of the host. A new start begins at 0 again. */
export function cpuUsed(view, of) {
	const {value: now, before} = view.aside("usage", of, USAGE);
	const used = (now?.cpu_ns - before?.cpu_ns) / 1e6 / (now?.clock_ms - before?.clock_ms);

	if (now instanceof Error) return mark(now.message, "dim");
	if (now?.cpu_ns < 0) return mark("not counted", "dim");
	return used >= 0 && before.cpu_ns >= 0 && now.node === before.node ? number(used) : mark("measuring", "dim");
}

export function memoryUsed(view, of) {
	const bytes = view.aside("usage", of, USAGE).value?.memory_bytes;

	return bytes < 0 ? mark("not counted", "dim") : mib(bytes / 2 ** 20);
}

/** of is {kind, name}, or false if nothing runs. */
export const usageFacts = (view, of) => of && {"CPUs used": cpuUsed(view, of), "Memory used": memoryUsed(view, of)};

/** A record has only the names of secrets. */
export function inputs({session}, {env, secrets, files, inputs_changed: hasChanged}) {
	const rows = (kind, object, show) => Object.entries(object ?? {}).map(([name, from]) => [kind, name, show(from)]);
	const all = [
		...rows("Variable", env, value => h("code", {}, value)),
		...rows("Secret", secrets, secret => ["the secret ", h("code", {}, secret)]),
		...rows("File", files, path => session.may_inspect ? h("a", {href: href("keys", {path})}, path) : path),
	];

	return h("div", {}, all.length > 0 &&
		panel("Inputs", {Kind: row => row[0], Name: row => row[1], Value: row => row[2]}, all,
			hasChanged && note(mark("A secret or a file has changed since the last start.", "warn"))));
}

function eventText({operation, created, values, others, was_ready: wasReady}) {
	if (operation === "delete" || created) return created ? "defined" : "removed";
	const {state, wanted, owner, detail, readiness, migration, restart, withdrawn, maintenance} = values;
	const unready = wasReady ? mark("it is no longer ready", "bad") : "it has not passed its check yet";
	const words = [
		others.length > 0 && `changed: ${others.join(", ")}`,
		wanted && (wanted === "Running" ? "asked to start" : "asked to stop"),
		restart && "asked to restart", migration && "a migration begins", withdrawn && "withdrawn",
		maintenance !== undefined && `maintenance ${maintenance ? "begins" : "ends"}`,
		owner && ["placed on ", link("nodes", owner)], mark(state, state === "Failed" && "bad"),
		{Ready: "its check passes", NotReady: unready}[readiness], detail,
	].filter(Boolean);

	return words.length > 0 && words.map((word, i) => [i > 0 && "; ", word]);
}

/** Of the service of the view's name, or of the copies if kind is "deployments". records are theirs. */
export function events(view, kind, ...records) {
	const stamp = records.map(one => [one.state, one.wanted, one.node, one.verdict, one.detail]).join();
	const {value} = view.aside("events", {kind, name: view.name}, {stamp});

	if (value?.status === 403) return section("Events", note(mark("Only administrators see events.", "dim")));
	if (!Array.isArray(value)) return section("Events", waiting(value));
	const rows = value.map(event => ({...event, text: eventText(event)})).filter(event => event.text);

	return panel("Events", {Age: event => age(event.time),
		...(kind === "deployments" && {Copy: event => link("services", event.name)}),
		Event: event => event.text, By: event => event.subject}, rows.reverse().slice(0, EVENT_ROWS));
}
