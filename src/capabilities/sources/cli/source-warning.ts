/** Warns that a ManifestSource will undo a change that a command makes to its project. */
import { sourceAnnotation } from "#api/rules/manifests/plan-prune.ts";
import { ignoreForbidden } from "#capabilities/compose/contract/apply/live-objects.ts";
import type { ObjectSession } from "#cli/objects/object-session.ts";
import type { PlainObject } from "#cli/objects/plain-object.ts";
import { ApiClient } from "#client/api-client.ts";
import { manifestSourceResource } from "../contract/manifest-source.ts";

export async function warnOfSource({ api, io }: ObjectSession, changed: readonly PlainObject[]): Promise<void> {
  for (const key of new Set(changed.flatMap(({ metadata }) => metadata.annotations?.[sourceAnnotation] ?? []))) {
    const [namespace = "", name = ""] = key.split("/");
    const query = { namespace, fieldSelector: `metadata.name=${name}` };
    const sources = await ignoreForbidden(new ApiClient(api).list(manifestSourceResource, query));
    // A user who may not read the source gets the warning, too.
    if (sources?.items.length === 0) continue;
    const { suspend, folder: place = "git" } = sources?.items[0]?.spec ?? {};
    const when = suspend === true ? "when it is no longer suspended" : "in its next round";
    io.err(
      `Warning: the ManifestSource ${key} applies this project from ${place}, and takes this change back ${when}: change the file there, or keep the source's spec.suspend set\n`,
    );
  }
}
