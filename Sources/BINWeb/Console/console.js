"use strict";
// Names in packets are chosen by strangers. They reach the page only as text, never as HTML.

const id = name => document.getElementById(name);
const state = { at: null, q: "", aor: null, callid: null };
let cluster = { nodes: [], links: [], tags: [], from: 0, to: 0, live: false };
let counts = new Map();
// The store of a mirror has only the latest phones and calls. The style hides all other parts of the page.
const isStore = document.body.classList.contains("store");

// Words for people instead of the names of capabilities.
const words = {
  "usrloc-contact-repl": "Phones", "dialog-dlg-repl": "Calls", "dialog-prof-repl": "Call counters",
  "ratelimit-pipe-repl": "Rate limits", "clusterer-internal": "Links between nodes", "clusterer-extra": "Syncs and tags",
  "ul": "Phones", "dialog": "Calls", "ratelimit": "Rate limits", "clusterer": "Links between nodes",
};

// MARK: Elements

function fill(element, properties, children) {
  for (const [name, value] of Object.entries(properties)) {
    if (value === null || value === undefined || value === false) continue;
    if (name.startsWith("on")) element.addEventListener(name.slice(2), value);
    else element.setAttribute(name, value === true ? "" : value);
  }
  element.append(...children.flat().filter(child => child !== null && child !== undefined && child !== ""));
  return element;
}
const html = (name, properties = {}, ...children) => fill(document.createElement(name), properties, children);
const svg = (name, properties = {}, ...children) =>
  fill(document.createElementNS("http://www.w3.org/2000/svg", name), properties, children);

// The server sends bytes that are not UTF-8 as {hex: "…"}.
function text(value) {
  if (value === null || value === undefined) return "";
  if (typeof value !== "object") return String(value);
  return "hex" in value ? "0x" + value.hex : JSON.stringify(value);
}
const number = value => value.toLocaleString("en");
const plural = (count, noun) => `${number(count)} ${noun}${count === 1 ? "" : "s"}`;
const day = time => new Date(time * 1000).toISOString().slice(0, 10);
const clock = (time, digits = 8) => new Date(time * 1000).toISOString().slice(11, 11 + digits);
const nodeName = node => cluster.nodes.find(n => n.id === node)?.name ?? String(node);

function ago(time) {
  const seconds = Math.round(Math.abs(time));
  if (seconds < 120) return `${seconds} s`;
  return seconds < 7200 ? `${Math.round(seconds / 60)} min` : `${Math.round(seconds / 3600)} h`;
}

// MARK: Requests

async function get(path, parameters = {}) {
  const query = new URLSearchParams();
  for (const [name, value] of Object.entries(parameters)) if (value !== null && value !== "") query.set(name, value);
  const response = await fetch(`v1/${path}?${query}`);
  const answer = await response.json().catch(() => ({}));
  if (!response.ok) throw new Error(answer.error ?? `the server answers ${response.status}`);
  return answer;
}

// Returns a function that runs `task`. Calls during a run cause one more run, so that a slider sends no crowd of requests.
function latest(task) {
  let isRunning = false, isDue = false;
  return async () => {
    isDue = true;
    if (isRunning) return;
    isRunning = true;
    while (isDue) {
      isDue = false;
      try {
        await task();
        id("problem").hidden = true;
      } catch (error) {
        id("problem").textContent = error instanceof TypeError ? "The server does not answer." : error.message;
        id("problem").hidden = false;
      }
    }
    isRunning = false;
  };
}

const refresh = latest(async () => {
  const at = state.at;
  const [nodes, findings] = await Promise.all([get("nodes", { at }), get("findings", { at })]);
  cluster = nodes;
  showTime();
  showMap();
  showFindings(findings.findings);
  showNodes();
  showRates();
  // After a long capture was opened, its data need some seconds more.
  counts = new Map((await get("counts", { at })).nodes.map(node => [node.node, node]));
  showMap();
  showNodes();
});

const refreshRates = latest(async () => showRates(await get("rates")));

// MARK: Nodes and links

