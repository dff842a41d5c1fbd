"use strict";
// Names in packets are chosen by strangers. They reach the page only as text, never as HTML.

const id = name => document.getElementById(name);
const state = { at: null, q: "", aor: null, callid: null };
let cluster = { nodes: [], links: [], tags: [], incidents: [], from: 0, to: 0, live: false };
let counts = new Map();
let findings = [];
let silenced = [];
// Whether everything was checked.
let isProved = true;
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
  element.append(...children.flat().filter(child => child !== null && child !== undefined && child !== "")
    .map(child => typeof child !== "string" ? child : element.tagName === "PRE" ? child.split("\n").map(printable).join("\n") : printable(child)));
  return element;
}

// Escapes the characters that are invisible or change the direction of a text, as the command line does.
const printable = words => words.replace(/[\p{C}\p{Zl}\p{Zp}]/gu, character => ({ "\n": "\\n", "\r": "\\r", "\t": "\\t" })[character]
  ?? [...new TextEncoder().encode(character)].map(byte => "\\x" + byte.toString(16).padStart(2, "0")).join(""));

const isSelectedIn = element => !getSelection().isCollapsed && getSelection().containsNode(element, true);

// Replaces the content of a part of the page, unless the reader has selected text there.
function show(name, ...children) {
  if (!isSelectedIn(id(name))) id(name).replaceChildren(...children);
}

// The same for a part whose content changes rarely. A warning must not be outdated, so only equal content is kept.
function update(name, ...children) {
  const next = id(name).cloneNode();
  next.append(...children);
  if (!next.isEqualNode(id(name))) id(name).replaceChildren(...next.childNodes);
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
const compare = new Intl.Collator("en", { numeric: true }).compare;
const nodeName = node => cluster.nodes.find(n => n.id === node)?.name ?? String(node);
const place = node => node.host ?? (node.address === node.name ? null : node.address);
const shortened = (words, length) => words.length > length ? words.slice(0, length - 1) + "…" : words;

// Returns the host name of a node without its domain, unless other nodes have the same; otherwise its address.
function shortPlace(node) {
  const first = other => other.host?.split(".")[0];
  return node.host && !cluster.nodes.some(other => other.host !== node.host && first(other) === first(node)) ? first(node) : place(node);
}

function hostOrNumber(number) {
  const node = cluster.nodes.find(n => n.id === number);
  return node?.host ? shortPlace(node) : "node " + nodeName(number);
}

// Returns a node as people know it, such as "sip1 (node 1)".
function nodeTitle(number) {
  const node = cluster.nodes.find(n => n.id === number);
  return node?.host ? `${shortPlace(node)} (node ${node.name})` : `node ${nodeName(number)}` + (node && place(node) ? ` (${place(node)})` : "");
}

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
  if (isStore) showStale(answer.stale);
  return answer;
}

function showStale(reason) {
  id("stale").hidden = !reason;
  update("stale", reason ? printable(`Phones and calls may be out of date: ${reason}.`) : "");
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
        update("problem", error instanceof TypeError ? "The server does not answer." : error.message);
        id("problem").hidden = false;
      }
    }
    isRunning = false;
  };
}

const refresh = latest(async () => {
  const at = state.at;
  const [nodes, diagnosis] = await Promise.all([get("nodes", { at }), get("findings", { at })]);
  cluster = nodes;
  findings = diagnosis.findings;
  silenced = diagnosis.silenced ?? [];
  isProved = !diagnosis.notChecked.length;
  showTime();
  showMap();
  showSummary();
  showFindings(diagnosis);
  showView();
  showPlanned();
  showGlance(diagnosis);
  showNodes();
  showRates();
  // After a long capture was opened, its data need some seconds more.
  counts = new Map((await get("counts", { at })).nodes.map(node => [node.node, node]));
  showMap();
  showNodes();
});

const refreshRates = latest(async () => showRates(await get("rates")));

const refreshCounters = latest(async () => {
  const [{ pipes }, { profiles }] = await Promise.all(["pipes", "profiles"].map(kind => get(kind, { at: state.at, top: counterRows + 1 })));
  showPipes(pipes);
  showProfiles(profiles);
});

// MARK: Nodes and links

// Returns the highest severity of the findings whose place passes a test; undefined if there is none.
const worst = test => ["critical", "warning", "notice"].find(severity => findings.some(f => f.severity === severity && test(f.where)));
const nodeSeverity = number => worst(where => where.node === number);
const nodeClass = node => nodeSeverity(node.id) ?? (node.running ? "fine" : "unknown");
// A live view cannot tell a dead node from one that is cut off.
const absence = node => isDrained(node.id) ? "drained, not reached" : cluster.live ? "not reached" : nodeSeverity(node.id) ? "does not run" : "not seen";

