/** A board's annotations reach its Node, although a voter of the previous release drops some. */
import { afterEach, beforeEach, expect, it, onTestFinished } from "vitest";
import { identityTokenAnnotation } from "#api/rules/board-health.ts";
import { agentBench } from "#test/support/agent/agent-bench.ts";
import { nodeObject, type TestBoard } from "#test/support/agent/test-board.ts";
import { eventually } from "#test/support/lib/eventually.ts";
import { startIdentityPart } from "./identity-part.ts";

const stored = { "bramble.io/wireguard-public-key": "key", "bramble.io/time-zone": "UTC" };
const withTokens = (text: string) => ({
  ...nodeObject.metadata,
  annotations: { ...stored, [identityTokenAnnotation]: text },
});
const declared = { ...nodeObject, metadata: withTokens("5/b") };
let board: TestBoard;

beforeEach(async () => {
  ({ board } = await agentBench());
  board.voter.put(declared);
  await board.startAgent();
  const identity = startIdentityPart(board.agent.context, "10.99.0.1", () => {});
  onTestFinished(() => identity.stop());
  board.voter.connect();
  await eventually("the board reports", () => board.voter.nodes.length > 0);
  await reportsAfter(() => {});
});
afterEach(() => board.remove());

/** Counts the reports of the Node until a later change of the slice has arrived, and a later report has left. */
async function reportsAfter(change: () => void): Promise<number> {
  const { voter, agent } = board;
  const before = voter.nodes.length;
  const name = `mark-${voter.items.length}`;
  change();
  voter.put({ apiVersion: "v1", kind: "ConfigMap", metadata: { name, namespace: "default" } });
  await eventually("the slice has arrived", () =>
    agent.context.desired.slice.value.objects.some(({ metadata }) => metadata.name === name),
  );
  agent.context.reporter.report({ type: "volumeGone", name, uid: name });
  await eventually("the reports have left", () => voter.goneVolumes.includes(name));
  return voter.nodes.length - before;
}

function reconnect(): void {
  board.voter.disconnect();
  board.voter.connect();
}

it("reports a dropped annotation on each connection, until a voter stores it", async () => {
  const annotations = { "bramble.io/new": "shop" };
  expect(await reportsAfter(() => board.agent.context.reporter.node.annotate(annotations))).toBe(1);
  expect(await reportsAfter(() => {})).toBe(0);
  expect(await reportsAfter(reconnect)).toBe(1);
  expect(board.voter.nodes.at(-1)).toMatchObject({ metadata: { annotations } });
  const metadata = { ...declared.metadata, annotations: { ...declared.metadata.annotations, ...annotations } };
  expect(await reportsAfter(() => board.voter.put({ ...declared, metadata }))).toBe(0);
  expect(await reportsAfter(reconnect)).toBe(0);
});

it.each([
  ["that the leader takes for lost", { status: { conditions: [{ type: "Ready", status: "Unknown" }] } }],
  ["without pod addresses", { spec: {} }],
  ["that is a refused clone", { metadata: withTokens("1/original 5/b") }],
])("a board %s does not report them again", async (_, change) => {
  await reportsAfter(() => board.voter.put({ ...declared, ...change }));
  await reportsAfter(() => board.agent.context.reporter.node.annotate({ "bramble.io/new": "shop" }));
  expect(await reportsAfter(reconnect)).toBe(0);
});
