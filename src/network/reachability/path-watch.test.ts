/** A fleet in which boards publish their paths and choose relays from them, without a tunnel: time passes in steps. */

import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { endpointAnnotation, publicKeyAnnotation } from "#api/mesh-annotations.ts";
import type { TunnelPeer } from "../ports.ts";
import { type Mesh, type MeshNode, planMesh } from "../render/mesh.ts";
import { writePathReport } from "../render/relays.ts";
import { PathWatch } from "./path-watch.ts";

const stepSeconds = 5;
/** WireGuard's, while packets are sent. */
const handshakeEverySeconds = 120;
const pairOf = (one: number, other: number) => `${Math.min(one, other)} ${Math.max(one, other)}`;
const key = (index: number) => `${String.fromCharCode(65 + index).repeat(42)}A=`;

class TestFleet {
  readonly nodes: MeshNode[];
  readonly on: boolean[];
  /** The number of the LAN of each board. Boards of different LANs reach each other only if one of them is public. */
  readonly lans: number[];
  writes = 0;
  /** As of the last write. */
  readonly #meshes = new Map<number, Mesh>();
  readonly #watches: PathWatch[];
  /** By pair, the seconds of the last handshake and the bytes received. */
  readonly #handshakes = new Map<string, number>();
  readonly #received = new Map<string, number>();
  readonly #voters: readonly string[];
  #nowSeconds = 1_000;

  /** LAN 0 is the internet. The first `voterCount` boards are voters. */
  constructor(lans: readonly number[], voterCount = 1) {
    this.lans = [...lans];
    this.on = lans.map(() => true);
    this.nodes = lans.map((_, index) => ({
      metadata: {
        name: `b${index}`,
        annotations: { [publicKeyAnnotation]: key(index), [endpointAnnotation]: `192.168.0.${index + 1}:51820` },
      },
      spec: { podCIDR: `10.42.${index}.0/24` },
    }));
    this.#watches = lans.map((_, index) => new PathWatch(`b${index}`));
    this.#voters = this.nodes.slice(0, voterCount).map(({ metadata }) => metadata.name);
  }

  mesh(board: number): Mesh {
    let mesh = this.#meshes.get(board);
    if (mesh === undefined) {
      mesh = planMesh({ self: `b${board}`, ownPublicKey: key(board), fleetCidr: "10.42.0.0/16", nodes: this.nodes });
      this.#meshes.set(board, mesh);
    }
    return mesh;
  }

  via(from: number, to: number): string | undefined {
    return this.mesh(from).peers.find(({ node }) => node === `b${to}`)?.via;
  }

  move(board: number, lan: number): void {
    this.lans[board] = lan;
    this.#annotate(board, { [endpointAnnotation]: `192.168.${lan}.${board + 1}:51820` });
  }

  restart(board: number): void {
    this.#watches[board] = new PathWatch(`b${board}`);
    for (const pair of this.#handshakes.keys()) if (pair.split(" ").includes(`${board}`)) this.#handshakes.delete(pair);
  }

  reaches(one: number, other: number): boolean {
    const a = this.lans[one];
    const b = this.lans[other];
    return this.on[one] === true && this.on[other] === true && (a === b || a === 0 || b === 0);
  }

  /** `unreachable` has the boards whose pods are asked for in vain, as numbers. */
  pass(seconds: number, unreachable: readonly number[] = []): void {
    for (let passed = 0; passed < seconds; passed += stepSeconds) {
      this.#nowSeconds += stepSeconds;
      this.#shakeHands();
      for (const [board, watch] of this.#watches.entries()) {
        if (this.on[board] !== true) continue;
        watch.setUnreachable(new Set(unreachable.map((each) => `b${each}`)));
        const { report, awaited } = watch.check({
          mesh: this.mesh(board),
          nodes: this.nodes,
          voters: this.#voters,
          tunnelPeers: this.#tunnelPeers(board),
          nowMs: this.#nowSeconds * 1_000,
        });
        for (const other of this.lans.keys()) {
          const pair = pairOf(board, other);
          const isHeard = awaited.includes(key(other)) && this.reaches(board, other);
          if (isHeard) this.#received.set(pair, (this.#received.get(pair) ?? 0) + 32);
        }
        if (report !== undefined) this.#annotate(board, writePathReport(report));
      }
    }
  }

  #annotate(board: number, annotations: Record<string, string>): void {
    const node = this.nodes[board];
    if (node === undefined) throw new Error(`no board ${board}`);
    this.writes += 1;
    this.#meshes.clear();
    const { metadata } = node;
    this.nodes[board] = {
      ...node,
      metadata: { ...metadata, annotations: { ...metadata.annotations, ...annotations } },
    };
  }

