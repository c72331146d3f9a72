// The records of `config batch` (commands/config/proposal.py) and of the requests in api/web/changing.py.

/** @typedef {{severity: string, code: string, message: string, advice: string, facts: [string, string][], is_forceable: boolean}} Report */
/** @typedef {{path: string, before: string | null, after: string | null, is_explained: boolean}} ChangedValue */
/** @typedef {{done: string, planned: string}} Intent */
/** @typedef {{change: "added" | "removed" | "changed", kind: string, name: string, values: ChangedValue[], intents: Intent[]}} ChangedThing */
/** @typedef {{time_ms: number, user: string, client: string, node: string, things: ChangedThing[]}} ConfigChange */
/** @typedef {{message: string, change: ConfigChange | null, command: number | null}} Conflict */

/**
 * @typedef {object} Result
 * @property {number} epoch Of the configuration that the change was played on.
 * @property {{line: string, reports: Report[]}[]} commands Up to the first that failed.
 * @property {Conflict[]} conflicts
 * @property {ChangedThing[]} differences
 * @property {string[]} stopped_first
 * @property {string[]} forecast
 * @property {Report[]} reports
 */

/** @typedef {{id: number, title: string, lines: string[]}} Edit */
/** @typedef {{id: number, title: string, line: string}} Running */

/**
 * @typedef {object} Pending
 * @property {Edit[]} edits
 * @property {{titles: string[], epochs: number[]} | null} applied
 * @property {boolean} is_applying
 * @property {Running[]} running
 */

export {};
