// The links from the status pages to the other views: editing, the graph, logs.

/** @import { Child } from "../core/dom.js" */

/** @type {Record<string, () => Child>} */
const OF_LISTS = {};

/** @type {Record<string, (name: string) => Child>} */
const OF_PAGES = {};

/** @param {"resources" | "nodes"} list */
export const listLinks = (list) => OF_LISTS[list]?.();

/** @type {(kind: string, name: string) => Child} */
export const pageLinks = (kind, name) => OF_PAGES[kind]?.(name);
