// SPDX-License-Identifier: Apache-2.0
// The frame of the page: the token, the address, the updates, and the confirmation of actions.
// A view is an asynchronous function that reads routes of ops/http/http_page.c and returns elements.
// It may set view.state, for the status line. What may be slow, it reads by view.aside().
import {ACTIONS} from "./actions.js";
import {DETAILS, logs} from "./details.js";
import {h, href, mark, note, patch} from "./dom.js";
import {overview} from "./overview.js";
import {keys, list, shards} from "./lists.js";

const PAUSE_MS = 1000;
const SLOW_PAUSE_MS = 5000; // for logs, which start a process on the node, and after a refusal
const PAUSE_FACTOR = 4; // a view that is slow to read takes at most a fifth of the time
const SILENCE_MS = 5000;
const TIMEOUT_MS = 30000;
const TYPING_MS = 200;
const GATHER_MS = 50; // answers that come together are shown together

// The title, the word for one item, and the view.
const VIEWS = {
	overview: ["Overview", "", overview],
	services: ["Services", "Service", list],
	deployments: ["Deployments", "Deployment", list],
	jobs: ["Jobs", "Job", list],
	vms: ["VMs", "VM", list],
	nodes: ["Nodes", "Node", list],
	shards: ["Shards", "Group", shards],
	keys: ["Keys", "", keys],
	logs: ["", "Logs of", logs],
};

const one = selector => document.querySelector(selector);
let turn = 0; // an update that is no longer the latest shows nothing
let timer;
let typing;
let pending; // the parameters of the action in the dialog
const asides = new Map(); // of the view that is shown, by address
const queues = {}; // by route: the last read of an aside

// The token is no cookie: a browser would send that to all ports of the host, and for other sites.
async function request(method, route, parameters = {}) {
	const answer = await fetch(`page/${route}?${new URLSearchParams(parameters)}`, {
		method,
		headers: {Authorization: `Bearer ${sessionStorage.token}`},
		signal: AbortSignal.timeout(TIMEOUT_MS),
	}).catch(error => {
		throw new Error(`the member does not answer (${error.message})`);
	});

	if (answer.ok) return answer.json();
	throw Object.assign(new Error((await answer.text()).trim()), {status: answer.status});
}

const get = (route, parameters) => request("GET", route, parameters);
const tryGet = (route, parameters) => get(route, parameters).catch(error => error);

// Returns {value, before}, the last two answers or errors, without waiting: a host that is down must not
// delay the view that says so. The read is repeated after the pause, or sooner if the stamp has changed.
// A refusal is not repeated, because the audit reports each one.
function aside(route, parameters, {pauseMs = SLOW_PAUSE_MS, stamp} = {}) {
	const key = href(route, parameters);
	const entry = asides.get(key) ?? {earliestMs: 0, dueMs: 0};
	const isNews = !entry.value || entry.stamp !== stamp;
	const read = async () => {
		const began = performance.now();

		if (asides.get(key) !== entry) return;
		const value = await tryGet(route, parameters);
		const now = performance.now();

		Object.assign(entry, {value, before: entry.value, stamp, dueMs: now + pauseMs,
			earliestMs: value.status === 403 ? Infinity : now + PAUSE_FACTOR * (now - began)});
		if (isNews && asides.get(key) === entry && (!entry.before || !one("#pause").checked)) {
			clearTimeout(timer);
			timer = setTimeout(update, GATHER_MS);
		}
	};

	asides.set(key, entry);
	if (performance.now() >= Math.max(entry.earliestMs, isNews ? 0 : entry.dueMs)) {
		entry.earliestMs = Infinity;
		queues[route] = Promise.resolve(queues[route]).then(read); // a browser has few connections
	}
	return entry;
}