function showSummary(findings) {
  const running = cluster.nodes.filter(node => node.running).length;
  const links = cluster.links.filter(link => link.state !== "up").length;
  id("summary").textContent = !cluster.nodes.length ? "nothing is known about this moment" : [
    running === cluster.nodes.length ? plural(running, "node") : `${running} of ${plural(cluster.nodes.length, "node")}`,
    cluster.links.length ? (links ? `${plural(links, "link")} not up` : "all links up") : "",
    findings ? plural(findings, "finding") : "nothing wrong",
  ].filter(Boolean).join(" · ");
}

// Returns places on a circle, stretched to the whole width and height.
function places(count, width, height) {
  const points = Array.from({ length: count }, (_, index) => {
    const angle = 2 * Math.PI * index / count + (count === 2 ? Math.PI : -Math.PI / 2);
    return [Math.cos(angle), Math.sin(angle)];
  });
  const fit = (values, length) => {
    const low = Math.min(...values), range = Math.max(...values) - low;
    return values.map(value => range < .01 ? length / 2 : (value - low) / range * length);
  };
  const x = fit(points.map(point => point[0]), width), y = fit(points.map(point => point[1]), height);
  return x.map((value, index) => [value, y[index]]);
}

function showMap() {
  const map = id("map"), count = cluster.nodes.length;
  const width = Math.max(260, map.clientWidth), isNarrow = width < 480;
  const radius = count > 12 ? 18 : isNarrow || count > 6 ? 26 : 34;
  const height = count < 3 ? 150 : Math.min(380, Math.max(270, width * .5));
  const [left, top] = [radius + (isNarrow ? 24 : 60), radius + 40];
  const place = new Map(places(count, width - 2 * left, height - 2 * top)
    .map(([x, y], index) => [cluster.nodes[index].id, [x + left, y + top]]));
  const links = cluster.links.filter(link => link.nodes.every(node => place.has(node))).map(link => {
    const [[x1, y1], [x2, y2]] = link.nodes.map(node => place.get(node));
    const words = link.state !== "up" ? link.state : link.roundTrip === null ? "" : `${+(link.roundTrip * 1000).toPrecision(2)} ms`;
    const [x, y, size] = [(x1 + x2) / 2, (y1 + y2) / 2, words.length * 6.5 + 10];
    return svg("g", {},
      svg("line", { x1, y1, x2, y2, class: link.state }),
      words && count <= 8 ? [svg("rect", { x: x - size / 2, y: y - 9, width: size, height: 18 }), svg("text", { x, y: y + 4, class: "dim" }, words)] : null);
  });
  const nodes = cluster.nodes.map(node => {
    const [x, y] = place.get(node.id), held = counts.get(node.id);
    const words = !node.running ? ["does not run"] : held ? [plural(held.contacts, "phone"), plural(held.dialogs, "call")] : [];
    // The words stand outside of the circle of nodes, where no link crosses them.
    const start = count > 2 && y < height / 2 ? y - radius - 8 - 16 * (words.length - 1) : y + radius + 18;
    return svg("g", { class: node.running ? "running" : "stopped" },
      svg("circle", { cx: x, cy: y, r: radius }),
      svg("text", { x, y: y + 7, class: "id" }, node.name.length > 6 ? "…" + node.name.slice(-5) : node.name),
      words.map((line, index) => svg("text", { x, y: start + 16 * index }, line)));
  });
  const states = cluster.links.map(link => `${link.nodes.map(nodeName).join(" and ")}: ${link.state}`).join(", ");
  map.replaceChildren(svg("svg", {
    viewBox: `0 0 ${width} ${height}`, role: "img",
    "aria-label": `${plural(count, "node")}. Links: ${states || "unknown"}`,
  }, links, nodes));
  id("tags").replaceChildren(...cluster.tags.map(tag => html("li", { class: "pill" },
    `${tag.name}: `, html("b", {}, tag.nodes.length ? "node " + tag.nodes.map(nodeName).join(" and ") : "active nowhere"))));
}

