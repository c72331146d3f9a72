// `#certificate`: each node's certificate for the web UI, and the form of `pcs pcsd certkey import`.

import { runNow } from "../change/run.js";
import { showRecord } from "../checks/reading.js";
import { make } from "../core/dom.js";
import { mayChange } from "../core/node.js";
import { heading, sign } from "../core/parts.js";

/** @typedef {{names: string[], issuer: string, ends_ms: number}} Certificate */
/** @typedef {{node: string, certificate: Certificate | null, urls: string[], warning: string}} OfNode */

const COMMAND = ["pcsd", "certkey"];

/** @type {import("../core/router.js").Open} */
export function open(place) {
  const nodes = make("div");
  const refresh = () => showRecord(nodes, [...COMMAND, "show", "--json"], nodeList);
  const about =
    "With a certificate from a CA that they trust, browsers do not warn about this page.";
  const parts = [heading("Web certificate"), make("p.why", about), nodes];
  place.append(make("div.certificate", parts, mayChange() && form(refresh)));
  refresh();
}

/** @param {{nodes: OfNode[]}} record */
function nodeList({ nodes }) {
  /** @param {OfNode} each */
  const row = ({ node, certificate, urls, warning }) =>
    make(
      "li",
      sign(warning ? "warning" : certificate ? "well" : "off"),
      make(
        "div",
        make("p.what", node),
        warning && make("p", warning),
        (certificate || !warning) && make("p.why", summary(certificate)),
        urls.map((href) => make("p", make("a", { href }, href))),
      ),
    );
  return make("div.card.list", make("ul", nodes.map(row)));
}

/** @param {Certificate | null} certificate */
function summary(certificate) {
  if (!certificate) return "It uses the cluster's certificate.";
  const { names, issuer, ends_ms } = certificate;
  const end = new Date(ends_ms).toLocaleDateString(undefined, { dateStyle: "long" });
  return `For ${names.join(", ")}. Issued by ${issuer}, and valid until ${end}.`;
}

/** @param {() => unknown} refresh */
function form(refresh) {
  const files = ["chain", "key"].map((name) =>
    make("input", { type: "file", name, required: true }),
  );
  const all = make("input", { type: "checkbox", checked: true });
  const whole = make(
    "form.card.padded",
    { submit },
    make("label", "Certificate, followed by its chain (PEM)", files[0]),
    make("label", "Private key, without a passphrase (PEM)", files[1]),
    make("label.check", all, "On all nodes"),
    make(
      "div.toolbar",
      make("button.primary", "Install"),
      make("button.harsh", { type: "button", click: () => run("Remove", "remove", []) }, "Remove"),
    ),
  );

  /** @type {(verb: string, word: string, answers: string[]) => Promise<void>} */
  async function run(verb, word, answers) {
    const title = `${verb} the web certificate on ${all.checked ? "all nodes" : "this node"}`;
    const words = [...COMMAND, word, ...(all.checked ? ["--all"] : [])];
    if ((await runNow({ title, verb, words, answers }))?.is_ok) whole.reset();
    refresh();
  }

  /** @param {Event} event */
  async function submit(event) {
    event.preventDefault();
    const texts = files.map((each) => each.files?.[0].text() ?? "");
    run("Install", "import", await Promise.all(texts));
  }
  return [make("h2", "Install or remove"), whole];
}
