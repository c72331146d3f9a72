// Signing in and out. The URL is left alone, so a link still leads to its view after signing in.

import { byId } from "./dom.js";
import { ask, keepSession, session } from "./node.js";

const SIGN_OUT_MS_MAX = 3000;
const REASON_KEY = "left";

/** @param {string} name */
const field = (name) =>
  /** @type {HTMLInputElement} */ (byId("sign-in").querySelector(`[name=${name}]`));

/** Resolve once there is a session. Show the form if there is none yet. */
export async function signedIn() {
  const why = sessionStorage.getItem(REASON_KEY) ?? "";
  sessionStorage.removeItem(REASON_KEY);
  if (session()) return;
  showForm(why);
  await new Promise((resolve) => {
    byId("sign-in").addEventListener("submit", async (event) => {
      event.preventDefault();
      if (await submit()) resolve(null);
    });
  });
  byId("door").hidden = true;
}

async function submit() {
  const who = { user: field("user").value, may_act: !field("wall").checked };
  field("enter").disabled = true;
  byId("refusal").textContent = "";
  const answer = await ask("sign-in", { ...who, password: field("password").value });
  field("enter").disabled = false;
  field("password").value = "";
  if (answer.token) keepSession({ ...who, token: answer.token });
  else showForm(answer.lines.join(" "));
  return Boolean(answer.token);
}

/** @param {string} why */
function showForm(why) {
  byId("door").hidden = false;
  byId("refusal").textContent = why;
  field("password").focus();
}

export async function signOut() {
  await ask("sign-out", {}, SIGN_OUT_MS_MAX);
  history.replaceState(null, "", location.pathname);
  leave("");
}

/**
 * Reload the page without a session, so that nothing of the cluster stays in it.
 * @param {string} why Shown in the form.
 */
export function leave(why) {
  keepSession(null);
  sessionStorage.setItem(REASON_KEY, why);
  location.reload();
}
