/** Labels the Nodes of voters with `node-role.kubernetes.io/voter` and further roles, for people and for selectors. */
import { namespaceResource } from "#api/kinds/namespace.ts";
import { type Node, nodeResource } from "#api/kinds/node.ts";
import { readVoterRoleLabels, voterLabel, voterRolesNamespace } from "#api/rules/voter-roles.ts";
import type { ApiClient } from "#client/api-client.ts";
import { Controller, done, type Environment, type Outcome } from "#client/controller.ts";
import type { SharedInformers } from "#client/shared-informers.ts";
import type { FleetVoter } from "./slice/reductions.ts";

interface VoterLabelOptions extends Environment {
  readonly client: ApiClient;
  readonly informers: SharedInformers;
  readonly voters: () => readonly FleetVoter[];
  readonly onVotersChange: (listener: () => void) => () => void;
}

/** Keeps the voter labels on Nodes correct until the signal aborts. Runs on every voter; the first one writes them. */
export async function maintainVoterLabel(options: VoterLabelOptions, signal: AbortSignal): Promise<void> {
  const { client, informers, voters } = options;
  const nodes = informers.for(nodeResource);
  const namespaces = informers.for(namespaceResource);

  /** Returns the labels to change. A board that never was a voter keeps the roles that a person gave it. */
  function findLabelChanges({ metadata: { name, labels = {} } }: Node): [string, string | null][] {
    const roles = readVoterRoleLabels(namespaces.cache.get(voterRolesNamespace)?.metadata ?? {});
    const hasVoterLabel = labels[voterLabel] !== undefined;
    if (!voters().some(({ node }) => node === name))
      return hasVoterLabel ? [voterLabel, ...roles.map(([label]) => label)].map((label) => [label, null]) : [];
    const wanted = new Map([[voterLabel, labels[voterLabel] ?? ""], ...roles]);
    return [...wanted].filter(([label, value]) => labels[label] !== value);
  }

  async function reconcile(name: string): Promise<Outcome> {
    // A former voter loses all its roles in one write, so the list of roles must be known.
    await namespaces.whenSynced(signal);
    const node = nodes.cache.get(name);
    if (node === undefined || !isMislabelled(node)) return done;
    const { uid, resourceVersion } = node.metadata;
    const labels = Object.fromEntries(findLabelChanges(node));
    await client.mergePatch(nodeResource, { name }, { metadata: { uid, resourceVersion, labels } }, signal);
    return done;
  }

  const isMislabelled = (node: Node) => findLabelChanges(node).length > 0;
  const controller = new Controller({ ...options, name: "voter-label", for: nodeResource, reconcile });
  const checkAllNodes = () => {
    for (const node of nodes.cache.values()) if (isMislabelled(node)) controller.enqueue(node.metadata.name);
  };
  const stops = [
    nodes.onChange(({ type, key, object }) => {
      if (type !== "deleted" && isMislabelled(object)) controller.enqueue(key);
    }),
    namespaces.onChange(({ key }) => {
      if (key === voterRolesNamespace) checkAllNodes();
    }),
    options.onVotersChange(checkAllNodes),
  ];
  await controller.run(signal);
  for (const stop of stops) stop();
}
