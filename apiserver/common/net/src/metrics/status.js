"use strict";
// Polls /metrics and shows the differences between scrapes, and polls /debug/top. Text from the server
// only ever becomes text nodes.

const POLL_MS = 2000;
// Rates and histograms cover this many intervals.
const WINDOW = 5;
const scrapes = [];

/** Maps each metric name to its samples. */
function parse(text) {
  const metrics = new Map();
  for (const line of text.split("\n")) {
    const match = /^([a-z_]\w*)(?:\{(.*)\})? (\S+)$/.exec(line);
    if (!match) continue;
    if (!metrics.has(match[1])) metrics.set(match[1], []);
    metrics.get(match[1]).push({ labels: match[2] ?? "", value: Number(match[3]) });
  }
  return metrics;
}

function label(sample, name) {
  return new RegExp(`(?:^|,)${name}="([^"]*)"`).exec(sample.labels)?.[1];
}

/** The latest sums of a metric by the value of one label; `undefined` collects all. */
function sums(scrape, name, by) {
  const result = new Map();
  for (const sample of scrape.metrics.get(name) ?? []) {
    const key = by && label(sample, by);
    result.set(key, (result.get(key) ?? 0) + sample.value);
  }
  return result;
}

function current(name) {
  return sums(scrapes.at(-1), name).get(undefined);
}

/** Per-second increases of a counter over the window. */
function rates(name, by) {
  const [first, last] = [scrapes[0], scrapes.at(-1)];
  const seconds = (last.time - first.time) / 1000;
  const before = sums(first, name, by);
  const rate = (key, value) => (seconds ? Math.max(0, value - (before.get(key) ?? 0)) / seconds : 0);
  return new Map([...sums(last, name, by)].map(([key, value]) => [key, rate(key, value)]));
}

function rate(name) {
  return rates(name).get(undefined) ?? 0;
}

function count(value) {
  return value.toLocaleString("en", { maximumFractionDigits: value < 10 ? 1 : 0 });
}

function bytes(value) {
  const power = Math.min(4, Math.floor(Math.log2(Math.max(1, value)) / 10));
  return `${count(value / 1024 ** power)} ${["B", "KiB", "MiB", "GiB", "TiB"][power]}`;
}

function duration(seconds) {
  if (seconds === Infinity) return "∞";
  const [factor, unit] = seconds < 0.001 ? [1e6, "µs"] : seconds < 1 ? [1e3, "ms"] : [1, "s"];
  return `${count(seconds * factor)} ${unit}`;
}

function age(seconds) {
  const [size, unit] = [[86400, "days"], [3600, "h"], [60, "min"]].find(([size]) => seconds >= 2 * size) ?? [1, "s"];
  return `${Math.floor(Math.max(0, seconds) / size)} ${unit}`;
}

function element(tag, className, ...children) {
  const made = document.createElement(tag);
  made.className = className;
  made.append(...children);
  return made;
}

/** A row is `{name, values, share}`; `share`, from 0 to 1, draws a bar. */
function table(rows) {
  return element("table", "", ...rows.map(({ name, values, share }) => {
    const cells = [element("td", "", name), ...values.map((text) => element("td", "number", text))];
    if (share !== undefined) {
      const bar = element("div", "bar");
      bar.style.width = `${Math.min(1, share) * 100}%`;
      cells.push(element("td", "track", bar));
    }
    return element("tr", "", ...cells);
  }));
}

function show(id, ...children) {
  document.getElementById(id).replaceChildren(...children);
}

function showTable(id, rows, whenEmpty) {
  show(id, rows.length ? table(rows) : element("p", "dim", whenEmpty));
}

function showHistogram(id, name) {
  const cumulative = [...rates(`${name}_bucket`, "le")]
    .map(([bound, below]) => ({ bound: bound === "+Inf" ? Infinity : Number(bound), below }))
    .sort((one, other) => one.bound - other.bound);
  const total = cumulative.at(-1)?.below ?? 0;
  if (!total) return showTable(id, [], "Nothing in the last seconds.");
  const shares = cumulative.map(({ below }, at) => (below - (cumulative[at - 1]?.below ?? 0)) / total);
  const isUsed = (share) => share > 1e-9;
  const rows = cumulative.map(({ bound }, at) => ({
    name: `≤ ${duration(bound)}`, values: [`${count(shares[at] * 100)}%`], share: shares[at],
  }));
  const quantile = (q) => duration(cumulative.find(({ below }) => below >= q * total).bound);
  show(id, element("p", "dim", `${count(total)}/s, median ≤ ${quantile(0.5)}, p99 ≤ ${quantile(0.99)}`),
    table(rows.slice(shares.findIndex(isUsed), shares.findLastIndex(isUsed) + 1)));
}