// Only findings give a link the colour of a fault. A link that is not up is otherwise grey.
function linkClass(link) {
  const own = worst(where => where.link?.every(node => link.nodes.includes(node)));
  if (own) return own;
  if (link.observed === false) return "unknown";
  if (link.state === "up") return "fine";
  const stopped = cluster.nodes.filter(node => !node.running && link.nodes.includes(node.id)).map(node => node.id);
  return worst(where => stopped.includes(where.node)) ?? "unknown";
}
const linkState = link => link.observed === false ? "not observed" : link.state;

// Returns all links. In small clusters, these include the pairs of nodes about which nothing is known.
function allLinks() {
  const ids = cluster.links.length && cluster.nodes.length <= 8 ? cluster.nodes.map(node => node.id) : [];
  const pairs = ids.flatMap(one => ids.filter(other => one < other).map(other => [one, other]));
  const unlisted = pairs.filter(pair => !cluster.links.some(link => pair.every(node => link.nodes.includes(node))));
  return [...cluster.links, ...unlisted.map(nodes => ({ nodes, observed: false }))];
}

// A notice is no fault.
const faults = () => findings.filter(finding => finding.severity !== "notice");
const noFault = () => isProved ? "No fault found" : "No fault in what was checked";

// An agent shows the cluster as its own host sees it.
function showView() {
  const view = cluster.view;
  id("view").hidden = !view;
  if (view) update("view", printable("seen from " + (view.node === null ? view.host : nodeTitle(view.node))));
}

// The orders of operators, and the owners and voters of failover, are known only for the present.
const presentView = () => state.at === null ? cluster.view : null;
const isDrained = node => presentView()?.planned?.some(order => order.kind === "drain" && order.node === node);

function showPlanned() {
  const orders = presentView()?.planned ?? [];
  const statement = ({ kind, node, rule }) => kind === "drain" ? `Maintenance: ${nodeTitle(node)} is drained`
    : kind === "alone" ? `Emergency: ${nodeTitle(node)} owns its tags without a majority`
    : kind === "pause" ? "Failover is paused" : `The rule ${rule} is silenced` + (node === null ? "" : ` on ${nodeTitle(node)}`);
  id("planned").hidden = !orders.length;
  id("stale").classList.toggle("expected", orders.some(order => order.kind === "drain") && !faults().length);
  update("planned", ...orders.map(order => html("p", {}, html("b", {}, statement(order)),
    order.until ? ` until ${day(order.until)} ${clock(order.until, 5)} UTC` : "", order.reason && ": " + order.reason)));
}

// Returns what the agent knows of a node's own agent.
function agentState(node) {
  const other = cluster.view.others.find(other => other.node === node.id);
  if (!other || other.known) return other ? "answers" : "this one";
  return html("span", { class: "dim", title: other.reason }, other.age === null ? "none" : `unknown for ${ago(other.age)}`);
}

const verdictClass = () => faults().length ? worst(() => true) : isProved ? "fine" : "unknown";

function showSummary() {
  const running = cluster.nodes.filter(node => node.running).length;
  const states = allLinks().map(linkState);
  const links = ["up", "one-way", "down", "not observed"].map(name => [states.filter(state => state === name).length, name])
    .filter(([count]) => count).map(([count, name]) => `${plural(count, "link")} ${name}`);
  const nodes = running === cluster.nodes.length ? plural(running, "node") : `${running} of ${plural(cluster.nodes.length, "node")}`;
  const notices = findings.length - faults().length;
  update("summary", ...!cluster.nodes.length ? ["nothing is known about this moment"] : [
    html("b", { class: verdictClass() }, faults().length ? plural(faults().length, "finding") : noFault()),
    ["", ...notices ? [plural(notices, "notice")] : [], ...silenced.length ? [`${number(silenced.length)} silenced`] : [], nodes, ...links].join(" · "),
  ]);
}

// Captures name a tag with its cluster, such as "vip/1".
const isTag = (name, other) => name === other || name.replace(/\/\d+$/, "") === other;

// MARK: At a glance

function showGlance({ notChecked, takeovers = [] }) {
  id("glance").hidden = !cluster.nodes.length;
  // The same words as in `opensips-bin status`.
  const [word, reason] = faults().length ? ["faulty", faults()[0].summary] : isProved ? ["healthy", ""] : ["unproved", `Not checked: ${notChecked[0]}.`];
  const more = (faults().length || notChecked.length) - 1;
  update("verdict", html("p", { class: "word " + verdictClass() }, word),
    html("p", {}, reason, more > 0 ? html("span", { class: "dim" }, ` And ${number(more)} more.`) : null));
  showOwners();
  showVoters();
  showTakeovers(takeovers);
}

