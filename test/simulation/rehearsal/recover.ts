/** The end of each story: the user tries the documented commands, one after the other, until no write is owed any more. */
import { z } from "zod";
import { ensureNamespace, idsIn, promote, restoreBackup } from "./commands.ts";
import { followAdvice } from "./follow-advice.ts";
import { claim, claimsPath, volumesPath } from "./manifests.ts";
import { namesOf, Violation } from "./oracle.ts";
import type { Notes, User } from "./user.ts";

/** Each may give the application's namespace further claims, or make one readable. */
type Remedy = (user: User, notes: Notes, newName: () => string) => Promise<unknown>;

const remedies: readonly Remedy[] = [
  // Data that was put aside has its claims already.
  async () => {},
  nameDisks,
  finishReturn,
  (user, notes, newName) =>
    fromTable(user, notes, "volume trash list", (id) => `volume trash restore ${id} --as ${newName()}`),
  (user, notes, newName) => fromTable(user, notes, "volume strays", (id) => `volume adopt ${id} --as ${newName()}`),
  claimReleased,
  promoteCopies,
  promoteDamagedCopies,
  restoreBackups,
];

/** Throws `Violation`. */
export async function recover(user: User): Promise<void> {
  const { stage, oracle } = user;
  oracle.beginRecovery();
  for (const notes of user.notes.values()) {
    const { name } = notes.app;
    const owed = () => oracle.owed(stage.nowMs() - stage.times.trashMs).filter(({ namespace }) => namespace === name);
    const restart = () => user.type("kubectl", `delete pods --all -n ${name} --wait=false`);
    const isRunning = notes.isDeployed && (await user.awaitStart(name, restart));
    const tried = new Set(isRunning ? notes.app.claims : []);
    let count = 0;
    for (const remedy of remedies) {
      if (owed().length === 0) break;
      await ensureNamespace(user, name);
      await remedy(user, notes, () => `found-${++count}`);
      // These give other data to the claims that exist.
      const isPromotion = remedy === promoteCopies || remedy === promoteDamagedCopies;
      if (isPromotion || remedy === finishReturn || (remedy === restoreBackups && stage.hasBackups)) tried.clear();
      for (const claimName of (await user.claimsIn(name)).keys()) {
        if (!tried.has(claimName) && owed().length > 0) await look(user, name, claimName);
        tried.add(claimName);
      }
    }
    if (owed().length > 0)
      throw new Violation("lost", `Of ${name}, ${namesOf(owed())} lost: no command brings that back.`);
  }
}

async function look(user: User, namespace: string, claimName: string): Promise<void> {
  const { stage } = user;
  const name = `read-${claimName}-${user.story.length}`;
  const spec = stage.podSpec(namespace, [claimName], true);
  const pod = { apiVersion: "v1", kind: "Pod", metadata: { name }, spec };
  const before = stage.observations().length;
  const hasRead = () => stage.observations().some((one, at) => at >= before && one.type === "start" && one.isReader);
  user.tell(`Look at the claim ${namespace}/${claimName} with a pod.`);
  await stage.create(`/api/v1/namespaces/${namespace}/pods`, pod);
  await stage.pass(stage.times.startMs, hasRead);
  await stage.kubectl(`delete pod ${name} -n ${namespace} --wait=false`);
  if (hasRead()) user.sightings.sometimes(claimName.includes("-aside-") ? "data put aside is read" : "a claim is read");
  else user.remark("The pod does not start.");
  await user.watch();
}

async function fromTable(user: User, { app }: Notes, listing: string, lineFor: (id: string) => string): Promise<void> {
  const { text } = await user.type("bramble", listing);
  for (const id of idsIn(text, app)) await user.type("bramble", `${lineFor(id)} -n ${app.name}`);
}

const volumeListSchema = z.object({
  items: z.array(
    z.object({
      metadata: z.object({ name: z.string() }),
      spec: z.object({ claimRef: z.object({ namespace: z.string() }).optional() }),
      status: z.object({ phase: z.string() }),
    }),
  ),
});

/** As in Kubernetes: a retained volume that has lost its `claimRef` can be claimed again. */
async function claimReleased(user: User, { app }: Notes, newName: () => string): Promise<void> {
  const { stage } = user;
  for (const { metadata, spec, status } of volumeListSchema.parse(await stage.get(volumesPath)).items) {
    if (status.phase !== "Released" || spec.claimRef?.namespace !== app.name) continue;
    const name = newName();
    user.tell(`Remove the claimRef of ${metadata.name}, and claim it as ${name}.`);
    await stage.patch(`${volumesPath}/${metadata.name}`, { spec: { claimRef: null } });
    await stage.create(claimsPath(app.name), claim(stage, app, name, metadata.name));
    await stage.pass(stage.times.reactMs);
    // Its own board may have lost it, while a copy has it.
    const { isOk } = await user.type("bramble", `volume promote ${name} -n ${app.name} --yes`);
    if (!isOk) await followAdvice(user);
  }
}

/** As the hold says that an interrupted restore of a deleted application has left on its claims. */
async function finishReturn(user: User, { app }: Notes): Promise<void> {
  const claims = JSON.stringify(await user.stage.get(claimsPath(app.name)));
  const line = /go on with `bramble (volume trash restore [^`]+)`/.exec(claims)?.[1];
  if (line !== undefined) await user.type("bramble", line);
}

/** As the guide says for a new card in a board whose SSD has stayed. */
async function nameDisks(user: User, { app }: Notes): Promise<void> {
  const { ssdPath, times } = user.stage;
  if (app.storage !== "ssd" || user.reflashed.size === 0) return;
  await user.type("kubectl", `annotate node ${[...user.reflashed].join(" ")} bramble.io/volume-disks=${ssdPath}`);
  await user.stage.pass(3 * times.reactMs);
}

function promoteCopies(user: User, notes: Notes): Promise<void> {
  return promote(user, notes, false);
}

/** As the refusal of a damaged copy advises: its other files, and those of the pod's other claims, may be intact. */
function promoteDamagedCopies(user: User, notes: Notes): Promise<void> {
  return promote(user, notes, true);
}

async function restoreBackups(user: User, notes: Notes): Promise<void> {
  if (user.stage.hasBackups) await restoreBackup(user, notes);
}
