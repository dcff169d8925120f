/** The CPU and memory usage of pods, refreshed while a table shows it. */
import { signal } from "@preact/signals";
import { useEffect } from "preact/hooks";
import { doublingMs } from "#lib/backoff.ts";
import { type PodUsage, readPodUsage } from "../link/pod-usage.ts";
import { seenNamespaces, session } from "../store.ts";

/** Polls often at first, because early responses may lack a new pod or a busy board. */
const pauses = { delayMsMin: 5_000, delayMsMax: 60_000 };
const usage = signal<ReadonlyMap<string, PodUsage>>(new Map());

/** Returns the pods' usage by `namespace/name`; empty until the nodes have answered. */
export function usePodUsage(): ReadonlyMap<string, PodUsage> {
  const namespaces = seenNamespaces.value;
  useEffect(() => {
    const look = () => {
      const api = session.value?.api;
      if (api === undefined || document.hidden) return;
      // Ignore errors: if the user may not read the usage, or no answer comes, the columns stay empty.
      readPodUsage(api, namespaces).then(
        (found) => (usage.value = found),
        () => {},
      );
    };
    let timer: number;
    const lookFrom = (round: number) => {
      look();
      timer = window.setTimeout(() => lookFrom(round + 1), doublingMs(pauses, round));
    };
    lookFrom(0);
    return () => window.clearTimeout(timer);
  }, [namespaces?.join(" ")]);
  return usage.value;
}
