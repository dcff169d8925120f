import { afterEach, expect, it } from "vitest";
import { UsageError } from "#lib/errors.ts";
import type { RunningPart } from "#platform/board/board-part.ts";
import { agentBench } from "#test/support/agent/agent-bench.ts";
import { podObject } from "#test/support/agent/test-board.ts";
import { brambleCommand } from "#test/support/cli/bramble-command.ts";
import { TestFleet } from "#test/support/platform/mqtt/test-fleet.ts";
import { sitesExtension } from "../board/agent-extension.ts";
import { askBoards } from "./ask-site.ts";
import { startSummaryPort } from "./summary-port.ts";

/** The mesh addresses are on the loopback interface. b3 runs no bramble. */
const sites = { b1: "barn", b2: "barn", b3: "barn", b4: "home" };
const meshAddress = (board: string) => `127.63.${board.slice(1)}.1`;
const nodes = Object.entries(sites).map(([name, site]) => ({
  apiVersion: "v1",
  kind: "Node",
  metadata: { name, labels: { "bramble.io/site": site } },
  spec: { podCIDR: meshAddress(name).replace(/1$/, "0/24") },
}));
const ownerReferences = [{ apiVersion: "apps/v1", kind: "DaemonSet", name: "sensor", uid: "set", controller: true }];
const lastMs = new Date(2020, 2, 6, 6).getTime();
const water = { namespace: "farm", name: "water", lastMs, result: "Missed 2", notes: ["the board\nwas off"] };
const fleet = await TestFleet.create();
const running: RunningPart[] = [];

afterEach(async () => {
  for (const part of running.splice(0)) await part.stop();
});

/** Starts a board with one pod of the DaemonSet `sensor`, and cuts its link. */
async function startBoard(node: string, image: string): Promise<void> {
  const { board, statusOf, advanceUntil } = await agentBench();
  const credentials = { current: await fleet.board(node) };
  board.options = {
    node,
    furtherExtensions: [
      (host) => {
        const options = { claims: undefined, lacksLeader: () => false, openDecisions: () => expect.unreachable() };
        const extension = sitesExtension(host, options);
        const sources = { ...extension, listJobs: () => [water], listServices: host.context.services, credentials };
        running.push(startSummaryPort(host.board, sources));
        return extension;
      },
    ],
  };
  running.push({ stop: () => board.remove() });
  const spec = { nodeName: node, containers: [{ name: "main", image }] };
  board.voter.put(...nodes, podObject("sensor", spec, { ownerReferences }));
  await board.startAgent();
  board.voter.connect();
  await advanceUntil("the pod runs, or lacks its image", () =>
    /"running"|Pull/.test(JSON.stringify(statusOf("sensor"))),
  );
  board.voter.disconnect();
}

async function ask(board: string, asker = board) {
  const caller = { localAddress: meshAddress(asker), credentials: await fleet.board(asker) };
  return askBoards({ name: board, address: meshAddress(board) }, caller);
}

it("bramble status shows the boards, applications and BoardJobs of the site while no voter answers", async () => {
  await startBoard("b1", "busybox:test");
  await startBoard("b2", "missing:1");
  const ownNode = () => Promise.reject(new UsageError("no voter of the fleet home answers"));
  const { code, out, err } = await brambleCommand("status", { actions: { ownNode, askSite: () => ask("b2") } });
  expect(out.replace("ImagePullBackOff", "ErrImagePull")).toMatchInlineSnapshot(`
    "The fleet does not answer, so this was read from the boards of this site.

    BOARD   STATE
    b1      answers
    b2      answers (this board)
    b3      is on, but its bramble is stopped

    NAMESPACE   APPLICATION        READY   BOARDS   ADDRESS   NOTE
    default     daemonset/sensor   1/2     b1,b2              ErrImagePull on b2

    NAMESPACE   BOARDJOB   BOARDS   LAST RUN           RESULT     NEXT   NOTE
    farm        water      b1, b2   2020-03-06 06:00   Missed 2   -      the board was off

    The pods of boards without an answer are not listed.

    "
  `);
  expect([code, err]).toEqual([1, expect.stringContaining("no voter of the fleet home answers")]);
});

it("a board of another site gets no summary", async () => {
  await startBoard("b1", "busybox:test");
  expect(await ask("b1", "b2")).not.toEqual([]);
  expect(await ask("b1", "b4")).toEqual([]);
});
