/** A pod's wait for a path that its board may not create. Only the message of a waiting container tells of it. */
import type { Pod } from "../kinds/pod.ts";

/** The words in that message. Boards of earlier releases have them too. */
export function describeMissingPath(path: string, source = "hostPath"): string {
  return `${source} ${path} does not exist on this board`;
}

export function findMissingPath({ spec, status }: Pod): string | undefined {
  const messages = (status.containerStatuses ?? []).flatMap(({ state }) => state.waiting?.message ?? []);
  return spec.volumes
    ?.flatMap(({ hostPath }) => hostPath?.path ?? [])
    .find((path) => messages.some((message) => message.includes(describeMissingPath(path))));
}