function showOwners() {
  const leases = presentView()?.failover?.tags ?? [], addresses = cluster.addresses ?? [];
  const leaseOf = name => leases.find(lease => isTag(name, lease.tag));
  const holders = nodes => nodes.map(nodeTitle).join(" and ");
  // The agent cannot see a tag or an address on a host that it does not hear.
  const nowhere = cluster.view?.others.some(other => !other.known) ? "no node in reach" : "no node";
  const line = (name, nodes, kind) => html("li", {}, html("b", {}, name), " is on ",
    html("span", { class: "state " + (kind ?? (nodes.length === 1 ? "" : "unknown")) }, holders(nodes) || nowhere));
  const owner = name => [leaseOf(name)?.owner ?? []].flat();
  const names = [...cluster.tags.map(tag => tag.name), ...leases.map(lease => lease.tag).filter(name => !cluster.tags.some(tag => isTag(tag.name, name)))];
  id("duties").hidden = !names.length && !addresses.length;
  update("owners", ...addresses.map(({ address, tag, nodes }) => line(address, nodes.length || tag === null ? nodes : owner(tag))),
    ...names.map(name => line("Tag " + name, cluster.tags.find(tag => tag.name === name)?.nodes ?? owner(name), worst(where => isTag(name, where.tag)))));
}

function showVoters() {
  const { tags = [], nodes = [] } = presentView()?.failover ?? {};
  const isHeard = node => nodes.find(other => other.node === node)?.status === "alive";
  const voter = node => html("span", { class: "pill " + (isDrained(node) ? "unknown" : isHeard(node) ? "fine" : "warning") },
    [`node ${node}`, isDrained(node) && "drained", !isHeard(node) && "not heard"].filter(Boolean).join(", "));
  id("election").hidden = !tags.length;
  update("voters", ...tags.map(tag => html("li", {},
    html("p", {}, html("b", {}, tag.tag), `: ${tag.voters.filter(isHeard).length} of ${tag.voters.length} heard`, tag.owner === null ? ", no lease" : ""),
    html("p", { class: "pills" }, tag.voters.map(voter)))));
}

function showTakeovers(takeovers) {
  const kinds = { ready: "good", impossible: "bad" };
  const open = new Set([...document.querySelectorAll("#takeovers details[open]")].map(details => details.dataset.node));
  id("readiness").hidden = !presentView() || !takeovers.length && !cluster.tags.length;
  update("takeovers", ...takeovers.length ? [] : [html("p", { class: "dim" }, "No backup could take over at present.")],
    ...takeovers.map(({ node, state, summary, survives, lost, notChecked }) => html("div", {},
      html("p", { class: kinds[state] ?? "warn" }, summary[0].toUpperCase() + summary.slice(1)),
      survives.length + lost.length + notChecked.length === 0 ? null : html("details", { "data-node": node, open: open.has(String(node)) },
        html("summary", {}, lost.length ? "Would lose " + lost.map(loss => loss.split(/: |, with little/)[0]).join("; ") : "Nothing is known to be lost"),
        html("ul", {}, lost.map(loss => html("li", {}, `Would lose ${loss}.`)),
          survives.length ? html("li", {}, `Would keep ${survives.join(", ")}.`) : null,
          notChecked.length ? html("li", { class: "dim" }, `Not checked: ${notChecked.join(", ")}.`) : null)))));
}

