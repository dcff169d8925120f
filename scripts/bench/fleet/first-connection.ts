/** How long a pod waits for its first connection to a pod at another site, and for a later one. */
import { CommandError } from "#platform/host/run-command.ts";
import { enterPodNetwork } from "#test/lab/fleet-daemon-set.ts";
import type { PodView } from "#test/lab/fleet-view.ts";
import type { Lab } from "#test/lab/lab.ts";
import { median } from "../statistics.ts";

/** A connection that takes longer counts as `Infinity`. */
export const connectSecondsMax = 25;
const laterConnections = 3;

export interface ConnectionTimes {
  readonly firstMs: number;
  readonly laterMs: number;
}

export async function timeConnections(lab: Lab, from: string, to: PodView): Promise<ConnectionTimes> {
  const run = await enterPodNetwork(lab, from);
  const options = `--silent --noproxy * --max-time ${connectSecondsMax} --output /dev/null --write-out %{time_connect}`;
  const connect = async () => {
    try {
      return 1_000 * Number(await run(["curl", ...options.split(" "), `${to.address}:8080`]));
    } catch (error) {
      // curl prints its figure also when it gives up. Without one, it has not run.
      if (error instanceof CommandError && error.stdout !== "") return Number.POSITIVE_INFINITY;
      throw error;
    }
  };
  const firstMs = await connect();
  const later: number[] = [];
  while (later.length < laterConnections) later.push(await connect());
  return { firstMs, laterMs: median(later) };
}
