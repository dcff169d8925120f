/** Says in plain words who has changed the fields that an apply cannot take, and how to go on. Pure. */
import type { ApiError } from "#api/api-error.ts";
import { changedByAnnotation } from "#api/rules/deployment/names.ts";
import { listContainers } from "#api/rules/template-containers.ts";
import { toOneLine } from "#lib/one-line.ts";
import type { PlainObject } from "./plain-object.ts";

const dashboardManager = "bramble-dashboard";

export function explainConflict(error: ApiError, live: PlainObject | undefined, manifest: PlainObject): string {
  const causes = error.details?.causes ?? [];
  const sentences = causes.flatMap(
    ({ field = "", manager }) => (manager && live && describeChange(field, manager, live, manifest)) || [],
  );
  if (sentences.length === 0 || sentences.length < causes.length)
    return `${error.message}; take the fields over with --force-conflicts, or leave them out of the manifest`;
  const changes = toOneLine(sentences.join("; "), 2_000);
  return `${changes}. To keep that, make the same change in your file. To overwrite it, run the command again with --force-conflicts`;
}

/** Undefined for a field that is no image, unless the dashboard has set it. No other value is shown: it may be secret. */
function describeChange(field: string, manager: string, live: PlainObject, manifest: PlainObject): string | undefined {
  const [, container, rest] = /ontainers\[name="([^"]+)"\]\.(.*)$/.exec(field) ?? [];
  const author = container === undefined ? undefined : findAuthor(manager, live);
  const how = manager === dashboardManager ? "in the dashboard" : `with ${manager}`;
  const origin = author === undefined ? how : `${how} by ${author}`;
  if (rest === "image") {
    const findImage = ({ spec }: PlainObject) => listContainers(spec).find(({ name }) => name === container)?.image;
    const now = findImage(live);
    return now && `the image of ${container} was changed to ${now} ${origin}, but your file has ${findImage(manifest)}`;
  }
  if (manager !== dashboardManager) return undefined;
  const [, variable] = /^env\[name="([^"]+)"\]/.exec(rest ?? "") ?? [];
  return `${variable === undefined ? field.slice(1) : `the variable ${variable} of ${container}`} was changed ${origin}`;
}

/** The fleet records only the last author of a template. That is the manager's only if nobody else has written since. */
function findAuthor(manager: string, { metadata }: PlainObject): string | undefined {
  const writes = (metadata.managedFields ?? []).filter((entry) => entry["subresource"] === undefined);
  const timeOf = (entry: (typeof writes)[number]) => String(entry["time"] ?? "");
  const own = writes.find((entry) => entry.manager === manager);
  const isLast = own !== undefined && writes.every((entry) => timeOf(entry) <= timeOf(own));
  return isLast ? metadata.annotations?.[changedByAnnotation] : undefined;
}