// MARK: Map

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
  const height = count < 3 ? 200 : Math.min(400, Math.max(330, width * .5));
  const [left, top] = [radius + (isNarrow ? 30 : 60), radius + 58];
  const points = new Map(places(count, width - 2 * left, height - 2 * top)
    .map(([x, y], index) => [cluster.nodes[index].id, [x + left, count < 3 ? radius + 20 : y + top]]));
  const links = allLinks().filter(link => link.nodes.every(node => points.has(node))).map(link => {
    const [[x1, y1], [x2, y2]] = link.nodes.map(node => points.get(node)), state = linkState(link);
    const words = state !== "up" ? state : link.roundTrip === null ? "" : `${+(link.roundTrip * 1000).toPrecision(2)} ms`;
    const [x, y, size] = [(x1 + x2) / 2, (y1 + y2) / 2, words.length * 6.5 + 10];
    return svg("g", { class: `link ${linkClass(link)} ${state === "up" ? "" : "broken"}` },
      svg("line", { x1, y1, x2, y2 }),
      words && count <= 8 ? [svg("rect", { x: x - size / 2, y: y - 9, width: size, height: 18 }), svg("text", { x, y: y + 4, class: "dim" }, words)] : null);
  });
  const nodes = cluster.nodes.map(node => {
    const [x, y] = points.get(node.id), held = counts.get(node.id);
    const tags = cluster.tags.filter(tag => tag.nodes.includes(node.id)).map(tag => tag.name).join(", ");
    const lines = [
      [shortPlace(node), "host"], [tags && "has " + tags, "duty"], [isDrained(node.id) && "drained", "duty"],
      [!node.running ? absence(node).replace("drained, ", "") : held && !isNarrow && count <= 6 ? `${atLeast(held)}${plural(held.contacts, "phone")}, ${atLeast(held)}${plural(held.dialogs, "call")}` : "", "dim"],
    ].filter(([words]) => words);
    // The words stand outside of the circle of nodes, where no link crosses them.
    const start = count > 2 && y < height / 2 ? y - radius - 8 - 16 * (lines.length - 1) : y + radius + 18;
    return svg("g", { class: `${node.running ? "running" : "stopped"} ${nodeClass(node)}` },
      svg("title", {}, [`node ${node.name}`, node.host, node.address].filter(Boolean).join(", ")),
      svg("circle", { cx: x, cy: y, r: radius }),
      svg("text", { x, y: y + 7, class: "id" }, node.name.length > 6 ? "…" + node.name.slice(-5) : node.name),
      lines.map(([words, kind], index) => svg("text", { x, y: start + 16 * index, class: kind }, shortened(words, isNarrow ? 15 : 28))));
  });
  const states = allLinks().map(link => `${link.nodes.map(nodeName).join(" and ")}: ${linkState(link)}`).join(", ");
  show("map", svg("svg", {
    viewBox: `0 0 ${width} ${height}`, role: "img",
    "aria-label": `${plural(count, "node")}. Links: ${states || "unknown"}`,
  }, links, nodes));
}

// A node whose links were not all recorded may have more records.
function atLeast(held) {
  return held.complete === false ? "≥ " : "";
}

function showNodes() {
  const names = [...new Set(cluster.nodes.flatMap(node => node.capabilities.map(c => c.name)))];
  const head = ["Node", "Host", "Releases that fit", "Phones", "Calls"], hasAgents = cluster.view && state.at === null;
  show("nodes", 
    html("thead", {}, html("tr", {}, head.map((title, index) => html("th", { scope: "col", class: index > 2 && "number" }, title)),
      hasAgents ? html("th", { scope: "col" }, "Agent") : null,
      names.length ? html("th", { scope: "col" }, "Capabilities") : null)),
    html("tbody", {}, cluster.nodes.map(node => {
      const held = counts.get(node.id);
      return html("tr", {},
        html("td", {}, html("b", { class: nodeSeverity(node.id) }, node.name), node.running ? "" : html("div", { class: nodeClass(node) }, absence(node))),
        html("td", {}, [...new Set([node.host, node.address])].filter(Boolean).map((name, index) => html("div", { class: index > 0 && "dim" }, name))),
        html("td", {}, node.releases ?? html("span", { class: "dim" }, "any")),
        html("td", { class: "number" }, held ? atLeast(held) + number(held.contacts) : "–"),
        html("td", { class: "number" }, held ? atLeast(held) + number(held.dialogs) : "–"),
        hasAgents ? html("td", {}, agentState(node)) : null,
        names.length ? html("td", {}, node.capabilities.map(capability => capabilityLine(capability, node))) : null);
    })));
}

// Only a running node gets a mark, because the state of another one is not known.
function capabilityLine({ name, synced }, node) {
  const [kind, before, after] = !node.running ? ["dim", "", ""] : synced ? ["", "✓ ", ""] : ["warn", "… ", ", not synced"];
  return html("div", { class: kind, title: name }, before + (words[name] ?? name) + after);
}

// MARK: Findings

