import type { CommandSet } from "#cli/command-set.ts";
import type { ObjectSession } from "#cli/objects/object-session.ts";
import type { PlainObject } from "#cli/objects/plain-object.ts";

export const sourceCommands: CommandSet = {
  extend: () => ({
    readKustomization: async (folder, warn) =>
      (await import("./kustomize/read-kustomization.ts")).readKustomization(folder, warn),
  }),
};

export async function warnOfSource(session: ObjectSession, changed: readonly PlainObject[]): Promise<void> {
  await (await import("../cli/source-warning.ts")).warnOfSource(session, changed);
}
