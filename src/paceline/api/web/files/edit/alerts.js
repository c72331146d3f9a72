// The forms of alerts: by email, to a webhook, and by a program.

import {
  byId,
  metaSections,
  pairsTable,
  pairsText,
  parameterSections,
  rulesNotice,
} from "./kind.js";
import { pairsIn, readOptions } from "./records.js";
import { assignments, changesOf, clause, ifAny, pairsOf, rowsOf, without } from "./values.js";

/** @typedef {import("./kind.js").Kind} Kind */
/** @typedef {import("./kind.js").Section} Section */
/** @typedef {import("./records.js").Alert} Alert */
/** @typedef {import("./records.js").Parameter} Parameter */
/** @typedef {import("./values.js").Values} Values */

const MAIL = "paceline:mail";
const WEBHOOK = "paceline:webhook";
const URL_OPTION = "secret-url";
const ID = { name: "id", label: "Name", help: "If this is empty, the cluster chooses one." };

/** @type {Parameter[]} */
const SHARED = [
  {
    name: "quiet",
    type: "time",
    shortdesc: "Send nothing for a problem that is resolved within this time.",
  },
  {
    name: "ca-file",
    is_advanced: true,
    shortdesc: "File on each node with the certificates to trust.",
  },
];

/**
 * The options of the built-in alerts, by their path.
 * @type {Map<string, Parameter[]>}
 */
const OPTIONS = new Map([
  [
    MAIL,
    [
      {
        name: "server",
        default: "localhost:25",
        shortdesc: "The mail server, as HOST or HOST:PORT.",
      },
      { name: "from", shortdesc: "The sender's address." },
      { name: "user", shortdesc: "The login at the mail server." },
      { name: "password", is_secret: true, shortdesc: "The password for that login." },
      {
        name: "tls",
        choices: ["none", "starttls", "implicit"],
        shortdesc: "If this is not set, it follows from the port and the login.",
      },
      ...SHARED,
    ],
  ],
  [
    WEBHOOK,
    [
      {
        name: URL_OPTION,
        is_required: true,
        is_secret: true,
        shortdesc: "The webhook's URL. It is treated as a password.",
      },
      {
        name: "format",
        choices: ["json", "text", "slack", "discord", "teams", "pagerduty", "opsgenie"],
        shortdesc: "If this is not set, it follows from the URL.",
      },
      { name: "key", is_secret: true, shortdesc: "The key for PagerDuty or Opsgenie." },
      { name: "proxy", is_advanced: true, shortdesc: "The URL of an HTTP proxy." },
      ...SHARED,
    ],
  ],
]);

/**
 * @param {string} path
 * @param {Values} pairs
 * @returns {Section[]}
 */
function optionSections(path, pairs) {
  const known = OPTIONS.get(path);
  if (known) return parameterSections("option", "option", known, pairs, (one) => !one.is_advanced);
  const help = "The program receives these as environment variables.";
  return [{ title: "Options", help, parts: [pairsTable("option", "option", pairs)] }];
}

/**
 * @param {string} path
 * @param {Values[]} rows
 * @returns {Section}
 */
function recipientsSection(path, rows) {
  const columns = [
    { name: "value", label: path === MAIL ? "Address" : "Recipient", isRequired: true },
  ];
  return { title: "Recipients", parts: [{ name: "recipient", noun: "recipient", columns, rows }] };
}

/**
 * @param {string} id
 * @param {Values[]} rows
 * @param {Values[]} before
 */
function recipientChanges(id, rows, before) {
  const ids = (/** @type {Values[]} */ some) => some.map((row) => row.id);
  return [
    ...ifAny(["alert", "recipient", "delete"], without(ids(before), ids(rows))),
    ...without(rows, before).map((row) => [
      ...["alert", "recipient", ...(row.id ? ["update", row.id] : ["add", id])],
      `value=${row.value}`,
    ]),
  ];
}

/** @param {string} value */
const pathField = (value) => ({
  name: "path",
  label: "Program",
  value,
  isRequired: true,
  help: "Its full path. It must exist on every node.",
});

/** @type {Kind} */
export const mail = {
  noun: "email alert",
  create: () => ({
    intro: "Send one email when something fails, and another when it recovers.",
    sections: [
      recipientsSection(MAIL, [{}]),
      ...optionSections(MAIL, {}),
      { title: "General", parts: [ID] },
    ],
    subject: ({ id }) => id,
    commands: (values) => [
      [
        ...["alert", "mail", ...rowsOf(values, "recipient").map((row) => row.value)],
        ...assignments({ ...pairsOf(values, "option"), id: values.id }),
      ],
    ],
  }),
};

/** @type {Kind} */
export const webhook = {
  noun: "webhook alert",
  create: () => ({
    intro: "Notify a chat or an on-call service when something fails, and when it recovers.",
    sections: [...optionSections(WEBHOOK, {}), { title: "General", parts: [ID] }],
    subject: ({ id }) => id,
    commands(values) {
      const { [URL_OPTION]: url = "", ...options } = pairsOf(values, "option");
      return [["alert", "webhook", url, ...assignments({ ...options, id: values.id })]];
    },
  }),
};

/** @type {Kind} */
export const program = {
  noun: "alert program",
  create: () => ({
    intro: "Run a program for each event in the cluster, once for each recipient.",
    sections: [
      { title: "General", parts: [{ name: "id", label: "Name", isRequired: true }, pathField("")] },
      recipientsSection("", []),
      ...optionSections("", {}),
    ],
    subject: ({ id }) => id,
    commands: (values) => [
      [
        ...["alert", "create", ...assignments({ path: values.path, id: values.id })],
        ...clause("options", assignments(pairsOf(values, "option"))),
      ],
      ...recipientChanges(values.id, rowsOf(values, "recipient"), []),
    ],
  }),
};

/** @param {Alert} one */
function alertItem({ id, path, recipients, instance_attributes }) {
  const whom = recipients.map(({ value }) => value).join(", ");
  const type = OPTIONS.has(path) ? path.replace("paceline:", "") : path;
  return {
    id,
    type,
    text: `${whom} ${pairsText(instance_attributes)}`,
    test: ["alert", "test", id],
  };
}

/** @type {Kind} */
export const alert = {
  noun: "alert",
  list: ({ alerts }) => alerts.map(alertItem),
  async edit({ alerts }, id) {
    const { path, recipients, instance_attributes, meta_attributes } = byId(alerts, id);
    const rows = recipients.map((one) => ({ id: one.id, value: one.value }));
    return {
      intro: rulesNotice(instance_attributes, meta_attributes),
      sections: [
        { title: "General", parts: OPTIONS.has(path) ? [] : [pathField(path)] },
        ...(path === WEBHOOK && !rows.length ? [] : [recipientsSection(path, rows)]),
        ...optionSections(path, pairsIn(instance_attributes[0])),
        ...metaSections((await readOptions()).alert, meta_attributes),
      ],
      commands: (values, before) => [
        ...ifAny(
          ["alert", "update", id],
          [
            ...(values.path === before.path ? [] : [`path=${values.path}`]),
            ...clause("options", changesOf(values, before, "option")),
            ...clause("meta", changesOf(values, before, "meta")),
          ],
        ),
        ...recipientChanges(id, rowsOf(values, "recipient"), rowsOf(before, "recipient")),
      ],
      removals: [{ label: "Delete", command: ["alert", "delete", id] }],
    };
  },
};