// `scope` is a sentence about what was observed. It may be missing.
function showFindings({ scope, notChecked, ledger, shown }) {
  if (isSelectedIn(id("findings"))) return;
  // Keeps open what the reader opened.
  const open = new Set([...document.querySelectorAll("#findings details[open]")].map(details => details.dataset.key));
  id("findings").replaceChildren(...findings.map(finding => {
    const key = finding.rule + JSON.stringify(finding.where);
    const [remedy, ...commands] = finding.remedy.split("\n");
    const nodes = [...new Set([finding.where.node ?? [], finding.where.link ?? []].flat())];
    return html("article", { class: "finding " + finding.severity },
      html("span", { class: "severity" }, finding.severity), html("span", { class: "note" }, nodes.map(node => " · " + nodeTitle(node))),
      html("h3", {}, finding.summary), html("p", {}, finding.effect),
      html("details", { "data-key": key, open: open.has(key) },
        html("summary", {}, "What to do, and why"), html("p", {}, remedy),
        commands.length ? html("pre", { class: "code" }, commands.join("\n")) : null,
        html("ul", {}, finding.evidence.map(evidence => html("li", { class: "dim" },
          `${clock(evidence.time, 12)} ${evidence.link ? evidence.link.join(" → ") + " " : ""}${evidence.text}`)))));
  }));
  if (findings.length) {
    if (scope) id("findings").append(html("p", { class: "note" }, scope));
  } else if (cluster.nodes.length) {
    id("findings").append(html("p", { class: "healthy" }, isProved ? html("span", { class: "good", "aria-hidden": "true" }, "✓") : null, scope ?? noFault() + "."));
  } else {
    id("findings").append(html("p", { class: "dim" }, "Nothing was observed until this moment."));
  }
  id("findings").append(...silenced.map(finding => html("article", { class: "finding silenced unknown" },
    html("span", { class: "severity" }, "silenced"), html("h3", {}, finding.summary), html("p", { class: "dim" }, `No alarm, because ${finding.because}.`))));
  id("findings").append(...notChecked.map(spot => html("p", { class: "note unchecked" }, `Not checked: ${spot}.`)));
  if (ledger?.length) id("findings").append(ledgerView(ledger, shown, open.has("ledger")));
}

function ledgerView(ledger, shown, isOpen) {
  const states = { broken: ["bad", "broken"], "not-checked": ["warn", "not checked"], works: ["good", "shown to work"] };
  const groups = Object.entries(states).map(([state, [kind, words]]) => ({ kind, words, entries: ledger.filter(entry => entry.state === state) }));
  return html("details", { class: "ledger", "data-key": "ledger", open: isOpen },
    html("summary", {}, "Checks: " + groups.map(({ words, entries }) => `${entries.length} ${words}`).join(", ")), html("p", { class: "note" }, shown),
    html("ul", {}, groups.flatMap(({ kind, words, entries }) => entries.slice(0, 200).map(({ subject, evidence }) =>
      html("li", {}, html("b", {}, subject), " ", html("span", { class: kind }, words), html("span", { class: "dim" }, ": " + evidence))))));
}

// MARK: Counters

const counterRows = 12;

// Shows the first counters. `describe` returns the name, the share of the bar, the words beside it, and its class.
function showCounters(list, records, describe) {
  if (isSelectedIn(list)) return;
  list.parentElement.hidden = !records.length;
  list.replaceChildren(...records.slice(0, counterRows).map(record => [record, ...describe(record)])
    .sort((a, b) => compare(a[1], b[1])).map(([record, name, share, words, kind]) => html("li", { class: kind },
      html("b", {}, name),
      svg("svg", { "aria-hidden": "true" }, share === null ? null : [
        svg("rect", { width: "100%", height: "100%" }), svg("rect", { width: 100 * Math.max(0, Math.min(1, share)) + "%", height: "100%", class: "used" }),
      ]),
      html("span", { class: "number" }, words),
      html("span", { class: "note" }, [
        ...record.pipe === undefined ? [] : [`${record.algorithm ?? "no algorithm"}, limit ${number(record.limit)}`],
        ...record.nodes.map(({ node, count }) => `${number(count)} on ${hostOrNumber(node)}`),
      ].join(" · ")))),
  records.length > counterRows ? html("li", { class: "note" }, `Only the ${counterRows} highest are shown.`) : "");
}

function showPipes(pipes) {
  const hasInterval = pipe => ["TAILDROP", "RED"].includes(pipe.algorithm);
  id("interval-note").hidden = !pipes.some(hasInterval);
  showCounters(id("pipes"), pipes, pipe => {
    // The limits of the other algorithms are not numbers of requests.
    if (!hasInterval(pipe) && pipe.algorithm !== "SBT") return [pipe.pipe, null, number(pipe.count)];
    const allowed = pipe.limit * (hasInterval(pipe) ? 10 : 1);
    return [pipe.pipe, pipe.count / Math.max(1, allowed), `${number(pipe.count)} of ${number(allowed)}`, pipe.count > allowed && "full"];
  });
}

function showProfiles(profiles) {
  const most = Math.max(1, ...profiles.map(profile => profile.count));
  showCounters(id("profiles"), profiles, ({ profile, value, count, load }) => [
    load ? `${load.resource} on ${load.destination ?? "destination " + load.id}` : value ? `${profile}: ${value}` : profile, count / most, plural(count, "call")]);
}

// MARK: Repairs

