// The types of the server's records. The originals are in display/overview/records.py and api/web/site.py.
// Times are milliseconds since 1970, and 0 where unknown.

/** @typedef {"broken" | "busy" | "warning" | "well" | "off"} Level */
/** @typedef {{kind: string, name: string}} Subject */
/** @typedef {{label: string, command: string}} Choice */
/** @typedef {{label: string, choices: Choice[], is_harsh: boolean}} Offer */
/** @typedef {{text: string, command: string, warning: string, is_first?: boolean}} Remedy */

/**
 * The answer to a request. `status` is the HTTP status, or 0 if no answer came.
 * @template [T=any]
 * @typedef {{status: number, is_ok: boolean, lines: string[], record: T} & Record<string, any>} Told
 */

/**
 * @typedef {object} Concern A problem.
 * @property {string} id
 * @property {Subject} subject
 * @property {Level} level
 * @property {string} what
 * @property {string} why
 * @property {string} impact
 * @property {string} title
 * @property {number} since_ms
 * @property {number} down_since_ms
 * @property {Offer | null} offer
 * @property {(Offer | null)[]} remedy_offers
 * @property {string[]} evidence
 * @property {Remedy[]} remedies
 * @property {Concern[]} consequences
 * @property {string} [root] The id of the problem that explains this one.
 * @property {{until_ms: number, note: string} | null} acknowledged
 */

/**
 * @typedef {object} Item A resource on one node, or on none.
 * @property {string} name
 * @property {string} state
 * @property {Level} level
 * @property {string} agent
 * @property {string} parent Its group, clone or bundle.
 * @property {number} fail_count
 * @property {number} since_ms
 * @property {boolean} [is_folded] Its service's row says all about it.
 * @property {string} [label] Its name as a part of its service.
 */

/**
 * @typedef {object} ServiceRow
 * @property {string} name
 * @property {Level} level
 * @property {string} state
 * @property {string[]} addresses
 * @property {string[]} nodes
 * @property {string} check
 * @property {string} failover The node that it can fail over to, or a word in its place.
 */

/**
 * @typedef {object} Column A node and what runs there.
 * @property {string} name
 * @property {string} kind
 * @property {string} state
 * @property {Level} level
 * @property {boolean} is_coordinator
 * @property {boolean} is_responding
 * @property {number} until_ms
 * @property {Item[]} items
 */

/** @typedef {{name: string, time_ms: number, level: Level, what: string, outcome: string}} Happening */

/**
 * @typedef {object} Overview
 * @property {string} cluster
 * @property {string} node The node that answered.
 * @property {Level} level
 * @property {string} headline
 * @property {string[]} facts
 * @property {Concern[]} concerns
 * @property {Column[]} columns
 * @property {Item[]} inactive
 * @property {Happening[]} happenings
 * @property {{service: string, level: Level, text: string, caveat?: string}[]} failovers
 * @property {ServiceRow[]} [services]
 * @property {string[]} [failover_warnings]
 * @property {string[]} [caveats]
 * @property {boolean} is_read_only ACLs allow the user no change.
 */

/**
 * @typedef {object} Row An operation (with `resource` and `node`) or an event (with `incident`).
 * @property {number} time_ms
 * @property {number} took_ms
 * @property {Level} level
 * @property {string} what
 * @property {string} said
 * @property {string} resource
 * @property {string} node
 * @property {string} incident
 */

/** @typedef {{title: string, form: "prose" | "listing" | "rows" | "scale", lines: string[], rows: Row[], is_folded: boolean}} Section */
/** @typedef {{title: string, state: string, level: Level, sections: Section[], offers: Offer[], incident: string}} Detail */
/** @typedef {{address: string, port: number, overview: Overview}} Neighbour */

export {};
