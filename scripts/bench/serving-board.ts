/** A board of this machine with so many Services, a pod to ask from and one that answers for the first of them. */

import { publicKeyAnnotation } from "#api/mesh-annotations.ts";
import type { BoardService } from "#api/services/board-service.ts";
import { startNetwork } from "#platform/host/network/start-network.ts";
import type { RunCommand } from "#platform/host/run-command.ts";
import { systemClock } from "#platform/host/system-clock.ts";
import { waitUntil } from "#test/lab/wait-until.ts";
import { inSandbox, startBareBoard } from "#test/support/platform/host/bare-board.ts";
import { bareBoardContext } from "#test/support/platform/host/bare-board-context.ts";
import { answerIn } from "#test/support/platform/host/traffic.ts";
import { manyServices } from "./many-services.ts";

const askingPod = "10.42.1.2";
const answeringPod = "10.42.1.3";

export interface ServingBoard {
  readonly services: readonly BoardService[];
  /** Runs commands in the network of the pod that asks. */
  readonly inPod: RunCommand;
  /** Changes Services; resolves with the milliseconds until the kernel routes by the change, once the board rests again. */
  change(services: readonly BoardService[]): Promise<number>;
  stop(): Promise<void>;
}

export async function startServingBoard(serviceCount: number): Promise<ServingBoard> {
  const board = await startBareBoard();
  const changes = new WatchedChanges(board.run);
  const network = await startNetwork({
    node: "b1",
    podCidrFleet: "10.42.0.0/16",
    serviceCidr: "10.43.0.0/16",
    dataDir: board.directory,
    listenPort: 51820,
    keptPorts: [22],
    ...bareBoardContext(board, systemClock),
    run: changes.run,
    ownNet: board.ownNet,
  });
  const annotations = { [publicKeyAnnotation]: network.publicKey };
  network.update([{ metadata: { name: "b1", annotations }, spec: { podCIDR: "10.42.1.0/24" } }]);
  const asking = await board.sandbox();
  const answering = await board.sandbox();
  await network.podNetwork.attach({ uid: "asking-pod-1", netns: asking, address: askingPod, hostPorts: [] });
  await network.podNetwork.attach({
    uid: "answering-pod",
    netns: answering,
    address: answeringPod,
    hostPorts: [],
  });
  const endAnswers = await answerIn(answering, "pod", 8080);
  const services = manyServices(serviceCount, answeringPod);
  network.updateServices({ upserts: services, removes: [] });
  const last = services.at(-1)?.clusterIP ?? "";
  const table = () => board.run(["nft", "-n", "list", "map", "ip", "bramble-services", "addresses"]);
  await waitUntil(`the kernel routes ${serviceCount} Services`, 60_000, async () =>
    (await table().catch(() => "")).includes(`${last} . 6 . 80 `),
  );
  await changes.rest();
  return {
    services,
    inPod: inSandbox(asking),
    async change(upserts) {
      const beganMs = performance.now();
      const inEffect = changes.next();
      network.updateServices({ upserts, removes: [] });
      const ms = (await inEffect) - beganMs;
      await changes.rest();
      return ms;
    },
    async stop() {
      await endAnswers();
      await network.tearDown();
      await board.stop();
    },
  };
}

/** Sees when the board's tools have changed its rules, and when none of them runs. */
class WatchedChanges {
  readonly run: RunCommand;
  #running = 0;
  #onChange: (atMs: number) => void = () => {};

  constructor(run: RunCommand) {
    this.run = async (command, input) => {
      this.#running += 1;
      try {
        const output = await run(command, input);
        if (command[0] === "nft" && command[1] === "-f") this.#onChange(performance.now());
        return output;
      } finally {
        this.#running -= 1;
      }
    };
  }

  next(): Promise<number> {
    return new Promise((resolve) => {
      this.#onChange = resolve;
    });
  }

  /** What one tool leaves to the next starts in the same turn. */
  async rest(): Promise<void> {
    do await new Promise((resolve) => setTimeout(resolve, 5));
    while (this.#running > 0);
  }
}
