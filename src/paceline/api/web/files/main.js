// The entry point: sign in, follow the cluster, and open the view that the URL names.

import { byId } from "./core/dom.js";
import { showFreshness } from "./core/freshness.js";
import { follow } from "./core/live.js";
import { startNavigation } from "./core/navigation.js";
import { mayChange, session } from "./core/node.js";
import { address, loadView, startRouter } from "./core/router.js";
import { signedIn, signOut } from "./core/sign-in.js";

const FRESHNESS_MS = 250;

await signedIn();
byId("inside").hidden = false;
byId("user").textContent = session()?.user ?? "";
byId("sign-out").addEventListener("click", signOut);
startNavigation();

// The view is fetched while the node computes the first overview, and opened after that.
loadView(address().kind);
let isStarted = false;
follow(() => {
  if (!isStarted) {
    startRouter();
    if (mayChange()) import("./change/bar.js").then((bar) => bar.startBar());
  }
  isStarted = true;
  showFreshness();
});
showFreshness();
setInterval(showFreshness, FRESHNESS_MS);
document.addEventListener("visibilitychange", showFreshness);
