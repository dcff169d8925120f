import { beforeEach, describe, expect, it } from "vitest";
import type { ConfigMap } from "#api/kinds/config-map.ts";
import { silentLogger } from "#lib/logger.ts";
import { seededRandom } from "#lib/random.ts";
import { type DownKind, helloSchema, type UpKind } from "#protocol/board-link.ts";
import { partBytesMax, partQuestionSchema } from "#protocol/slice-parts.ts";
import { VoterSocket } from "#test/support/boards/board-cable.ts";
import { SimulatedBoard } from "#test/support/boards/simulated-board.ts";
import { makePod } from "#test/support/client/objects.ts";
import { eventually } from "#test/support/lib/eventually.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { Peers } from "./peers.ts";
import type { SliceSource } from "./plan.ts";
import { SliceSender } from "./slice-sender.ts";

/** Every character takes three bytes, so that some lie on the border of two parts. */
const words = "€".repeat(300_000);

/** A socket that loses what a test says, and notes how large the rest is. */
class LossySocket extends VoterSocket {
  loses: (kind: DownKind) => boolean = () => false;
  readonly sizes: number[] = [];
  readonly kinds: DownKind[] = [];

  override send(node: string, kind: DownKind, payload: Uint8Array): void {
    this.sizes.push(payload.byteLength);
    this.kinds.push(kind);
    if (!this.loses(kind)) super.send(node, kind, payload);
  }
}

describe("a slice that is larger than many brokers take", () => {
  let clock: VirtualClock;
  let socket: LossySocket;
  let board: SimulatedBoard;
  let sender: SliceSender;
  let map: ConfigMap;

  const change = (version: string, text = words) => {
    const metadata = { name: "large", namespace: "default", resourceVersion: version };
    map = { apiVersion: "v1", kind: "ConfigMap", metadata, data: { text } };
    sender.scheduleUpdate("b1");
    clock.advance(10);
  };
  const held = () => board.slice.get("ConfigMap default/large");

  beforeEach(() => {
    clock = new VirtualClock();
    socket = new LossySocket();
    const environment = { clock, random: seededRandom(1), log: silentLogger };
    board = new SimulatedBoard("b1", environment);
    const volumes = [{ name: "v", configMap: { name: "large" } }];
    const source: SliceSource = {
      node: () => undefined,
      peers: () => new Peers([]),
      podsOn: () => [makePod("reader", { spec: { nodeName: "b1", volumes } })],
      referenced: (kind) => (kind === "ConfigMap" ? map : undefined),
      volume: () => undefined,
      volumesOn: () => [],
      voters: () => [],
      namespace: () => undefined,
      hooks: [],
      policiesIn: () => [],
    };
    sender = new SliceSender({ links: socket, source, refresh: async () => {}, ...environment });
    socket.onMessage((node, kind: UpKind, payload) => {
      const body: unknown = JSON.parse(new TextDecoder().decode(payload));
      if (kind === "hello") sender.startSession(node, helloSchema.parse(body));
      else if (kind === "part") sender.answerPart(node, partQuestionSchema.parse(body));
    });
    change("1");
  });

  it("comes in parts, and so do its changes, one after the other", async () => {
    board.cable.plugInto(socket);
    await eventually("the first part is there", () => socket.kinds.length > 0);
    change("2", `new ${words}`);
    await eventually("all of it came", () => held() !== undefined);
    clock.advance(10);
    await eventually("the change came", () => held()?.metadata.resourceVersion === "2");
    expect(held()).toMatchObject({ data: { text: `new ${words}` } });
    expect(new Set(socket.kinds)).toEqual(new Set(["part"]));
    expect(Math.max(...socket.sizes)).toBeLessThan(partBytesMax + 200);
    change("3", "small");
    await eventually("a small change comes whole", () => held()?.metadata.resourceVersion === "3");
    expect(socket.kinds.at(-1)).toBe("slice");
  });

  it.each([1, 2])("comes in the end when part %i is lost on its way", async (lost) => {
    let parts = 0;
    socket.loses = (kind) => {
      if (kind === "part") parts += 1;
      return parts === lost && kind === "part";
    };
    board.cable.plugInto(socket);
    await eventually("it came", () => {
      clock.advance(1_000);
      return held() !== undefined;
    });
    // A change whose beginning is lost is said again.
    parts = lost - 1;
    change("2");
    await eventually("the change came", () => {
      clock.advance(1_000);
      return held()?.metadata.resourceVersion === "2";
    });
  });
});
