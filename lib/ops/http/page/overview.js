// SPDX-License-Identifier: Apache-2.0
// The overview: the applications, the board (docs/schema/top.json), and graphs of the samples
// (ops/dashboard/sampler.h).
import {h, href, link, mark, mib, note, number, section, table} from "./dom.js";
import {applications, releasesPanel} from "./releases.js";

const OPEN_ROWS = 20;
const SPAN_MIN_MS = 60000;
const STEP_MIN_MS = 1000; // a rate over less time is noise
const GAP_MS = 15000; // samples that are further apart are not connected

const growth = (before, now, metric) => now[metric] - before[metric];
const rate = (metric, ms) => (before, now) =>
	growth(before, now, metric) * ms / growth(before, now, "time_ms");

// The title, the value between two samples, and its text.
const GRAPHS = [
	["Cluster writes/s", rate("commands_applied_total", 1000), number],
	["Requests/s", rate("requests_total", 1000), number],
	["Log sync, mean", (before, now) => 1000 * growth(before, now, "log_sync_duration_seconds_sum") /
		growth(before, now, "log_sync_duration_seconds_count"), ms => `${number(ms)} ms`],
	["Service starts/min", rate("service_starts_total", 60000), number],
	["Service failures/min", rate("service_failures_total", 60000), number],
	["Memory", (before, now) => now.resident_memory_bytes / 2 ** 20, mib],
];

function graph([title, valueOf, format], samples, spanMs) {
	const endMs = samples.at(-1).time_ms;
	const points = samples.slice(1)
		.map((now, i) => ({ms: now.time_ms, stepMs: growth(samples[i], now, "time_ms"),
			value: valueOf(samples[i], now)}))
		.filter(({stepMs, value}) => stepMs >= STEP_MIN_MS && Number.isFinite(value) && value >= 0);
	const peak = Math.max(0, ...points.map(point => point.value));
	const isRecent = endMs - points.at(-1)?.ms < GAP_MS;
	const path = points.map(({ms, value}, i) => (ms - points[i - 1]?.ms < GAP_MS ? "L" : "M") +
		`${(99 - 98 * (endMs - ms) / spanMs).toFixed(1)} ${(95 - 90 * value / (peak || 1)).toFixed(1)}h0`);

	return h("figure", {},
		h("figcaption", {}, title, " ", h("b", {}, isRecent ? format(points.at(-1).value) : "-")),
		h("svg", {viewBox: "0 0 100 100", preserveAspectRatio: "none", "aria-hidden": "true"},
			h("path", {d: path.join("")})),
		mark(points.length > 0 && `peak ${format(peak)}`, "dim"));
}

function graphs(samples) {
	if (samples instanceof Error) return section("This member", note(samples.message));
	const spanMs = Math.max(SPAN_MIN_MS, growth(samples[0], samples.at(-1), "time_ms"));

	return section(`This member, last ${Math.round(spanMs / 60000)} min`,
		h("div", {class: "graphs"}, GRAPHS.map(one => graph(one, samples, spanMs))));
}

const LINKED = {NODE: "nodes", FROM: "nodes", TO: "nodes", SERVICE: "services"};

// The separators are those of ops/dashboard/panels.c.
const withLinks = (text, links) => text.split(/([ ,:;]+)/)
	.map(word => Object.hasOwn(links, word) ? link(links[word], word) : word);

function boardCell({text, bad, part, links}, head) {
	if (links) return withLinks(text, links);
	if (head in LINKED && text !== "-") return link(LINKED[head], text);
	return [part !== undefined && h("meter", {value: part, high: 0.9, "aria-hidden": "true"}),
		mark(text, bad && (text === "warning" ? "warn" : "bad"))];
}

function boardPanel({title, heads, rows, note: text}) {
	const cells = rows.map(row => row.map((one, i) => boardCell(one, heads[i])));
	const folded = cells.splice(OPEN_ROWS);

	return section(title, table(title, heads, cells),
		folded.length > 0 &&
			h("details", {}, h("summary", {}, `${folded.length} more`), table(title, heads, folded)),
		note(text, title === "Services" && rows.length > 0 &&
			[" ", h("a", {href: href("services")}, "All services")]));
}

/** Shows the problems that name the node of the view, or nothing. */
export function problemsOf(view) {
	const [problems] = view.aside("board", {}).value?.panels ?? [];
	const rows = problems?.rows.filter(([, problem]) => problem.links[view.name] === "nodes") ?? [];

	return h("div", {}, rows.length > 0 && boardPanel({...problems, rows}));
}

export async function overview(view) {
	const [board, samples, first] =
		await Promise.all([view.get("board"), view.tryGet("samples"), applications(view)]);
	const [problems, ...others] = board.panels;
	const count = problems.rows.length;
	const site = [first, releasesPanel(view)];

	view.state = count > 0 ? `Problems: ${count}` : "No problem found";
	return [count > 0 ? [boardPanel(problems), site] : [site, boardPanel(problems)], others.map(boardPanel),
		note(board.summary), graphs(samples)];
}