const repairReasons = {
  missing: "the server lacked it", outdated: "the server had an earlier form", stale: "the server had missed its removal",
  carried: "the link between the servers was broken", conflict: "another change may have hit it",
  repeated: "late packets may have undone it", restored: "the server had restarted, or its sync had failed",
  protected: "the server's own sync would have dropped it", stuck: "the server had missed the answer of that node",
  translated: "the server cannot read the packets of that release",
  ordered: "an operator had named another server as right",
};
const repairActions = { store: "stored", remove: "removed", enable: "enabled", probe: "set to probing", disable: "disabled", complete: "completed", release: "given up" };

// Says what the agent did, such as "stored by the agent".
const repairAction = ({ action, written }) => `${written ? "" : "would be "}${repairActions[action] ?? action} by the agent`;
const repairReason = ({ reason }) => repairReasons[reason] ?? reason;

const refreshRepairs = latest(async () => {
  id("healing").hidden = !cluster.view?.heals;
  if (id("healing").hidden) return;
  const { repairs, left = [], obstacle, doubt, stopped, mode } = await get("repairs", { limit: 100 });
  update("healing-state", html("span", { class: stopped ? "bad" : obstacle || doubt ? "warn" : "dim" },
    obstacle ? `Nothing is repaired at present, because ${obstacle}.`
      : doubt ? `The servers may stay different, because ${doubt}.`
      : (mode === "report" ? "The agent only reports, and writes nothing. " : "") + (repairs.length || left.length ? "" : "Nothing has needed a repair.")));
  const differences = left.map(difference => html("li", {}, html("time", {}, "now"), html("span", {}, `${difference.kind} `,
    html("b", {}, text(difference.aor ?? difference.callid ?? difference.name)), ` left alone, as ${difference.explanation}`)));
  show("repairs", ...differences, ...repairs.reverse().map(repair => html("li", {}, html("time", {}, clock(repair.time)),
    html("span", {}, `${repair.kind} `, html("b", {}, text(repair.aor ?? repair.callid ?? repair.name)), ` ${repairAction(repair)}, as ${repairReason(repair)}`))));
});

// MARK: History

const refreshHistory = latest(async () => {
  id("past").hidden = !cluster.view;
  if (id("past").hidden) return;
  const { entries, notChecked } = await get("history", { since: Math.floor(cluster.to - id("period").value), limit: 300 });
  const duration = ({ kind, open, from, to }) => open ? "Goes on." : kind === "takeover" || to === from ? "" : `Lasted ${ago(to - from)}.`;
  update("entries", ...entries.reverse().map(entry => html("li", {},
    html("time", {}, `${day(entry.from)} ${clock(entry.from)}`),
    html("b", { class: entry.kind === "finding" ? entry.severity : entry.kind === "silenced" && "unknown" }, entry.kind === "finding" ? entry.severity : entry.kind),
    html("span", {}, entry.summary, " ", html("span", { class: "dim" }, duration(entry))))),
  ...entries.length ? [] : [html("li", { class: "note" }, "Nothing has happened in that time.")],
  ...notChecked.map(spot => html("li", { class: "note" }, `Not checked: ${spot}.`)));
});
id("period").addEventListener("change", refreshHistory);

// MARK: Replication

// Returns the outline of a chart with the width 100 and the height 20.
function outline(values, length) {
  const top = Math.max(1e-3, ...values), step = 100 / Math.max(1, length);
  let path = "M0 20";
  for (let index = 0; index < length; index++) {
    const y = (20 - 19.5 * (values[index] ?? 0) / top).toFixed(2);
    path += `L${(index * step).toFixed(2)} ${y}L${((index + 1) * step).toFixed(2)} ${y}`;
  }
  return path + "L100 20Z";
}

// Returns the labels of a time axis. A long period needs the days.
const timeLabels = (from, to) => [from, to].map(time => html("span", {}, to - from > 86400 ? `${day(time)} ${clock(time, 5)}` : clock(time)));

let rates = { start: null, interval: 1, capabilities: [] };

function showRates(answer) {
  rates = answer ?? rates;
  const length = Math.max(1, ...rates.capabilities.map(c => c.perSecond.length));
  const time = state.at ?? cluster.to;
  const index = Math.min(length - 1, Math.max(0, Math.floor((time - rates.start) / rates.interval)));
  show("rates", ...rates.capabilities.map(({ capability, packets, perSecond }) => {
    const total = packets.reduce((sum, count) => sum + count, 0);
    const rate = perSecond[index] ?? 0;
    return html("li", { title: `${capability}: ${plural(total, "packet")}` }, html("span", {}, words[capability] ?? capability),
      html("div", { class: "chart", "aria-hidden": "true" },
        html("p", { class: "axis" }, html("span", {}, `${number(+Math.max(0, ...perSecond).toPrecision(2))} /s`), html("span", {}, "0")),
        svg("svg", { viewBox: "0 0 100 20", preserveAspectRatio: "none" }, svg("path", { d: outline(perSecond, length) })),
        html("p", { class: "axis" }, timeLabels(rates.start, rates.start + length * rates.interval))),
      html("span", { class: "number" }, `${number(+rate.toPrecision(2))} /s`));
  }));
  const sums = Array.from({ length }, (_, index) => rates.capabilities.reduce((sum, c) => sum + (c.perSecond[index] ?? 0), 0));
  id("history").setAttribute("viewBox", "0 0 100 20");
  id("history").replaceChildren(svg("path", { d: outline(sums, length) }));
}

