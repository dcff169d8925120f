/** `bramble delete app`: lists what goes, and asks about the data. */

import { isBoardClaim } from "#api/rules/applications/board-claim.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { summarizeClaims } from "#api/rules/volumes/per-board-claims.ts";
import { withoutServerWarnings } from "#api/typed-requests.ts";
import { describeWayBack } from "#capabilities/volumes/contract/restore-command.ts";
import type { DeleteApplicationFlags, NamedApplications } from "#cli/objects/application-words.ts";
import { UsageError } from "#lib/errors.ts";
import { type DeletionPlan, deleteApplication, planDeletion } from "../contract/deletion.ts";
import { findKeptSecret } from "../contract/kept-secret.ts";
import { confirm, printWarnings, readNamed } from "./named-applications.ts";

export async function deleteApplications(named: NamedApplications, flags: DeleteApplicationFlags): Promise<void> {
  const { session } = named;
  const { io } = session;
  if (
    flags.all ||
    flags.selector !== undefined ||
    flags.cascade !== "background" ||
    flags.force ||
    flags.gracePeriod !== undefined
  )
    throw new UsageError("--all, -l, --cascade, --force and --grace-period are not for applications: leave them out");
  for await (const application of readNamed(named, flags.ignoreNotFound)) {
    const { name, namespace } = application;
    // The plan lists every kind, and the API's warnings of deprecated ones do not concern the user.
    const plan = await planDeletion(withoutServerWarnings(session), application);
    io.out(`The application ${name} in the namespace ${namespace}:\n${describePlan(plan)}`);
    printWarnings(session, plan.warnings);
    if (flags.dryRun) continue;
    await confirm(named, `Delete ${name}?`);
    const mayAsk = plan.data.length > 0 && flags.data === undefined && named.flags.yes !== true;
    const data = mayAsk && (await io.ask?.("Move its data to the trash, too?")) ? "trash" : (flags.data ?? "keep");
    await deleteApplication(session, plan, data);
    if (plan.remove.length > 0 || data === "trash") io.out(`application "${name}" deleted\n`);
    const claims = summarizeClaims(plan.data).filter((claim) => !isBoardClaim(claim));
    if (claims.length > 0)
      io.out(
        data === "trash"
          ? "Its data goes to the trash: see `bramble volume trash list`.\n"
          : `Its data stays in the claims ${claims.join(", ")}. To delete it: bramble delete claims -n ${namespace} ${plan.data.map(({ metadata }) => metadata.name).join(" ")}\n`,
      );
    if (plan.data.length > 0 || findKeptSecret(application) !== undefined) io.out(`${describeWayBack(application)}\n`);
  }
}

function describePlan({ remove, data, kept, namespace }: DeletionPlan): string {
  const nameOf = ({ kind, metadata }: PlainObject) => `${kind.toLowerCase()}/${metadata.name}`;
  const home = namespace && `${nameOf(namespace)}${data.length > 0 ? ", unless data stays" : ""}`;
  const lines = [
    ...remove.map((object) => `goes    ${nameOf(object)}`),
    ...(home ? [`goes    ${home}`] : []),
    ...summarizeClaims(data).map((claim) => `data    persistentvolumeclaim/${claim}`),
    ...kept.map(({ object, reason }) => `stays   ${nameOf(object)}: ${reason}`),
  ];
  return lines.map((line) => `  ${line}\n`).join("");
}
