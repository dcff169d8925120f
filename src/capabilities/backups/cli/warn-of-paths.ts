import { podSchema } from "../../../api/kinds/pod.ts";
import type { Drain } from "../../../cli/objects/drain-command.ts";
import { toOneLine } from "../../../lib/one-line.ts";
import { writableHostPaths } from "../contract/host-paths.ts";

/** Warns during `bramble drain` that files in writable hostPaths do not move with their pods. */
export async function warnOfHostPaths({ session, pods }: Drain): Promise<void> {
  for (const pod of pods.flatMap((object) => podSchema.safeParse(object).data ?? [])) {
    const { namespace, name } = pod.metadata;
    for (const { board, path } of writableHostPaths(pod))
      session.io.err(
        `Warning: pod ${namespace}/${name} writes to the hostPath ${toOneLine(path)}, which stays on ${board}\n`,
      );
  }
}