function showRates() {
  const tiles = [
    ["Kubernetes requests/s", rate("apiserver_request_total")],
    ["etcd requests/s", rate("grpc_server_started_total")],
    ["Revisions/s", rate("etcd_debugging_mvcc_current_revision")],
    ["Watch events/s", rate("apiserver_watch_events_total") + rate("etcd_debugging_mvcc_events_total")],
    ["Open watches", (current("apiserver_longrunning_requests") ?? 0) +
      (current("etcd_debugging_mvcc_watcher_total") ?? 0)],
    ["Connections", current("mainstay_client_connections") ?? 0],
  ];
  show("rates", ...tiles.map(([name, value]) =>
    element("div", "tile", element("span", "dim", name), element("strong", "", count(value)))));
}

function showLimits() {
  showTable("limits", [
    ["Memory budget", current("mainstay_memory_used_bytes"), current("mainstay_memory_budget_bytes")],
    ["Quota of the store", current("etcd_mvcc_db_total_size_in_bytes"), current("etcd_server_quota_backend_bytes")],
  ].filter(([, , limit]) => limit).map(([name, used, limit]) => ({
    name, values: [`${bytes(used)} of ${bytes(limit)}`], share: used / limit,
  })), "There is no memory budget and no quota.");
}

function showBackups() {
  const interval = current("mainstay_backup_interval_seconds");
  if (!interval) return showTable("backups", [], "This member has no scheduled backups.");
  const { serverSeconds } = scrapes.at(-1);
  const ago = (time) => (time ? `${age(serverSeconds - time)} ago` : "none yet");
  const last = current("mainstay_backup_last_success_timestamp_seconds");
  const archived = current("mainstay_archive_last_success_timestamp_seconds");
  const isLate = serverSeconds - last > 2 * interval;
  showTable("backups", [
    { name: `Last backup (every ${age(interval)})`, values: [element("span", isLate ? "bad" : "", ago(last))] },
    ...(archived === undefined ? [] : [{ name: "WAL archive last up to date", values: [ago(archived)] }]),
    { name: "Failed backups", values: [count(current("mainstay_backup_failures_total"))] },
  ]);
}

function showStore({ members = [], prefixes }) {
  const external = "The store is external.";
  showTable("members", members.map((member) => ({
    name: `${member.name || member.id}${member.isLocal ? " (this one)" : ""}`,
    values: [
      member.role,
      member.isConnected ? "connected" : "unreachable",
      `lag ${member.lagRevisions === null ? "unknown" : count(member.lagRevisions)}`,
    ],
  })), external);
  const sizes = [
    ["Files of the store", "mainstay_store_disk_bytes"],
    ["Live keys and values", "mainstay_store_live_bytes"],
    ["Free on the file system", "mainstay_disk_available_bytes"],
  ].filter(([, name]) => current(name) !== undefined)
    .map(([name, metric]) => ({ name, values: [bytes(current(metric))] }));
  const written = { name: "WAL writes", values: [`${bytes(rate("etcd_disk_wal_write_bytes_total"))}/s`] };
  showTable("disk", sizes.length ? [...sizes, written] : [], external);
  showTable("prefixes", (prefixes ?? []).map((one) => ({
    name: one.prefix, values: [`${count(one.keys)} keys`, bytes(one.bytes)], share: one.bytes / prefixes[0].bytes,
  })), prefixes ? "No keys." : "Not available here.");
}

function showCertificates({ now, certificates, nextSteps }) {
  showTable("certificates", [
    ...certificates.toSorted((one, other) => one.expires - other.expires).map(({ file, expires }) => ({
      name: file, values: [expires > now ? `${age(expires - now)} left` : element("span", "bad", "expired")],
    })),
    ...nextSteps.map((command) => ({ name: `A rotation is in progress. Next: ${command}`, values: [] })),
  ], "There are none.");
}

