// SPDX-License-Identifier: Apache-2.0
// Builds and updates elements. Strings never become markup.

const LONG_TEXT = 30;
const SVG = "http://www.w3.org/2000/svg";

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

const isPresent = value => value !== undefined && value !== null && value !== false;

/** Makes an element. Children are nodes, strings, numbers or lists; false and null are left out. */
export function h(tag, attributes, ...children) {
	const element = tag === "svg" || tag === "path" ? document.createElementNS(SVG, tag)
		: document.createElement(tag);

	for (const [name, value] of Object.entries(attributes)) {
		if (isPresent(value)) element.setAttribute(name, value);
	}
	for (const child of children.flat(Infinity).filter(isPresent)) {
		element.append(child instanceof Node ? child : escapeInvisible(String(child)));
	}
	return element;
}

function patchNode(old, fresh) {
	if (old.isEqualNode(fresh)) return;
	if (old.nodeName !== fresh.nodeName) return old.replaceWith(fresh);
	if (old.nodeType === Node.TEXT_NODE) {
		old.data = fresh.data;
		return;
	}
	for (const name of old.getAttributeNames()) {
		if (!fresh.hasAttribute(name) && name !== "open") old.removeAttribute(name);
	}
	for (const {name, value} of fresh.attributes) {
		if (old.getAttribute(name) !== value) old.setAttribute(name, value);
	}
	patchChildren(old, [...fresh.childNodes]);
}

function patchChildren(parent, fresh) {
	while (parent.childNodes.length > fresh.length) parent.lastChild.remove();
	fresh.forEach((node, i) =>
		i < parent.childNodes.length ? patchNode(parent.childNodes[i], node) : parent.append(node));
}

/** Replaces only what has changed, so that selection and screen readers keep their place.
 * Nodes are matched by position, so the focus must follow an element that has moved. */
export function patch(parent, ...children) {
	const focused = parent.contains(document.activeElement) && document.activeElement.cloneNode();
	const isFocused = element => element.cloneNode().isEqualNode(focused);

	patchChildren(parent, [...h("div", {}, children).childNodes]);
	if (focused && !isFocused(document.activeElement)) {
		[...parent.querySelectorAll(focused.localName)].find(isFocused)?.focus({preventScroll: true});
	}
}

/** Returns the address of a view. Empty parameters are left out. */
export function href(view, parameters = {}) {
	const query = String(new URLSearchParams(Object.entries(parameters).filter(([, value]) => value)));

	return `#${view}${query && "?"}${query}`;
}

export const link = (view, name) => name && h("a", {href: href(view, {name})}, name);
export const mark = (text, tone) => text && h("span", {class: tone}, text);
export const note = (...children) => h("p", {}, children);

// It takes the focus, so that the keyboard can scroll a wide table.
export const section = (title, ...children) =>
	h("section", {"aria-label": title, tabindex: 0}, h("h3", {}, title), children);

/** Puts sections side by side, if the screen is wide enough. */
export const columns = (...sections) => h("div", {class: "columns"}, sections);

function cell(content) {
	const td = h("td", {}, content);

	if (td.textContent === "") td.append("-");
	if (td.textContent.length > LONG_TEXT) td.className = "long";
	return td;
}

export const table = (title, heads, rows) => rows.length > 0 && h("table", {"aria-label": title},
	h("thead", {}, h("tr", {}, heads.map(head => h("th", {scope: "col"}, head)))),
	h("tbody", {}, rows.map(row => h("tr", {}, row.map(cell)))));

/** columns maps each heading to a function that makes its cell from an item. */
export const tableOf = (title, columns, items) => table(title, Object.keys(columns),
	items.map(item => Object.values(columns).map(column => column(item))));

export const panel = (title, columns, items, ...more) =>
	section(title, tableOf(title, columns, items) || note("None."), more);

/** Lists the entries of an object that have a value. */
export const facts = entries => h("dl", {}, Object.entries(entries)
	.filter(([, value]) => isPresent(value) && value !== "")
	.map(([name, value]) => [h("dt", {}, name), h("dd", {}, value)]));

/** Shows text with its line ends and tabs. */
export function pre(text) {
	const element = h("pre", {});

	element.textContent = text.replace(/[^\n\t]+/g, escapeInvisible);
	return element;
}

export const pairs = object => Object.entries(object ?? {})
	.map(([key, value]) => `${key}=${typeof value === "object" ? JSON.stringify(value) : value}`)
	.join(", ");
export const number = value =>
	value.toLocaleString("en", {maximumFractionDigits: value < 10 ? 2 : 0});
export const cpus = thousandths => thousandths > 0 && String(thousandths / 1000);
export const mib = size =>
	size > 0 && (size < 1024 ? `${number(size)} MiB` : `${number(size / 1024)} GiB`);

/** Returns how long ago an RFC 3339 time was, by the browser's clock. */
export function age(time) {
	const s = Math.max(0, (Date.now() - Date.parse(time)) / 1000);
	const [unit, length] = s < 120 ? ["s", 1] : s < 7200 ? ["min", 60]
		: s < 172800 ? ["h", 3600] : ["d", 86400];

	return Date.parse(time) > 0 &&
		h("time", {datetime: time, title: time}, `${Math.round(s / length)} ${unit}`);
}
