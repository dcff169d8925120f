/** Lets the page run the steps that it shares with the command line. */
import type { RequestSession } from "#api/typed-requests.ts";
import type { KubeApi } from "./kube-api.ts";
import { secureRandom } from "./secure-random.ts";

/** The voter may need this long if it has to ask a board. */
const timeoutMs = 30_000;

/** `report` gets each line that the command line would print. The steps cannot be interrupted. */
export function openRequestSession(api: KubeApi, report: (line: string) => void = () => {}): RequestSession {
  const print = (text: string) => report(text.trimEnd());
  return {
    request: async (request) => (await api.request({ ...request, timeoutMs })).body,
    io: {
      nowMs: () => Date.now(),
      pause: (delayMs) => new Promise((resolve) => window.setTimeout(resolve, delayMs)),
      random: secureRandom,
      out: print,
      err: print,
      interruptible: (action) => action(new AbortController().signal),
    },
  };
}
