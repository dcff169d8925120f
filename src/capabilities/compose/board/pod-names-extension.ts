/** Gives pods the names of `contract/pod-names.ts`, and updates their `/etc/hosts` when an address in it changes. */

import type { AgentExtension, ExtensionHost } from "#agent/extension.ts";
import { writeHostsFile } from "#agent/pod/pod-steps.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { messageOf } from "#lib/errors.ts";
import { nameServersAnnotation, podNameAnnotations } from "../contract/pod-names.ts";
import { changePodNames } from "./change-pod-names.ts";

export function podNamesExtension({ board, context, wake }: ExtensionHost): AgentExtension {
  /** The entries last written for each pod, by uid. Only a change rewrites the file, because containers may edit it. */
  const written = new Map<string, string>();

  function changeNames(pod: Pod): Pod | undefined {
    const { uid = "", annotations = {} } = pod.metadata;
    if (podNameAnnotations.every((key) => annotations[key] === undefined)) return undefined;
    return changePodNames(pod, {
      podAddress: context.addresses.addressOf(uid),
      boardAddress: context.board().hostAddress,
      listServices: () => context.services(),
    });
  }

  function haveEntriesChanged(pod: Pod): boolean {
    return written.get(pod.metadata.uid ?? "") !== JSON.stringify(changeNames(pod)?.spec.hostAliases);
  }

  board.desired.services.subscribe(() => {
    for (const uid of written.keys()) {
      const pod = context.slice().pods.get(uid);
      if (pod?.metadata.annotations?.[nameServersAnnotation] !== undefined && haveEntriesChanged(pod)) wake(uid);
    }
  });

  return {
    changeNames,
    async podObserved(pod, { uid, sandboxes }) {
      if (sandboxes.length === 0 || !haveEntriesChanged(pod)) return;
      const entries = JSON.stringify(changeNames(pod)?.spec.hostAliases);
      try {
        await writeHostsFile(pod, context);
        written.set(uid, entries);
      } catch (error) {
        context.events.record(pod, "Warning", "DNSConfigForming", `cannot update /etc/hosts: ${messageOf(error)}`);
      }
    },
    podGone: (uid) => void written.delete(uid),
  };
}
