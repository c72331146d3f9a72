// A form's values, and the command arguments made from them. Nothing here touches the DOM.

/**
 * All values are text, and "" is not set. A name such as `meta/priority` belongs to the group
 * `meta`, and `op/2/timeout` to row 2 of the table `op`. A list of ids is separated by spaces.
 * @typedef {Record<string, string>} Values
 */

/** What the server sends in place of a secret. */
export const MASK = "********";
