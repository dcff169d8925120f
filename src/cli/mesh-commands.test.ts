import { describe, expect, it } from "vitest";
import type { ApiRequest, ApiTransport } from "#api/exchange.ts";
import { brambleCommand, connectionTo } from "#test/support/cli/bramble-command.ts";
import type { MeshPeerStatus } from "./cli-actions.ts";

const peers: readonly MeshPeerStatus[] = [
  {
    node: "gate",
    endpoint: "192.168.1.11:51820",
    lastHandshake: "2026-01-02T03:04:05.000Z",
    receivedBytes: 9300,
    sentBytes: 1024,
  },
  { node: "shed", via: "gate", receivedBytes: 0, sentBytes: 148 },
];
const run = (line: string) =>
  brambleCommand(line, { actions: { meshPeers: async () => peers }, nowMs: Date.parse("2026-01-02T03:05:00Z") });

describe("bramble mesh status", () => {
  it("shows the path to each board", async () => {
    const { out } = await run("mesh status");
    expect(out).toBe(
      [
        "NODE   PATH           ENDPOINT             HANDSHAKE   RECEIVED   SENT",
        "gate   direct         192.168.1.11:51820   55s ago     9300       1024",
        "shed   through gate                        idle        0          148",
        "",
      ].join("\n"),
    );
  });

  it("tells a direct path that nobody uses from one whose handshakes get no answer", async () => {
    const meshPeers = async () => [
      { node: "attic", receivedBytes: 0, sentBytes: 0 },
      { node: "barn", receivedBytes: 0, sentBytes: 1480 },
    ];
    const { out } = await brambleCommand("mesh status", { actions: { meshPeers } });
    expect(out).toMatch(/^attic +direct +idle /m);
    expect(out).toMatch(/^barn +direct +no answer /m);
  });

  it("gives programs the same as JSON", async () => {
    expect(JSON.parse((await run("mesh status -o json")).out)).toEqual({ peers });
  });
});

describe("bramble mesh rotate-key", () => {
  /** A board that uses its new key after it has been looked at so many times. */
  function rotate(looksUntilChange: number) {
    const asked: ApiRequest[] = [];
    const api: ApiTransport = {
      async request(request) {
        asked.push(request);
        const key = asked.length <= looksUntilChange ? "former" : "latest";
        return { status: 200, body: { metadata: { annotations: { "bramble.io/wireguard-public-key": key } } } };
      },
      // biome-ignore lint/correctness/useYield: nothing is watched here
      async *watch(): AsyncGenerator<never> {
        throw new Error("nothing is watched");
      },
    };
    const outcome = brambleCommand("mesh rotate-key shed", { actions: { connect: async () => connectionTo(api) } });
    return { asked, outcome };
  }

  it("asks the board for a new key, and waits until it is used", async () => {
    const { asked, outcome } = rotate(5);
    expect(await outcome).toMatchObject({ code: 0, out: "shed has a new WireGuard key\n" });
    expect(asked[1]).toMatchObject({
      method: "PATCH",
      path: "/api/v1/nodes/shed",
      body: { metadata: { annotations: { "bramble.io/rotate-wireguard-key": "1970-01-01T00:00:00.000Z" } } },
    });
  });

  it("says that a board is away", async () => {
    const { code, err } = await rotate(1_000).outcome;
    expect(code).toBe(1);
    expect(err).toContain("shed has not replaced its key within 60 s: it will do so once it is connected");
  });
});