function currentView() {
	const from = location.hash;
	const [, wanted, query] = from.match(/^#?([^?]*)\??(.*)/);
	const kind = Object.hasOwn(VIEWS, wanted) ? wanted : "overview";
	const parameters = Object.fromEntries(new URLSearchParams(query));
	const [title, noun, show] = VIEWS[kind];
	const name = noun && parameters.name;
	const redirect = to => location.hash === from && location.replace(to);

	return {kind, name, parameters, get, tryGet, aside, redirect, title: name ? `${noun} ${name}` : title,
		show: (name && DETAILS[kind]) || show};
}

// A screen reader announces this line, so it holds nothing that changes every second.
function showState(text, isBad) {
	patch(one("#state"), mark(text, isBad ? "bad" : "dim"));
	one("#view").classList.toggle("outdated", isBad);
}

function askForToken(why) {
	sessionStorage.clear();
	one("dialog").close();
	for (const part of ["nav", "#heading", "#result", "#view"]) patch(one(part));
	for (const part of ["#controls", "#filter", "#goto"]) one(part).hidden = true;
	showState(why, true);
	one("#login").hidden = false;
	one("#token").focus();
}

function showSession({session: {cluster, member, leader, is_stale: isStale}, state}) {
	patch(one("h1"), `${cluster}, as seen by ${member}`);
	showState(isStale ? "Out of date: no leader confirms what this member knows"
		: leader ? state ?? `Leader ${leader}` : "No leader", isStale || !leader);
	document.title = `${one("#heading").textContent} - ${one("#state").textContent} - ${cluster}`;
}

// Shows the view once, and returns the pause before the next time.
async function draw(view, isLatest) {
	const began = performance.now();

	try {
		view.session = await get("session");
		const content = await view.show(view);

		if (!isLatest()) return 0;
		showSession(view);
		patch(one("#view"), content);
		return Math.max(view.kind === "logs" ? SLOW_PAUSE_MS : PAUSE_MS,
			PAUSE_FACTOR * (performance.now() - began));
	} catch (error) {
		if (!isLatest()) return 0;
		if (error.status === 401) {
			askForToken("The member does not accept the token");
		} else if (view.session && error.status) {
			showSession(view);
			patch(one("#view"), note(mark(error.message, "bad")));
			return SLOW_PAUSE_MS;
		} else {
			showState(`Out of date: ${error.message}`, true);
		}
		return 2 * PAUSE_MS;
	}
}

async function update() {
	const mine = ++turn;
	const isLatest = () => mine === turn;

	clearTimeout(timer);
	if (!sessionStorage.token) return;
	const silence = setTimeout(() => isLatest() && showState("Out of date: the member is silent", true),
		SILENCE_MS);
	const pauseMs = await draw(currentView(), isLatest);

	clearTimeout(silence);
	if (!isLatest() || document.hidden) return;
	if (one("#pause").checked) patch(one("#state"), mark("Updates are paused", "warn"));
	else timer = setTimeout(update, pauseMs);
}

function navigate() {
	const {kind, name, title, parameters} = currentView();

	clearTimeout(typing);
	asides.clear();
	if (!sessionStorage.token) return askForToken("");
	patch(one("nav"), Object.entries(VIEWS).map(([other, [text]]) =>
		text && h("a", {href: href(other), "aria-current": other === kind && "page"}, text)));
	one("#login").hidden = true;
	one("#controls").hidden = false;
	one("#filter").hidden = Boolean(name) || !(kind in DETAILS);
	one("#goto").hidden = kind !== "keys";
	one("#search").value = parameters.search ?? "";
	one("#search").placeholder = kind === "services" ? "web node:n1 state:Failed" : "";
	one("#attention").checked = Boolean(parameters.attention);
	one("#path").value = parameters.path ?? "/";
	if (one("#heading").textContent !== title || kind === "keys") {
		patch(one("#heading"), title);
		patch(one("#result"));
		patch(one("#view"), note(mark("Loading", "dim")));
		one("#heading").focus();
		document.title = `${one("#heading").textContent} - blixard`;
	}
	update();
}

function search() {
	history.replaceState(null, "", href(currentView().kind,
		{search: one("#search").value, attention: Number(one("#attention").checked)}));
	update();
}

async function askToConfirm({kind, name, action}) {
	const [verb, effect, choose] = ACTIONS[kind][action];
	const choice = await choose?.({get, tryGet}, kind, name);

	if (one("dialog").open) return;
	pending = {kind, name, action};
	patch(one("#question"), `${verb} ${kind === "migrations" ? "the migration " : ""}${name}?`);
	patch(one("#effect"), effect);
	patch(one("#confirm"), verb);
	patch(one("#refusal"));
	one("#choice").replaceChildren(!choice ? "" : h("label", {}, choice.label, " ", choice.options
		? h("select", {name: choice.parameter}, choice.options.map(([value, text]) => h("option", {value}, text)))
		: h("input", {name: choice.parameter, type: "number", min: 0, value: choice.number})));
	one("#confirm").disabled = false;
	one("dialog").showModal();
	one("#cancel").focus();
}

// The dialog may be closed, or show another action, before the answer comes.
async function act() {
	const mine = pending;
	const chosen = one("#choice [name]");
	const what = one("#question").textContent.slice(0, -1);
	const isShown = () => one("dialog").open && pending === mine;

	one("#confirm").disabled = true;
	try {
		await request("POST", "act", {...mine, ...(chosen && {[chosen.name]: chosen.value})});
		if (isShown()) one("dialog").close();
		patch(one("#result"), mark(`${what}: the cluster has accepted the request.`, "good"));
	} catch (error) {
		const isUnknown = !error.status || error.status === 504;
		const text = `${what}: ${error.message}${isUnknown ? ". It may have been applied." : ""}`;

		patch(one(isShown() ? "#refusal" : "#result"), mark(text, "bad"));
		if (isShown()) {
			one("#confirm").disabled = false;
			one("#cancel").focus();
		}
	}
	update();
}

const on = (selector, type, listener) => one(selector).addEventListener(type, listener);

on("body", "submit", event => event.preventDefault());
on("#login", "submit", event => {
	sessionStorage.token = one("#token").value.trim();
	event.target.reset();
	showState("", false);
	navigate();
});
on("#leave", "click", () => {
	sessionStorage.clear();
	location.reload();
});
on("#pause", "change", update);
on("#filter", "input", () => {
	clearTimeout(typing);
	typing = setTimeout(search, TYPING_MS);
});
on("#goto", "submit", () => location.assign(href("keys", {path: one("#path").value})));
on("#view", "click", ({target}) => {
	if (target.dataset.go && !target.hasAttribute("aria-disabled")) location.assign(target.dataset.go);
	if (target.dataset.action) {
		askToConfirm(target.dataset).catch(error => patch(one("#result"), mark(error.message, "bad")));
	}
});
on("#cancel", "click", () => one("dialog").close());
on("#confirm", "click", act);
document.addEventListener("visibilitychange", () => document.hidden || one("#pause").checked || update());
addEventListener("hashchange", navigate);
navigate();