// MARK: Time

function showTime() {
  const time = state.at ?? cluster.to;
  show("moment", `${day(time)} ${clock(time)} UTC`);
  update("span", ...timeLabels(cluster.from, cluster.to));
  id("latest").textContent = cluster.live ? "Live" : "End";
  id("latest").disabled = state.at === null;
  showStale(state.at === null && cluster.stale);
  const slider = id("slider"), range = Math.max(1e-6, cluster.to - cluster.from);
  if (document.activeElement !== slider || state.at === null) slider.value = Math.round(1000 * (time - cluster.from) / range);
  slider.setAttribute("aria-valuetext", id("moment").textContent);
  const incidents = cluster.live ? cluster.incidents : findings.filter(f => f.since).map(f => ({ ...f, from: f.since, to: f.since }));
  const share = time => Math.max(0, Math.min(100, 100 * (time - cluster.from) / range));
  id("incidents").replaceChildren(...incidents.filter(incident => incident.to >= cluster.from).map(({ from, to, severity }) =>
    svg("rect", { class: severity, x: Math.min(99.4, share(from)) + "%", width: Math.max(.6, share(to) - share(from)) + "%", height: "100%" })));
}

function goTo(time) {
  state.at = time;
  showTime();
  remember();
  refresh();
  refreshCounters();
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

const pageSize = 20;
let wanted = pageSize;
// The question that the results answer.
let shown = null;
const story = id("story");

// Returns at least `wanted` records of a kind if there are so many, and whether these are all.
async function load(kind, q, at) {
  const records = [];
  let after = null;
  do {
    const page = await get(kind, { q, at, limit: 200, after });
    if (isStore) cluster.to = page.time;
    records.push(...page[kind]);
    after = page.next;
  } while (after && records.length < wanted);
  return { records, isComplete: !after };
}

// Sorts by name, with numbers by their value. A name that was entered in full comes first.
function sorted(records, q, first, second) {
  const isExact = record => [text(record[first]), text(record[first]).split("@")[0], text(record.callid)].includes(q);
  return records.sort((a, b) => isExact(b) - isExact(a) || compare(text(a[first]), text(b[first])) || compare(text(a[second]), text(b[second])));
}

async function find() {
  const q = state.q, at = state.at;
  id("found").hidden = !q;
  if (!q) return;
  const [contacts, dialogs] = await Promise.all(["contacts", "dialogs"].map(kind => load(kind, q, at)));
  if (!contacts.isComplete) {
    // Pages are not in the order of names, so the phone with exactly this name can be on a later one.
    const exact = (await get("contacts", { q: q.startsWith("sip:") ? q : "sip:" + q, at, limit: pageSize })).contacts;
    const key = contact => JSON.stringify([contact.aor, contact.contact, contact.callid]), known = new Set(contacts.records.map(key));
    contacts.records.push(...exact.filter(contact => !known.has(key(contact))));
  }
  if (q !== state.q || (isSelectedIn(id("results")) && shown === `${q} ${at} ${wanted}`)) return;
  shown = `${q} ${at} ${wanted}`;
  // The story stands below its record, and outlives it.
  id("found").append(story);
  id("results").replaceChildren(
    ...sorted(contacts.records, q, "aor", "contact").slice(0, wanted).map(contactRow),
    ...sorted(dialogs.records, q, "fromUri", "callid").slice(0, wanted).map(dialogRow));
  id("more").hidden = [contacts, dialogs].every(({ records, isComplete }) => isComplete && records.length <= wanted);
  const count = contacts.records.length + dialogs.records.length;
  if (!count && !isStore) {
    // What is gone or never arrived has a story, too.
    id("results").append(...[["aor", "phone"], ["callid", "call"]].map(([kind, noun]) =>
      html("button", { class: "record", ...choice(kind, q) }, html("span", {}, `Look for packets about the ${noun} “${q}”`))));
  }
  showChosen();
  update("found-title", count ? `Found ${number(count)}${contacts.isComplete && dialogs.isComplete ? "" : " and more"}` : `No phone and no call has “${q}”`);
}
const search = latest(find);

function holders(record) {
  if (isStore) return html("span");
  const parts = [html("span", { class: "good" }, "on " + record.nodes.map(nodeName).join(", "))];
  if (record.missing.length) parts.push(html("span", { class: "bad" }, " not on " + record.missing.map(nodeName).join(", ")));
  const unknown = cluster.nodes.filter(node => node.running && !record.nodes.includes(node.id) && !record.missing.includes(node.id));
  if (unknown.length) parts.push(html("span", { class: "dim" }, " unknown on " + unknown.map(node => node.name).join(", ")));
  for (const { node, fields } of record.differences ?? []) {
    parts.push(html("span", { class: "warn" }, ` ${nodeName(node)} differs: ${fields.join(", ")}`));
  }
  return html("span", { class: "holders" }, parts);
}

function contactRow(contact) {
  const left = contact.expires ? contact.expires - (state.at ?? cluster.to) : 0;
  const tag = contact.kv?._st, owner = cluster.tags.find(t => isTag(t.name, tag))?.nodes;
  return html(isStore ? "div" : "button", { class: "record", ...choice("aor", text(contact.aor)) },
    html("b", {}, text(contact.aor)), html("span", { class: "wide" }, text(contact.contact)), holders(contact),
    html("span", { class: "dim" }, contact.expires ? `expires in ${ago(left)}` : "never expires"),
    html("span", { class: "wide dim" }, text(contact.userAgent)), html("span", { class: "wide dim" }, "Call-ID " + text(contact.callid)),
    html("span", { class: "wide dim" }, tag ? `pinged with tag ${text(tag)}` + (owner?.length ? `, by ${owner.map(nodeTitle).join(", ")}` : "") : ""),
    contact.received ? html("span", { class: "received" }, html("span", { class: "dim" }, "behind NAT, reached at "), text(contact.received)) : null);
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
  const onclick = event => {
    // Selecting text ends with a click.
    if (isSelectedIn(event.currentTarget)) return;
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
    wanted = pageSize;
    state.aor = state.callid = null;
    remember();
    search();
    tell();
  }, 150);
});
id("search").addEventListener("submit", event => event.preventDefault());
id("more").addEventListener("click", () => {
  wanted += pageSize;
  search();
});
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