function showNodes() {
  const names = [...new Set(cluster.nodes.flatMap(node => node.capabilities.map(c => c.name)))];
  const head = ["Node", "Address", "Releases that fit", "Phones", "Calls"];
  id("nodes").replaceChildren(
    html("thead", {}, html("tr", {}, head.map((title, index) => html("th", { scope: "col", class: index > 2 && "number" }, title)),
      names.length ? html("th", { scope: "col" }, "Capabilities") : null)),
    html("tbody", {}, cluster.nodes.map(node => {
      const held = counts.get(node.id);
      return html("tr", {},
        html("td", {}, html("b", {}, node.name), node.running ? "" : html("span", { class: "bad" }, " stopped")),
        html("td", { class: "code" }, text(node.address)), html("td", {}, node.releases ?? html("span", { class: "dim" }, "any")),
        html("td", { class: "number" }, held ? number(held.contacts) : "–"),
        html("td", { class: "number" }, held ? number(held.dialogs) : "–"),
        names.length ? html("td", {}, node.capabilities.map(capability => html("div", { class: capability.synced ? "" : "warn" },
          (capability.synced ? "✓ " : "… ") + capability.name + (capability.synced ? "" : ", not synced")))) : null);
    })));
}

// MARK: Findings

function showFindings(findings) {
  showSummary(findings.length);
  // Keeps open what the reader opened.
  const open = new Set([...document.querySelectorAll("#findings details[open]")].map(details => details.dataset.key));
  id("findings").replaceChildren(...findings.map(finding => {
    const key = finding.rule + JSON.stringify(finding.where);
    const [remedy, ...commands] = finding.remedy.split("\n");
    return html("article", { class: "finding " + finding.severity },
      html("span", { class: "severity" }, finding.severity),
      html("h3", {}, finding.summary), html("p", {}, finding.effect),
      html("details", { "data-key": key, open: open.has(key) },
        html("summary", {}, "What to do, and why"), html("p", {}, remedy),
        commands.length ? html("pre", { class: "code" }, commands.join("\n")) : null,
        html("ul", {}, finding.evidence.map(evidence => html("li", { class: "dim" },
          `${clock(evidence.time, 12)} ${evidence.link ? evidence.link.join(" → ") + " " : ""}${evidence.text}`)))));
  }));
  if (!findings.length) {
    id("findings").append(html("p", { class: "healthy" }, html("span", { class: "good", "aria-hidden": "true" }, "✓"), "Nothing is wrong."));
  }
}

// MARK: Replication

// Returns the outline of a chart with the width 100 and the height 20.
function outline(values, length) {
  const top = Math.max(1, ...values), step = 100 / Math.max(1, length);
  let path = "M0 20";
  for (let index = 0; index < length; index++) {
    const y = (20 - 18 * (values[index] ?? 0) / top).toFixed(2);
    path += `L${(index * step).toFixed(2)} ${y}L${((index + 1) * step).toFixed(2)} ${y}`;
  }
  return path + "L100 20Z";
}

let rates = { start: null, interval: 1, capabilities: [] };

function showRates(answer) {
  rates = answer ?? rates;
  const length = Math.max(1, ...rates.capabilities.map(c => c.packets.length));
  const time = state.at ?? cluster.to;
  const index = Math.min(length - 1, Math.max(0, Math.floor((time - rates.start) / rates.interval)));
  id("rates").replaceChildren(...rates.capabilities.map(({ capability, packets }) => {
    const total = packets.reduce((sum, count) => sum + count, 0);
    const rate = (packets[index] ?? 0) / rates.interval;
    return html("li", { title: `${capability}: ${plural(total, "packet")}` }, html("span", {}, words[capability] ?? capability),
      svg("svg", { viewBox: "0 0 100 20", preserveAspectRatio: "none", "aria-hidden": "true" }, svg("path", { d: outline(packets, length) })),
      html("span", { class: "number" }, `${number(+rate.toPrecision(2))} /s`));
  }));
  const sums = Array.from({ length }, (_, index) => rates.capabilities.reduce((sum, c) => sum + (c.packets[index] ?? 0), 0));
  id("history").setAttribute("viewBox", "0 0 100 20");
  id("history").replaceChildren(svg("path", { d: outline(sums, length) }));
}

// MARK: Time

