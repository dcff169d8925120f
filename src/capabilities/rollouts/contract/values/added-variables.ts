/** Gives a pod its added variables, which its workload's metadata names in place of its template. */

import type { Container } from "#api/kinds/container.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { type AddedSource, listAddedSources } from "#api/rules/added-variables.ts";
import { listValueReferences, type Use } from "./value-uses.ts";

export function listAddedUses(sources: readonly AddedSource[] = []): readonly Use[] {
  return sources.map(({ kind, name, key }) => ({
    kind,
    name,
    keys: [key],
    isOptional: true,
    isVariable: true,
    isAdded: true,
  }));
}

/** Lists what a pod reads, with its added variables. */
export function listPodUses(pod: Pod): readonly Use[] {
  return [...listValueReferences(pod), ...listAddedUses(listAddedSources(pod))];
}

/**
 * Puts each variable behind the last one of its name, or else first, so that it wins and others can refer to it. It is
 * optional, so the earlier one applies on a board that lacks the key.
 */
export function withAddedVariables(pod: Pod, sources: readonly AddedSource[]): Pod {
  if (sources.length === 0) return pod;
  const change = (container: Container): Container => {
    const env = [...(container.env ?? [])];
    for (const { kind, name, key } of sources.filter((source) => source.container === container.name)) {
      const reference = { name, key, optional: true };
      const valueFrom = kind === "Secret" ? { secretKeyRef: reference } : { configMapKeyRef: reference };
      env.splice(env.findLastIndex((variable) => variable.name === key) + 1, 0, { name: key, valueFrom });
    }
    return env.length === 0 ? container : { ...container, env };
  };
  const { containers, initContainers } = pod.spec;
  const init = initContainers && { initContainers: initContainers.map(change) };
  return { ...pod, spec: { ...pod.spec, ...init, containers: containers.map(change) } };
}