function showStory({ events: packets, repairs = [], cut }) {
  // Packets alone do not show which records a repaired server has, so "ignored" would be a guess.
  if (repairs.some(repair => repair.written)) {
    packets = packets.map(packet => ({ ...packet, changes: packet.changes.filter(change => change.action !== "ignored") }));
  }
  const events = packets.concat(repairs.map(repair => ({
    time: repair.time,
    changes: [{ node: nodeName(repair.node), subject: repair.kind, action: repairAction(repair), reason: repairReason(repair) }],
  }))).sort((a, b) => repairs.length && a.time - b.time);
  // Nodes without any packet about it are shown, too: that is why a phone is missing there.
  const others = cluster.nodes.length <= 6 && events.length ? cluster.nodes.map(node => node.name) : [];
  const names = [...new Set(events.flatMap(event => [event.source, event.destination, event.restarted, ...event.changes.map(c => c.node)]).concat(others))]
    .filter(Boolean).sort(compare);
  const heading = name => {
    const node = cluster.nodes.find(node => node.name === name);
    return node?.host ? nodeTitle(node.id) : name === "agent" ? "this agent" : "node " + name;
  };
  story.style.setProperty("--lanes", Math.max(1, names.length));
  story.replaceChildren(
    html("h3", {}, events.length ? `The story of ${state.aor ?? state.callid}` : "No packet is about it" + (cluster.live ? ` since ${clock(cluster.from)}` : "")),
    cut ? html("p", { class: "dim" }, "Earlier events are left out.") : "",
    cluster.live && events.length ? html("p", { class: "note" }, "Nodes send each change to all others. One of these packets is shown.") : "",
    html("div", { class: "ladder" },
      html("div", { class: "lanes" }, html("span"), html("div", {}, names.map(name => html("b", {}, heading(name))))),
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
    if (["found", "over"].includes(event.event)) setTimeout(refreshHistory, 1500);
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
    refreshRepairs();
    if (state.at !== null) return;
    refresh();
    refreshCounters();
  }, 3000);
  setInterval(() => document.hidden || refreshHistory(), 10000);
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
    refreshCounters();
    return search();
  }
  await Promise.all([refresh(), refreshRates()]);
  document.title = `Cluster: ${plural(cluster.nodes.length, "node")}`;
  refreshCounters();
  refreshRepairs();
  refreshHistory();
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
