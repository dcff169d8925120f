/**
 * A board like a Pi 3 gets power, without a link: the time until its ten pods answer, beside a board on which Docker alone
 * restarts ten containers with a network. With `--boards 1`, the board is its fleet's only voter.
 */
import { setTimeout as pause } from "node:timers/promises";
import { runLongCommand } from "#platform/host/run-command.ts";
import type { Lab } from "#test/lab/lab.ts";
import { boardNamespace, namespacePath } from "#test/lab/lab-names.ts";
import { sampleImageName } from "../../sample-image.ts";
import type { BenchRun } from "../bench-run.ts";
import { DeployedPods } from "../deployed-pods.ts";
import { onNewLabs } from "../on-lab.ts";
import { figureOf, inTurns } from "./in-turns.ts";

const pods = 10;
/** The board has written what it knows of its pods by then. */
const restMs = 5_000;

/** Ends when each of its arguments has answered a request. */
const untilAllAnswer = `for address; do
  until curl --silent --noproxy '*' --connect-timeout 0.1 --output /dev/null "http://$address:8080/"; do sleep 0.1; done
done`;

interface Contestant {
  readonly lab: Lab;
  readonly board: string;
  readonly addresses: readonly string[];
}

export async function powerOn(bench: BenchRun): Promise<void> {
  const shape = { voters: 1, like: "pi-3", engines: ["docker"] } as const;
  const shapes = [
    { ...shape, boards: bench.boards === 1 ? 1 : 2 },
    { ...shape, boards: 1, bramble: false },
  ] as const;
  await onNewLabs(shapes, async ([fleet, engine]) => {
    const contestants = await Promise.all([startPods(fleet), startContainers(engine)]);
    for (const { lab, board } of contestants) await lab.unplug(board);
    await pause(restMs);
    for (const { lab, board } of contestants) await lab.kill(board);
    const results = await inTurns({ rounds: bench.quick ? 1 : 3 }, contestants, givePower);
    bench.report("power-on", figureOf(results, "seconds"));
  });
}

/** Cuts the power again afterwards, so that the board leaves the machine to the other one. */
async function givePower({ lab, board, addresses }: Contestant): Promise<{ readonly seconds: number }> {
  const begunAtMs = performance.now();
  await lab.start(board);
  // Only in the board's network: asking must not use up its processor.
  const network = `--net=${namespacePath(boardNamespace(lab.record.name, board))}`;
  await runLongCommand(["nsenter", network, "timeout", "240", "sh", "-c", untilAllAnswer, "sh", ...addresses]);
  const seconds = (performance.now() - begunAtMs) / 1_000;
  await pause(restMs);
  await lab.kill(board);
  return { seconds };
}

async function startPods(lab: Lab): Promise<Contestant> {
  const board = `b${lab.record.boards.length}`;
  if (board !== "b1") await lab.kubectl(["cordon", "b1"]);
  const deployed = new DeployedPods(lab, "powered");
  await deployed.apply(pods, 3_600);
  await deployed.whenReady(pods, performance.now());
  const addresses = await lab.kubectl(["get", "pods", "--output=jsonpath={.items[*].status.podIP}"]);
  return { lab, board, addresses: addresses.split(" ") };
}

async function startContainers(lab: Lab): Promise<Contestant> {
  const board = "b1";
  const addresses = Array.from({ length: pods }, (_, at) => `172.30.0.${at + 2}`);
  await lab.docker(board, "network", "create", "--subnet=172.30.0.0/24", "powered");
  for (const address of addresses)
    await lab.docker(
      board,
      "run",
      "--detach",
      "--restart=always",
      "--network=powered",
      `--ip=${address}`,
      sampleImageName,
    );
  return { lab, board, addresses };
}