function showTime() {
  const time = state.at ?? cluster.to;
  id("moment").textContent = `${day(time)} ${clock(time)} UTC`;
  id("latest").textContent = cluster.live ? "Live" : "End";
  id("latest").disabled = state.at === null;
  id("stale").hidden = !cluster.stale || state.at !== null;
  id("stale").textContent = cluster.stale ? `Phones and calls may be out of date: ${cluster.stale}.` : "";
  const slider = id("slider"), range = Math.max(1e-6, cluster.to - cluster.from);
  if (document.activeElement !== slider || state.at === null) slider.value = Math.round(1000 * (time - cluster.from) / range);
  slider.setAttribute("aria-valuetext", id("moment").textContent);
}

function goTo(time) {
  state.at = time;
  showTime();
  remember();
  refresh();
  showRates();
  if (state.q) search();
}

id("slider").addEventListener("input", event => {
  const position = event.target.value / 1000;
  goTo(position === 1 ? null : +(cluster.from + position * (cluster.to - cluster.from)).toFixed(3));
});
id("latest").addEventListener("click", () => goTo(null));

// Puts the moment and the search into the address, so that it can be shared. Browsers ignore changes in quick succession.
let remembering = null;
function remember() {
  remembering ??= setTimeout(() => {
    remembering = null;
    const query = new URLSearchParams();
    for (const name of ["at", "q", "aor", "callid"]) if (state[name]) query.set(name, state[name]);
    history.replaceState(null, "", query.size ? "?" + query : location.pathname);
  }, 200);
}

// MARK: Search

let next = { contacts: null, dialogs: null };
const story = id("story");

async function find(isMore) {
  const q = state.q, at = state.at;
  id("found").hidden = !q;
  if (!q) return;
  const wanted = ["contacts", "dialogs"].filter(kind => !isMore || next[kind]);
  const pages = await Promise.all(wanted.map(kind => get(kind, { q, at, limit: 20, after: isMore ? next[kind] : null })));
  if (q !== state.q) return;
  if (isStore) cluster.to = pages[0].time;
  next = { contacts: null, dialogs: null };
  const records = wanted.flatMap((kind, index) => {
    next[kind] = pages[index].next;
    return pages[index][kind].map(kind === "contacts" ? contactRow : dialogRow);
  });
  if (!isMore) {
    // The story stands below its record, and outlives it.
    id("found").append(story);
    id("results").replaceChildren();
  }
  id("results").append(...records);
  id("more").hidden = !next.contacts && !next.dialogs;
  const count = id("results").querySelectorAll(".record").length;
  if (!count && !isStore) {
    // What is gone or never arrived has a story, too.
    id("results").append(...[["aor", "phone"], ["callid", "call"]].map(([kind, noun]) =>
      html("button", { class: "record", ...choice(kind, q) }, html("span", {}, `Look for packets about the ${noun} “${q}”`))));
  }
  showChosen();
  id("found-title").textContent = count ? `Found ${count}${id("more").hidden ? "" : " and more"}` : `No phone and no call has “${q}”`;
}
const search = latest(() => find(false));

function holders(record) {
  if (isStore) return html("span");
  const parts = [html("span", { class: "good" }, "on " + record.nodes.map(nodeName).join(", "))];
  if (record.missing.length) parts.push(html("span", { class: "bad" }, " not on " + record.missing.map(nodeName).join(", ")));
  for (const { node, fields } of record.differences ?? []) {
    parts.push(html("span", { class: "warn" }, ` ${nodeName(node)} differs: ${fields.join(", ")}`));
  }
  return html("span", {}, parts);
}

function contactRow(contact) {
  const left = contact.expires ? contact.expires - (state.at ?? cluster.to) : 0;
  const tag = contact.kv?._st, owner = cluster.tags.find(t => t.name === tag)?.nodes;
  return html(isStore ? "div" : "button", { class: "record", ...choice("aor", text(contact.aor)) },
    html("b", {}, text(contact.aor)), html("span", { class: "wide" }, text(contact.contact)), holders(contact),
    html("span", { class: "dim" }, contact.expires ? `expires in ${ago(left)}` : "never expires"),
    html("span", { class: "wide dim" }, text(contact.userAgent)), html("span", { class: "wide dim" }, "Call-ID " + text(contact.callid)),
    html("span", { class: "wide dim" }, tag ? `pinged with tag ${text(tag)}` + (owner?.length ? `, by ${owner.map(nodeName).join(", ")}` : "") : ""));
}

