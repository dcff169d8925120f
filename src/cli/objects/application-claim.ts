/** Lets the commands for a claim take `app/NAME` in its place. */

import type { Command } from "commander";
import { isBoardClaim } from "#api/rules/applications/board-claim.ts";
import type { Application } from "#api/rules/applications/find-applications.ts";
import { UsageError } from "#lib/errors.ts";
import { parseApplications } from "./application-words.ts";
import { findNamed } from "./find-named-applications.ts";
import type { Flags, Open } from "./object-options.ts";

/** Covers each command below `command` whose first argument is called `claim`. Call it once they are all registered. */
export function acceptApplicationAsClaim(command: Command, open: Open): void {
  for (const below of command.commands) acceptApplicationAsClaim(below, open);
  if (command.registeredArguments[0]?.name() !== "claim") return;
  // This follows the command's own hook, which reads KUBECONFIG.
  command.hook("preAction", async () => {
    const [word] = command.processedArgs;
    if (typeof word !== "string" || !word.includes("/")) return;
    const flags = command.opts<Flags>();
    const named = parseApplications(await open(flags), [word], flags);
    const [application] = named === undefined ? [] : await findNamed(named);
    if (application === undefined) return;
    const { namespace, name } = chooseOnlyClaim(application);
    command.processedArgs[0] = name;
    command.setOptionValue("namespace", namespace);
  });
}

/** Throws `UsageError` unless the application has exactly one claim. */
export function chooseOnlyClaim(application: Application): { readonly namespace: string; readonly name: string } {
  const { namespace, parts, shared } = application;
  const [name, ...others] = [...parts, ...shared.map(({ object }) => object)]
    .filter(({ kind, metadata }) => kind === "PersistentVolumeClaim" && !isBoardClaim(metadata.name))
    .flatMap(({ metadata }) => metadata.name ?? []);
  if (name === undefined)
    throw new UsageError(
      `the application ${application.name} has no claim: use \`bramble cp\` for a container's own files`,
    );
  if (others.length > 0)
    throw new UsageError(
      `the application ${application.name} has several claims: name one of ${[name, ...others].join(", ")}, with -n ${namespace}`,
    );
  return { namespace, name };
}
