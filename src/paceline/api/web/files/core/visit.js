// The state of each entry in the browser's history, so that the back button restores the view as it was left.

/**
 * @typedef {object} Visit
 * @property {number} scrollY
 * @property {number} height Of the view, in pixels.
 * @property {(place: Element) => boolean} refocus
 * @property {Set<string>} opened The keys of the open folds.
 */

const VISITS_MAX = 100;

/** @type {Map<string, Visit>} */
const visits = new Map();

/** Return the state of the current entry. */
export function visit() {
  if (!history.state?.visit) history.replaceState({ visit: crypto.randomUUID() }, "");
  const found = visits.get(history.state.visit) ?? {
    scrollY: 0,
    height: 0,
    refocus: () => false,
    opened: new Set(),
  };
  visits.set(history.state.visit, found);
  for (const oldest of [...visits.keys()].slice(0, -VISITS_MAX)) visits.delete(oldest);
  return found;
}