function showState(problem) {
  const state = document.getElementById("state");
  state.textContent = problem ?? `serving, updated at ${new Date().toLocaleTimeString()}`;
  state.className = problem ? "bad" : "dim";
}

function render(summary) {
  const builds = (scrapes.at(-1).metrics.get("mainstay_build_info") ?? [])
    .map((build) => `${label(build, "version")}, commit ${label(build, "commit")}`);
  const controllers = [...sums(scrapes.at(-1), "mainstay_controllers_state", "state")]
    .filter(([, holds]) => holds).map(([state]) => `built-in controllers ${state}`);
  show("identity", [...builds, ...controllers, `${bytes(current("process_resident_memory_bytes") ?? 0)} of memory`].join(", "));
  show("warnings", ...summary.warnings.map((text) => element("p", "bad", text)));
  showRates();
  showLimits();
  showBackups();
  showHistogram("kubernetes-latency", "apiserver_request_duration_seconds");
  showHistogram("etcd-latency", "grpc_server_handling_seconds");
  showHistogram("wal-latency", "etcd_disk_wal_fsync_duration_seconds");
  showTable("cores", [...rates("mainstay_core_busy_seconds_total", "core")].map(([core, share]) => ({
    name: `core ${core}`, values: [`${count(share * 100)}%`], share,
  })), "Not available here.");
  showStore(summary);
  showCertificates(summary);
  showState(summary.state !== "serving" ? summary.state.replaceAll("-", " ")
    : summary.warnings.length ? "serving, with warnings" : undefined);
}

function topTable({ by: [by], rows, omittedRows }, seconds) {
  const over = (format) => (value) => (seconds ? `${format(value / seconds)}/s` : format(value));
  const cpu = (value) => (seconds ? `${count((100 * value) / seconds)}%` : duration(value));
  const columns = [
    ["CPU", "cpuSeconds", cpu], ["Requests", "requests", over(count)],
    ["Received", "receivedBytes", over(bytes)], ["Sent", "sentBytes", over(bytes)],
    ["Written", "writtenBytes", over(bytes)], ["Watches", "watches", count], ["Stored", "storedBytes", bytes],
  ];
  const made = table(rows.map((row) => ({
    name: row[by] || "-", values: columns.map(([, field, format]) => (field in row ? format(row[field]) : "")),
  })));
  const title = { user: "User", agent: "User agent", resource: "Resource" }[by];
  const headings = columns.map(([name, field]) => (rows.some((row) => field in row) ? name : ""));
  made.prepend(element("tr", "", ...[omittedRows ? `${title} (${count(omittedRows)} more)` : title, ...headings]
    .map((text) => element("th", "", text))));
  return made;
}

async function pollTop() {
  const [seconds, sort] = ["period", "sort"].map((id) => document.getElementById(id).value);
  try {
    const report = await (await get(`debug/top?seconds=${seconds}&sort=${sort}&limit=8`)).json();
    show("top", ...report.tables.map((one) => topTable(one, Number(seconds) && report.seconds)));
  } catch (error) {
    const isRefused = /^HTTP 40[134]$/.test(error.message);
    show("top", element("p", "dim", isRefused
      ? "This needs permission for /debug/top, and is not on metrics listeners."
      : `Not available: ${error.message}`));
    if (isRefused) return;
  }
  setTimeout(pollTop, POLL_MS);
}

/** `target` is relative to the page, which may be behind a proxy's prefix. */
async function get(target) {
  const response = await fetch(target, { signal: AbortSignal.timeout(10000) });
  if (!response.ok) throw new Error(`HTTP ${response.status}`);
  return response;
}

async function poll() {
  try {
    const response = await get("metrics");
    // Ages must not depend on the browser's clock.
    const serverSeconds = (Date.parse(response.headers.get("date")) || Date.now()) / 1000;
    const text = await response.text();
    const time = performance.now();
    const summary = await (await get("metrics?view=summary")).json();
    // Only the summary has the load of the Kubernetes API on every listener.
    scrapes.push({ metrics: new Map([...parse(text), ...parse(summary.metrics)]), time, serverSeconds });
    scrapes.splice(0, scrapes.length - WINDOW - 1);
    render(summary);
  } catch (error) {
    showState(`cannot reach the server, the figures are stale: ${error.message}`);
  }
  setTimeout(poll, POLL_MS);
}

if (location.hash === "#total") document.getElementById("period").value = "0";
poll();
pollTop();
