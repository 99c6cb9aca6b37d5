// SPDX-License-Identifier: Apache-2.0
// Lays out the boards of api/stream (docs/schema/top.json). Texts never become markup.
"use strict";

const RETRY_MS = 2000;
const SILENCE_MS = 5000;
const LONG_TEXT = 30;
const one = (selector, below = document) => below.querySelector(selector);
let silence;

// Escapes as blx_text_escape() does. A joiner stays after a character of a script that needs it.
const INVISIBLE = /[\p{Cc}\p{Zl}\p{Zp}\p{Default_Ignorable_Code_Point}\ufff9-\ufffb]/gu;
const JOINER = /[\u180b-\u180f\u200c\u200d\ufe00-\ufe0f]/;

function escapeInvisible(text) {
	return text.replace(INVISIBLE, (found, at) => {
		const point = found.codePointAt(0);
		const digits = point.toString(16);

		if (JOINER.test(found) && text[at - 1] >= "\u0600" && text[at - 1] !== found) return found;
		return point > 0xffff ? `\\U${digits.padStart(8, "0")}` : `\\u${digits.padStart(4, "0")}`;
	});
}

// Only what has changed is replaced, so that selection, focus and screen readers keep their place.
function setText(element, raw) {
	const text = escapeInvisible(raw);

	if (element.textContent !== text) element.textContent = text;
}

function setChildren(parent, items, create, update) {
	while (parent.children.length > items.length) parent.lastElementChild.remove();
	items.forEach((item, i) => update(parent.children[i] ?? parent.appendChild(create()), item));
}

const element = name => () => document.createElement(name);

function showCell(td, cell) {
	setText(td, cell.text);
	td.classList.toggle("bad", cell.bad === true);
	td.classList.toggle("long", cell.text.length > LONG_TEXT);
	if (cell.part !== undefined) {
		if (!one("meter", td)) td.prepend(document.createElement("meter"));
		Object.assign(one("meter", td), {value: cell.part, high: 0.9, ariaHidden: "true"});
	}
}

function showPanel(section, panel) {
	section.ariaLabel = one("table", section).ariaLabel = panel.title;
	setText(one("h2", section), panel.title);
	setText(one("p", section), panel.note);
	one("table", section).hidden = panel.rows.length === 0;
	setChildren(one("thead tr", section), panel.heads, element("th"), setText);
	setChildren(one("tbody", section), panel.rows, element("tr"),
		(tr, row) => setChildren(tr, row, element("td"), showCell));
}

// A screen reader announces this line, so it holds nothing that changes every second.
function showState(text, isBad, isOutdated) {
	setText(one("#state"), text);
	one("#state").classList.toggle("bad", isBad);
	one("main").classList.toggle("outdated", isOutdated);
	document.title = `${one("#state").textContent} - ${one("h1").textContent}`;
}

function showBoard(board) {
	const problems = board.panels[0].rows.length;

	clearTimeout(silence);
	silence = setTimeout(showState, SILENCE_MS, "Out of date: the member is silent", true, true);
	if (one("#pause").checked) return showState("Paused", false, false);
	setText(one("h1"), board.title);
	setText(one("#summary"), board.summary);
	setChildren(one("main"), board.panels,
		() => one("template").content.firstElementChild.cloneNode(true), showPanel);
	showState(problems ? `Problems: ${problems}` : "No problem found", problems > 0, false);
}

function askForToken(why) {
	clearTimeout(silence);
	sessionStorage.clear();
	one("main").replaceChildren();
	setText(one("#summary"), "");
	if (why) showState(why, true, false);
	one("#controls").hidden = true;
	one("form").hidden = false;
	one("#token").focus();
}

async function showAll(body) {
	const reader = body.pipeThrough(new TextDecoderStream()).getReader();

	for (let rest = "", read; !(read = await reader.read()).done;) {
		const events = (rest + read.value).split("\n\n");

		rest = events.pop();
		if (events.length > 0) showBoard(JSON.parse(events.pop().slice("data: ".length)));
	}
}

// EventSource cannot send a token. A cookie would also go to all other ports of the host.
async function follow(token) {
	let why = "the member does not answer";

	one("#controls").hidden = false;
	one("form").hidden = true;
	try {
		const answer = await fetch("api/stream", {headers: {Authorization: `Bearer ${token}`}});

		if (answer.status === 401) return askForToken("The member does not accept the token");
		if (answer.ok) await showAll(answer.body);
		else why = (await answer.text()).trim();
	} catch (error) {
		why += ` (${error.message})`;
	}
	clearTimeout(silence);
	showState(`Out of date: ${why}`, true, true);
	setTimeout(follow, RETRY_MS, token);
}

one("form").addEventListener("submit", event => {
	event.preventDefault();
	sessionStorage.token = one("#token").value.trim();
	event.target.reset();
	follow(sessionStorage.token);
});
one("#leave").addEventListener("click", () => {
	sessionStorage.clear();
	location.reload();
});
if (sessionStorage.token) follow(sessionStorage.token);
else askForToken("");