function dialogRow(dialog) {
  return html(isStore ? "div" : "button", { class: "record", ...choice("callid", text(dialog.callid)) },
    html("b", {}, "Call " + text(dialog.fromUri)), html("span", { class: "wide" }, "to " + text(dialog.toUri)), holders(dialog),
    html("span", { class: "dim" }, dialog.startTs ? "since " + clock(dialog.startTs) : ""),
    html("span", { class: "wide dim" }, "Call-ID " + text(dialog.callid)));
}

// Returns the properties of a record whose story can be opened.
function choice(kind, value) {
  if (isStore) return {};
  const onclick = () => {
    const isOpen = state[kind] === value;
    state.aor = state.callid = null;
    if (!isOpen) state[kind] = value;
    showChosen();
    remember();
    tell();
  };
  return { type: "button", "data-choice": `${kind} ${value}`, "aria-expanded": "false", onclick };
}

// Marks the chosen record, and puts the story below it.
function showChosen() {
  if (isStore) return;
  const chosen = state.aor ? `aor ${state.aor}` : `callid ${state.callid}`;
  let last = null;
  for (const row of id("results").querySelectorAll(".record")) {
    const isChosen = row.dataset.choice === chosen;
    row.setAttribute("aria-expanded", String(isChosen));
    if (isChosen) last = row;
  }
  last?.after(story);
}

let timer = null;
id("query").addEventListener("input", event => {
  clearTimeout(timer);
  timer = setTimeout(() => {
    state.q = event.target.value.trim();
    state.aor = state.callid = null;
    remember();
    search();
    tell();
  }, 150);
});
id("search").addEventListener("submit", event => event.preventDefault());
id("more").addEventListener("click", () => find(true));
id("close").addEventListener("click", () => {
  id("query").value = "";
  id("query").dispatchEvent(new Event("input"));
  id("query").focus();
});

// MARK: Story

const tell = latest(async () => {
  const { aor, callid } = state;
  story.hidden = isStore || (!aor && !callid);
  if (story.hidden) return story.replaceChildren();
  const answer = await get("story", { aor, callid });
  if (aor !== state.aor || callid !== state.callid) return;
  showStory(answer);
});

function showStory({ events, cut }) {
  // Nodes without any packet about it are shown, too: that is why a phone is missing there.
  const others = cluster.nodes.length <= 6 && events.length ? cluster.nodes.map(node => node.name) : [];
  const names = [...new Set(events.flatMap(event => [event.source, event.destination, event.restarted, ...event.changes.map(c => c.node)]).concat(others))]
    .filter(Boolean).sort((a, b) => a.localeCompare(b, "en", { numeric: true }));
  story.style.setProperty("--lanes", Math.max(1, names.length));
  story.replaceChildren(
    html("h3", {}, events.length ? `The story of ${state.aor ?? state.callid}` : "No packet is about it"),
    cut ? html("p", { class: "dim" }, "Earlier events are left out.") : "",
    html("div", { class: "ladder" },
      html("div", { class: "lanes" }, html("span"), html("div", {}, names.map(name => html("b", {}, "node " + name)))),
      html("ol", {}, events.map(event => step(event, names)))));
}

// Says what a node made of a packet, such as "contact inserted".
const effect = change => `${change.subject} ${change.action}` + (change.reason ? `, as ${change.reason}` : "");

