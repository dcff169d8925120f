/** Up to release 0.9.0, the sentence of a claim's hold was the only record of its purpose. */
import { type HoldPurpose, holdPurposeRecord } from "#api/rules/volumes/hold-purpose.ts";
import { holdAnnotation } from "#api/volume-names.ts";
import type { ObjectStep } from "../step.ts";

export const holdPurposes: ObjectStep = {
  format: 7,
  kinds: ["PersistentVolumeClaim"],
  migrateObject(claim) {
    const { metadata } = claim;
    const text = metadata.annotations?.[holdAnnotation];
    if (text === undefined || holdPurposeRecord.read(claim).value?.text === text) return claim;
    const purpose = parseSentence(text);
    if (purpose === undefined) return claim;
    const annotations = { ...metadata.annotations, ...holdPurposeRecord.entry({ text, purpose }) };
    return { ...claim, metadata: { ...metadata, annotations } };
  },
};

function parseSentence(text: string): HoldPurpose | undefined {
  if (text === "looking for its newest data, because the fleet's state was restored") return { type: "search" };
  if (text.startsWith("returning from the trash with its application")) return { type: "return" };
  if (text === "preparing a restore") return { type: "prepareBackup" };
  const [, to] = /^moving to (.*)$/.exec(text) ?? [];
  if (to !== undefined) return { type: "move", to };
  const [, deed, schedule = "", backup = ""] =
    /^(restoring|preparing a restore) from backup ([^/]+)\/(\w+)$/.exec(text) ?? [];
  if (deed === undefined) return undefined;
  return { type: deed === "restoring" ? "restoreBackup" : "prepareBackup", name: { schedule, backup } };
}