  #shakeHands(): void {
    for (const one of this.lans.keys()) {
      for (const other of this.lans.keys()) {
        const pair = pairOf(one, other);
        const isDue = this.#nowSeconds - (this.#handshakes.get(pair) ?? 0) >= handshakeEverySeconds;
        if (one < other && isDue && this.reaches(one, other)) this.#handshakes.set(pair, this.#nowSeconds);
      }
    }
  }

  #tunnelPeers(board: number): TunnelPeer[] {
    return this.lans.map((_, other) => ({
      publicKey: key(other),
      endpoint: undefined,
      allowedIps: [],
      keepaliveSeconds: 25,
      sentBytes: 0,
      handshakeSeconds: this.#handshakes.get(pairOf(board, other)),
      receivedBytes: this.#received.get(pairOf(board, other)) ?? 0,
    }));
  }
}

describe("boards without a direct path", () => {
  it("reach each other through a voter 30 s after they have joined, and the others directly", () => {
    const fleet = new TestFleet([0, 0, 1, 1, 2]);
    fleet.pass(30);
    expect([fleet.via(2, 4), fleet.via(4, 2), fleet.via(3, 4), fleet.via(4, 3)]).toEqual(["b0", "b0", "b0", "b0"]);
    expect([fleet.via(2, 3), fleet.via(2, 1), fleet.via(0, 4)]).toEqual([undefined, undefined, undefined]);
  });

  it("publish nothing more in an idle fleet, and nothing at all where every path is direct", () => {
    const apart = new TestFleet([0, 1, 2]);
    const together = new TestFleet([1, 1, 1]);
    apart.pass(60);
    const { writes } = apart;
    for (const fleet of [apart, together]) fleet.pass(7_200);
    expect([apart.writes - writes, together.writes]).toEqual([0, 0]);
  });

  it("change to another voter when theirs dies, and stay there when it returns", () => {
    const fleet = new TestFleet([0, 0, 1, 2], 2);
    fleet.pass(60);
    expect(fleet.via(2, 3)).toBe("b0");
    fleet.on[0] = false;
    fleet.pass(10, [0]);
    expect([fleet.via(2, 3), fleet.via(3, 2)]).toEqual(["b1", "b1"]);
    fleet.on[0] = true;
    fleet.pass(600);
    expect(fleet.via(2, 3)).toBe("b1");
  });

  it("return to the direct path once it has worked for a while", () => {
    const fleet = new TestFleet([0, 1, 2]);
    fleet.pass(60);
    fleet.move(2, 1);
    fleet.pass(60);
    expect(fleet.via(1, 2)).toBe("b0");
    fleet.pass(240);
    expect([fleet.via(1, 2), fleet.via(2, 1)]).toEqual([undefined, undefined]);
    const { writes } = fleet;
    fleet.pass(3_600);
    expect(fleet.writes).toBe(writes);
  });

  it("are found when a board moves to another network while others send to it", () => {
    const fleet = new TestFleet([0, 1, 1]);
    fleet.pass(300);
    fleet.move(2, 2);
    fleet.pass(30, [2]);
    expect([fleet.via(1, 2), fleet.via(2, 1)]).toEqual(["b0", "b0"]);
  });

  it("are told from boards that are off", () => {
    const fleet = new TestFleet([1, 1, 1, 1]);
    fleet.pass(300);
    fleet.on[3] = false;
    fleet.pass(3_600, [3]);
    expect(fleet.writes).toBe(0);
  });

  it("settle on the same voter at both ends, whatever the networks, restarts and losses before", async () => {
    const event = fc.record({
      board: fc.nat(4),
      kind: fc.constantFrom("move", "off", "restart" as const),
      lan: fc.nat(3),
      afterSeconds: fc.nat(400),
    });
    await fc.assert(
      fc.property(
        fc.array(fc.nat(3), { minLength: 3, maxLength: 3 }),
        fc.array(event, { maxLength: 6 }),
        (lans, events) => {
          const fleet = new TestFleet([0, 0, ...lans], 2);
          for (const { board, kind, lan, afterSeconds } of events) {
            fleet.pass(afterSeconds);
            if (kind === "move" && board > 1) fleet.move(board, lan);
            else if (kind === "off") fleet.on[board] = fleet.on[board] !== true;
            else fleet.restart(board);
          }
          fleet.on.fill(true);
          fleet.pass(900);
          const { writes } = fleet;
          for (const one of fleet.lans.keys()) {
            for (const other of fleet.lans.keys()) {
              if (one === other) continue;
              const via = fleet.via(one, other);
              expect(via).toBe(fleet.via(other, one));
              if (fleet.reaches(one, other)) expect(via).toBeUndefined();
              else expect(["b0", "b1"]).toContain(via);
            }
          }
          fleet.pass(900);
          expect(fleet.writes).toBe(writes);
        },
      ),
      { numRuns: 20 },
    );
  });
});