function step(event, names) {
  // What happened on each node, in its column.
  const effects = html("div", { class: "effects" }, names.map(name => html("div", {},
    event.restarted === name ? html("p", { class: "bad" }, "stops and loses its state") : null,
    event.changes.filter(change => change.node === name).map(change => html("p", { class: change.action === "ignored" ? "warn" : "dim" },
      html("span", { class: "spoken" }, `on node ${name}: `), effect(change))))));
  const time = html("time", {}, clock(event.time, 12));
  if (event.source === undefined) return html("li", { class: "step silent" }, time, effects);
  const lane = name => 100 * (names.indexOf(name) + .5) / names.length;
  const from = lane(event.source), to = lane(event.destination), side = to > from ? -1 : 1;
  const isIgnored = event.changes.some(change => change.node === event.destination && change.action === "ignored");
  const row = html("button", { type: "button", "aria-expanded": "false" }, time,
    svg("svg", { role: "img", "aria-label": `${event.message} from ${event.source} to ${event.destination}`, class: isIgnored ? "ignored" : "" },
      svg("line", { class: "arrow", x1: from + "%", x2: to + "%", y1: 30, y2: 30 }),
      svg("svg", { x: to + "%", y: 30, overflow: "visible" }, svg("path", { class: "head", d: `M0 0L${9 * side} -5V5Z` })),
      svg("text", { x: (from + to) / 2 + "%", y: 20 }, event.message || event.capability)));
  const item = html("li", { class: "step" }, row, effects);
  row.addEventListener("click", () => {
    const isOpen = row.getAttribute("aria-expanded") === "true";
    row.setAttribute("aria-expanded", String(!isOpen));
    if (isOpen) item.lastElementChild.remove(); else item.append(packet(event));
  });
  return item;
}

// Shows the fields of a packet beside its bytes. The bytes of the field under the pointer are marked.
function packet(event) {
  const bytes = event.bytes.match(/../g) ?? [], parts = [];
  let position = 0;
  const add = (end, row) => {
    if (end <= position) return;
    parts.push(html("span", row === null ? {} : { "data-row": row }, bytes.slice(position, end).join(" ")), " ");
    position = end;
  };
  event.rows.forEach((row, index) => {
    add(row.offset, null);
    add(row.offset + row.length, index);
  });
  add(bytes.length, null);
  const dump = html("div", { class: "bytes code", "aria-label": "bytes" }, parts);
  const mark = (index, isOn) => dump.querySelector(`[data-row="${index}"]`)?.classList.toggle("on", isOn);
  return html("div", { class: "packet" },
    html("table", {}, html("tbody", {}, event.rows.map((row, index) => html("tr", {
      tabindex: 0, onmouseenter: () => mark(index, true), onmouseleave: () => mark(index, false),
      onfocus: () => mark(index, true), onblur: () => mark(index, false),
    }, html("th", { scope: "row" }, row.name), html("td", { class: "code" }, row.value))))),
    dump);
}

// MARK: Live

function follow() {
  id("happenings").hidden = false;
  const source = new EventSource("v1/events");
  let due = null;
  source.onmessage = message => {
    const event = JSON.parse(message.data), list = id("events");
    list.prepend(html("li", {}, html("time", {}, clock(event.time ?? Date.now() / 1000)), html("span", {}, text(event.text ?? event.event))));
    while (list.children.length > 100) list.lastElementChild.remove();
    // Several events cause only one request.
    due ??= setTimeout(() => {
      due = null;
      if (state.at === null) refresh();
      if (state.at === null && state.q) search();
    }, 300);
  };
  setInterval(() => {
    if (document.hidden) return;
    refreshRates();
    if (state.at === null) refresh();
  }, 3000);
}

// MARK: Start

async function start() {
  const query = new URLSearchParams(location.search);
  state.at = query.has("at") ? Number(query.get("at")) || null : null;
  for (const name of ["q", "aor", "callid"]) state[name] = query.get(name) ?? (name === "q" ? "" : null);
  id("query").value = state.q = state.q || state.aor || state.callid || "";
  if (isStore) {
    id("summary").textContent = document.title = "The store of a mirror";
    state.at = null;
    return search();
  }
  await Promise.all([refresh(), refreshRates()]);
  document.title = `Cluster: ${plural(cluster.nodes.length, "node")}`;
  await search();
  await tell();
  if (cluster.live) follow();
}

addEventListener("resize", showMap);
addEventListener("keydown", event => {
  if (event.key === "/" && document.activeElement?.tagName !== "INPUT") {
    event.preventDefault();
    id("query").focus();
  }
});
start();
