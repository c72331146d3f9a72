// The entry point: sign in, follow the cluster, and open the view that the URL names.

import { byId } from "./core/dom.js";
import { showFreshness } from "./core/freshness.js";
import { follow, live } from "./core/live.js";
import { startNavigation } from "./core/navigation.js";
import { mayChange, session } from "./core/node.js";
import { address, loadView, openView, startRouter } from "./core/router.js";
import { signedIn, signOut } from "./core/sign-in.js";

const FRESHNESS_MS = 250;

await signedIn();
byId("inside").hidden = false;
byId("sign-out").addEventListener("click", signOut);
startNavigation();

// The view is fetched while the node computes the first overview, and opened after that.
loadView(address().kind);
/** @type {boolean | null} */
let couldChange = null;
let hasBar = false;
follow(() => {
  if (couldChange === null) startRouter();
  else if (couldChange !== mayChange()) openView();
  couldChange = mayChange();
  if (couldChange && !hasBar) import("./change/bar.js").then((bar) => bar.startBar());
  hasBar ||= couldChange;
  byId("pending").hidden = !couldChange;
  byId("user").textContent =
    `${session()?.user}${live.overview && !couldChange ? " (read-only)" : ""}`;
  showFreshness();
});
showFreshness();
setInterval(showFreshness, FRESHNESS_MS);
document.addEventListener("visibilitychange", showFreshness);
