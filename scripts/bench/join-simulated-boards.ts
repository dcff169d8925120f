/** Adds simulated boards to a lab's fleet. */
import { fork } from "node:child_process";
import { once } from "node:events";
import { realpathSync } from "node:fs";
import { mkdtemp } from "node:fs/promises";
import { join } from "node:path";
import type { Lab } from "#test/lab/lab.ts";
import { prepareSource } from "#test/lab/lab-builds.ts";
import { readinessOf } from "#test/lab/lab-fleet.ts";
import { boardPaths } from "#test/lab/lab-names.ts";
import { boardNamed } from "#test/lab/lab-record.ts";
import { waitUntil } from "#test/lab/wait-until.ts";
import { sampleImageName } from "../sample-image.ts";
import type { BoardsOrder } from "./boards-process.ts";

const readyMs = 300_000;
/** As boards do unless told otherwise. */
const measureEveryMs = 30_000;

/** Resolves when all are Ready. They end when the result is disposed of, or with this process. */
export async function joinSimulatedBoards(lab: Lab, count: number, place: string): Promise<AsyncDisposable> {
  const { program } = boardPaths(lab.record.name, "b1");
  const [token = ""] = (await lab.on("b1")([program, "token", "create"])).split("\n");
  const order: BoardsOrder = {
    root: join(realpathSync(program), "../.."),
    names: Array.from({ length: count }, (_, at) => `pi-${at + 1}`),
    image: sampleImageName,
    measureEveryMs,
    server: `${boardNamed(lab.record, "b1").address}:6443`,
    token,
    directory: await mkdtemp(join(place, "boards-")),
  };
  await using untilReady = new AsyncDisposableStack();
  const child = fork(join(import.meta.dirname, "boards-process.ts"), { execPath: await prepareSource(order.root) });
  const exited = once(child, "exit");
  untilReady.defer(async () => {
    child.kill("SIGKILL");
    await exited;
  });
  child.send(order);
  const [said] = await Promise.race([once(child, "message"), exited]);
  if (said !== "joined") throw new Error("the simulated boards could not join: see above");
  const countReady = async () => [...((await readinessOf(lab.record))?.values() ?? [])].filter(Boolean).length;
  await waitUntil(
    "all boards are Ready",
    readyMs,
    async () => (await countReady()) === count + lab.record.boards.length,
    500,
  );
  return untilReady.move();
}
