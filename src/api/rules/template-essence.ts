/** Compares pod templates as their owner sees them: a restart, a stop or a start is no change. */
import { z } from "zod";
import { contentVersion } from "#lib/content-version.ts";
import { stoppedLabel } from "./stopped-workload.ts";

export const restartedAtKey = "kubectl.kubernetes.io/restartedAt";

const texts = z.record(z.string(), z.string()).default({});
/** The parts of a pod template that a restart, a stop or a start changes. */
export const runStateSchema = z.object({
  metadata: z.object({ labels: texts, annotations: texts }).prefault({}),
  spec: z.looseObject({ nodeSelector: texts }),
});

/** Returns a digest of a pod template, without the annotations in `ignored`. */
export function digestTemplate(template: unknown, ignored: readonly string[] = []): string {
  const { metadata, spec } = runStateSchema.parse(template);
  return contentVersion({
    labels: metadata.labels,
    annotations: omit(metadata.annotations, [restartedAtKey, ...ignored]),
    spec: { ...spec, nodeSelector: omit(spec.nodeSelector, [stoppedLabel]) },
  });
}

type Texts = Readonly<Record<string, string>>;

function omit(record: Texts, keys: readonly string[]): Texts {
  return Object.fromEntries(Object.entries(record).filter(([key]) => !keys.includes(key)));
}
