/** Runs each ManifestSource once in its interval. The code that does the work is loaded with the first source. */

import { type Controller, done, type Outcome } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { defineController, watch } from "#client/define-controller.ts";
import { acceptAnnotation, syncAnnotation } from "../contract/annotations.ts";
import { type ManifestSource, manifestSourceResource } from "../contract/manifest-source.ts";
import { ownAccount } from "./own-account.ts";
import type { SourcePorts } from "./ports.ts";
import type { SourceSync } from "./source-sync.ts";

export function manifestSourceController(context: ControllerContext, ports: SourcePorts): Controller {
  const sources = context.informers.for(manifestSourceResource);
  const syncs = new Map<string, SourceSync>();

  async function reconcile(key: string, signal: AbortSignal): Promise<Outcome> {
    const cached = sources.cache.get(key);
    const source = cached && (await ownAccount(context.client, cached, signal));
    const isActive = source !== undefined && source.metadata.deletionTimestamp === undefined;
    if (!isActive || syncs.get(key)?.uid !== source.metadata.uid) {
      await syncs.get(key)?.close();
      syncs.delete(key);
    }
    if (!isActive) return done;
    const { SourceSync } = await import("./source-sync.ts");
    const sync = syncs.get(key) ?? (await SourceSync.open(context, ports, source, signal));
    syncs.set(key, sync);
    return sync.run(source, signal);
  }

  return defineController(context, {
    name: "manifest-source",
    // Reconcile in parallel, so that a repository that does not answer cannot block the others.
    concurrency: 8,
    // The controller ignores its own status writes, because each wake-up costs a request to the repository.
    watches: [
      watch(sources, (change) =>
        change.type === "updated" && syncKey(change.old) === syncKey(change.object) ? [] : [change.key],
      ),
    ],
    reconcile,
  });
}

function syncKey({ metadata: { uid, generation, annotations, deletionTimestamp } }: ManifestSource): string {
  return `${uid} ${generation} ${deletionTimestamp} ${annotations?.[acceptAnnotation]} ${annotations?.[syncAnnotation]}`;
}
