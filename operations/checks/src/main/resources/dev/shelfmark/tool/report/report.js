(() => {
  const PAGE = 100;
  const SVG = "http://www.w3.org/2000/svg";
  const FINISHED = 1, COPYING = 2, DELETING = 4, GAP = 8;
  const byId = id => document.getElementById(id);
  const filter = byId("filter"), withFindings = byId("with-findings"), order = byId("order"), maps = byId("maps"), more = byId("more"), shown = byId("shown");

  // They come ordered by name, and sorting is stable.
  const PARTITIONS = TOPICS.flatMap(([[cluster, topic, topicId, deleted], partitions]) =>
    partitions.map(([partition, segments, bytes, findings, start, end, width, runs]) =>
      ({cluster, topic, topicId, deleted, partition, segments, bytes, findings, start, end, width, runs})));

  const count = (number, noun) => number.toLocaleString("en") + " " + noun + (number === 1 ? "" : "s");
  const name = row => row.topic + "-" + row.partition;
  const SEVERAL_CLUSTERS = new Set(PARTITIONS.map(row => row.cluster)).size > 1;
  const orders = {
    name: () => 0,
    bytes: (a, b) => b.bytes - a.bytes,
    segments: (a, b) => b.segments - a.segments,
    findings: (a, b) => b.findings - a.findings
  };
  let rows = [];
  let limit = PAGE;

  const size = bytes => {
    const units = ["B", "KiB", "MiB", "GiB", "TiB", "PiB", "EiB"];
    let unit = 0;
    for (; bytes >= 1024 && unit < units.length - 1; unit++) bytes /= 1024;
    return (unit ? bytes.toFixed(1) : bytes) + " " + units[unit];
  };

  const rect = (x, y, width, height, kind, title) => {
    const shape = document.createElementNS(SVG, "rect");
    shape.setAttribute("x", x);
    shape.setAttribute("y", y);
    shape.setAttribute("width", width);
    shape.setAttribute("height", height);
    shape.setAttribute("class", kind);
    const text = document.createElementNS(SVG, "title");
    text.textContent = title;
    shape.append(text);
    return shape;
  };

  const draw = (svg, row) => {
    let x = 0;
    const origin = BigInt(row.start), width = BigInt(row.width);
    for (const [cells, marks, epoch] of row.runs) {
      const from = origin + BigInt(x) * width, to = from + BigInt(cells) * width - 1n;
      const where = "offsets " + from + " to " + to + ", epoch " + epoch;
      if (marks & FINISHED && row.deleted) svg.append(rect(x, 0, cells, 20, "deleted", "left by a deleted topic: " + where));
      else if (marks & FINISHED) svg.append(rect(x, 0, cells, 20, epoch % 2 ? "odd" : "even", "uploaded: " + where));
      if (marks & COPYING) svg.append(rect(x, 0, cells, 10, "copying", "unfinished upload: " + where));
      if (marks & DELETING) svg.append(rect(x, 10, cells, 10, "deleting", "unfinished deletion: " + where));
      if (marks & GAP) svg.append(rect(x, 8, Math.max(cells, 1), 4, "gap", "gap: " + where));
      x += cells;
    }
    svg.setAttribute("viewBox", "0 0 " + Math.max(x, 1) + " 20");
  };

  const undrawn = new IntersectionObserver(entries => {
    for (const entry of entries) {
      if (entry.isIntersecting) {
        undrawn.unobserve(entry.target);
        draw(entry.target, entry.target.row);
      }
    }
  }, {rootMargin: "400px"});

  const element = (tag, className, text) => {
    const made = document.createElement(tag);
    made.className = className;
    made.textContent = text;
    return made;
  };

  const item = row => {
    const li = document.createElement("li");
    li.tabIndex = -1;
    const title = element("div", "name", name(row) + (SEVERAL_CLUSTERS ? " in cluster " + row.cluster : "")
      + (row.deleted ? " (deleted)" : ""));
    title.append(element("small", "", row.topicId));
    const map = document.createElement("div");
    const svg = document.createElementNS(SVG, "svg");
    svg.setAttribute("preserveAspectRatio", "none");
    svg.setAttribute("role", "img");
    svg.setAttribute("aria-label", row.segments
      ? name(row) + ": offsets " + row.start + " to " + row.end + ", " + count(row.segments, "segment")
      : name(row) + ": no segments");
    svg.row = row;
    undrawn.observe(svg);
    const ends = element("div", "ends", "");
    if (row.runs.length) ends.append(element("span", "", row.start), element("span", "", row.end));
    map.append(svg, ends);
    const facts = element("div", "facts", count(row.segments, "segment") + ", " + size(row.bytes));
    if (row.findings) facts.append(document.createElement("br"), element("b", "", count(row.findings, "finding")));
    li.append(title, map, facts);
    return li;
  };

  const render = () => {
    undrawn.disconnect();
    maps.replaceChildren(...rows.slice(0, limit).map(item));
    if (maps.firstChild) maps.firstChild.tabIndex = 0;
    more.hidden = rows.length <= limit;
    shown.textContent = Math.min(limit, rows.length) + " of " + rows.length + " shown, " + PARTITIONS.length + " in all";
  };

  const choose = () => {
    const words = filter.value.trim().toLowerCase().split(/\s+/).filter(Boolean);
    rows = PARTITIONS.filter(row => (!withFindings.checked || row.findings)
      && words.every(word => (name(row) + " " + row.topicId + " " + row.cluster).toLowerCase().includes(word)));
    rows.sort(orders[order.value]);
    limit = PAGE;
    render();
  };

  const move = (from, step) => {
    const next = step > 0 ? from.nextElementSibling : from.previousElementSibling;
    if (next) {
      from.tabIndex = -1;
      next.tabIndex = 0;
      next.focus();
    }
  };

  filter.addEventListener("input", choose);
  withFindings.addEventListener("change", choose);
  order.addEventListener("change", choose);
  more.addEventListener("click", () => {
    const first = limit;
    limit += PAGE;
    render();
    maps.children[first].focus();
  });
  maps.addEventListener("keydown", event => {
    const row = event.target.closest("li");
    if (row && (event.key === "ArrowDown" || event.key === "ArrowUp")) {
      event.preventDefault();
      move(row, event.key === "ArrowDown" ? 1 : -1);
    }
  });
  document.addEventListener("keydown", event => {
    if (event.key === "/" && document.activeElement !== filter) {
      event.preventDefault();
      filter.focus();
    } else if (event.key === "Escape" && document.activeElement === filter) {
      filter.value = "";
      choose();
    }
  });
  choose();
})();
