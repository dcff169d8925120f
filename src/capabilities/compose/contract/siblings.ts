/**
 * The names at which the global services of a project find one another on their own board. Each caller has a DNS domain
 * with those names, which comes first in its search list.
 */

import { z } from "zod";
import type { Pod } from "#api/kinds/pod.ts";
import { defineJsonAnnotation } from "#api/meta/json-annotation.ts";
import type { BoardService } from "#api/services/board-service.ts";
import { copyMark, projectVersionLabel } from "#capabilities/rollouts/contract/projects/membership.ts";
import { hashName } from "#lib/hash-name.ts";
import { memoize } from "#lib/memoize.ts";
import type { Annotated } from "./annotations.ts";
import { appNameLabel } from "./annotations.ts";

/** Each name of each caller is a DNS record on every board. */
const recordsMax = 16_384;

/** Among the callers, this stands for the runs of all BoardJobs in the namespace. */
export const boardJobCaller = "BoardJob";

const groupSchema = z.object({
  /** The `app.kubernetes.io/name` of the calling pods. */
  callers: z.array(z.string()),
  /** In lower case. */
  names: z.array(z.string()),
  /** Set if the file no longer has these names: the versions of the Project whose boards still get them. */
  versions: z.array(z.string()).optional(),
});
export type SiblingGroup = z.infer<typeof groupSchema>;

/** On a Service: the pods of its namespace that find its address before any other, and by which names, as JSON. */
export const siblingNames = defineJsonAnnotation(
  "bramble.io/sibling-names",
  z
    .array(groupSchema)
    .refine(
      (groups) => groups.reduce((sum, { callers, names }) => sum + callers.length * names.length, 0) <= recordsMax,
    ),
);

/** Caches the result for each set of annotations. Objects are immutable, and each pod reads those of many Services. */
const readGroups = memoize(
  (annotations: NonNullable<Annotated["annotations"]>) => siblingNames.read({ metadata: { annotations } }).value ?? [],
);

export function readSiblingGroups({ annotations }: Annotated): readonly SiblingGroup[] {
  if (annotations?.[siblingNames.key] === undefined) return [];
  return readGroups(annotations);
}

/** It is short, because musl limits the search list's length. */
export function formatSiblingDomain(namespace: string, caller: string, clusterDomain: string): string {
  return `s-${hashName(caller).slice(-8)}.${namespace}.svc.${clusterDomain}`;
}

/** What a board runs of a project. */
export interface OwnCopy {
  readonly version: string;
  /** The names of its global services. */
  readonly services: readonly string[];
}

/** By `NAMESPACE/CALLER`. */
export type OwnCopies = ReadonlyMap<string, OwnCopy>;

/** `pods` are on one board. */
export function readOwnCopies(pods: Iterable<Pod>): OwnCopies {
  const entries = Array.from(pods).flatMap((pod) => {
    const { namespace, labels = {} } = pod.metadata;
    const version = labels[projectVersionLabel];
    const services = copyMark.read(pod).value?.services;
    return version && services ? [[`${namespace}/${labels[appNameLabel]}`, { version, services }] as const] : [];
  });
  return new Map(entries);
}

/**
 * Lists the groups that hold on a board. A service that the board's revision lacks has none, so that an alias can move to
 * a renamed service.
 */
export function listOwnSiblingGroups(service: BoardService, copies: OwnCopies): readonly SiblingGroup[] {
  const groups = readSiblingGroups(service);
  const [copy] = groups.flatMap(({ callers }) =>
    callers.flatMap((each) => copies.get(`${service.namespace}/${each}`) ?? []),
  );
  if (copy?.services.includes(service.name.replace(/--?address$/, "")) === false) return [];
  return groups.filter(({ versions }) => versions?.includes(copy?.version ?? "") ?? true);
}
