// `#edit/KIND/ID`: the form for an existing element, with the pending edits applied.

import { formElements } from "./form.js";
import { readConfiguration, Unavailable } from "./records.js";
import { KINDS } from "./sections.js";
import { openEditing } from "./view.js";

/** `#edit/resource/ID` opens any of these. */
const RESOURCE_KINDS = ["resource", "fence-device", "group", "clone", "bundle"];

/** @type {import("../core/router.js").Open} */
export function open(place, { name }, signal) {
  const [wanted, ...rest] = name.split("/");
  const id = rest.join("/");
  const names = wanted === "resource" ? RESOURCE_KINDS : [wanted];
  return openEditing(place, `Edit ${id}`, async (rename) => {
    const configuration = await readConfiguration();
    for (const { kind, section } of KINDS.filter((one) => names.includes(one.name))) {
      const item = kind.list?.(configuration).find((one) => one.id === id);
      if (!item || !kind.edit) continue;
      const subject =
        item.name?.replace(/^./, (first) => first.toLowerCase()) ?? `${kind.noun} ${id}`;
      rename(`Edit ${subject}`);
      return formElements(
        await kind.edit(configuration, id),
        { verb: "Change", subject, section },
        signal,
      );
    }
    throw new Unavailable(
      `The configuration has no ${wanted} \`${id}\`, or a pending edit deletes it.`,
    );
  });
}
