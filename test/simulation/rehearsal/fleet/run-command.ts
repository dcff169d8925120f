/** Runs `bramble` on the user's laptop. Like a board without power, a killed command makes no further call. */

import type { ApiTransport } from "#api/exchange.ts";
import { checkVolumeFile, transferArchive } from "#capabilities/volumes/linux/copy-volume.ts";
import { delay } from "#lib/clock.ts";
import { epochMs } from "#lib/dates.ts";
import { brambleCommand, connectionTo } from "#test/support/cli/bramble-command.ts";
import type { Answer, Kill } from "../stage.ts";
import { Boot, type Machine } from "./boot.ts";
import type { World } from "./simulated-board.ts";
import type { SimulatedVoter } from "./simulated-voter.ts";
import { serversOfCommands } from "./voter-sockets.ts";

/** Then the user presses Ctrl-C. */
export const timeoutMs = 240_000;

export async function runCommand(world: World, voter: SimulatedVoter, line: string, kill?: Kill): Promise<Answer> {
  const { clock, timeline, random } = world;
  const interruption = new AbortController();
  const pressCtrlC = () => Boot.outside(() => interruption.abort(new Error("the user has pressed Ctrl-C")));
  const killed = Promise.withResolvers<Answer>();
  /** Undefined until the command first writes to the fleet. Before that, its end is of no interest. */
  let calls: number | undefined;
  let wasKilled = false;
  const countCall = () => {
    if (calls === undefined || calls++ !== kill?.calls) return;
    wasKilled = true;
    if (kill.by === "Ctrl-C") return pressCtrlC();
    command.cutPower();
    killed.resolve({ isOk: false, text: "Killed", wasKilled });
  };
  const laptop: Machine = {
    name: "laptop",
    isNearlyFull: false,
    locate: (path) => path,
    beforeChange: countCall,
    dial: () => undefined,
  };
  const command = new Boot(laptop, timeline, epochMs(clock.now()) - timeline.nowMs);
  serversOfCommands.set(command, {
    after: (delayMs, action) => timeline.after(delayMs, action),
    upgrade: (path, socket) => voter.upgrade(path, socket),
  });
  const api: ApiTransport = {
    watch: (request, signal) => voter.api.watch(request, signal),
    async request(request, signal) {
      const reply = await command.call(true, () => voter.api.request(request, signal));
      if (request.method !== "GET") calls ??= 0;
      return reply;
    },
  };
  const cancel = clock.after(timeoutMs, pressCtrlC);
  const running = command.run(async () => {
    const { code, out, err } = await brambleCommand(line, {
      actions: {
        connect: async () => connectionTo(api),
        readAgeKeys: async () => ({ texts: new Map(), remedy: "the rehearsal encrypts nothing" }),
        checkVolumeFile,
        transferArchive,
      },
      nowMs: epochMs(clock.now()),
      seed: random.below(2 ** 30),
      meanwhile: (delayMs) => delay(command.clock, delayMs, new AbortController().signal),
      interruption: interruption.signal,
    });
    return { isOk: code === 0, text: out + err, wasKilled: wasKilled && code !== 0 };
  });
  return timeline.finish(Promise.race([running ?? killed.promise, killed.promise]), 3 * timeoutMs).finally(cancel);
}
