/** Reads the end of a pod's output from the engine. */
import type { AgentContext } from "#agent/agent-context.ts";
import { label, observePod } from "#agent/pod/observed-pod.ts";
import { endsWithin } from "#lib/clock.ts";
import { lifetimes } from "#lib/lifetimes.ts";

const readMsMax = 15_000;
const linesMax = 100;

/** Init containers come first, and a container that has failed last. Undefined if the engine does not answer. */
export async function readLogEnd({ runtime, clock }: AgentContext, podUid: string): Promise<string | undefined> {
  const { logBytes } = lifetimes.boardJobRuns;
  const reading = new AbortController();
  const read = async () => {
    const { containers } = observePod(podUid, await runtime.list(`${label.uid}=${podUid}`));
    const rank = ({ role, exitCode }: (typeof containers)[number]) => (role === "app" ? 1 + Number(exitCode !== 0) : 0);
    const ran = containers
      .filter(({ startedAtMs }) => startedAtMs !== undefined)
      .sort((one, other) => rank(one) - rank(other) || one.attempt - other.attempt);
    const options = { follow: false, tailLines: linesMax, sinceMs: undefined, timestamps: false };
    let end = new Uint8Array();
    for (const { id } of ran)
      for await (const bytes of runtime.logs(id, options, reading.signal))
        end = Uint8Array.from([...end, ...bytes.subarray(-logBytes)].slice(-logBytes));
    // The cut may have split a character.
    return new TextDecoder().decode(end).replace(/^\uFFFD+/, "");
  };
  const text = read().catch(() => undefined);
  const isInTime = await endsWithin(clock, readMsMax, text);
  reading.abort(new Error("the log is no longer needed"));
  return isInTime ? text : undefined;
}
